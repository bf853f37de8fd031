//! The limits and timers of this crate.

use std::time::Duration;

/// Passwords that one master checks at once: each check takes 46 MiB.
pub const PASSWORD_CHECKS_AT_ONCE_MAX: usize = 2;

/// How long a password that was right need not be checked in full again, for programs that send it with each request.
pub const PASSWORD_REMEMBERED: Duration = Duration::from_secs(5 * 60);

/// How often a password may be wrong from one address before the next attempt has to wait.
pub const WRONG_PASSWORDS_OF_ADDRESS_MAX: u32 = 10;

/// How often that of one account may be wrong from all addresses that it was not signed in to from.
pub const WRONG_PASSWORDS_OF_ACCOUNT_MAX: u32 = 50;

/// How often one of these attempts is forgiven.
pub const WRONG_PASSWORD_FORGIVEN_EVERY: Duration = Duration::from_secs(10);

/// Addresses and accounts whose attempts one master counts.
pub const WRONG_PASSWORDS_COUNTED_MAX: usize = 10_000;

/// How long a master that cannot reach a pipeline's issuer waits for the leader to accept the token.
pub(crate) const VOUCHING_WAIT: Duration = Duration::from_millis(500);

/// How long a session lasts that was opened without a quorum, unless the outage ends first.
pub const READ_ONLY_SESSION_AGE_MAX: Duration = Duration::from_secs(3_600);

/// Chunks that are taken in at the same time by the web port of one master.
pub const WEB_CHUNKS_AT_ONCE_MAX: usize = 16;

/// Size of a list of chunks that the web port takes: those of all data files of a scenario.
pub const WEB_CHUNK_LIST_BYTES_MAX: usize = 8 * 1024 * 1024;

/// Size of a scenario with those data files that go through the log with it.
pub const BUNDLE_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Length of the notes that people write to a run, in characters.
pub const RUN_NOTES_CHARS_MAX: usize = 2_000;

/// Size of the body of a request to a master, other than one that starts a run.
pub const WEB_BODY_BYTES_MAX: usize = 64 * 1024;

/// Size of the body of a request that starts a run: a scenario with its data files, and the options of the run.
pub const WEB_START_BYTES_MAX: usize = BUNDLE_BYTES_MAX + 1024 * 1024;

/// Requests to start a run that one master reads or executes concurrently; further clients are asked to retry.
pub const WEB_STARTS_AT_ONCE_MAX: usize = 4;

/// Specifications of runs that a master keeps after it made them, for requests that are repeated.
pub const WEB_PREPARATIONS_KEPT: usize = 4;

/// Run documents and scenario outlines that one master builds concurrently; further requests wait.
pub const WEB_DOCUMENTS_AT_ONCE_MAX: usize = 2;

/// How long a body may take to come.
pub const WEB_BODY_WAIT: Duration = Duration::from_secs(30);

/// How often a held request checks for a leader.
pub const WEB_HOLD_STEP: Duration = Duration::from_millis(100);

/// How often a master warns at most that the web port of the leader does not answer.
pub const WEB_LOST_LEADER_WARNED_EVERY: Duration = Duration::from_secs(10);

/// How long a master waits for the leader's view of the cluster before it returns its own.
pub const WEB_STATUS_WAIT: Duration = Duration::from_secs(1);

/// How long a request may wait for news of a run. Balancers wait longer than this.
pub const WEB_NEWS_WAIT_MAX: Duration = Duration::from_secs(5);

/// The maximum age of Locust's cached statistics of an active run; Locust itself caches them for 2 s.
pub const WEB_STATISTICS_AGE_MAX: Duration = Duration::from_secs(1);

/// Live feeds that a master serves at once.
pub const WEB_FEEDS_MAX: usize = 512;

/// How often a live feed sends an event.
pub const WEB_FEED_EVERY: Duration = Duration::from_secs(1);

/// The average interval at which a live feed may send updates: slightly shorter than that of the statistics.
pub const WEB_FEED_NEWS_EVERY: Duration = Duration::from_millis(800);

