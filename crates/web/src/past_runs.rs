//! Repeats and deletes past runs, pins them as baselines, and serves their trend.

use actix_web::http::StatusCode;
use actix_web::web::{Data, Path, Payload, Query};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::RunParams;
use akrida_api::limits::WEB_START_WAIT;
use akrida_api::scenarios::RepeatRun;
use akrida_api::{StartRun, run_id};
use akrida_config::limits::WEB_HOLD;
use akrida_model::ids::RunId;
use akrida_state::command::Refusal;
use akrida_state::library::LibraryChange;
use akrida_state::request::Reply;
use serde::Deserialize;

use crate::app_state::AppState;
use crate::cluster_handle::ControlError;
use crate::failure::Failure;
use crate::limits;
use crate::relayed::Relayed;
use crate::to_leader::LeaderFailure;

type Answer = Result<HttpResponse, Failure>;

/// Starts a run with the version and the parameters of an earlier one, or responds with the reason why it cannot.
pub(super) async fn again(request: HttpRequest, payload: Payload, id: Path<String>, app: Data<AppState>) -> Answer {
    let run = run_id(&id).ok_or_else(Failure::no_such_run)?;
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let repeat: RepeatRun = if relayed.body.is_empty() { RepeatRun::default() } else { relayed.parsed()? };
    let library = app.library().await?;
    let refuse = |reason: &str| -> LeaderFailure {
        Failure::new(StatusCode::CONFLICT, "not_repeatable", format!("run {run} cannot be repeated: {reason}")).into()
    };
    let local = async || {
        if let Some(answer) = app.earlier_start(&relayed).await? {
            return Ok(answer);
        }
        let start = library.repeat_of(run).await.map_err(of_unknown_run)?.map_err(|reason| refuse(&reason))?;
        let RepeatRun {
            wait_for_turn_ms,
            detach,
            user,
            fail_on_invalid,
            strict,
            may_be_stopped,
            exit_code_on_error,
            ..
        } = repeat.clone();
        let strict = strict || start.params.strict;
        let mut params = RunParams { exit_code_on_error, fail_on_invalid, strict, may_be_stopped, ..start.params };
        params.add_to_gate(&repeat.accept_gaps, &repeat.fail_on);
        let start = StartRun { wait_for_turn_ms, detach, user, params, ..start };
        app.start_run(&relayed, start).await.map_err(|failure| match failure {
            LeaderFailure::Control(ControlError::FilesLacking) => refuse("its large files are no longer stored"),
            LeaderFailure::Failure(failure) if failure.is("bad_run") => refuse(&failure.to_string()),
            other => other,
        })
    };
    app.at_leader(&relayed, WEB_START_WAIT, local).await
}

/// Makes a run the baseline of its scenario.
pub(super) async fn pin(request: HttpRequest, payload: Payload, id: Path<String>, app: Data<AppState>) -> Answer {
    change(&request, payload, &id, &app, |run| LibraryChange::SetBaseline { run, is_baseline: true }).await
}

/// Makes a baseline an ordinary run.
pub(super) async fn unpin(request: HttpRequest, payload: Payload, id: Path<String>, app: Data<AppState>) -> Answer {
    change(&request, payload, &id, &app, |run| LibraryChange::SetBaseline { run, is_baseline: false }).await
}

pub(super) async fn delete(request: HttpRequest, payload: Payload, id: Path<String>, app: Data<AppState>) -> Answer {
    change(&request, payload, &id, &app, |run| LibraryChange::DeleteRun { run }).await
}

async fn change(
    request: &HttpRequest,
    payload: Payload,
    id: &str,
    app: &AppState,
    change: fn(RunId) -> LibraryChange,
) -> Answer {
    let run = run_id(id).ok_or_else(Failure::no_such_run)?;
    let relayed = Relayed::changing(request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let changed = app.change_library(&relayed, &change(run)).await;
    changed.map_err(|failure| if failure.is("no_such_run") { Failure::no_such_run() } else { failure })
}

/// The scenario of a trend.
#[derive(Debug, Deserialize)]
pub(super) struct TrendQuery {
    scenario: String,
    run: Option<String>,
}

/// The ended runs of one scenario.
pub(super) async fn trend(request: HttpRequest, query: Query<TrendQuery>, app: Data<AppState>) -> Answer {
    let (relayed, library) = (Relayed::reading(&request), app.library().await?);
    let invalid = || Failure::bad_request("invalid run: expected an id");
    let run = query.run.as_deref().map(|id| run_id(id).ok_or_else(invalid)).transpose()?;
    let local = async || {
        Ok(HttpResponse::Ok().json(library.trend(query.scenario.clone(), run, relayed.caller.author("")).await?))
    };
    app.at_leader(&relayed, WEB_HOLD, local).await
}

/// The state's own message is about active runs.
fn of_unknown_run(error: ControlError) -> LeaderFailure {
    if error == ControlError::Refused(Refusal::NoSuchRun) { Failure::no_such_run().into() } else { error.into() }
}

impl AppState {
    /// The baseline of a run's scenario.
    pub(super) async fn baseline_for(&self, run: RunId) -> Result<RunId, LeaderFailure> {
        let (scenario, baseline) = self.cluster().library()?.baseline_for(run).await.map_err(of_unknown_run)?;
        let none = || Failure::new(StatusCode::NOT_FOUND, "no_baseline", format!("{scenario} has no baseline"));
        Ok(baseline.ok_or_else(none)?)
    }

    /// The answer to a start that is a retry: the scenario that it names may be gone by now.
    pub(super) async fn earlier_start(&self, relayed: &Relayed) -> Result<Option<HttpResponse>, LeaderFailure> {
        self.cluster().read_barrier().await?;
        let Some(Reply::Run(run)) = self.cluster().outcome_of(relayed.request_key()).await? else { return Ok(None) };
        self.answer_start(run).await.map(Some)
    }
}
