//! HTTP/2 against a server of the test's own: what is sent, what is counted, and what becomes of connections that end.

use std::cell::{Cell, RefCell};
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use actix_service::{Service as _, ServiceFactory};
use actix_tls::accept::rustls_0_23::Acceptor;
use akrida_http::client::{Client, Outcome};
use akrida_http::network::Network;
use akrida_http::request::{BodyUse, Outgoing};
use akrida_http::request_body::RequestBody;
use akrida_http::target::Target;
use akrida_http::{HeaderName, HeaderValue, HttpOptions, Method};
use akrida_model::http::StreamFormat;
use akrida_model::http::connection::ConnectionRules;
use akrida_model::ids::UserIndex;
use akrida_tls::client::{TlsOptions, build};
use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::join_all;
use h2::server::SendResponse;
use h2::{Reason, RecvStream};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

use crate::certificates::server_config;

/// What the server does with a request.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Reply {
    /// Answers with method, path and length of the body.
    Echo,
    /// The same, and says that it will close.
    EchoAndGoAway,
    /// Says that it did nothing with it.
    Refuse,
    /// Answers, and breaks off in the body.
    CancelBody,
    /// Ends the connection without a word.
    HangUp,
    /// Ends it with a GOAWAY that includes the request.
    Abort,
    /// Answers with this status at once, and neither reads the body nor resets the stream.
    Early(u16),
    /// Sends each piece of the body back as it comes.
    Mirror,
    /// Never answers.
    Silence,
    /// Never reads or writes on the connection again.
    Freeze,
}

use Reply::{Abort, CancelBody, Early, Echo, EchoAndGoAway, Freeze, HangUp, Mirror, Refuse, Silence};

/// A server whose `n`-th request gets the `n`-th reply.
struct Server {
    address: SocketAddr,
    connections: Rc<Cell<usize>>,
    requests: Rc<RefCell<Vec<http::Request<()>>>>,
}

fn tls(protocol: &[u8]) -> Acceptor {
    let mut config = server_config();
    config.alpn_protocols = vec![protocol.to_vec()];
    Acceptor::new(config)
}

impl Server {
    async fn start(replies: Vec<Reply>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let server = Self { address, connections: Rc::default(), requests: Rc::default() };
        let (connections, requests) = (Rc::clone(&server.connections), Rc::clone(&server.requests));
        let replies = Rc::new(RefCell::new(replies.into_iter()));
        actix_rt::spawn(async move {
            let acceptor = ServiceFactory::<TcpStream>::new_service(&tls(b"h2"), ()).await.unwrap();
            loop {
                let stream = acceptor.call(listener.accept().await.unwrap().0).await.unwrap();
                connections.set(connections.get() + 1);
                let (requests, replies) = (Rc::clone(&requests), Rc::clone(&replies));
                actix_rt::spawn(async move {
                    let mut connection = h2::server::handshake(stream).await.unwrap();
                    while let Some(Ok((request, respond))) = connection.accept().await {
                        let (head, body) = request.into_parts();
                        let line = format!("{} {}", head.method, head.uri.path());
                        requests.borrow_mut().push(http::Request::from_parts(head, ()));
                        let reply = replies.borrow_mut().next().unwrap_or(Echo);
                        match reply {
                            HangUp => return,
                            Abort => connection.abrupt_shutdown(Reason::INTERNAL_ERROR),
                            Freeze => std::future::pending().await,
                            reply => drop(actix_rt::spawn(answer(reply, line, body, respond))),
                        }
                        if reply == EchoAndGoAway {
                            connection.graceful_shutdown();
                        }
                    }
                });
            }
        });
        server
    }

    fn url(&self) -> String {
        format!("https://{}/path", self.address)
    }
}

