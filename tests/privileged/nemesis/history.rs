//! A client that gives a cluster one order after the other, whatever happens to it, and remembers what was
//! acknowledged.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use akrida::api::run_id;
use akrida::client::{ClusterClient, RetryPolicy};
use akrida_state::drill::DrillNote;
use akrida_state::limits::INCIDENTS_KEPT_MAX;

use crate::support::cluster::Cluster;

/// Between two acts.
const PAUSE: Duration = Duration::from_millis(150);

/// The acts go on until they are ended.
pub(crate) struct History {
    is_over: Arc<AtomicBool>,
    acting: JoinHandle<Vec<Act>>,
    run: String,
}

/// What was done, in its order.
pub(crate) struct Acts {
    acts: Vec<Act>,
    run: String,
}

struct Act {
    name: String,
    is_acknowledged: bool,
}

impl History {
    /// Notes one thing after the other in the run that goes on; any master will do, and each is said again with its key
    /// until it is acknowledged.
    pub(crate) fn begin(cluster: &Cluster) -> Self {
        let status = cluster.status().expect("a status");
        let run = status["run"]["id"].as_str().expect("a run").to_owned();
        let masters = akrida::api::masters::parse_list(&cluster.addresses()).expect("masters");
        let is_over = Arc::new(AtomicBool::new(false));
        let (ends, id) = (Arc::clone(&is_over), run_id(&run).expect("an id"));
        let acting = thread::spawn(move || {
            actix_rt::System::new().block_on(async {
                let client = ClusterClient::new(masters, RetryPolicy::default());
                let mut acts = Vec::new();
                // A run keeps no more of them, and a busy machine takes its time.
                while !ends.load(Ordering::Relaxed) && acts.len() < INCIDENTS_KEPT_MAX {
                    let name = format!("act-{:04}", acts.len());
                    let note = DrillNote { name: name.as_str().into(), ..DrillNote::default() };
                    let is_acknowledged = client.note_drill(id, &note).await.is_ok();
                    acts.push(Act { name, is_acknowledged });
                    actix_rt::time::sleep(PAUSE).await;
                }
                acts
            })
        });
        Self { is_over, acting, run }
    }

    /// Nothing more is done.
    pub(crate) fn end(self) -> Acts {
        self.is_over.store(true, Ordering::Relaxed);
        Acts { acts: self.acting.join().expect("no panic"), run: self.run }
    }
}

impl Acts {
    /// What was acknowledged is in the run exactly once, in its order. Of the rest nobody knows, but none is there twice.
    pub(crate) fn check(&self, cluster: &Cluster) {
        let leader = cluster.leader();
        let summary = cluster.try_get(leader, &format!("/api/v1/runs/{}", self.run)).expect("an answer").json();
        let noted = summary["drills"].as_array().expect("a list").iter();
        let noted: Vec<&str> = noted.map(|drill| drill["name"].as_str().expect("a name")).collect();
        let expected = self.acts.iter().filter(|act| act.is_acknowledged || noted.contains(&act.name.as_str()));
        let expected: Vec<&str> = expected.map(|act| act.name.as_str()).collect();
        assert_eq!(noted, expected, "{}", summary["run"]);
        let acknowledged = self.acts.iter().filter(|act| act.is_acknowledged).count();
        eprintln!("{acknowledged} of {} acts were acknowledged, each is there once", self.acts.len());
        assert!(acknowledged * 10 >= self.acts.len() * 9, "hardly anything was acknowledged");
    }
}
