//! Starts, shows and changes runs.

use std::sync::Arc;
use std::time::Duration;

use actix_web::http::StatusCode;
use actix_web::web::{Data, Path, Payload, Query};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::limits::WEB_START_WAIT;
use akrida_api::scenarios::BASELINE;
use akrida_api::{DescribeRun, Done, EditRun, MSGPACK, StartRun, Started, run_id};
use akrida_cluster::coordinator::OperatorCommand;
use akrida_config::limits::WEB_HOLD;
use akrida_model::bundle::Bundle;
use akrida_model::ids::RunId;
use akrida_model::limits::{ENDPOINT_NAME_CHARS_MAX, USERS_MAX};
use akrida_model::plan::rate::SpawnRate;
use akrida_results::view::{RunView, Status};
use akrida_state::command::{Refusal, RunDescription, RunSpec};
use akrida_state::provenance::Source;
use akrida_state::request::Reply;
use serde::Deserialize;
use tokio::sync::OwnedSemaphorePermit;

use crate::app_state::AppState;
use crate::cluster_handle::ControlError;
use crate::failure::Failure;
use crate::limits;
use crate::relayed::{Relayed, announced_bytes};
use crate::to_leader::{LeaderFailure, Local};

type Answer = Result<HttpResponse, Failure>;

/// The default fraction by which a metric may be worse; the same as in `akrida runs compare`.
const TOLERANCE: f64 = 0.1;

/// Starts a run.
pub(super) async fn start(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let (relayed, _permit) = app.with_bundle(&request, payload).await?;

    let local = async || {
        let mut start: StartRun = relayed.parsed()?;
        // Only the options: the start form omits the host and the classes to ask for the scenario's.
        if start.bundle.is_none() && app.cluster().is_like_locust() {
            app.cluster().kept_values().await?.fill_in_options(&mut start.options);
        }
        app.start_run(&relayed, start).await
    };
    app.at_leader(&relayed, WEB_START_WAIT, local).await
}

impl AppState {
    /// Reads a request that may bring a scenario with its files. Few are taken in at once, until the permit is dropped.
    pub(super) async fn with_bundle(
        &self,
        request: &HttpRequest,
        payload: Payload,
    ) -> Result<(Relayed, OwnedSemaphorePermit), Failure> {
        let permit = || {
            let busy = |_| Failure::busy("too many scenarios are being sent at once");
            Arc::clone(&self.turns.starts).try_acquire_owned().map_err(busy)
        };
        // What is read before its turn comes must be small; and who sends a little slowly must not take the turn of others.
        let is_small = announced_bytes(request).is_some_and(|bytes| bytes <= limits::WEB_BODY_BYTES_MAX as u64);
        let before = if is_small { None } else { Some(permit()?) };
        let relayed = Relayed::changing(request, payload, limits::WEB_START_BYTES_MAX).await?;
        Ok((relayed, before.map_or_else(permit, Ok)?))
    }

    /// Starts a run as the leader.
    pub(super) async fn start_run(&self, relayed: &Relayed, start: StartRun) -> Local {
        self.answer_start(self.started(relayed, start).await?).await
    }

    pub(super) async fn answer_start(&self, started: RunId) -> Local {
        let queue_position = self.cluster().queue_status(started).await?.and_then(|status| status.position);
        Ok(HttpResponse::Created().json(Started { run: started.to_string(), queue_position }))
    }

    /// The run that a request started, now or before.
    pub(super) async fn started(&self, relayed: &Relayed, start: StartRun) -> Result<RunId, LeaderFailure> {
        let spec = self.spec(relayed, start).await?;
        let run = RunId(fastrand::u64(..));
        match self.cluster().order(OperatorCommand::Start(run, Box::new(spec)), relayed.request_key()).await? {
            Reply::Run(started) => Ok(started),
            Reply::Done => Ok(run),
        }
    }

    /// The specification of a run. A scenario with its data takes long to read, hence another thread does it.
    pub(super) async fn spec(&self, relayed: &Relayed, mut start: StartRun) -> Result<RunSpec, LeaderFailure> {
        if start.bundle.is_none() {
            start.bundle = self.cluster().scenario().await?;
            start.basis.source = Source::Masters;
        }
        if start.bundle.is_none() && start.text.is_none() {
            return Err(Failure::bad_request("the run has no scenario, and the masters have none").into());
        }
        if let Some(bundle) = &start.bundle {
            self.cluster().gather_files(Arc::clone(bundle)).await?;
        }
        let owner = relayed.caller.owner(start.user.as_deref());
        let build = Arc::clone(&self.setup.build_spec);
        let built = self.specs.made(relayed.request_key(), move || build(&start)).await;
        let built = built.ok_or_else(|| Failure::from(ControlError::Unavailable))?;
        let built = built.map_err(|reason| Failure::new(StatusCode::BAD_REQUEST, "bad_run", reason))?;
        let mut spec = Arc::unwrap_or_clone(built);
        if let Some(provenance) = &mut spec.provenance {
            provenance.owner = Some(owner);
        }
        Ok(spec)
    }
}

