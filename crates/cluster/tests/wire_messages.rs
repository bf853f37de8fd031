//! Every message between masters and workers survives the wire, and no bytes make unpacking panic.

use std::fmt::Debug;
use std::sync::Arc;

use akrida_model::assignment::Assignment;
use akrida_model::bundle::{Bundle, BundleKind, BundleSelection, FileContent};
use akrida_model::chunks::ChunkedFile;
use akrida_model::class_change::ClassChange;
use akrida_model::ids::{Incarnation, RunId, Seq, WorkerId};
use akrida_model::plan::Plan;
use akrida_model::plan::arrivals::{ArrivalPlan, ArrivalRate, Distribution, LatePolicy, RateStage};
use akrida_model::plan::classes::ClassShare;
use akrida_model::plan::rate::SpawnRate;
use akrida_model::plan::slots::SlotSet;
use akrida_model::rows::ranges::RowRange;
use akrida_model::stats::delta::{Delta, Interval};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::recorder::{Phases, Recorder, Sample};
use akrida_model::stop_reason::StopReason;
use akrida_state::worker::{WorkerHealth, WorkerProfile};
use akrida_text::file_format::Format;
use akrida_wire::body::{pack, pack_named, unpack};
use akrida_wire::hooks::{HookMessage, HookReport, JobId};
use akrida_wire::master_side::Segment;
use akrida_wire::{FromWorker, Greeting, Leadership, PlanTime, Running, ToWorker};
use proptest::prelude::*;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::golden::named::assert_fields_kept;
use crate::golden::variants::{assert_complete, name_of, sample_of};

/// Numbers, texts and bytes of any kind.
#[derive(Clone, Debug)]
struct Draw {
    numbers: [u64; 4],
    small: u16,
    flag: bool,
    text: String,
    bytes: Vec<u8>,
    latencies: Vec<u64>,
}

fn draws() -> impl Strategy<Value = Draw> {
    let latencies = prop::collection::vec(0_u64..4_000_000_000, 0..50);
    (any::<[u64; 4]>(), any::<u16>(), any::<bool>(), ".{0,20}", prop::collection::vec(any::<u8>(), 0..300), latencies)
        .prop_map(|(numbers, small, flag, text, bytes, latencies)| Draw {
            numbers,
            small,
            flag,
            text,
            bytes,
            latencies,
        })
}

impl Draw {
    fn run(&self) -> RunId {
        RunId(self.numbers[0])
    }

    fn text(&self) -> Arc<str> {
        self.text.as_str().into()
    }

    fn running(&self) -> Option<Running> {
        self.flag
            .then_some(Running { run: self.run(), plan_us: self.small.is_multiple_of(2).then_some(self.numbers[1]) })
    }

    fn plan_time(&self) -> Option<PlanTime> {
        self.flag.then_some(PlanTime { run: self.run(), plan_us: self.numbers[2] as i64 })
    }

    fn rows(&self) -> Vec<RowRange> {
        self.latencies.iter().map(|low| RowRange { low: *low, high: low + 1 + u64::from(self.small) }).collect()
    }

    fn slots(&self) -> SlotSet {
        SlotSet::from_fn(|slot| u64::from(slot).wrapping_mul(self.numbers[2]) & 8 != 0)
    }

    fn plan(&self) -> Plan {
        if self.flag {
            let rate = |rate| ArrivalRate::per_second(rate).unwrap();
            let to = rate(f64::from(self.small) + 1.0);
            let stage = RateStage { from: rate(1.5), to, length_us: Some(9_000_000) };
            let arrivals = ArrivalPlan::new(vec![stage], Distribution::Poisson, 10, LatePolicy::Drop).unwrap();
            return Plan::open(arrivals, Some(60_000_000));
        }
        let plan = Plan::new(self.small.into(), SpawnRate::ONE_PER_SECOND, None);
        plan.edited(5_000_000, 7, SpawnRate::per_second(0.25).unwrap())
    }

    fn bundle(&self) -> Bundle {
        Bundle {
            name: self.text(),
            kind: if self.flag { BundleKind::Scenario(Format::Toml) } else { BundleKind::Program },
            text: self.text(),
            files: [(self.text(), FileContent(self.bytes.as_slice().into()))].into(),
            selection: BundleSelection {
                against: None,
                classes: vec![self.text.clone()],
                tags: vec![],
                exclude_tags: vec!["slow".into()],
                equal_weights: self.flag,
                host: self.flag.then(|| self.text.clone()),
                changes: vec![],
                host_was_shown: self.flag,
            },
            large_files: [(self.text(), ChunkedFile::from_content(&self.bytes))].into(),
        }
    }

