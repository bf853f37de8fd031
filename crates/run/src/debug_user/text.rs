//! Formats events as lines of text.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::sync::Arc;
use std::time::Duration;

use akrida_http::observe::{Event, Sent, Took};
use akrida_http::response::Response;
use akrida_samples::mask::{Masker, mask_header};
use akrida_scenario::body::ParsedBody;
use akrida_scenario::response::ResponseView;
use akrida_template::value::json;
use akrida_text::numbers::ms;
use minijinja::Value;

/// Default number of body bytes that are shown.
const BODY_SHOWN_BYTES: usize = 16 * 1024;

/// Characters of a variable's value that are shown.
const VALUE_SHOWN_CHARS_MAX: usize = 1_000;

/// What is shown of a request and its response.
#[derive(Clone, Copy, Debug)]
pub(super) struct DisplayOptions {
    /// Whether values of `Authorization`, `Cookie` and the like are.
    pub(super) secrets: bool,
    /// Bytes of each body.
    pub(super) body_bytes: usize,
    /// Whether bodies and extracted values are.
    pub(super) content: bool,
}

impl Default for DisplayOptions {
    fn default() -> Self {
        Self { secrets: false, body_bytes: BODY_SHOWN_BYTES, content: true }
    }
}

/// The lines of an event that needs no memory of the ones before.
pub(super) fn format_event(event: &Event<'_>, shown: DisplayOptions) -> String {
    escape_controls(&format_unescaped(event, shown))
}

/// A server's text could otherwise steer the terminal.
pub(super) fn escape_controls(text: &str) -> String {
    let is_escaped = |next: char| next.is_control() && !matches!(next, '\n' | '\t');
    text.chars().map(|next| if is_escaped(next) { next.escape_default().collect() } else { next.to_string() }).collect()
}

fn format_unescaped(event: &Event<'_>, shown: DisplayOptions) -> String {
    match event {
        Event::Begins(name) => format!("\n== {name}\n"),
        Event::Sends(sent) => request(sent, shown),
        Event::Receives(reply, took) => reply_with_times(reply, *took, shown),
        Event::Fails(error, took) => format!("< no response: {error}\n{}", times(*took)),
        Event::Checks { check, failure: None } => format!("  ok      {check}\n"),
        Event::Checks { check, failure: Some(failure) } => format!("  FAILED  {check}: {failure}\n"),
        Event::Extracts { variable, value: Ok(_) } if !shown.content => format!("  extract {variable}\n"),
        Event::Extracts { variable, value: Ok(value) } => {
            format!("  extract {variable} = {}\n", cut(&json::to_string(value)))
        }
        Event::Extracts { value: Err(reason), .. } => format!("  FAILED  {reason}\n"),
        Event::Samples { latency, failure: None } => format!("  passed in {}\n", milliseconds(*latency)),
        Event::Samples { latency, failure: Some(failure) } => {
            format!("  FAILED in {}: {failure}\n", milliseconds(*latency))
        }
        Event::CallEnds(status, fields, took) => {
            let field =
                |(name, value): &(String, String)| format!("< {name}: {}\n", masked(name, value, shown.secrets));
            format!("< {status}\n{}{}", fields.iter().map(field).collect::<String>(), times(*took))
        }
        Event::SendsMessage(content) => format!("\n> message\n{}", body(content, false, '>', shown)),
        Event::ReceivesMessage(content) => format!("< message\n{}", body(content, false, '<', shown)),
        Event::ReceivesEvent(event) => {
            format!("< event {}\n{}", event.name(), body(event.data().as_bytes(), false, '<', shown))
        }
        Event::SkipsEvent => "  skipped by the filter\n".to_owned(),
        Event::Records { metric, value } => format!("  record  {metric} = {value}\n"),
        Event::Waits(pause) => format!("  wait    {pause:?}\n"),
        Event::Logs(text) => format!("  log     {text}\n"),
        Event::Raises(message) => format!("  FAILED  {message}\n"),
        Event::Limited(fault) => format!("  FAILED  this machine is at its limit: {fault}\n"),
        Event::StopsUser => "  stop_user\n".to_owned(),
        Event::Variables(_) | Event::Secrets(_) => String::new(),
    }
}

fn masked(name: &str, value: &str, shows_secrets: bool) -> String {
    if shows_secrets { value.to_owned() } else { mask_header(name, value) }
}

/// The variables that changed since they were last shown; as JSON, so that the string `7` differs from the number 7.
pub(super) fn changes(shown: &mut BTreeMap<String, String>, variables: &[(Arc<str>, Value)]) -> String {
    let mut lines = String::new();
    for (name, value) in variables {
        let value = cut(&json::to_string(value));
        if shown.get(&**name) != Some(&value) {
            let _ = writeln!(lines, "  set     {name} = {value}");
            shown.insert(name.to_string(), value);
        }
    }
    shown.retain(|name, _| {
        let is_set = variables.iter().any(|(known, _)| **known == **name);
        if !is_set {
            let _ = writeln!(lines, "  unset   {name}");
        }
        is_set
    });
    lines
}

fn request(sent: &Sent<'_>, shown: DisplayOptions) -> String {
    let mut lines = format!("\n> {}\n", sent.url);
    for line in sent.head.trim_end().lines() {
        match line.split_once(": ") {
            Some((name, value)) => {
                let _ = writeln!(lines, "> {name}: {}", masked(name, value, shown.secrets));
            }
            None => {
                let _ = writeln!(lines, "> {line}");
            }
        }
    }
    if let Some(content) = sent.body {
        lines.push_str(&body(content, false, '>', shown));
    }
    lines
}

