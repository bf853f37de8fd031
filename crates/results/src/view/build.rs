//! Builds the view of a run from the replicated state.

use std::borrow::Cow;
use std::sync::Arc;

use akrida_model::settings::{REPLAY, SEED};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::errors::{ErrorCount, ErrorKey};
use akrida_model::stats::measurements::{EndpointMeasurements, requests_of, total_of};
use akrida_model::stats::metrics::builtin::{HTTP_EXCHANGES, INTERRUPTED, ROUNDED_LATENCIES};
use akrida_model::stats::run::{CurrentWindow, RunStats};
use akrida_model::stats::sources::LoadSet;
use akrida_model::stats::stored::to_released_lag;
use akrida_state::run::{Run, RunPhase};

use super::analysis::Analysis;
use super::breakdown::BreakdownView;
use super::failures::FailureRows;
use super::hooks::HooksView;
use super::master_side::{self, MasterSideView};
use super::observed::QueryView;
use super::old_side::OldSideView;
use super::origin::RunOrigin;
use super::progress::{arrivals, elapsed_s, reported_at_us, target_users, unix_ms};
use super::samples::SamplesView;
use super::search::SearchView;
use super::shortfall::{LoadTotals, Shortfall};
use super::{
    Audit, EndpointView, ErrorView, ExceptionView, Incidents, LostWorkerView, RunInfo, RunView, Status, history, loads,
};
use crate::check::{Evidence, to_s};
use crate::evidence::load::ledger::Ledger;
use crate::validity::Validity;
use crate::verdict::Defects;

impl RunView {
    /// What there is to show of a run.
    #[must_use]
    pub fn from_run(run: &Run) -> Self {
        let view = Self::figures(run);
        let view = Self { analysis: Analysis::from_run(run, || Cow::Borrowed(&view)), ..view };
        Self { old_side: OldSideView::from_run(run, &view), ..view }.with_verdict(run.is_judged())
    }

    /// All but the analysis and the verdict.
    pub(super) fn figures(run: &Run) -> Self {
        let stats = run.stats();
        let users = stats.users_per_class();
        let classes = run.spec().classes.iter().cloned();
        let current = stats.current(run.live().map(|(_, participant)| &participant.worker));
        let elapsed_s = elapsed_s(run);
        let (until_us, metric_sources) = (run.measured_until_us(), stats.total.sources.metrics.iter());
        let (groups, requests) = endpoints(stats, until_us, &current).partition(|(key, _)| key.is_transaction());
        let views = |lines: Vec<(&EndpointKey, EndpointView)>| lines.into_iter().map(|(_, view)| view).collect();
        let failures = FailureRows::new(&stats.total);
        Self {
            elapsed_s,
            users_per_class: classes.zip(users.into_iter().chain(std::iter::repeat(0))).collect(),
            endpoints: views(requests),
            groups: views(groups),
            total: endpoint(
                current.width_s,
                elapsed_s,
                &EndpointKey::request("", "Aggregated"),
                &stats.total.total(),
                &total_of(&current.endpoints),
            ),
            errors: failures.0.iter().map(|(key, row)| error(run, key, &row.count)).collect(),
            failure_groups: failures.group(&stats.total.samples, |key, count| error(run, key, count)),
            generator_errors: stats.total.generator_errors.iter().map(|(kind, n)| (Arc::clone(kind), *n)).collect(),
            http_exchanges: stats.total.count(&HTTP_EXCHANGES),
            interrupted: stats.total.count(&INTERRUPTED),
            schedule_lag: to_released_lag(&stats.total),
            history: history::points(run),
            heat: stats.heat.clone(),
            breakdown: BreakdownView::from_run(run),
            rounded_latencies: stats.total.count(&ROUNDED_LATENCIES),
            client_paths: stats.total.client_paths.clone(),
            servers: stats.total.servers.clone(),
            replay: run.spec().settings.get(REPLAY),
            metrics: stats.total.metrics.with_declared(&run.spec().metrics),
            samples: SamplesView::from_run(run, &failures),
            unanswered: stats.total.unanswered.clone(),
            builtins: stats.total.collect_builtins(),
            metric_spans_s: metric_sources
                .map(|(name, loads)| (Arc::clone(name), active_s(stats, until_us, *loads)))
                .collect(),
            seed: run.spec().gate.as_ref().map(|_| run.spec().settings.get(SEED).unwrap_or(run.id().default_seed())),
            ..Self::basics(run)
        }
    }