    fn measurements(&self) -> Measurements {
        let mut recorder = Recorder::default();
        let endpoint = recorder.endpoint(&EndpointKey::request("GET", &self.text));
        for latency_us in &self.latencies {
            recorder.record(&Sample {
                endpoint,
                latency_us: *latency_us,
                failure: (latency_us % 3 == 0).then_some("status 500"),
                class: Default::default(),
                content_bytes: self.small.into(),
                phases: Phases { connect_us: Some(*latency_us), tls_us: None, first_byte_us: Some(1), server: None },
                lag_us: self.flag.then_some(latency_us / 2),
                ended_us: 1,
            });
            recorder.count_exchanges(1);
            recorder.record_schedule_lag(*latency_us);
        }
        recorder.record_exception(&self.text, "line 1");
        recorder.count_generator_error("out of ports");
        // The release of this sample counted no groups.
        Measurements { failure_groups: Default::default(), ..recorder.drain() }
    }

    fn delta(&self) -> Delta {
        Delta {
            run: self.run(),
            worker: WorkerId(self.text()),
            incarnation: Incarnation(self.numbers[3]),
            seq: Seq(self.numbers[1]),
            interval: Interval {
                old_side: None,
                from_us: self.numbers[1],
                to_us: self.numbers[2],
                segment: u32::from(self.small),
                users: self.latencies.clone(),
                cpu_permille: self.small,
                measurements: self.measurements(),
                is_held_back: self.flag,
                load: None,
            },
            last: self.flag,
            exchanges_so_far: self.numbers[0],
        }
    }

    fn assignment(&self) -> Assignment {
        Assignment {
            run: self.run(),
            bundle: self.flag.then(|| Arc::new(self.bundle())),
            plan: self.plan(),
            shares: vec![ClassShare { fixed_count: self.numbers[1], weight_milli: 1_500 }],
            slots: self.slots(),
            epoch: self.numbers[2],
            position: self.small.into(),
            workers: 3,
            segment: 1,
            stop_timeout_ms: self.numbers[3],
            shares_rows: false,
            keeps_unsent_apart: false,
            warm_up_end_us: None,
            processes: None,
            has_hooks: false,
            max_names: None,
            settings: Default::default(),
            capture: Default::default(),
            is_hosted: false,
        }
    }

    fn segment(&self) -> Segment {
        Segment { first: self.numbers[0], messages: vec![self.bytes.clone().into()], received: self.numbers[1] }
    }

    fn messages_to(&self) -> Vec<ToWorker> {
        let run = self.run();
        let lease_ms = self.flag.then_some(self.numbers[2]);
        vec![
            ToWorker::Welcome {
                last_seq: Seq(self.numbers[1]),
                lease_ms,
                heartbeat_ms: 1_000,
                greeted_us: self.numbers[2],
            },
            ToWorker::Begin(Box::new(self.assignment())),
            ToWorker::Launch { run, plan_us: self.numbers[1] as i64 },
            ToWorker::Slots { run, epoch: self.numbers[2], slots: self.slots() },
            ToWorker::Update { run, plan: self.plan(), segment: u32::from(self.small) },
            ToWorker::Acknowledge { run, seq: Seq(self.numbers[1]) },
            ToWorker::HeartbeatHeard { sent_us: self.numbers[1], plan: self.plan_time() },
            ToWorker::Rows { run, feeder: 1, request: self.numbers[1], rows: self.rows() },
            ToWorker::Leave { run },
            ToWorker::Quit,
            ToWorker::Die,
            ToWorker::Hook(HookMessage::Cancel(JobId { run, seq: 1 })),
            ToWorker::NotNow { reason: self.text() },
            ToWorker::Refused { reason: self.text() },
            ToWorker::MasterSide { run, epoch: self.numbers[2], segment: self.segment() },
            ToWorker::IntervalWidth { run, width: akrida_wire::IntervalWidth { width_s: 5, from_s: 60 } },
        ]
    }

