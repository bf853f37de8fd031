//! The part of Locust's own interface that scripts use.
//!
//! `/swarm` and `/stop` return status 200 and report success or failure in the body, as in Locust. Without a leader the
//! status is 503: a made-up state would stop the polling of Locust's web UI for good.

use std::sync::Arc;
use std::time::Duration;

use actix_web::web::{Data, Payload};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::limits::WEB_START_WAIT;
use akrida_api::{ClassRequest, JSON, RunParams, StartRun};
use akrida_cluster::coordinator::OperatorCommand;
use akrida_config::limits::WEB_HOLD;
use akrida_model::bundle::{Bundle, NO_SHAPE};
use akrida_model::ids::RunId;
use akrida_model::plan::rate::SpawnRate;
use akrida_results::view::{RunView, Status};
use akrida_state::command::Refusal;
use akrida_state::request::Reply;
use akrida_text::url_credentials::without_login;
use serde_json::{Value, json};
use tokio::time::timeout;

use crate::app_state::AppState;
use crate::cluster_handle::ControlError;
use crate::failure::Failure;
use crate::named_run::address;
use crate::relayed::Relayed;
use crate::runs::goes_on;
use crate::swarm_form::{Fields, NO_LOAD, SwarmForm, text_of};
use crate::to_leader::{LeaderFailure, Local};
use crate::{limits, statistics, worker_processes};

type Answer = Result<HttpResponse, Failure>;

const STARTED: &str = "Swarming started";

/// What an edit is answered that asks for more than an edit can do.
const EDITED: &str = "Swarming started; the active run keeps its host, run time, label, user classes and options";

/// What a reset is answered once the run is over.
const KEPT: &str = "the run is over, and its statistics are kept; the next run starts afresh";

/// The statistics of the named or the default run.
pub(super) async fn stats_requests(request: HttpRequest, app: Data<AppState>) -> Answer {
    let relayed = Relayed::reading(&request);
    let local = async || {
        let view = app.view_of(relayed.named_run()?).await?;
        let body = statistics::render_view(view, &app).await?;
        let processes = app.cluster().count_worker_processes().await?;
        if !processes.is_empty()
            && let Ok(stats) = serde_json::from_slice(body.as_ref())
        {
            return Ok(HttpResponse::Ok().json(worker_processes::list_as_workers(stats, &processes)));
        }
        Ok(HttpResponse::Ok().content_type(JSON).body(body))
    };
    app.at_leader(&relayed, WEB_HOLD, local).await
}

/// Stops the named run, or else the only active one. Succeeds without effect if there is none, or if it is already
/// stopping. Scripts read the statistics right afterwards, so it waits for the final ones.
pub(super) async fn stop(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let run = relayed.named_run()?;
    let local = async || match app.order_run(OperatorCommand::Stop, run, &relayed).await? {
        Ok(_) | Err(Refusal::NoSuchRun | Refusal::RunIsStopping) => {
            app.await_end(run, app.setup.end_wait).await;
            Ok(HttpResponse::Ok().json(json!({"success": true, "message": "Test stopped"})))
        }
        Err(refusal) => Err(ControlError::Refused(refusal).into()),
    };
    app.at_leader(&relayed, WEB_HOLD + app.setup.end_wait, local).await
}

/// Forgets the statistics so far. Those of a run that is over are its result, and stay.
pub(super) async fn reset(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let local = async || {
        let said = match app.order_run(OperatorCommand::Reset, relayed.named_run()?, &relayed).await? {
            // Before its first request a run has nothing to forget.
            Ok(_) | Err(Refusal::RunIsPreparing) => "ok",
            Err(Refusal::NoSuchRun) if app.cluster().views().borrow().is_none() => "ok",
            Err(Refusal::NoSuchRun | Refusal::RunIsStopping) => KEPT,
            Err(refusal) => return Err(ControlError::Refused(refusal).into()),
        };
        Ok(HttpResponse::Ok().content_type("text/html").body(said))
    };
    app.at_leader(&relayed, WEB_HOLD, local).await
}

