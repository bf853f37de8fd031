//! What the editor of scenarios needs beside checking and saving: it tries one user, and imports files.

use std::sync::Arc;

use actix_web::http::StatusCode;
use actix_web::web::{self, Data, Path, Payload, Query, ServiceConfig, resource as at};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::editing::{ImportedScenario, TryStarted, TryUser};
use akrida_api::limits::WEB_START_WAIT;
use akrida_api::scenarios::saved_load;
use akrida_api::{ClassRequest, StartRun, paths};
use akrida_config::limits::WEB_HOLD;
use akrida_import::{ImportOptions, decoded, format_notes};
use akrida_model::bundle::Bundle;
use akrida_text::url_credentials::without_login;
use akrida_wire::debug_user::DebugOrder;
use serde::Deserialize;
use serde_json::Value;
use sha2::{Digest, Sha256};

use crate::app_state::AppState;
use crate::failure::Failure;
use crate::library::{current_version, parse_name};
use crate::relayed::Relayed;
use crate::to_leader::{LeaderFailure, Local};

type Answer = Result<HttpResponse, Failure>;

/// Registers the paths.
pub(super) fn configure(config: &mut ServiceConfig) {
    config
        .service(at(paths::SCENARIO_TRY).route(web::post().to(try_user)))
        .service(at(paths::SCENARIO_TRY_STATUS).route(web::get().to(try_status)))
        .service(at(paths::SCENARIO_IMPORT).route(web::post().to(import)));
}

async fn try_user(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let (relayed, _permit) = app.with_bundle(&request, payload).await?;
    let asked: TryUser = relayed.parsed()?;
    let against = asked.host.as_ref().map(|host| format!(" against {}", without_login(host))).unwrap_or_default();
    let subject = format!("{}{against}", asked.scenario.name.as_deref().unwrap_or("the default scenario"));
    let relayed = Relayed { subject, ..relayed };
    app.at_leader(&relayed, WEB_START_WAIT, async || app.try_user(&relayed, &asked).await).await
}

async fn try_status(request: HttpRequest, id: Path<String>, app: Data<AppState>) -> Answer {
    let unknown = || {
        let reason = "the result is lost, as it is when the leader changes; the requests may have been sent";
        Failure::new(StatusCode::NOT_FOUND, "no_such_try", reason)
    };
    let id = u64::from_str_radix(&id, 16).map_err(|_| unknown())?;
    let local = async || Ok(HttpResponse::Ok().json(app.cluster().find_debug_user(id).await?.ok_or_else(unknown)?));
    app.at_leader(&Relayed::reading(&request), WEB_HOLD, local).await
}

impl AppState {
    /// Orders the user as the leader. The request is recorded first, so that a retry at any leader orders no second one.
    async fn try_user(&self, relayed: &Relayed, asked: &TryUser) -> Local {
        let id = derive_id(relayed);
        self.cluster().read_barrier().await?;
        if self.cluster().outcome_of(relayed.request_key()).await?.is_none() {
            let order = self.create_order(id, asked.clone()).await?;
            self.cluster().note_request(relayed.request_key()).await?;
            self.cluster().start_debug_user(order).await?;
        }
        Ok(HttpResponse::Accepted().json(TryStarted { id: format!("{id:016x}") }))
    }

    async fn create_order(
        &self,
        id: u64,
        TryUser { scenario, class, host }: TryUser,
    ) -> Result<DebugOrder, LeaderFailure> {
        let saved = match &scenario.name {
            Some(name) => current_version(self.library().await?, &parse_name(name)?).await?,
            None => None,
        };
        let no_samples = self.setup.load.no_samples
            || saved.is_some_and(|saved| saved_load(&saved).get("no_samples") == Some(&Value::Bool(true)));
        let start = StartRun {
            bundle: Some(self.with_text(scenario).await?),
            host,
            // Only the new side of a paired scenario is tried.
            against: Some(String::new()),
            classes: Vec::from_iter(class.map(|name| ClassRequest {
                name,
                weight: Some(1.0),
                ..ClassRequest::default()
            })),
            ..StartRun::default()
        };
        let bundle: Arc<Bundle> = start.wanted_bundle().map_err(Failure::bad_request)?;
        if let Value::String(problem) = &self.outline(Arc::clone(&bundle)).await?["problem"] {
            return Err(Failure::new(StatusCode::BAD_REQUEST, "bad_scenario", problem).into());
        }
        Ok(DebugOrder { id, bundle, no_samples })
    }
}

/// The same for a request and its retries.
fn derive_id(relayed: &Relayed) -> u64 {
    let key = relayed.key.as_deref().unwrap_or_default();
    let hash = Sha256::new().chain_update(key).chain_update([0]).chain_update(&*relayed.caller.who).finalize();
    hash.iter().take(8).fold(0, |id, byte| id << 8 | u64::from(*byte))
}

#[derive(Debug, Deserialize)]
struct ImportQuery {
    #[serde(default)]
    name: String,
}

/// Converts the file in the body. It reads no other file, and stores nothing.
async fn import(request: HttpRequest, query: Query<ImportQuery>, payload: Payload, app: Data<AppState>) -> Answer {
    let (relayed, _permit) = app.with_bundle(&request, payload).await?;
    let name = query.into_inner().name;
    let convert = move || {
        let text = decoded(relayed.body.into()).map_err(|line| format!("{name}:{line}: not UTF-8 text"))?;
        let imported = akrida_import::import(&name, &text, None, &ImportOptions::default());
        let imported = imported.map_err(|error| error.to_string())?;
        Ok::<_, String>(ImportedScenario { notes: format_notes(&name, &imported.notes), text: imported.scenario })
    };
    let imported = app.made_apart(convert).await?;
    Ok(HttpResponse::Ok().json(imported.map_err(|reason| Failure::new(StatusCode::BAD_REQUEST, "bad_file", reason))?))
}
