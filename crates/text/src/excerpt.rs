//! Shortens texts from outside, such as values of a file and tracebacks, for messages, the state and terminals.

use std::sync::Arc;

use crate::limits::{EXCERPT_CHARS_MAX, REASON_CHARS_MAX};
use crate::one_line::one_line;

/// Lines at the start that an excerpt keeps: what failed, and the heading of a traceback.
const FIRST_LINES: usize = 2;

/// Characters of a file's own text that a message repeats.
const SHOWN_CHARS_MAX: usize = 60;

/// A text from a file, cut so that a message stays readable.
#[must_use]
pub fn shown(text: &str) -> String {
    cut_text(text, SHOWN_CHARS_MAX)
}

/// A text of at most `chars_max` characters, with an ellipsis where it was cut.
pub fn cut_text(text: &str, chars_max: usize) -> String {
    if text.chars().count() <= chars_max {
        return text.to_owned();
    }
    let mut kept: String = text.chars().take(chars_max.saturating_sub(1)).collect();
    kept.push('…');
    kept
}

/// The first lines of a text and as many of its last ones as fit into about [`EXCERPT_CHARS_MAX`] characters. Line
/// breaks are its only control characters.
#[must_use]
pub fn excerpt(text: &str) -> Arc<str> {
    let mut lines = text.trim_end().lines().map(one_line);
    let mut kept: Vec<_> = lines.by_ref().take(FIRST_LINES).collect();
    let length = |line: &Arc<str>| line.chars().count() + 1;
    let mut used: usize = kept.iter().map(length).sum();
    let mut last = Vec::new();
    for line in lines.rev() {
        used += length(&line);
        if used > EXCERPT_CHARS_MAX && !last.is_empty() {
            last.push("…".into());
            break;
        }
        last.push(line);
    }
    kept.extend(last.into_iter().rev());
    kept.join("\n").into()
}

/// A text as one line: its first one, and the one that names the cause.
#[must_use]
pub fn summary(text: &str) -> Arc<str> {
    let mut lines = text.trim_end().lines();
    let first = lines.next().unwrap_or_default();
    // The message of an exception begins after the last frame, which is indented, and may have several lines.
    let rest: Vec<_> = lines.collect();
    let after_frames = rest.iter().rposition(|line| line.starts_with("  File \""));
    let message = after_frames.and_then(|frame| rest[frame..].iter().find(|line| !line.starts_with(' ')));
    match message.or(rest.last()) {
        Some(cause) => {
            let first: String = first.chars().take(REASON_CHARS_MAX / 2).collect();
            one_line(&format!("{}: {}", first.trim_end_matches(':'), cause.trim()))
        }
        None => one_line(first),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_traceback_keeps_its_heading_and_its_last_line() {
        let frames = "  File \"flows/items.py\", line 1, in <module>\n    import \x1b[2Jshop\n".repeat(500);
        let text = format!("it failed:\nTraceback (most recent call last):\n{frames}ImportError: no shop\n");
        let short = excerpt(&text);
        assert!(short.starts_with("it failed:\nTraceback (most recent call last):\n…\n"), "{short}");
        assert!(short.ends_with("    import  [2Jshop\nImportError: no shop"), "{short}");
        assert!(short.chars().count() <= EXCERPT_CHARS_MAX + 2);
        assert_eq!(&*summary(&short), "it failed: ImportError: no shop");
    }

    #[test]
    fn a_summary_names_the_cause() {
        assert_eq!(&*excerpt("no memory"), "no memory");
        assert_eq!(&*summary("no memory"), "no memory");
        assert_eq!(&*summary("pip failed:\nCollecting a\nERROR: no a"), "pip failed: ERROR: no a");
        let two_lines = "failed:\n  File \"a.py\", line 1\n    f()\nImportError: no driver\nsee the manual";
        assert_eq!(&*summary(two_lines), "failed: ImportError: no driver");
    }
}