/// Starts a run, or changes the users of the named or the only active one.
pub(super) async fn swarm(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    app.at_leader(&relayed, WEB_START_WAIT, async || app.swarm(&relayed).await).await
}

impl AppState {
    /// Gives an order to the named run, which must be known, or else to the only active one.
    async fn order_run(
        &self,
        order: OperatorCommand,
        run: Option<RunId>,
        relayed: &Relayed,
    ) -> Result<Result<Reply, Refusal>, LeaderFailure> {
        if let Some(run) = run {
            self.cluster().queue_status(run).await?.ok_or_else(Failure::no_such_run)?;
        }
        match self.cluster().order(address(order, run), relayed.request_key()).await {
            Ok(reply) => Ok(Ok(reply)),
            Err(ControlError::Refused(refusal)) => Ok(Err(refusal)),
            Err(error) => Err(error.into()),
        }
    }

    /// Changes the users of a named run. It never starts one.
    async fn swarm_named(&self, run: RunId, relayed: &Relayed) -> Local {
        let view = self.cluster().latest_view(run).await?.ok_or_else(Failure::no_such_run)?;
        let host = view.run.host.as_deref();
        let form = SwarmForm::read(relayed.content_type.as_deref(), &relayed.body).await;
        let (users, rate) = match form.and_then(|form| form.load.ok_or_else(|| NO_LOAD.to_owned())) {
            Ok(load) => load,
            Err(message) => return Ok(refused(&message, host)),
        };
        if goes_on(view.status)
            && let Some(shape) = self.first_shape(self.cluster().scenario_of(run).await?).await?
        {
            return Ok(HttpResponse::Ok().json(swarm_answer(true, &goes_on_with(&shape), host, None)));
        }
        Ok(match self.order_run(OperatorCommand::Edit { users, rate }, Some(run), relayed).await? {
            Ok(_) => HttpResponse::Ok().json(swarm_answer(true, STARTED, host, None)),
            Err(refusal) => refused(&refusal.to_string(), host),
        })
    }

    async fn swarm(&self, relayed: &Relayed) -> Local {
        // What is to be done depends on the run, and a stop may just have been answered.
        self.cluster().read_barrier().await?;
        if let Some(run) = relayed.named_run()? {
            return self.swarm_named(run, relayed).await;
        }
        let known = self.known_host().await?;
        let mut form = match SwarmForm::read(relayed.content_type.as_deref(), &relayed.body).await {
            Ok(form) => form,
            Err(message) => return Ok(refused(&message, known.as_deref())),
        };
        let is_active = self.cluster().views().borrow().as_ref().is_some_and(|view| goes_on(view.status));
        if self.cluster().is_like_locust() && !is_active {
            let kept = self.cluster().kept_values().await?;
            form.fill_in(kept.host, kept.profile.or_else(|| self.setup.load.profile.clone()));
        }
        if form.host.is_none() && known.is_none() {
            form.host = self.host_before().await?;
        } else if let (None, Some(known), Some(view)) = (&form.host, &known, &*self.cluster().views().borrow())
            && let Some(last) = view.run.host.as_deref().filter(|last| last != known)
        {
            tracing::warn!("/swarm names no host, so the run goes to {known}; Locust would keep the last one, {last}");
        }
        let shown = form.host.as_deref().map(without_login);
        let host = shown.as_deref().or(known.as_deref());
        let mut answer = match self.swarmed(relayed, &form).await {
            Ok((Reply::Run(_), shape)) => swarm_answer(true, &started_with(shape.as_deref()), host, form.run_time_ms),
            Ok((Reply::Done, Some(shape))) => swarm_answer(true, &goes_on_with(&shape), known.as_deref(), None),
            Ok((Reply::Done, None)) => {
                let wants_options = self.wants_other_options(&form.others).await?;
                let wants_more = wants_options || host != known.as_deref() || self.wants_another_run(&form);
                swarm_answer(true, if wants_more { EDITED } else { STARTED }, known.as_deref(), None)
            }
            Err(error) => return not_swarmed(error, host),
        };
        if self.setup.has_class_picker {
            answer["user_classes"] = self.classes_that_run().into();
        }
        Ok(HttpResponse::Ok().json(answer))
    }

