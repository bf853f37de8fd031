//! The line break behind a text that a person wrote for a program.

/// A text as it was meant: `echo` ends it with a line break, which stays in files and in the variables made of them.
#[must_use]
pub fn without_line_break(text: &str) -> &str {
    text.trim_end_matches(['\r', '\n'])
}
