//! The findings of a comparison: its largest regression, and the phase that has the added time.

use crate::comparison::Comparison;
use crate::estimates::Estimates;
use crate::finding::{DIFFERENCE_MIN_US, Evidence, Finding, FindingKind, format_us};

const PHASES: [&str; 4] = ["connecting", "the TLS handshake", "waiting for the first byte", "receiving the response"];

pub(crate) fn explain(comparison: &Comparison, base: &Estimates, new: &Estimates) -> Vec<Finding> {
    let Some(worst) = comparison.find_worst() else { return Vec::new() };
    let largest = Finding::new(
        FindingKind::Regression,
        format!("Relative to its earlier value, the largest regression is in {}.", worst.describe()),
        Evidence::Comparison,
        (!worst.is_overall()).then(|| worst.name_owner().to_owned()),
    );
    let named = [base.by_name(), new.by_name()];
    let mut slower = comparison.notable().into_iter().filter(|one| one.regression && one.figure.is_time(one.kind));
    let phase = slower.find_map(|figure| {
        let [before, now] = named.each_ref().map(|side| side.get(&(figure.kind, &*figure.endpoint))?.phases_us);
        let added_us: Vec<_> = before?.into_iter().zip(now?).map(|(before, now)| now - before).collect();
        let all_us: f64 = added_us.iter().sum();
        let (phase, us) = PHASES.into_iter().zip(added_us).max_by(|one, other| one.1.total_cmp(&other.1))?;
        let subject = (!figure.is_overall()).then(|| figure.endpoint.clone());
        let name = subject.as_deref().unwrap_or("all requests");
        let text = format!(
            "The added time of {name} is in {phase}: {} of the {} that a request takes longer.",
            format_us(us.min(all_us)),
            format_us(all_us)
        );
        (all_us >= DIFFERENCE_MIN_US && us > 0.6 * all_us)
            .then(|| Finding::new(FindingKind::Phase, text, Evidence::Phases, subject))
    });
    [largest].into_iter().chain(phase).collect()
}
