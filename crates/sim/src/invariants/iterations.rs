//! R: a load runs at most its iterations, and exactly so many unless a worker is lost or the run is cut short. What the
//! run reports of them is true.

use std::collections::{BTreeMap, BTreeSet};

use akrida_model::ids::RunId;
use akrida_model::plan::loads::{ClassLoad, IterationCount};
use akrida_results::view::RunView;
use akrida_state::participant::ParticipantState;
use akrida_state::run::{Run, RunPhase};

use super::report::{Counts, Invariant};

type CheckResult = Result<(), (Invariant, String)>;

/// The iterations that really began.
#[derive(Debug, Default)]
pub(crate) struct IterationWatch {
    /// By run, load and user.
    begun: BTreeMap<(RunId, usize), BTreeMap<u64, u64>>,
    /// The runs that were checked.
    checked: BTreeSet<RunId>,
}

impl IterationWatch {
    /// A user begins an iteration.
    pub(crate) fn begun(&mut self, run: RunId, (number, load): (usize, &ClassLoad), user: u64) -> CheckResult {
        let users = self.begun.entry((run, number)).or_default();
        *users.entry(user).or_default() += 1;
        let (begun, planned) = match load.iterations {
            Some(IterationCount::PerUser(count)) => (users[&user], count),
            _ => (users.values().sum(), load.planned_iterations()),
        };
        if begun <= planned {
            return Ok(());
        }
        Err((Invariant::R, format!("user {user} of run {run} began iteration {begun} of {planned}")))
    }

    /// An entry was applied. Checks the run when that has ended it.
    pub(crate) fn applied(&mut self, run: &Run, counts: &mut Counts) -> CheckResult {
        if run.phase() != RunPhase::Ended || !self.checked.insert(run.id()) {
            return Ok(());
        }
        let has_gone =
            |state: &ParticipantState| matches!(state, ParticipantState::Lost(_) | ParticipantState::Excluded(_));
        let is_whole = run.missing().is_empty() && !run.participants().iter().any(|known| has_gone(&known.state));
        for (number, (view, load)) in RunView::from_run(run).loads.iter().zip(run.plan().loads()).enumerate() {
            let Some(reported) = view.iterations else { continue };
            let begun: u64 = self.begun.get(&(run.id(), number)).map_or(0, |users| users.values().sum());
            let known = reported.completed + reported.interrupted;
            let lacks_room =
                run.idle_users_max() > 0 && run.participants().iter().any(|known| known.users_max.is_some());
            // Only its iterations give a simulated load an end.
            let must_be_exact = is_whole && !lacks_room && load.plan().ends_at_us().is_some();
            counts.exact_loads += u64::from(must_be_exact);
            let is_true = (known..=known + reported.unaccounted).contains(&begun);
            if !is_true || (is_whole && reported.unaccounted > 0) || (must_be_exact && begun != reported.planned) {
                let what = format!("load {number} of run {} began {begun} iterations: {reported:?}", run.id());
                return Err((Invariant::R, what));
            }
        }
        Ok(())
    }
}
