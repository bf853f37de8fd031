//! Commands, and the results that follow from them.

mod breakdown;
mod delivery;
mod evidence;
mod findings;
mod hooks;
mod hosting;
mod judging;
mod losses;
mod notices;
mod over_time;
mod pairs;
mod search;
mod validity;
mod verdicts;

use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use akrida_model::ids::{Incarnation, LogIndex, RunId, Seq};
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::plan::slots::SLOTS_U64;
use akrida_model::stats::delta::Interval;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::run::MergedIntervals;
use akrida_model::stop_reason::StopReason;
use akrida_state::command::{Command, DeltaBatch, DeltaPart, LossPolicy, Refusal, RunSpec, UniqueFeeder, WorkerPolicy};
use akrida_state::log_for_tests::{self, *};
use akrida_state::participant::ParticipantState;
use akrida_state::request::{Reply, RequestKey};
use akrida_state::run::RunPhase;
use akrida_state::worker::{LossReason, WorkerProfile};
use akrida_state::*;

/// The log of the state's tests, as a type to which these tests can add methods.
struct Log(log_for_tests::Log);

impl Log {
    fn new() -> Self {
        Self(log_for_tests::Log::new())
    }

    fn with_workers(names: &[&str]) -> Self {
        Self(log_for_tests::Log::with_workers(names))
    }

    fn running(names: &[&str], spec: RunSpec) -> Self {
        Self(log_for_tests::Log::running(names, spec))
    }
}

impl Deref for Log {
    type Target = log_for_tests::Log;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl DerefMut for Log {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0
    }
}
