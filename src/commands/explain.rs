//! `akrida explain`: what the table of codes says.

use akrida_notice::{Code, Row};
use akrida_report::table::{self, Column};

/// What a code means, and what to do.
pub(super) fn describe(code: Code) -> String {
    let Row { name, level, subject, meaning, remedy, .. } = *code.row();
    let selector = subject.map_or_else(|| name.to_owned(), |subject| format!("{name}[={}]", subject.to_uppercase()));
    let mut text = format!("{name}\n\n{meaning}\n\nRemedy: {remedy}\n\n");
    text += &format!("Level: {}, which {}.\n", level.as_str(), level.effect());
    if code.can_be_accepted() {
        text += &format!("To let a strict run pass: --accept-gap {selector}\n");
    }
    text + &format!("To make it fail any run: --fail-on {selector}\n")
}

/// A line for each code, by name.
pub(super) fn list() -> String {
    let mut rows = Vec::from_iter(Code::ALL.iter().map(|code| code.row()));
    rows.sort_by_key(|row| row.name);
    let summarize = |meaning: &'static str| meaning.split_inclusive(". ").next().unwrap_or_default().trim_end();
    let lines = rows.into_iter().map(|row| [row.name, row.level.as_str(), summarize(row.meaning)]);
    let lines = [["CODE", "LEVEL", "MEANING"]].into_iter().chain(lines).map(|line| line.map(str::to_owned));
    table::render(&[Column::TEXT, Column::TEXT, Column::TEXT], lines)
}
