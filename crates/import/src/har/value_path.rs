//! Finds where a value stands in the body of a response, as `extract` says it.

use serde_json::{Value, json};

/// A longer text in front of a value is not what says which one it is.
const BEFORE_BYTES_MAX: usize = 200;

/// The place of a word, if it can be told from all others.
pub(super) fn of(word: &str, body: &str) -> Option<Value> {
    let in_json = serde_json::from_str::<Value>(body).ok().and_then(|body| path(&body, word));
    let by_pattern = || pattern(word, body).map(|pattern| json!({ "regex": pattern }));
    in_json.map(|path| Value::from(format!("${path}"))).or_else(by_pattern)
}

/// The JSONPath of a text, without its `$`.
fn path(value: &Value, word: &str) -> Option<String> {
    match value {
        Value::String(text) => (text == word).then(String::new),
        Value::Array(items) => {
            items.iter().enumerate().find_map(|(at, item)| path(item, word).map(|rest| format!("[{at}]{rest}")))
        }
        Value::Object(entries) => {
            entries.iter().find_map(|(key, item)| path(item, word).map(|rest| format!("{}{rest}", member(key))))
        }
        _ => None,
    }
}

fn member(key: &str) -> String {
    let is_plain = key.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_')
        && key.chars().all(|character| character.is_ascii_alphanumeric() || character == '_');
    if is_plain { format!(".{key}") } else { format!("[{}]", Value::from(key)) }
}

/// A pattern whose group is the word, by what stands in front of it.
fn pattern(word: &str, body: &str) -> Option<String> {
    let at = body.find(word)?;
    let before = &body[begin_of_name(&body[..at])..at];
    let is_first = !before.is_empty() && body.find(before) == Some(at - before.len());
    let is_end = |character: char| character.is_whitespace() || "\"'<>&".contains(character);
    let is_whole = body[at..].split(is_end).next() == Some(word);
    (is_first && is_whole && before.len() <= BEFORE_BYTES_MAX).then(|| format!("{}([^\"'<>&\\s]+)", escaped(before)))
}

/// Where the text begins that says what the next value is: its tag, or the name in front of it in a script.
fn begin_of_name(before: &str) -> usize {
    let behind = |found: Option<usize>| found.map_or(0, |at| at + 1);
    let tag = before.rfind('<');
    if tag > before.rfind('>') {
        return behind(tag);
    }
    let name = before.trim_end_matches(['"', '\'', ':', '=', ' ']);
    behind(name.rfind(['"', '\'', '>', '{', ',', ';', '(', ' ', '\t', '\r', '\n']))
}

fn escaped(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        if r"\.+*?()|[]{}^$".contains(character) {
            escaped.push('\\');
        }
        escaped.push(character);
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    const WORD: &str = "a81b2c3d4e5f60718293";

    #[test]
    fn a_value_is_found_by_its_path_its_tag_or_its_name() {
        let by_pattern = |pattern: &str| json!({ "regex": format!("{pattern}([^\"'<>&\\s]+)") });
        for (body, place) in [
            (r#"{"a": [{"b-c": 1, "id": "WORD"}]}"#, json!("$.a[0].id")),
            (r#"{"b-c": "WORD"}"#, json!(r#"$["b-c"]"#)),
            ("<i>a</i><input name=\"csrf\" value=\"WORD\">", by_pattern("input name=\"csrf\" value=\"")),
            ("<script>var app = {id: 7, \"token\": \"WORD\"}</script>", by_pattern("token\": \"")),
            ("token=WORD&a=1", by_pattern("token=")),
            ("<a href=/x?a=WORD>", by_pattern(r"a href=/x\?a=")),
        ] {
            assert_eq!(of(WORD, &body.replace("WORD", WORD)), Some(place), "{body}");
        }
    }

    #[test]
    fn a_value_that_others_cannot_be_told_from_is_not_found() {
        for body in ["", "WORD", "<input value=\"a\"><input value=\"WORD\">", "id=WORD%20"] {
            assert_eq!(of(WORD, &body.replace("WORD", WORD)), None, "{body}");
        }
    }
}
