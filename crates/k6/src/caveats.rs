//! What a script asks for and cannot have when it is divided, or sent to other machines.

use serde_json::Value;

/// What holds for every script that is sent to workers.
pub(crate) const ON_A_CLUSTER: [&str; 3] = [
    "a k6 script is divided once: its load cannot be edited, and no worker joins or takes over later",
    "workers share neither VUs nor iterations, so one may drop iterations while another is idle",
    "the output of console and --http-debug is in the log of each worker",
];

const DEFAULT_TREND_STATS: [&str; 6] = ["avg", "min", "med", "max", "p(90)", "p(95)"];

const OF_INSTANCE: [&str; 4] = ["vusActive", "vusInitialized", "iterationsCompleted", "iterationsInterrupted"];

/// What makes a script with these modules and options behave differently on several workers.
pub(crate) fn find_of_segments(sources: &[&str], options: &Value) -> Vec<String> {
    let uses = |name| sources.iter().any(|text| text.contains(name));
    let scenarios = Vec::from_iter(options["scenarios"].as_object().into_iter().flat_map(|all| all.values()));
    // Each worker takes every nth number, so one that is faster than the others leaves gaps.
    let is_paced_by_workers =
        |one: &&Value| matches!(one["executor"].as_str(), Some("constant-vus" | "ramping-vus" | "per-vu-iterations"));
    let runs_for_a_time = scenarios.is_empty() && options["iterations"].is_null();
    let caveats = [
        (uses("__VU"), "__VU starts at 1 on each worker; exec.vu.idInTest of k6/execution is unique in the run"),
        (uses("idInInstance"), "exec.vu.idInInstance starts at 1 on each worker; idInTest is unique in the run"),
        (
            // That of a VU counts its own iterations.
            sources.iter().any(|text| text.replace("vu.iterationInInstance", "").contains("iterationInInstance")),
            "exec.scenario.iterationInInstance starts at 0 on each worker; iterationInTest is unique in the run",
        ),
        (
            uses("idInTest") && scenarios.len() > 1,
            "with several scenarios and workers, exec.vu.idInTest is unique but can exceed the number of VUs",
        ),
        (
            uses("iterationInTest") && (runs_for_a_time || scenarios.iter().any(is_paced_by_workers)),
            "on several workers, exec.scenario.iterationInTest is unique but can have gaps; shared-iterations has none",
        ),
        (
            uses("k6/execution") && OF_INSTANCE.into_iter().any(uses),
            "exec.instance counts the VUs and iterations of one worker, not those of the run",
        ),
        (options["rps"].as_u64() > Some(0), "the option rps limits each worker, not the run"),
    ];
    caveats.into_iter().filter(|(applies, _)| *applies).map(|(_, text)| text.to_owned()).collect()
}

/// The notice for a script that may read the options by which Akrida controls its processes.
pub(crate) fn find_of_options(sources: &[&str]) -> Option<String> {
    let names = ["noSetup", "noTeardown", "paused", "executionSegment"];
    let reads_them = |text: &&str| {
        let is_named = names.iter().any(|name| text.contains(name));
        text.split("test.options").skip(1).any(|rest| is_named || !rest.starts_with(['.', '?', '[']))
    };
    sources.iter().any(reads_them).then(|| format!("in exec.test.options, Akrida sets {}", names.join(", ")))
}

/// The notice for options that shape the summary which k6 prints.
pub(crate) fn find_of_summary(options: &Value) -> Option<String> {
    let has_own_stats = options["summaryTrendStats"].as_array().is_some_and(|stats| *stats != DEFAULT_TREND_STATS);
    (has_own_stats || options["summaryTimeUnit"].is_string()).then(|| {
        "summaryTrendStats and summaryTimeUnit reach handleSummary and --summary-export, but not Akrida's tables"
            .to_owned()
    })
}

/// The notice for outputs, which get the tags that Akrida needs. Unlike `vu`, this one is a column or a label there.
pub(crate) fn find_of_system_tags(options: &Value) -> Option<String> {
    let is_added = options["systemTags"].as_array()?.iter().all(|tag| tag != "expected_response");
    is_added.then(|| "--out also gets the tag expected_response, which Akrida adds to systemTags".to_owned())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_options_that_akrida_sets_are_warned_of() {
        let scripts =
            ["if (exec.test.options.noSetup) {}", "JSON.stringify(exec.test.options)", "exec.test.options.scenarios"];
        assert_eq!(scripts.map(|script| find_of_options(&[script]).is_some()), [true, true, false]);
    }

    #[test]
    fn options_of_outputs_are_warned_of_unless_they_are_the_usual_ones() {
        for (options, is_warned) in [
            (json!({"summaryTrendStats": DEFAULT_TREND_STATS, "systemTags": ["expected_response"]}), false),
            (json!({"summaryTrendStats": ["p(99.5)"], "systemTags": ["url"]}), true),
            (json!({"summaryTimeUnit": "s", "systemTags": []}), true),
        ] {
            assert_eq!([find_of_summary(&options).is_some(), find_of_system_tags(&options).is_some()], [is_warned; 2]);
        }
    }

    #[test]
    fn numbers_that_each_worker_repeats_are_warned_of() {
        let scripts = ["__VU", "vu.idInInstance", "scenario.iterationInInstance", "vu.iterationInInstance"];
        assert_eq!(scripts.map(|script| find_of_segments(&[script], &json!({})).len()), [1, 1, 1, 0]);
    }

    #[test]
    fn numbers_are_warned_of_only_where_they_can_have_gaps() {
        let count = |script, options| find_of_segments(&[script], &options).len();
        let shared = json!({"executor": "shared-iterations"});
        assert_eq!(count("exec.vu.idInTest", json!({"scenarios": {"a": shared}})), 0);
        assert_eq!(count("exec.vu.idInTest", json!({"scenarios": {"a": shared, "b": shared}})), 1);
        assert_eq!(count("scenario.iterationInTest", json!({"iterations": 9})), 0);
        assert_eq!(count("scenario.iterationInTest", json!({"duration": "9s"})), 1);
    }
}
