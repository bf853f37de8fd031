//! One live feed: an actor for each connection.
//!
//! An event is followed by a ping with its number, which every WebSocket answers in turn. Until the answer has come
//! nothing more is sent, and then what is newest: a client that is slow skips, and nothing piles up here.

use std::sync::Arc;

use actix::{Actor, ActorContext, AsyncContext, StreamHandler};
use actix_web::web::Payload;
use actix_web::{Error, HttpRequest, HttpResponse};
use actix_web_actors::ws::{CloseCode, CloseReason, Message, ProtocolError, WebsocketContext, WsResponseBuilder};
use akrida_model::ids::LogIndex;
use futures_util::stream::unfold;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::Instant;

use super::broadcaster::{Broadcaster, Tick};
use super::catch_up::CatchUp;
use crate::limits;
use crate::metrics::GaugeGuard;

/// A connection.
struct Session {
    broadcaster: Arc<Broadcaster>,
    /// Up to where the other side knows everything.
    at: Option<LogIndex>,
    catch_up: CatchUp,
    /// The number of the event sent last.
    number: u64,
    /// Since when the other side has an event to take.
    unanswered: Option<Instant>,
    /// Whether an event was due while the last one was unacknowledged.
    has_skipped: bool,
    _counted: GaugeGuard,
    visit: Visit,
}

/// What a connection holds as long as it is open.
pub(super) struct Visit {
    /// Its place among the feeds of this master.
    #[allow(dead_code, reason = "it is given back when this is dropped")]
    pub(super) place: OwnedSemaphorePermit,
    /// Whether the user who listens still may: they may have signed out meanwhile.
    pub(super) is_welcome: Box<dyn Fn() -> bool>,
}

/// Answers a request for a feed that goes on after an entry.
///
/// # Errors
/// When it is no request for a WebSocket.
pub(super) fn start(
    request: &HttpRequest,
    payload: Payload,
    broadcaster: &Arc<Broadcaster>,
    after: Option<LogIndex>,
    visit: Visit,
) -> Result<HttpResponse, Error> {
    let session = Session {
        broadcaster: Arc::clone(broadcaster),
        at: after,
        catch_up: CatchUp::new(broadcaster.index(), Instant::now()),
        number: 0,
        unanswered: None,
        has_skipped: false,
        _counted: GaugeGuard::feed(),
        visit,
    };
    WsResponseBuilder::new(session, request, payload).frame_size(limits::WEB_FEED_FRAME_BYTES_MAX).start()
}

impl Session {
    fn send_pending(&mut self, context: &mut WebsocketContext<Self>) {
        if self.broadcaster.is_cut_off() {
            return;
        }
        if let Some(since) = self.unanswered {
            self.has_skipped = true;
            if since.elapsed() > limits::WEB_FEED_TAKE_WAIT {
                context.stop();
            }
            return;
        }
        if self.catch_up.is_in_vain(self.broadcaster.index(), self.at, Instant::now()) {
            self.at = None;
        }
        let event = self.broadcaster.event(self.at);
        self.at = event.index.or(self.at);
        self.number += 1;
        self.unanswered = Some(Instant::now());
        self.has_skipped = false;
        context.text(&*event.text);
        context.ping(self.number.to_string().as_bytes());
    }

    fn receive_pong(&mut self, payload: &[u8], context: &mut WebsocketContext<Self>) {
        if payload != self.number.to_string().as_bytes() {
            return;
        }
        self.unanswered = None;
        if self.has_skipped {
            self.send_pending(context);
        }
    }
}

impl Actor for Session {
    type Context = WebsocketContext<Self>;

    fn started(&mut self, context: &mut Self::Context) {
        let beats = unfold(self.broadcaster.beats(), async |mut beats| {
            beats.changed().await.ok()?;
            let beat = *beats.borrow_and_update();
            Some((beat, beats))
        });
        context.add_stream(beats);
        self.send_pending(context);
    }
}

impl StreamHandler<Tick> for Session {
    fn handle(&mut self, beat: Tick, context: &mut Self::Context) {
        if beat.is_last {
            // The client should reconnect to another master.
            context.close(Some(CloseReason::from(CloseCode::Restart)));
            return context.stop();
        }
        if !(self.visit.is_welcome)() {
            context.close(Some(CloseReason::from(CloseCode::Policy)));
            return context.stop();
        }
        self.send_pending(context);
    }
}

impl StreamHandler<Result<Message, ProtocolError>> for Session {
    fn handle(&mut self, message: Result<Message, ProtocolError>, context: &mut Self::Context) {
        match message {
            Ok(Message::Ping(payload)) => context.pong(&payload),
            Ok(Message::Pong(payload)) => self.receive_pong(&payload, context),
            Ok(Message::Close(reason)) => {
                context.close(reason);
                context.stop();
            }
            // Nothing is expected, and what comes all the same is let go.
            Ok(Message::Text(_) | Message::Binary(_) | Message::Continuation(_) | Message::Nop) => {}
            Err(problem) => {
                tracing::debug!(%problem, "a live feed ends");
                context.stop();
            }
        }
    }
}
