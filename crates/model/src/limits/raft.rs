//! Bounds of the Raft group, its log and its snapshots.

use std::time::Duration;

/// Memory for pages of a master's log file.
pub const LOG_CACHE_BYTES: usize = 16 * 1024 * 1024;

/// Snapshots that a master keeps on disk: the newest, and the one before in case the newest is damaged. The log on the disk
/// reaches back to that one.
pub const SNAPSHOTS_KEPT: usize = 2;

/// Size of the pieces in which a snapshot is written and synced.
pub const SNAPSHOT_PIECE_BYTES: usize = 4 * 1024 * 1024;

/// How often the thread that writes the log looks whether a snapshot is written beside it.
pub const SNAPSHOT_LOOK_EVERY: Duration = Duration::from_millis(50);

/// Entries in one message of Raft; a larger entry travels alone.
pub const RAFT_MESSAGE_BYTES_MAX: u64 = 1024 * 1024;

/// Messages with entries that a leader sends to a follower before it hears of the first.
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

/// How long a better master must have been healthy and caught up before it is given the lead.
pub const FAIL_BACK_STEADY: Duration = Duration::from_secs(30);

/// Least time between two such transfers.
pub const FAIL_BACK_REST: Duration = Duration::from_secs(5 * 60);

/// How long a leader waits for its disk before it gives the lead to a master whose disk answers.
pub const RAFT_DISK_PATIENCE: Duration = Duration::from_secs(3);

/// What waits for the raft thread; more messages of other masters are lost, more proposals dropped.
pub const RAFT_INBOX: usize = 2_048;

/// Writes that wait for the disk. At half as many the raft thread takes no new work.
pub const RAFT_WRITES_MAX: usize = 1_024;

/// Work that the raft thread takes before it looks at the clock again.
pub const RAFT_TURN: usize = 256;

/// Least time between two looks at the group that others are shown.
pub const RAFT_STATUS_EVERY: Duration = Duration::from_millis(100);

/// How often a master without data asks the others.
pub const FORMATION_STEP: Duration = Duration::from_millis(250);

/// How often a master that waits says why.
pub const FORMATION_SAYS_EVERY: Duration = Duration::from_secs(15);

/// How long a master that waits to join is remembered after it was last heard.
pub const JOINER_REMEMBERED: Duration = Duration::from_secs(10);