/// Lists the runs that are remembered.
pub(super) async fn list(request: HttpRequest, app: Data<AppState>) -> Answer {
    let relayed = Relayed::reading(&request);
    let local = async || Ok(HttpResponse::Ok().json(app.cluster().runs().await?));
    app.at_leader(&relayed, WEB_HOLD, local).await
}

/// The summary of a run.
pub(super) async fn summary(request: HttpRequest, id: Path<String>, app: Data<AppState>) -> Answer {
    let render = app.setup.renderers.summary;
    show(request, &id, &app, |view| Ok(HttpResponse::Ok().json(render(view)))).await
}

/// What a view includes.
#[derive(Debug, Deserialize)]
pub(super) struct ViewQuery {
    /// The series of endpoints and workers, although the run is active.
    #[serde(default)]
    series: bool,
    /// Only what the table of requests shows, while the run is active.
    #[serde(default)]
    brief: bool,
}

/// The whole view of a run.
pub(super) async fn view(
    request: HttpRequest,
    id: Path<String>,
    query: Query<ViewQuery>,
    app: Data<AppState>,
) -> Answer {
    let render = |view: &RunView| match *query {
        ViewQuery { series: true, .. } => packed(&view.clone().with_serialized_breakdown()),
        ViewQuery { brief: true, .. } => packed(&view.clone().into_brief()),
        ViewQuery { .. } => packed(view),
    };
    show(request, &id, &app, render).await
}

pub(super) async fn show(
    request: HttpRequest,
    id: &str,
    app: &AppState,
    render: impl Fn(&RunView) -> Answer,
) -> Answer {
    let run = run_id(id).ok_or_else(Failure::no_such_run)?;
    let relayed = Relayed::reading(&request);
    let local = async || {
        let view = app.cluster().run_view(run).await?.ok_or_else(Failure::no_such_run)?;
        Ok(render(&view)?)
    };
    app.at_leader(&relayed, WEB_HOLD, local).await
}

/// What a run is held against.
#[derive(Debug, Deserialize)]
pub(super) struct Against {
    base: String,
    tolerance: Option<f64>,
}

/// What has become worse in a run since another one.
pub(super) async fn compare(
    request: HttpRequest,
    id: Path<String>,
    against: Query<Against>,
    app: Data<AppState>,
) -> Answer {
    let tolerance = against.tolerance.unwrap_or(TOLERANCE);
    if !tolerance.is_finite() || tolerance < 0.0 {
        return Err(Failure::bad_request("invalid tolerance: expected a fraction, such as 0.1 for 10 %"));
    }
    let new = run_id(&id).ok_or_else(Failure::no_such_run)?;
    let base =
        (against.base != BASELINE).then(|| run_id(&against.base).ok_or_else(Failure::no_such_run)).transpose()?;
    let relayed = Relayed::reading(&request);
    let local = async || {
        let base = match base {
            Some(base) => base,
            None => app.baseline_for(new).await?,
        };
        let base = app.cluster().run_view(base).await?.ok_or_else(Failure::no_such_run)?;
        let new = app.cluster().run_view(new).await?.ok_or_else(Failure::no_such_run)?;
        Ok(HttpResponse::Ok().json((app.setup.renderers.comparison)(&base, &new, tolerance)))
    };
    app.at_leader(&relayed, WEB_HOLD, local).await
}

fn packed(view: &RunView) -> Answer {
    let bytes = rmp_serde::to_vec_named(view).map_err(|error| {
        Failure::new(StatusCode::INTERNAL_SERVER_ERROR, "internal", format!("the view cannot be written: {error}"))
    })?;
    Ok(HttpResponse::Ok().content_type(MSGPACK).body(bytes))
}

/// Whether to wait for news.
#[derive(Debug, Deserialize)]
pub(super) struct UpdateQuery {
    /// How long to wait for a view that is newer than the one that there is now.
    #[serde(default)]
    wait_ms: u64,
}

/// This master's view of the default run. The leader is not queried, so the view stays available if the leader is lost.
pub(super) async fn current_view(news: Query<UpdateQuery>, app: Data<AppState>) -> Answer {
    let mut views = app.cluster().views();
    views.borrow_and_update();
    let wait = Duration::from_millis(news.wait_ms).min(limits::WEB_NEWS_WAIT_MAX);
    if !wait.is_zero() {
        // On a timeout or a closed channel, return the current view again.
        let _ = tokio::time::timeout(wait, views.changed()).await;
    }
    let view = views.borrow().clone();
    packed(&*view.ok_or_else(Failure::no_such_run)?)
}

/// Who stops a run.
#[derive(Debug, Deserialize)]
pub(super) struct StopQuery {
    /// The client that has started it.
    #[serde(default)]
    own: bool,
}

