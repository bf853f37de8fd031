//! L: masters configured to autostart a run start it once. Another starts only when no master that followed the first
//! is left.

use std::collections::{BTreeMap, BTreeSet};

use akrida_model::ids::RunId;

use super::report::Invariant;

/// The scenario of autostarted runs, and of no others.
pub(crate) const SCENARIO: &str = "autostart";

/// The autostarted runs, and who follows them.
#[derive(Debug, Default)]
pub(crate) struct AutostartWatch {
    started: BTreeSet<RunId>,
    /// By the master's index, for as long as its process runs.
    followers: BTreeMap<usize, RunId>,
    may_start_another: bool,
}

impl AutostartWatch {
    /// An autostarted run begins.
    pub(crate) fn start(&mut self, run: RunId) -> Result<(), (Invariant, String)> {
        if !self.started.insert(run) {
            return Err((Invariant::L, format!("run {run} was autostarted twice")));
        }
        match self.followers.first_key_value().filter(|_| !self.may_start_another) {
            Some((at, first)) => {
                Err((Invariant::L, format!("run {run} was autostarted, although master {at} took part in run {first}")))
            }
            None => Ok(()),
        }
    }

    /// A master takes a run for the one that it was to start.
    pub(crate) fn follow(&mut self, at: usize, run: RunId) -> Result<(), (Invariant, String)> {
        self.followers.insert(at, run);
        if self.started.contains(&run) {
            Ok(())
        } else {
            Err((Invariant::L, format!("master {at} follows run {run}, which was never autostarted")))
        }
    }

    /// The process of a master has ended.
    pub(crate) fn forget(&mut self, at: usize) {
        self.followers.remove(&at);
    }

    /// A leader decides without a master that it need not wait for: one without a vote, or one that was absent for
    /// too long.
    pub(crate) fn allow_another_run(&mut self) {
        self.may_start_another = true;
    }
}
