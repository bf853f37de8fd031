//! All that a run has measured as one report of a Locust worker, for the code of Locust's master.

use akrida_results::view::RunView;
use serde_json::{Map, Value, json};

use crate::stats_requests::error;

/// The statistics, errors and users of a run.
#[must_use]
pub fn worker_report(view: &RunView) -> Value {
    // Locust has hashes for the names of errors, and reads nothing from them.
    let errors = view.errors.iter().enumerate().map(|(number, kind)| (number.to_string(), error(kind)));
    let users = view.users_per_class.iter().map(|(class, users)| (class.to_string(), Value::from(*users)));
    json!({
        "stats": crate::json::entries(view),
        "stats_total": crate::json::total(view),
        "errors": errors.collect::<Map<String, Value>>(),
        "user_classes_count": users.collect::<Map<String, Value>>(),
        "user_count": view.user_count,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample_view;

    #[test]
    fn the_aggregate_has_all_requests_and_their_course() {
        let report = worker_report(&sample_view::small());
        let total = &report["stats_total"];
        assert_eq!((&total["name"], &total["method"]), (&json!("Aggregated"), &json!("")));
        assert_eq!((&total["num_requests"], &total["num_failures"]), (&json!(8), &json!(3)));
        let per_second = total["num_reqs_per_sec"].as_object().expect("an object").values();
        assert_eq!(per_second.filter_map(Value::as_u64).sum::<u64>(), 8);
        assert_eq!(report["stats"].as_array().map(Vec::len), Some(2));
        assert_eq!(report["errors"]["1"]["occurrences"], json!(2));
    }

    #[test]
    fn requests_without_a_latency_are_none_requests() {
        let mut view = sample_view::small();
        view.total.requests += 4;
        view.endpoints[1].requests += 4;
        let report = worker_report(&view);
        let entries = [&report["stats"][0], &report["stats"][1], &report["stats_total"]];
        assert_eq!(entries.map(|entry| entry["num_none_requests"].as_u64()), [Some(0), Some(4), Some(4)]);
    }
}
