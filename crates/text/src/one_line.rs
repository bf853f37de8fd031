//! Makes texts from outside fit for logs, for the state and for terminals.

use std::sync::Arc;

use crate::limits;

/// The beginning of a text, at most [`limits::REASON_CHARS_MAX`] characters, with blanks for control characters, which
/// could forge lines of a log or steer a terminal.
#[must_use]
pub fn one_line(text: &str) -> Arc<str> {
    let chars = text.chars().map(|char| if char.is_control() { ' ' } else { char });
    chars.take(limits::REASON_CHARS_MAX).collect::<String>().into()
}
