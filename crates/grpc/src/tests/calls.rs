//! Calls to a server that misbehaves as the metadata `x-script` asks.

use std::cell::Cell;
use std::future::pending;
use std::rc::Rc;
use std::time::Duration;

use akrida_http::client::Client;
use akrida_http::network::Network;
use akrida_http::request::{BodyUse, Outgoing};
use akrida_http::target::Target;
use akrida_http::{HeaderName, HeaderValue, HttpOptions, Method};
use akrida_model::ids::UserIndex;
use bytes::Bytes;
use h2::server::SendResponse;
use h2::{Reason, RecvStream};
use tokio::net::TcpListener;
use tokio::task::{LocalSet, spawn_local};

use crate::call::{Call, CallOutcome, Interest, Progress, ReplyRules};
use crate::framing::frame_bytes;
use crate::head::RequestHead;

#[derive(Default)]
struct Counts {
    connections: Cell<u32>,
    streams: Cell<u32>,
}

async fn serve(listener: TcpListener, counts: Rc<Counts>) {
    while let Ok((socket, _)) = listener.accept().await {
        counts.connections.set(counts.connections.get() + 1);
        let counts = Rc::clone(&counts);
        spawn_local(async move {
            let mut connection = h2::server::handshake(socket).await.expect("speaks HTTP/2");
            while let Some(Ok((request, respond))) = connection.accept().await {
                if request.headers()["x-script"] == "goaway" {
                    connection.graceful_shutdown();
                }
                spawn_local(answer(request, respond, counts.streams.replace(counts.streams.get() + 1)));
            }
        });
    }
}

async fn answer(request: http::Request<RecvStream>, mut respond: SendResponse<Bytes>, earlier: u32) -> Option<()> {
    let (head, mut body) = request.into_parts();
    let mut echo = Vec::new();
    while let Some(piece) = body.data().await {
        echo.push(piece.ok()?);
    }
    let response =
        |status: u16, content_type: &str| http::Response::builder().status(status).header("content-type", content_type);
    let (grpc, script) = (response(200, "application/grpc"), head.headers["x-script"].to_str().ok()?);
    let pieces = match script {
        "refuse" if earlier < 2 => {
            respond.send_reset(Reason::REFUSED_STREAM);
            return None;
        }
        "reset" => {
            respond.send_reset(Reason::INTERNAL_ERROR);
            return None;
        }
        "silent" => pending().await,
        "proxy" => return respond.send_response(response(503, "text/html").body(()).ok()?, true).ok().map(drop),
        "html" => return respond.send_response(response(200, "text/html").body(()).ok()?, true).ok().map(drop),
        "trailers-only" => {
            let head = grpc.header("grpc-status", "5").header("grpc-message", "caf%C3%A9%0A100%");
            return respond.send_response(head.body(()).ok()?, true).ok().map(drop);
        }
        "none" => Vec::new(),
        "burst" => vec![frame_bytes(b""); 5_000],
        "truncated" => vec![Bytes::from_static(&[0, 0, 0, 0, 9, 1])],
        "huge" => vec![Bytes::from_static(&[0, 255, 255, 255, 255])],
        "compressed" => vec![Bytes::from_static(&[1, 0, 0, 0, 1, 1])],
        _ => echo,
    };
    let mut stream = respond.send_response(grpc.body(()).ok()?, false).ok()?;
    pieces.into_iter().try_for_each(|piece| stream.send_data(piece, false)).ok()?;
    if script == "no-trailers" {
        return stream.send_data(Bytes::new(), true).ok();
    }
    stream.send_trailers([(http::HeaderName::from_static("grpc-status"), 0.into())].into_iter().collect()).ok()
}

struct User {
    client: Client,
    target: Rc<Target>,
    counts: Rc<Counts>,
}

