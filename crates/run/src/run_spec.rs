//! Makes the specification of a run from a scenario and what was asked for: the same on one machine and on the leader
//! of a cluster.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use akrida_api::{RunParams, StartRun};
use akrida_criteria::search::spec::SearchSpec;
use akrida_criteria::threshold::Threshold;
use akrida_model::bundle::Bundle;
use akrida_model::limits;
use akrida_model::plan::classes::{self, ClassShare};
use akrida_model::plan::rate::SpawnRate;
use akrida_model::url_credentials::without_login;
use akrida_scenario::Format;
use akrida_scenario::data::{Feeder, OnExhausted, Per, Pick};
use akrida_scenario::limits::THRESHOLDS_MAX;
use akrida_scenario::loads::StartAfter;
use akrida_scenario::model::Scenario;
use akrida_scenario::select::select;
use akrida_scenario::threshold_names::unknown_names;
use akrida_state::command::{RunSpec, UniqueFeeder, WorkerPolicy};
use akrida_state::master_side::HostKind;
use akrida_state::verdict::{Gate, gaps};
use anyhow::{Context, anyhow, ensure};

use crate::locustfile::own_file::OwnFile;
use crate::locustfile::{self, custom_options, shapes};
use crate::options::{RunOptions, SPAN_MAX};
use crate::runnable::{self, ReadLarge};
use crate::scenario_file::ScenarioText;
use crate::{open_model, recipe};

/// The run as the leader knows it. It is held to the thresholds of its scenario and to those that were asked for.
pub fn of(scenario: &Scenario, params: &RunParams) -> anyhow::Result<RunSpec> {
    let spec = build(scenario, params)?;
    if gate(scenario, params).is_strict {
        let gaps = gaps::predict(&spec);
        ensure!(gaps.is_empty(), "a strict run would fail: {}", gaps.join("; "));
    }
    Ok(spec)
}

/// How a run is judged.
#[must_use]
pub fn gate(scenario: &Scenario, params: &RunParams) -> Gate {
    let unseen = scenario.hooks.first_record.iter().map(|path| {
        format!("{}: {path}: no threshold sees what a setup or teardown records; use a `check`", scenario.name).into()
    });
    Gate { is_strict: params.strict || scenario.is_strict, scenario_gaps: unseen.collect(), ..params.to_gate() }
}

fn build(scenario: &Scenario, params: &RunParams) -> anyhow::Result<RunSpec> {
    let rate = SpawnRate::per_second(params.spawn_rate_per_s).context("--spawn-rate is out of range")?;
    let thresholds = [scenario.thresholds.clone(), params.parse_thresholds().map_err(anyhow::Error::msg)?].concat();
    ensure!(thresholds.len() <= THRESHOLDS_MAX, "a run has at most {} thresholds", THRESHOLDS_MAX);
    check_search(scenario, params, &thresholds)?;
    for threshold in &thresholds {
        threshold.check_metric(&scenario.metrics).map_err(|reason| anyhow!("threshold `{threshold}`: {reason}"))?;
    }
    let (shares, load) = (shares(scenario), open_model::load(&scenario.load, params)?);
    ensure!(
        params.arrival_rate_per_s.is_none() || scenario.has_shared_load(),
        "--arrival-rate conflicts with the `load` that every selected class has; remove one"
    );
    let plan = scenario.plan(&load, params.users, rate, params.run_time);
    ensure!(plan.users_max() <= limits::USERS_MAX, "all loads together have more than {} users", limits::USERS_MAX);
    let has_arrivals = plan.distribution().is_some();
    let gate = gate(scenario, params);
    Ok(RunSpec {
        run_time_ms: plan.ends_at_us().map(|end_us| end_us / 1_000),
        plan,
        scenario: Arc::clone(&scenario.name),
        host: one_host(scenario),
        profile: params.profile.as_deref().map(Arc::from),
        classes: scenario.classes.iter().map(|class| Arc::clone(&class.name)).collect(),
        shares,
        stop_timeout_ms: params.stop_timeout.as_millis() as u64,
        reset_when_spawned: params.reset_stats,
        warm_up_ms: scenario.load.warm_up.as_millis() as u64,
        thresholds,
        bundle: None,
        distribution: WorkerPolicy {
            unique_rows: scenario.feeders.iter().map(|feeder| unique_rows(feeder, has_arrivals)).collect(),
            ..WorkerPolicy::default()
        },
        validity: scenario.validity,
        search: scenario.load.search.map(|search| SearchSpec { is_strict: gate.is_strict, ..search }),
        metrics: scenario.metrics.clone(),
        hooks: scenario.hooks.plan,
        max_names: params.max_names,
        capture: params.parse_capture().map_err(anyhow::Error::msg)?,
        provenance: None,
        gate: Some(gate),
        seed: params.seed,
    })
}

