//! Schedules of named scenarios.
//!
//! The leader evaluates cron expressions. The state only knows up to when occurrences are settled, and advances that by
//! compare-and-set in the entry that queues the run. So no failover and no clock can repeat an occurrence.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use akrida_model::ids::RunId;
use serde::{Deserialize, Serialize};

use crate::command::{Refusal, RunSpec};
use crate::owner::Owner;
use crate::unstarted::UnstartedRun;
use crate::{ClusterState, Effect, limits};

/// What a schedule starts, and when.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScheduleSpec {
    /// The named scenario.
    pub scenario: Arc<str>,
    /// The cron expression.
    pub cron: Arc<str>,
    /// The IANA name of its time zone.
    pub timezone: Arc<str>,
    /// What differs from the saved load, as the JSON of a start.
    pub load: Arc<str>,
    /// Who added it, and owns its runs.
    pub owner: Owner,
}

/// A schedule with its progress.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Schedule {
    pub spec: ScheduleSpec,
    /// Whether it has no occurrences for now.
    pub is_paused: bool,
    /// Up to when its occurrences are settled, in milliseconds since the Unix epoch. It never falls.
    pub settled_unix_ms: u64,
    /// The latest ones, newest first.
    pub occurrences: VecDeque<Occurrence>,
    pub missed: u64,
    last_run: Option<RunId>,
    /// When the cluster was last restored from a backup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) restored_unix_ms: Option<u64>,
}

/// A settled occurrence.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Occurrence {
    /// When it was due, in milliseconds since the Unix epoch.
    pub due_unix_ms: u64,
    /// Its run, or why it was missed.
    pub outcome: Result<RunId, Arc<str>>,
}

/// The occurrences of a schedule in a span of time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DueSpan {
    /// Up to when the schedule must be settled.
    pub after_unix_ms: u64,
    /// The last one.
    pub due_unix_ms: u64,
    pub count: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ScheduleChange {
    /// Creates it.
    Add(ScheduleSpec),
    /// Pauses or resumes it. What fell into the pause is not missed.
    SetPaused(bool),
    /// Deletes it. Its runs stay.
    Delete,
    /// Queues the run of an occurrence, or records that some were missed.
    Settle {
        /// The occurrences.
        span: DueSpan,
        /// The id of the run, or of the report.
        run: RunId,
        /// The run, or why there is none.
        start: Result<Box<RunSpec>, Arc<str>>,
    },
}

impl ClusterState {
    /// The schedules by name.
    #[must_use]
    pub fn schedules(&self) -> &BTreeMap<Arc<str>, Schedule> {
        &self.schedules
    }

    pub(super) fn change_schedule(&mut self, name: &Arc<str>, change: &ScheduleChange) -> Result<Vec<Effect>, Refusal> {
        match (change, self.schedules.get_mut(name)) {
            (ScheduleChange::Add(_), Some(_)) => return Err(Refusal::ScheduleExists { name: name.to_string() }),
            (ScheduleChange::Add(spec), None) => self.add_schedule(name, spec.clone())?,
            (_, None) => return Err(Refusal::NoSuchSchedule { name: name.to_string() }),
            (ScheduleChange::SetPaused(is_paused), Some(schedule)) => {
                if std::mem::replace(&mut schedule.is_paused, *is_paused) {
                    schedule.settled_unix_ms = schedule.settled_unix_ms.max(self.clock_ms);
                }
            }
            (ScheduleChange::Delete, Some(_)) => _ = self.schedules.remove(name),
            (ScheduleChange::Settle { span, run, start }, Some(schedule)) => {
                if schedule.is_paused || schedule.settled_unix_ms != span.after_unix_ms {
                    return Err(Refusal::OccurrenceIsSettled);
                }
                let previous = schedule.last_run;
                let start = match schedule.restored_unix_ms {
                    Some(unix_ms) if span.due_unix_ms <= unix_ms => {
                        Err("it was due before the restore, and may have run".into())
                    }
                    _ => start.as_ref().map_err(Arc::clone),
                };
                let started = start.and_then(|spec| self.start_after(previous, *run, spec));
                self.record_occurrence(name, *span, *run, started.as_ref().err().cloned());
                return Ok(started.unwrap_or_default());
            }
        }
        Ok(Vec::new())
    }

    fn add_schedule(&mut self, name: &Arc<str>, spec: ScheduleSpec) -> Result<(), Refusal> {
        if self.library.scenario(&spec.scenario).is_none() {
            return Err(Refusal::NoSuchScenario { name: spec.scenario.to_string() });
        }
        if self.schedules.len() >= limits::SCHEDULES_MAX {
            return Err(Refusal::TooManySchedules);
        }
        let (settled_unix_ms, occurrences) = (self.clock_ms, VecDeque::new());
        let schedule = Schedule {
            spec,
            is_paused: false,
            settled_unix_ms,
            occurrences,
            missed: 0,
            last_run: None,
            restored_unix_ms: None,
        };
        self.schedules.insert(Arc::clone(name), schedule);
        Ok(())
    }

    fn start_after(&mut self, previous: Option<RunId>, id: RunId, spec: &RunSpec) -> Result<Vec<Effect>, Arc<str>> {
        match previous {
            Some(run) if self.queued(run).is_some() => Err(format!("its previous run {run} was still queued").into()),
            Some(run) if self.active_runs().any(|active| active.id == run) => {
                Err(format!("its previous run {run} was still active").into())
            }
            _ => self.start_run(id, spec).map_err(|refusal| refusal.to_string().into()),
        }
    }

    fn record_occurrence(&mut self, name: &Arc<str>, span: DueSpan, id: RunId, missed: Option<Arc<str>>) {
        let Some(schedule) = self.schedules.get_mut(name) else { return };
        schedule.settled_unix_ms = schedule.settled_unix_ms.max(span.due_unix_ms);
        schedule
            .occurrences
            .push_front(Occurrence { due_unix_ms: span.due_unix_ms, outcome: missed.clone().map_or(Ok(id), Err) });
        schedule.occurrences.truncate(limits::OCCURRENCES_KEPT_MAX);
        let Some(reason) = missed else {
            schedule.last_run = Some(id);
            return;
        };
        schedule.missed += span.count;
        let (scenario, owner) = (Arc::clone(&schedule.spec.scenario), Some(schedule.spec.owner.clone()));
        let (schedule, unix_ms) = (Some(Arc::clone(name)), self.clock_ms);
        self.note_unstarted(UnstartedRun { id, scenario, owner, schedule, reason, unix_ms });
    }

    /// Counts an expired run as missed by its schedule, if it has one, and returns the name of that.
    pub(super) fn miss_queued_occurrence(&mut self, id: RunId, reason: &Arc<str>) -> Option<Arc<str>> {
        let (name, schedule) = self.schedules.iter_mut().find(|(_, schedule)| schedule.last_run == Some(id))?;
        schedule.missed += 1;
        if let Some(occurrence) = schedule.occurrences.iter_mut().find(|one| one.outcome == Ok(id)) {
            occurrence.outcome = Err(Arc::clone(reason));
        }
        Some(Arc::clone(name))
    }
}