async fn answer(reply: Reply, line: String, mut body: RecvStream, mut respond: SendResponse<Bytes>) {
    if let Early(status) = reply {
        let mut stream =
            respond.send_response(http::Response::builder().status(status).body(()).unwrap(), false).unwrap();
        stream.send_data("early".into(), true).unwrap();
        std::future::pending::<()>().await;
    }
    if reply == Mirror {
        let mut stream = respond.send_response(http::Response::new(()), false).unwrap();
        while let Some(Ok(piece)) = body.data().await {
            body.flow_control().release_capacity(piece.len()).unwrap();
            stream.send_data(piece, false).unwrap();
        }
        return stream.send_data(Bytes::new(), true).unwrap();
    }
    let mut length = 0;
    while let Some(Ok(piece)) = body.data().await {
        length += piece.len();
        body.flow_control().release_capacity(piece.len()).unwrap();
    }
    let ok = http::Response::builder().header("x-number", "7").header("set-cookie", "sid=1").body(()).unwrap();
    match reply {
        Echo | EchoAndGoAway => {
            let mut stream = respond.send_response(ok, false).unwrap();
            stream.send_data(format!("{line} {length}").into(), true).unwrap();
        }
        Refuse => respond.send_reset(Reason::REFUSED_STREAM),
        CancelBody => {
            let mut stream = respond.send_response(ok, false).unwrap();
            stream.send_data("part".into(), false).unwrap();
            tokio::time::sleep(Duration::from_millis(20)).await;
            stream.send_reset(Reason::CANCEL);
        }
        Abort | HangUp | Freeze | Silence | Early(_) | Mirror => std::future::pending().await,
    }
}

fn client(rules: ConnectionRules) -> Client {
    let tls = build(&TlsOptions { insecure: true, ..TlsOptions::default() }).unwrap();
    let network = Network::new(&HttpOptions { tls: Some(tls), ..HttpOptions::default() });
    Client::with_rules(Rc::new(network), UserIndex(0), Rc::new(ConnectionRules { http2: true, ..rules }))
}

fn request(url: &str, method: Method, body: Option<usize>) -> Outgoing {
    Outgoing {
        method,
        target: Rc::new(Target::parse(url).unwrap()),
        headers: Rc::from([
            (HeaderName::from_static("x-test"), HeaderValue::from_static("1")),
            (HeaderName::from_static("connection"), HeaderValue::from_static("close")),
        ]),
        body: body.map(|length| vec![b'x'; length].into()),
        timeout: Duration::from_secs(20),
        redirects_max: 5,
        body_use: BodyUse::Read,
        authenticator: None,
    }
}

fn line_of(outcome: &Outcome) -> String {
    let what = match &outcome.result {
        Ok(response) => format!("{} {}", response.status, String::from_utf8_lossy(&response.body)),
        Err(error) => error.to_string(),
    };
    format!("{what} x{}", outcome.exchanges)
}

/// What comes of requests of one method, one after the other, and how many connections they took.
async fn lines(replies: Vec<Reply>, method: Method, count: usize) -> (Vec<String>, usize) {
    let server = Server::start(replies).await;
    let mut client = client(ConnectionRules::default());
    let mut lines = Vec::new();
    for _ in 0..count {
        lines.push(line_of(&client.send(&request(&server.url(), method.clone(), None)).await));
    }
    (lines, server.connections.get())
}

