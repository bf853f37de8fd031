//! Internal to Akrida: its interface may change in any release.
//!
//! Talks to a cluster over HTTP, through whichever master answers.
//!
//! A request is made of one master after the other until one answers it (`exchange`); its key makes that harmless. So
//! neither a master that is gone nor an election is an error, as long as it ends within the client's timeout.

mod access;
mod cluster_client;
pub mod error;
mod exchange;
mod fault;
mod follow;
mod host_link;
mod http_client;
pub mod limits;
mod locate;
mod queue;
mod retry;
mod scenarios;
mod setup;
mod token_command;

pub use cluster_client::{ClusterClient, Detail};
pub use error::{ClientError, describe_no_cluster};
pub use follow::{FollowedRun, follow};
pub use host_link::host_link;
pub use http_client::http_client;
pub use retry::RetryPolicy;
pub use token_command::authorize_by_command;