    /// The verdict and what it rests on, without tables and series.
    pub(crate) fn outline(run: &Run) -> Self {
        let analysis =
            run.spec().baseline.as_ref().and_then(|_| Analysis::from_run(run, || Cow::Owned(Self::figures(run))));
        let mut view = Self { analysis, ..Self::basics(run) };
        if view.script.is_some() {
            // The checks of a k6 script are among them.
            view.metrics = run.stats().total.metrics.with_declared(&run.spec().metrics);
        }
        view.with_verdict(run.is_judged())
    }

    fn basics(run: &Run) -> Self {
        let (stats, incidents, empty) = (run.stats(), incidents(run), Self::before_the_first());
        let failures =
            requests_of(&stats.total.endpoints).map(EndpointMeasurements::failures).fold(0, u64::saturating_add);
        let view = Self {
            arrivals: arrivals(run),
            observed: QueryView::from_run(run),
            load_totals: LoadTotals::from_run(run),
            run: info(run),
            status: status(run),
            user_count: stats.users(),
            total: EndpointView { requests: stats.total.requests(), failures, ..empty.total },
            exceptions: exceptions(stats),
            thresholds: run.threshold_results(),
            incidents,
            master_side: run.master_side().map(MasterSideView::from_side),
            hooks: HooksView::from_run(run),
            loads: loads::build_views(run),
            search: SearchView::from_run(run),
            gate: run.spec().gate.clone(),
            script: run.spec().is_segmented().then(|| stats.total.script.clone()),
            ..empty
        };
        let evidence = Evidence::collect(run, &view);
        let (validity, defects) =
            (Validity::from_checks(&evidence.checks), Defects::new(&evidence, view.gate.as_ref()));
        let raised_notices = super::raised::list_harmless(run, &evidence.checks);
        Self { validity, raised_notices, defects: Some(defects), evidence: Some(evidence), ..view }
    }
}

pub(crate) fn info(run: &Run) -> RunInfo {
    let spec = run.spec();
    let first = spec.plan.loads().first().map_or(&spec.plan, |load| load.template());
    let arrivals = first.arrivals();
    let at_us = reported_at_us(run);
    RunInfo {
        id: run.id(),
        scenario: Arc::clone(&spec.scenario),
        host: spec.host.clone(),
        profile: spec.profile.clone(),
        notes: Arc::clone(run.notes()),
        started_unix_ms: run.started_unix_ms(),
        ended_unix_ms: run.ended_unix_ms().filter(|_| run.is_over()),
        statistics_since_unix_ms: unix_ms(run, run.stats().since_us),
        target_users: target_users(run),
        users_max: spec.plan.peak_users(),
        stages: spec.plan.stages().len(),
        spawn_rate_per_s: arrivals
            .map_or_else(|| first.rate_at(at_us).as_per_second(), |plan| plan.rate_at(at_us).as_per_second()),
        warm_up_s: spec.warm_up_ms as f64 / 1e3,
        stop_reason: run.stop_reason(),
        stop_at_s: run.stop_reason().and(spec.plan.ends_at_us()).map(to_s),
        run_time_s: spec.run_time_ms.map(|ms| ms as f64 / 1e3),
        classes: spec.classes.clone(),
        stages_ahead: spec.plan.stages_after(at_us),
        is_warming_up: run.is_warming_up(),
        origin: RunOrigin::from_run(run),
    }
}

pub(crate) fn status(run: &Run) -> Status {
    let at_us = run.stats().until_us;
    match run.phase() {
        RunPhase::Preparing => Status::Spawning,
        RunPhase::Active if at_us < run.plan().last_target_reached_us() => Status::Spawning,
        RunPhase::Active => Status::Running,
        RunPhase::Stopping => Status::Stopping,
        RunPhase::Ended if run.is_over() => Status::Stopped,
        RunPhase::Ended => Status::Stopping,
    }
}

