//! Drills: faults that masters and workers do to themselves, and what they have cost.

use actix_web::http::StatusCode;
use actix_web::web::{Data, Path, Payload};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::{Done, Fault, run_id};
use akrida_config::limits::WEB_HOLD;
use akrida_model::limits::NODE_NAME_BYTES_MAX;
use akrida_state::drill::DrillNote;

use crate::app_state::AppState;
use crate::cluster_handle::{ControlError, Role, WebAddress};
use crate::failure::Failure;
use crate::relayed::Relayed;
use crate::to_leader::Local;
use crate::{forward, limits};

type Answer = Result<HttpResponse, Failure>;

/// Has a master or worker do something to itself. The leader passes it on to another master, so that one order is enough
/// the master that is asked.
pub(super) async fn suffer(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let fault: Fault = relayed.parsed()?;
    let leads = matches!(app.cluster().leadership().role, Role::Leading { .. });
    if relayed.was_forwarded && !leads && fault.node == *app.setup.name {
        return Ok(HttpResponse::Ok().json(app.cluster().suffer(fault).await?));
    }
    app.at_leader(&relayed, WEB_HOLD, async || app.order_fault(&relayed, fault.clone()).await).await
}

impl AppState {
    async fn order_fault(&self, relayed: &Relayed, fault: Fault) -> Local {
        if !fault.is_question {
            // Recorded first: the fault may end this process.
            self.cluster().read_barrier().await?;
            if self.cluster().outcome_of(relayed.request_key()).await?.is_some() {
                let reason = "this fault was requested before, and may have been injected";
                return Err(Failure::new(StatusCode::CONFLICT, "not_repeated", reason).into());
            }
            self.cluster().note_request(relayed.request_key()).await?;
        }
        let members = self.cluster().status().await?.members;
        let other = members.into_iter().find(|member| member.name == fault.node && member.name != *self.setup.name);
        let Some(other) = other else { return Ok(HttpResponse::Ok().json(self.cluster().suffer(fault).await?)) };
        let address =
            WebAddress { name: other.name.as_str().into(), host: other.host.as_str().into(), port: other.web_port };
        // It is not asked twice: it may have done it.
        let unanswered = |_| ControlError::Impossible(format!("{} does not answer", fault.node));
        Ok(forward::send(self, &address, relayed).await.map_err(unanswered)?)
    }
}

/// Notes in a run what a drill has cost it.
pub(super) async fn note(request: HttpRequest, payload: Payload, id: Path<String>, app: Data<AppState>) -> Answer {
    let run = run_id(&id).ok_or_else(Failure::no_such_run)?;
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let drill: DrillNote = relayed.parsed()?;
    if drill.name.len().max(drill.node.len()) > NODE_NAME_BYTES_MAX {
        return Err(Failure::bad_request("the name of a drill or of a node is too long"));
    }
    let local = async || {
        app.cluster().note_drill(run, drill.clone(), relayed.request_key()).await?;
        Ok(HttpResponse::Ok().json(Done { done: true }))
    };
    app.at_leader(&relayed, WEB_HOLD, local).await
}
