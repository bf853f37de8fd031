//! Properties that must hold for any bytes. `cargo fuzz` looks for bytes that break it; the tests of the workspace try
//! the corpus.

#[cfg(feature = "config")]
pub mod config;
#[cfg(feature = "locust")]
pub mod locust;
#[cfg(feature = "protocols")]
pub mod protocols;
pub mod readers;
pub mod talk;

pub use readers::{frames, messages, records, scenario};
pub use talk::worker_talk;
