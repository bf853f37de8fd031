//! Internal to Akrida: its interface may change in any release.
//!
//! Sets a machine up as a node of a cluster. The result is an ordinary configuration with `cluster.tls`.
//!
//! - [`init`]: the first master; [`join`]: every other master and worker; [`balancer`]: a load balancer
//! - [`machine`]: where the files are, who owns them, and the service
//! - [`local`]: how commands on a master's machine reach the cluster
//!
//! Nothing is overwritten that cannot be made again, and every command can be repeated after an interruption.

pub mod balancer;
mod config_text;
mod enroll;
pub mod init;
pub mod join;
pub mod local;
pub mod machine;
