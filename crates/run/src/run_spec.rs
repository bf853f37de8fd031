//! Makes the specification of a run from a scenario and what was asked for: the same on one machine and on the leader
//! of a cluster.

use std::sync::Arc;
use std::time::Duration;

use akrida_api::{RunParams, StartRun};
use akrida_criteria::search::spec::SearchSpec;
use akrida_criteria::threshold::{Metric, Threshold};
use akrida_kind::Features;
use akrida_kind::bundle_file::{ReadLarge, has_encrypted_files};
use akrida_kind::options::SPAN_MAX;
use akrida_kind::requirements::describe_test;
use akrida_model::bundle::Bundle;
use akrida_model::limits;
use akrida_model::observe::ObserveSpec;
use akrida_model::plan::classes::ClassShare;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::settings::{ENCRYPTED_FILES, NOTICE_CODES, OBSERVE, REPLAY, SEGMENTED};
use akrida_model::stats::metrics::{MetricKind, MetricKinds, is_metric_name};
use akrida_notice::{Code, Notice, Notices};
use akrida_results::verdict::gaps::Prediction;
use akrida_scenario::data::{Feeder, OnExhausted, Per, Pick};
use akrida_scenario::limits::THRESHOLDS_MAX;
use akrida_scenario::model::Scenario;
use akrida_state::cluster_version::RELEASE_0_5;
use akrida_state::command::{RunSpec, UniqueFeeder, WorkerPolicy};
use akrida_state::gate::Gate;
use akrida_state::master_side::HostKind;
use akrida_state::provenance::Source;
use akrida_text::url_credentials::without_login;
use anyhow::{Context, anyhow, bail, ensure};

use crate::own_file::OwnFile;
use crate::{kinds, open_model, pairing, recipe, start_notices};

/// A log may end with a slow request, which must not count as unanswered.
const REPLAY_STOP_TIMEOUT: Duration = Duration::from_secs(30);

/// The run as the leader knows it. It is checked against the thresholds of its scenario and to those that were asked
/// for.
pub fn create(scenario: &Scenario, features: &Features, params: &RunParams) -> anyhow::Result<RunSpec> {
    open_model::check_features(scenario, features, params)?;
    params.parse_accepted_gaps().and(params.parse_fail_on()).map_err(anyhow::Error::msg)?;
    let mut spec = build(scenario, params)?;
    spec.gate.iter_mut().for_each(|gate| gate.has_shape = features.shape.is_some());
    spec.notices = start_notices::of_test(scenario, features, params);
    reject_certain_gaps(spec)
}

fn reject_certain_gaps(spec: RunSpec) -> anyhow::Result<RunSpec> {
    let is_strict = spec.gate.as_ref().is_some_and(|gate| gate.is_strict);
    match is_strict.then(|| Prediction::new(&spec).to_rejection()).flatten() {
        Some(reason) => Err(anyhow!(reason)),
        None => Ok(spec),
    }
}

/// How a run is judged.
#[must_use]
pub fn gate(scenario: &Scenario, params: &RunParams) -> Gate {
    let mut gate = Gate { is_strict: params.strict || scenario.is_strict, ..params.to_gate() };
    gate.fail_on.extend(scenario.fail_on.iter().cloned());
    gate.accept_gaps.extend(scenario.accepted_gaps.iter().cloned());
    gate
}

