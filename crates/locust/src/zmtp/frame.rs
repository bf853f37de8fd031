//! The bytes of ZMTP 3 with the mechanism NULL: greeting, frames and commands, as pure functions.
//!
//! <https://rfc.zeromq.org/spec/23/>. What peers older than version 3 send is not understood.

use akrida_text::one_line::one_line;

use crate::limits::IDENTITY_BYTES_MAX;

/// Length of a greeting.
pub const GREETING_BYTES: usize = 64;

/// More frames of the same message follow.
const MORE: u8 = 1;
/// The length takes eight bytes.
const LONG: u8 = 2;
/// The frame is a command.
const COMMAND: u8 = 4;

/// Why a peer is not understood.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Malformed {
    /// The first bytes are not those of ZeroMQ.
    #[error("it does not speak ZeroMQ")]
    NotZeromq,
    /// It speaks a version from before 3.0.
    #[error("it speaks version {0} of ZeroMQ's protocol, and 3 is needed")]
    Version(u8),
    /// It wants encryption or a password.
    #[error("it wants the mechanism {0}, and Locust has only NULL")]
    Mechanism(String),
    /// A frame has flags that do not exist.
    #[error("a frame has the flags {0:#x}")]
    Flags(u8),
    /// A frame is longer than is taken.
    #[error("a frame of {bytes} bytes is too long, at most {max} are taken")]
    TooLong {
        /// Its length.
        bytes: u64,
        /// The longest.
        max: usize,
    },
    /// The first command is no READY with an identity.
    #[error("it sent no identity")]
    NoIdentity,
    /// Its socket is of another type than Locust's workers have.
    #[error("its socket is a {0}, and workers have a DEALER")]
    SocketType(String),
    /// A message has several parts.
    #[error("a message of several parts, and Locust sends one")]
    SeveralParts,
}

/// The greeting of a server.
#[must_use]
pub fn greeting() -> [u8; GREETING_BYTES] {
    let mut greeting = [0; GREETING_BYTES];
    (greeting[0], greeting[9], greeting[10]) = (0xff, 0x7f, 3);
    greeting[12..16].copy_from_slice(b"NULL");
    greeting
}

/// Whether a peer can be talked to that greets so.
///
/// # Errors
/// Why not.
pub fn check_greeting(greeting: &[u8; GREETING_BYTES]) -> Result<(), Malformed> {
    if greeting[0] != 0xff || greeting[9] & 1 != 1 {
        return Err(Malformed::NotZeromq);
    }
    if greeting[10] < 3 {
        return Err(Malformed::Version(greeting[10]));
    }
    match greeting[12..32].split(|byte| *byte == 0).next() {
        Some(b"NULL") => Ok(()),
        mechanism => Err(Malformed::Mechanism(shown(mechanism.unwrap_or_default()))),
    }
}

/// What a frame begins with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Flags(u8);

impl Flags {
    /// The first byte of a frame.
    ///
    /// # Errors
    /// If it cannot be one.
    pub fn from_byte(byte: u8) -> Result<Self, Malformed> {
        if byte & !(MORE | LONG | COMMAND) == 0 { Ok(Self(byte)) } else { Err(Malformed::Flags(byte)) }
    }

    /// How many bytes its length takes.
    #[must_use]
    pub fn length_bytes(self) -> usize {
        if self.0 & LONG == 0 { 1 } else { 8 }
    }

    #[must_use]
    pub fn is_command(self) -> bool {
        self.0 & COMMAND != 0
    }

    /// Whether more frames of the same message follow.
    #[must_use]
    pub fn has_more(self) -> bool {
        self.0 & MORE != 0
    }
}

/// The length of a frame from its bytes, big end first.
///
/// # Errors
/// If the frame is longer than is taken.
pub fn length(bytes: &[u8], max: usize) -> Result<usize, Malformed> {
    let length = bytes.iter().fold(0_u64, |sum, byte| sum << 8 | u64::from(*byte));
    usize::try_from(length).ok().filter(|length| *length <= max).ok_or(Malformed::TooLong { bytes: length, max })
}

/// A message in one frame.
#[must_use]
pub fn message(body: &[u8]) -> Vec<u8> {
    framed(0, body)
}

/// The command with which a server ends its handshake.
#[must_use]
pub fn ready() -> Vec<u8> {
    let mut body = name("READY");
    body.extend(name("Socket-Type"));
    body.extend(6_u32.to_be_bytes());
    body.extend(b"ROUTER");
    framed(COMMAND, &body)
}

/// The ERROR command, which carries the reason why a peer is rejected.
#[must_use]
pub fn error(reason: &str) -> Vec<u8> {
    let mut body = name("ERROR");
    let reason = &reason.as_bytes()[..reason.len().min(255)];
    body.push(reason.len() as u8);
    body.extend(reason);
    framed(COMMAND, &body)
}

/// The answer to a command, if it needs one: a PING has two bytes of a time to live and then what the PONG repeats.
#[must_use]
pub fn answer(command: &[u8]) -> Option<Vec<u8>> {
    let context = command.strip_prefix(b"\x04PING")?.get(2..)?;
    let mut body = name("PONG");
    body.extend(&context[..context.len().min(16)]);
    Some(framed(COMMAND, &body))
}

