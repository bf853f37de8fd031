//! The errors of requests to a cluster.

use std::time::Duration;

use akrida_api::queue::RUN_WAS_STARTED;
use akrida_api::{ApiError, FILES_LACKING};

/// Why there is no good answer.
#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    /// No master answered, or none that could act, for as long as the client was patient. What was asked may have been
    /// done all the same.
    #[error("no master of {masters} was available for {} s: {last}", .waited.as_secs())]
    Unreachable {
        /// Who was asked.
        masters: String,
        /// For how long.
        waited: Duration,
        /// The last master's response, or why it did not respond.
        last: String,
    },
    /// No master can be spoken with until the operator changes an address or a certificate. Nothing was asked.
    #[error("{0}")]
    Insecure(String),
    /// The masters belong to several clusters, and none has a majority of them. Nothing was asked.
    #[error("{0}, and none has a majority of them: name the masters of one with --masters")]
    SeveralClusters(String),
    /// A load balancer reaches masters of several clusters.
    #[error("{0}: correct the load balancer, or name the masters of one with --masters")]
    MixedBalancer(String),
    /// The cluster refuses.
    #[error("{error}")]
    Refused {
        /// The status of the answer.
        status: u16,
        error: ApiError,
    },
    /// A data file that the cluster needs cannot be sent.
    #[error("{0}")]
    File(std::io::Error),
    /// The answer is none of a master of Akrida.
    #[error("{master} sent a response that is not from Akrida: {reason}")]
    Malformed {
        /// Who answered.
        master: String,
        /// What is wrong.
        reason: String,
    },
}

/// For a command that names no masters, and finds none at the address of this machine's.
#[must_use]
pub fn describe_no_cluster(address: &str) -> String {
    format!("no cluster: --masters and AKRIDA_MASTERS name none, and no master is on this machine ({address})")
}

impl ClientError {
    /// Whether the cluster reports that there is no such run.
    #[must_use]
    pub fn is_no_such_run(&self) -> bool {
        matches!(self, Self::Refused { error, .. } if error.error == "no_such_run")
    }

    /// Whether the cluster reports that no scenario has that name.
    #[must_use]
    pub fn is_no_such_scenario(&self) -> bool {
        matches!(self, Self::Refused { error, .. } if error.error == "no_such_scenario")
    }

    /// Whether the cluster reports that it is busy with another run.
    #[must_use]
    pub fn is_run_active(&self) -> bool {
        matches!(self, Self::Refused { error, .. } if error.error == "run_is_active")
    }

    /// Whether the cluster reports that the run has left the queue to start.
    #[must_use]
    pub fn is_run_started(&self) -> bool {
        matches!(self, Self::Refused { error, .. } if error.error == RUN_WAS_STARTED)
    }

    /// Whether the cluster reports that the run's data files must be uploaded first.
    #[must_use]
    pub fn is_files_lacking(&self) -> bool {
        matches!(self, Self::Refused { error, .. } if error.error == FILES_LACKING)
    }
}
