//! The identity of a line in the statistics: a request or a transaction.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::text::cut_at;
use crate::limits;
use akrida_text::one_line::one_line;
use akrida_text::path_ids::collapse_name;

/// What kind of thing is measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum EndpointKind {
    /// Requests: they make up the totals.
    Request,
    /// Shown beside requests, not part of the totals: transactions, and what a locustfile logs to a single entry.
    Group,
}

/// The identity of a line of the statistics.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct EndpointKey {
    /// The name; first, because tables are sorted by it.
    pub name: Arc<str>,
    /// The method (`GET`), or `GROUP`.
    pub method: Arc<str>,
    /// Request or group.
    pub kind: EndpointKind,
}

impl EndpointKey {
    #[must_use]
    pub fn request(method: &str, name: &str) -> Self {
        Self { name: name.into(), method: method.into(), kind: EndpointKind::Request }
    }

    /// A transaction.
    #[must_use]
    pub fn group(name: &str) -> Self {
        Self { name: name.into(), method: "GROUP".into(), kind: EndpointKind::Group }
    }

    /// The line that collects what exceeds the limit of names.
    #[must_use]
    pub fn other(kind: EndpointKind) -> Self {
        match kind {
            EndpointKind::Request => Self::request("", limits::OTHER),
            EndpointKind::Group => Self::group(limits::OTHER),
        }
    }

    /// Whether it is one of [`Self::group`].
    #[must_use]
    pub fn is_transaction(&self) -> bool {
        self.kind == EndpointKind::Group && &*self.method == "GROUP"
    }

    /// Whether it is [`Self::other`].
    #[must_use]
    pub fn is_other(&self) -> bool {
        *self.name == *limits::OTHER && *self == Self::other(self.kind)
    }

    /// The endpoint that it is as evidence: `/orders/[id]` for `/orders/7`.
    #[must_use]
    pub fn without_ids(&self) -> Self {
        Self { name: collapse_name(&self.name).into(), ..self.clone() }.bounded()
    }

    /// The same with name and method cut to `limits::ENDPOINT_NAME_CHARS_MAX`.
    #[must_use]
    pub fn bounded(self) -> Self {
        self.cut_to_bound().unwrap_or(self)
    }

    /// What is left of a key that exceeds `limits::ENDPOINT_NAME_CHARS_MAX`; `None` if it does not.
    pub(super) fn cut_to_bound(&self) -> Option<Self> {
        let cut = |text: &Arc<str>| cut_at(text, limits::ENDPOINT_NAME_CHARS_MAX - 1);
        let (name, method) = (cut(&self.name), cut(&self.method));
        (name.is_some() || method.is_some()).then(|| Self {
            name: name.unwrap_or_else(|| Arc::clone(&self.name)),
            method: method.unwrap_or_else(|| Arc::clone(&self.method)),
            kind: self.kind,
        })
    }
}

/// `GET /cart`, on one line.
impl fmt::Display for EndpointKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(one_line(&format!("{} {}", self.method, self.name)).trim_start())
    }
}
