//! What a notice means for its run.

use serde::{Deserialize, Serialize};

/// From the most severe to the least.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Level {
    Error,
    Invalid,
    Gap,
    Degraded,
    Warning,
    #[serde(other)]
    Note,
}

impl Level {
    pub const ALL: [Self; 6] = [Self::Error, Self::Invalid, Self::Gap, Self::Degraded, Self::Warning, Self::Note];

    /// Its name, its label in reports, and its effect.
    fn describe(self) -> [&'static str; 3] {
        match self {
            Self::Error => ["error", "Error", "fails any run"],
            Self::Invalid => ["invalid", "INVALID", "makes the results INVALID, which fails a strict run"],
            Self::Gap => ["gap", "Warning (gap)", "fails a strict run"],
            Self::Degraded => ["degraded", "DEGRADED", "makes the results DEGRADED, and fails no run"],
            Self::Warning => ["warning", "Warning", "puts the results in doubt, and fails no run"],
            Self::Note => ["note", "Note", "is only information"],
        }
    }

    #[must_use]
    pub fn as_str(self) -> &'static str {
        self.describe()[0]
    }

    /// What stands before a notice in reports.
    #[must_use]
    pub fn label(self) -> &'static str {
        self.describe()[1]
    }

    /// What a notice of this level does, such as "fails any run".
    #[must_use]
    pub fn effect(self) -> &'static str {
        self.describe()[2]
    }

    /// Whether the verdict rests on it.
    #[must_use]
    pub fn can_fail_run(self) -> bool {
        self <= Self::Gap
    }
}
