//! Adds, lists, pauses, resumes and deletes schedules.

use std::sync::Arc;

use actix_web::web::{Data, Payload};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::Done;
use akrida_api::limits::WEB_START_WAIT;
use akrida_api::schedules::{AddSchedule, ScheduleName, check_end, schedule_name, start_of};
use akrida_cluster::schedules::{Recurrence, normalize_cron};
use akrida_config::limits::WEB_HOLD;
use akrida_os::wall_clock::now_unix_ms;
use akrida_state::schedules::{ScheduleChange, ScheduleSpec};
use serde_json::Value;

use crate::app_state::AppState;
use crate::failure::Failure;
use crate::library::parse_name;
use crate::limits;
use crate::relayed::Relayed;

type Answer = Result<HttpResponse, Failure>;

pub(super) async fn list(request: HttpRequest, app: Data<AppState>) -> Answer {
    let (relayed, library) = (Relayed::reading(&request), app.library().await?);
    let local = async || Ok(HttpResponse::Ok().json(library.schedules().await?));
    app.at_leader(&relayed, WEB_HOLD, local).await
}

pub(super) async fn add(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let AddSchedule { name, scenario, cron, timezone, load, user } = relayed.parsed()?;
    let name: Arc<str> = schedule_name(&name).map_err(Failure::bad_request)?.into();
    let spec = ScheduleSpec {
        scenario: parse_name(&scenario)?,
        cron: normalize_cron(&cron).into(),
        timezone: timezone.as_deref().unwrap_or("UTC").into(),
        load: Value::from(load).to_string().into(),
        owner: relayed.caller.owner(user.as_deref()),
    };
    let recurrence = Recurrence::parse(&spec.cron, &spec.timezone).map_err(Failure::bad_request)?;
    if app.made_apart(move || recurrence.next_after(now_unix_ms())).await?.is_none() {
        return Err(Failure::bad_request(format!("the cron expression {:?} never fires", spec.cron)));
    }
    let library = app.library().await?;
    let local = async || {
        app.cluster().read_barrier().await?;
        if app.cluster().outcome_of(relayed.request_key()).await?.is_none() {
            // What would fail each occurrence fails now.
            let (named, _) = library.named_scenario(Arc::clone(&spec.scenario)).await?;
            let start = start_of(&spec, named.saved).map_err(Failure::bad_request)?;
            check_end(app.spec(&relayed, start).await?).map_err(Failure::bad_request)?;
            library
                .change_schedule(Arc::clone(&name), ScheduleChange::Add(spec.clone()), relayed.request_key())
                .await?;
        }
        Ok(HttpResponse::Ok().json(Done { done: true }))
    };
    app.at_leader(&relayed, WEB_START_WAIT, local).await
}

pub(super) async fn pause(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    change(&request, payload, &app, ScheduleChange::SetPaused(true)).await
}

pub(super) async fn resume(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    change(&request, payload, &app, ScheduleChange::SetPaused(false)).await
}

pub(super) async fn delete(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    change(&request, payload, &app, ScheduleChange::Delete).await
}

async fn change(request: &HttpRequest, payload: Payload, app: &AppState, change: ScheduleChange) -> Answer {
    let relayed = Relayed::changing(request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let name = schedule_name(&relayed.parsed::<ScheduleName>()?.name).map_err(Failure::bad_request)?;
    let library = app.library().await?;
    let local = async || {
        library.change_schedule(name.as_str().into(), change.clone(), relayed.request_key()).await?;
        Ok(HttpResponse::Ok().json(Done { done: true }))
    };
    app.at_leader(&relayed, WEB_HOLD, local).await
}
