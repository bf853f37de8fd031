//! Who started a run, or created a named scenario.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Owner {
    /// The account or token. Without authentication it is the name that the client claimed.
    pub name: Arc<str>,
    /// The client's address, if it was not authenticated.
    pub address: Option<Arc<str>>,
}

impl fmt::Display for Owner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.address {
            Some(address) => write!(f, "{}@{address}", self.name),
            None => f.write_str(&self.name),
        }
    }
}
