//! Conversations over WebSockets against a server that follows a script.

use std::cell::RefCell;
use std::net::SocketAddr;
use std::rc::Rc;

use actix_http::ws::{CloseCode, OpCode, Parser, hash_key};
use actix_service::{Service as _, ServiceFactory};
use actix_tls::accept::rustls_0_23::Acceptor;
use akrida_http::HttpOptions;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::metrics::builtin::HTTP_EXCHANGES;
use akrida_tls::client::{TlsOptions, build};
use akrida_users::lifecycle::actor::Stop;
use akrida_users::session::functions;
use akrida_users::shared::user_spec::StopMode;
use bytes::BytesMut;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

use crate::support::tls::server_config;
use crate::support::{Served, Users, counts, failures, header, once, requests, response};

/// What the server does after the handshake.
#[derive(Clone)]
enum Step {
    /// Reads the next message.
    Read,
    /// Sends frames: code, whether it is the last of its message, content.
    Send(Vec<(OpCode, bool, &'static str)>),
    /// Sends bytes as they are.
    Raw(&'static [u8]),
    /// Says goodbye.
    Close(CloseCode),
    /// Ends the connection.
    Hang,
    /// Waits for 50 ms.
    Pause,
}

use Step::{Close, Hang, Raw, Read, Send};

fn say(text: &'static str) -> Step {
    Send(vec![(OpCode::Text, true, text)])
}

/// What the server saw: the opening, then each message; bytes as `binary`, a pong as `pong`, a goodbye as `close`.
type Seen = Rc<RefCell<Vec<String>>>;

async fn serve(answer: Option<&'static str>, script: Vec<Step>, tls: bool) -> (SocketAddr, Seen) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let seen = Seen::default();
    let (log, acceptor) = (Rc::clone(&seen), tls.then(|| Acceptor::new(server_config())));
    actix::spawn(async move {
        loop {
            let (stream, _) = listener.accept().await.unwrap();
            let (log, script) = (Rc::clone(&log), script.clone());
            match &acceptor {
                None => drop(actix::spawn(async move { follow(stream, answer, script, &log).await })),
                Some(acceptor) => {
                    let acceptor = ServiceFactory::<TcpStream>::new_service(acceptor, ()).await.unwrap();
                    let stream = acceptor.call(stream).await.unwrap();
                    actix::spawn(async move { follow(stream, answer, script, &log).await });
                }
            }
        }
    });
    (address, seen)
}

async fn follow<S>(mut stream: S, answer: Option<&str>, script: Vec<Step>, seen: &Seen)
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    let mut input = BytesMut::new();
    let end = loop {
        if let Some(end) = input.windows(4).position(|four| four == b"\r\n\r\n") {
            break end + 4;
        }
        if stream.read_buf(&mut input).await.unwrap_or(0) == 0 {
            return;
        }
    };
    let opening = String::from_utf8(input.split_to(end).to_vec()).unwrap();
    let accept = hash_key(header(&opening, "sec-websocket-key").unwrap().as_bytes());
    seen.borrow_mut().push(opening);
    let accept = String::from_utf8_lossy(&accept).into_owned();
    let upgrade = format!(
        "HTTP/1.1 101 Switching\r\nupgrade: websocket\r\nconnection: upgrade\r\nset-cookie: node=7\r\n\
         sec-websocket-accept: {accept}\r\n\r\n"
    );
    stream.write_all(answer.unwrap_or(&upgrade).as_bytes()).await.unwrap();
    for step in script {
        let mut output = BytesMut::new();
        match step {
            Read => {
                if !read_frame(&mut stream, &mut input, seen).await {
                    return;
                }
            }
            Send(frames) => {
                frames.iter().for_each(|(code, last, text)| {
                    Parser::write_message(&mut output, text, *code, *last, false);
                });
            }
            Raw(bytes) => output.extend_from_slice(bytes),
            Close(code) => Parser::write_close(&mut output, Some(code.into()), false),
            Hang => return,
            Step::Pause => tokio::time::sleep(std::time::Duration::from_millis(50)).await,
        }
        if stream.write_all(&output).await.is_err() || stream.flush().await.is_err() {
            return;
        }
    }
    while read_frame(&mut stream, &mut input, seen).await {}
}

async fn read_frame<S: AsyncRead + Unpin>(stream: &mut S, input: &mut BytesMut, seen: &Seen) -> bool {
    loop {
        if let Some((_, code, content)) = Parser::parse(input, true, 1_000_000).unwrap() {
            let content = String::from_utf8_lossy(&content.unwrap_or_default()).into_owned();
            seen.borrow_mut().push(match code {
                OpCode::Binary => format!("binary {content}"),
                OpCode::Ping => "ping".to_owned(),
                OpCode::Pong => format!("pong {content}"),
                OpCode::Close => "close".to_owned(),
                _ => content,
            });
            return code != OpCode::Close;
        }
        if stream.read_buf(input).await.unwrap_or(0) == 0 {
            return false;
        }
    }
}

async fn converse(steps: &str, host: &str) -> akrida_model::stats::measurements::Measurements {
    let tls = build(&TlsOptions { insecure: true, ..TlsOptions::default() }).unwrap();
    let http = HttpOptions { tls: Some(tls), ..HttpOptions::default() };
    let users = Users::with(&once(steps), host, http, functions::register);
    let _user = users.start();
    users.end().await
}

const CHAT: &str = "\
- set: { room: 7 }
- websocket: /chat/{{ room }}
  query: { v: 1 }
  headers: { X-Own: 'yes' }
  steps:
  - expect: { json: { $.type: welcome } }
    name: welcome
    extract: { id: $.id }
  - send: 'hello {{ id }}'
  - expect: { contains: [echo], regex: 'hello \\d+' }
  - wait: 20ms
  - expect: ''
- get: /after/{{ id }}";

fn chat() -> Vec<Step> {
    vec![
        say("noise"),
        Send(vec![
            (OpCode::Text, false, "{\"type\": \"wel"),
            (OpCode::Ping, true, "p"),
            (OpCode::Continue, true, "come\", \"id\": 5}"),
        ]),
        Read,
        Read,
        say("not yet"),
        Send(vec![(OpCode::Binary, true, "echo: hello 5")]),
        say("late"),
    ]
}

#[actix::test]
async fn a_conversation_is_held_in_order_and_each_awaited_message_is_a_sample() {
    for (tls, scheme) in [(false, "http"), (true, "https"), (false, "ws"), (true, "wss")] {
        let (address, seen) = serve(None, chat(), tls).await;
        // A path belongs to the host of the class, which is http or https; a URL may say ws or wss itself.
        let (host, steps) = match scheme {
            "http" | "https" => (format!("{scheme}://{address}"), CHAT.to_owned()),
            _ => ("http://127.0.0.1:1".to_owned(), CHAT.replace("/chat", &format!("{scheme}://{address}/chat"))),
        };
        let steps = steps.split("- get: /after").next().unwrap();
        let measured = converse(steps, &host).await;
        assert_eq!(failures(&measured), [], "{scheme}");
        crate::support::until(|| seen.borrow().len() == 4).await;
        let opening = seen.borrow()[0].clone();
        assert!(opening.starts_with("GET /chat/7?v=1 HTTP/1.1\r\n"), "{opening}");
        for (name, value) in [("x-own", "yes"), ("upgrade", "websocket"), ("connection", "Upgrade")] {
            assert_eq!(header(&opening, name), Some(value), "{opening}");
        }
        assert_eq!(header(&opening, "sec-websocket-version"), Some("13"));
        assert_eq!(seen.borrow()[1..], ["pong p", "hello 5", "close"], "{scheme}");
        assert_eq!(counts(&measured), (4, 0, 1), "opening and three messages, one exchange");
        assert_eq!(requests(&measured, "WS", "welcome"), 1);
        if scheme == "http" {
            assert_eq!(requests(&measured, "WS", "connect /chat/{{ room }}"), 1);
            assert_eq!(requests(&measured, "WS", "/chat/{{ room }}"), 2);
        }
    }
}

const LONG_TALK: &str = "\
- websocket: /chat
  steps:
  - repeat: 9
    until: loop_index == 1
    steps:
    - send: { round: '{{ loop_index }}', text: 'round {{ loop_index }}' }
    - expect: ''
  - group: told
    steps:
    - post: HTTP/say
      extract: { id: $.id }
    - expect: news
      name: news
  - if: id == 7
    then:
    - set: { bytes: aGVsbG8= }
    - send_binary: '{{ bytes }}'
    else:
    - send: wrong";

#[actix::test]
async fn a_conversation_repeats_branches_and_sends_requests_while_it_is_open() {
    let http = Served::with(|_, _| response("200 OK", "", "{\"id\": 7}")).await;
    let (address, seen) = serve(None, vec![Read, say("a"), Read, say("b"), say("news"), Read], false).await;
    let measured = converse(&LONG_TALK.replace("HTTP", &http.url()), &format!("http://{address}")).await;
    assert_eq!(failures(&measured), []);
    crate::support::until(|| seen.borrow().len() == 5).await;
    assert_eq!(
        seen.borrow()[1..],
        [r#"{"round":0,"text":"round 0"}"#, r#"{"round":1,"text":"round 1"}"#, "binary hello", "close"]
    );
    assert_eq!(http.lines(), ["POST /say"]);
    assert_eq!(header(&http.log()[0], "cookie"), Some("node=7"), "the opening has set it");
    assert_eq!((requests(&measured, "WS", "/chat"), requests(&measured, "WS", "news")), (2, 1));
    let groups = measured.endpoints.get(&EndpointKey::group("told")).map(|group| (group.requests(), group.failures()));
    assert_eq!((groups, measured.count(&HTTP_EXCHANGES)), (Some((1, 0)), 2));
}

#[actix::test]
async fn a_step_of_a_conversation_may_end_its_user_or_its_task() {
    for (step, ended) in [("stop_user", 0), ("{ log: '{{ user.nothing }}' }", 1)] {
        let (address, seen) = serve(None, vec![Read], false).await;
        let steps = format!("- websocket: /x\n  steps: [ {{ repeat: 9, steps: [ {{ send: a }}, {step} ] }} ]");
        let scenario =
            once(&steps).replace("    tasks:", "    order: sequential\n    tasks:") + "\n      last: [ stop_user ]";
        let measured = crate::support::run(&scenario, &format!("http://{address}")).await;
        assert_eq!((counts(&measured), measured.exceptions.len()), ((1, 0, 1), ended), "{step}");
        crate::support::until(|| seen.borrow().len() == 3).await;
        assert_eq!(seen.borrow()[1..], ["a", "close"], "{step}");
    }
}

async fn failure_of(
    answer: Option<&'static str>,
    script: Vec<Step>,
    steps: &str,
) -> (Vec<(String, u64)>, (u64, u64, u64)) {
    let (address, _) = serve(answer, script, false).await;
    let measured = converse(&format!("- websocket: /x\n{steps}"), &format!("http://{address}")).await;
    (failures(&measured), counts(&measured))
}

#[actix::test]
async fn a_server_that_opens_none_says_why() {
    for (answer, expected, exchanges) in [
        ("HTTP/1.1 403 No\r\ncontent-length: 0\r\n\r\n", "no WebSocket: status was 403", 1),
        ("HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n", "no WebSocket: status was 200", 1),
        ("HTTP/1.1 101 Yes\r\nsec-websocket-accept: wrong\r\n\r\n", "invalid WebSocket message", 1),
        ("HTTP/1.1 101 Yes\r\n\r\n", "invalid WebSocket message", 1),
        ("SSH-2.0-x\r\n\r\n", "invalid HTTP response: the status line does not start with HTTP/", 1),
    ] {
        let found = failure_of(Some(answer), Vec::new(), "  steps: [ expect: '' ]").await;
        assert_eq!(found, (vec![(expected.to_owned(), 1)], (1, 1, exchanges)), "{answer}");
    }
    let measured = converse("- websocket: /x", "http://127.0.0.1:1").await;
    assert_eq!((failures(&measured), counts(&measured)), (vec![("connection refused".to_owned(), 1)], (1, 1, 0)));
}

#[actix::test]
async fn a_server_that_never_answers_fails_by_the_time_out() {
    let silent = failure_of(Some(""), Vec::new(), "  timeout: 50ms").await;
    assert_eq!(silent, (vec![("timed out after 50ms".to_owned(), 1)], (1, 1, 1)));
    for steps in [
        "  steps: [ { send: a }, { expect: b, timeout: 50ms }, { send: never } ]",
        "  steps: [ { send: a }, { repeat: 3, steps: [ { expect: b, timeout: 50ms } ] }, { expect: a } ]",
    ] {
        let no_match = failure_of(None, vec![Read, say("a"), say("c")], steps).await;
        assert_eq!(no_match, (vec![("no expected message within 50ms".to_owned(), 1)], (2, 1, 1)), "{steps}");
    }
}

#[actix::test]
async fn a_conversation_that_the_server_ends_or_breaks_is_a_failure() {
    for (step, expected) in [
        (Close(CloseCode::Away), "WebSocket closed by the server (code 1001)"),
        (Hang, "WebSocket closed by the server"),
        (Raw(b"\x88\x00"), "WebSocket closed by the server"),
        (Raw(b"\x81\x82abcdzz"), "invalid WebSocket message"),
        (Raw(b"\x80\x01x"), "invalid WebSocket message"),
        (Raw(b"\x81\x7f\x00\x00\x01\x00\x00\x00\x00\x00"), "invalid WebSocket message"),
        (Send(vec![(OpCode::Text, false, "a"), (OpCode::Text, true, "b")]), "invalid WebSocket message"),
    ] {
        for steps in ["  steps: [ { expect: b } ]", "  steps: [ { wait: 20ms }, { expect: b } ]"] {
            let found = failure_of(None, vec![step.clone()], steps).await;
            assert_eq!(found, (vec![(expected.to_owned(), 1)], (2, 1, 1)), "{steps}");
        }
    }
}

#[actix::test]
async fn a_connection_that_ends_during_a_wait_fails_at_once() {
    let backlog = Send(vec![(OpCode::Text, true, "news"); 2 * akrida_http::limits::WEBSOCKET_MESSAGES_KEPT_MAX]);
    for (script, expected) in [
        (vec![Close(CloseCode::Normal)], "WebSocket closed by the server (code 1000)"),
        (vec![Hang], "WebSocket closed by the server"),
        (vec![backlog, Close(CloseCode::Error)], "WebSocket closed by the server (code 1011)"),
    ] {
        for steps in ["[ wait: 1h ]", "[ { repeat: 2, steps: [ wait: 1h, send: a ] } ]"] {
            let found = failure_of(None, script.clone(), &format!("  steps: {steps}")).await;
            assert_eq!(found, (vec![(expected.to_owned(), 1)], (2, 1, 1)), "{steps}");
        }
    }
}

#[actix::test]
async fn a_server_that_leaves_without_a_word_has_closed_the_websocket_over_tls_as_well() {
    let (address, _) = serve(None, vec![say("a"), Hang], true).await;
    let measured = converse("- websocket: /x\n  steps: [ { expect: b } ]", &format!("https://{address}")).await;
    assert_eq!(failures(&measured), [("WebSocket closed by the server".to_owned(), 1)]);
}

#[actix::test]
async fn what_is_not_found_in_a_message_ends_the_task() {
    let (address, seen) = serve(None, vec![say("{}")], false).await;
    let scenario = "\
host: HOST
users:
  User:
    order: sequential
    tasks:
      first:
        - { websocket: /x, steps: [ { expect: '', extract: { id: $.id } } ] }
        - websocket: /never
      last: [ stop_user ]";
    let measured = crate::support::run(scenario, &format!("http://{address}")).await;
    assert_eq!(failures(&measured), [("cannot extract id: $.id found nothing".to_owned(), 1)]);
    assert_eq!((counts(&measured), seen.borrow().len()), ((2, 1, 1), 2));
}

#[actix::test]
async fn a_user_that_is_stopped_sends_a_close_frame() {
    for (step, scheme) in [("wait: 1h", "http"), ("wait: 1h", "https"), ("expect: never", "http")] {
        let (address, seen) = serve(None, Vec::new(), scheme == "https").await;
        let tls = build(&TlsOptions { insecure: true, ..TlsOptions::default() }).unwrap();
        let http = HttpOptions { tls: Some(tls), ..HttpOptions::default() };
        let scenario = once(&format!("- {{ websocket: /x, steps: [ send: a, {step} ] }}"));
        let users = Users::with(&scenario, &format!("{scheme}://{address}"), http, functions::register);
        let user = users.start();
        crate::support::until(|| seen.borrow().len() == 2).await;
        user.do_send(Stop(StopMode::Now));
        assert_eq!(failures(&users.end().await), []);
        crate::support::until(|| seen.borrow().len() == 3).await;
        assert_eq!(seen.borrow()[1..], ["a", "close"], "{step} over {scheme}");
    }
}

#[actix::test]
async fn pings_are_sent_while_a_user_waits_and_need_an_answer() {
    let (address, seen) = serve(None, vec![Read, Read, say("a")], false).await;
    let steps = "- { websocket: /x, ping_interval: 5ms, steps: [ expect: a ] }";
    assert_eq!(counts(&converse(steps, &format!("http://{address}")).await), (2, 0, 1));
    assert_eq!(seen.borrow()[1..3], ["ping", "ping"]);
    let (found, _) = failure_of(None, Vec::new(), "  ping_interval: 50ms\n  timeout: 1s\n  steps: [ wait: 1h ]").await;
    assert_eq!(found, [("no pong within 1s".to_owned(), 1)]);
}

#[actix::test]
async fn outstanding_replies_are_measured_from_their_messages() {
    for (keys, delay) in [
        ("steps: [ send: a, send: b, expect: a, expect: b ]", Step::Pause),
        ("pipelined: true, steps: [ send: a, send: b, wait: 50ms, send: c, expect: a, expect: b ]", Read),
    ] {
        let (address, _) = serve(None, vec![Read, Read, delay, say("a"), say("b")], false).await;
        let measured = converse(&format!("- {{ websocket: /x, {keys} }}"), &format!("http://{address}")).await;
        let replies = measured.endpoints.get(&EndpointKey::request("WS", "/x")).unwrap();
        assert_eq!(counts(&measured), (3, 0, 1), "{keys}");
        assert!(replies.ok_latency.min_us() >= Some(50_000), "{keys}: {replies:?}");
    }
}
