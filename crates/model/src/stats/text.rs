//! Texts of the statistics, cut to their bounds.

use std::sync::Arc;

use crate::limits;

/// The text of a failure or the message of an exception, at most `limits::ERROR_TEXT_CHARS_MAX` characters and an
/// ellipsis.
pub(super) fn error_text(text: &str) -> Arc<str> {
    cut_at(text, limits::ERROR_TEXT_CHARS_MAX).unwrap_or_else(|| text.into())
}

/// The traceback of an exception: an ellipsis and its last `limits::TRACEBACK_CHARS_MAX` characters if it is longer.
pub(super) fn traceback_text(text: &str) -> Arc<str> {
    let start = text.char_indices().nth_back(limits::TRACEBACK_CHARS_MAX - 1).map_or(0, |(start, _)| start);
    // What was cut before has one character more, the ellipsis, and stays as it is.
    let is_whole = text[..start].chars().nth(1).is_none();
    if is_whole { text.into() } else { format!("…{}", &text[start..]).into() }
}

/// So many characters of a text and an ellipsis; `None` if they and one more are all there is.
pub(super) fn cut_at(text: &str, chars: usize) -> Option<Arc<str>> {
    let (end, _) = text.char_indices().nth(chars)?;
    let is_whole = text[end..].chars().nth(1).is_none();
    (!is_whole).then(|| format!("{}…", &text[..end]).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_traceback_keeps_its_end() {
        let frames = "  File \"é.py\", line 1, in é\n".repeat(200);
        let cut = traceback_text(&format!("Traceback (most recent call last):\n{frames}ValueError: no cart\n"));
        assert!(cut.starts_with('…') && cut.ends_with("é\nValueError: no cart\n"), "{cut}");
        assert_eq!(cut.chars().count(), limits::TRACEBACK_CHARS_MAX + 1);
        assert_eq!(traceback_text(&cut), cut, "cut once");
    }

    #[test]
    fn a_short_traceback_is_whole() {
        for text in ["", "ValueError: é", &"é".repeat(limits::TRACEBACK_CHARS_MAX)] {
            assert_eq!(&*traceback_text(text), text);
        }
    }
}
