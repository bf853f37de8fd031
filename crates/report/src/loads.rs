//! The loads of a run that has several, or counts iterations, in words.

use akrida_results::view::loads::{IterationsView, LoadView};
use akrida_results::view::{RunView, Status};
use akrida_text::numbers::count_of;

use crate::numbers::finite;

/// "Importer: 5 users, from 60 s to 72.4 s".
pub(crate) fn in_words(load: &LoadView) -> String {
    let users = count_of(load.users_max, "user");
    let amount = load.peak.map_or(users, |peak| format!("up to {} arrivals per second", peak.as_per_second()));
    let seconds = |at_s: f64| (finite(at_s) * 10.0).round() / 10.0;
    let from = match (load.from_s, &load.after) {
        (Some(from_s), _) => format!("from {} s", seconds(from_s)),
        (None, after) => format!("after {}", after.as_deref().unwrap_or_default()),
    };
    let to = load.to_s.map(|to_s| format!(" to {} s", seconds(to_s))).unwrap_or_default();
    format!("{}: {amount}, {from}{to}", load.classes.join(", "))
}

/// "Importer: 100 planned, 90 completed, 10 unaccounted for", for each load that counts iterations.
pub(crate) fn iterations_in_words(view: &RunView) -> impl Iterator<Item = String> {
    let remaining = if view.status == Status::Stopped { "not started" } else { "remaining" };
    view.loads.iter().filter_map(move |load| {
        let iterations @ IterationsView { planned, completed, interrupted, unaccounted, .. } = load.iterations?;
        let rest =
            [(interrupted, "interrupted"), (unaccounted, "unaccounted for"), (iterations.remaining(), remaining)];
        let rest = rest.into_iter().filter(|(count, _)| *count > 0);
        let counts = [(planned, "planned"), (completed, "completed")].into_iter().chain(rest);
        let counts: Vec<_> = counts.map(|(count, what)| format!("{count} {what}")).collect();
        Some(format!("{}: {}", load.classes.join(", "), counts.join(", ")))
    })
}
