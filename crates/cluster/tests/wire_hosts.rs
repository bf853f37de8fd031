//! The messages between hosts of master-side code and masters keep their bytes.

use akrida_model::ids::{Incarnation, RunId, WorkerId};
use akrida_model::plan::rate::SpawnRate;
use akrida_model::stop_reason::StopReason;
use akrida_state::master_side::{HostAction, HostFailure, HostId, HostKind};
use akrida_state::run::RunPhase;
use akrida_wire::master_side::{Finished, Forwarded, FromHost, HostRequest, HostStatus, HostedWorker, Segment, ToHost};

use crate::golden::compare;
use crate::golden::variants::samples_of;

#[test]
fn messages_of_hosts_keep_their_bytes() {
    let (run, rate) = (RunId(7), SpawnRate::ONE_PER_SECOND);
    let host = HostId { kind: HostKind::Client, name: "akrida run".into(), incarnation: Incarnation(3) };
    let segment = || Segment { first: 4, messages: vec![vec![1, 2].into()], received: 5 };
    let actions = [
        HostAction::BeginSetup,
        HostAction::Launch { users: 2, rate, run_time_ms: Some(1_000), has_fallback: true },
        HostAction::Edit { users: 0, rate },
        HostAction::Reset,
        HostAction::Stop(StopReason::Quit),
        HostAction::Finish { exit_code: Some(3) },
        HostAction::Warn("text".into()),
        crate::notice_formats::host_action(),
    ];
    let requests = [
        HostRequest::Heartbeat,
        HostRequest::Claim { after_epoch: 1 },
        HostRequest::Act { epoch: 2, seq: 3, action: HostAction::Reset },
        HostRequest::Relay { epoch: 2, position: 1, segment: segment() },
    ];
    let status = HostStatus {
        run,
        index: 40,
        epoch: 2,
        owner: Some(host.clone()),
        applied: 3,
        has_begun_setup: true,
        keeps_notices: false,
        finished: Some(Finished { exit_code: None }),
        phase: RunPhase::Ended,
        plan_us: Some(-1),
        users: 8,
        rate,
        operator_edits: 1,
        segment: 6,
        workers: vec![HostedWorker {
            position: 1,
            name: WorkerId("w1".into()),
            is_ready: true,
            version: "0.2.0".into(),
        }],
    };
    let replies = [
        ToHost::Status(Box::new(status)),
        ToHost::Relay { run, epoch: 2, position: 1, segment: segment() },
        ToHost::NoSuchRun(run),
    ];
    let forwarded = [
        Forwarded::ToLeader(FromHost { run, host: host.clone(), request: HostRequest::Heartbeat }),
        Forwarded::ToHost(host.clone(), ToHost::NoSuchRun(run)),
    ];
    let samples = [
        samples_of("kind", &[HostKind::Master, HostKind::Client]),
        samples_of("phase", &[RunPhase::Preparing, RunPhase::Active, RunPhase::Stopping, RunPhase::Ended]),
        samples_of("failure", &[HostFailure::NoHost, HostFailure::LostInSetup(host)]),
        samples_of("action", &actions),
        samples_of("request", &requests),
        samples_of("to-host", &replies),
        samples_of("forwarded", &forwarded),
    ];
    compare("hosts", &samples.concat());
}
