//! What notices add keeps its bytes, and reaches earlier releases in the forms that they know.

use akrida_model::ids::{Incarnation, RunId, WorkerId};
use akrida_model::layout::Versioned;
use akrida_model::plan::Plan;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::stats::script::ScriptReport;
use akrida_notice::selector::Selector;
use akrida_notice::{Code, Level, Notice};
use akrida_results::notices::ListedNotice;
use akrida_state::ClusterState;
use akrida_state::command::{Command, RunSpec};
use akrida_state::gate::Gate;
use akrida_state::master_side::HostAction;
use akrida_state::worker::WorkerProfile;
use akrida_wire::FromWorker;

use crate::fixtures::state_after;
use crate::golden::compare;
use crate::golden::variants::sample_of;

const RUN: RunId = RunId(7);

fn notice() -> Notice {
    Notice::new(Code::ValuesRounded, "cost is rounded").about("cost").with_count(3)
}

pub(crate) fn from_worker() -> FromWorker {
    FromWorker::Notice { run: RUN, notice: notice() }
}

pub(crate) fn command() -> Command {
    Command::RecordNotice { run: RUN, worker: WorkerId("w".into()), notice: notice() }
}

pub(crate) fn host_action() -> HostAction {
    HostAction::Notice(notice())
}

fn spec(fail_on: &[&str]) -> RunSpec {
    let fail_on = fail_on.iter().map(|text| Selector::parse(text).unwrap()).collect();
    let codes = [Code::PartUnchecked, Code::SecretsInPlainText, Code::ProxyIgnored];
    RunSpec {
        gate: Some(Gate { fail_on, ..Gate::default() }),
        notices: codes.into_iter().map(|code| Notice::new(code, code.as_str())).collect(),
        ..RunSpec::of_one_class("a.yml", "A", Plan::new(1, SpawnRate::ONE_PER_SECOND, None))
    }
}

fn start(spec: RunSpec) -> Command {
    Command::StartRun { run: RUN, spec: Box::new(spec) }
}

#[test]
fn they_keep_their_bytes() {
    let (worker, incarnation) = (WorkerId("w".into()), Incarnation(1));
    let register = Command::RegisterWorker { worker: worker.clone(), incarnation, profile: WorkerProfile::default() };
    let start = start(spec(&["worker_lost", "option_ignored=--dns"]));
    let state = state_after([Command::RaiseVersion(8), register, start.clone(), command()]);
    let listed = ListedNotice { workers: vec![worker], ..ListedNotice::from(&notice()) };
    let samples = [
        ("snapshot".to_owned(), state.to_bytes()),
        sample_of("start", &start),
        sample_of("command", &command()),
        sample_of("from-worker", &from_worker()),
        sample_of("host-action", &host_action()),
        sample_of("listed", &listed),
        sample_of("levels", &Level::ALL),
        sample_of("ended-loads", &ScriptReport { ended_loads: 2, ..ScriptReport::default() }),
    ];
    let stored = ClusterState::from_bytes(&compare("notices", &samples)[0].1).unwrap();
    assert_eq!(stored, state);
    assert_eq!(stored.run().map(|run| (run.rules_version(), run.list_notices().count())), Some((8, 1)));
}

#[test]
fn an_earlier_cluster_gets_their_texts_and_refuses_fail_on() {
    let act = Command::HostAct { run: RUN, epoch: 1, seq: 1, at_us: 0, action: host_action() };
    for command in [command(), act, start(spec(&[]))] {
        assert_eq!([7, 8].map(|version| command.find_unsupported(version)), [Some("notices"), None]);
    }
    assert_eq!(from_worker().into_protocol(7), Some(FromWorker::Warning { run: RUN, text: notice().text }));
    assert_eq!(from_worker().into_protocol(8), Some(from_worker()));
    let explanation = FromWorker::Notice { run: RUN, notice: Notice::new(Code::PythonTime, "90 % in sign") };
    assert_eq!(explanation.into_protocol(7), None);
    assert_eq!(ScriptReport { ended_loads: 2, ..ScriptReport::default() }.find_newer(7), Some("ended_loads"));

    let [mut plain, mut gated] = [spec(&[]), spec(&["worker_lost"])];
    [&mut plain, &mut gated].into_iter().for_each(RunSpec::downgrade_notices);
    assert_eq!(plain.storage_warning.as_deref(), Some("secrets_in_plain_text"));
    assert_eq!(plain.gate.as_ref().unwrap().scenario_gaps, ["part_unchecked".into()]);
    assert_eq!(start(plain).find_unsupported(7), None);
    assert_eq!(start(gated).find_unsupported(7), Some("fail_on"));
}
