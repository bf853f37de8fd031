//! Hosted runs: epochs, the order of actions, the fallback plan, and warnings.

use akrida_model::plan::arrivals::{ArrivalPlan, Distribution, LatePolicy, RateStage};
use akrida_model::stop_reason::StopReason;
use akrida_state::master_side::{Finished, HostAction, HostId, HostKind, MasterSide};

use super::*;
use crate::validity::Verdict;
use crate::view::RunView;

const SECOND_US: u64 = 1_000_000;
const FAST: f64 = 1_000.0;

fn rate(per_s: f64) -> SpawnRate {
    SpawnRate::per_second(per_s).expect("valid")
}

fn host(kind: HostKind, name: &str) -> HostId {
    HostId { kind, name: name.into(), incarnation: Incarnation(1) }
}

fn client() -> HostId {
    host(HostKind::Client, "akrida run")
}

fn master(name: &str) -> HostId {
    host(HostKind::Master, name)
}

/// A shape: 10 users, 20 from 10 s, 5 from 20 s, until 30 s.
fn hosted_spec() -> RunSpec {
    let plan = Plan::new(10, rate(FAST), Some(30 * SECOND_US));
    let plan = plan.edited(10 * SECOND_US, 20, rate(FAST)).edited(20 * SECOND_US, 5, rate(FAST));
    let distribution = WorkerPolicy { master_side: Some(HostKind::Client), ..WorkerPolicy::default() };
    RunSpec { distribution, ..RunSpec::of_one_class("test", "A", plan) }
}

fn launch(users: u64, has_fallback: bool) -> HostAction {
    HostAction::Launch { users, rate: rate(FAST), run_time_ms: Some(100_000), has_fallback }
}

fn edit(users: u64) -> HostAction {
    HostAction::Edit { users, rate: rate(FAST) }
}

impl Log {
    fn claimed(spec: RunSpec) -> Self {
        let mut log = Self::with_workers(&["w"]);
        log.start(spec).expect("starts");
        log.claim(client(), 0, 0).expect("has no host");
        log
    }

    /// A launched run with 3 users, whose host has applied two actions.
    fn hosted(has_fallback: bool) -> Self {
        let mut log = Self::claimed(hosted_spec());
        log.act(1, 1, 0, HostAction::BeginSetup).expect("is next");
        log.act(1, 2, 0, launch(3, has_fallback)).expect("is next");
        log.apply(Command::LaunchRun { run: RUN }).expect("launches");
        log
    }

    fn claim(&mut self, host: HostId, after_epoch: u64, at_s: u64) -> Result<Vec<Effect>, Refusal> {
        self.apply(Command::ClaimHost { run: RUN, host, after_epoch, at_us: at_s * SECOND_US })
    }

    fn act(&mut self, epoch: u64, seq: u64, at_s: u64, action: HostAction) -> Result<Vec<Effect>, Refusal> {
        self.apply(Command::HostAct { run: RUN, epoch, seq, at_us: at_s * SECOND_US, action })
    }

    fn lose_host(&mut self, epoch: u64, at_s: u64) -> Result<Vec<Effect>, Refusal> {
        self.apply(Command::LoseHost { run: RUN, epoch, at_us: at_s * SECOND_US })
    }

    fn side(&self) -> &MasterSide {
        self.run().master_side().expect("a hosted run")
    }

    /// The users half a second after each of these seconds.
    fn users_at<const N: usize>(&self, seconds: [u64; N]) -> [u64; N] {
        seconds.map(|second| self.run().plan().users_at(second * SECOND_US + SECOND_US / 2))
    }

    fn reasons(&self) -> Vec<(Verdict, String)> {
        RunView::from_run(self.run()).validity.reasons
    }
}

#[test]
fn the_first_epoch_goes_to_the_kind_of_the_policy_and_later_ones_to_masters() {
    let mut log = Log::with_workers(&["w"]);
    log.start(hosted_spec()).expect("starts");
    assert_eq!(log.claim(master("a"), 0, 0), Err(Refusal::WrongHostEpoch));
    log.claim(client(), 0, 0).expect("is of the policy's kind");
    assert_eq!(log.claim(master("a"), 1, 0), Err(Refusal::WrongHostEpoch), "the run has a host");
    log.lose_host(1, 0).expect("is the owner");
    assert_eq!(log.claim(client(), 1, 0), Err(Refusal::WrongHostEpoch));
    assert_eq!(log.claim(master("a"), 0, 0), Err(Refusal::WrongHostEpoch), "it knows an old epoch");
    log.claim(master("a"), 1, 0).expect("is the first");
    assert_eq!(log.claim(master("b"), 1, 0), Err(Refusal::WrongHostEpoch));
    assert_eq!(log.lose_host(1, 0), Err(Refusal::WrongHostEpoch), "a late loss does not hit the successor");
    assert_eq!((log.side().epoch, &log.side().owner), (2, &Some(master("a"))));
    assert_eq!(log.reasons(), [], "nothing had begun");
}