    fn messages_of(&self) -> Vec<FromWorker> {
        let run = self.run();
        let profile = WorkerProfile {
            tags: vec![self.text()],
            users_max: self.flag.then_some(self.numbers[1]),
            cpu_millis: 4_000,
            version: self.text(),
            is_supervised: self.flag,
            processes: None,
            ..WorkerProfile::default()
        };
        let vitals = WorkerHealth {
            users: self.numbers[1],
            cpu_permille: self.small,
            memory_bytes: self.numbers[2],
            memory_limit_bytes: Some(self.numbers[2] / 2),
            ..WorkerHealth::default()
        };
        vec![
            FromWorker::Hello(Greeting {
                profile,
                running: self.running(),
                greeted_us: self.numbers[1],
                capabilities: Default::default(),
            }),
            FromWorker::Ready { run },
            FromWorker::CannotRun { run, reason: self.text() },
            FromWorker::Heartbeat { sent_us: self.numbers[1], running: self.running(), vitals },
            FromWorker::Released { run, epoch: self.numbers[1] },
            FromWorker::Delta(Box::new(self.delta())),
            FromWorker::StopRun { run, at_us: self.numbers[1], reason: StopReason::DataExhausted },
            FromWorker::LeaseRows { run, feeder: 2, request: 3, used: self.rows(), want: self.numbers[1] },
            FromWorker::CloseRows { run, feeder: 2, unused: self.rows() },
            FromWorker::Log { lines: vec![self.text(), self.text()] },
            FromWorker::Goodbye,
            FromWorker::Hook(HookReport::HasValues { run, version: 1 }),
            FromWorker::MasterSide { run, epoch: self.numbers[2], segment: self.segment() },
            FromWorker::Warning { run, text: self.text() },
        ]
    }
}