/// Rejects parameters that contradict the scenario's capacity search.
fn check_search(scenario: &Scenario, params: &RunParams, thresholds: &[Threshold]) -> anyhow::Result<()> {
    let Some(search) = scenario.load.search else { return Ok(()) };
    let flags = [("--arrival-rate", params.arrival_rate_per_s.is_some()), ("--reset-stats", params.reset_stats)];
    for (flag, is_given) in flags {
        ensure!(!is_given, "{}: {flag} conflicts with `load.search`; remove one", scenario.name);
    }
    thresholds.iter().try_for_each(|threshold| search.check_threshold(threshold).map_err(anyhow::Error::msg))
}

/// The same on a cluster, whose workers get the scenario.
pub fn for_cluster(
    scenario: &Scenario,
    params: &RunParams,
    bundle: Arc<Bundle>,
    policy: WorkerPolicy,
) -> anyhow::Result<RunSpec> {
    locustfile::check_load(locustfile::known_outline(&bundle).as_ref(), scenario, params)?;
    let spec = of(scenario, params)?;
    let distribution = WorkerPolicy { unique_rows: spec.distribution.unique_rows, ..policy };
    let provenance = Some(Box::new(recipe::record(&bundle, params, distribution.master_side.is_some())));
    Ok(RunSpec { bundle: Some(bundle), distribution, provenance, ..spec })
}

/// What of the options has no effect on a run of this scenario, or not the one that may be expected.
/// `heeds_load` tells whether a scenario that says its load itself makes it of the load that is asked for.
pub fn warnings(scenario: &Scenario, options: &RunOptions, heeds_load: bool) -> Vec<String> {
    let params = &options.params;
    let mut warnings = scenario.remarks.clone();
    let most = classes::users_max(&scenario.shared_shares());
    if let Some(most) = most.filter(|most| *most < params.users && scenario.has_shared_load()) {
        warnings.push(format!("fixed counts allow {most} users, fewer than the {} that were requested", params.users));
    }
    if params.arrival_rate_per_s.is_some() {
        let has_spawn_rate = options.load_flags.contains(&"--spawn-rate");
        warnings.extend(has_spawn_rate.then(|| "--spawn-rate has no effect: arrivals start the users".to_owned()));
    } else if !scenario.takes_users() && !heeds_load && !options.load_flags.is_empty() {
        let flags = options.load_flags.join(" and ");
        warnings.push(format!("{flags} ignored: the scenario defines its own load"));
    } else if scenario.takes_users() {
        let users = most.map_or(params.users, |most| most.min(params.users));
        warnings.extend(too_slow_start(users, params.spawn_rate_per_s, params.run_time));
    }
    warnings.extend(too_late_loads(scenario, params.run_time));
    warnings.extend(of(scenario, params).iter().flat_map(gaps::predict));
    if params.seed.is_some() && locustfile::is_one(&options.scenario) {
        warnings.push("--seed does not seed Python's random numbers".to_owned());
    }
    // The flag has rejected invalid ones.
    let thresholds = [scenario.thresholds.clone(), params.parse_thresholds().unwrap_or_default()].concat();
    warnings.extend(unknown_names(&thresholds, scenario).iter().map(ToString::to_string));
    warnings
}

/// Says that a run ends before all of its users have started. Other tools start them all at once unless told otherwise.
fn too_slow_start(users: u64, rate_per_s: f64, run_time: Option<Duration>) -> Option<String> {
    let last_moment_us = u64::try_from(run_time?.as_micros()).unwrap_or(u64::MAX).saturating_sub(1);
    let started = SpawnRate::per_second(rate_per_s)?.steps_by(last_moment_us);
    (started < users).then(|| {
        format!("only {started} of {users} users will start before the run ends: --spawn-rate is {rate_per_s} a second")
    })
}

