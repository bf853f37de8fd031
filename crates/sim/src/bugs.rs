//! Known bugs, put into the harness on purpose: what is not caught would not be found either.
//!
//! A forgotten vote needs so much bad luck at once that it has no test; all others are caught within 1 000 seeds
//! (`tests/seeds/many_seeds.rs`).

use std::fmt;
use std::str::FromStr;

use crate::invariants::report::Invariant;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// The leader acknowledges a delta when it arrives.
    AckBeforeCommit,
    /// A batch is applied as far as its parts fit.
    PartialMerge,
    /// The requests of several workers are credited to one of them.
    MisattributeRequests,
    /// A worker reports slots as released while their users are still stopping.
    EarlyRelease,
    /// Users of a worker that was paused resume without checking the lease.
    BlindWake,
    /// The disk reports a write as durable when it is not.
    ForgetFsync,
    /// Term and vote are lost when a master dies.
    ForgetVote,
    /// A master keeps acting as leader after it was notified that it has lost leadership.
    DeafLeader,
    /// Masters apply entries with their own clocks.
    OwnClock,
    /// Clients repeat actions without a key.
    NoKey,
    /// A worker that leaves gives back rows as unused that its users had.
    ReturnUsedRows,
    /// A worker does not report the undrawn rows that it keeps.
    HideRows,
    /// A worker goes on with the arrivals of slots that it has lost.
    KeepArrivals,
    /// A worker whose slots have changed serves no arrivals any more.
    LoseArrivals,
    /// A master whose disk was replaced keeps its old vote, too.
    KeepLostVoter,
    /// A membership change is acknowledged as soon as it has begun.
    EarlyChangeAck,
    /// A restarted master decides about autostart without asking the others.
    LoneAutostart,
    /// Followers evaluate a run while it is still stopping.
    EarlyVerdict,
    /// A client judges a run without the gate that is stored with it.
    ForgetGate,
    /// A master that does not answer counts as having a chunk.
    AssumeChunk,
    /// A run is proposed without securing its chunks.
    SkipUpload,
    /// The leader takes an action of an earlier epoch for the owner's next one.
    StaleHost,
    /// A host that takes over fires `test_start` again.
    SecondSetup,
    /// A worker runs a setup or a teardown again when a new leader repeats the order.
    RepeatHook,
    /// A worker reports the time without a lease as delivered load.
    HideOutage,
    /// After an outage, a leader dates stops, edits and resets at the end of the statistics.
    BackdateCommands,
    /// A worker runs iterations that it has given back.
    KeepReturnedIterations,
    /// A leader begins a run also on the workers of other runs.
    BeginEverywhere,
    /// Runs share the buffer of their batches.
    SharedBatch,
    /// A queued run loses its mark as detached on the way to the log.
    ForgetDetach,
    /// A queued run reserves only one group of the workers that it waits for, so later runs overtake it.
    NarrowReservation,
    /// A worker that was unresponsive once never becomes available again.
    StayUnavailable,
    /// The leader submits the last occurrence of a schedule again.
    RepeatOccurrence,
    /// After an outage, one run stands for all overdue occurrences.
    HideMissed,
    /// Old messages of a dead master count as new contact.
    StaleContact,
    /// After a power cut, plan time continues where it was.
    EraseOutage,
    /// A leader follows schedules without comparing its clock with the others.
    TrustOwnClock,
    /// A new leader gives up a silent worker by its own timeout, whatever lease an earlier one has granted.
    ForgetLease,
}

impl Bug {
    pub const ALL: [Self; 38] = [
        Self::AckBeforeCommit,
        Self::PartialMerge,
        Self::MisattributeRequests,
        Self::EarlyRelease,
        Self::BlindWake,
        Self::ForgetFsync,
        Self::ForgetVote,
        Self::DeafLeader,
        Self::OwnClock,
        Self::NoKey,
        Self::ReturnUsedRows,
        Self::HideRows,
        Self::KeepArrivals,
        Self::LoseArrivals,
        Self::KeepLostVoter,
        Self::EarlyChangeAck,
        Self::LoneAutostart,
        Self::EarlyVerdict,
        Self::ForgetGate,
        Self::AssumeChunk,
        Self::SkipUpload,
        Self::StaleHost,
        Self::SecondSetup,
        Self::RepeatHook,
        Self::HideOutage,
        Self::BackdateCommands,
        Self::KeepReturnedIterations,
        Self::BeginEverywhere,
        Self::SharedBatch,
        Self::ForgetDetach,
        Self::NarrowReservation,
        Self::StayUnavailable,
        Self::RepeatOccurrence,
        Self::HideMissed,
        Self::StaleContact,
        Self::EraseOutage,
        Self::TrustOwnClock,
        Self::ForgetLease,
    ];

