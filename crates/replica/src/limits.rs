//! The limits and timers of this crate.

use std::time::Duration;

/// Entries in one message of Raft; a larger entry travels alone.
pub const RAFT_MESSAGE_BYTES_MAX: u64 = 1024 * 1024;

/// Messages with entries that a leader may send to a follower before the first is acknowledged.
pub const RAFT_INFLIGHT_MESSAGES_MAX: usize = 64;

/// Largest record that may be proposed.
pub const RAFT_RECORD_BYTES_MAX: usize = 32 * 1024 * 1024;

/// Records that a leader holds before they are committed; further ones are dropped.
pub const RAFT_UNCOMMITTED_BYTES_MAX: u64 = 64 * 1024 * 1024;

/// Reads that wait for a quorum; further ones are dropped.
pub const RAFT_READS_MAX: usize = 1_024;

/// Committed entries that were handed out and are not applied; further ones wait in the log.
pub const RAFT_UNAPPLIED_ENTRIES_MAX: u64 = 1_024;

/// Size of such entries. One entry may exceed it alone.
pub const RAFT_UNAPPLIED_BYTES_MAX: usize = 16 * 1024 * 1024;

/// How many times as large as the latest snapshot the entries since are when the next one is taken: the expansion factor
/// of Ongaro's dissertation on Raft, section 5.1.2. The disk keeps the entries of two such rounds.
pub const RAFT_SNAPSHOT_EXPANSION: usize = 2;

/// Entries before which no snapshot is taken for that reason: it would free no memory, since so many stay there anyway.
pub const RAFT_SNAPSHOT_ENTRIES_MIN: u64 = RAFT_TAIL_ENTRIES;

/// Entries after which a snapshot is taken however large it is.
pub const RAFT_SNAPSHOT_ENTRIES_MAX: u64 = 20_000;

/// Size of the entries after which a snapshot is taken however large it is.
pub const RAFT_SNAPSHOT_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Entries before a snapshot that stay in memory, so that a follower that is a little behind needs no snapshot.
pub const RAFT_TAIL_ENTRIES: u64 = 1_000;

/// Size of such entries.
pub const RAFT_TAIL_BYTES: usize = 32 * 1024 * 1024;

/// How far a follower may be behind to count as caught up, in entries.
pub const RAFT_CAUGHT_UP_ENTRIES: u64 = 100;

/// How long a leader waits for its disk before it gives leadership to a master whose disk answers.
pub const RAFT_DISK_PATIENCE: Duration = Duration::from_secs(3);

/// Ticks between the probes of a master without a leader: 100 ms in the program.
pub const PROBE_EVERY_TICKS: u64 = 5;

/// Ticks for which a probe shows that its sender has no leader.
pub const PROBE_VALID_TICKS: u64 = 3 * PROBE_EVERY_TICKS;

/// Ticks that a quorum without a leader waits for the other voters, unless the election timeout is shorter: 3 s in the
/// program. A master that is running reconnects within 2 s.
pub const FAST_ELECTION_GRACE_TICKS: u64 = 150;
