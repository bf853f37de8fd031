//! A master does without transparent huge pages.
//!
//! The allocator asks for them, and a page of 2 MiB is resident as soon as any of it is used. A master has many threads
//! that each keep a little, so most of its memory would be pages that are nearly empty. Users lie densely, and the
//! processes that run them keep theirs.

use nix::sys::prctl::set_thp_disable;

/// From now on this process gets none, whatever the system's setting is (`PR_SET_THP_DISABLE` in prctl(2)).
pub(crate) fn do_without() {
    if let Err(error) = set_thp_disable(true) {
        tracing::debug!(%error, "transparent huge pages stay on");
    }
}
