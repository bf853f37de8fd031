//! C: one master acts as leader in a term, and only until it is notified that it has lost leadership.

use std::collections::{BTreeMap, BTreeSet};

use super::Oracle;
use super::report::Invariant;

/// Who acted as leader.
#[derive(Debug, Default)]
pub(crate) struct TermWatch {
    /// By term.
    leaders: BTreeMap<u64, usize>,
    /// Masters that were notified that they are not leader.
    deposed: BTreeSet<usize>,
}

impl TermWatch {
    /// A master leads in a term.
    pub(crate) fn leads(&mut self, at: usize, term: u64) -> Result<(), (Invariant, String)> {
        let leader = *self.leaders.entry(term).or_insert(at);
        if leader == at {
            Ok(())
        } else {
            Err((Invariant::C, format!("masters {leader} and {at} lead in term {term}")))
        }
    }

    fn acts(&mut self, at: usize, term: u64) -> Result<(), (Invariant, String)> {
        self.leads(at, term)?;
        if self.deposed.contains(&at) {
            return Err((Invariant::C, format!("master {at} acts as leader, and was told that it is none")));
        }
        Ok(())
    }

    /// Records that a coordinator is notified whether it is leader.
    pub(crate) fn record_leadership(&mut self, at: usize, leads: bool) {
        if leads {
            self.deposed.remove(&at)
        } else {
            self.deposed.insert(at)
        };
    }
}

impl Oracle {
    /// A coordinator acts as leader.
    pub(crate) fn acted(&mut self, at: usize, term: u64, now_us: u64) {
        self.at_us(now_us);
        let outcome = self.terms.acts(at, term);
        self.check(outcome);
    }
}
