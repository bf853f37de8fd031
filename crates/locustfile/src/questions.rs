//! What Locust is asked of a locustfile.

use std::time::Duration;

use akrida_api::RunParams;
use akrida_locust::python::outline::OutlineRequest;
use akrida_model::bundle::BundleSelection;
use akrida_model::limits;
use serde_json::{Value, json};

/// How much of a load shape without a run time is evaluated. Its last stage continues after that.
const SHAPE_LOOKED_AT: Duration = Duration::from_secs(24 * 3_600);

/// Locust's name for how long a run lasts.
pub(super) const RUN_TIME: &str = "run_time";

/// A run time in whole seconds, as in Locust. Rounded up, because a shape also covers a partial second.
pub(super) fn seconds(run_time: Option<Duration>) -> Option<u64> {
    run_time.map(|time| time.as_secs_f64().ceil() as u64)
}

/// The outline request for a run with these parameters and this selection. It specifies no arguments yet.
pub(super) fn build_request(params: &RunParams, selection: &BundleSelection) -> OutlineRequest {
    let run_time = seconds(params.run_time);
    let tags = |tags: &[String]| if tags.is_empty() { Value::Null } else { json!(tags) };
    // A form and Locust's command line have different names for the users.
    let options = [
        ("users", json!(params.users)),
        ("num_users", json!(params.users)),
        ("spawn_rate", json!(params.spawn_rate_per_s)),
        (RUN_TIME, json!(run_time)),
        ("host", json!(selection.host)),
        ("profile", json!(params.profile)),
        ("tags", tags(&selection.tags)),
        ("exclude_tags", tags(&selection.exclude_tags)),
    ];
    OutlineRequest {
        arguments: None,
        contested: Vec::new(),
        given: Vec::new(),
        options: options.map(|(name, value)| (name.to_owned(), value)).into(),
        seconds_max: SHAPE_LOOKED_AT.as_secs(),
        stages_max: limits::LOAD_STAGES_MAX,
        ignores_run_time: false,
    }
}
