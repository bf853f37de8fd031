//! Tests of the wiring, with a host that records what it is asked to do.

use akrida_model::ids::{LogIndex, ProposalId};
use akrida_state::master_side::HostId;
use akrida_state::member::Member;
use akrida_state::record::Record;
use akrida_wire::Leadership;
use akrida_wire::master_side::ToHost;
use bytes::Bytes;

use super::*;
use crate::master::CommandResult;

#[derive(Default)]
struct Recorder {
    proposed: Vec<Bytes>,
    sent: Vec<(u8, Downstream)>,
    calls: Vec<&'static str>,
}

impl Host<(), u8> for Recorder {
    fn now(&self) -> Now {
        Now { mono_us: 0, unix_ms: 0 }
    }

    fn propose(&mut self, _: ProposalId, record: Bytes) {
        self.proposed.push(record);
    }

    fn read(&mut self, _: u64) {}

    fn report_applied(&mut self, _: LogIndex, _: bool) {
        self.calls.push("report");
    }

    fn save_snapshot(&mut self, _: LogIndex, _: Bytes) {}

    fn send(&mut self, _: &WorkerId, link: &u8, message: Downstream) {
        self.sent.push((*link, message));
    }

    fn send_to_host(&mut self, _: &HostId, _: ToHost) {}

    fn answer(&mut self, (): (), _: CommandResult) {
        self.calls.push("answer");
    }

    fn observe(&mut self, notice: Notice<'_, ()>, _: &Master<()>) {
        if matches!(notice, Notice::Applied { .. }) {
            self.calls.push("applied");
        }
    }
}

fn start() -> (Wiring<(), u8>, Recorder) {
    (Wiring::new(Settings::default(), 1), Recorder::default())
}

fn commit(record: Bytes) -> LogEvent {
    LogEvent::Committed(vec![Committed { index: LogIndex(1), record }])
}

fn encode(command: Command) -> Bytes {
    Record { proposal: ProposalId(99), time_ms: 0, request: None, command }.to_bytes().into()
}

#[test]
fn the_host_sees_an_entry_before_its_proposer_is_answered() {
    let (mut wiring, mut host) = start();
    wiring.receive_log(&mut host, LogEvent::Leads { term: 1 }).unwrap();
    wiring.act(&mut host, |master, now| master.command(Command::NoteRequest, None, (), now));
    let record = host.proposed.remove(0);
    wiring.receive_log(&mut host, commit(record)).unwrap();
    assert_eq!(host.calls, ["applied", "answer", "report"]);
}

#[test]
fn the_end_of_a_replaced_link_does_not_detach_the_worker() {
    let (mut wiring, mut host) = start();
    let (worker, incarnation) = (WorkerId("w".into()), Incarnation(1));
    wiring.attach(&mut host, worker.clone(), incarnation, 1);
    wiring.attach(&mut host, worker.clone(), incarnation, 2);
    wiring.detach(&mut host, worker.clone(), incarnation, &1, true);
    host.sent.clear();
    wiring.receive_log(&mut host, LogEvent::Leads { term: 3 }).unwrap();
    assert_eq!(host.sent, [(2, Downstream::Leadership(Leadership::Leads { term: 3 }))]);
    wiring.detach(&mut host, worker, incarnation, &2, true);
    assert_eq!(wiring.dismiss(&mut host), 0);
}

#[test]
fn workers_get_the_addresses_of_members_but_not_of_masters_that_have_yet_to_join() {
    let (mut wiring, mut host) = start();
    wiring.attach(&mut host, WorkerId("w".into()), Incarnation(1), 1);
    let member = |name: &str, id| Member {
        id: RaftId(id),
        name: name.into(),
        host: "h".into(),
        port: 1,
        web_port: 2,
        priority: 0,
    };
    wiring.receive_log(&mut host, commit(encode(Command::SetMembers(vec![member("a", 1), member("b", 0)])))).unwrap();
    wiring.attach(&mut host, WorkerId("late".into()), Incarnation(1), 2);
    let follows = Downstream::Leadership(Leadership::Follows { term: 0 });
    let masters = Downstream::Masters(vec![MasterEndpoint { name: "a".into(), host: "h".into(), port: 1 }]);
    assert_eq!(host.sent, [(1, follows.clone()), (1, masters.clone()), (2, follows), (2, masters)]);
}

#[test]
fn an_unreadable_entry_or_a_newer_version_stops_the_master() {
    for (record, reason) in [
        (Bytes::from_static(b"\xff\xff"), "entry 1 of the log cannot be applied"),
        (encode(Command::RaiseVersion(cluster_version::NEWEST + 1)), "install the version"),
    ] {
        let (mut wiring, mut host) = start();
        let divergence = wiring.receive_log(&mut host, commit(record)).unwrap_err().to_string();
        assert!(divergence.contains(reason), "{divergence}");
        assert!(host.calls.is_empty(), "{:?}", host.calls);
    }
}