/// Names the classes whose load would begin after the run time.
fn too_late_loads(scenario: &Scenario, run_time: Option<Duration>) -> impl Iterator<Item = String> {
    scenario.classes.iter().filter_map(move |class| {
        let Some(StartAfter::Time(start)) = class.load.as_ref().unwrap_or(&scenario.load).start_after else {
            return None;
        };
        (start >= run_time?).then(|| format!("{} will not run: its start_after is not within --run-time", class.name))
    })
}

/// What becomes of a user class that has no tasks.
pub(crate) fn of_idle_class(class: &str) -> String {
    format!("the user class {class} has no tasks, or none with these tags: it gets no users")
}

/// The run that a client asks for, with its scenario read from the bundle; `defaults` is how the masters are configured
/// to use workers, and `own_file` the locustfile that this one was given.
pub fn of_start(
    start: &StartRun,
    defaults: &WorkerPolicy,
    read_large: &ReadLarge,
    own_file: &OwnFile,
) -> anyhow::Result<RunSpec> {
    let bundle = start.wanted_bundle().map_err(|reason| anyhow!(reason))?;
    let bundle = custom_options::changed(bundle, &start.options)?;
    let params = &start.params;
    check_ranges(params)?;
    ensure!(start.select_tags.len() <= limits::TAGS_MAX, "a run selects by at most {} tags", limits::TAGS_MAX);
    let is_short = |text: &String| text.chars().count() <= limits::ENDPOINT_NAME_CHARS_MAX;
    ensure!(params.profile.iter().chain(&start.select_tags).all(is_short), "a label or a tag is too long");
    params.parse_thresholds().map_err(anyhow::Error::msg)?;
    let master_side = own_file.host_of(&bundle, start);
    ensure!(
        master_side.is_some() || !start.basis.needs_host,
        "no master can host its master-side code; use 'akrida run', or start the masters with -f {}",
        bundle.name
    );
    ensure!(start.workers != Some(0), "a run needs at least 1 worker");
    let has_master_side = || locustfile::known_outline(&bundle).is_some_and(|outline| outline.has_master_side);
    ensure!(
        !start.detach || master_side == Some(HostKind::Master) || !has_master_side(),
        "{} has master-side code, which needs its client unless the masters were started with the same file: the run \
         cannot be detached",
        bundle.name
    );
    let bundle = shapes::for_request(bundle, start, master_side.is_some())?;
    let distribution = WorkerPolicy {
        strategy: start.strategy.map_or(defaults.strategy, Into::into),
        on_loss: start.on_loss.map_or(defaults.on_loss, Into::into),
        select_tags: start.select_tags.iter().map(|tag| tag.as_str().into()).collect(),
        unique_rows: Vec::new(),
        master_side,
        workers: start.workers,
        queue: start.queue_policy(),
    };
    ensure!(SpawnRate::per_second(params.spawn_rate_per_s).is_some(), SpawnRate::out_of_range());
    let scenario = runnable::bundled(&bundle, read_large)?;
    let mut spec = for_cluster(&scenario, params, bundle, distribution)?;
    recipe::record_basis(&mut spec, start);
    Ok(spec)
}

/// Checks what the parsers of the flags check for the command line.
fn check_ranges(params: &RunParams) -> anyhow::Result<()> {
    ensure!((1..=limits::USERS_MAX).contains(&params.users), "a run has 1 to {} users", limits::USERS_MAX);
    ensure!(
        params.run_time.is_none_or(|time| !time.is_zero() && time <= SPAN_MAX),
        "the run time is out of range; allowed: more than 0s, up to {}h",
        SPAN_MAX.as_secs() / 3_600
    );
    ensure!(
        params.max_names.is_none_or(|names| (1..=limits::ENDPOINTS_MAX).contains(&(names as usize))),
        "max_names is out of range; allowed: 1 to {}",
        limits::ENDPOINTS_MAX
    );
    ensure!(params.stop_timeout <= SPAN_MAX, "the stop timeout is out of range");
    Ok(())
}

/// The scenario that the text of a bundle is, as it was selected.
pub fn bundled(bundle: &Bundle, format: Format, read_large: &ReadLarge) -> anyhow::Result<Arc<Scenario>> {
    ensure!(bundle.text.len() <= limits::SCENARIO_BYTES_MAX, "the scenario is too large");
    let text = ScenarioText { name: bundle.name.to_string(), format, text: bundle.text.to_string() };
    let scenario = text.understood(&|name| file_in(bundle, name, read_large))?;
    selected(bundle, &scenario)
}

