//! A Locust worker that sends arbitrary messages: the bridge must survive, its commands must be valid, and a run must
//! end.

use std::collections::BTreeMap;
use std::time::Duration;

use akrida_locust::message::from_worker::read;
use akrida_locust::message::to_worker::ToWorker;
use akrida_locust::session::{Run, Send, Session, SessionOptions};
use akrida_locust::zmtp::frame;
use akrida_locust::zmtp::router::ConnectionId;

/// Maximum number of messages sent, so that no input takes long.
const MESSAGES_MAX: usize = 64;

/// The first byte selects the kind of bridge. Messages follow, each prefixed with one byte for the sender and two for
/// the length. An empty message advances the clock.
pub fn locust_talk(bytes: &[u8]) {
    let Some((kind, mut bytes)) = bytes.split_first() else { return };
    let absence_max = Duration::from_secs(5);
    let mut session =
        Session::new(SessionOptions { end_with_run: kind & 1 == 1, absence_max, began_s: 1_000.0, files: Vec::new() });
    let (mut now, mut orders) = (Duration::ZERO, Orders::default());
    for number in 0..2 {
        session.join(&format!("host_{number}"), ConnectionId::new(number), now);
    }
    if kind & 2 == 0 {
        begin(&mut session, now);
    }
    for at in 0..MESSAGES_MAX {
        let Some((header, rest)) = bytes.split_first_chunk::<3>() else { break };
        let length = usize::from(u16::from_le_bytes([header[1], header[2]])).min(rest.len());
        let (message, rest) = rest.split_at(length);
        bytes = rest;
        if at == MESSAGES_MAX / 2 {
            begin(&mut session, now);
        }
        if message.is_empty() {
            now += Duration::from_millis(250 * u64::from(header[0]));
        } else if let Ok(said) = read(message) {
            let answer = session.receive(ConnectionId::new(u64::from(header[0] % 3)), said, now, 1);
            orders.check(answer);
        }
        orders.check(session.tick(now));
    }
    begin(&mut session, now);
    orders.check(session.end(now));
    for _ in 0..MESSAGES_MAX {
        if session.is_over() {
            let _ = (session.users(), session.cpu_permille(), session.drain(now).total().latency());
            return;
        }
        now = session.next_tick().expect("it waits for something").max(now);
        orders.check(session.tick(now));
    }
    panic!("a run does not end");
}

fn begin(session: &mut Session, now: Duration) {
    session.begin(Run { classes: vec!["A".into(), "B".into()], ..Run::default() });
    session.launched(true);
    session.want(vec![3, 2], None, now);
}

/// The time of the last order to each process.
#[derive(Default)]
struct Orders(BTreeMap<ConnectionId, f64>);

impl Orders {
    fn check(&mut self, sends: impl IntoIterator<Item = Send>) {
        for Send { to, node, message } in sends {
            assert!(message.to_bytes(&node).starts_with(b"\x93"));
            if let ToWorker::Spawn(spawn) = message {
                let last = self.0.insert(to, spawn.timestamp);
                assert!(last.is_none_or(|last| last < spawn.timestamp), "Locust would not obey");
                assert!(spawn.user_classes_count.values().sum::<u64>() <= 5, "more users than are wanted");
            }
        }
    }
}

/// The handshake of ZeroMQ: a greeting, and then a command.
pub fn locust_handshake(bytes: &[u8]) {
    let Some((greeting, command)) = bytes.split_first_chunk::<{ frame::GREETING_BYTES }>() else { return };
    let _ = frame::check_greeting(greeting);
    if let Ok(identity) = frame::identity(command) {
        assert!((1..=255).contains(&identity.len()));
    }
    assert!(frame::answer(command).is_none_or(|pong| pong.len() <= command.len() + 2));
}
