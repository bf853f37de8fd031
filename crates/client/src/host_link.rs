//! The link of a client that hosts master-side code: a WebSocket to any master, reconnected until the host drops it.

use std::rc::Rc;
use std::sync::Arc;

use actix_rt::net::TcpStream;
use actix_service::ServiceExt as _;
use actix_tls::connect::{Connection, Connector};
use akrida_api::masters::Trust;
use akrida_api::{MasterUrl, paths};
use akrida_cluster::limits::{HOST_LINK_CAPACITY, HOST_MESSAGE_BYTES_MAX};
use akrida_model::ids::RunId;
use akrida_wire::body::{pack, unpack};
use akrida_wire::master_side::{FromHost, ToHost};
use awc::error::{WsClientError, WsProtocolError};
use awc::http::header::AUTHORIZATION;
use awc::http::{StatusCode, Uri};
use awc::ws::{Frame, Message};
use futures_util::{Sink, SinkExt as _, Stream, StreamExt as _};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until, timeout};

use crate::cluster_client::ClusterClient;
use crate::limits::{HOST_LINK_ROUND_MIN, HOST_LINK_TIMEOUT};
use crate::locate::locate;

/// Opens a link to the leader for the host of a run. Both directions are bounded and lossy, and the link ends when
/// either end is dropped. The host must send heartbeats: a master from which nothing comes is given up. Needs a running
/// actix system.
#[must_use]
#[allow(clippy::needless_pass_by_value, reason = "as `follow`")]
pub fn host_link(client: Rc<ClusterClient>, run: RunId) -> (mpsc::Sender<FromHost>, mpsc::Receiver<ToHost>) {
    let (sender, requests) = mpsc::channel(HOST_LINK_CAPACITY);
    let (replies, receiver) = mpsc::channel(HOST_LINK_CAPACITY);
    let path = paths::of_run(paths::RUN_HOST, &run.to_string());
    actix_rt::spawn(Link { path, requests, replies }.keep(client.masters_in_turn()));
    (sender, receiver)
}

struct Link {
    path: String,
    requests: mpsc::Receiver<FromHost>,
    replies: mpsc::Sender<ToHost>,
}

/// Why a connection has ended, or was not made.
#[derive(Debug, thiserror::Error)]
enum Disconnection {
    #[error("the host has dropped the link")]
    Dropped,
    #[error("the master has closed the connection")]
    Closed,
    #[error("{0}")]
    NotFound(String),
    #[error("no response")]
    Timeout,
    #[error(transparent)]
    Connect(#[from] WsClientError),
    #[error(transparent)]
    Protocol(#[from] WsProtocolError),
    #[error(transparent)]
    Body(#[from] akrida_wire::body::BodyError),
}

impl Link {
    async fn keep(mut self, masters: Vec<MasterUrl>) {
        let http = websocket_client(masters.iter().find_map(MasterUrl::trust));
        let mut has_warned = false;
        loop {
            let began = Instant::now();
            for master in &masters {
                let ended = self.connect(&http, master).await;
                if self.replies.is_closed() || self.requests.is_closed() && self.requests.is_empty() {
                    return;
                }
                if is_refusal(&ended) && !std::mem::replace(&mut has_warned, true) {
                    tracing::warn!("{master} refuses the WebSocket for the master-side code: {ended}");
                }
                tracing::debug!(%master, error = %ended, "the link of the master-side code has ended");
            }
            sleep_until(began + HOST_LINK_ROUND_MIN).await;
        }
    }

    /// Connects to one master, and carries messages until that ends.
    async fn connect(&mut self, http: &awc::Client, master: &MasterUrl) -> Disconnection {
        if let Err(fault) = locate(http, master).await {
            return Disconnection::NotFound(fault.reason);
        }
        let mut request = http.ws(master.url(&self.path)).max_frame_size(HOST_MESSAGE_BYTES_MAX);
        if let Some(authorization) = master.authorization() {
            request = request.set_header(AUTHORIZATION, authorization.expose());
        }
        let (sink, stream) = match timeout(HOST_LINK_TIMEOUT, request.connect()).await {
            Ok(Ok((_, socket))) => socket.split(),
            Ok(Err(error)) => return error.into(),
            Err(_) => return Disconnection::Timeout,
        };
        let ended = tokio::select! {
            ended = send(sink, &mut self.requests) => ended,
            ended = receive(stream, &self.replies) => ended,
        };
        ended.err().unwrap_or(Disconnection::Dropped)
    }
}

async fn send(
    mut sink: impl Sink<Message, Error = WsProtocolError> + Unpin,
    requests: &mut mpsc::Receiver<FromHost>,
) -> Result<(), Disconnection> {
    while let Some(request) = requests.recv().await {
        sink.feed(Message::Binary(pack(&request))).await?;
        if requests.is_empty() {
            sink.flush().await?;
        }
    }
    Ok(())
}

async fn receive(
    mut stream: impl Stream<Item = Result<Frame, WsProtocolError>> + Unpin,
    replies: &mpsc::Sender<ToHost>,
) -> Result<(), Disconnection> {
    while !replies.is_closed() {
        match timeout(HOST_LINK_TIMEOUT, stream.next()).await.map_err(|_| Disconnection::Timeout)?.transpose()? {
            Some(Frame::Binary(body)) => drop(replies.try_send(unpack(&body)?)),
            Some(Frame::Close(_)) | None => return Err(Disconnection::Closed),
            Some(_) => {}
        }
    }
    Ok(())
}

/// Whether a master or a proxy will not change its mind. A master of 0.1.0 answers 404, and hosts no runs.
fn is_refusal(ended: &Disconnection) -> bool {
    matches!(ended, Disconnection::Connect(WsClientError::InvalidResponseStatus(status))
        if status.is_client_error() && *status != StatusCode::NOT_FOUND)
}

/// Without Nagle's algorithm, which would hold a segment until the one before it is acknowledged.
fn websocket_client(trust: Option<&Trust>) -> awc::Client {
    let tcp = Connector::default().service().map(|connection: Connection<Uri, TcpStream>| {
        let _ = connection.io_ref().set_nodelay(true);
        connection
    });
    let mut connector = awc::Connector::new().connector(tcp);
    if let Some(Trust(trust)) = trust {
        connector = connector.rustls_0_23(Arc::clone(trust));
    }
    awc::Client::builder().connector(connector).disable_redirects().disable_timeout().finish()
}
