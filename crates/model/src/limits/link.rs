//! Bounds of the links between masters and workers.

use std::time::Duration;

/// Largest body of a frame between masters and workers.
pub const FRAME_BYTES_MAX: usize = 64 * 1024 * 1024;

/// How often it is said again that callers of one address are refused for one reason.
pub const REFUSED_SAID_EVERY: Duration = Duration::from_secs(10);

/// How long an operator is shown that callers were refused.
pub const REFUSED_SHOWN: Duration = Duration::from_secs(60);

/// Addresses and reasons of refused callers that are told apart; further ones are counted together.
pub const REFUSED_KINDS_MAX: usize = 256;

/// Refused callers that an operator is shown, each with its reason.
pub const REFUSED_SHOWN_MAX: usize = 10;

/// Characters kept of what a caller that is refused says that its name is.
pub const REFUSED_NAME_CHARS_MAX: usize = 64;

/// Largest body of a frame before the other side has proved who it is.
pub const HANDSHAKE_FRAME_BYTES_MAX: usize = 4 * 1024;

/// How long a handshake may take, TLS included.
pub const HANDSHAKE_DEADLINE: Duration = Duration::from_secs(5);

/// Handshakes under way at once. Few enough that their cryptography does not keep the other links of the thread waiting.
pub const HANDSHAKES_MAX: usize = 400;

/// How long a handshake has before it may be ended because others wait.
pub const HANDSHAKE_PATIENCE: Duration = Duration::from_secs(1);

/// How long a refused connection stays, so that the reason gets to the other side.
pub const REFUSED_LINGER: Duration = Duration::from_secs(1);

/// Longest name of a master or worker.
pub const NODE_NAME_BYTES_MAX: usize = 255;

/// Size of what a worker says of itself: its tags, its version and how much it can do.
pub const WORKER_PROFILE_BYTES_MAX: u64 = 16 * 1024;

/// Connections that a master takes unless the configuration says otherwise.
pub const CONNECTIONS_MAX: usize = 10_000;

/// Connections that a master takes from one other master: two, and two more while those before them are dying.
pub const PEER_CONNECTIONS_MAX: usize = 4;

/// How long nothing may come on a link before it counts as broken, unless the configuration says otherwise.
pub const LINK_IDLE: Duration = Duration::from_secs(15);

/// How long after it heard of them a worker looks which masters it has no link to.
pub const MASTER_LEARNED_AFTER: Duration = Duration::from_secs(1);

/// How long a worker tries to connect to one address of a master, unless the configuration says otherwise.
pub const LINK_CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// Shortest pause between two attempts of a worker to reach a master, unless the configuration says otherwise.
pub const RECONNECT_INTERVAL: Duration = Duration::from_secs(5);

/// Longest pause between two attempts, in shortest ones.
pub const RECONNECT_INTERVALS_MAX: u32 = 5;

/// Longest pause between two attempts, unless the shortest is longer: a worker must be back before a new leader no longer
/// waits for its last deltas.
pub const RECONNECT_PAUSE_MAX: Duration = Duration::from_secs(8);

/// Shortest pause after a refusal.
pub const REFUSED_RETRY: Duration = Duration::from_secs(15);

/// Frames that wait to be written to a worker or master; if it does not keep up with them, its link ends.
pub const LINK_QUEUE_FRAMES_MAX: usize = 1_024;

/// Bytes that wait to be written to a worker or master.
pub const LINK_QUEUE_BYTES_MAX: usize = FRAME_BYTES_MAX;

/// Bytes that are read from a link, or put together for it, at once.
pub const LINK_CHUNK_BYTES: usize = 64 * 1024;

/// Largest message between masters: a snapshot of the state, which each of them has in memory.
pub const PEER_MESSAGE_BYTES_MAX: usize = 2 * 1024 * 1024 * 1024;

/// Size of the parts in which a longer message goes to another master.
pub const PEER_PART_BYTES: usize = 1024 * 1024;

/// Largest message to another master that goes with the urgent ones; larger ones have a connection of their own.
pub const PEER_URGENT_BYTES_MAX: usize = 256 * 1024;

/// How long a master tries to connect to another one.
pub const PEER_CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// Shortest pause between two attempts of a master to reach another one.
pub const PEER_RECONNECT_MIN: Duration = Duration::from_millis(100);

/// Longest pause between two attempts of a master to reach another one.
pub const PEER_RECONNECT_MAX: Duration = Duration::from_secs(1);

/// How long a link that is closed in good order may take to write what is queued.
pub const LINK_CLOSE_WAIT: Duration = Duration::from_secs(2);

/// Pause before a server accepts again after the system could not give it a connection.
pub const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