    /// Whether a form asks for a run time, a label or user classes that an edit does not give to the active run.
    fn wants_another_run(&self, form: &SwarmForm) -> bool {
        let view = self.cluster().views().borrow().clone();
        let label = view.as_ref().and_then(|view| view.run.profile.as_deref());
        let mut classes = form.classes.clone();
        classes.sort_unstable();
        let chooses = self.setup.has_class_picker && !classes.is_empty();
        form.run_time_ms.is_some()
            || (form.profile.is_some() && form.profile.as_deref() != label)
            || (chooses && classes != self.classes_that_run())
    }

    /// The user classes of the active or last run, in the order of their names.
    fn classes_that_run(&self) -> Vec<String> {
        let view = self.cluster().views().borrow().clone();
        let mut classes: Vec<_> = view.iter().flat_map(|view| &view.run.classes).map(ToString::to_string).collect();
        classes.sort_unstable();
        classes
    }

    /// The host of the active run, or else the one that the masters were given with their scenario, as people may see it.
    async fn known_host(&self) -> Result<Option<String>, ControlError> {
        let view = self.cluster().views().borrow().clone();
        if let Some(view) = view.filter(|view| goes_on(view.status)) {
            return Ok(view.run.host.as_deref().map(str::to_owned));
        }
        Ok(self.cluster().scenario().await?.and_then(|bundle| bundle.selection.host.as_deref().map(without_login)))
    }

    /// The host of the run before, if it was one of the masters' scenario, whose user classes have none. As in Locust, it need
    /// not be named again, except for a login: that is forgotten when its run ends.
    async fn host_before(&self) -> Result<Option<String>, LeaderFailure> {
        let Some(own) = self.cluster().scenario().await? else { return Ok(None) };
        let view = self.cluster().views().borrow().clone();
        let Some(view) = view.filter(|view| view.run.scenario == own.name) else { return Ok(None) };
        let has_host = |class: &Value| !class["host"].is_null();
        if self.outline(own).await?["users"].as_array().is_some_and(|classes| classes.iter().any(has_host)) {
            return Ok(None);
        }
        Ok(view.run.host.as_deref().map(str::to_owned))
    }

    /// Edits the active run, unless it follows a load shape, or starts one. Returns the reply, which shows which of
    /// them happened, also for a retried request, and the load shape.
    async fn swarmed(&self, relayed: &Relayed, form: &SwarmForm) -> Result<(Reply, Option<String>), LeaderFailure> {
        // The run that goes on may be the one that this very request has started.
        if let Some(reply) = self.cluster().outcome_of(relayed.request_key()).await? {
            let shape = if matches!(reply, Reply::Run(_)) { self.shape_of(form).await? } else { None };
            return Ok((reply, shape));
        }
        let active = self.cluster().current_runs().active;
        if active.len() > 1 {
            return Err(Failure::from(ControlError::Refused(Refusal::several_runs(active.into_iter()))).into());
        }
        let view = self.cluster().views().borrow().clone();
        if let Some(view) = view.filter(|view| goes_on(view.status)) {
            let shape = self.first_shape(self.cluster().scenario_of(view.run.id).await?).await?;
            if shape.is_some() {
                return Ok((Reply::Done, shape));
            }
            self.refuse_other_old_side(form, &view).await?;
            if let Some((users, rate)) = form.load {
                let edit = address(OperatorCommand::Edit { users, rate }, Some(view.run.id));
                return Ok((self.cluster().order(edit, relayed.request_key()).await?, None));
            }
        }
        // If it takes longer, the start is refused.
        self.await_end(None, self.setup.hold).await;
        let shape = self.shape_of(form).await?;
        let (users, rate) = match form.load {
            Some(load) => load,
            None => self.load_of_scenario(shape.as_deref()).await?,
        };
        let classes = if self.setup.has_class_picker { &form.classes[..] } else { &[] };
        let options = self.known_options(&form.others).await?;
        let start = StartRun {
            host: form.host.clone(),
            against: form.against.clone().filter(|_| !options.contains_key("against")),
            classes: classes
                .iter()
                .map(|name| ClassRequest { name: name.clone(), ..ClassRequest::default() })
                .collect(),
            params: RunParams {
                users,
                spawn_rate_per_s: rate.as_per_second(),
                run_time: form.run_time_ms.map(Duration::from_millis),
                profile: form.profile.clone(),
                // The form's users bound an open model, too.
                max_users: self.setup.load.max_users.filter(|most| *most == users),
                ..self.setup.load.clone()
            },
            options,
            shape: shape.clone(),
            ..StartRun::default()
        };
        Ok((Reply::Run(self.started(relayed, start).await?), shape))
    }

