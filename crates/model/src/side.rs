//! The two sides of a paired run, which get the same load at the same time.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    /// The host of the run. Thresholds and reports describe it.
    New,
    /// The host that it is compared with.
    Old,
}

impl Side {
    /// For people.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::New => "the new side",
            Self::Old => "the old side",
        }
    }
}
