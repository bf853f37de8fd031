//! Shortens the notes of an import for a terminal. The scenario has all of them as comments.

use akrida_draft::note::Note;

/// So many notes are shown as they are.
const SHOWN_WHOLE_MAX: usize = 20;

/// A line for each note that [`summarize`] keeps, with its place in the file of this name.
#[must_use]
pub fn format_notes(name: &str, notes: &[Note]) -> Vec<String> {
    let format = |(note, more): (&Note, usize)| {
        let more = if more > 0 {
            format!(" (and {more} more like it, which the scenario has as comments)")
        } else {
            String::new()
        };
        format!("{}:{}:{}: {}{more}", note.file.as_deref().unwrap_or(name), note.at.line, note.at.column, note.text())
    };
    summarize(notes).into_iter().map(format).collect()
}

/// The first note of each kind, with the number of further ones, once there are many.
#[must_use]
pub fn summarize(notes: &[Note]) -> Vec<(&Note, usize)> {
    let mut kinds: Vec<(String, &Note, usize)> = Vec::new();
    for note in notes {
        let kind = find_kind(&note.message);
        match kinds.iter_mut().find(|(known, ..)| *known == kind && notes.len() > SHOWN_WHOLE_MAX) {
            Some((.., more)) => *more += 1,
            None => kinds.push((kind, note, 0)),
        }
    }
    kinds.into_iter().map(|(_, note, more)| (note, more)).collect()
}

/// The words of a message before its details, without what it quotes.
fn find_kind(message: &str) -> String {
    let unquoted: String = message.split(['`', '"']).step_by(2).collect();
    unquoted.split([':', ';']).next().unwrap_or_default().replace(|one: char| one.is_ascii_digit(), "")
}
