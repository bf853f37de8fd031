//! The notices that processes have raised about a run, and the few derived ones that no released key lists.

use std::collections::BTreeSet;

use akrida_criteria::search::step::{GeneratorLimit, Step, StepVerdict};
use akrida_model::ids::WorkerId;
use akrida_model::stats::metrics::builtin::HTTP_EXCHANGES;
use akrida_notice::{Code, Notice, OVERFLOW_SUBJECT};
use akrida_state::limits::WARNINGS_MAX;
use akrida_state::raised_notice::RaisedNotice;
use akrida_state::run::Run;
use akrida_text::excerpt::summary;
use akrida_text::numbers::{count_of, grouped};

use crate::check::{Check, Status, list};
use crate::notices::ListedNotice;

/// HTTP exchanges per request: half of the requests were redirected.
const EXCHANGES_NOTED_MIN: f64 = 1.5;

/// Those of a run that change no verdict by themselves.
pub(super) fn list_harmless(run: &Run, checks: &[Check]) -> Vec<ListedNotice> {
    let harmless = list_all(run).into_iter().filter(|raised| !raised.notice.code().row().level.can_fail_run());
    let derived = [check_exchanges(run, checks), check_request_log(run)].into_iter().flatten();
    let derived = derived.chain(check_addresses(run));
    let excluded = run.excluded().filter(|_| run.was_launched()).map(|(worker, reason)| {
        let text = format!("worker {worker} is excluded from the run: {}", summary(reason));
        let notice = Notice::new(Code::WorkerExcluded, text).about(&worker.0);
        ListedNotice { workers: vec![worker.clone()], ..ListedNotice::from(&notice) }
    });
    let (alone, of_python): (Vec<_>, _) = harmless.partition(|raised| raised.notice.code().stands_alone());
    let of_python = if is_saturated(run, checks) { keep_latest(of_python) } else { Vec::new() };
    let raised = alone.into_iter().chain(of_python).map(|raised| describe(&raised));
    raised.chain(excluded).chain(derived.map(|notice| ListedNotice::from(&notice))).collect()
}

/// Whether the results say that the generator was too busy. A process cannot know that: a few busy seconds do no harm.
fn is_saturated(run: &Run, checks: &[Check]) -> bool {
    let is_limited =
        |step: &Step| matches!(step.verdict, StepVerdict::Limited(GeneratorLimit::Cpu | GeneratorLimit::ScheduleLag));
    checks.iter().any(|check| matches!(check.code, Code::GeneratorCpu | Code::ScheduleLag))
        || run.search().is_some_and(|search| search.steps().iter().any(is_limited))
}

/// Each worker's last notice that found room, which covers the time of its earlier one.
fn keep_latest(mut all: Vec<RaisedNotice>) -> Vec<RaisedNotice> {
    all.retain(|raised| raised.notice.subject.as_deref() != Some(OVERFLOW_SUBJECT));
    let mut seen = BTreeSet::new();
    for raised in all.iter_mut().rev() {
        raised.counts_by_worker.retain(|worker, _| seen.insert(worker.clone()));
    }
    all.retain(|raised| raised.count() > 0);
    all
}

/// Those that can fail a run are checks, like derived ones.
pub(crate) fn check_failing(run: &Run) -> Vec<Check> {
    let failing = list_all(run).into_iter().filter(|raised| raised.notice.code().row().level.can_fail_run());
    let to_check = |raised: RaisedNotice| match raised.notice.code() {
        Code::InternalError => describe(&raised).to_check(Status::Invalid),
        _ => ListedNotice::from(&raised.notice).to_check(Status::Gap),
    };
    failing.map(to_check).collect()
}

