//! Saves, lists, shows, starts and deletes named scenarios.

use std::sync::Arc;
use std::time::Duration;

use actix_web::http::StatusCode;
use actix_web::web::{Data, Payload, Query};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::limits::WEB_START_WAIT;
use akrida_api::scenarios::{
    SaveScenario, ScenarioDetails, ScenarioListed, ScenarioName, saved_load, scenario_name, start_of,
};
use akrida_api::{Done, RunParams, StartRun};
use akrida_config::limits::WEB_HOLD;
use akrida_model::bundle::Bundle;
use akrida_model::limits::USERS_MAX;
use akrida_model::plan::rate::SpawnRate;
use akrida_state::access::Role;
use akrida_state::command::Refusal;
use akrida_state::library::{LibraryChange, SavedScenario};
use akrida_state::provenance::Content;
use serde_json::{Map, Value, json};

use crate::app_state::AppState;
use crate::cluster_handle::ControlError;
use crate::failure::Failure;
use crate::library_control::LibraryControl;
use crate::limits;
use crate::relayed::Relayed;
use crate::scenario::{check_replaced, hide_text};
use crate::to_leader::{LeaderFailure, Local};

type Answer = Result<HttpResponse, Failure>;

/// Lists the named scenarios.
pub(super) async fn list(request: HttpRequest, app: Data<AppState>) -> Answer {
    let (relayed, library) = (Relayed::reading(&request), app.library().await?);
    let local = async || Ok(HttpResponse::Ok().json(library.named_scenarios().await?));
    app.at_leader(&relayed, WEB_HOLD, local).await
}

/// A named scenario with its outline. Viewers do not get its text, which may have passwords for the target.
pub(super) async fn show(request: HttpRequest, query: Query<ScenarioName>, app: Data<AppState>) -> Answer {
    let (relayed, name, library) = (Relayed::reading(&request), parse_name(&query.name)?, app.library().await?);
    let local = async || {
        let (named, baseline) = library.named_scenario(Arc::clone(&name)).await?;
        let mut outline = app.outline(Arc::clone(&named.saved.bundle)).await?;
        outline["load"] = saved_load(&named.saved).into();
        if relayed.caller.role == Role::Viewer {
            hide_text(&mut outline);
        }
        Ok(HttpResponse::Ok().json(ScenarioDetails { listed: ScenarioListed::new(&name, &named, baseline), outline }))
    };
    app.at_leader(&relayed, WEB_START_WAIT, local).await
}

/// Creates or replaces a named scenario, if it is valid.
pub(super) async fn save(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let (relayed, _permit) = app.with_bundle(&request, payload).await?;
    let library = app.library().await?;
    app.at_leader(&relayed, WEB_START_WAIT, async || app.save_scenario(library, &relayed).await).await
}

/// Deletes a named scenario.
pub(super) async fn delete(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let name = parse_name(&relayed.parsed::<ScenarioName>()?.name)?;
    app.change_library(&relayed, &LibraryChange::Delete { name }).await
}

/// Starts a named scenario.
pub(super) async fn start(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let name = parse_name(&relayed.parsed::<ScenarioName>()?.name)?;
    let keys: Map<String, Value> = relayed.parsed()?;
    if keys.get("bundle").is_some_and(|bundle| !bundle.is_null()) {
        return Err(Failure::bad_request("a start by name takes no `bundle`; save it first"));
    }
    let library = app.library().await?;
    let local = async || {
        if let Some(answer) = app.earlier_start(&relayed).await? {
            return Ok(answer);
        }
        let (named, _) = library.named_scenario(Arc::clone(&name)).await?;
        app.start_run(&relayed, start_of(&name, named.saved, keys.clone()).map_err(Failure::bad_request)?).await
    };
    app.at_leader(&relayed, WEB_START_WAIT, local).await
}

/// The current version of a named scenario; `None` if there is no such scenario.
pub(super) async fn current_version(
    library: &dyn LibraryControl,
    name: &Arc<str>,
) -> Result<Option<SavedScenario>, ControlError> {
    match library.named_scenario(Arc::clone(name)).await {
        Ok((named, _)) => Ok(Some(named.saved)),
        Err(ControlError::Refused(Refusal::NoSuchScenario { .. })) => Ok(None),
        Err(error) => Err(error),
    }
}

