//! Takes the reason of a failure out of its body: the alerts of a page, or the error fields of JSON.
//!
//! The body is masked before, while markup and keys still name its secrets, and the excerpt after.

use akrida_markup::Markup;
use akrida_scenario::charset;
use serde_json::Value;

use crate::exchange::cut;
use crate::limits::{EXCERPT_BYTES_MAX, UNMASKED_BYTES_MAX};
use crate::mask::mask_fields;

/// Parts of the keys that explain an error. Those of an earlier list come first.
const ERROR_KEYS: [&[&str]; 2] =
    [&["message", "msg", "detail", "reason", "description"], &["error", "fault", "violation", "title", "code"]];

/// Parts of the keys whose values are long, and come last.
const TRACE_KEYS: [&str; 2] = ["trace", "stack"];

/// Lines without control characters; empty if the body is binary. `mask` hides the values that are known as secret.
#[must_use]
pub fn extract(body: &[u8], is_truncated: bool, content_type: Option<&str>, mask: &dyn Fn(&str) -> String) -> String {
    let Some(text) = charset::decode_if_text(body, content_type) else { return String::new() };
    // The ellipsis marks the start of a secret that the cut has split.
    let text = [text.trim_start_matches('\u{feff}').trim(), if is_truncated { "…" } else { "" }].concat();
    let lines = read_json(&text).or_else(|| read_markup(&text, is_truncated, content_type, mask));
    let masked = mask(&mask_fields(&cut(&lines.unwrap_or(text), UNMASKED_BYTES_MAX), &mut Vec::new()));
    let lines = masked.lines().map(|line| line.replace(char::is_control, " ").trim().to_owned());
    cut(&Vec::from_iter(lines.filter(|line| !line.is_empty())).join("\n"), EXCERPT_BYTES_MAX)
}

fn read_markup(
    text: &str,
    is_truncated: bool,
    content_type: Option<&str>,
    mask: &dyn Fn(&str) -> String,
) -> Option<String> {
    let has_markup_type = |name: &str| name.contains("html") || name.starts_with("multipart/related");
    if !text.starts_with('<') && !content_type.is_some_and(|name| has_markup_type(&name.to_ascii_lowercase())) {
        return None;
    }
    // In pieces, so that a bracket in a script cannot swallow the end of its element.
    let masked = text.split("</").map(|piece| mask_fields(piece, &mut Vec::new()));
    let markup = Markup::parse(&Vec::from_iter(masked).join("</"), content_type, is_truncated).ok()?;
    let lines = markup.list_lines(UNMASKED_BYTES_MAX, mask);
    // XML may have all of its content in attributes.
    (markup.is_html() || !lines.is_empty()).then(|| lines.join("\n"))
}

/// The same JSON, with the fields of its error first.
fn read_json(text: &str) -> Option<String> {
    let value: Value = Some(text).filter(|text| text.starts_with(['{', '['])).and_then(|it| it.parse().ok())?;
    let mut json = String::new();
    write_json(&value, &mut json);
    Some(json)
}

fn write_json(value: &Value, json: &mut String) {
    let (brackets, mut items): (_, Vec<_>) = match value {
        Value::Object(fields) => (['{', '}'], fields.iter().map(|(key, value)| (Some(key), value)).collect()),
        Value::Array(items) => (['[', ']'], items.iter().map(|value| (None, value)).collect()),
        scalar => return json.push_str(&scalar.to_string()),
    };
    if value.is_object() {
        items.sort_by_cached_key(|(key, value)| rank_field(key.map_or("", |key| key), value));
    }
    json.push(brackets[0]);
    for (at, (key, value)) in items.into_iter().enumerate() {
        if json.len() > UNMASKED_BYTES_MAX {
            return;
        }
        json.push_str(if at > 0 { ", " } else { "" });
        json.extend(key.map(|key| format!("{}: ", Value::from(&**key))));
        write_json(value, json);
    }
    json.push(brackets[1]);
}

/// Lower ranks come first: error fields, then short values, other lists and objects, and traces.
fn rank_field(key: &str, value: &Value) -> usize {
    let key = key.to_ascii_lowercase();
    let has_any = |words: &[&str]| words.iter().any(|word| key.replace("default", "").contains(word));
    match ERROR_KEYS.into_iter().position(has_any) {
        _ if has_any(&TRACE_KEYS) && !key.ends_with("id") => ERROR_KEYS.len() + 2,
        Some(rank) if !value.is_null() => rank,
        _ => ERROR_KEYS.len() + usize::from(value.is_object() || value.is_array()),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn read(body: impl AsRef<[u8]>, content_type: &str) -> String {
        extract(body.as_ref(), false, Some(content_type), &|text| text.replace("s3cr&t", "***"))
    }

    #[test]
    fn the_error_fields_of_json_come_first_however_late_they_are() {
        let items = Vec::from_iter((0..5_000).map(|id| id.to_string())).join(",");
        let body = format!(r#"{{"data":[{items}],"stack":"at f","errors":[{{"path":["a"],"message":"k\u00e4se"}}]}}"#);
        let excerpt = read(body, "application/json");
        assert!(excerpt.starts_with(r#"{"errors": [{"message": "käse", "path": ["a"]}], "data": [0, 1"#), "{excerpt}");
        assert!(excerpt.ends_with('…') && excerpt.len() <= EXCERPT_BYTES_MAX + 3);
        assert_eq!(read(r#"{"slug":["is taken"]}"#, "text/plain"), r#"{"slug": ["is taken"]}"#);
    }

    #[test]
    fn secrets_are_masked_whether_markup_text_or_the_run_names_them() {
        for (body, content_type, excerpt) in [
            ("<r xmlns:w='w'><w:Password>abc</w:Password><n>7</n></r>", "text/xml", "***\n7"),
            ("<p>bad s3cr&amp;t<table><tr><th>Token<td>aB3dE9", "text/html", "bad ***\nToken: ***"),
            ("<p>token=<b>aB3dE9</b>", "text/html", "token=***"),
            (r#"{"pin":1234,"error":"bad s3cr\u0026t"}"#, "application/json", r#"{"error": "bad ***", "pin": ***}"#),
            ("<script>f({token: {</script><p class=error>No stock", "text/html", "No stock"),
        ] {
            assert_eq!(read(body, content_type), excerpt);
        }
    }

    #[test]
    fn a_body_is_read_in_its_charset_and_cannot_steer_a_terminal() {
        assert_eq!(read(b"<meta charset=latin1><p>Gr\xfc\xdfe", "text/html"), "Grüße");
        assert_eq!(read("down\x1b[2J\r\n\r\n now", "text/plain"), "down [2J\nnow");
        assert_eq!(read(b"\x89PNG\r\n\x1a\n\0", "image/png"), "");
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn no_body_causes_a_panic(body in r#"(<p class=error>|</|<th>|<title>|<pw>|[é{}\[\]":, 1<>]){0,40}"#) {
            prop_assert!(read(&body, "text/html").len() <= EXCERPT_BYTES_MAX + 3);
        }
    }
}