#[actix_rt::test]
async fn requests_share_a_connection_whatever_their_bodies() {
    let server = Server::start(Vec::new()).await;
    let mut client = client(ConnectionRules::default());
    for (method, body, expected) in [
        (Method::GET, None, "200 GET /path 0 x1"),
        (Method::POST, Some(3_000_000), "200 POST /path 3000000 x1"),
        (Method::PUT, None, "200 PUT /path 0 x1"),
        (Method::POST, Some(0), "200 POST /path 0 x1"),
    ] {
        let outcome = client.send(&request(&server.url(), method, body)).await;
        assert_eq!(line_of(&outcome), expected);
        assert!(outcome.phases.first_byte_us.is_some());
    }
    assert_eq!(server.connections.get(), 1);
    let requests = server.requests.borrow();
    assert_eq!(requests[0].uri().authority().unwrap().as_str(), server.address.to_string());
    let header =
        |at: usize, name: &str| requests[at].headers().get(name).map(|value| value.to_str().unwrap().to_owned());
    assert_eq!([header(0, "x-test"), header(0, "connection")], [Some("1".to_owned()), None]);
    assert_eq!([header(0, "cookie"), header(1, "cookie")], [None, Some("sid=1".to_owned())]);
    let lengths = [0, 1, 2, 3].map(|at| header(at, "content-length"));
    assert_eq!(lengths, [None, Some("3000000".to_owned()), Some("0".to_owned()), Some("0".to_owned())]);
}

#[actix_rt::test]
async fn requests_in_parallel_are_streams_of_one_connection_and_outlive_the_failure_of_one() {
    let server = Server::start(vec![Silence]).await;
    let mut silent = client(ConnectionRules::default());
    let mut siblings = [0; 3].map(|_| silent.sibling());
    let get = request(&server.url(), Method::GET, None);
    let mut unanswered = Box::pin(silent.send(&get));
    let others = join_all(siblings.iter_mut().map(|sibling| sibling.send(&get)));
    let outcomes = tokio::select! {
        biased;
        outcome = &mut unanswered => panic!("{}", line_of(&outcome)),
        outcomes = others => outcomes,
    };
    assert_eq!(outcomes.iter().map(line_of).collect::<Vec<_>>(), ["200 GET /path 0 x1"; 3]);
    assert_eq!(server.connections.get(), 1);
    let mut begun = Box::pin(siblings[0].send(&get));
    assert!(begun.as_mut().now_or_never().is_none());
    // As a timeout does it.
    drop(unanswered);
    assert_eq!((line_of(&begun.await).as_str(), server.connections.get()), ("200 GET /path 0 x1", 1));
    assert_eq!((line_of(&silent.send(&get).await).as_str(), server.connections.get()), ("200 GET /path 0 x1", 2));
}

#[actix_rt::test]
async fn a_cookie_of_the_request_hides_that_of_the_jar() {
    let server = Server::start(Vec::new()).await;
    let mut client = client(ConnectionRules::default());
    for (own, expected) in [("a=1", "a=1"), ("a=1", "a=1; sid=1"), ("sid=own", "sid=own")] {
        let headers = Rc::from([(HeaderName::from_static("cookie"), HeaderValue::from_static(own))]);
        client.send(&Outgoing { headers, ..request(&server.url(), Method::GET, None) }).await;
        assert_eq!(server.requests.take()[0].headers()["cookie"], expected);
    }
}

#[actix_rt::test]
async fn a_body_of_pieces_arrives_in_order_with_the_one_hop_by_hop_header() {
    let server = Server::start(vec![Mirror]).await;
    let pieces = ["head".to_owned(), "file".repeat(300_000), String::new(), "tail".to_owned()];
    let request = Outgoing {
        headers: Rc::from([(HeaderName::from_static("TE"), HeaderValue::from_static("trailers"))]),
        body: Some(RequestBody::Pieces(pieces.clone().map(Bytes::from).into())),
        ..request(&server.url(), Method::POST, None)
    };
    let response = client(ConnectionRules::default()).send(&request).await.result.unwrap();
    assert!(response.body == pieces.concat());
    assert_eq!(server.requests.take()[0].headers()["te"], "trailers");
}

#[actix_rt::test]
async fn a_connection_lasts_as_the_rules_say() {
    let server = Server::start(Vec::new()).await;
    let mut client = client(ConnectionRules { max_requests: Some(2), ..ConnectionRules::default() });
    for _ in 0..5 {
        let outcome = client.send(&request(&server.url(), Method::GET, None)).await;
        assert_eq!(line_of(&outcome), "200 GET /path 0 x1");
    }
    assert_eq!(server.connections.get(), 3);
}