pub(super) fn parse_name(text: &str) -> Result<Arc<str>, Failure> {
    scenario_name(text).map(Arc::from).map_err(|reason| Failure::new(StatusCode::BAD_REQUEST, "bad_name", reason))
}

/// Rejects a load that no start could use.
fn check_load(load: &RunParams) -> Result<(), String> {
    if !(1..=USERS_MAX).contains(&load.users) {
        return Err(format!("a run has 1 to {USERS_MAX} users"));
    }
    if load.run_time == Some(Duration::ZERO) {
        return Err("the run time is out of range; allowed: more than 0s".to_owned());
    }
    SpawnRate::per_second(load.spawn_rate_per_s).ok_or_else(SpawnRate::out_of_range)?;
    load.parse_thresholds().map(drop)
}

impl AppState {
    /// The library of a cluster whose masters all know it. Checked before a request is forwarded, because an older leader
    /// could not give the reason.
    pub(super) async fn library(&self) -> Result<&dyn LibraryControl, Failure> {
        let library = self.cluster().library()?;
        if library.is_shared().await? {
            return Ok(library);
        }
        // Without a leader this master may just not know the version.
        let has_leader = self.cluster().leadership().without_leader_ms == 0;
        Err(if has_leader { ControlError::Refused(Refusal::NotKnownToAll).into() } else { Failure::no_leader() })
    }

    /// Has the leader make a change, and answers that it is done.
    pub(super) async fn change_library(&self, relayed: &Relayed, change: &LibraryChange) -> Answer {
        let library = self.library().await?;
        let local = async || {
            library.change_library(change.clone(), relayed.request_key()).await?;
            Ok(HttpResponse::Ok().json(Done { done: true }))
        };
        self.at_leader(relayed, WEB_HOLD, local).await
    }

    async fn save_scenario(&self, library: &dyn LibraryControl, relayed: &Relayed) -> Local {
        let request: SaveScenario = relayed.parsed()?;
        let name = parse_name(&request.name)?;
        request.load.iter().try_for_each(check_load).map_err(Failure::bad_request)?;
        // A new text builds on the current version.
        let _turn = self.scenario_turn().await?;
        let current = current_version(library, &name).await?;
        let (base, base_params) = match request.copy_of.as_deref() {
            None => current.clone().map(|current| (current.bundle, current.params)).unzip(),
            Some("") => (self.cluster().scenario().await?, None),
            Some(source) => {
                let source = library.named_scenario(parse_name(source)?).await?.0.saved;
                (Some(source.bundle), Some(source.params))
            }
        };
        let params = match (request.load, base_params) {
            (None, Some(params)) => params,
            (load, _) => json!(load.unwrap_or_default()).to_string().into(),
        };
        let bundle = self.valid_bundle(&name, request.bundle.or(base), request.text).await?;
        check_replaced(request.replaces.as_deref(), current.as_ref().map(|current| &*current.bundle), &bundle)?;
        let content = Content::from_bundle(&bundle);
        let version = self.made_apart(move || content.version()).await?;
        let scenario =
            SavedScenario { bundle, version, params, saved_by: relayed.caller.owner(request.user.as_deref()) };
        library
            .change_library(LibraryChange::Save { name: Arc::clone(&name), scenario }, relayed.request_key())
            .await?;
        let (named, baseline) = library.named_scenario(Arc::clone(&name)).await?;
        Ok(HttpResponse::Ok().json(ScenarioListed::new(&name, &named, baseline)))
    }

    async fn valid_bundle(
        &self,
        name: &str,
        base: Option<Arc<Bundle>>,
        text: Option<String>,
    ) -> Result<Arc<Bundle>, LeaderFailure> {
        if base.is_none() && text.is_none() {
            return Err(Failure::bad_request("a new scenario needs a `text` or a `bundle`").into());
        }
        let file = base.as_ref().map_or_else(|| format!("{name}.yml").into(), |base| Arc::clone(&base.name));
        let wanted = StartRun { bundle: base, text, ..StartRun::default() }.wanted_bundle();
        let bundle = Arc::new(Bundle { name: file, ..Arc::unwrap_or_clone(wanted.map_err(Failure::bad_request)?) });
        match &self.outline(Arc::clone(&bundle)).await?["problem"] {
            Value::String(problem) => Err(Failure::new(StatusCode::BAD_REQUEST, "bad_scenario", problem).into()),
            _ => Ok(bundle),
        }
    }
}
