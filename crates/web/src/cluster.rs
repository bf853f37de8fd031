//! Shows the cluster, changes its masters and its leader, and readmits workers.

use actix_web::web::{Data, Payload, Query};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::limits::WEB_START_WAIT;
use akrida_api::{AddMember, Done, NEEDS_LEADER, NamedMember, NamedWorker, Transfer};
use akrida_cluster::coordinator::OperatorCommand;
use akrida_config::network::host_name;
use akrida_config::written::master_name;
use akrida_model::ids::WorkerId;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use tokio::time::{Instant, timeout_at};

use crate::app_state::AppState;
use crate::cluster_handle::{MemberChange, Role};
use crate::failure::Failure;
use crate::relayed::Relayed;
use crate::{forward, limits};

type Answer = Result<HttpResponse, Failure>;

/// Whose knowledge is wanted.
#[derive(Debug, Deserialize)]
pub(super) struct Scope {
    /// Whether that of the asked master, whatever it is.
    #[serde(default)]
    local: bool,
}

/// The cluster status according to the leader. If no leader responds soon, this master returns its own view and marks
/// it as such: an operator needs the status most when something is wrong.
pub(super) async fn status(request: HttpRequest, scope: Query<Scope>, app: Data<AppState>) -> Answer {
    let relayed = Relayed::reading(&request);
    let role = app.cluster().leadership().role;
    let is_leader = matches!(role, Role::Leading { .. });
    let asks_leader = !scope.local && !relayed.was_forwarded && app.cluster().outage().is_none();
    if asks_leader && let Role::Following { leader: Some(leader) } = &role {
        let soon = Instant::now() + limits::WEB_STATUS_WAIT;
        if let Ok(Ok(answer)) = timeout_at(soon, forward::send(&app, leader, &relayed)).await {
            return Ok(answer);
        }
    }
    if !is_leader && !scope.local && request.headers().contains_key(NEEDS_LEADER) {
        return Err(Failure::no_leader());
    }
    let mut status = app.cluster().status().await?;
    status.access_digest = Some(app.security.policy().digest.own.clone());
    status.warnings.extend(app.security.policy().digest.compare(&request));
    if !is_leader && !scope.local {
        let name = &app.setup.name;
        status.warnings.push(format!("no leader responds; this is the view of {name}, which may be stale"));
    }
    Ok(HttpResponse::Ok().json(status))
}

/// Hands leadership to another master.
pub(super) async fn transfer(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    change(request, payload, &app, |wanted: Transfer| Ok(MemberChange::Transfer(wanted.to))).await
}

/// Adds a master.
pub(super) async fn add(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    change(request, payload, &app, |wanted: AddMember| {
        master_name(&wanted.name).and(host_name(&wanted.host)).map_err(Failure::bad_request)?;
        if wanted.port == 0 || wanted.web_port == 0 {
            return Err(Failure::bad_request("a master has ports from 1 to 65535"));
        }
        Ok(MemberChange::Add(wanted))
    })
    .await
}

/// Removes a master.
pub(super) async fn remove(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    change(request, payload, &app, |wanted: NamedMember| Ok(MemberChange::Remove(wanted.name))).await
}

/// Lets a master with an empty data directory take the place of the one of its name.
pub(super) async fn replace(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    change(request, payload, &app, |wanted: NamedMember| Ok(MemberChange::Replace(wanted.name))).await
}

/// Lets a worker come back that was lost too often.
pub(super) async fn readmit_worker(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let worker: NamedWorker = relayed.parsed()?;
    app.ordered(&relayed, OperatorCommand::Readmit(WorkerId(worker.name.into()))).await
}

async fn change<T: DeserializeOwned>(
    request: HttpRequest,
    payload: Payload,
    app: &AppState,
    change: impl FnOnce(T) -> Result<MemberChange, Failure>,
) -> Answer {
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let change = change(relayed.parsed()?)?;
    let relayed = Relayed { subject: change.subject().to_owned(), ..relayed };
    let local = async || {
        app.cluster().change_members(change.clone(), relayed.request_key()).await?;
        Ok(HttpResponse::Ok().json(Done { done: true }))
    };
    app.at_leader(&relayed, WEB_START_WAIT, local).await
}

/// What this master has applied, in short: an operator sees at a glance that all masters agree.
pub(super) async fn digest(app: Data<AppState>) -> Answer {
    let _turn = app.document_turn().await?;
    Ok(HttpResponse::Ok().json(app.cluster().digest().await?))
}

/// The replicated state as this master has applied it: also a cluster that has lost its quorum can be saved.
pub(super) async fn snapshot(app: Data<AppState>) -> Answer {
    let _turn = app.document_turn().await?;
    let bytes = app.cluster().snapshot().await?;
    Ok(HttpResponse::Ok().content_type("application/octet-stream").body(bytes))
}
