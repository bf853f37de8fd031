//! Streamed responses over HTTP/1.1, read by steps and by users in Rust.

use std::time::Duration;

use akrida_model::http::StreamFormat;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::metrics::builtin::{HTTP_EXCHANGES, INTERRUPTED};
use akrida_users::lifecycle::actor::Stop;
use akrida_users::native::description::UserDescription;
use akrida_users::native::error::{TaskError, TaskResult};
use akrida_users::native::{User, UserContext};
use akrida_users::shared::user_spec::StopMode;

use crate::support::{Reply, Served, Users, counts, failures, header, once, response, run, run_steps, until};

const CHUNKED: &str = "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\nx-id: 7\r\n\r\n";

const CHAT: &str = "data: {\"role\":\"a\",\"end\":null}\n\n: ping\n\ndata: {\"text\":\"x\"}\n\ndata: {\"text\":\"y\",\"end\":\"stop\"}\n\n\
                    event: usage\ndata: {\"tokens\":2,\"end\":null}\n\ndata: [DONE]\n\n";

/// `data: a`, an empty line, `data: b` and another, in a stored block of gzip that has no end.
const GZIPPED: &[u8] = b"\x1f\x8b\x08\0\0\0\0\0\0\xff\0\x12\0\xed\xffdata: a\n\ndata: b\n\n";

fn chunks(body: &str) -> Vec<u8> {
    let chunk = |piece: &[u8]| [format!("{:x}\r\n", piece.len()).as_bytes(), piece, b"\r\n"].concat();
    CHUNKED.bytes().chain(body.as_bytes().chunks(7).flat_map(chunk)).collect()
}

async fn server() -> Served {
    Served::with(|request, _| match request.split([' ', '?']).nth(1).unwrap() {
        "/chat" => Reply::Send([&chunks(CHAT)[..], b"0\r\n\r\n"].concat()),
        "/moved" => response("307 Moved", "location: /chat\r\nset-cookie: s=1\r\n", ""),
        "/private" if header(request, "cookie").is_none() => response("401 No", "", ""),
        "/private" => response("200 OK", "", CHAT),
        "/lines" => Reply::SendAndClose(b"HTTP/1.1 200 OK\r\n\r\n{\"n\":1}\n{\"n\":2}".to_vec()),
        "/gzip" => Reply::Send([&b"HTTP/1.1 200 OK\r\ncontent-encoding: gzip\r\n\r\n"[..], GZIPPED].concat()),
        "/cut-gzip" => {
            Reply::SendAndClose([&b"HTTP/1.1 200 OK\r\ncontent-encoding: gzip\r\n\r\n"[..], GZIPPED].concat())
        }
        "/cut-event" => response("200 OK", "", "data: a\n\ndata: {\"te"),
        "/cut-comment" => response("200 OK", "", "data: a\n\n: bye"),
        "/open" => Reply::Send(chunks("data: a\n\n")),
        "/broken" => Reply::SendAndClose(chunks("data: a\n\n")),
        "/mute" => Reply::Send(CHUNKED.into()),
        "/long" => response("200 OK", "", &"x".repeat(9 << 20)),
        "/error" => response("500 Oops", "", "data: a\n\n"),
        _ => response("200 OK", "", "hello"),
    })
    .await
}

/// The numbers of first events and of gaps.
fn events(measured: &Measurements, name: &str) -> [u64; 2] {
    ["first_event", "event_gap"]
        .map(|metric| measured.metrics.0.get(&*format!("{metric} {name}")).map_or(0, |values| values.count()))
}

#[actix_rt::test]
async fn events_are_filtered_checked_and_searched_on_a_connection_that_is_kept() {
    let served = server().await;
    let steps = r#"- post: /moved
  stream: { format: sse, filter: { json: { $.text: { exists: true } } }, until: { equals: "[DONE]" } }
  check: { header: { x-id: "7" }, json: { $.text: { regex: "[xy]" } } }
  extract:
    id: { header: x-id }
    end: $.end
    tokens: $.tokens
    texts: { json: $.text, all: true }
    other: { json: $.other, default: d }
- get: "/seen/{{ id }}-{{ end }}-{{ tokens }}-{{ texts | join }}-{{ other }}""#;
    let measured = run_steps(steps, &served.url()).await;
    assert_eq!((counts(&measured), failures(&measured)), ((2, 0, 3), vec![]));
    assert_eq!(served.lines(), ["POST /moved", "POST /chat", "GET /seen/7-stop-2-xy-d"]);
    assert_eq!((events(&measured, "/moved"), served.connections()), ([1, 1], 1));
    assert_eq!(header(&served.log()[2], "cookie"), Some("s=1"));
}

