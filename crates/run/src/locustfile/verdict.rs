//! What the code of a locustfile says of a run that is over: as on a Locust master, it sees the figures of all workers, and
//! may set the exit code.

use std::ffi::OsString;
use std::sync::Arc;

use akrida_locust::master_half::MasterHalf;
use akrida_locust::python::interpreter::SearchPaths;
use akrida_locust::python::judgement::Judgement;
use akrida_locust::python::outline::Outline;
use akrida_model::bundle::Bundle;
use akrida_os::shutdown::Signals;
use akrida_report::exceptions::exceptions;
use akrida_report::worker_report::worker_report;
use akrida_state::view::RunView;
use serde_json::json;

use super::{is_one, known_outline, questions};
use crate::options::RunOptions;

/// The exit code of a run that its locustfile should have judged and did not: nobody may take it for a good one.
const NOT_JUDGED: u8 = 2;

/// Hears what the code of a locustfile says of a run on this machine, if one process has all users and sees all figures.
pub fn judgement(options: &RunOptions) -> Option<Judgement> {
    (is_one(&options.scenario) && options.locust_processes.get() == 1).then(Judgement::default)
}

/// The exit code that the locustfile of the options gives a run; `None` if it gives none. If its only process has judged the
/// run, it is not asked again: it would write its own files anew.
pub async fn of(
    judgement: Option<&Judgement>,
    outline: Option<&Outline>,
    options: &RunOptions,
    view: &RunView,
) -> Option<u8> {
    if let Some(said) = judgement.and_then(Judgement::given) {
        return said;
    }
    let outline = outline.filter(|outline| outline.listens_to_end)?;
    let half = MasterHalf {
        python: SearchPaths::of_process(options.python.clone()).python().unwrap_or_else(|| "python3".into()),
        file: options.scenario.clone(),
        arguments: arguments(outline, options),
    };
    let run = json!({
        "report": worker_report(view),
        "exceptions": exceptions(view)["exceptions"],
        "run_time": questions::seconds(options.params.run_time),
    });
    let judged = tokio::select! {
        judged = half.judge(&run) => judged.map_err(|error| error.to_string()),
        () = interrupted() => Err("it was interrupted".to_owned()),
    };
    judged.unwrap_or_else(|reason| {
        tracing::error!("{} has not judged the run: {reason}", options.scenario.display());
        Some(NOT_JUDGED)
    })
}

/// The same for a run whose scenario was sent to others.
pub async fn of_sent(
    judgement: Option<&Judgement>,
    bundle: Option<&Arc<Bundle>>,
    options: &RunOptions,
    view: &RunView,
) -> Option<u8> {
    let outline = bundle.and_then(|bundle| known_outline(bundle));
    of(judgement, outline.as_ref(), options, view).await
}

/// What code may look at of the options. The load is none that Locust makes.
fn arguments(outline: &Outline, options: &RunOptions) -> Vec<OsString> {
    let of_locust = [
        format!("--users={}", options.params.users),
        format!("--spawn-rate={}", options.params.spawn_rate_per_s),
        format!("--exit-code-on-error={}", options.exit_code_on_error),
    ];
    let host = options.host.iter().map(|host| format!("--host={host}"));
    outline.arguments.iter().cloned().chain(host).chain(of_locust).map(OsString::from).collect()
}

async fn interrupted() {
    match Signals::listen() {
        Ok(mut signals) => signals.next().await,
        Err(_) => std::future::pending().await,
    }
}
