//! What kinds of responses each name got. A paired run counts them, to show that both builds give the same answers.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::endpoint::EndpointKey;
use crate::limits::ENDPOINTS_MAX;

/// Further kinds of a name are left out.
pub const KINDS_OF_NAME_MAX: usize = 16;

/// The last response to an HTTP request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ResponseKind {
    pub status: u16,
    pub is_html: bool,
    /// Whether a redirect has led to it.
    pub is_redirected: bool,
}

/// Counts by name and kind, of at most `ENDPOINTS_MAX` names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResponseKinds(pub BTreeMap<EndpointKey, BTreeMap<ResponseKind, u64>>);

impl ResponseKinds {
    pub fn add(&mut self, key: &EndpointKey, kind: ResponseKind, count: u64) {
        if self.0.len() < ENDPOINTS_MAX && !self.0.contains_key(key) {
            self.0.insert(key.clone(), BTreeMap::new());
        }
        if let Some(row) = self.0.get_mut(key).filter(|row| row.len() < KINDS_OF_NAME_MAX || row.contains_key(&kind)) {
            let known = row.entry(kind).or_default();
            *known = known.saturating_add(count);
        }
    }

    /// Adds others.
    pub fn merge(&mut self, other: &Self) {
        for (key, row) in &other.0 {
            row.iter().for_each(|(kind, count)| self.add(key, *kind, *count));
        }
    }
}

impl fmt::Display for ResponseKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let html = if self.is_html { " and HTML" } else { "" };
        write!(f, "status {}{html}{}", self.status, if self.is_redirected { " after a redirect" } else { "" })
    }
}