fn build(scenario: &Scenario, params: &RunParams) -> anyhow::Result<RunSpec> {
    let rate = SpawnRate::per_second(params.spawn_rate_per_s).context("--spawn-rate is out of range")?;
    let thresholds = [scenario.thresholds.clone(), params.parse_thresholds().map_err(anyhow::Error::msg)?].concat();
    ensure!(thresholds.len() <= THRESHOLDS_MAX, "a run has at most {} thresholds", THRESHOLDS_MAX);
    check_search(scenario, params, &thresholds)?;
    let observe = params.parse_observe(scenario.observe.spec.clone()).map_err(anyhow::Error::msg)?;
    let metrics = declare_metrics(scenario, observe.as_ref(), &thresholds)?;
    let (shares, load) = (shares(scenario), open_model::load(&scenario.load, params)?);
    ensure!(
        params.arrival_rate_per_s.is_none() || scenario.has_shared_load(),
        "--arrival-rate conflicts with the `load` that every selected class has; remove one"
    );
    let replay = scenario.find_replay().map(|(class, prepared)| prepared.index.to_replay(class));
    ensure!(
        params.arrival_rate_per_s.is_none()
            || replay.as_ref().is_none_or(|replay| scenario.classes[replay.class].load.is_some()),
        "--arrival-rate conflicts with a replay, whose log decides when requests start; change its speed instead"
    );
    if let Some(script) = load.script {
        ensure!(!params.reset_stats, "--reset-stats is not supported for a {} script", script.program);
    }
    let plan = scenario.plan(&load, params.users, rate, params.run_time.filter(|_| load.script.is_none()));
    ensure!(plan.users_max() <= limits::USERS_MAX, "all loads together have more than {} users", limits::USERS_MAX);
    let stop_timeout =
        if replay.is_some() && params.stop_timeout.is_zero() { REPLAY_STOP_TIMEOUT } else { params.stop_timeout };
    let has_arrivals = plan.distribution().is_some();
    let gate = gate(scenario, params);
    let needs_codes = gate.fail_on.iter().any(|one| one.code().row().since >= RELEASE_0_5);
    Ok(RunSpec {
        run_time_ms: plan.ends_at_us().map(|end_us| end_us / 1_000),
        plan,
        scenario: Arc::clone(&scenario.name),
        host: one_host(scenario),
        profile: params.profile.as_deref().map(Arc::from),
        classes: scenario.classes.iter().map(|class| Arc::clone(&class.name)).collect(),
        shares,
        stop_timeout_ms: stop_timeout.as_millis() as u64,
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
        metrics,
        hooks: scenario.hooks.plan,
        max_names: params.max_names,
        capture: params.parse_capture().map_err(anyhow::Error::msg)?,
        provenance: None,
        storage_warning: None,
        against: None,
        notices: Notices::default(),
        gate: Some(gate),
        settings: params
            .to_settings()
            .with(OBSERVE, observe)
            .with(SEGMENTED, load.script.map(|_| true))
            .with(REPLAY, replay)
            .with(NOTICE_CODES, needs_codes.then_some(true)),
        baseline: params.parse_baseline().map_err(anyhow::Error::msg)?,
    })
}

/// The metrics of the scenario and of the observed queries, if the thresholds fit them.
fn declare_metrics(
    scenario: &Scenario,
    observe: Option<&ObserveSpec>,
    thresholds: &[Threshold],
) -> anyhow::Result<MetricKinds> {
    let mut metrics = scenario.metrics.clone();
    for name in observe.iter().flat_map(|spec| spec.queries.keys()) {
        let is_free = metrics.insert(Arc::clone(name), MetricKind::Trend).is_none()
            || scenario.observe.spec.queries.contains_key(name);
        ensure!(is_free, "--observe: `{name}` is the name of a metric, and a query needs another one");
        // These are 0 without values, and would pass while the server is down.
        if let Some(sum) = thresholds
            .iter()
            .find(|one| one.target.as_ref() == Some(name) && matches!(one.metric, Metric::Count | Metric::Sum))
        {
            bail!("threshold `{sum}`: `{name}` is an observed query; allowed: a percentile, median, mean, min or max");
        }
    }
    let custom = metrics.keys().filter(|name| is_metric_name(name)).count();
    ensure!(custom <= limits::METRICS_MAX, "a run has at most {} metrics and queries", limits::METRICS_MAX);
    for threshold in thresholds {
        threshold.check_metric(&metrics).map_err(|reason| anyhow!("threshold `{threshold}`: {reason}"))?;
    }
    Ok(metrics)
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
    let features = kinds::features(&bundle);
    let spec = create(scenario, &features, params)?;
    let mut spec = pairing::add_old_side(spec, scenario, &features, bundle.selection.against.as_deref())?;
    let distribution = WorkerPolicy { unique_rows: spec.distribution.unique_rows, ..policy };
    let provenance = Some(Box::new(recipe::record(&bundle, params, distribution.master_side.is_some())));
    spec.notices.extend(crate::secret_parts::find_unprotected(&bundle, scenario));
    // What it would refuse is for a worker to report, or was refused by the client.
    spec.notices.extend(kinds::for_bundle(&bundle).advise_run(&bundle, scenario).unwrap_or_default());
    let settings = spec.settings.with(ENCRYPTED_FILES, has_encrypted_files(&bundle).then_some(true));
    Ok(RunSpec { bundle: Some(bundle), settings, distribution, provenance, ..spec })
}

