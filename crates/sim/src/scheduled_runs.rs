//! A schedule on a shared cluster, followed by the master that leads, by its own wall clock.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_cluster::peer_clocks::Agreement;
use akrida_cluster::schedules::find_due;
use akrida_model::bundle::{Bundle, BundleKind, BundleSelection};
use akrida_model::ids::RunId;
use akrida_state::cluster_version::NEWEST;
use akrida_state::command::{Command, QueuePolicy};
use akrida_state::library::{LibraryChange, SavedScenario};
use akrida_state::owner::Owner;
use akrida_state::provenance::Content;
use akrida_state::schedules::{Schedule, ScheduleChange, ScheduleSpec};

use crate::bugs::Bug;
use crate::clock::{Clock, SECOND};
use crate::invariants::occurrences::PERIOD_MS;
use crate::invariants::report::Invariant;
use crate::message::Asker;
use crate::workload::spec;
use crate::world::World;

const NAME: &str = "regular";

impl World {
    /// It does not wait for its last proposal, so many are repeats.
    pub(crate) fn follow_schedule(&mut self, at: usize) {
        if !self.features.is_shared || self.faults.are_over || self.random.u32(..5) > 0 {
            return;
        }
        let Some(leader) = self.masters[at].process.as_ref().filter(|process| process.leads().is_some()) else {
            return;
        };
        let (state, owner) = (leader.wiring.master().state(), Owner { name: NAME.into(), address: None });
        let change = |change| Command::Schedule { name: NAME.into(), change };
        let command = match (state.schedules().get(NAME).cloned(), state.library().scenario(NAME)) {
            _ if state.cluster_version() < NEWEST => None,
            _ if self.compare_clocks(at) != Agreement::Confirmed && self.bug != Some(Bug::TrustOwnClock) => None,
            (Some(schedule), _) => self.settle(at, &schedule).map(change),
            (None, Some(_)) => {
                let cron = format!("*/{} * * * * *", PERIOD_MS / 1_000).into();
                Some(change(ScheduleChange::Add(ScheduleSpec {
                    scenario: NAME.into(),
                    cron,
                    timezone: "UTC".into(),
                    load: "{}".into(),
                    owner,
                })))
            }
            (None, None) => {
                let bundle = Arc::new(Bundle {
                    name: NAME.into(),
                    kind: BundleKind::Program,
                    text: "".into(),
                    files: BTreeMap::new(),
                    selection: BundleSelection::default(),
                    large_files: BTreeMap::new(),
                });
                let scenario = SavedScenario {
                    version: Content::from_bundle(&bundle).version(),
                    bundle,
                    params: "{}".into(),
                    saved_by: owner,
                };
                Some(Command::Library(LibraryChange::Save { name: NAME.into(), scenario }))
            }
        };
        if let Some(command) = command {
            self.with_master(at, |master, now| master.command(command, None, Asker::Nobody, now));
        }
    }

    fn settle(&mut self, at: usize, schedule: &Schedule) -> Option<ScheduleChange> {
        let mut due = find_due(schedule, self.masters[at].clock.unix_ms(self.schedule.now_us()))?;
        let true_ms = Clock::default().unix_ms(self.schedule.now_us());
        if due.span.due_unix_ms > true_ms + PERIOD_MS && !self.oracle.outages.has_clock_jumped {
            self.oracle.fail(Invariant::X, format!("{:?} is settled at {true_ms}, by true time", due.span));
        }
        match (self.bug, schedule.occurrences.front()) {
            (Some(Bug::RepeatOccurrence), Some(last)) => due.span.due_unix_ms = last.due_unix_ms,
            (Some(Bug::HideMissed), _) => due.missed = None,
            _ => {}
        }
        let (run, mut spec) = (RunId(self.random.u64(..)), self.load_kind.shape(spec(5, 50, Some(5 * SECOND))));
        spec.distribution.workers = Some(1);
        spec.distribution.queue = Some(QueuePolicy { max_wait_ms: 12_000, is_detached: true });
        self.add_requirements(&mut spec.distribution);
        self.oracle.sharing.request(run, &spec.distribution);
        Some(ScheduleChange::Settle { span: due.span, run, start: due.missed.map_or(Ok(Box::new(spec)), Err) })
    }
}
