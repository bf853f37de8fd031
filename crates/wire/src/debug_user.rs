//! One user of a scenario that a worker runs outside any run. Nothing of it is replicated.

use std::sync::Arc;

use akrida_model::bundle::Bundle;
use serde::{Deserialize, Serialize};

/// The size of the output in a report, and of its error.
pub const OUTPUT_BYTES_MAX: usize = 512 * 1024;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DebugOrder {
    pub id: u64,
    /// The user is of its first selected class.
    pub bundle: Arc<Bundle>,
    /// Whether bodies and extracted values are left out.
    pub no_samples: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DebugReport {
    /// That of the order.
    pub id: u64,
    /// Masked.
    pub output: Arc<str>,
    pub failures: u64,
    /// Why the user did not start, or did not finish.
    pub error: Option<Arc<str>>,
}

impl DebugReport {
    /// That of a user without output.
    #[must_use]
    pub fn from_error(id: u64, error: &str) -> Self {
        Self { id, error: Some(error[..error.floor_char_boundary(OUTPUT_BYTES_MAX)].into()), ..Self::default() }
    }

    pub(crate) fn is_bounded(&self) -> bool {
        self.error.iter().chain([&self.output]).all(|text| text.len() <= OUTPUT_BYTES_MAX)
    }
}