pub(crate) fn incidents(run: &Run) -> Incidents {
    let seconds = |us: u64| us as f64 / 1e6;
    let lost = run.losses().iter().map(|loss| LostWorkerView {
        worker: loss.worker.clone(),
        at_s: seconds(loss.at_us),
        reported_until_s: seconds(loss.late.map_or(loss.reported_until_us, |late| late.until_us)),
        reason: loss.reason,
        has_complete_statistics: loss.late.is_some_and(|late| late.is_complete),
    });
    // Only at the end is it known who was stuck.
    let ledger = (run.phase() == RunPhase::Ended).then(|| Ledger::from_run(run)).flatten();
    Incidents {
        lost_workers: lost.collect(),
        excluded_workers: run.excluded().map(|(worker, reason)| (worker.clone(), Arc::clone(reason))).collect(),
        leader_changes_s: run.elections_us().iter().map(|us| seconds(*us)).collect(),
        edits: run.edits().iter().map(|&(at_us, users, rate)| (seconds(at_us), users, rate.as_per_second())).collect(),
        idle_users_max: run.idle_users_max(),
        burnt_rows: run.burnt_rows(),
        drills: run.drills().to_vec(),
        audit: Audit { by_workers: run.exchanges_of_workers(), merged: run.exchanges_merged() },
        lost_hosts: master_side::lost_hosts(run),
        shortfall: Shortfall::from_run(run).or_else(|| loads::worst_shortfall(run)),
        users_out_of_rows: run.delivery().map(|load| load.users_out_of_rows.clone()).unwrap_or_default(),
        inactive_users: ledger.map(|ledger| ledger.list_inactive(run)).unwrap_or_default(),
    }
}

fn active_s(stats: &RunStats, until_us: u64, loads: LoadSet) -> f64 {
    stats.total.sources.active_us(loads, stats.since_us..until_us) as f64 / 1e6
}

fn endpoints<'a>(
    stats: &'a RunStats,
    until_us: u64,
    window: &'a CurrentWindow,
) -> impl Iterator<Item = (&'a EndpointKey, EndpointView)> + 'a {
    let none = EndpointMeasurements::default();
    stats.total.endpoints.iter().map(move |(key, total)| {
        let current = window.endpoints.get(key).unwrap_or(&none);
        let loads = stats.total.sources.endpoints.get(key).copied().unwrap_or(0);
        (key, endpoint(window.width_s, active_s(stats, until_us, loads), key, total, current))
    })
}

fn endpoint(
    window_s: f64,
    elapsed_s: f64,
    key: &EndpointKey,
    total: &EndpointMeasurements,
    current: &EndpointMeasurements,
) -> EndpointView {
    EndpointView {
        current_rps: to_rate(current.requests(), window_s),
        current_failures_per_s: to_rate(current.failures(), window_s),
        current_latency: current.latency(),
        ..EndpointView::from_total(key, total, elapsed_s)
    }
}

fn to_rate(count: u64, seconds: f64) -> f64 {
    if seconds > 0.0 { count as f64 / seconds } else { 0.0 }
}

impl EndpointView {
    /// A row without a current window.
    #[must_use]
    pub fn from_total(key: &EndpointKey, total: &EndpointMeasurements, elapsed_s: f64) -> Self {
        Self {
            method: Arc::clone(&key.method),
            name: Arc::clone(&key.name),
            requests: total.requests(),
            failures: total.failures(),
            current_rps: 0.0,
            current_failures_per_s: 0.0,
            total_rps: to_rate(total.requests(), elapsed_s),
            total_failures_per_s: to_rate(total.failures(), elapsed_s),
            content_bytes: total.content_bytes,
            latency: total.latency(),
            service_latency: (!total.corrected.is_empty()).then(|| total.service_latency()),
            ok_latency: total.ok_latency.clone(),
            current_latency: EndpointMeasurements::default().latency(),
            connect: total.connect.clone(),
            tls: total.tls.clone(),
            first_byte: total.first_byte.clone(),
        }
    }
}

fn error(run: &Run, key: &ErrorKey, count: &ErrorCount) -> ErrorView {
    ErrorView {
        method: Arc::clone(&key.endpoint.method),
        name: Arc::clone(&key.endpoint.name),
        error: Arc::clone(&key.text),
        occurrences: count.occurrences,
        first_seen_unix_ms: unix_ms(run, count.first_seen_us),
        last_seen_unix_ms: unix_ms(run, count.last_seen_us),
    }
}

fn exceptions(stats: &RunStats) -> Vec<ExceptionView> {
    let exceptions = stats.total.exceptions.iter().map(|(key, count)| ExceptionView {
        count: count.count,
        message: Arc::clone(&key.message),
        traceback: Arc::clone(&key.traceback),
        nodes: count.nodes.iter().map(|worker| Arc::clone(&worker.0)).collect(),
    });
    exceptions.collect()
}
