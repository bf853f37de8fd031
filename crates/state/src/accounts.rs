//! What a run keeps for the accounts of its verdict.

use crate::earlier_names::EarlierNames;
use crate::run::Run;

impl Run {
    /// Whether its verdict needs the evidence of all accounts. An earlier run keeps the verdict that it had.
    #[must_use]
    pub fn keeps_accounts(&self) -> bool {
        self.extension.keeps_accounts
    }

    /// Whether a worker took part that cannot give all of that evidence.
    #[must_use]
    pub fn has_older_worker(&self) -> bool {
        self.extension.has_older_worker
    }

    #[must_use]
    pub fn earlier_names(&self) -> &EarlierNames {
        &self.extension.earlier_names
    }
}