/// The notes by which `validity.reasons` and `verdict.checks` have listed these since 0.2.0.
pub(super) fn check_as_released(run: &Run) -> Vec<Check> {
    let of_storage = list_earlier(run).filter(|notice| notice.code() == Code::SecretsInPlainText);
    let harmless = run.list_notices().filter(|raised| !raised.notice.code().row().level.can_fail_run());
    let harmless = harmless.filter(|raised| raised.notice.code().stands_alone());
    let texts = harmless.flat_map(|RaisedNotice { notice, counts_by_worker }| {
        let own = (notice.count > 0).then(|| notice.text.to_string());
        own.into_iter().chain(counts_by_worker.into_keys().map(move |id| format!("worker {id}: {}", notice.text)))
    });
    let mut texts = Vec::from_iter(texts);
    if run.keeps_notices() && texts.len() > WARNINGS_MAX || run.warnings().len() >= WARNINGS_MAX {
        texts.truncate(WARNINGS_MAX.max(run.warnings().len()));
        texts.push(format!("only the first {WARNINGS_MAX} warnings are kept"));
    }
    let texts = of_storage.map(|notice| notice.text.to_string()).chain(texts);
    texts.map(|text| Check::new(Code::RunWarning, Status::Note, text)).collect()
}

/// Those from before the run.
fn list_earlier(run: &Run) -> impl Iterator<Item = Notice> {
    let released = run.spec().storage_warning.iter().map(|text| Notice::new(Code::SecretsInPlainText, text));
    run.spec().notices.iter().cloned().chain(released)
}

/// Each once. A worker may find what the client has found before.
fn list_all(run: &Run) -> Vec<RaisedNotice> {
    let mut all = Vec::from_iter(list_earlier(run).map(|notice| RaisedNotice::new(None, notice)));
    let earlier = all.len();
    for raised in run.list_notices() {
        match all.iter().position(|known| known.notice.is_same(&raised.notice)) {
            None => all.push(raised),
            Some(at) if at >= earlier => all[at].counts_by_worker.extend(raised.counts_by_worker),
            Some(_) => {}
        }
    }
    all
}

/// "workers w1, w2: a greenlet raised KeyError (120 times)"
fn describe(raised: &RaisedNotice) -> ListedNotice {
    let (workers, count): (Vec<WorkerId>, _) = (raised.counts_by_worker.keys().cloned().collect(), raised.count());
    let names = list(workers.iter().map(ToString::to_string)).filter(|names| names != WorkerId::STANDALONE);
    let source = names.map(|names| format!("{} {names}: ", if workers.len() == 1 { "worker" } else { "workers" }));
    let times = (count > workers.len().max(1) as u64).then(|| format!(" ({} times)", grouped(count)));
    let message = format!("{}{}{}", source.unwrap_or_default(), raised.notice.text, times.unwrap_or_default());
    ListedNotice { message, count, workers, ..ListedNotice::from(&raised.notice) }
}

/// A redirect to a login form ends with status 200, so nothing else shows that it was all that a run measured.
fn check_exchanges(run: &Run, checks: &[Check]) -> Option<Notice> {
    let total = &run.stats().total;
    let uncounted: f64 =
        checks.iter().filter(|check| check.code == Code::RequestsUncounted).filter_map(|one| one.actual).sum();
    let requests = Some(total.requests()).filter(|count| *count > 0 && run.is_over())? as f64 + uncounted;
    let each = Some(total.count(&HTTP_EXCHANGES) as f64 / requests).filter(|each| *each >= EXCHANGES_NOTED_MIN)?;
    let text = format!(
        "the HTTP exchanges were {each:.1} per request; unless you expect redirects or retries, check that the login works"
    );
    Some(Notice::new(Code::ExtraExchanges, text))
}

/// Users go on to another address, so a dead server may cost no request.
fn check_addresses(run: &Run) -> impl Iterator<Item = Notice> {
    let servers = &run.stats().total.servers.0;
    let has_others = |address| servers.iter().any(|(other, counts)| other != address && counts.requests > 0);
    let left = servers.iter().filter(move |(address, counts)| !counts.connect_error.is_empty() && has_others(*address));
    left.map(|(address, counts)| {
        let text = format!("users went on to other addresses, since {address} failed: {}", counts.connect_error);
        Notice::new(Code::AddressFailed, text).about(address)
    })
}

fn check_request_log(run: &Run) -> Option<Notice> {
    let lines = Some(run.stats().total.samples.dropped_log_lines).filter(|lines| *lines > 0)?;
    Some(Notice::new(Code::RequestLogIncomplete, format!("request log: {} dropped", count_of(lines, "line"))))
}
