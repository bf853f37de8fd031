//! The ends of the path between a run's master-side code and its workers. The leader only relays.
//!
//! - [`stream`]: delivers messages once and in order over a path that loses and repeats segments
//! - [`host`]: claims a run, applies actions once, and keeps a stream with each worker

pub mod host;
pub mod stream;
