//! Access logs: each name becomes a task, weighted by its requests, at the log's mean rate.

use akrida_access_log::Index;
use akrida_document::problem::Position;
use akrida_draft::draft::{Action, Class, Draft, Request, Step, Task};
use akrida_draft::note::Notes;
use akrida_draft::task_names::TaskNames;
use akrida_draft::text::literal;
use akrida_model::limits::WEIGHT_MAX;
use serde_json::json;

/// # Errors
/// When no request of the log has succeeded.
pub(crate) fn draft(index: &Index, notes: &mut Notes) -> Result<Draft, String> {
    let names = Vec::from_iter(index.names.iter().filter_map(|name| Some((name, name.example.as_ref()?))));
    let most = names.iter().map(|(name, _)| name.successes).max().ok_or("no request of the log has succeeded")?;
    let (kept, scale) = (names.iter().map(|(name, _)| name.successes).sum::<u64>(), most.div_ceil(WEIGHT_MAX.into()));
    let mut task_names = TaskNames::default();
    let tasks = names.iter().map(|(name, example)| {
        let (method, shown) = (name.recorded.method.to_string(), &*name.recorded.name);
        let request = Request {
            url: literal(example),
            name: (shown != *example).then(|| literal(shown)),
            redirects: Some(false),
            // A redirect in place of a page is often one to a login form.
            status: (!name.is_example_redirected).then(|| "2xx".into()),
            method,
            ..Request::default()
        };
        Task {
            name: task_names.take(&format!("{} {shown}", request.method)),
            weight: Some(name.successes.div_ceil(scale).into()),
            steps: vec![Step::new(Action::Request(Box::new(request)))],
            ..Task::default()
        }
    });
    let class = Class { name: "Visitor".into(), tasks: tasks.collect(), ..Class::default() };
    let failed = index.count_requests() - kept;
    let redirects = names.iter().filter(|(name, _)| name.is_example_redirected).count();
    let remarks = [
        (redirects > 0).then(|| {
            format!("tasks that only got redirects in the log pass with any, also one to a login form: {redirects}")
        }),
        (failed > 0).then(|| {
            format!(
                "requests that failed or were redirected in the log, or have very long paths, are left out: {failed}"
            )
        }),
        Some(
            "each task sends one recorded path; vary its ids with a data file, or caches will flatter the target"
                .to_owned(),
        ),
    ];
    let left_out = index.summary.iter().filter(|line| line.starts_with("Left out") || line.starts_with("Masked"));
    left_out
        .chain(&index.warnings)
        .cloned()
        .chain(remarks.into_iter().flatten())
        .for_each(|text| notes.add(Position::START, text));
    let length_s = index.length_us() as f64 / 1e6;
    let rate = format!("{}/s", (kept as f64 / length_s * 1e4).round().max(1.0) / 1e4);
    let load = json!({ "arrival_rate": rate, "distribution": "poisson", "for": format!("{}s", length_s.ceil()) });
    Ok(Draft { load: Some(load), classes: vec![class], ..Draft::default() })
}
