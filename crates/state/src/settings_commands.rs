//! Applies the changes of what every leader must honour: the shared settings, and the longest lease.

use crate::ClusterState;
use crate::command::Refusal;
use crate::leases::{LeaseChange, Leases};
use crate::shared_settings::{SettingsChange, SharedSettings};

impl ClusterState {
    #[must_use]
    pub fn leases(&self) -> Leases {
        self.leases
    }

    pub(super) fn change_leases(&mut self, change: &LeaseChange) {
        let LeaseChange::SetLongest { seen, terms } = *change;
        if seen == self.leases.revision {
            self.leases = Leases { revision: seen.saturating_add(1), longest: Some(terms) };
        }
    }

    #[must_use]
    pub fn settings(&self) -> &SharedSettings {
        &self.settings
    }

    pub(super) fn change_settings(&mut self, change: &SettingsChange) -> Result<(), Refusal> {
        if change.seen_version != self.settings.version {
            return Err(Refusal::SettingsHaveChanged);
        }
        self.settings = SharedSettings { version: change.seen_version + 1, encrypted: change.encrypted.clone() };
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::leases::LeaseTerms;

    #[test]
    fn of_two_changes_to_one_revision_only_the_first_counts() {
        let terms = |lease_ms| LeaseTerms { lease_ms, ..LeaseTerms::default() };
        let mut state = ClusterState::default();
        state.change_leases(&LeaseChange::SetLongest { seen: 0, terms: terms(60) });
        state.change_leases(&LeaseChange::SetLongest { seen: 0, terms: terms(3) });
        assert_eq!(state.leases(), Leases { revision: 1, longest: Some(terms(60)) });
    }
}