#[test]
fn a_client_that_was_lost_after_its_setup_may_come_back_and_no_other_client_may() {
    let mut log = Log::with_workers(&["w"]);
    log.start(hosted_spec()).expect("starts");
    log.claim(client(), 0, 0).expect("is of the policy's kind");
    log.apply(Command::HostAct { run: RUN, epoch: 1, seq: 1, at_us: 0, action: launch(1, false) }).expect("is next");
    log.lose_host(1, 0).expect("is the owner");
    assert_eq!(log.claim(host(HostKind::Client, "other"), 1, 0), Err(Refusal::WrongHostEpoch));
    log.claim(client(), 1, 0).expect("is back");
    assert_eq!((log.side().epoch, &log.side().owner), (2, &Some(client())));
}

#[test]
fn actions_apply_once_in_order_and_only_in_the_owners_epoch() {
    let mut log = Log::hosted(false);
    assert_eq!(log.act(1, 4, 1, HostAction::Reset), Err(Refusal::HostActionOutOfOrder));
    assert_eq!(log.act(1, 3, 1, HostAction::Reset), Ok(vec![Effect::UpdateRun(RUN)]));
    assert_eq!(log.act(1, 3, 2, HostAction::Reset), Ok(Vec::new()));
    assert_eq!((log.side().applied, log.run().stats().segment), (3, 1));
    log.lose_host(1, 3).expect("is the owner");
    assert_eq!(log.act(1, 4, 3, edit(99)), Err(Refusal::WrongHostEpoch));
    log.claim(master("a"), 1, 4).expect("has no host");
    assert_eq!(log.act(1, 1, 4, edit(99)), Err(Refusal::WrongHostEpoch));
    log.act(2, 1, 4, launch(99, false)).expect("is next, and too late");
    log.act(2, 2, 5, edit(0)).expect("is next");
    assert_eq!(log.users_at([4, 5]), [3, 0]);
}

#[test]
fn a_hosted_run_is_launched_only_with_the_load_of_its_host() {
    let mut spec = hosted_spec();
    spec.shares[0].fixed_count = 7;
    let mut log = Log::claimed(spec);
    assert_eq!(log.apply(Command::LaunchRun { run: RUN }), Err(Refusal::RunIsPreparing));
    log.act(1, 1, 0, launch(50, false)).expect("is next");
    log.apply(Command::LaunchRun { run: RUN }).expect("launches");
    assert_eq!(log.run().plan(), &Plan::new(7, rate(FAST), Some(100 * SECOND_US)));
    assert_eq!(log.run().spec().run_time_ms, Some(100_000));
}

#[test]
fn a_launch_keeps_the_arrivals_of_an_open_model_and_sets_their_end() {
    let stage = RateStage { from: rate(5.0).into(), to: rate(5.0).into(), length_us: None };
    let arrivals = ArrivalPlan::new(vec![stage], Distribution::Uniform, 9, LatePolicy::Queue).expect("a plan");
    let mut log = Log::claimed(RunSpec { plan: Plan::open(arrivals.clone(), None), ..hosted_spec() });
    log.act(1, 1, 0, launch(0, false)).expect("is next");
    assert_eq!(log.run().plan(), &Plan::open(arrivals, Some(100 * SECOND_US)));
}

#[test]
fn the_fallback_runs_from_the_loss_until_the_first_edit_of_the_next_host() {
    let mut log = Log::hosted(true);
    assert_eq!(log.lose_host(1, 12), Ok(vec![Effect::UpdateRun(RUN)]));
    log.claim(master("a"), 1, 14).expect("has no host");
    assert_eq!(log.users_at([5, 11, 12, 20, 29, 30]), [3, 3, 20, 5, 5, 0]);
    log.act(2, 1, 15, edit(8)).expect("is next");
    assert_eq!(log.users_at([14, 15, 20, 30, 99, 100]), [20, 8, 8, 8, 8, 0]);
    log.lose_host(2, 25).expect("is the owner");
    assert_eq!(log.users_at([24, 25, 30]), [8, 5, 0]);
}

#[test]
fn a_fallback_that_is_over_ends_the_run_at_the_loss_and_without_one_the_load_stays() {
    let mut log = Log::hosted(true);
    log.lose_host(1, 40).expect("is the owner");
    log.claim(master("a"), 1, 41).expect("has no host");
    log.act(2, 1, 41, edit(8)).expect("is next, and too late");
    assert_eq!(log.run().plan().ends_at_us(), Some(40 * SECOND_US));

    let mut log = Log::hosted(false);
    assert_eq!(log.lose_host(1, 12), Ok(Vec::new()));
    assert_eq!(log.users_at([20, 99]), [3, 3]);
}

