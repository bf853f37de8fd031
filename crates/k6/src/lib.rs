//! k6 scripts as a kind of test. Each worker drives the user's own `k6` through one execution segment.

mod archive;
mod caveats;
mod collector;
mod control;
mod hooks;
mod interruptions;
mod kind;
mod limits;
mod log;
mod outline;
mod output;
mod pauses;
mod process;
mod program;
mod runner;
mod script;
mod segment;
mod setup_secrets;
mod summary;
mod threshold;

pub use self::kind::{K6Kind, WithK6, is_script};
