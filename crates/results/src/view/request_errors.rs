//! The failures of requests, without those of transactions: they add up to the failures of the aggregate.

use super::{ErrorView, RunView};

impl RunView {
    /// The kinds of failures of requests alone, for what has no transactions.
    pub fn request_errors(&self) -> impl Iterator<Item = &ErrorView> {
        let is_group = |error: &ErrorView| {
            self.groups.iter().any(|group| (&group.method, &group.name) == (&error.method, &error.name))
        };
        self.errors.iter().filter(move |error| !is_group(error))
    }
}
