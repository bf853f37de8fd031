//! The WebSocket of a client that hosts the master-side code of a run. Each binary frame is one packed message.

use actix::{Actor, ActorContext, AsyncContext, StreamHandler};
use actix_web::http::StatusCode;
use actix_web::web::{Data, Path, Payload};
use actix_web::{HttpRequest, HttpResponse};
use actix_web_actors::ws::{CloseCode, CloseReason, Message, ProtocolError, WebsocketContext, WsResponseBuilder};
use akrida_api::run_id;
use akrida_cluster::limits::HOST_MESSAGE_BYTES_MAX;
use akrida_coordinator::master_side::{FromHost, HostLink, ToHost};
use akrida_model::ids::RunId;
use akrida_state::master_side::HostKind;
use akrida_wire::body::{pack, unpack};
use futures_util::stream::poll_fn;
use tokio::sync::{OwnedSemaphorePermit, mpsc};
use tokio::time::Instant;

use crate::app_state::AppState;
use crate::failure::Failure;
use crate::limits;
use crate::security::{Caller, origin};

/// Opens the socket.
pub(super) async fn open(
    request: HttpRequest,
    payload: Payload,
    id: Path<String>,
    app: Data<AppState>,
) -> Result<HttpResponse, Failure> {
    if origin::is_on_other_host(request.headers()) {
        return Err(Failure::new(StatusCode::FORBIDDEN, "cross_site", "pages of other sites may not host a run"));
    }
    let run = run_id(&id).ok_or_else(Failure::no_such_run)?;
    if app.cluster().health().is_draining {
        return Err(Failure::new(StatusCode::SERVICE_UNAVAILABLE, "draining", "this master is shutting down"));
    }
    app.check_owner(&Caller::from_request(&request), run).await?;
    let permit = app.turns.hosts.clone().try_acquire_owned();
    let permit = permit.map_err(|_| Failure::busy("this master has reached its limit of hosts"))?;
    let HostLink { sender, receiver } = app.cluster().open_host_link().ok_or_else(Failure::no_such_run)?;
    let (caller, opened) = (Caller::from_request(&request), Instant::now());
    let socket =
        HostSocket { run, sender, receiver: Some(receiver), app, caller, opened, heard: opened, _permit: permit };
    let started = WsResponseBuilder::new(socket, &request, payload).frame_size(HOST_MESSAGE_BYTES_MAX).start();
    started.map_err(|error| Failure::bad_request(format!("expected a WebSocket handshake: {error}")))
}

struct HostSocket {
    run: RunId,
    sender: mpsc::Sender<FromHost>,
    /// Taken when the actor starts.
    receiver: Option<mpsc::Receiver<ToHost>>,
    app: Data<AppState>,
    caller: Caller,
    opened: Instant,
    heard: Instant,
    _permit: OwnedSemaphorePermit,
}

impl HostSocket {
    fn check(&mut self, context: &mut WebsocketContext<Self>) {
        // A new token may be known to the leader alone for a moment.
        let is_new = self.opened.elapsed() < limits::WEB_FEED_CATCH_UP_WAIT;
        if self.app.cluster().health().is_draining {
            close(context, CloseCode::Restart);
        } else if !is_new && !self.app.still_welcomes(&self.caller) {
            close(context, CloseCode::Policy);
        } else if self.heard.elapsed() > limits::WEB_HOST_IDLE {
            close(context, CloseCode::Away);
        }
    }

    fn forward(&mut self, body: &[u8], context: &mut WebsocketContext<Self>) {
        match unpack::<FromHost>(body) {
            // A client must not pass for a master, which may take a run over.
            Ok(message) if message.run == self.run && message.host.kind == HostKind::Client => {
                self.heard = Instant::now();
                let _ = self.sender.try_send(message);
            }
            Ok(_) => close(context, CloseCode::Policy),
            Err(_) => close(context, CloseCode::Invalid),
        }
    }
}

fn close(context: &mut WebsocketContext<HostSocket>, code: CloseCode) {
    context.close(Some(CloseReason::from(code)));
    context.stop();
}

impl Actor for HostSocket {
    type Context = WebsocketContext<Self>;

    fn started(&mut self, context: &mut Self::Context) {
        if let Some(mut receiver) = self.receiver.take() {
            context.add_stream(poll_fn(move |task| receiver.poll_recv(task)));
        }
        context.run_interval(limits::WEB_FEED_POLL_INTERVAL, Self::check);
    }
}

impl StreamHandler<ToHost> for HostSocket {
    fn handle(&mut self, message: ToHost, context: &mut Self::Context) {
        context.binary(pack(&message));
    }
}

impl StreamHandler<Result<Message, ProtocolError>> for HostSocket {
    fn handle(&mut self, message: Result<Message, ProtocolError>, context: &mut Self::Context) {
        match message {
            Ok(Message::Binary(body)) => self.forward(&body, context),
            Ok(Message::Ping(payload)) => context.pong(&payload),
            Ok(Message::Pong(_) | Message::Nop) => {}
            Ok(Message::Close(_)) => close(context, CloseCode::Normal),
            Ok(Message::Text(_) | Message::Continuation(_)) => close(context, CloseCode::Unsupported),
            Err(error) => {
                tracing::debug!(%error, "the socket of a host ends");
                context.stop();
            }
        }
    }
}