/// The run that a client asks for, with its scenario read from the bundle; `defaults` is how the masters are configured
/// to use workers, and `own_file` the locustfile that this one was given.
pub fn from_request(
    start: &StartRun,
    defaults: &WorkerPolicy,
    read_large: &ReadLarge,
    own_file: &OwnFile,
) -> anyhow::Result<RunSpec> {
    let bundle = start.wanted_bundle().map_err(|reason| anyhow!(reason))?;
    bundle.check_decrypted().map_err(anyhow::Error::msg)?;
    let kind = kinds::for_bundle(&bundle);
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

    ensure!(
        !start.detach || master_side == Some(HostKind::Master) || !kind.features(&bundle).has_master_side,
        "{} has master-side code, which needs its client unless the masters were started with the same file: the run \
         cannot be detached",
        bundle.name
    );
    let bundle = kind.apply_request(bundle, start, master_side.is_some())?;
    ensure!(SpawnRate::per_second(params.spawn_rate_per_s).is_some(), SpawnRate::out_of_range());
    let scenario = kind.unpack(&bundle, read_large)?;
    let observe = params.parse_observe(scenario.observe.spec.clone()).map_err(anyhow::Error::msg)?;
    let distribution = WorkerPolicy {
        strategy: start.strategy.map_or(defaults.strategy, Into::into),
        on_loss: start.on_loss.map_or(defaults.on_loss, Into::into),
        select_tags: start.select_tags.iter().map(|tag| tag.as_str().into()).collect(),
        unique_rows: Vec::new(),
        master_side,
        workers: start.workers,
        queue: start.queue_policy(),
        requirements: Some(describe_test(&bundle, &scenario, observe.as_ref().map(|spec| &*spec.url))),
        is_detached: start.detach,
    };

    let is_unhosted = master_side.is_none() && kind.features(&bundle).has_master_side;
    let mut spec = for_cluster(&scenario, params, bundle, distribution)?;
    spec.notices.extend(start.notices.iter().map(Notice::to_bounded));
    if start.basis.source == Source::Masters {
        spec.notices.extend(own_file.notices.clone());
    }
    if is_unhosted {
        let gap = "no process runs the file's master-side code, so it cannot fail the run; use 'akrida run', or start the \
                   masters with the file";
        spec.notices.add(Notice::new(Code::PartUnchecked, gap));
    }
    recipe::record_basis(&mut spec, start);
    reject_certain_gaps(spec)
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

fn shares(scenario: &Scenario) -> Vec<ClassShare> {
    let share = |class: &akrida_scenario::model::UserClass| ClassShare {
        fixed_count: class.fixed_count,
        weight_milli: class.weight_milli,
    };
    scenario.classes.iter().map(share).collect()
}

fn unique_rows(feeder: &Feeder, has_arrivals: bool) -> Option<UniqueFeeder> {
    // A per-user row is drawn as soon as it is leased. An open model does not wait for other workers: a worker without
    // rows would drop its arrivals meanwhile.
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
    use akrida_scenario::Format;

    use super::*;
    use crate::kinds::scenario_file::ScenarioText;

    /// Whether a run with this load goes on until the last row that was leased is drawn.
    fn ends_with_last_row(load: &str) -> bool {
        let text = format!(
            "host: http://a\nload: {load}\ndata: {{ ids: {{ file: ids.csv, pick: unique, on_exhausted: stop_run }} }}\n\
             users: {{ A: {{ tasks: {{ t: \"/{{{{ ids.id }}}}\" }} }} }}\n"
        );
        let text = ScenarioText { name: "ids.yml".to_owned(), format: Format::Yaml, text };
        let scenario = text.compile(&|_| Ok(b"id\n1\n2\n".to_vec())).unwrap();
        let spec = create(&scenario, &Features::default(), &RunParams::default()).unwrap();
        let [Some(feeder)] = &spec.distribution.unique_rows[..] else { panic!("one feeder") };
        feeder.ends_with_last_row
    }

    #[test]
    fn a_run_time_that_cuts_off_a_load_shape_is_a_gap() {
        let text = "host: http://a\nusers: { A: { tasks: { t: / } } }".to_owned();
        let scenario = ScenarioText { name: "a.yml".to_owned(), format: Format::Yaml, text };
        let scenario = scenario.compile(&|_| Ok(Vec::new())).unwrap();
        let rejection = |is_shape_cut_off| {
            let features = Features { shape: Some("Steps".to_owned()), is_shape_cut_off, ..Features::default() };
            create(&scenario, &features, &RunParams { strict: true, ..RunParams::default() }).err()
        };
        assert!(rejection(false).is_none());
        assert!(rejection(true).is_some_and(|error| error.to_string().contains("before its load shape Steps is over")));
    }

    #[test]
    fn no_arrivals_are_dropped_to_wait_for_the_last_rows_of_others() {
        assert!(ends_with_last_row("{ users: [ { users: 5 } ] }"));
        assert!(!ends_with_last_row("{ arrival_rate: 10/s }"));
    }
}
