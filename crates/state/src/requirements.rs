//! What a run requires of its workers, and whether a worker meets that.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::command::WorkerPolicy;
use crate::worker::{Unavailability, Worker};

/// What each worker of a run must be able to do.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Requirements {
    /// The kind of its test.
    pub kind: Arc<str>,
    /// The servers that it is known to use.
    pub servers: Vec<Server>,
}

/// What a worker is set up to run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Support {
    /// The kinds of test.
    pub kinds: Vec<Arc<str>>,
    /// Whether it runs its own copy of a test, which may differ from the run's.
    pub has_own_copy: bool,
    /// The servers that it may use; any if there are none.
    pub allowed_servers: Vec<Server>,
}

/// A server that gets load.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Server {
    /// As in a URL, in lower case.
    pub host: Arc<str>,
    /// Among allowed servers, `None` stands for any.
    pub port: Option<u16>,
}

/// Why a run cannot use a worker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Mismatch {
    Tags,
    Kind,
    Servers,
    Unavailable(Unavailability),
}

impl Mismatch {
    /// Follows a number of workers.
    pub(super) fn describe(self) -> &'static str {
        match self {
            Self::Tags => "without its tags",
            Self::Kind => "not set up for this kind of test",
            Self::Servers => "not allowed to reach its hosts",
            Self::Unavailable(Unavailability::Unresponsive) => "not responding",
            Self::Unavailable(Unavailability::LowMemory) => "low on memory",
            Self::Unavailable(Unavailability::Draining) => "shutting down",
        }
    }
}

impl Support {
    fn allows(&self, server: &Server) -> bool {
        let covers = |own: &Server| own.host == server.host && (own.port.is_none() || own.port == server.port);
        self.allowed_servers.is_empty() || self.allowed_servers.iter().any(covers)
    }
}

impl WorkerPolicy {
    /// Whether a worker has its tags and meets its requirements.
    #[must_use]
    pub fn selects(&self, worker: &Worker) -> bool {
        self.find_mismatch(worker).is_none()
    }

    /// A 0.2.0 worker does not report what it supports, so it is tried.
    pub(super) fn find_mismatch(&self, worker: &Worker) -> Option<Mismatch> {
        if !worker.profile.has_tags(&self.select_tags) {
            return Some(Mismatch::Tags);
        }
        let (required, support) = self.requirements.as_ref().zip(worker.profile.support.as_ref())?;
        if !support.kinds.contains(&required.kind) {
            return Some(Mismatch::Kind);
        }
        required.servers.iter().any(|server| !support.allows(server)).then_some(Mismatch::Servers)
    }
}
