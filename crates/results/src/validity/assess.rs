//! Collects the reasons of the validity of a run.

use akrida_state::run::Run;

use super::idle::{self, Idle};
use super::{Validity, Verdict, no_requests};
use crate::view::hooks::HooksView;
use crate::view::progress::arrivals;
use crate::view::search::SearchView;
use crate::view::shortfall::{self, Shortfall};
use crate::view::silence::Silence;
use crate::view::{Incidents, loads, master_side};

pub(crate) fn validity(run: &Run, incidents: &Incidents) -> Validity {
    let limits = run.spec().validity;
    // The stop reason of a run that had no host blames the workers, for lack of a better one.
    let stop_reason = run.stop_reason().filter(|_| run.master_side().is_none_or(|side| side.failure.is_none()));
    let hooks = HooksView::from_run(run);
    let stop_reason = stop_reason.filter(|_| hooks.setup_failure().is_none());
    if let Some(search) = SearchView::from_run(run) {
        return search.validity(run, stop_reason, incidents).with_reasons(hooks.reasons());
    }
    let silence = Silence::from_run(run);
    let no_requests = no_requests::reason(run).filter(|_| silence.is_none());
    Validity::judge(run.stats(), arrivals(run), limits, shortfall::excused_arrivals(run, &incidents.users_out_of_rows))
        .with_reasons(Shortfall::from_run(run).iter().filter_map(Shortfall::reason))
        .with_reasons(loads::reasons(run))
        .without_figures_of(run.missing())
        .of_run_that_stopped(stop_reason, incidents)
        .after(incidents, run.plan().users_max(), limits.accepted, run.load_measured_since_us())
        .with_reasons(idle::longest_of(run).filter(|_| !run.spec().is_segmented()).map(Idle::reason))
        .with_reasons(super::fixed_parts::find_shortfalls(run))
        .with_reasons(silence.map(|silence| (Verdict::Degraded, silence.to_string())))
        .with_reasons(no_requests)
        .with_reasons(super::resolution::notes(&run.stats().total))
        .with_reasons(master_side::reasons(run))
        .with_reasons(hooks.reasons())
        .with_reasons(shortfall::out_of_rows_notes(&incidents.users_out_of_rows))
        .with_reasons(super::stranded_rows::reasons(run, &incidents.users_out_of_rows))
}
