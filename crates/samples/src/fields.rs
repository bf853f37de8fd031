//! Finds the values of secret fields in text: in URLs, forms, JSON, XML and multipart bodies.
//!
//! It scans and does not parse, because bodies are truncated, mislabelled, or nested in one another.

use std::ops::Range;

use akrida_text::secret_names::is_secret_name;

/// Where a text has credentials, in order and without overlaps.
pub(crate) fn find_secrets(text: &str) -> Vec<Range<usize>> {
    let (mut found, mut at) = (Vec::new(), 0);
    while let Some(start) = text[at..].find(is_name_char).map(|offset| at + offset) {
        let end = end_of(text, start, |character| !is_name_char(character));
        let secret = user_info(text, end).or_else(|| secret_value(text, start..end)).filter(|range| !range.is_empty());
        at = secret.as_ref().map_or(end, |range| range.end);
        found.extend(secret);
    }
    found
}

fn is_name_char(character: char) -> bool {
    character.is_ascii_alphanumeric() || matches!(character, '_' | '-' | '.' | '[' | ']' | '%')
}

/// The position of the first such character from `start` on, or the end of the text.
fn end_of(text: &str, start: usize, is_end: impl Fn(char) -> bool) -> usize {
    text[start..].find(is_end).map_or(text.len(), |offset| start + offset)
}

/// The same for a marker.
fn position_of(text: &str, start: usize, marker: &str) -> usize {
    text[start..].find(marker).map_or(text.len(), |offset| start + offset)
}

/// `user:password` in a URL whose scheme ends here.
fn user_info(text: &str, scheme_end: usize) -> Option<Range<usize>> {
    let start = scheme_end + ["://", r":\/\/"].iter().find(|slashes| text[scheme_end..].starts_with(*slashes))?.len();
    let end = end_of(text, start, |character| character.is_whitespace() || "/?#\"<>".contains(character));
    text[start..end].rfind('@').map(|at| start..start + at)
}

/// The value of the field with this name, if it is a secret one.
fn secret_value(text: &str, name: Range<usize>) -> Option<Range<usize>> {
    let (before, after) = (&text[..name.start], &text[name.end..]);
    let is_in_query = before.ends_with(['?', '&']);
    // In JSON within JSON, the escape of a line break or of `&` sticks to the name.
    let word =
        if before.ends_with('\\') { text[name.clone()].trim_start_matches("u0026") } else { &text[name.clone()] };
    let is_secret = || is_secret_name(word) || (is_in_query && is_secret_parameter(word, after));
    if is_element(before) && after.starts_with(['>', ' ']) {
        return is_secret().then(|| element_content(text, name.end)).flatten();
    }
    if before.ends_with("name=\"") && after.starts_with('"') {
        return is_secret().then(|| named_content(text, name.end + 1)).flatten();
    }
    if before.ends_with(" name=") || before.ends_with(" name='") {
        return is_secret().then(|| input_value(text, name.end)).flatten();
    }
    let rest = after.trim_start_matches(['\\', '"', '\'']);
    let rest = &rest[find_escaped_quote(rest).map_or(0, str::len)..];
    let is_quoted = rest.len() < after.len();
    let rest = if is_quoted { rest.trim_start() } else { rest.trim_start_matches(' ') };
    let separator = rest.chars().next().filter(|separator| matches!(separator, ':' | '=') && is_secret())?;
    // `token://` begins a URL, and `<auth:Header>` an element.
    if rest.starts_with("://") || (separator == ':' && before.ends_with(['<', '/']) && !is_quoted) {
        return None;
    }
    let value = if is_quoted { rest[1..].trim_start() } else { rest[1..].trim_start_matches(' ') };
    let range = value_at(text, text.len() - value.len(), separator);
    if separator == ':' && is_explanation(before, is_quoted, &text[range.clone()]) {
        return None;
    }
    (!matches!(text[range.clone()].trim_end(), "null" | "true" | "false")).then_some(range)
}

/// Whether a parameter of a query is secret although its name is an everyday one, as the code of an OAuth redirect is.
fn is_secret_parameter(name: &str, after: &str) -> bool {
    let is_long = || after.bytes().take_while(|byte| byte.is_ascii_graphic() && !b"&#\"'<".contains(byte)).count() > 16;
    name == "key" || (matches!(name, "code" | "ticket") && is_long())
}

