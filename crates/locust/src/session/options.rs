//! What differs between a session with our own processes and one with workers that connect by themselves.

use std::time::Duration;

use super::peer::Peer;
use crate::message::from_worker::Program;
use crate::message::to_worker::{File, Locustfile};

/// How Locust processes are treated.
#[derive(Clone, Debug, PartialEq)]
pub struct SessionOptions {
    /// Whether they end with the run. Others stop their users, and wait for the next run.
    pub end_with_run: bool,
    /// How long the users of a process whose connection has ended wait for it before others take them over.
    pub absence_max: Duration,
    /// Seconds since 1970 when the session began.
    pub began_s: f64,
    /// What those get that ask for a locustfile.
    pub files: Vec<File>,
}

impl SessionOptions {
    /// Whether a process runs Locust without our package, and so reports neither open requests nor why users end.
    pub(super) fn is_locusts_own(&self, peer: &Peer) -> bool {
        !self.end_with_run && peer.program == Program::Locust
    }

    pub(super) fn locustfile(&self) -> Locustfile {
        if self.files.is_empty() {
            return Locustfile::Error("the bridge was started without -f and has no locustfile".to_owned());
        }
        Locustfile::Locustfiles(self.files.clone())
    }
}
