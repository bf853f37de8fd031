//! Locates a value in a response body, in `extract` syntax.

use serde_json::{Value, json};

use super::tokens::{is_random, is_token_char, words};

/// Occurrences of a value that are tried.
const OCCURRENCES_MAX: usize = 8;

/// Maximum length of the prefix that identifies a value; a longer one is unlikely to be its label.
const BEFORE_BYTES_MAX: usize = 200;

/// The location of a word in a body, if it is unambiguous.
pub(super) fn locate(word: &str, body: &str) -> Option<Value> {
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

pub(super) fn member(key: &str) -> String {
    let is_plain = key.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_')
        && key.chars().all(|character| character.is_ascii_alphanumeric() || character == '_');
    if is_plain { format!(".{key}") } else { format!("[{}]", Value::from(key)) }
}

/// A pattern whose group is the word, by what stands in front of it.
pub(super) fn pattern(word: &str, text: &str) -> Option<String> {
    type Class = (&'static str, fn(char) -> bool);
    let classes: [Class; 3] = [
        ("[^\"'<>&\\s]", |one| !one.is_whitespace() && !"\"'<>&".contains(one)),
        ("[A-Za-z0-9_-]", |one| one.is_ascii_alphanumeric() || "_-".contains(one)),
        ("[A-Za-z0-9_.~+/=-]", is_token_char),
    ];
    text.match_indices(word).take(OCCURRENCES_MAX).find_map(|(at, _)| {
        let start = text.floor_char_boundary(at.saturating_sub(BEFORE_BYTES_MAX));
        let before = constant_end(&text[start + begin_of_name(&text[start..at])..at]);
        let is_first = before.contains(char::is_alphabetic) && text.find(before) == Some(at - before.len());
        let is_whole = |(_, contains): &&Class| text[at..].split(|one| !contains(one)).next() == Some(word);
        let (class, _) =
            classes.iter().find(is_whole).filter(|_| is_first && !text[at + word.len()..].starts_with('%'))?;
        Some(format!("{}({class}+)", regex::escape(before)))
    })
}

/// The end of a text that is the same in each response: without a server's name, other parameters and other tokens.
fn constant_end(before: &str) -> &str {
    let parameter = before.rfind(['?', '&']).filter(|_| before.ends_with('='));
    let path = before.rfind("://").and_then(|scheme| Some(scheme + 3 + before[scheme + 3..].find('/')?));
    let token = words(before).filter(|word| is_random(word) && !word.contains('/'));
    let token = token.filter_map(|word| Some(before.rfind(word)? + word.len())).max();
    &before[[parameter, path, token].into_iter().flatten().max().unwrap_or(0)..]
}

/// The start of the text that identifies the next value: its tag, or the name before it in a script.
fn begin_of_name(before: &str) -> usize {
    let behind = |found: Option<usize>| found.map_or(0, |at| at + 1);
    let tag = before.rfind('<');
    if tag > before.rfind('>') {
        return behind(tag);
    }
    let name = before.trim_end_matches(['"', '\'', ':', '=', ' ']);
    behind(name.rfind(['"', '\'', '>', '{', ',', ';', '(', ' ', '\t', '\r', '\n']))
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
            ("<a href=/x?a=WORD>", by_pattern(r"\?a=")),
            ("https://a.test/in?code=0a1b2c3d4e5f6a7b8c&state=WORD", by_pattern(r"\&state=")),
            ("https://a.test:8443/customers/orders/WORD/pay", json!({ "regex": "/customers/orders/([A-Za-z0-9_-]+)" })),
        ] {
            assert_eq!(locate(WORD, &body.replace("WORD", WORD)), Some(place), "{body}");
        }
    }

    #[test]
    fn a_value_that_others_cannot_be_told_from_is_not_found() {
        for body in ["", "WORD", "<input value=\"a\"><input value=\"WORD\">", "id=WORD%20"] {
            assert_eq!(locate(WORD, &body.replace("WORD", WORD)), None, "{body}");
        }
    }
}