/// The content of a data file that came with a scenario.
pub(crate) fn file_in(bundle: &Bundle, name: &str, read_large: &ReadLarge) -> io::Result<Vec<u8>> {
    match (bundle.files.get(name), bundle.large_files.get(name)) {
        (Some(content), _) => Ok(content.0.to_vec()),
        (None, Some(file)) => read_large(file),
        (None, None) => Err(io::Error::new(io::ErrorKind::NotFound, "it was not sent with the scenario")),
    }
}

/// What a bundle selects of its scenario.
pub fn selected(bundle: &Bundle, scenario: &Scenario) -> anyhow::Result<Arc<Scenario>> {
    let wanted = &bundle.selection;
    if let Some(host) = &wanted.host {
        let scheme = url::Url::parse(host).map(|url| url.scheme().to_owned()).unwrap_or_default();
        ensure!(["http", "https"].contains(&scheme.as_str()), "invalid host {host:?}: expected an HTTP base URL");
    }
    let selected = select(scenario, wanted).map_err(|error| anyhow!("{}: {error}", bundle.name))?;
    Ok(Arc::new(selected.scenario))
}

fn shares(scenario: &Scenario) -> Vec<ClassShare> {
    let share = |class: &akrida_scenario::model::UserClass| ClassShare {
        fixed_count: class.fixed_count,
        weight_milli: class.weight_milli,
    };
    scenario.classes.iter().map(share).collect()
}

fn unique_rows(feeder: &Feeder, has_arrivals: bool) -> Option<UniqueFeeder> {
    // A row for the whole life of a user is drawn as soon as it is leased. An open model waits for no other worker: the
    // arrivals of one without rows would be dropped meanwhile.
    let is_drawn_late = feeder.per == Per::Iteration && !has_arrivals;
    match feeder.pick {
        Pick::Unique(exhausted) => Some(UniqueFeeder {
            rows: feeder.table.rows(),
            recycles: exhausted == OnExhausted::Recycle,
            ends_with_last_row: exhausted == OnExhausted::StopRun && is_drawn_late,
        }),
        Pick::Random | Pick::RoundRobin => None,
    }
}

/// The host that all classes load, if it is one, as people may see it.
pub fn one_host(scenario: &Scenario) -> Option<Arc<str>> {
    let mut hosts = scenario.classes.iter().map(|class| class.host.as_ref().or(scenario.host.as_ref()));
    let first = hosts.next()??;
    hosts.all(|host| host == Some(first)).then(|| without_login(first).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether a run with this load goes on until the last row that was leased is drawn.
    fn ends_with_last_row(load: &str) -> bool {
        let text = format!(
            "host: http://a\nload: {load}\ndata: {{ ids: {{ file: ids.csv, pick: unique, on_exhausted: stop_run }} }}\n\
             users: {{ A: {{ tasks: {{ t: \"/{{{{ ids.id }}}}\" }} }} }}\n"
        );
        let text = ScenarioText { name: "ids.yml".to_owned(), format: Format::Yaml, text };
        let scenario = text.understood(&|_| Ok(b"id\n1\n2\n".to_vec())).unwrap();
        let spec = of(&scenario, &RunParams::default()).unwrap();
        let [Some(feeder)] = &spec.distribution.unique_rows[..] else { panic!("one feeder") };
        feeder.ends_with_last_row
    }

    #[test]
    fn a_run_that_ends_before_all_users_have_started_is_told() {
        let said = |users, rate, seconds| too_slow_start(users, rate, Some(Duration::from_secs(seconds)));
        let expected = "only 30 of 100 users will start before the run ends: --spawn-rate is 1 a second";
        assert_eq!(said(100, 1.0, 30).as_deref(), Some(expected));
        assert_eq!(said(100, 10.0, 10), None, "the last one starts a tenth of a second before the end");
        assert_eq!(too_slow_start(100, 1.0, None), None);
    }

    #[test]
    fn no_arrivals_are_dropped_to_wait_for_the_last_rows_of_others() {
        assert!(ends_with_last_row("{ users: [ { users: 5 } ] }"));
        assert!(!ends_with_last_row("{ arrival_rate: 10/s }"));
    }
}
