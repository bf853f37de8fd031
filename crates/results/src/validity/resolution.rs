//! Notes on detail that the statistics lack. Totals are exact in any case, so none changes the verdict.

use akrida_model::limits::{ENDPOINTS_MAX, OTHER};
use akrida_model::stats::endpoint::{EndpointKey, EndpointKind};
use akrida_model::stats::measurements::Measurements;

use super::Verdict;

/// The notes on the totals of a run.
pub(crate) fn notes(total: &Measurements) -> Vec<(Verdict, String)> {
    let (rounded, interval_s) = (total.resolution.rounded_requests, total.resolution.interval_s);
    let rounded = (rounded > 0).then(|| {
        let requests = total.requests();
        format!(
            "the leader rounded {rounded} of {requests} latencies up, by less than 0.8 %, to keep up with the workers"
        )
    });
    let widened = (interval_s > 1).then(|| {
        let percent = if total.resolution.interval_digits() == 1 { "6.3" } else { "0.8" };
        format!(
            "to relieve the leader, workers reported in intervals of up to {interval_s} s instead of 1 s, and \
             rounded their latencies up by less than {percent} %"
        )
    });
    let notes = [overflow(total, EndpointKind::Request), overflow(total, EndpointKind::Group), rounded, widened];
    notes.into_iter().flatten().map(|note| (Verdict::Valid, note)).collect()
}

fn overflow(total: &Measurements, kind: EndpointKind) -> Option<String> {
    let count = total.endpoints.get(&EndpointKey::other(kind))?.requests();
    let what = if kind == EndpointKind::Request { "request" } else { "transaction" };
    let (plural, limit) = (if count == 1 { "" } else { "s" }, total.resolution.names_limit());
    let can_raise = total.resolution.max_names > 0 && limit < ENDPOINTS_MAX;
    let advice = if can_raise { "use fewer names, or raise --max-names" } else { "use fewer names" };
    Some(format!("more than {limit} names: {count} {what}{plural} counted under {OTHER}; {advice}"))
}