/// Stops a run, or cancels it if it is queued. Succeeds without effect if the run has ended or is stopping, so that a
/// client that cleans up need not check first.
pub(super) async fn stop(
    request: HttpRequest,
    payload: Payload,
    id: Path<String>,
    query: Query<StopQuery>,
    app: Data<AppState>,
) -> Answer {
    let run = run_id(&id).ok_or_else(Failure::no_such_run)?;
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let local = async || {
        let stop = if query.own { OperatorCommand::Interrupt } else { OperatorCommand::Stop };
        let stopped = app.order_done(&relayed, &OperatorCommand::To(run, Box::new(stop))).await;
        let ends_anyway = match &stopped {
            Err(LeaderFailure::Control(ControlError::Refused(Refusal::RunIsStopping))) => true,
            Err(LeaderFailure::Control(ControlError::Refused(Refusal::NoSuchRun))) => {
                app.cluster().queue_status(run).await?.is_some()
            }
            _ => false,
        };
        if ends_anyway { Ok(HttpResponse::Ok().json(Done { done: true })) } else { stopped }
    };
    app.at_leader(&relayed, WEB_HOLD, local).await
}

/// Forgets the statistics of a run so far.
pub(super) async fn reset(request: HttpRequest, payload: Payload, id: Path<String>, app: Data<AppState>) -> Answer {
    let run = run_id(&id).ok_or_else(Failure::no_such_run)?;
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    app.ordered(&relayed, OperatorCommand::To(run, Box::new(OperatorCommand::Reset))).await
}

/// Changes the users of a run, unless it follows a load shape: an edit would cut off the rest of it.
pub(super) async fn edit(request: HttpRequest, payload: Payload, id: Path<String>, app: Data<AppState>) -> Answer {
    let run = run_id(&id).ok_or_else(Failure::no_such_run)?;
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let order = OperatorCommand::To(run, Box::new(edit_order(relayed.parsed()?)?));
    let local = async || {
        // The run may just have been started.
        app.cluster().read_barrier().await?;
        let view = app.cluster().latest_view(run).await?;
        // Of a run that is over, the masters may have another scenario by now.
        if view.is_some_and(|view| goes_on(view.status))
            && let Some(shape) = app.first_shape(app.cluster().scenario_of(run).await?).await?
        {
            let reason = format!("the run follows the load shape {shape}, and its load cannot be edited");
            return Err(Failure::new(StatusCode::CONFLICT, "follows_shape", reason).into());
        }
        app.order_done(&relayed, &order).await
    };
    app.at_leader(&relayed, WEB_HOLD, local).await
}

/// Changes the label and notes of a run.
pub(super) async fn describe(request: HttpRequest, payload: Payload, id: Path<String>, app: Data<AppState>) -> Answer {
    let run = run_id(&id).ok_or_else(Failure::no_such_run)?;
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let said: DescribeRun = relayed.parsed()?;
    let label = trimmed("a label", said.label.as_deref(), ENDPOINT_NAME_CHARS_MAX)?;
    let notes = trimmed("notes", said.notes.as_deref(), limits::RUN_NOTES_CHARS_MAX)?;
    app.ordered(&relayed, OperatorCommand::Describe(run, RunDescription { label, notes })).await
}

/// A text without the space around it, unless it is too long even so.
fn trimmed(what: &str, text: Option<&str>, chars_max: usize) -> Result<Option<Arc<str>>, Failure> {
    match text.map(str::trim) {
        Some(text) if text.chars().count() > chars_max => {
            Err(Failure::bad_request(format!("{what} may have {chars_max} characters")))
        }
        text => Ok(text.map(Arc::from)),
    }
}

impl AppState {
    /// Submits a command to the leader, and responds that it is done.
    pub(super) async fn ordered(&self, relayed: &Relayed, order: OperatorCommand) -> Answer {
        self.at_leader(relayed, WEB_HOLD, async || self.order_done(relayed, &order).await).await
    }

    async fn order_done(&self, relayed: &Relayed, order: &OperatorCommand) -> Local {
        self.cluster().order(order.clone(), relayed.request_key()).await?;
        Ok(HttpResponse::Ok().json(Done { done: true }))
    }

    /// The load shape that a run of this scenario follows; only locustfiles have some.
    pub(super) async fn first_shape(&self, bundle: Option<Arc<Bundle>>) -> Result<Option<String>, LeaderFailure> {
        let bundle = bundle.filter(|bundle| bundle.kind.has_outline());
        let Some(bundle) = bundle else { return Ok(None) };
        Ok(self.outline(bundle).await?["shapes"][0]["name"].as_str().map(str::to_owned))
    }
}

/// Whether the users of a run can be edited.
pub(super) fn goes_on(status: Status) -> bool {
    matches!(status, Status::Spawning | Status::Running)
}

/// The order that an edit comes to.
fn edit_order(edit: EditRun) -> Result<OperatorCommand, Failure> {
    if edit.users > USERS_MAX {
        return Err(Failure::bad_request(format!("a run has at most {} users", USERS_MAX)));
    }
    let rate = SpawnRate::per_second(edit.spawn_rate_per_s);
    let rate = rate.ok_or_else(|| Failure::bad_request(SpawnRate::out_of_range()))?;
    Ok(OperatorCommand::Edit { users: edit.users, rate })
}
