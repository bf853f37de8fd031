//! A client that hosts the master side of a run, without Python.

use std::rc::Rc;
use std::time::Duration;

use akrida_api::{MasterUrl, StartRun};
use akrida_client::{ClusterClient, RetryPolicy, host_link};
use akrida_model::bundle::{Bundle, BundleKind, BundleSelection};
use akrida_model::ids::{Incarnation, RunId};
use akrida_model::plan::rate::SpawnRate;
use akrida_state::master_side::{HostAction, HostId, HostKind};
use akrida_state::run::RunPhase;
use akrida_wire::master_side::{FromHost, HostRequest, HostStatus, Segment, ToHost};
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout_at};

/// What masters know of a locustfile with master-side code.
const OUTLINE: &str = r#"{"version": "2.47.0", "has_master_side": true,
    "classes": [{"name": "Idle", "weight": 1, "tasks": [{"name": "only", "weight": 1}]}]}"#;

const HEARTBEAT: Duration = Duration::from_millis(250);
const PATIENCE: Duration = Duration::from_secs(60);

/// The owner of the first epoch of a run.
#[derive(Debug)]
pub struct Host {
    /// The client that started the run.
    pub client: Rc<ClusterClient>,
    /// The run.
    pub run: RunId,
    id: HostId,
    sender: mpsc::Sender<FromHost>,
    receiver: mpsc::Receiver<ToHost>,
    seq: u64,
}

impl Host {
    /// Starts a hosted run through these masters, claims it, and has it launched with two users.
    pub async fn launch(masters: Vec<MasterUrl>) -> Self {
        let client = Rc::new(ClusterClient::new(masters, RetryPolicy::default()));
        let bundle = Bundle {
            name: "idle.py".into(),
            kind: BundleKind::Locustfile,
            text: OUTLINE.into(),
            files: [].into(),
            selection: BundleSelection::default(),
            large_files: [].into(),
        };
        let start = StartRun { bundle: Some(bundle.into()), hosts_master_side: true, ..StartRun::default() };
        let run = client.start(&start).await.expect("the run starts");
        let (sender, receiver) = host_link(Rc::clone(&client), run);
        let id = HostId { kind: HostKind::Client, name: "the test".into(), incarnation: Incarnation(1) };
        let mut host = Self { client, run, id, sender, receiver, seq: 0 };
        host.repeat(HostRequest::Claim { after_epoch: 0 }, |status| status.owner.is_some()).await;
        host.act(HostAction::BeginSetup).await;
        let ready = host.repeat(HostRequest::Heartbeat, |status| status.workers.iter().all(|it| it.is_ready)).await;
        assert_eq!(ready.phase, RunPhase::Preparing);
        let rate = SpawnRate::ONE_PER_SECOND;
        host.act(HostAction::Launch { users: 2, rate, run_time_ms: None, has_fallback: false }).await;
        host.repeat(HostRequest::Heartbeat, |status| status.phase == RunPhase::Active).await;
        host
    }

    /// Sends the next action until it is applied.
    pub async fn act(&mut self, action: HostAction) -> HostStatus {
        self.seq += 1;
        let seq = self.seq;
        self.repeat(HostRequest::Act { epoch: 1, seq, action }, |status| status.applied >= seq).await
    }

    /// Sends a message of this size to the first worker until it comes back.
    pub async fn echo(&mut self, number: u64, bytes: usize) {
        let segment = Segment { first: number, messages: vec![vec![7; bytes].into()], received: 0 };
        let expected = ToHost::Relay { run: self.run, epoch: 1, position: 0, segment: segment.clone() };
        let request = HostRequest::Relay { epoch: 1, position: 0, segment };
        self.until(request, |reply| (reply == expected).then_some(())).await;
    }

    /// Repeats a request until a status is as wanted.
    pub async fn repeat(&mut self, request: HostRequest, is_done: impl Fn(&HostStatus) -> bool) -> HostStatus {
        let wanted = |reply| match reply {
            ToHost::Status(status) if is_done(&status) => Some(*status),
            _ => None,
        };
        self.until(request, wanted).await
    }

    async fn until<T>(&mut self, request: HostRequest, wanted: impl Fn(ToHost) -> Option<T>) -> T {
        let send = |request| drop(self.sender.try_send(FromHost { run: self.run, host: self.id.clone(), request }));
        let (began, mut heartbeats) = (Instant::now(), 0);
        send(request.clone());
        loop {
            assert!(began.elapsed() < PATIENCE, "a request has no effect");
            match timeout_at(began + HEARTBEAT * (heartbeats + 1), self.receiver.recv()).await {
                Ok(reply) => {
                    let reply = reply.expect("the link is kept");
                    assert_ne!(reply, ToHost::NoSuchRun(self.run), "the run is not hosted");
                    if let Some(found) = wanted(reply) {
                        return found;
                    }
                }
                Err(_) => {
                    heartbeats += 1;
                    // Less and less often: the request may be large.
                    if heartbeats.is_power_of_two() {
                        send(request.clone());
                    }
                    send(HostRequest::Heartbeat);
                }
            }
        }
    }
}
