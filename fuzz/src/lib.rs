//! Properties that must hold for any input. `cargo fuzz` searches for inputs that violate them; the workspace's tests
//! run the corpus.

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