/// Fails to compile when there is a message that the draws above and the other formats do not have.
fn all_are_drawn(to: &ToWorker, from: &FromWorker) {
    match to {
        ToWorker::Welcome { .. }
        | ToWorker::Begin(_)
        | ToWorker::Launch { .. }
        | ToWorker::Slots { .. }
        | ToWorker::Update { .. }
        | ToWorker::Acknowledge { .. }
        | ToWorker::HeartbeatHeard { .. }
        | ToWorker::Rows { .. }
        | ToWorker::RowReply { .. }
        | ToWorker::Leave { .. }
        | ToWorker::Flush { .. }
        | ToWorker::Quit
        | ToWorker::Die
        | ToWorker::DebugUser(_)
        | ToWorker::IntervalWidth { .. }
        | ToWorker::Hook(_)
        | ToWorker::NotNow { .. }
        | ToWorker::MasterSide { .. }
        | ToWorker::Refused { .. } => {}
    }
    match from {
        FromWorker::Hello(_)
        | FromWorker::Ready { .. }
        | FromWorker::CannotRun { .. }
        | FromWorker::Heartbeat { .. }
        | FromWorker::Released { .. }
        | FromWorker::Delta(_)
        | FromWorker::PackedDelta(_)
        | FromWorker::StopRun { .. }
        | FromWorker::LeaseRows { .. }
        | FromWorker::CloseRows { .. }
        | FromWorker::NoLeader
        | FromWorker::ExchangeRows { .. }
        | FromWorker::Log { .. }
        | FromWorker::DebugReport(_)
        | FromWorker::Hook(_)
        | FromWorker::MasterSide { .. }
        | FromWorker::Warning { .. }
        | FromWorker::Notice { .. }
        | FromWorker::Goodbye => {}
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn every_message_comes_out_as_it_went_in(draw in draws()) {
        for (to, from) in draw.messages_to().into_iter().zip(draw.messages_of()) {
            all_are_drawn(&to, &from);
            prop_assert_eq!(unpack(&pack(&to)), Ok(to.clone()));
            prop_assert_eq!(unpack(&pack_named(&to)), Ok(to));
            prop_assert_eq!(unpack(&pack(&from)), Ok(from.clone()));
            prop_assert_eq!(unpack(&pack_named(&from)), Ok(from));
        }
        for leadership in [Leadership::Leads { term: draw.numbers[0] }, Leadership::Follows { term: draw.numbers[1] }] {
            prop_assert_eq!(unpack(&pack(&leadership)), Ok(leadership));
        }
    }

    #[test]
    fn a_message_that_is_cut_or_changed_is_an_error_or_another_message(
        draw in draws(),
        at in any::<prop::sample::Index>(),
        by in 1_u8..,
    ) {
        for (to, from) in draw.messages_to().into_iter().zip(draw.messages_of()) {
            for mut bytes in [pack(&to).to_vec(), pack(&from).to_vec()] {
                let at = at.index(bytes.len());
                let _ = unpack::<ToWorker>(&bytes[..at]);
                let _ = unpack::<FromWorker>(&bytes[..at]);
                bytes[at] ^= by;
                let _ = unpack::<ToWorker>(&bytes);
                let _ = unpack::<FromWorker>(&bytes);
            }
        }
    }

    #[test]
    fn garbage_is_an_error_or_a_message(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
        let _ = unpack::<ToWorker>(&bytes);
        let _ = unpack::<FromWorker>(&bytes);
        let _ = unpack::<Leadership>(&bytes);
    }
}

/// The same every time.
fn a_draw() -> Draw {
    let numbers = [7, 3, 1, 9];
    Draw { numbers, small: 12, flag: true, text: "w1".to_owned(), bytes: vec![1, 2], latencies: vec![900, 1_500] }
}

/// What an earlier build packed is the same message for this one. The `later` ones have files of their own.
fn understand<T: Clone + Debug + PartialEq + Serialize + DeserializeOwned>(file: &str, messages: &[T], later: &[T]) {
    assert_complete(&[messages, later].concat());
    let written: Vec<(String, Vec<u8>)> =
        messages.iter().map(|message| (name_of(message), pack(message).to_vec())).collect();
    for (name, bytes) in crate::golden::compare(file, &written) {
        let read: T = unpack(&bytes).unwrap_or_else(|error| panic!("{name} of an earlier build: {error}"));
        let message = messages.iter().find(|message| name_of(*message) == name).unwrap();
        crate::golden::assert_same(&name, &read, message);
    }
}

#[test]
fn messages_of_an_earlier_build_are_understood() {
    understand(
        "to-worker",
        &a_draw().messages_to(),
        &[crate::row_formats::to_worker(), crate::evidence_formats::flush(), crate::debug_user_formats::to_worker()],
    );
    understand(
        "from-worker",
        &a_draw().messages_of(),
        &[
            crate::row_formats::from_worker(),
            FromWorker::NoLeader,
            crate::notice_formats::from_worker(),
            crate::debug_user_formats::from_worker(),
        ],
    );
}

#[test]
fn a_hosted_assignment_has_one_more_field() {
    let begin = |is_hosted| ToWorker::Begin(Box::new(Assignment { is_hosted, ..a_draw().assignment() }));
    crate::golden::compare("to-worker-2", &[sample_of("Begin.hosted", &begin(true))]);
}

#[test]
fn an_assignment_that_shares_rows_keeps_its_bytes() {
    let begin = |shares_rows| ToWorker::Begin(Box::new(Assignment { shares_rows, ..a_draw().assignment() }));
    crate::golden::compare("row-assignment", &[sample_of("Begin.shares_rows", &begin(true))]);
}

#[test]
fn the_processes_of_a_worker_keep_their_bytes_and_need_version_6() {
    let profile = WorkerProfile { processes: Some(2), ..WorkerProfile::default() };
    let (worker, incarnation) = (akrida_model::ids::WorkerId("a".into()), akrida_model::ids::Incarnation(1));
    let register = akrida_state::command::Command::RegisterWorker { worker, incarnation, profile };
    assert_eq!([5, 6].map(|version| register.find_unsupported(version)), [Some("processes"), None]);
    let processes = Some(akrida_model::assignment::ProcessNumbers { first: 1, total: 3 });
    let begin = ToWorker::Begin(Box::new(Assignment { processes, ..a_draw().assignment() }));
    crate::golden::compare("processes", &[sample_of("register", &register), sample_of("begin", &begin)]);
}

#[test]
fn a_bundle_with_named_fields_keeps_them() {
    let mut bundle = a_draw().bundle();
    bundle.selection.changes.push(ClassChange {
        class: "A".to_owned(),
        weight_milli: Some(2_000),
        fixed_count: Some(3),
        host: Some("http://shop.test".to_owned()),
        tasks: Some(vec!["home".to_owned()]),
        attributes: [("region".to_owned(), "north".into())].into(),
        host_was_shown: true,
    });
    crate::golden::compare("bundle", &[sample_of("with-changes", &bundle)]);
    assert_fields_kept("bundle-named", &[("with-changes", bundle)]);
}

#[test]
fn nesting_without_end_is_an_error() {
    // Arrays of one element in each other, deeper than any stack.
    let bytes = vec![0x91; 10_000_000];
    assert!(unpack::<ToWorker>(&bytes).is_err());
    assert!(unpack::<FromWorker>(&bytes).is_err());
}
