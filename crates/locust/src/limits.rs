//! Every bound and interval of the bridge.

use std::time::Duration;

/// Longest name that a Locust process may give itself, in bytes. ZeroMQ allows no more.
pub const IDENTITY_BYTES_MAX: usize = 255;

/// Longest message that is taken from a Locust process: a report of some thousand names.
pub const MESSAGE_BYTES_MAX: usize = 64 * 1_024 * 1_024;

/// Longest message that is accepted before a peer has identified itself.
pub const HANDSHAKE_BYTES_MAX: usize = 4 * 1_024;

/// How long a peer may take to identify itself.
pub const HANDSHAKE_WAIT: Duration = Duration::from_secs(10);

/// Connections of Locust processes at once.
pub const CONNECTIONS_MAX: usize = 5_000;

/// Messages that wait to be sent to a Locust process; one that takes none for so long loses its connection.
pub const QUEUE_MAX: usize = 1_000;

/// Orders and events that wait for the bridge.
pub const MAILBOX: usize = 1_024;

/// Shortest time between two changes of the users of a process: Locust gives up the last one to begin with the next.
pub const SPAWN_EVERY: Duration = Duration::from_millis(200);

/// How long further users wait for a process that is still creating the last ones. Locust's master allows as much.
pub const SPAWN_WAIT: Duration = Duration::from_secs(1);

/// A process that runs alone and has sent no report by then is blocked, as by a database driver in `test_start`.
pub const FIRST_REPORT_MAX: Duration = Duration::from_millis(1_900);

/// The least sampled CPU time of which a run gives shares, in microseconds. They are then exact to a few per cent.
pub const SAMPLED_US_MIN: u64 = 1_000_000;

/// The sampled CPU time from which an active run gives them, so that they are there when `generator_cpu` is.
pub const SAMPLED_US_EARLY: u64 = 7_000_000;

/// Lines of a locustfile whose sampled time is kept apart.
pub const SAMPLED_LINES_MAX: usize = 2_000;

/// Functions of a locustfile that a notice names, and the characters of each name and file.
pub const BUSIEST_FUNCTIONS_MAX: usize = 5;
pub const FUNCTION_CHARS_MAX: usize = 60;

/// How long after a change a process may report the wrong user counts before the spawn command is resent.
pub const SPAWN_AGAIN: Duration = Duration::from_secs(1);

/// How long the users of a process whose connection has ended wait for it to come back before others take them over.
pub const ABSENCE_MAX: Duration = Duration::from_secs(5);

/// How long the processes of a lost bridge wait, without users, for this one to join their run. Masters take workers into a
/// run every half a minute.
pub const JOIN_WAIT: Duration = Duration::from_secs(60);

/// Time for the tasks of the users that they had.
pub const JOIN_STOP_TIMEOUT: Duration = Duration::from_secs(1);

/// How long a connected process may be silent. Locust sends a message every second, unless its code never yields.
pub const SILENCE_MAX: Duration = Duration::from_secs(30);

/// Time between two reports of a process.
pub const REPORT_INTERVAL: Duration = Duration::from_secs(1);

/// How late a report is from which on its process was blocked.
pub const REPORT_DELAY_NOTED: Duration = Duration::from_millis(900);

/// Time between two reports of a process, of which there is one each second, from which on it stalled.
pub const STANDSTILL_MIN: Duration = Duration::from_secs(3);

/// Kinds of generator errors that are taken from one report; further ones are counted together.
pub const GENERATOR_ERROR_KINDS_MAX: usize = 32;

/// Longest such kind; the rest is cut.
pub const GENERATOR_ERROR_CHARS_MAX: usize = 200;

/// How long our own processes get for the import and `init`, which may load a data set. The leader waits longer for its
/// workers, so it receives the reason for a failure.
pub const START_WAIT: Duration = Duration::from_secs(30 * 60);

/// How long the Locust workers of a bridge get to become ready for a run.
pub const READY_WAIT: Duration = Duration::from_secs(50);

/// An import or an `init` that takes longer gets a line in the log.
pub const SLOW_START: Duration = Duration::from_secs(10);

/// That of an import.
pub const SLOW_IMPORT: &str = "waiting for the import of the locustfile";

/// How long a run waits for a first Locust worker to connect to a bridge that has none.
pub const FIRST_WAIT: Duration = Duration::from_secs(15);

/// How long a reset of the statistics waits for the processes to report what belongs before it.
pub const RESET_REPORT_WAIT: Duration = Duration::from_millis(500);

/// How long a process gets for its last report and its end, once its users had their time to stop.
pub const LAST_REPORT_WAIT: Duration = Duration::from_secs(10);

/// How long a process that has ended in the middle of a run stays away before another one is started.
pub const RESTART_AFTER: Duration = Duration::from_secs(1);

/// How long `on_stop` and the listeners of `test_stop` may take in our own processes, after the stop timeout. They give up on
/// their users after a minute.
pub const STOP_WAIT: Duration = Duration::from_secs(75);

/// How long the code of a locustfile may take from the end of its run to its exit code.
pub const VERDICT_WAIT: Duration = Duration::from_secs(60);

/// How long a host waits for the leader to record its exit code.
pub const FINISH_WAIT: Duration = Duration::from_secs(5);

/// How long a worker waits for master-side code that does not answer, before a run and at its end.
pub const MASTER_SIDE_WAIT: Duration = Duration::from_secs(5);

/// Longest message between master-side code and a worker. `messages.py` has the same.
pub const RELAYED_MESSAGE_BYTES_MAX: usize = 8 * 1_024 * 1_024;

/// With more undelivered, reports and heartbeats are not relayed: the rest of the buffer is for the file's own messages.
pub const RELAYED_REPORT_BACKLOG_BYTES_MAX: usize = 8 * 1_024 * 1_024;

/// With more that the controller process has not read, a host accepts no messages of workers.
pub const CONTROLLER_BACKLOG_BYTES_MAX: usize = 16 * 1_024 * 1_024;

/// How often a master loads its locustfile again within one run.
pub const RELOADS_MAX: u32 = 3;

/// Requests for routes of a locustfile that wait for their response.
pub const ROUTE_REQUESTS_MAX: usize = 256;

/// Longest part of a request in one frame of the client socket. `client/link.py` has the same.
pub const CLIENT_PAYLOAD_BYTES_MAX: usize = 8 * 1_024 * 1_024;

/// Large request bodies that are cached for one process. `client/link.py` has the same.
pub const CLIENT_BODIES_MAX: usize = 4;

/// Combinations of TLS settings and client certificates that stay loaded for one process.
pub const CLIENT_TLS_SETTINGS_MAX: usize = 256;

/// Lines that a process may write before the log is open.
pub const HELD_LINES_MAX: usize = 1_000;

/// How long the last lines of a process that has ended are waited for. They are in its pipe by then.
pub const LAST_LINES_WAIT: Duration = Duration::from_secs(1);

/// How many of a process's last lines are kept to explain a failure.
pub const LAST_LINES: usize = 80;

/// Longest line of a process that is logged.
pub const LINE_BYTES_MAX: u64 = 4_096;

/// Arrivals, rows and orders that wait for a Locust process, and draws that wait for a row. A greenlet has a few at most.
pub const EXTENSION_QUEUE_MAX: usize = 1_000_000;

/// Statuses of a user that wait for its actor. It has one for each arrival, and a last one.
pub const USER_STATUSES_MAX: usize = 4;

/// The memory of an `HttpUser`, which is assumed for each user until its process has been measured again.
pub const USER_BYTES: u64 = 25_000;