impl User {
    async fn call(&mut self, script: &str, messages: &[&[u8]], is_single: bool) -> (CallOutcome, Vec<Bytes>) {
        let headers =
            Rc::from([(HeaderName::parse("x-script").expect("valid"), HeaderValue::from_str(script).expect("valid"))]);
        let timeout = if script == "silent" { Duration::from_millis(200) } else { Duration::from_secs(60) };
        let (method, target) = (Method::POST, Rc::clone(&self.target));
        let request = Outgoing {
            method,
            target,
            headers,
            body: None,
            timeout,
            redirects_max: 0,
            body_use: BodyUse::Read,
            authenticator: None,
        };
        let head = Rc::new(RequestHead::new(&request, "/t.S/One").expect("valid"));
        let mut call = Call::begin(self.client.duplex(), head, None, ReplyRules { are_read: true, is_single });
        let (mut messages, mut replies) = (messages.iter(), Vec::new());
        loop {
            match call.advance(Interest { writes: !call.is_closed(), ..Interest::READ }).await {
                Progress::Writable => match messages.next() {
                    Some(message) => call.send(frame_bytes(message), false),
                    None => call.close(),
                },
                Progress::Reply(reply) => replies.push(reply),
                Progress::Woken | Progress::Ended => return (call.finish(), replies),
            }
        }
    }
}

fn with_user(test: impl AsyncFnOnce(User)) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    LocalSet::new().block_on(&runtime, async {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("binds");
        let target = Target::parse(&format!("http://{}", listener.local_addr().expect("is bound"))).expect("valid");
        let counts = Rc::<Counts>::default();
        spawn_local(serve(listener, Rc::clone(&counts)));
        let client = Client::new(Rc::new(Network::new(&HttpOptions::default())), UserIndex(0));
        test(User { client, target: Rc::new(target), counts }).await;
    });
}

#[test]
fn each_defect_is_a_failure_that_names_it_and_keeps_the_connection() {
    with_user(async |mut user| {
        for (script, failure) in [
            ("trailers-only", "status was NOT_FOUND (café 100%)"),
            ("proxy", "status was UNAVAILABLE (HTTP status 503)"),
            ("reset", "HTTP/2: stream reset (INTERNAL_ERROR)"),
            ("html", "invalid gRPC response: content-type is \"text/html\""),
            ("no-trailers", "invalid gRPC response: it ended without grpc-status"),
            ("none", "invalid gRPC response: status OK without a reply"),
            ("burst", "invalid gRPC response: more than one message, and the method has one reply"),
            ("truncated", "invalid gRPC response: it ended within a message"),
            ("huge", "invalid gRPC response: a message exceeds the limit of 8 MiB"),
            ("compressed", "invalid gRPC response: a compressed message with grpc-encoding \"identity\""),
            ("silent", "status was DEADLINE_EXCEEDED (timed out after 200ms)"),
        ] {
            let (outcome, _) = user.call(script, &[b"a"], true).await;
            assert_eq!((outcome.failure(&[]).as_deref(), outcome.exchanges), (Some(failure), 1), "{script}");
        }
        assert_eq!(user.counts.connections.get(), 1);
        assert_eq!(user.call("echo", &[b"a"], true).await.0.failure(&[]), None);
        assert_eq!(user.counts.connections.get(), 1, "a timeout keeps the connection");
    });
}

#[test]
fn a_refused_stream_is_sent_again_and_counts_once() {
    with_user(async |mut user| {
        let messages: [&[u8]; 3] = [b"a", b"", b"c"];
        let (outcome, replies) = user.call("refuse", &messages, false).await;
        assert_eq!((outcome.failure(&[]), outcome.exchanges), (None, 1));
        assert_eq!((replies, user.counts.streams.get()), (messages.map(Bytes::from_static).to_vec(), 3));
    });
}

#[test]
fn a_server_that_goes_away_costs_no_call() {
    with_user(async |mut user| {
        for _ in 0..20 {
            let (outcome, _) = user.call("goaway", &[b"a"], true).await;
            assert_eq!((outcome.failure(&[]), outcome.exchanges), (None, 1));
        }
        assert_eq!(user.counts.streams.get(), 20);
        assert!(user.counts.connections.get() >= 10, "{}", user.counts.connections.get());
    });
}

#[test]
fn a_burst_of_small_messages_arrives() {
    with_user(async |mut user| {
        let (outcome, replies) = user.call("burst", &[], false).await;
        assert_eq!((outcome.failure(&[]), replies.len(), outcome.content_bytes), (None, 5_000, 25_000));
    });
}
