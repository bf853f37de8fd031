//! Decodes the text of files, and turns texts into templates.

use std::string::FromUtf8Error;

/// The text of a file as people have it: UTF-8, or UTF-16 with its mark, as Windows tools write it.
///
/// # Errors
/// The line of the first byte that is no text, from 1.
pub fn decoded(bytes: Vec<u8>) -> Result<String, usize> {
    let wide = |read: fn([u8; 2]) -> u16, bytes: &[u8]| {
        let units = bytes[2..].chunks_exact(2).map(|pair| read([pair[0], pair[1]]));
        char::decode_utf16(units).map(|character| character.unwrap_or(char::REPLACEMENT_CHARACTER)).collect()
    };
    match bytes.get(..2) {
        Some([0xFF, 0xFE]) => Ok(wide(u16::from_le_bytes, &bytes)),
        Some([0xFE, 0xFF]) => Ok(wide(u16::from_be_bytes, &bytes)),
        _ => {
            let line_of = |error: FromUtf8Error| {
                let valid = &error.as_bytes()[..error.utf8_error().valid_up_to()];
                1 + valid.iter().filter(|byte| **byte == b'\n').count()
            };
            let mut text = String::from_utf8(bytes).map_err(line_of)?;
            if text.starts_with('\u{feff}') {
                text.remove(0);
            }
            Ok(text)
        }
    }
}

/// A text as a template that gives just this text, also with a template behind it.
pub fn literal(text: &str) -> String {
    if !["{{", "{%", "{#", "${"].iter().any(|mark| text.contains(mark)) && !text.ends_with('{') {
        return text.to_owned();
    }
    let mut written = String::with_capacity(text.len() + 16);
    let mut characters = text.chars().peekable();
    while let Some(character) = characters.next() {
        match (character, characters.peek()) {
            ('{', Some(&mark @ ('{' | '#'))) => {
                written.push_str(&format!("{{{{ '{{{mark}' }}}}"));
                characters.next();
            }
            // A URL encodes what an expression gives, so the `%` of `{%22` must stay outside.
            ('{', None | Some('%')) => written.push_str("{{ '{' }}"),
            ('$', Some('{')) => written.push_str("{{ '$' }}"),
            _ => written.push(character),
        }
    }
    written
}

/// A part of a template.
pub enum Segment<'t> {
    /// Text as it is sent.
    Text(&'t str),
    /// An expression or statement, with its braces.
    Code(&'t str),
}

/// Splits a template into text and code.
pub fn segments(template: &str) -> impl Iterator<Item = Segment<'_>> {
    let mut rest = template;
    std::iter::from_fn(move || {
        let is_code = |text: &str| text.starts_with("{{") || text.starts_with("{%");
        let end = if is_code(rest) {
            let close = if rest.starts_with("{{") { "}}" } else { "%}" };
            rest.find(close).map(|at| at + 2)
        } else {
            rest.match_indices('{').map(|(at, _)| at).find(|at| is_code(&rest[*at..]))
        };
        let segment;
        (segment, rest) = rest.split_at(end.unwrap_or(rest.len()));
        (!segment.is_empty()).then(|| if is_code(segment) { Segment::Code(segment) } else { Segment::Text(segment) })
    })
}

/// The text of a template that [`literal`] made; `None` for one with variables.
pub fn literal_text(template: &str) -> Option<String> {
    let texts = segments(template).map(|segment| match segment {
        Segment::Text(text) => Some(text),
        Segment::Code(code) => code.strip_prefix("{{ '")?.strip_suffix("' }}").filter(|text| !text.contains('\'')),
    });
    texts.collect()
}

/// A name for a variable that is like this one.
pub fn identifier(name: &str) -> String {
    let mut identifier: String =
        name.chars().map(|character| if character.is_ascii_alphanumeric() { character } else { '_' }).collect();
    let begins_well = identifier.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_');
    let has_a_meaning = [
        "user",
        "loop_index",
        "true",
        "false",
        "none",
        "not",
        "and",
        "or",
        "in",
        "is",
        "if",
        "else",
        "loop",
        "self",
        "random_int",
        "random_choice",
        "random_string",
        "uuid",
        "now",
    ]
    .contains(&&*identifier.to_lowercase());
    if !begins_well || has_a_meaning {
        identifier.insert_str(0, "my_");
    }
    identifier
}

/// Whether a text can be the type of a part.
pub fn is_media_type(text: &str) -> bool {
    text.contains('/') && text.bytes().all(|byte| matches!(byte, b' '..=b'~'))
}

/// Encodes whitespace outside templates. Returns the URL, and whether it is valid as far as can be checked.
pub fn address(text: &str) -> (String, bool) {
    let mut url = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(at) = rest.find("{{") {
        let end = rest[at..].find("}}").map_or(rest.len(), |end| at + end + 2);
        url.push_str(&rest[..at].replace(char::is_whitespace, "%20"));
        url.push_str(&rest[at..end]);
        rest = &rest[end..];
    }
    url.push_str(&rest.replace(char::is_whitespace, "%20"));
    let is_url = url.starts_with('/')
        || url.starts_with("{{")
        || ["http://", "https://"].iter().any(|scheme| url.to_lowercase().starts_with(scheme))
            && (url.contains("{{") || url::Url::parse(&url).is_ok());
    let is_clean = !url.chars().any(char::is_control);
    (url, is_url && is_clean)
}

/// On one line, and not longer than a comment should be.
pub fn on_one_line(text: &str) -> String {
    const CHARS_MAX: usize = 80;
    let words: Vec<&str> = text.split_whitespace().collect();
    let line = words.join(" ");
    if line.chars().count() <= CHARS_MAX {
        return line;
    }
    line.chars().take(CHARS_MAX - 1).chain(['…']).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_text_with_and_without_a_mark() {
        let wide: Vec<u8> = "\u{feff}ä".encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in ["ä".into(), "\u{feff}ä".into(), wide] {
            assert_eq!(decoded(bytes), Ok("ä".to_owned()));
        }
        assert_eq!(decoded(vec![b'a', b'\n', 0xE4]), Err(2));
    }

    #[test]
    fn a_literal_renders_to_itself() {
        for text in ["plain", "{{ a }}", "{% if %}{# {{{ }}}", "{{{{", "{", "a{", "'{{'", "${A} ${b}", "${b}", "${{A}}"]
        {
            let written = literal(text);
            assert_eq!(minijinja::render!(&written), text);
            assert_eq!(literal_text(&written).as_deref(), Some(text));
            assert!(!written.contains("${"), "a scenario takes that for a variable: {written}");
        }
    }

    #[test]
    fn an_escape_of_a_url_is_not_cut_in_two() {
        assert_eq!(literal("?f={%22a%22:1}"), "?f={{ '{' }}%22a%22:1}");
    }

    #[test]
    fn names_become_variables() {
        for (name, variable) in
            [("base-url", "base_url"), ("1st", "my_1st"), ("user", "my_user"), ("", "my_"), ("ä", "_")]
        {
            assert_eq!(identifier(name), variable);
        }
    }
}
