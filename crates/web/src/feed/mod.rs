//! The live feed: what a master has applied, as it comes, which is about once a second.
//!
//! Nothing is asked of the leader, so that its loss cuts no page on another master. Each event has the entry of the log
//! that it takes in; a client that lost a connection asks another master for what came `after` it.
//!
//! - `snapshot`: builds an event from the master's state and the client's last known entry
//! - `broadcaster`: holds the snapshot that all feeds of a master share, and notifies them when an event is due
//! - `run_views`: the views of a run that a feed names
//! - `throttle`: decides when an event is due
//! - `catch_up`: how long a client that is ahead of this master waits for it
//! - `session`: one connection, an actor; the only module that uses `actix-web-actors`

mod broadcaster;
mod catch_up;
mod run_views;
mod session;
mod snapshot;
mod throttle;

use std::cell::Cell;
use std::sync::Arc;
use std::time::Instant;

use actix_web::http::StatusCode;
use actix_web::web::{Data, Payload, Query};
use actix_web::{Error, HttpRequest, HttpResponse};
use akrida_model::ids::LogIndex;
use serde::Deserialize;

use crate::app_state::AppState;
use crate::failure::Failure;
use crate::limits;
use crate::relayed::Relayed;
use crate::security::{Caller, origin};
pub(super) use broadcaster::{Broadcaster, follow};
use session::Visit;

/// Where a feed goes on.
#[derive(Debug, Deserialize)]
pub(super) struct Position {
    /// What came after this entry is wanted; everything without one.
    after: Option<u64>,
}

/// Opens a feed.
pub(super) async fn open(
    request: HttpRequest,
    payload: Payload,
    position: Query<Position>,
    app: Data<AppState>,
) -> Result<HttpResponse, Error> {
    // The rules that keep pages of other sites from reading answers do not hold for WebSockets.
    if origin::is_on_other_host(request.headers()) {
        let reason = "pages of other sites may not listen here";
        return Err(Failure::new(StatusCode::FORBIDDEN, "cross_site", reason).into());
    }
    let unavailable = |word, reason| Failure::new(StatusCode::SERVICE_UNAVAILABLE, word, reason);
    if app.cluster().health().is_draining {
        return Err(unavailable("draining", "this master is shutting down").into());
    }
    let place = app.broadcaster.take_place();
    let place =
        place.ok_or_else(|| unavailable("too_many_feeds", "this master has reached its limit of live feeds"))?;
    let caller = Caller::from_request(&request);
    let broadcaster = match Relayed::reading(&request).named_run()? {
        Some(run) => app.broadcaster.of_run(run, &app.setup),
        None => Arc::clone(&app.broadcaster),
    };
    // A user who has just signed in may be known to the leader alone, for as long as this master takes to catch up.
    let (opened, was_known) = (Instant::now(), Cell::new(app.still_welcomes(&caller)));
    let is_welcome = Box::new(move || {
        let is_known = app.still_welcomes(&caller);
        was_known.set(was_known.get() || is_known);
        is_known || !was_known.get() && opened.elapsed() < limits::WEB_FEED_CATCH_UP_WAIT
    });
    let opened =
        session::start(&request, payload, &broadcaster, position.after.map(LogIndex), Visit { place, is_welcome });
    opened.map_err(|error| Failure::bad_request(format!("expected a WebSocket handshake: {error}")).into())
}
