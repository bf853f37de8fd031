//! The body of error answers.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The body of every answer that is no success.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema, thiserror::Error)]
#[error("{reason}")]
pub struct ApiError {
    /// A word for programs, such as `no_leader`.
    pub error: String,
    /// A message for the user. Programs should read `error` instead.
    pub reason: String,
}

impl ApiError {
    /// An error.
    #[must_use]
    pub fn new(error: &str, reason: impl Into<String>) -> Self {
        Self { error: error.to_owned(), reason: reason.into() }
    }
}
