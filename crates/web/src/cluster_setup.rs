//! Lets machines join, renews their certificates, and serves the join tokens and the shared settings.

use actix_web::web::{self, Data, Payload, ServiceConfig, resource as at};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::enrollment::{CreateJoinToken, Join, Renew};
use akrida_api::limits::WEB_START_WAIT;
use akrida_api::settings::ApplySettings;
use akrida_api::{Done, NamedToken, paths};
use akrida_config::limits::{CONFIG_BYTES_MAX, WEB_HOLD};
use akrida_state::command::Refusal;
use akrida_state::enrollment::{EnrollmentRefusal, NodeRole};
use akrida_state::request::RequestKey;
use serde::Serialize;

use crate::app_state::AppState;
use crate::cluster_handle::ControlError;
use crate::failure::Failure;
use crate::relayed::Relayed;
use crate::setup_control::SetupControl;
use crate::{idempotency, limits};

type Answer = Result<HttpResponse, Failure>;

pub(super) fn configure(config: &mut ServiceConfig) {
    config
        .service(at(paths::CLUSTER_JOIN).route(web::post().to(join)))
        .service(at(paths::CLUSTER_RENEW).route(web::post().to(renew)))
        .service(at(paths::CLUSTER_NODES).route(web::get().to(list_nodes)))
        .service(at(paths::CLUSTER_TOKENS).route(web::get().to(list_tokens)).route(web::post().to(create_token)))
        .service(at(paths::CLUSTER_TOKENS_REVOKE).route(web::post().to(revoke_token)))
        .service(at(paths::CLUSTER_CONFIG).route(web::get().to(show_settings)).route(web::post().to(apply_settings)));
}

/// Open to anybody: the token is the login.
async fn join(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let mut relayed = Relayed::changing(&request, payload, limits::WEB_JOIN_BYTES_MAX).await?;
    let wanted: Join = relayed.parsed()?;
    relayed.caller.who = "join token".into();
    let _turn = app.join_turn().await?;
    let local = async || {
        app.security.allow_join(&relayed.caller.client)?;
        app.cluster().read_barrier().await?;
        let joined = app.cluster().setup()?.join(wanted.clone(), draw_key(&relayed)).await;
        if joined == Err(ControlError::Refused(Refusal::Enrollment(EnrollmentRefusal::TokenUnknown))) {
            app.security.count_wrong_join(&relayed.caller.client);
        }
        Ok(HttpResponse::Ok().json(joined?))
    };
    app.at_leader(&relayed, WEB_START_WAIT, local).await
}

/// Open to anybody: the request is signed with the node's key, and the certificate is of no use without that.
async fn renew(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed::changing(&request, payload, limits::WEB_JOIN_BYTES_MAX).await?;
    let wanted: Renew = relayed.parsed()?;
    let _turn = app.join_turn().await?;
    let renew =
        async || app.cluster().setup()?.renew(wanted.clone()).await.map(|joined| HttpResponse::Ok().json(joined));
    if wanted.role != NodeRole::Balancer {
        return Ok(renew().await?);
    }
    app.at_leader(&relayed, WEB_HOLD, async || Ok(renew().await?)).await
}

async fn list_nodes(request: HttpRequest, app: Data<AppState>) -> Answer {
    read(&request, &app, async |setup| Ok(setup.list_nodes())).await
}

async fn list_tokens(request: HttpRequest, app: Data<AppState>) -> Answer {
    read(&request, &app, async |setup| Ok(setup.list_join_tokens())).await
}

async fn show_settings(request: HttpRequest, app: Data<AppState>) -> Answer {
    read(&request, &app, async |setup| setup.show_settings().await).await
}

async fn create_token(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let wanted: CreateJoinToken = relayed.parsed()?;
    if !app.may_grant_access(&relayed.caller) {
        return Err(ControlError::MayNotGrantAccess("create join tokens".to_owned()).into());
    }
    let local = async || {
        app.cluster().read_barrier().await?;
        let created = app.cluster().setup()?.create_join_token(wanted.clone(), draw_key(&relayed)).await?;
        Ok(HttpResponse::Created().json(created))
    };
    app.at_leader(&relayed, WEB_HOLD, local).await
}

async fn revoke_token(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let NamedToken { name } = relayed.parsed()?;
    let local = async || {
        app.cluster().setup()?.revoke_join_token(name.clone(), relayed.request_key()).await?;
        Ok(HttpResponse::Ok().json(Done { done: true }))
    };
    app.at_leader(&relayed, WEB_HOLD, local).await
}

async fn apply_settings(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed::changing(&request, payload, 2 * CONFIG_BYTES_MAX).await?;
    let wanted: ApplySettings = relayed.parsed()?;
    // The state keeps a hash of the body of a request, and this one may have passwords in it.
    let key = Relayed { body: bytes::Bytes::new(), ..relayed.clone() }.request_key();
    let local = async || {
        app.cluster().read_barrier().await?;
        let may_grant_access = app.may_grant_access(&relayed.caller);
        let applied = app.cluster().setup()?.apply_settings(wanted.clone(), may_grant_access, key.clone()).await?;
        Ok(HttpResponse::Ok().json(applied))
    };
    app.at_leader(&relayed, WEB_START_WAIT, local).await
}

async fn read<T: Serialize>(
    request: &HttpRequest,
    app: &AppState,
    read: impl AsyncFn(&dyn SetupControl) -> Result<T, ControlError>,
) -> Answer {
    let local = async || Ok(HttpResponse::Ok().json(read(app.cluster().setup()?).await?));
    app.at_leader(&Relayed::reading(request), WEB_HOLD, local).await
}

/// A key that only names the author. The answer is a secret, which the state cannot keep for a repeated request.
fn draw_key(relayed: &Relayed) -> Option<RequestKey> {
    Relayed { key: Some(idempotency::drawn()), body: bytes::Bytes::new(), ..relayed.clone() }.request_key()
}
