//! What a simulation reports: the invariants, their violations, and how much was checked.

use std::fmt;

use crate::clock::SECOND;

/// A rule of the whole cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Invariant {
    /// Totals equal the accepted deltas, and those hold what was measured.
    A,
    /// No delta is skipped or repeated.
    B,
    /// At most one master acts as leader in a term, and none does after being notified that it has lost leadership.
    C,
    /// The users of a slot run on at most one worker at any instant of true time.
    D,
    /// The same beginning of the log gives the same state, to the byte.
    E,
    /// What is acknowledged is on the disks of a majority.
    F,
    /// When faults have ended, work goes on.
    G,
    /// An acknowledged action took effect exactly once.
    H,
    /// No row of a `unique` feeder is given to two users, and no user goes without one while one is unused.
    I,
    /// No arrival is served twice; the run's counts of started, dropped and missed arrivals are correct.
    J,
    /// An acknowledged membership change took effect, and every master in use has exactly one vote.
    K,
    /// Masters configured to autostart a run start it once.
    L,
    /// Every master reaches the same verdict for a run.
    M,
    /// An acknowledged chunk is on the disks of a majority, and no run starts without its chunks.
    N,
    /// One host at a time acts on a run, each action once; its setup begins once, and precedes the launch.
    O,
    /// A run reports the planned load that was not delivered, and a large shortfall makes it INVALID. No command is
    /// dated back into an outage.
    P,
    /// A setup and a teardown run once unless a worker is lost, never twice, and users run only between them.
    Q,
    /// A load runs at most its iterations, exactly so many without a loss, and reports them truly.
    R,
    /// The series of each endpoint adds up to its totals, and that of each worker to the deltas that it sent.
    S,
    /// A worker is in at most one run, and a run has no more workers than it asked for.
    T,
    /// Each run counts the deltas of its own workers exactly once, whatever other runs do.
    U,
    /// A queued run starts once and in its turn, unless it is cancelled or expires.
    V,
    /// A queued run for which fitting workers are free starts.
    W,
    /// An occurrence of a schedule starts at most once, and is otherwise reported.
    X,
    /// No accepted membership change loses the quorum.
    Y,
    /// A run that passes a strict gate has delivered its load, by true time: no power cut is missing from plan time.
    Z,
}

/// A rule was broken.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// Which rule.
    pub invariant: Invariant,
    /// When, in microseconds of true time.
    pub at_us: u64,
    pub what: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { invariant, at_us, what } = self;
        write!(f, "invariant {invariant:?} at {:.6} s: {what}", *at_us as f64 / SECOND as f64)
    }
}

/// How much happened: a rule that nothing has put to the test proves nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Requests that users sent.
    pub requests: u64,
    /// Deltas that were accepted.
    pub deltas: u64,
    /// Seconds of batches whose latencies were rounded.
    pub rounded: u64,
    /// Seconds of batches with a widened interval.
    pub widened: u64,
    pub refused_batches: u64,
    /// Times that a master began to lead.
    pub leads: u64,
    /// States that masters were given whole.
    pub snapshots: u64,
    /// Times that a worker was assigned different slots.
    pub moves: u64,
    /// Leases that ended.
    pub drains: u64,
    /// Workers that were lost in mid-run.
    pub losses: u64,
    /// Workers that returned after a timeout, and sent all of their deltas.
    pub flushes: u64,
    /// How often the masters got other leases and heartbeats.
    pub settings_changes: u64,
    /// Runs that were started.
    pub runs: u64,
    /// Actions acknowledged to clients.
    pub actions: u64,
    /// Attempts of actions that had been executed before.
    pub repeats: u64,
    /// Changes of members that were finished.
    pub member_changes: u64,
    pub faults: u64,
    /// Rows that users drew.
    pub rows: u64,
    /// Arrivals that users served.
    pub arrivals: u64,
    /// Changes of members that a master acknowledged.
    pub acknowledged_changes: u64,
    /// Runs that masters started by themselves.
    pub autostarts: u64,
    /// Times that a master evaluated a run as failed.
    pub failed_verdicts: u64,
    /// Chunks that were reported durable.
    pub chunks: u64,
    /// Setups, refreshes and teardowns that workers started.
    pub hooks: u64,
    /// Actions of hosts that were applied.
    pub host_actions: u64,
    /// Times that a host took over from a lost one.
    pub takeovers: u64,
    /// Runs that ended with a large part of their load missing.
    pub large_shortfalls: u64,
    /// Iterations that users began.
    pub iterations: u64,
    /// Loads that had to run exactly their iterations.
    pub exact_loads: u64,
    /// Runs that started while another was active.
    pub concurrent_starts: u64,
    /// Runs that started from the queue.
    pub queued_starts: u64,
    /// Queued runs that expired.
    pub expiries: u64,
}

impl Counts {
    /// Adds those of another seed.
    pub fn add(&mut self, other: &Self) {
        // All of them by name, so that none is left out.
        let Self {
            requests,
            deltas,
            rounded,
            widened,
            refused_batches,
            leads,
            snapshots,
            moves,
            drains,
            losses,
            flushes,
            settings_changes,
            runs,
            actions,
            repeats,
            member_changes,
            faults,
            rows,
            arrivals,
            acknowledged_changes,
            autostarts,
            failed_verdicts,
            chunks,
            hooks,
            host_actions,
            takeovers,
            large_shortfalls,
            iterations,
            exact_loads,
            concurrent_starts,
            queued_starts,
            expiries,
        } = *other;
        self.requests += requests;
        self.deltas += deltas;
        self.rounded += rounded;
        self.widened += widened;
        self.refused_batches += refused_batches;
        self.leads += leads;
        self.snapshots += snapshots;
        self.moves += moves;
        self.drains += drains;
        self.losses += losses;
        self.flushes += flushes;
        self.settings_changes += settings_changes;
        self.runs += runs;
        self.actions += actions;
        self.repeats += repeats;
        self.member_changes += member_changes;
        self.faults += faults;
        self.rows += rows;
        self.arrivals += arrivals;
        self.acknowledged_changes += acknowledged_changes;
        self.autostarts += autostarts;
        self.failed_verdicts += failed_verdicts;
        self.chunks += chunks;
        self.hooks += hooks;
        self.host_actions += host_actions;
        self.takeovers += takeovers;
        self.large_shortfalls += large_shortfalls;
        self.iterations += iterations;
        self.exact_loads += exact_loads;
        self.concurrent_starts += concurrent_starts;
        self.queued_starts += queued_starts;
        self.expiries += expiries;
    }
}
