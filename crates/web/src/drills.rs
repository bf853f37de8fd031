//! Drills: faults that masters and workers do to themselves, and what they have cost.

use std::sync::PoisonError;
use std::time::{Duration, Instant};

use actix_web::http::StatusCode;
use actix_web::web::{Data, Path, Payload};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::{Done, DrillCheckpoint, DrillVerdict, Fault, JudgeDrill, run_id};
use akrida_config::limits::WEB_HOLD;
use akrida_drill::{Checkpoint, DrillOutcome, Goals};
use akrida_model::limits::NODE_NAME_BYTES_MAX;
use akrida_state::drill::DrillNote;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;

use crate::app_state::AppState;
use crate::cluster_handle::{ControlError, Role, WebAddress};
use crate::failure::Failure;
use crate::last_fault::LastFault;
use crate::relayed::Relayed;
use crate::to_leader::Local;
use crate::{forward, limits, runs};

type Answer = Result<HttpResponse, Failure>;

/// Has a master or worker do something to itself. The leader passes it on to another master, so that a client
/// needs only one address.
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
            let admitted =
                self.turns.last_fault.lock().unwrap_or_else(PoisonError::into_inner).admit(&fault, Instant::now());
            admitted.map_err(ControlError::Impossible)?;
            self.cluster().note_request(relayed.request_key()).await?;
        }
        let is_question = fault.is_question;
        let answer = self.pass_fault_on(relayed, fault).await;
        if !is_question && !answer.as_ref().is_ok_and(|answer| answer.status().is_success()) {
            // A fault that was refused keeps no other one away.
            *self.turns.last_fault.lock().unwrap_or_else(PoisonError::into_inner) = LastFault::default();
        }
        answer
    }

    async fn pass_fault_on(&self, relayed: &Relayed, fault: Fault) -> Local {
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
    check_names(&drill.name, &drill.node)?;
    let local = async || {
        app.cluster().note_drill(run, drill.clone(), relayed.request_key()).await?;
        Ok(HttpResponse::Ok().json(Done { done: true }))
    };
    app.at_leader(&relayed, WEB_HOLD, local).await
}

pub(super) async fn checkpoint(request: HttpRequest, id: Path<String>, app: Data<AppState>) -> Answer {
    runs::show(request, &id, &app, |view| {
        let bytes = rmp_serde::to_vec(&Checkpoint::from_view(view)).expect("writing to memory does not fail");
        Ok(HttpResponse::Ok().json(DrillCheckpoint { checkpoint: BASE64_STANDARD.encode(bytes) }))
    })
    .await
}

/// Judges a drill of the web UI as `akrida drill` would, and notes it in the run.
pub(super) async fn judge(request: HttpRequest, payload: Payload, id: Path<String>, app: Data<AppState>) -> Answer {
    let run = run_id(&id).ok_or_else(Failure::no_such_run)?;
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let measured: JudgeDrill = relayed.parsed()?;
    check_names(&measured.name, &measured.node)?;
    let checkpoints = [decode_checkpoint(&measured.control)?, decode_checkpoint(&measured.before_fault)?];
    let outcome = DrillOutcome {
        observed: Duration::from_millis(measured.observed_ms),
        leaderless: Duration::ZERO..Duration::from_millis(measured.leaderless_ms),
        attached: measured.attached_ms.map(Duration::from_millis),
        feed_gap: [Duration::ZERO, Duration::from_millis(measured.feed_gap_ms)],
        ..DrillOutcome::new(
            measured.name.parse().map_err(|reason: String| Failure::bad_request(reason))?,
            measured.node,
            measured.began_unix_ms,
        )
    };
    let local = async || {
        app.cluster().read_barrier().await?;
        let (view, mut outcome) =
            (app.cluster().run_view(run).await?.ok_or_else(Failure::no_such_run)?, outcome.clone());
        outcome.measure_run(&checkpoints, &view);
        let goals = Goals::default();
        // The result of a run that has ended meanwhile is final.
        if view.run.ended_unix_ms.is_none() {
            app.cluster().note_drill(run, outcome.note(&goals), relayed.request_key()).await?;
        }
        Ok(HttpResponse::Ok().json(DrillVerdict { reasons: goals.missed_by(&outcome) }))
    };
    app.at_leader(&relayed, WEB_HOLD, local).await
}

fn decode_checkpoint(text: &str) -> Result<Checkpoint, Failure> {
    let decoded = BASE64_STANDARD.decode(text).ok().and_then(|bytes| rmp_serde::from_slice(&bytes).ok());
    decoded.ok_or_else(|| Failure::bad_request("invalid checkpoint: expected one that this release has made"))
}

fn check_names(drill: &str, node: &str) -> Result<(), Failure> {
    if drill.len().max(node.len()) > NODE_NAME_BYTES_MAX {
        return Err(Failure::bad_request("the name of a drill or of a node is too long"));
    }
    Ok(())
}
