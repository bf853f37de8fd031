//! The wall clock: for times that people read or that are sent to other machines.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// The time at which the monotonic clock read zero, by the clock that this process follows; 0 if that is the machine's.
static ORIGIN_UNIX_MS: AtomicU64 = AtomicU64::new(0);

/// Milliseconds since the Unix epoch, by the machine's clock or that of [`follow`]. It may jump, also back.
#[must_use]
pub fn now_unix_ms() -> u64 {
    match ORIGIN_UNIX_MS.load(Ordering::Relaxed) {
        0 => read_machine_unix_ms(),
        origin_unix_ms => origin_unix_ms.saturating_add(read_monotonic_clock().as_millis() as u64),
    }
}

/// The machine's own clock; 0 if it is before the epoch.
#[must_use]
pub fn read_machine_unix_ms() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis() as u64)
}

/// The same in seconds, as certificates have it.
#[must_use]
pub fn read_machine_unix_s() -> i64 {
    (read_machine_unix_ms() / 1_000).cast_signed()
}

/// Time since this function was first called.
#[must_use]
pub fn read_monotonic_clock() -> Duration {
    static START: LazyLock<Instant> = LazyLock::new(Instant::now);
    START.elapsed()
}

/// Makes [`now_unix_ms`] continue from this time in the whole process, or with `None` return to the machine's clock.
pub fn follow(unix_ms: Option<u64>) {
    let elapsed_ms = read_monotonic_clock().as_millis() as u64;
    ORIGIN_UNIX_MS.store(unix_ms.map_or(0, |unix_ms| unix_ms.saturating_sub(elapsed_ms)), Ordering::Relaxed);
}