fn reply_with_times(reply: &Response, took: Took, shown: DisplayOptions) -> String {
    let view = ResponseView {
        status: reply.status,
        headers: &reply.headers,
        body: &reply.body,
        body_cut: reply.body_cut,
        elapsed: took.total,
        url: None,
    };
    response(&view, reply.headers.all(), shown) + &times(took)
}

pub(super) fn response(
    view: &ResponseView<'_>,
    headers: impl IntoIterator<Item = (impl AsRef<str>, impl AsRef<str>)>,
    shown: DisplayOptions,
) -> String {
    let mut lines = format!("< {}\n", view.status);
    for (name, value) in headers {
        let (name, value) = (name.as_ref(), value.as_ref());
        let _ = writeln!(lines, "< {name}: {}", masked(name, value, shown.secrets));
    }
    // As checks see it, whatever its charset.
    lines + &body(ParsedBody::new(view).text_bytes(), view.body_cut, '<', shown)
}

/// A body with a mark before each line, cut where it is long, and its size alone where it is no text.
fn body(content: &[u8], longer: bool, mark: char, shown: DisplayOptions) -> String {
    if content.is_empty() {
        return String::new();
    }
    if !shown.content {
        return format!("{mark}\n{mark} ({} bytes; samples are turned off)\n", content.len());
    }
    let (text, is_text) = match std::str::from_utf8(content) {
        Ok(text) => (text, true),
        Err(_) => (form_before_file(content), false),
    };
    let end = text.floor_char_boundary(shown.body_bytes);
    let mut lines = format!("{mark}\n");
    // The ellipsis marks the start of a secret that the cut has split.
    let start = [&text[..end], if end < text.len() { "…" } else { "" }].concat();
    let start = if shown.secrets { start } else { Masker::default().mask_text(&start) };
    for line in start.lines() {
        let _ = writeln!(lines, "{mark} {line}");
    }
    if !is_text {
        let _ = writeln!(lines, "{mark} ({} bytes of binary data)", content.len() - end);
    } else if longer || end < text.len() {
        let _ = writeln!(
            lines,
            "{mark} ({end} bytes of {}{} are shown)",
            content.len(),
            if longer { " or more" } else { "" }
        );
    }
    lines
}

/// The parts of a form up to its first binary file, including that file's headers.
fn form_before_file(content: &[u8]) -> &str {
    let text = content.utf8_chunks().next().map_or("", |chunk| chunk.valid());
    let head_end = text.rfind("\r\n\r\n").filter(|_| text.starts_with("--"));
    head_end.map_or("", |end| &text[..end])
}

fn times(took: Took) -> String {
    phases([took.connect, took.tls, took.first_byte, Some(took.total)])
}

/// The line with the times to connect, for TLS, to the first byte and in total; none if none is known.
pub(super) fn phases(times: [Option<Duration>; 4]) -> String {
    let named = ["connect", "tls", "first byte", "total"].into_iter().zip(times);
    let parts: Vec<_> = named.filter_map(|(name, time)| Some(format!("{name} {}", milliseconds(time?)))).collect();
    if parts.is_empty() { String::new() } else { format!("  {}\n", parts.join(", ")) }
}

fn milliseconds(span: Duration) -> String {
    format!("{} ms", ms(span.as_micros() as u64))
}

fn cut(text: &str) -> String {
    match text.char_indices().nth(VALUE_SHOWN_CHARS_MAX) {
        Some((at, _)) => format!("{}… ({} bytes)", &text[..at], text.len()),
        None => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_changed_is_shown() {
        let mut shown = BTreeMap::new();
        let named = |name: &str, value: Value| (Arc::from(name), value);
        let first = [named("a", Value::from(7)), named("b", Value::from("7"))];
        assert_eq!(changes(&mut shown, &first), "  set     a = 7\n  set     b = \"7\"\n");
        assert_eq!(changes(&mut shown, &first), "");
        assert_eq!(changes(&mut shown, &[named("b", Value::from(8))]), "  set     b = 8\n  unset   a\n");
    }

    #[test]
    fn bodies_are_cut_and_what_is_no_text_is_counted() {
        let usual = DisplayOptions::default();
        assert_eq!(body(b"a\nb", false, '<', usual), "<\n< a\n< b\n");
        assert_eq!(body(&[0xff, 0xfe], false, '<', usual), "<\n< (2 bytes of binary data)\n");
        let form = b"--x\r\nA: b\r\n\r\ntext\r\n--x\r\nC: d\r\n\r\nP\0\xff\r\n--x--\r\n";
        let lines = "> --x\n> A: b\n> \n> text\n> --x\n> C: d\n> (16 bytes of binary data)\n";
        assert_eq!(body(form, false, '>', usual), format!(">\n{lines}"), "what is said of a file is text");
        let long = "ä".repeat(BODY_SHOWN_BYTES);
        let lines = body(long.as_bytes(), false, '>', usual);
        assert!(lines.ends_with(&format!("> ({BODY_SHOWN_BYTES} bytes of {} are shown)\n", long.len())), "{lines}");
        let all = DisplayOptions { body_bytes: long.len(), ..usual };
        assert_eq!(body(long.as_bytes(), false, '>', all), format!(">\n> {long}\n"));
    }
}