    /// An edit would leave the old side as it is.
    async fn refuse_other_old_side(&self, form: &SwarmForm, view: &RunView) -> Result<(), LeaderFailure> {
        let current = view.old_side.as_ref().map_or("", |old| &*old.host);
        let is_other = |against: &&str| without_login(against).trim_end_matches('/') != current;
        if form.against.as_deref().filter(is_other).is_none() {
            return Ok(());
        }
        let options = self.options_of(self.cluster().scenario_of(view.run.id).await?).await?;
        if options.iter().any(|option| option["name"] == "against") {
            return Ok(());
        }
        Err(Failure::bad_request("the old side of an active run cannot be changed; stop the run first").into())
    }

    /// The load shape that a run of this form follows. As in Locust, a form can choose it with the class picker alone, and
    /// then follows none unless it names one.
    async fn shape_of(&self, form: &SwarmForm) -> Result<Option<String>, LeaderFailure> {
        if self.setup.has_class_picker {
            return Ok(Some(form.shape.clone().unwrap_or_else(|| NO_SHAPE.to_owned())));
        }
        self.first_shape(self.cluster().scenario().await?).await
    }

    /// Waits for a stopping run to end, for at most `within`.
    async fn await_end(&self, run: Option<RunId>, within: Duration) {
        let mut views = self.cluster().views();
        views.mark_unchanged();
        let is_stopping = async || matches!(self.view_of(run).await, Ok(Some(view)) if view.status == Status::Stopping);
        let _ = timeout(within, async { while is_stopping().await && views.changed().await.is_ok() {} }).await;
    }

    /// Those of the other fields of a form that are options of the masters' locustfile, and those kept from the last run.
    async fn known_options(&self, others: &Fields) -> Result<Fields, LeaderFailure> {
        let mut named = Fields::new();
        if !others.is_empty() {
            let options = self.options_of(self.cluster().scenario().await?).await?;
            let known = options.iter().filter_map(|option| option["name"].as_str());
            named.extend(known.filter_map(|name| Some((name.to_owned(), others.get(name)?.clone()))));
        }
        self.cluster().kept_values().await?.fill_in_options(&mut named);
        Ok(named)
    }

    /// Whether these have another value for an option than the active run.
    async fn wants_other_options(&self, others: &Fields) -> Result<bool, LeaderFailure> {
        let run = self.cluster().views().borrow().as_ref().map(|view| view.run.id);
        let Some(run) = run.filter(|_| !others.is_empty()) else { return Ok(false) };
        let options = self.options_of(self.cluster().scenario_of(run).await?).await?;
        let is_other = |option: &Value| {
            let said = option["name"].as_str().and_then(|name| others.get(name));
            said.is_some_and(|texts| texts.join(",") != text_of(&option["value"]))
        };
        Ok(options.iter().any(is_other))
    }

