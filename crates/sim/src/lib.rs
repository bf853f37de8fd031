//! Internal to Akrida: its interface may change in any release.
//!
//! A simulator of a whole cluster: masters with their disks, workers with their users, the network between them, and
//! faults, in virtual time. A seed determines everything, so every failure can be reproduced.
//!
//! The decisions and their wiring are those of the program (`akrida-cluster`); the I/O is simulated. The harness knows
//! more than any part of the cluster can: which requests were sent, what is on which disk, and what time it really is. With
//! that it holds the [`Invariant`]s at every step.
//!
//! - `world`: the cluster of a seed, and what happens next; `event`, `schedule`, `clock`
//! - `master`, `disk`: a master with its replica and coordinator; `worker`: a worker with its users
//! - `network`, `links`: messages between masters; connections of workers
//! - `workload`, `operator`, `faults`: clients, changes of members, and what goes wrong
//! - `load_kind`: whether runs have a closed plan or arrivals, and whether users draw rows
//! - `features`, `uploads`: whether masters autostart a run, and whether clients upload data files
//! - `hosts`: the hosts of master-side code, where runs have some
//! - `sharing`: clients that run side by side and wait in the queue
//! - `settings`: leases and heartbeats that differ between masters, and change while they run
//! - `healing`: what must come to pass when faults have ended
//! - `invariants`: what must always hold, and the ledger of everything that was measured
//! - `bugs`: known bugs, which must be caught

mod bugs;
mod clock;
mod disk;
mod event;
mod faults;
mod features;
mod healing;
mod hosts;
mod invariants;
mod links;
mod load_kind;
mod master;
mod message;
mod network;
mod operator;
mod placement;
mod schedule;
mod scheduled_runs;
mod settings;
mod sharing;
mod stage;
mod trace;
mod uploads;
mod worker;
mod workload;
mod world;

use std::panic::{AssertUnwindSafe, catch_unwind};

pub use bugs::Bug;
pub use trace::TraceMode;
use world::World;

pub use crate::invariants::report::{Counts, Invariant, Violation};

/// What came of a seed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SeedOutcome {
    /// The first violation, if there was one.
    pub violation: Option<Violation>,
    /// How much happened.
    pub counts: Counts,
    /// The hash of the trace, if one was made.
    pub trace_hash: u64,
    /// How long it took in the world, in microseconds.
    pub virtual_us: u64,
}

/// Simulates one seed. A panic in the simulated code counts as a violation of [`Invariant::G`].
#[must_use]
pub fn live(seed: u64, bug: Option<Bug>, trace: TraceMode) -> SeedOutcome {
    let lived = catch_unwind(AssertUnwindSafe(|| {
        let mut world = World::new(seed, bug, trace);
        world.run();
        SeedOutcome {
            violation: world.oracle.violation.take(),
            counts: world.oracle.counts,
            trace_hash: world.trace_hash(),
            virtual_us: world.schedule.now_us(),
        }
    }));
    lived.unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<String>().cloned();
        let text = text.or_else(|| panic.downcast_ref::<&str>().map(|text| (*text).to_owned()));
        let what = format!("a panic: {}", text.unwrap_or_default());
        let violation = Some(Violation { invariant: Invariant::G, at_us: 0, what });
        SeedOutcome { violation, counts: Counts::default(), trace_hash: 0, virtual_us: 0 }
    })
}
