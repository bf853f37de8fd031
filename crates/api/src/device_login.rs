//! `akrida login` over HTTP: a command line shows a code, and a signed-in user confirms it in a browser.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::Identity;

/// Begins the login of a command line, or asks what has become of it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PollDeviceLogin {
    /// The name of its machine, which the confirming page shows.
    pub machine: String,
    /// The secret of the first response; null in the first request.
    #[serde(default)]
    pub attempt: Option<String>,
}

/// The login of a command line. It must be polled every few seconds until it is confirmed.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DeviceLogin {
    /// A secret that the command line keeps until it is signed in.
    pub attempt: String,
    /// What the user confirms.
    pub code: String,
    /// The page for that: a URL, or a path on the master that was asked.
    pub page: String,
    /// Null until it is confirmed.
    pub granted: Option<DeviceGrant>,
}

/// The session of a command line.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DeviceGrant {
    /// The secret, to be sent as `Authorization: Bearer`.
    pub token: String,
    pub identity: Identity,
}

/// Names a login that waits.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DeviceCode {
    /// The code that the command line shows.
    pub code: String,
}

/// Who asks to be signed in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Device {
    /// The name that the machine gives itself.
    pub machine: String,
    /// The address that it asks from.
    pub from: String,
}
