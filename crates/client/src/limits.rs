//! The limits and timers of this crate.

use std::time::Duration;

/// How long a client repeats a request until a master answers it: longer than any election.
pub const CLIENT_PATIENCE: Duration = Duration::from_secs(60);

/// How long an operator who wants to know how a cluster is waits for a master that answers: any of them does, also
/// without a leader.
pub const CLIENT_STATUS_PATIENCE: Duration = Duration::from_secs(10);

/// How long a client first waits before it asks all masters again.
pub const CLIENT_PAUSE_MIN: Duration = Duration::from_millis(200);

/// How long a client waits at most before it asks all masters again.
pub const CLIENT_PAUSE_MAX: Duration = Duration::from_secs(2);

/// How long a client waits for the answer of one master: longer than that master holds a request.
pub const CLIENT_ANSWER_WAIT: Duration = Duration::from_secs(8);

/// How long a client waits for the answer to a request that starts a run or reads a whole state.
pub const CLIENT_LONG_ANSWER_WAIT: Duration = Duration::from_secs(40);

/// How long a client waits for the other masters' cluster ids once a majority has reported the same.
pub const CLIENT_CLUSTER_ID_WAIT: Duration = Duration::from_millis(200);

/// How often a client that follows a run polls its statistics.
pub const CLIENT_VIEW_EVERY: Duration = Duration::from_secs(1);

/// How often a client asks whether its queued run has started.
pub const CLIENT_QUEUE_EVERY: Duration = Duration::from_millis(250);

/// How often a client checks whether a cluster without a queue has become idle.
pub const CLIENT_TURN_EVERY: Duration = Duration::from_secs(2);

/// How long a client keeps following a run while no master is reachable.
pub const CLIENT_RUN_LOST_AFTER: Duration = Duration::from_secs(300);

/// Orders of an operator that wait to be sent to the cluster.
pub const CLIENT_ORDERS_WAITING_MAX: usize = 64;

/// How long a host's link may be silent, or take to connect, before the next master is tried.
pub const HOST_LINK_TIMEOUT: Duration = Duration::from_secs(2);

/// The least time that one attempt of a host's link at all masters takes.
pub const HOST_LINK_ROUND_MIN: Duration = Duration::from_millis(200);

/// Requests to a single address that show the masters behind it: a load balancer has other clients in between.
pub const CLIENT_BALANCER_SAMPLES: usize = 15;

/// The shortest and the longest time between two runs of the command that prints a token.
pub(crate) const TOKEN_RENEWAL_MIN: Duration = Duration::from_secs(1);
pub(crate) const TOKEN_RENEWAL_MAX: Duration = Duration::from_secs(60);

/// How often `akrida login` asks whether it is confirmed.
pub const LOGIN_POLL_EVERY: Duration = Duration::from_secs(1);

/// How long a command that gives no first token is run again, in case its issuer is down.
pub const TOKEN_COMMAND_PATIENCE: Duration = Duration::from_secs(15);
