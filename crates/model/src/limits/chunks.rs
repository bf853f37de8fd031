//! Bounds of large data files: their chunks, and the room that these may take.

use std::time::Duration;

/// Size of the chunks in which large files are kept and sent.
pub const CHUNK_BYTES: usize = 1024 * 1024;

/// Size of the data files of a scenario that go with it through the log; what does not fit goes in chunks.
pub const INLINE_FILES_BYTES_MAX: usize = 1024 * 1024;

/// Chunks that one question is about.
pub const CHUNKS_COMPARED_MAX: usize = 4_096;

/// Chunks that are sent to one master, or fetched by one process, at the same time.
pub const CHUNKS_AT_ONCE: usize = 4;

/// Questions of other masters about chunks that one master answers at the same time; further ones get no answer.
pub const CHUNK_QUESTIONS_MAX: usize = 64;

/// How long an answer about chunks may take.
pub const CHUNK_ANSWER_WAIT: Duration = Duration::from_secs(10);

/// How soon a worker asks its masters again for a chunk that none of them could give.
pub const CHUNK_ASKED_AGAIN: Duration = Duration::from_millis(20);

/// How long a worker looks for a chunk that no master gives it.
pub const CHUNK_SEARCH_MAX: Duration = Duration::from_secs(60);

/// How long chunks are kept that nothing needs: a run that is repeated finds its files.
pub const CHUNKS_KEPT_UNUSED: Duration = Duration::from_secs(24 * 3_600);

/// The same while the disk has less than twice the reserve free: longer than an upload takes.
pub const CHUNKS_KEPT_UNUSED_SHORT_OF_ROOM: Duration = Duration::from_secs(10 * 60);

/// What chunks of files leave free on a disk of this size: the log of a master must be able to grow.
#[must_use]
pub const fn disk_reserve_bytes(size_bytes: u64) -> u64 {
    let of_small_disk = size_bytes / 4;
    if of_small_disk < DISK_RESERVE_BYTES_MAX { of_small_disk } else { DISK_RESERVE_BYTES_MAX }
}

const DISK_RESERVE_BYTES_MAX: u64 = 2 * 1024 * 1024 * 1024;

/// Disk for chunks of files, of one master or worker.
pub const CHUNKS_STORED_BYTES_MAX: u64 = 32 * 1024 * 1024 * 1024;

/// Disk for chunks that nothing needs; the ones that were used longest ago go first.
pub const CHUNKS_UNUSED_BYTES_MAX: u64 = 8 * 1024 * 1024 * 1024;

/// How often a master looks whether it has all chunks that the state names.
pub const CHUNKS_LOOK_EVERY: Duration = Duration::from_secs(2);

/// How often chunks are removed that nothing needs.
pub const CHUNKS_TIDY_EVERY: Duration = Duration::from_secs(60);

/// The slowest that files may get to a worker, in bytes per second: a run waits for its workers as long as that takes.
pub const FILES_BYTES_PER_S_MIN: u64 = 2_000_000;

/// Chunks that are taken in at the same time by the web port of one master.
pub const WEB_CHUNKS_AT_ONCE_MAX: usize = 16;

/// Size of a list of chunks that the web port takes: those of all data files of a scenario.
pub const WEB_CHUNK_LIST_BYTES_MAX: usize = 8 * 1024 * 1024;
