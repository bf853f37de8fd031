//! The messages on the stream between a bridge and master-side code. All are in the format of Locust's protocol. Those of
//! Locust processes and for them pass unchanged; the ones here are added. `messages.py` has the same names.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::Value;

use super::from_worker::Report;
use super::to_worker::message;

/// What the names of our own messages begin with.
const OURS: &str = "akrida_";

/// A process reports that its users have stopped at the end of the run.
pub const USERS_STOPPED: &str = "akrida_users_stopped";

/// What Locust's workers send by themselves, and send again.
const STOCK: [&str; 7] = ["heartbeat", "stats", "spawning", "spawning_complete", "exception", "logs", "client_stopped"];

/// A process is ready; `index` is its number, if it counts the processes of all workers.
#[must_use]
pub fn connect(node: &str, index: Option<u32>) -> Vec<u8> {
    message("akrida_connect", index, node)
}

/// A process is gone.
#[must_use]
pub fn disconnect(node: &str) -> Vec<u8> {
    message("akrida_disconnect", (), node)
}

/// All processes of this bridge have fired `init`. Answered by [`FromMasterSide::Synced`].
#[must_use]
pub fn ready() -> Vec<u8> {
    message("akrida_ready", (), "")
}

/// Whether a message that one host may have missed is worth sending to the next.
#[must_use]
pub fn outlives_host(bytes: &[u8]) -> bool {
    let is_state = |kind: &str| STOCK.contains(&kind) || (kind.starts_with(OURS) && kind != USERS_STOPPED);
    address(bytes).is_ok_and(|(kind, _)| !is_state(&kind))
}

/// What master-side code sends.
#[derive(Clone, Debug, PartialEq)]
pub enum FromMasterSide {
    /// A message for the process of this name.
    ForProcess(String),
    /// It has handled everything up to [`ready`].
    Synced,
    /// What users start with from now on.
    Job(Job),
    /// A ramp has reached so many users.
    SpawningComplete(u64),
    /// All users are to stop, in a run that goes on.
    Stop,
    /// Requests that master-side code has made.
    Stats(Box<Report>),
}

/// What Locust's master puts into each `spawn` message, apart from the user counts.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
pub struct Job {
    /// The base URL of the target, if there is one for all classes.
    pub host: Option<String>,
    /// Parsed options, by their names.
    pub options: BTreeMap<String, Value>,
    /// The classes of users who start from now on.
    pub classes: BTreeMap<String, JobClass>,
}

/// The share of a user class.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
pub struct JobClass {
    pub weight: f64,
    /// Exactly this many users; 0 for none.
    pub fixed_count: u64,
}

#[derive(Deserialize)]
struct UserCount {
    user_count: u64,
}

/// Reads a message of master-side code. Those without a node are for the bridge.
///
/// # Errors
/// If it is none.
pub fn read(bytes: &[u8]) -> Result<FromMasterSide, rmp_serde::decode::Error> {
    let (kind, node) = address(bytes)?;
    Ok(match kind.as_str() {
        _ if !node.is_empty() => FromMasterSide::ForProcess(node),
        "akrida_synced" => FromMasterSide::Synced,
        "akrida_job" => FromMasterSide::Job(data(bytes)?),
        "spawning_complete" => FromMasterSide::SpawningComplete(data::<UserCount>(bytes)?.user_count),
        "stop" => FromMasterSide::Stop,
        "stats" => FromMasterSide::Stats(data(bytes)?),
        _ => return Err(rmp_serde::decode::Error::Uncategorized(format!("unknown message {kind:?}"))),
    })
}

/// The type and the node of a message.
fn address(bytes: &[u8]) -> Result<(String, String), rmp_serde::decode::Error> {
    rmp_serde::from_slice(bytes).map(|(kind, IgnoredAny, node)| (kind, node))
}

fn data<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, rmp_serde::decode::Error> {
    rmp_serde::from_slice(bytes).map(|(IgnoredAny, data, IgnoredAny)| data)
}