    /// The options that a locustfile adds; none for other scenarios.
    async fn options_of(&self, bundle: Option<Arc<Bundle>>) -> Result<Vec<Value>, LeaderFailure> {
        let Some(bundle) = bundle else { return Ok(Vec::new()) };
        Ok(self.outline(bundle).await?["options"].as_array().cloned().unwrap_or_default())
    }

    /// The load for a form that specifies none: the masters' default. Only a scenario that defines its own load may
    /// omit it, and a load shape may still read these values.
    async fn load_of_scenario(&self, shape: Option<&str>) -> Result<(u64, SpawnRate), LeaderFailure> {
        let outline = match self.cluster().scenario().await? {
            Some(bundle) => self.outline(bundle).await?,
            None => Value::Null,
        };
        let is_up_to_shape = outline["shapes"].as_array().is_some_and(|shapes| !shapes.is_empty());
        let says_load = outline["says_load"] == true && !(is_up_to_shape && shape == Some(NO_SHAPE));
        let rate = SpawnRate::per_second(self.setup.load.spawn_rate_per_s).filter(|_| says_load);
        Ok((self.setup.load.users, rate.ok_or_else(|| Failure::bad_request(NO_LOAD))?))
    }
}

/// What a start is answered, in Locust's words.
fn started_with(shape: Option<&str>) -> String {
    let shape = shape.filter(|shape| *shape != NO_SHAPE);
    shape.map_or_else(|| STARTED.to_owned(), |shape| format!("{STARTED} using shape class '{shape}'"))
}

/// What is answered while a run follows a load shape. As in Locust, its load is the shape's alone.
fn goes_on_with(shape: &str) -> String {
    format!("{}; the run that follows it cannot be edited", started_with(Some(shape)))
}

/// What is answered when nothing was started or edited: in Locust's way, unless it may go better in a moment. Scripts and
/// balancers repeat a 503 by themselves.
fn not_swarmed(error: LeaderFailure, host: Option<&str>) -> Local {
    match error {
        LeaderFailure::Control(error) if !error.may_pass() => Ok(refused(&error.to_string(), host)),
        LeaderFailure::Failure(failure) if !failure.may_pass() => Ok(refused(&failure.to_string(), host)),
        may_pass => Err(may_pass),
    }
}

fn refused(message: &str, host: Option<&str>) -> HttpResponse {
    HttpResponse::Ok().json(swarm_answer(false, message, host, None))
}

fn swarm_answer(success: bool, message: &str, host: Option<&str>, run_time_ms: Option<u64>) -> Value {
    let mut answer = json!({"success": success, "message": message, "host": host});
    if let Some(run_time_ms) = run_time_ms {
        answer["run_time"] = run_time_ms.div_ceil(1_000).into();
    }
    answer
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_start_names_its_load_shape() {
        assert_eq!(started_with(Some("Steps")), "Swarming started using shape class 'Steps'");
        assert_eq!([started_with(Some("Default")), started_with(None)], [STARTED, STARTED]);
    }

    #[test]
    fn what_may_pass_is_no_refusal() {
        let is_refused = |error: LeaderFailure| not_swarmed(error, None).is_ok();
        assert!(is_refused(Failure::bad_request(NO_LOAD).into()));
        assert!(is_refused(ControlError::Refused(Refusal::NoWorkers).into()));
        assert!(!is_refused(Failure::busy("busy").into()));
        assert!(!is_refused(Failure::from(ControlError::TimedOut).into()));
        assert!(!is_refused(ControlError::Unavailable.into()));
    }

    #[test]
    fn a_run_of_less_than_a_second_is_told_as_one() {
        let run_time_s = |ms| swarm_answer(true, STARTED, None, Some(ms))["run_time"].as_u64();
        assert_eq!([400, 1_000, 1_001].map(run_time_s), [Some(1), Some(1), Some(2)]);
    }
}
