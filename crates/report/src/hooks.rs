//! The setup, refreshes and teardown of a run in reports. Why one failed is among the reasons of the validity.

use akrida_results::view::hooks::{HookView, HooksView, Refreshes};

/// A label and a text for each hook that the run has.
pub(crate) fn lines(hooks: &HooksView) -> Vec<(&'static str, String)> {
    let hook = |hook: &HookView| match &hook.worker {
        Some(worker) => format!("{} on worker {worker}", hook.status.as_str()),
        None => hook.status.as_str().to_owned(),
    };
    let refreshes = |Refreshes { succeeded, failed }| format!("{succeeded} succeeded, {failed} failed");
    let lines = [
        ("Setup", hooks.setup.as_ref().map(hook)),
        ("Refreshes", hooks.refreshes.map(refreshes)),
        ("Teardown", hooks.teardown.as_ref().map(hook)),
    ];
    lines.into_iter().filter_map(|(label, text)| Some((label, text?))).collect()
}
