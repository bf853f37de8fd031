//! Intervals and bounds of the conversation between leader and workers about a run.

use std::time::Duration;

/// Sealed deltas that a worker keeps until they are acknowledged. When they are that many, the open delta grows coarser.
pub const OUTBOX_DELTAS_MAX: usize = 600;

/// Users that a worker starts or stops at once; more follow at the next tick.
pub const USERS_CHANGED_PER_TICK_MAX: u64 = 2_000;

/// How old a launch may be when a worker takes plan time from it. One that may be older, because the worker or the network
/// stood still, is answered with a heartbeat, whose answer tells plan time anew.
pub const LAUNCH_AGE_MAX: Duration = Duration::from_millis(500);

/// How long a worker that is to launch asks for plan time until it takes whatever answer comes.
pub const LAUNCH_WAIT: Duration = Duration::from_secs(3);

/// Characters of a reason that others give: a worker that takes no part in a run, or a caller that ends a connection.
pub const REASON_CHARS_MAX: usize = 1_000;

/// How long a leader waits for the last deltas of a run beyond the stop time-out before it ends the run without them.
pub const LAST_DELTAS_WAIT: Duration = Duration::from_secs(15);

/// How often the coordinator looks at the clock.
pub const COORDINATOR_TICK: Duration = Duration::from_millis(50);

/// Messages that wait for the coordinator.
pub const COORDINATOR_MAILBOX: usize = 1_024;

/// Messages that wait for a worker.
pub const WORKER_MAILBOX: usize = 256;

/// Messages of a worker that wait for its link: more than it may say at once, as what the link does not take is only said
/// again after [`SAY_AGAIN`].
pub const UPLINK_MAILBOX: usize = 2 * DELTAS_IN_FLIGHT_MAX;

/// Messages that wait for the host of an arbiter's users.
pub const HOST_MAILBOX: usize = 256;

/// Rows leased to a worker at once.
pub const ROW_LEASE_MAX: u64 = 1_000_000;

/// Rows that a worker leases at least at once, unless users draw only one.
pub const ROW_LEASE_MIN: u64 = 64;

/// How long the rows that a worker leases should last.
pub const ROW_LEASE_SPAN: Duration = Duration::from_secs(10);

/// How long a run that ends with its data goes on for the rows that workers have, while none is leased.
pub const LAST_ROWS_WAIT: Duration = Duration::from_secs(30);

/// How long a run that fails without one of its workers waits, when the users of one have ended by themselves, for those
/// of the others to end, too.
pub const OTHERS_END_WAIT: Duration = Duration::from_secs(5);

/// Ranges in which rows are leased or settled at once.
pub const ROW_LEASE_RANGES_MAX: usize = 1_000;

/// How often workers that came later are taken into a run, at most, unless the configuration says otherwise.
pub const REBALANCE_EVERY: Duration = Duration::from_secs(30);

/// How often workers send heartbeats unless the configuration says otherwise.
pub const HEARTBEAT: Duration = Duration::from_secs(1);

/// The most often that a leader can ask for heartbeats.
pub const HEARTBEAT_MIN: Duration = Duration::from_millis(10);

/// How long a worker waits for an answer before it says the same again.
pub const SAY_AGAIN: Duration = Duration::from_secs(3);

/// How long a worker waits at most for word of its deltas before it sends them again to a leader that takes long: an entry
/// may follow the one before it only after [`SYNC_INTERVAL`].
pub const DELTAS_AGAIN_MAX: Duration = SYNC_INTERVAL.saturating_mul(2);

/// How often a worker says by itself that it has released slots. Later it does so when it is asked.
pub const RELEASED_SAID_MAX: u32 = 10;

/// Deltas that are on their way to a leader at once.
pub const DELTAS_IN_FLIGHT_MAX: usize = 32;

/// How far ahead the arrivals of slots change hands: long enough for all arbiters to hear of it, and more than the plan
/// clocks of two workers differ.
pub const HANDOVER_AHEAD: Duration = Duration::from_millis(100);

/// How long a worker that leaves waits for its last deltas to be safe.
pub const RETIRE_WAIT: Duration = Duration::from_secs(30);