#[actix_rt::test]
async fn a_stream_ends_as_its_rules_say_or_fails() {
    let served = server().await;
    for (path, options, expected, failure) in [
        ("/chat", "stream: sse", [1, 4], ""),
        ("/chat", "stream: { format: sse, until: { event: usage } }", [1, 3], ""),
        ("/lines", "stream: ndjson, check: { json: { $.n: { exists: true } } }", [1, 1], ""),
        ("/gzip", "stream: { format: sse, count: 2 }", [1, 1], ""),
        ("/chat", "stream: { format: sse, count: 6 }", [1, 4], "the stream ended before event 6"),
        ("/chat", "stream: { format: sse, until: never }", [1, 4], "the stream ended before the event of `until`"),
        ("/chat", "stream: { format: sse, for: 1m }", [1, 4], "the stream ended before 60s were over"),
        ("/chat", "stream: { format: sse, filter: never }", [0, 0], "no event passed the filter"),
        ("/chat", "stream: sse, check: { body: role }", [1, 1], "event: body does not contain \"role\""),
        ("/chat", "stream: sse, check: { status: 201 }", [0, 0], "status was 200, expected 201"),
        ("/chat", "stream: sse, extract: { a: $.a }", [1, 4], "cannot extract a: no event has it"),
        ("/chat", "stream: ndjson", [0, 0], "a line of the stream is not valid JSON"),
        ("/plain", "stream: sse", [0, 0], "the stream had no event"),
        ("/mute", "stream: { format: sse, for: 300ms }", [0, 0], "the stream had no event"),
        ("/mute", "stream: sse, timeout: 300ms", [0, 0], "timed out after 300ms"),
        ("/mute", "stream: { format: sse, idle_timeout: 20ms }", [0, 0], "no event for 20ms"),
        ("/broken", "stream: sse", [1, 0], "response ended early"),
        ("/cut-gzip", "stream: sse", [1, 1], "response ended early"),
        ("/cut-gzip", "stream: { format: sse, until: b }", [1, 1], ""),
        ("/cut-event", "stream: sse", [1, 0], "response ended early"),
        ("/cut-comment", "stream: sse", [1, 0], ""),
        ("/chat", "stream: { format: sse, filter: text, fail_on: tokens }", [1, 1], "an event matched `fail_on`"),
        ("/chat", "stream: { format: sse, fail_on: { event: error } }", [1, 4], ""),
        ("/long", "stream: sse", [0, 0], "an event is longer than 8 MiB"),
        ("/error", "stream: sse", [0, 0], "status was 500"),
    ] {
        // The second task ends the user, also where the first ends early.
        let tasks = format!("a: [ {{ get: {path}, {options} }} ], b: [ stop_user ]");
        let measured =
            run(&format!("host: HOST\nusers: {{ A: {{ order: sequential, tasks: {{ {tasks} }} }} }}"), &served.url())
                .await;
        let found: String = failures(&measured).into_iter().map(|(text, _)| text).collect();
        assert_eq!((events(&measured, path), &*found), (expected, failure), "{path} {options}");
        assert_eq!((measured.requests(), measured.count(&HTTP_EXCHANGES)), (1, 1), "{path} {options}");
    }
}

#[actix_rt::test]
async fn a_refused_stream_is_opened_again_after_logging_in() {
    let served = server().await;
    let scenario =
        format!("on_unauthorized: [ {{ get: /moved, redirects: 0 }} ]\n{}", once("- { get: /private, stream: sse }"));
    let measured = run(&scenario, &served.url()).await;
    assert_eq!((counts(&measured), events(&measured, "/private")), ((2, 0, 3), [1, 4]));
}

#[actix_rt::test]
async fn a_stop_interrupts_a_stream_and_on_stop_runs() {
    let served = server().await;
    let users = Users::of(&format!("on_stop: [ /bye ]\n{}", once("- { get: /open, stream: sse }")), &served.url());
    let user = users.start();
    until(|| events(&users.context.recorder.borrow_mut().drain(), "/open") == [1, 0]).await;
    user.do_send(Stop(StopMode::Now));
    let measured = users.end().await;
    assert_eq!((measured.count(&INTERRUPTED), counts(&measured)), (1, (1, 0, 1)));
    assert_eq!(served.lines(), ["GET /open", "GET /bye"]);
}

struct Reader;

impl User for Reader {
    fn describe() -> UserDescription<Self> {
        UserDescription::new("Reader").task("read", 1, Self::read)
    }

    async fn start(_: &mut UserContext) -> TaskResult<Self> {
        Ok(Self)
    }
}

impl Reader {
    async fn read(&mut self, context: &mut UserContext) -> TaskResult {
        let stream = context.http().post("/chat").stream(StreamFormat::Sse).await?;
        let (mut stream, mut names) = (stream.count_if(|event| event.data().contains("text")), Vec::new());
        assert_eq!(stream.response().header("x-id"), Some("7"));
        while let Some(event) = stream.next().await? {
            names.push(event.name().to_owned());
        }
        drop(stream);
        assert_eq!(names, ["message", "message", "message", "usage", "message"]);
        let mut stream = context.http().get("/open").stream(StreamFormat::Sse).await?;
        stream.next().await?;
        stream.context().http().get("/beside").send().await?;
        stream.fail("not what was wanted");
        let stream = context.http().get("/mute").stream(StreamFormat::Sse).await?;
        stream.idle_timeout(Duration::from_millis(5)).next().await.unwrap_err();
        context.http().get("/error").stream(StreamFormat::Sse).await.unwrap_err();
        Err(TaskError::stop_user())
    }
}

#[actix_rt::test]
async fn code_reads_streams() {
    let served = server().await;
    let users = Users::native::<Reader>(&served.url());
    let _user = users.start();
    let measured = users.end().await;
    let texts: Vec<_> = failures(&measured).into_iter().map(|(text, _)| text).collect();
    assert_eq!(texts, ["status was 500", "no event for 5ms", "not what was wanted"]);
    assert_eq!((counts(&measured), events(&measured, "/chat"), measured.exceptions.len()), ((5, 3, 5), [1, 1], 0));
}
