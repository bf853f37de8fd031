//! The notices of a run in a summary.

use akrida_notice::Level;
use akrida_results::notices::ListedNotice;
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema)]
pub(super) struct Notice {
    /// What `akrida explain`, `--fail-on` and `--accept-gap` take. Codes never change; later versions add some.
    code: &'static str,
    /// As it counted in this run: `error` has failed it, and `invalid` and `gap` would fail a strict one.
    #[schemars(extend("enum" = Level::ALL.map(Level::as_str)))]
    level: &'static str,
    /// The name, option, class or worker that it is about; null for the whole run, or for several.
    subject: Option<String>,
    /// What has happened.
    message: String,
    /// How often, or to how many subjects.
    count: u64,
    /// The workers that it concerns.
    workers: Vec<String>,
    /// What its code means. Backticks enclose code.
    meaning: &'static str,
    /// What to do about it.
    remedy: &'static str,
}

impl Notice {
    pub(super) fn new(ListedNotice { code, level, subject, message, count, workers }: ListedNotice) -> Self {
        let (row, workers) = (code.row(), workers.iter().map(ToString::to_string).collect());
        let (meaning, remedy) = (row.meaning, row.remedy);
        Self { code: row.name, level: level.as_str(), subject, message, count, workers, meaning, remedy }
    }
}
