//! The verdict of a run for the process that has started it.

use akrida_cluster::exit::Exit;
use akrida_os::stdio::print_to_stderr;
use akrida_results::verdict::{Verdict, evaluate};
use akrida_results::view::RunView;
use akrida_state::gate::Gate;

/// The stored verdict, unless this process has inputs that the view lacks: the exit code of its locustfile, which comes
/// after the last view, or the gate, which clusters before version 6 do not store.
#[must_use]
pub fn complete_verdict(view: &RunView, own_gate: &Gate, locustfile_code: Option<u8>) -> Verdict {
    // With the checks of a master of 0.4.0, its notices can be listed here.
    let is_complete = view.verdict.exit_code.is_some() && (view.verdict.notices.is_some() || view.evidence.is_none());
    match &view.gate {
        Some(_) if is_complete && locustfile_code.is_none() => view.verdict.clone(),
        stored => evaluate(view, stored.as_ref().unwrap_or(own_gate), locustfile_code),
    }
}

/// Prints a verdict as the last line, and returns its exit code.
#[must_use]
pub fn announce(verdict: &Verdict) -> Exit {
    print_to_stderr(&format!("akrida: {}\n", verdict.message));
    Exit::from_code(verdict.exit_code.unwrap_or(1))
}