/// Updates that a live feed may send in a burst, if there were few before.
pub const WEB_FEED_NEWS_AT_ONCE_MAX: u32 = 3;

/// How often a master checks for changes that a live feed sends immediately.
pub const WEB_FEED_POLL_INTERVAL: Duration = Duration::from_millis(200);

/// How long a live feed waits for its master to have applied what the browser has seen elsewhere, before it starts
/// again, if the master does not go on.
pub const WEB_FEED_CATCH_UP_WAIT: Duration = Duration::from_secs(5);

/// The same for a master that goes on applying entries meanwhile.
pub const WEB_FEED_BEHIND_MAX: Duration = Duration::from_secs(10);

/// How long a live feed waits for the other side to take an event, before it is closed.
pub const WEB_FEED_TAKE_WAIT: Duration = Duration::from_secs(30);

/// The largest frame that a live feed's client may send: it has no data to send.
pub const WEB_FEED_FRAME_BYTES_MAX: usize = 1_024;

/// How long a master without a leader is still ready, at least.
pub const WEB_READY_GRACE_MIN: Duration = Duration::from_secs(10);

/// Connections to the web port of a master, for each of its threads.
pub const WEB_CONNECTIONS_MAX: usize = 1_024;

/// Threads that serve the web port of a master.
pub const WEB_THREADS: usize = 2;

/// Connections to the web port, of all its threads, above which none is kept that is idle.
pub const WEB_CONNECTIONS_KEPT_MAX: usize = WEB_THREADS * WEB_CONNECTIONS_MAX * 3 / 4;

/// Connections to the web port that wait to be accepted.
pub const WEB_BACKLOG: u32 = 512;

/// When the server answers an incomplete head with 408. A connection without any request is closed silently a second
/// earlier, since the server's clock may be half a second behind.
pub const WEB_HEAD_TIMEOUT: Duration = akrida_config::limits::WEB_HEAD_WAIT.saturating_add(Duration::from_secs(1));

/// How long an idle connection to the web port is kept: longer than balancers keep theirs.
pub const WEB_KEEP_ALIVE: Duration = Duration::from_secs(75);

/// How long requests in flight get when the web port closes.
pub const WEB_STOP_GRACE: Duration = Duration::from_secs(6);

/// WebSockets of hosts of master-side code that a master serves at once.
pub const WEB_HOSTS_MAX: usize = 32;

/// How long such a socket may be silent before it is closed.
pub const WEB_HOST_IDLE: Duration = Duration::from_secs(30);

/// Size of the body of a request to a custom route.
pub const WEB_CUSTOM_BODY_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Requests to custom routes that one master serves at once.
pub const WEB_CUSTOM_AT_ONCE_MAX: usize = 64;

/// How long a custom route may take.
pub const WEB_CUSTOM_TIMEOUT: Duration = Duration::from_secs(30);

/// Idempotency keys of requests to custom routes that a master remembers.
pub const WEB_CUSTOM_KEYS_MAX: usize = 1_024;

/// How often the view of a run is made for the feeds that name it, at most.
pub const WEB_NAMED_VIEW_EVERY: Duration = Duration::from_millis(500);

/// The body of a request to join, or to renew a certificate.
pub const WEB_JOIN_BYTES_MAX: usize = 8 * 1024;

/// Such requests that are handled at once.
pub const WEB_JOINS_AT_ONCE_MAX: usize = 32;

/// Logins of command lines that wait for their confirmation, and of them from one network.
pub(crate) const DEVICE_LOGINS_MAX: usize = 2_000;
pub(crate) const DEVICE_LOGINS_OF_NETWORK_MAX: usize = 50;

/// How long a code stays valid after its command line has last asked.
pub(crate) const DEVICE_SILENCE_MAX: Duration = Duration::from_secs(15);

/// How long the leader waits for a command line with a code that it does not know: longer than a client pauses.
pub(crate) const DEVICE_CODE_WAIT: Duration = Duration::from_secs(3);

/// The longest name of a machine.
pub(crate) const MACHINE_CHARS_MAX: usize = 100;
