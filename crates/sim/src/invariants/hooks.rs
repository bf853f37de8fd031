//! Q: a setup and a teardown start at most once, and exactly once unless a worker is lost. Users run only between them,
//! with the setup's values.

use std::collections::BTreeMap;

use akrida_model::hooks::{Hook, HookValues};
use akrida_model::ids::RunId;
use akrida_state::command::Command;
use akrida_state::participant::ParticipantState;
use akrida_state::run::Run;

use super::report::{Counts, Invariant};

type Checked = Result<(), (Invariant, String)>;

/// What workers have really done about the hooks of each run that has some.
#[derive(Debug, Default)]
pub(crate) struct HookWatch(BTreeMap<RunId, Observed>);

#[derive(Debug, Default)]
struct Observed {
    started: Vec<Hook>,
    has_setup_succeeded: bool,
    has_lost_worker: bool,
    /// Whether a worker was given up whose users may still exist.
    has_dropped_worker: bool,
}

impl HookWatch {
    /// A worker starts a hook, while users of the run exist or not.
    pub(crate) fn start(&mut self, run: RunId, hook: Hook, has_users: bool, counts: &mut Counts) -> Checked {
        let observed = self.0.entry(run).or_default();
        counts.hooks += 1;
        if hook != Hook::Refresh && observed.started.contains(&hook) {
            return fail(run, &format!("the {} starts twice", hook.as_str()));
        }
        observed.started.push(hook);
        let is_early = hook == Hook::Teardown && has_users && !observed.has_dropped_worker;
        if is_early { fail(run, "the teardown starts before the last user has ended") } else { Ok(()) }
    }

    pub(crate) fn setup_succeeded(&mut self, run: RunId) {
        self.0.entry(run).or_default().has_setup_succeeded = true;
    }

    /// A user starts on a worker that has these values.
    pub(crate) fn user_starts(&self, run: RunId, values: &HookValues) -> Checked {
        match self.0.get(&run) {
            Some(observed) if !observed.has_setup_succeeded => {
                fail(run, "a user starts before the setup has succeeded")
            }
            Some(_) if *values != values_of(run) => fail(run, "a user starts without the values of the setup"),
            _ => Ok(()),
        }
    }

    /// A command was accepted, and has left the run so.
    pub(crate) fn applied(&mut self, command: &Command, run: &Run) -> Checked {
        let Some(hooks) = run.hooks() else { return Ok(()) };
        let observed = self.0.entry(run.id()).or_default();
        let mut states = run.participants().iter().map(|participant| &participant.state);
        observed.has_lost_worker |= matches!(command, Command::LoseWorker { .. } | Command::RegisterWorker { .. });
        observed.has_dropped_worker = states.any(|state| *state != ParticipantState::Finished);
        let is_due = run.was_launched() || observed.started.contains(&Hook::Setup);
        if hooks.is_over && is_due && !observed.has_lost_worker && !observed.started.contains(&Hook::Teardown) {
            // Every worker may have been excluded.
            let had_worker = hooks.teardown.as_ref().is_none_or(|teardown| teardown.worker.is_some());
            if had_worker || run.excluded().count() < run.participants().len() {
                return fail(run.id(), "it is over without its teardown");
            }
        }
        if hooks.is_over && !hooks.values.0.is_empty() { fail(run.id(), "its values outlive it") } else { Ok(()) }
    }
}

/// What the hooks of a run produce.
pub(crate) fn values_of(run: RunId) -> HookValues {
    HookValues(format!(r#"{{"run":"{run}"}}"#).into())
}

fn fail(run: RunId, what: &str) -> Checked {
    Err((Invariant::Q, format!("run {run}: {what}")))
}
