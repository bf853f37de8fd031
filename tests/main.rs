//! The program as a whole: real processes, real sockets, and the real tools that surround it.
//!
//! One test binary, because each is linked with the whole program. Modules are grouped by what they need.

mod config;
mod e2e;
mod layout;
mod log_store;
mod privileged;
mod released;
mod support;
mod system;
