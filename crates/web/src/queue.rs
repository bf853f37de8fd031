//! Shows the queue of runs, and renews and cancels its entries.

use actix_web::web::{Data, Path, Payload};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::{Done, run_id};
use akrida_cluster::coordinator::OperatorCommand;
use akrida_config::limits::WEB_HOLD;
use akrida_model::ids::RunId;
use akrida_state::command::Refusal;

use crate::app_state::AppState;
use crate::cluster_handle::ControlError;
use crate::failure::Failure;
use crate::limits;
use crate::relayed::Relayed;
use crate::to_leader::Local;

type Answer = Result<HttpResponse, Failure>;

/// Lists the queued runs.
pub(super) async fn list(request: HttpRequest, app: Data<AppState>) -> Answer {
    let local = async || Ok(HttpResponse::Ok().json(app.cluster().status().await?.queue));
    app.at_leader(&Relayed::reading(&request), WEB_HOLD, local).await
}

/// What has become of a run.
pub(super) async fn status(request: HttpRequest, id: Path<String>, app: Data<AppState>) -> Answer {
    let run = run_id(&id).ok_or_else(Failure::no_such_run)?;
    app.at_leader(&Relayed::reading(&request), WEB_HOLD, async || app.queue_status(run).await).await
}

/// The same for the client that waits for the run. Only the leader's memory changes.
pub(super) async fn renew(request: HttpRequest, payload: Payload, id: Path<String>, app: Data<AppState>) -> Answer {
    let run = run_id(&id).ok_or_else(Failure::no_such_run)?;
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let local = async || {
        match app.check_owner(&relayed.caller, run).await {
            Ok(()) => app.cluster().renew_queued(run).await?,
            // It has left the queue without a start, and its client wants to know why.
            Err(ControlError::Refused(Refusal::NoSuchRun)) => {}
            Err(error) => return Err(error.into()),
        }
        app.cluster().read_barrier().await?;
        app.queue_status(run).await
    };
    app.at_leader(&relayed, WEB_HOLD, local).await
}

/// Takes a run out of the queue. It never stops one that has started.
pub(super) async fn cancel(request: HttpRequest, payload: Payload, id: Path<String>, app: Data<AppState>) -> Answer {
    let run = run_id(&id).ok_or_else(Failure::no_such_run)?;
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let local = async || match app.cluster().order(OperatorCommand::Cancel(run), relayed.request_key()).await {
        Ok(_) | Err(ControlError::Refused(Refusal::RunIsCancelled)) => Ok(HttpResponse::Ok().json(Done { done: true })),
        Err(error) => Err(error.into()),
    };
    app.at_leader(&relayed, WEB_HOLD, local).await
}

impl AppState {
    async fn queue_status(&self, run: RunId) -> Local {
        Ok(HttpResponse::Ok().json(self.cluster().queue_status(run).await?.ok_or_else(Failure::no_such_run)?))
    }
}