    /// Its name on the command line.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::AckBeforeCommit => "ack-before-commit",
            Self::PartialMerge => "partial-merge",
            Self::MisattributeRequests => "misattribute-requests",
            Self::EarlyRelease => "early-release",
            Self::BlindWake => "blind-wake",
            Self::ForgetFsync => "forget-fsync",
            Self::ForgetVote => "forget-vote",
            Self::DeafLeader => "deaf-leader",
            Self::OwnClock => "own-clock",
            Self::NoKey => "no-key",
            Self::ReturnUsedRows => "return-used-rows",
            Self::HideRows => "hide-rows",
            Self::KeepArrivals => "keep-arrivals",
            Self::LoseArrivals => "lose-arrivals",
            Self::KeepLostVoter => "keep-lost-voter",
            Self::EarlyChangeAck => "early-change-ack",
            Self::LoneAutostart => "lone-autostart",
            Self::EarlyVerdict => "early-verdict",
            Self::ForgetGate => "forget-gate",
            Self::AssumeChunk => "assume-chunk",
            Self::SkipUpload => "skip-upload",
            Self::StaleHost => "stale-host",
            Self::SecondSetup => "second-setup",
            Self::RepeatHook => "repeat-hook",
            Self::HideOutage => "hide-outage",
            Self::BackdateCommands => "backdate-commands",
            Self::KeepReturnedIterations => "keep-returned-iterations",
            Self::BeginEverywhere => "begin-everywhere",
            Self::SharedBatch => "shared-batch",
            Self::ForgetDetach => "forget-detach",
            Self::NarrowReservation => "narrow-reservation",
            Self::StayUnavailable => "stay-unavailable",
            Self::RepeatOccurrence => "repeat-occurrence",
            Self::HideMissed => "hide-missed",
            Self::StaleContact => "stale-contact",
            Self::EraseOutage => "erase-outage",
            Self::TrustOwnClock => "trust-own-clock",
            Self::ForgetLease => "forget-lease",
        }
    }

    /// The invariants that it may break.
    #[must_use]
    pub fn breaks(self) -> &'static [Invariant] {
        use Invariant::{A, B, C, D, E, F, G, H, I, J, K, L, M, N, O, P};
        match self {
            Self::AckBeforeCommit => &[F],
            Self::PartialMerge => &[A, B],
            Self::MisattributeRequests => &[Invariant::S],
            Self::EarlyRelease | Self::BlindWake | Self::ForgetLease => &[D, J],
            Self::ForgetFsync => &[F],
            Self::ForgetVote => &[C, E, F],
            Self::DeafLeader => &[C],
            Self::OwnClock => &[E],
            Self::NoKey => &[H],
            Self::ReturnUsedRows | Self::HideRows => &[I],
            Self::KeepArrivals | Self::LoseArrivals => &[G, J],
            Self::KeepLostVoter | Self::EarlyChangeAck => &[K],
            Self::LoneAutostart => &[L],
            Self::EarlyVerdict | Self::ForgetGate => &[M],
            Self::AssumeChunk | Self::SkipUpload => &[N],
            Self::RepeatHook => &[Invariant::Q],
            Self::StaleHost | Self::SecondSetup => &[O],
            Self::HideOutage | Self::BackdateCommands => &[P],
            Self::KeepReturnedIterations => &[Invariant::R],
            Self::BeginEverywhere => &[Invariant::T],
            Self::SharedBatch => &[Invariant::U],
            Self::ForgetDetach | Self::NarrowReservation => &[Invariant::V],
            Self::StayUnavailable => &[Invariant::W],
            Self::RepeatOccurrence | Self::HideMissed | Self::TrustOwnClock => &[Invariant::X],
            Self::StaleContact => &[Invariant::Y],
            Self::EraseOutage => &[Invariant::Z],
        }
    }
}

impl fmt::Display for Bug {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Bug {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let names = || Self::ALL.map(Self::name).join(", ");
        Self::ALL
            .into_iter()
            .find(|bug| bug.name() == text)
            .ok_or_else(|| format!("no such bug; there are {}", names()))
    }
}