#[actix_rt::test]
async fn a_server_may_choose_the_version_before() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let accepted = Rc::new(Cell::new(0));
    let count = Rc::clone(&accepted);
    actix_rt::spawn(async move {
        let acceptor = ServiceFactory::<TcpStream>::new_service(&tls(b"http/1.1"), ()).await.unwrap();
        loop {
            let mut stream = acceptor.call(listener.accept().await.unwrap().0).await.unwrap();
            count.set(count.get() + 1);
            actix_rt::spawn(async move {
                let mut bytes = Vec::new();
                while stream.read_buf(&mut bytes).await.is_ok_and(|read| read > 0) {
                    if bytes.ends_with(b"\r\n\r\n") {
                        bytes.clear();
                        stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 3\r\n\r\nold").await.unwrap();
                        stream.flush().await.unwrap();
                    }
                }
            });
        }
    });
    let mut client = client(ConnectionRules::default());
    for _ in 0..3 {
        let request = Outgoing { headers: Rc::from([]), ..request(&format!("https://{address}/"), Method::GET, None) };
        assert_eq!(line_of(&client.send(&request).await), "200 old x1");
    }
    assert_eq!(accepted.get(), 1, "it is kept");
}

#[actix_rt::test]
async fn a_server_may_choose_another_version_for_the_next_connection() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("https://{}/", listener.local_addr().unwrap());
    let (close, closed) = tokio::sync::oneshot::channel();
    actix_rt::spawn(async move {
        let acceptor = ServiceFactory::<TcpStream>::new_service(&tls(b"http/1.1"), ()).await.unwrap();
        let mut stream = acceptor.call(listener.accept().await.unwrap().0).await.unwrap();
        let mut bytes = Vec::new();
        while !bytes.ends_with(b"\r\n\r\n") {
            assert!(stream.read_buf(&mut bytes).await.unwrap() > 0);
        }
        stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 3\r\n\r\nold").await.unwrap();
        stream.flush().await.unwrap();
        drop(stream);
        close.send(()).unwrap();
        let acceptor = ServiceFactory::<TcpStream>::new_service(&tls(b"h2"), ()).await.unwrap();
        let stream = acceptor.call(listener.accept().await.unwrap().0).await.unwrap();
        let mut connection = h2::server::handshake(stream).await.unwrap();
        while let Some(Ok((request, respond))) = connection.accept().await {
            actix_rt::spawn(answer(Echo, "new".to_owned(), request.into_body(), respond));
        }
    });
    let mut client = client(ConnectionRules::default());
    let request = Outgoing { headers: Rc::from([]), ..request(&url, Method::GET, None) };
    assert_eq!(line_of(&client.send(&request).await), "200 old x1");
    closed.await.unwrap();
    // A connection that has waited is looked at before it is used again.
    actix_rt::time::sleep(Duration::from_millis(5)).await;
    assert_eq!(line_of(&client.send(&request).await), "200 new 0 x1");
}

#[actix_rt::test]
async fn a_server_that_goes_away_costs_nothing() {
    for method in [Method::GET, Method::POST] {
        let echo = format!("200 {method} /path 0 x1");
        let (found, connections) = lines(vec![Echo, Refuse], method.clone(), 3).await;
        assert_eq!((found, connections), (vec![echo.clone(); 3], 2), "a request that it did not look at is sent again");
        let (found, connections) = lines(vec![EchoAndGoAway, Echo, EchoAndGoAway], method, 4).await;
        assert_eq!((found, connections), (vec![echo; 4], 3), "it answers what it has, and no more");
    }
}