/// How long the users of a worker that leaves may take to stop, whatever the run's stop time-out is: what they measure has
/// to be sealed and safe within [`RETIRE_WAIT`].
pub const RETIRE_STOP_MAX: Duration = Duration::from_secs(15);

/// How long a silent worker stays part of its run unless the configuration says otherwise.
pub const LOST_AFTER: Duration = Duration::from_secs(60);

/// How long a leader waits for participants to get ready for a run.
pub const READY_WAIT: Duration = Duration::from_secs(60);

/// How far ahead of its first user a leader launches a run, so that every worker has heard of it at 0.
pub const LAUNCH_AHEAD: Duration = Duration::from_millis(200);

/// How long the users of a worker whose lease has ended may take to stop.
pub const DRAIN_MAX: Duration = Duration::from_secs(5);

/// How long a proposal or a read may wait for the log before it counts as lost.
pub const PROPOSAL_WAIT: Duration = Duration::from_secs(5);

/// Proposals of one leader that wait for the log.
pub const PROPOSALS_MAX: usize = 1_024;

/// How often the view of a run is made anew while it goes on.
pub const VIEW_EVERY: Duration = Duration::from_millis(250);

/// How long a view waits for more statistics when some have come: all workers report at about the same time.
pub const VIEW_GATHERS: Duration = Duration::from_millis(100);

/// Size of the deltas that one entry of the log merges; one that is larger has an entry of its own.
pub const BATCH_BYTES_MAX: usize = 1024 * 1024;

/// Statistics that a leader proposes per second, before it waits for more of them to be merged into one entry.
pub const MERGE_BYTES_PER_S_MAX: u64 = 2_000_000;

/// The widest interval between two entries of statistics.
pub const SYNC_INTERVAL: Duration = Duration::from_secs(10);

/// Size of the deltas that a leader keeps until they are proposed; workers send further ones again.
pub const DELTAS_BUFFERED_BYTES_MAX: usize = 64 * 1024 * 1024;

/// How long a new leader waits for a majority of the participants to say where they are in plan time; then one is enough.
pub const PLAN_TIME_WAIT: Duration = Duration::from_secs(1);

/// How long a new leader waits for any participant to say where it is in plan time before it goes by the statistics.
pub const PLAN_TIME_GUESS_AFTER: Duration = Duration::from_secs(10);

/// How far ahead in plan time an edit takes effect: as long as word of it may take to every worker, and then to all of its
/// arbiters. A worker that hears of it later keeps the old rate of arrivals for longer than others.
pub const EDIT_AHEAD: Duration = LAUNCH_AHEAD.saturating_add(HANDOVER_AHEAD);

/// How soon a leader says something again that a worker has not confirmed.
pub const REMIND_EVERY: Duration = Duration::from_secs(2);

/// How soon a leader sends a scenario again to a worker that does not seem to have it.
pub const SEND_SCENARIO_AGAIN: Duration = Duration::from_secs(10);

/// How long a leader waits for the next delta of a worker before it tells the worker what it has.
pub const DELTAS_OVERDUE: Duration = Duration::from_secs(5);

/// Share of all slots below which evening out a load is not worth a move, as a divisor.
pub const REBALANCE_SLOTS_DIVISOR: u64 = 50;

/// How often a leader repeats the plan to the workers of a run, whether it has changed or not.
pub const REPEAT_PLAN_EVERY: Duration = Duration::from_secs(5);

/// How soon a worker asks again whose name another process has.
pub const NOT_NOW_RETRY: Duration = Duration::from_secs(2);

/// How long a leader waits for workers that were there before it led, if no run goes on. Whoever comes later registers again.
pub const AWAITED_WORKERS_WAIT: Duration = Duration::from_secs(3);

/// Heartbeats that a worker may miss before another process may take its name.
pub const RIVAL_HEARTBEATS: u32 = 2;

/// How long a leader remembers that a process was turned away whose name another one has.
pub const RIVAL_REMEMBERED: Duration = Duration::from_secs(30);

/// Processes that a leader remembers to have turned away because another one has their name.
pub const RIVALS_MAX: usize = 100;

/// How long after the answer to its order a fault of a drill begins.
pub const FAULT_AHEAD: Duration = Duration::from_millis(200);

/// Longest fault of a drill that ends by itself.
pub const FAULT_MAX: Duration = Duration::from_secs(60);
