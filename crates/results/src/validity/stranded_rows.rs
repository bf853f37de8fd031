//! Rows that stayed unused although users went without one, and what that means for the validity of a run.

use akrida_model::stats::load_report::UsersOutOfRows;
use akrida_model::stop_reason::StopReason;
use akrida_state::run::Run;

use super::Verdict;

/// Their line among the reasons of the validity: a note where it is not known whether there were any.
pub(crate) fn reasons(run: &Run, out_of_rows: &UsersOutOfRows) -> Vec<(Verdict, String)> {
    if out_of_rows.is_empty() && run.stop_reason() != Some(StopReason::DataExhausted) {
        return Vec::new();
    }
    let (weight, cause) = match (run.stranded_rows(), run.burnt_rows()) {
        (0, _) if !run.shares_rows() && run.participants().len() > 1 => (
            Verdict::Valid,
            "other workers may have had unused rows, which masters before 0.3.0 do not recall".to_owned(),
        ),
        (0, 0) => return Vec::new(),
        (0, lost) => (Verdict::Valid, format!("up to {lost} unused rows were lost with their workers")),
        (stranded, _) => (Verdict::Degraded, format!("{stranded} rows stayed unused on other workers")),
    };
    vec![(weight, format!("users ran out of data while {cause}"))]
}