#[actix_rt::test]
async fn a_refused_request_is_retried_on_a_new_connection_too_but_not_for_ever() {
    let retries = akrida_http::limits::RETRIES_MAX as usize;
    let (found, connections) = lines(vec![Refuse; retries], Method::POST, 1).await;
    assert_eq!((found, connections), (vec!["200 POST /path 0 x1".to_owned()], retries + 1));
    let (found, _) = lines(vec![Refuse; retries + 1], Method::GET, 2).await;
    assert_eq!(found, ["HTTP/2: request refused (REFUSED_STREAM) x0", "200 GET /path 0 x1"]);
}

#[actix_rt::test]
async fn an_answer_is_taken_during_the_upload() {
    let server = Server::start(vec![Early(413), Early(200), Mirror]).await;
    let mut client = client(ConnectionRules::default());
    let upload = request(&server.url(), Method::POST, Some(2_000_000));
    assert_eq!(line_of(&client.send(&upload).await), "413 early x1");
    assert_eq!(line_of(&client.send(&upload).await), "200 early x1");
    assert_eq!(client.send(&upload).await.result.unwrap().content_bytes, 2_000_000, "the upload goes on meanwhile");
    assert_eq!(line_of(&client.send(&upload).await), "200 POST /path 2000000 x1");
    assert_eq!(server.connections.get(), 3, "a connection with an abandoned upload is closed");
}

#[actix_rt::test]
async fn a_connection_that_is_closed_in_good_order_was_not_reset() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("https://{}/", listener.local_addr().unwrap());
    actix_rt::spawn(async move {
        let acceptor = ServiceFactory::<TcpStream>::new_service(&tls(b"h2"), ()).await.unwrap();
        let mut stream = acceptor.call(listener.accept().await.unwrap().0).await.unwrap();
        // An empty frame of settings, without which nothing is HTTP/2.
        stream.write_all(&[0, 0, 0, 4, 0, 0, 0, 0, 0]).await.unwrap();
        stream.shutdown().await.unwrap();
        // Unread bytes would reset the connection.
        while stream.read_u8().await.is_ok() {}
    });
    let outcome = client(ConnectionRules::default()).send(&request(&url, Method::GET, None)).await;
    assert_eq!(outcome.result.unwrap_err().to_string(), "connection closed before the response");
}

#[actix_rt::test]
async fn a_request_that_the_server_read_and_dropped_fails() {
    for reply in [HangUp, Abort] {
        for method in [Method::GET, Method::POST] {
            let echo = format!("200 {method} /path 0 x1");
            let (found, connections) = lines(vec![Echo, reply], method, 3).await;
            assert_eq!(found, [&echo, "connection closed before the response x1", &echo], "{reply:?}");
            assert_eq!(connections, 2);
        }
    }
}

#[actix_rt::test]
async fn a_stream_that_is_reset_leaves_the_connection_alone() {
    let (found, connections) = lines(vec![CancelBody, Echo], Method::GET, 2).await;
    assert_eq!(found, ["HTTP/2: stream reset (CANCEL) x1", "200 GET /path 0 x1"]);
    assert_eq!(connections, 1);
}

#[actix_rt::test]
async fn a_server_that_never_answers_fails_by_the_time_out() {
    let server = Server::start(vec![Silence]).await;
    let mut client = client(ConnectionRules::default());
    // Long enough to connect on a busy machine.
    let request = Outgoing { timeout: Duration::from_millis(900), ..request(&server.url(), Method::GET, None) };
    assert_eq!(line_of(&client.send(&request).await), "timed out after 900ms x1");
    let request = Outgoing { timeout: Duration::from_secs(20), ..request };
    assert_eq!(line_of(&client.send(&request).await), "200 GET /path 0 x1");
}

#[actix_rt::test]
async fn a_connection_that_has_died_is_left_with_the_first_time_out() {
    let server = Server::start(vec![Echo, Freeze]).await;
    let mut client = client(ConnectionRules::default());
    let mut found = Vec::new();
    for timeout in [Duration::from_secs(20), Duration::from_millis(200), Duration::from_secs(20)] {
        let request = Outgoing { timeout, ..request(&server.url(), Method::GET, None) };
        found.push(line_of(&client.send(&request).await));
    }
    assert_eq!(found, ["200 GET /path 0 x1", "timed out after 200ms x1", "200 GET /path 0 x1"]);
    assert_eq!(server.connections.get(), 2);
}