/// Who a peer is, by its READY.
///
/// # Errors
/// If the peer is not a worker, or sends no identity.
pub fn identity(command: &[u8]) -> Result<String, Malformed> {
    let mut rest = command.strip_prefix(b"\x05READY").ok_or(Malformed::NoIdentity)?;
    let mut identity = None;
    while let Some((name, value, after)) = property(rest) {
        if name.eq_ignore_ascii_case(b"Socket-Type") && value != b"DEALER" {
            return Err(Malformed::SocketType(shown(value)));
        }
        if name.eq_ignore_ascii_case(b"Identity") {
            identity = std::str::from_utf8(value).ok();
        }
        rest = after;
    }
    // It goes into logs, where control characters could forge lines.
    let fits =
        |identity: &&str| (1..=IDENTITY_BYTES_MAX).contains(&identity.len()) && !identity.chars().any(char::is_control);
    identity.filter(fits).map(str::to_owned).ok_or(Malformed::NoIdentity)
}

/// Makes a peer's bytes safe to log.
fn shown(said: &[u8]) -> String {
    one_line(&String::from_utf8_lossy(said)).to_string()
}

/// The first property: name, value, and what follows them.
fn property(bytes: &[u8]) -> Option<(&[u8], &[u8], &[u8])> {
    let (length, rest) = bytes.split_first()?;
    let (name, rest) = rest.split_at_checked(usize::from(*length))?;
    let (length, rest) = rest.split_first_chunk::<4>()?;
    let (value, rest) = rest.split_at_checked(usize::try_from(u32::from_be_bytes(*length)).ok()?)?;
    Some((name, value, rest))
}

fn name(name: &str) -> Vec<u8> {
    [&[name.len() as u8], name.as_bytes()].concat()
}

fn framed(flags: u8, body: &[u8]) -> Vec<u8> {
    let mut frame = Vec::with_capacity(body.len() + 9);
    match u8::try_from(body.len()) {
        Ok(length) => frame.extend([flags, length]),
        Err(_) => {
            frame.push(flags | LONG);
            frame.extend((body.len() as u64).to_be_bytes());
        }
    }
    frame.extend(body);
    frame
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// As libzmq 4.3 sends it.
    const READY_OF_WORKER: &[u8] = b"\x05READY\x0bSocket-Type\x00\x00\x00\x06DEALER\x08Identity\x00\x00\x00\x06host_1";

    #[test]
    fn a_worker_says_who_it_is() {
        assert_eq!(identity(READY_OF_WORKER), Ok("host_1".to_owned()));
        assert_eq!(identity(b"\x05READY\x0bSocket-Type\x00\x00\x00\x06DEALER"), Err(Malformed::NoIdentity));
        assert_eq!(identity(b"\x05READY\x0bSocket-Type\x00\x00\x00\x03REQ"), Err(Malformed::SocketType("REQ".into())));
        assert_eq!(identity(b"\x05HELLO"), Err(Malformed::NoIdentity));
    }

    #[test]
    fn no_peer_forges_lines_of_the_log() {
        assert_eq!(identity(b"\x05READY\x08Identity\x00\x00\x00\x03a\nb"), Err(Malformed::NoIdentity));
        let socket_type = identity(b"\x05READY\x0bSocket-Type\x00\x00\x00\x03a\nb");
        assert_eq!(socket_type, Err(Malformed::SocketType("a b".into())));
    }

    #[test]
    fn other_protocols_versions_and_mechanisms_are_told_apart() {
        assert_eq!(check_greeting(&greeting()), Ok(()));
        let changed = |at: usize, bytes: &[u8]| {
            let mut changed = greeting();
            changed[at..at + bytes.len()].copy_from_slice(bytes);
            check_greeting(&changed)
        };
        assert_eq!(changed(0, b"GET / HTTP"), Err(Malformed::NotZeromq));
        assert_eq!(changed(10, &[1]), Err(Malformed::Version(1)));
        assert_eq!(changed(12, b"CURVE"), Err(Malformed::Mechanism("CURVE".into())));
    }

    #[test]
    fn frames_have_short_and_long_lengths() {
        assert_eq!(message(b"ab"), [0, 2, b'a', b'b']);
        let long = message(&[7; 300]);
        assert_eq!(&long[..9], [2, 0, 0, 0, 0, 0, 0, 1, 44]);
        assert_eq!(length(&long[1..9], 300), Ok(300));
        assert_eq!(length(&long[1..9], 299), Err(Malformed::TooLong { bytes: 300, max: 299 }));
        assert_eq!(length(&[0xff; 8], 299), Err(Malformed::TooLong { bytes: u64::MAX, max: 299 }));
        assert!(Flags::from_byte(8).is_err() && Flags::from_byte(6).is_ok_and(Flags::is_command));
    }

    #[test]
    fn a_ping_is_answered_with_what_it_says() {
        assert_eq!(answer(b"\x04PING\x00\x0ahello"), Some(b"\x04\x0a\x04PONGhello".to_vec()));
        assert_eq!(answer(b"\x04PING\x00\x0a"), Some(b"\x04\x05\x04PONG".to_vec()));
        assert_eq!(answer(b"\x04PING"), None);
    }

    proptest! {
        #[test]
        fn no_bytes_cause_a_panic(bytes in prop::collection::vec(any::<u8>(), 0..80), greeting: [u8; 32]) {
            let with_name = [b"\x05READY", &bytes[..]].concat();
            let _ = (identity(&bytes), identity(&with_name), answer(&bytes));
            let mut whole = [0; GREETING_BYTES];
            whole[..32].copy_from_slice(&greeting);
            let _ = check_greeting(&whole);
        }
    }
}
