//! Internal to Akrida: its interface may change in any release.
//!
//! What a process needs of the operating system: signals, standard streams, files, limits and clocks.

pub mod container;
pub mod cpu;
pub mod disk;
pub mod durable_directory;
pub mod file;
mod interrupts;
pub mod memory;
pub mod preflight;
pub mod shutdown;
pub mod stdio;
pub mod supervisor;
mod system;
pub mod transient_error;
pub mod wall_clock;

pub use system::{LocalAddress, PreciseTimer, create_memory_file, defer_port_choice, enlarge_pipe, is_hangup_ignored};

/// The exit code that shells report for a killed process.
const KILLED: i32 = 128 + 9;

/// Exits immediately, as if the process had been killed: no peer is notified, and nothing more is sent or written.
pub fn die(why: &str) -> ! {
    tracing::error!("this process exits immediately: {why}");
    std::process::exit(KILLED)
}