/// The quote with which a text begins, if a page has escaped it.
fn find_escaped_quote(text: &str) -> Option<&'static str> {
    ["&quot;", "&#34;", "&#39;", "&#x27;"].into_iter().find(|quote| text.starts_with(quote))
}

/// Whether the next name is that of an opening XML tag, with or without a prefix.
fn is_element(before: &str) -> bool {
    before.strip_suffix(':').map_or(before, |before| before.trim_end_matches(is_name_char)).ends_with('<')
}

fn element_content(text: &str, name_end: usize) -> Option<Range<usize>> {
    let start = name_end + text[name_end..].find('>')? + 1;
    (!text[..start].ends_with("/>")).then(|| start..position_of(text, start, "</"))
}

/// After `name="…"`: the content of a part of a multipart body, or the `value` of an HTML input.
fn named_content(text: &str, from: usize) -> Option<Range<usize>> {
    if text[from..].starts_with(['\r', ';']) {
        let start = from + text[from..].find("\r\n\r\n")? + 4;
        return Some(start..position_of(text, start, "\r\n--"));
    }
    input_value(text, from)
}

/// The attribute `value` in the rest of a tag, with any quotes or none.
fn input_value(text: &str, from: usize) -> Option<Range<usize>> {
    let start = from + text[from..position_of(text, from, ">")].find("value=")? + "value=".len();
    Some(match text[start..].chars().next()? {
        quote @ ('"' | '\'') => start + 1..end_of(text, start + 1, |end| end == quote),
        _ => start..end_of(text, start, |end| end.is_whitespace() || end == '>'),
    })
}

/// The value that starts here, without its quotes.
fn value_at(text: &str, start: usize, separator: char) -> Range<usize> {
    if let Some(quote) = find_escaped_quote(&text[start..]) {
        return start + quote.len()..position_of(text, start + quote.len(), quote);
    }
    let opening = text[start..].trim_start_matches('\\');
    let escapes = text.len() - start - opening.len();
    match opening.chars().next() {
        Some(quote @ ('"' | '\'')) => start + escapes + 1..closing_quote(text, start + escapes + 1, quote, escapes),
        Some('[' | '{') => start..closing_bracket(text, start),
        _ if separator == '=' => start..end_of(text, start, |end| end.is_whitespace() || "&\"<#".contains(end)),
        _ => start..end_of(text, start, |end| ",}]\"<\r\n".contains(end)),
    }
}

/// The end of a string whose quotes have so many backslashes: none in JSON, one in JSON within a JSON string.
fn closing_quote(text: &str, start: usize, quote: char, escapes: usize) -> usize {
    let quotes = text[start..].match_indices(quote).map(|(offset, _)| start + offset);
    let mut ends = quotes.filter(|&at| {
        let backslashes = at - start - text[start..at].trim_end_matches('\\').len();
        backslashes % (2 * escapes + 2) == escapes
    });
    ends.next().map_or(text.len(), |at| at - escapes)
}

/// The end of the array or object that starts here.
fn closing_bracket(text: &str, start: usize) -> usize {
    let (mut depth, mut at) = (0_usize, start);
    while let Some(byte) = text.as_bytes().get(at) {
        match byte {
            b'"' => at = closing_quote(text, at + 1, '"', 0),
            b'[' | b'{' => depth += 1,
            b']' | b'}' if depth <= 1 => return at + 1,
            b']' | b'}' => depth -= 1,
            _ => {}
        }
        at += 1;
    }
    text.len()
}

/// Whether the words after a name are an error description, as in `Invalid token: signature mismatch`.
fn is_explanation(before: &str, is_quoted: bool, value: &str) -> bool {
    let is_word =
        |word: &str| word.trim_end_matches(['.', ',', ';']).chars().skip(1).all(|letter| letter.is_lowercase());
    if ["expired", "invalid", "missing", "required"].contains(&value) {
        return true;
    }
    if is_quoted {
        return ["must ", "is ", "can't ", "cannot ", "should "]
            .iter()
            .any(|start| value.trim_start_matches(['[', '"']).starts_with(start));
    }
    let follows_prose = before
        .strip_suffix(' ')
        .is_some_and(|before| before.trim_end_matches([';', '.']).ends_with(char::is_alphabetic));
    follows_prose && value.contains(' ') && value.split(' ').all(is_word)
}
