//! The limits and timers of this crate.

use std::time::Duration;

/// Memory for pages of a master's log file.
pub const LOG_CACHE_BYTES: usize = 16 * 1024 * 1024;

/// Snapshots that a master keeps on disk: the newest, and the one before in case the newest is damaged. The log on the disk
/// reaches back to that one.
pub const SNAPSHOTS_KEPT: usize = 2;

/// Size of the pieces in which a snapshot is written and synced.
pub const SNAPSHOT_PIECE_BYTES: usize = 4 * 1024 * 1024;

/// How often the log writer checks whether the snapshot being written in the background is complete.
pub const SNAPSHOT_POLL_INTERVAL: Duration = Duration::from_millis(50);

/// How long a better master must have been healthy and caught up before it is given leadership.
pub const FAIL_BACK_STEADY: Duration = Duration::from_secs(30);

/// Least time between two such transfers.
pub const FAIL_BACK_REST: Duration = Duration::from_secs(5 * 60);

/// Least time between the end of a run and such a transfer.
pub const FAIL_BACK_IDLE: Duration = Duration::from_secs(5);

/// What waits for the raft thread; more messages of other masters are lost, more proposals dropped.
pub const RAFT_INBOX: usize = 2_048;

/// Writes that wait for the disk. At half as many the raft thread takes no new work.
pub const RAFT_WRITES_MAX: usize = 1_024;

/// The most inbox items that the raft thread handles before it checks the clock again.
pub const RAFT_TURN: usize = 256;

/// The minimum interval between two updates of the published group status.
pub const RAFT_STATUS_EVERY: Duration = Duration::from_millis(100);

/// How often a master without data asks the others.
pub const FORMATION_STEP: Duration = Duration::from_millis(250);

/// How often a master that waits for the cluster to form logs the reason.
pub const FORMATION_SAYS_EVERY: Duration = Duration::from_secs(15);

/// How long a master that waits to join is remembered after its last message.
pub const JOINER_REMEMBERED: Duration = Duration::from_secs(10);