#[test]
fn a_loss_under_load_degrades_the_run_and_says_who_took_over() {
    let mut log = Log::hosted(false);
    log.lose_host(1, 12).expect("is the owner");
    log.claim(master("a"), 1, 13).expect("has no host");
    log.lose_host(2, 20).expect("is the owner");
    let cost = "its state and the messages in flight were lost, so items that it handed out may repeat";
    let reason = |text| (Verdict::Degraded, format!("the host of the master-side code, {text}; {cost}"));
    let expected = [
        reason("akrida run, was lost at 12.0 s, and master a took over at 13.0 s"),
        reason("master a, was lost at 20.0 s, and no other host took over"),
    ];
    assert_eq!(log.reasons(), expected);
    let lost = RunView::from_run(log.run()).incidents.lost_hosts;
    assert_eq!(lost.iter().map(|lost| lost.taken_over_at_s).collect::<Vec<_>>(), [Some(13.0), None]);
}

#[test]
fn an_ended_run_can_be_taken_over_until_it_is_finished() {
    let mut log = Log::hosted(true);
    log.act(1, 3, 5, HostAction::Stop(StopReason::Quit)).expect("is next");
    assert_eq!(log.act(1, 4, 6, edit(9)), Ok(Vec::new()), "it no longer fits");
    assert_eq!(log.side().applied, 4);
    log.apply(batch(vec![last_part("w", 1)])).expect("merges");
    assert_eq!(log.lose_host(1, 9), Ok(Vec::new()));
    log.claim(master("a"), 1, 9).expect("is not finished");
    log.act(2, 1, 9, HostAction::Finish { exit_code: Some(7) }).expect("is next");
    assert_eq!(log.lose_host(2, 9), Err(Refusal::WrongHostEpoch));
    let view = RunView::from_run(log.run());
    assert_eq!(view.master_side.expect("hosted").finished, Some(Finished { exit_code: Some(7) }));
    assert_eq!((view.validity.verdict, view.incidents.lost_hosts.len()), (Verdict::Valid, 0), "the load was over");
}

#[test]
fn only_edits_of_operators_are_counted() {
    let mut log = Log::hosted(false);
    log.act(1, 3, 1, edit(4)).expect("is next");
    log.apply(Command::EditRun { run: RUN, at_us: 2, users: 5, rate: rate(FAST) }).expect("is active");
    assert_eq!(log.side().operator_edits, 1);
}

#[test]
fn a_late_reset_is_a_gap_however_many_warnings_there_are() {
    let mut log = Log::with_workers(&["w"]);
    log.apply(Command::RaiseVersion(cluster_version::RELEASE_0_4)).expect("raises");
    log.start(hosted_spec()).expect("starts");
    log.claim(client(), 0, 0).expect("has no host");
    let count = limits::WARNINGS_PER_SOURCE_MAX as u64;
    for seq in 1..=count {
        log.act(1, seq, 0, HostAction::Warn(seq.to_string().into())).expect("is next");
    }
    let text = format!("{} 4.6 s late", akrida_notice::LATE_RESET);
    log.act(1, count + 1, 0, HostAction::Warn(text.as_str().into())).expect("is next");
    let checks = RunView::from_run(log.run()).evidence.expect("collected").checks;
    let found: Vec<_> =
        checks.iter().filter(|one| one.message == text).map(|one| (one.code.as_str(), one.status)).collect();
    assert_eq!(found, [("reset_late", crate::check::Status::Gap)]);
}

#[test]
fn warnings_are_kept_once_and_within_limits() {
    let mut log = Log::claimed(hosted_spec());
    log.has_twin = false;
    let mut warn = |name: &str, text: &str| {
        log.apply(Command::NoteWarning { run: RUN, worker: worker(name), text: text.into() }).expect("is active");
    };
    warn("w", "0");
    (0..100).for_each(|number| warn("w", &number.to_string()));
    (0..500).for_each(|number| warn(&format!("w{number}"), "its file differs"));
    log.act(1, 1, 0, HostAction::Warn("a listener hangs".into())).expect("is next");
    let texts: Vec<String> = log.reasons().into_iter().map(|(_, text)| text).collect();
    assert_eq!(texts[..2], ["worker w: 0", "worker w: 1"]);
    assert_eq!(texts[limits::WARNINGS_PER_SOURCE_MAX], "worker w0: its file differs");
    assert_eq!(texts[limits::WARNINGS_MAX..], ["a listener hangs", "only the first 200 warnings are kept"]);
    assert_eq!(RunView::from_run(log.run()).validity.verdict, Verdict::Valid);
}
