//! Streamed responses: server-sent events, NDJSON, and chat completions in the form of OpenAI's API.

use std::convert::Infallible;
use std::time::Duration;

use actix_rt::time::{Instant, sleep_until};
use actix_web::{HttpResponse, web};
use bytes::Bytes;
use futures_util::{Stream, StreamExt as _, stream};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::basics::bad_request;
use crate::limits::{DELAY_MAX, TOKENS_MAX};

const EVENT_STREAM: &str = "text/event-stream";

/// Tokens of a completion whose request sets no limit.
const TOKENS: u64 = 16;

/// When the events of a stream are sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EventTiming {
    /// From the head of the response to the first event.
    pub first: Duration,
    /// From one event to the next.
    pub gap: Duration,
}

impl Default for EventTiming {
    fn default() -> Self {
        Self { first: Duration::from_millis(200), gap: Duration::from_millis(20) }
    }
}

impl EventTiming {
    /// The numbers from 1 to `count`, each at its time. A late one does not delay the following.
    fn ticks(self, count: u64) -> impl Stream<Item = u64> {
        stream::unfold((1, Instant::now() + self.first), move |(number, due)| async move {
            if number > count {
                return None;
            }
            sleep_until(due).await;
            Some((number, (number + 1, due + self.gap)))
        })
    }
}

#[derive(Deserialize)]
pub(super) struct Parameters {
    events: Option<u64>,
    first_ms: Option<u64>,
    gap_ms: Option<u64>,
}

/// `/sse`: events of the type `tick`.
pub(super) async fn sse(query: web::Query<Parameters>, timing: web::Data<EventTiming>) -> HttpResponse {
    numbered(&query, *timing.get_ref(), EVENT_STREAM, |number| {
        format!("event: tick\nid: {number}\ndata: {{\"n\":{number}}}\n\n")
    })
}

/// `/ndjson`
pub(super) async fn ndjson(query: web::Query<Parameters>, timing: web::Data<EventTiming>) -> HttpResponse {
    numbered(&query, *timing.get_ref(), "application/x-ndjson", |number| format!("{{\"n\":{number}}}\n"))
}

/// Without `events` the stream has no end.
fn numbered(query: &Parameters, usual: EventTiming, content_type: &str, event: fn(u64) -> String) -> HttpResponse {
    let first = query.first_ms.map_or(usual.first, Duration::from_millis);
    let gap = query.gap_ms.map_or(usual.gap, Duration::from_millis);
    if first.max(gap) > DELAY_MAX {
        return bad_request(&format!("first_ms and gap_ms are at most {}", DELAY_MAX.as_millis()));
    }
    respond(content_type, EventTiming { first, gap }.ticks(query.events.unwrap_or(u64::MAX)).map(event))
}

fn respond(content_type: &str, texts: impl Stream<Item = String> + 'static) -> HttpResponse {
    HttpResponse::Ok().content_type(content_type).streaming(texts.map(|text| Ok::<_, Infallible>(Bytes::from(text))))
}

#[derive(Deserialize)]
pub(super) struct ChatRequest {
    model: String,
    messages: Vec<Value>,
    stream: Option<bool>,
    #[serde(default)]
    stream_options: Value,
    max_tokens: Option<u64>,
    max_completion_tokens: Option<u64>,
}

/// `POST /v1/chat/completions`: as many tokens as the request allows. A stream has a chunk with the role at once, one for
/// each token, one with the reason for its end, the usage if that is asked for, and `[DONE]`.
pub(super) async fn chat(request: web::Json<ChatRequest>, timing: web::Data<EventTiming>) -> HttpResponse {
    let tokens = request.max_completion_tokens.or(request.max_tokens).unwrap_or(TOKENS);
    if !(1..=TOKENS_MAX).contains(&tokens) {
        return bad_request(&format!("max_tokens is from 1 to {TOKENS_MAX}"));
    }
    let prompt_tokens: u64 = request.messages.iter().map(|message| words(&message["content"])).sum();
    let usage =
        json!({"prompt_tokens": prompt_tokens, "completion_tokens": tokens, "total_tokens": prompt_tokens + tokens});
    let created = std::time::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
    let mut answer =
        json!({"id": format!("chatcmpl-{:016x}", fastrand::u64(..)), "created": created, "model": request.model});
    let words = timing.ticks(tokens).map(|number| format!("word{number} "));
    if request.stream != Some(true) {
        let message = json!({"role": "assistant", "content": words.collect::<String>().await});
        answer["choices"] = json!([{"index": 0, "message": message, "finish_reason": "length"}]);
        (answer["object"], answer["usage"]) = ("chat.completion".into(), usage);
        return HttpResponse::Ok().json(answer);
    }
    answer["object"] = "chat.completion.chunk".into();
    let chunk = move |choices: Value, usage: Value| {
        let mut chunk = answer.clone();
        (chunk["choices"], chunk["usage"]) = (choices, usage);
        format!("data: {chunk}\n\n")
    };
    let choice = |delta: Value, reason: Option<&str>| json!([{"index": 0, "delta": delta, "finish_reason": reason}]);
    let role = chunk(choice(json!({"role": "assistant", "content": ""}), None), Value::Null);
    let mut end = chunk(choice(json!({}), Some("length")), Value::Null);
    if request.stream_options["include_usage"] == true {
        end += &chunk(json!([]), usage);
    }
    let words = words.map(move |word| chunk(choice(json!({"content": word}), None), Value::Null));
    respond(EVENT_STREAM, stream::iter([role]).chain(words).chain(stream::iter([end + "data: [DONE]\n\n"])))
}

/// The words in the content of a message, which stand for its tokens.
fn words(content: &Value) -> u64 {
    match content {
        Value::String(text) => text.split_whitespace().count() as u64,
        Value::Array(parts) => parts.iter().map(|part| words(&part["text"])).sum(),
        _ => 0,
    }
}