#[actix_rt::test]
async fn streams_of_events_leave_their_connection_to_the_next_request() {
    let server = Server::start(vec![Mirror, Mirror, Early(404), CancelBody]).await;
    let mut client = client(ConnectionRules::default());
    // Longer than the first window, so that the head comes during the upload.
    let body = Some(format!("data: {}\n\n", "x".repeat(992)).repeat(100).into());
    let events = Outgoing { body, ..request(&server.url(), Method::POST, None) };
    for wanted in [1, usize::MAX] {
        let (outcome, reader) = client.open_stream(&events, StreamFormat::Sse).await;
        let (mut reader, mut count) = (reader.unwrap(), 0);
        while count < wanted && reader.next().await.unwrap().is_some_and(|event| event.data().len() == 992) {
            count += 1;
        }
        assert_eq!((line_of(&outcome).as_str(), count), ("200  x1", wanted.min(100)));
        client.release_stream(reader);
    }
    let get = request(&server.url(), Method::GET, None);
    let (outcome, reader) = client.open_stream(&get, StreamFormat::Sse).await;
    assert_eq!((line_of(&outcome).as_str(), reader.is_none()), ("404 early x1", true));
    let error = match client.open_stream(&get, StreamFormat::Sse).await {
        (_, Some(mut reader)) => reader.next().await.unwrap_err(),
        (outcome, None) => outcome.result.unwrap_err(),
    };
    assert_eq!((error.to_string().as_str(), server.connections.get()), ("HTTP/2: stream reset (CANCEL)", 1));
}

/// The windows that a server has for a body: before it sends any, and after the client has read a long part.
#[actix_rt::test]
async fn the_window_grows_once_a_long_body_is_being_read() {
    const MIB: u64 = 1024 * 1024;
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    let frame = |kind: u8, flags: u8, stream: u32, payload: &[u8]| {
        [&(payload.len() as u32).to_be_bytes()[1..], &[kind, flags], &stream.to_be_bytes(), payload].concat()
    };
    let serve = async {
        let mut socket = listener.accept().await.unwrap().0;
        socket.read_exact(&mut [0; 24]).await.unwrap();
        // Its settings, and the acknowledgement of the client's.
        socket.write_all(&[frame(4, 0, 0, &[]), frame(4, 1, 0, &[])].concat()).await.unwrap();
        let (mut granted, mut first) = (65_535, None);
        while granted < 16 * MIB {
            let mut head = [0; 9];
            socket.read_exact(&mut head).await.unwrap();
            let mut payload = vec![0; u32::from_be_bytes([0, head[0], head[1], head[2]]) as usize];
            socket.read_exact(&mut payload).await.unwrap();
            match head[3..] {
                [8, _, 0, 0, 0, 0] => granted += u64::from(u32::from_be_bytes(payload.try_into().unwrap())),
                [1, ..] => first = Some(granted),
                _ => continue,
            }
            if head[3] == 1 {
                // Status 200, and three quarters of the first window.
                let body = frame(0, 0, 1, &[0; 16_384]).repeat(48);
                socket.write_all(&[frame(1, 4, 1, &[0x88]), body].concat()).await.unwrap();
            }
        }
        socket.write_all(&frame(0, 1, 1, &[])).await.unwrap();
        (first, socket)
    };
    let mut client = client(ConnectionRules { http2_only: true, ..ConnectionRules::default() });
    let request = request(&url, Method::GET, None);
    let ((first, _socket), outcome) = tokio::join!(serve, client.send(&request));
    assert!(first.is_some_and(|bytes| bytes <= MIB), "{first:?}");
    assert_eq!(outcome.result.unwrap().content_bytes, 48 * 16_384);
}
