//! Changes of user classes by Locust's pages (`--class-picker`): they hold for the runs that are started from then on.

use std::sync::Arc;

use actix_web::http::StatusCode;
use actix_web::web::{Data, Payload};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::ClassConfig;
use akrida_cluster::coordinator::OperatorCommand;
use akrida_config::limits::WEB_HOLD;
use akrida_model::bundle::Bundle;
use akrida_model::class_change::ClassChange;
use akrida_results::view::Status;
use serde_json::{Value, json};

use crate::app_state::AppState;
use crate::failure::Failure;
use crate::limits;
use crate::relayed::Relayed;
use crate::to_leader::Local;

/// Changes a class in the masters' scenario.
pub(super) async fn change(
    request: HttpRequest,
    payload: Payload,
    app: Data<AppState>,
) -> Result<HttpResponse, Failure> {
    if !app.setup.has_class_picker {
        let reason = "user classes can be changed when masters are started with --class-picker";
        return Err(Failure::new(StatusCode::NOT_IMPLEMENTED, "not_supported", reason));
    }
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let settings: ClassConfig =
        serde_json::from_slice(&relayed.body).map_err(|error| Failure::bad_request(error.to_string()))?;
    let change = settings.change().map_err(Failure::bad_request)?;
    let change = ClassChange { host_was_shown: change.host.is_some(), ..change };
    app.at_leader(&relayed, WEB_HOLD, async || app.change_class(&relayed, change.clone()).await).await
}

impl AppState {
    async fn change_class(&self, relayed: &Relayed, change: ClassChange) -> Local {
        let _turn = self.scenario_turn().await?;
        let bundle = self.cluster().scenario().await?;
        let bundle = bundle.ok_or_else(|| Failure::bad_request("the masters have no scenario"))?;
        let mut changed = Bundle::clone(&bundle);
        changed.selection.change(change);
        let changed = Arc::new(changed);
        if let Value::String(problem) = &self.outline(Arc::clone(&changed)).await?["problem"] {
            return Err(Failure::bad_request(problem).into());
        }
        self.cluster().order(OperatorCommand::SetScenario(changed), relayed.request_key()).await?;
        let is_active = self.cluster().views().borrow().as_ref().is_some_and(|view| view.status != Status::Stopped);
        // Locust returns no message here, and applies some of the changes to its running users.
        let message = "the active run keeps its user classes as they are: the change applies from the next run";
        Ok(HttpResponse::Created().json(if is_active { json!({"message": message}) } else { json!({}) }))
    }
}
