//! Shows, checks and replaces the scenario of runs that bring none.

use std::sync::Arc;

use actix_web::http::StatusCode;
use actix_web::web::{Data, Payload};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::limits::WEB_START_WAIT;
use akrida_api::{Done, KeepScenario, ScenarioText, StartRun, offer_load};
use akrida_cluster::coordinator::OperatorCommand;
use akrida_document::limits::SCENARIO_BYTES_MAX;
use akrida_model::bundle::Bundle;
use akrida_state::access::Role;
use serde_json::Value;
use sha2::{Digest, Sha256};

use crate::app_state::AppState;
use crate::failure::Failure;
use crate::library::{current_version, parse_name};
use crate::relayed::Relayed;
use crate::security::Caller;
use crate::to_leader::Local;

type Answer = Result<HttpResponse, Failure>;

/// A text in JSON takes more bytes than it has.
const BODY_BYTES_MAX: usize = 2 * SCENARIO_BYTES_MAX;

/// The outline of the masters' own scenario, as this master has applied it. Its text is hidden from viewers: it may
/// contain passwords for the target.
pub(super) async fn of_masters(request: HttpRequest, app: Data<AppState>) -> Answer {
    let none = || {
        Failure::new(
            StatusCode::NOT_FOUND,
            "no_scenario",
            "the masters have no scenario; write one on the page Scenarios, or start them with -f",
        )
    };
    let bundle = app.cluster().scenario().await?.ok_or_else(none)?;
    let mut outline = app.outline_for_form(bundle).await?;
    if Caller::from_request(&request).role == Role::Viewer {
        hide_text(&mut outline);
    }
    Ok(HttpResponse::Ok().json(outline))
}

/// Removes the text, and the hash against which a password in it could be guessed.
pub(super) fn hide_text(outline: &mut Value) {
    outline["text"] = Value::Null;
    outline["text_version"] = Value::Null;
}

/// What a run of this text would be, or what is wrong with it.
pub(super) async fn check(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed::changing(&request, payload, BODY_BYTES_MAX).await?;
    let bundle = app.with_text(relayed.parsed()?).await?;
    Ok(HttpResponse::Ok().json(app.outline(bundle).await?))
}

/// Keeps a scenario for runs that bring none, if it is one.
pub(super) async fn keep(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let (relayed, _permit) = app.with_bundle(&request, payload).await?;
    app.at_leader(&relayed, WEB_START_WAIT, async || app.keep(&relayed).await).await
}

impl AppState {
    /// Keeps a scenario as the leader.
    async fn keep(&self, relayed: &Relayed) -> Local {
        let _turn = self.scenario_turn().await?;
        let KeepScenario { bundle, text, replaces } = relayed.parsed()?;
        let bundle = match (bundle, text) {
            (None, None) => return Err(Failure::bad_request("the scenario is missing: send it in `text`").into()),
            (None, Some(text)) => self.with_text(ScenarioText { text, name: None }).await?,
            (bundle, text) => wanted(bundle, text)?,
        };
        check_replaced(replaces.as_deref(), self.cluster().scenario().await?.as_deref(), &bundle)?;
        if let Value::String(problem) = &self.outline(Arc::clone(&bundle)).await?["problem"] {
            return Err(Failure::new(StatusCode::BAD_REQUEST, "bad_scenario", problem).into());
        }
        self.cluster().order(OperatorCommand::SetScenario(bundle), relayed.request_key()).await?;
        Ok(HttpResponse::Ok().json(Done { done: true }))
    }

    /// The masters' scenario, or a named one, with another text.
    pub(super) async fn with_text(&self, ScenarioText { text, name }: ScenarioText) -> Result<Arc<Bundle>, Failure> {
        let base = match name {
            Some(name) => current_version(self.library().await?, &parse_name(&name)?).await?.map(|saved| saved.bundle),
            None => self.cluster().scenario().await?,
        };
        wanted(base, Some(text))
    }

    /// The outline of the masters' scenario, whose options have the values of its last run.
    pub(super) async fn outline_for_form(&self, bundle: Arc<Bundle>) -> Result<Value, Failure> {
        let mut outline = self.outline(bundle).await?;
        let Some(options) = outline.get_mut("options").and_then(Value::as_array_mut).filter(|all| !all.is_empty())
        else {
            return Ok(outline);
        };
        let mut kept = self.cluster().kept_values().await?.options;
        for option in options.iter_mut().filter(|option| option["is_shown"] == true) {
            if let Some(value) = option["name"].as_str().and_then(|name| kept.remove(name)) {
                option["value"] = value;
            }
        }
        Ok(outline)
    }

    /// What a scenario is, and the load that this master offers for a run of it. It may have data that takes long to read.
    pub(super) async fn outline(&self, bundle: Arc<Bundle>) -> Result<Value, Failure> {
        self.cluster().gather_files(Arc::clone(&bundle)).await?;
        let (outline, text_version) = (Arc::clone(&self.setup.outline_scenario), hash_text(&bundle));
        let mut outline = self.made_apart(move || outline(&bundle)).await?;
        outline["text_version"] = text_version.into();
        outline["load"] = offer_load(&self.setup.load);
        Ok(outline)
    }
}

/// Refuses to overwrite a text that the caller has not seen. The same text again, as in a retry, overwrites nothing.
pub(super) fn check_replaced(replaces: Option<&str>, current: Option<&Bundle>, new: &Bundle) -> Result<(), Failure> {
    match replaces.zip(current) {
        Some((seen, current)) if seen != hash_text(current) && current.text != new.text => {
            Err(Failure::new(StatusCode::CONFLICT, "scenario_changed", "someone else has changed the scenario"))
        }
        _ => Ok(()),
    }
}

fn hash_text(bundle: &Bundle) -> String {
    Sha256::digest(bundle.text.as_bytes())[..8].iter().map(|byte| format!("{byte:02x}")).collect()
}

/// A scenario with another text, if there is one.
fn wanted(bundle: Option<Arc<Bundle>>, text: Option<String>) -> Result<Arc<Bundle>, Failure> {
    StartRun { bundle, text, ..StartRun::default() }.wanted_bundle().map_err(Failure::bad_request)
}
