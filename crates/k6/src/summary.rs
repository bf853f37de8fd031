//! Calls a script's `handleSummary` with the merged result, in k6's format.

use std::collections::BTreeSet;
use std::io::{self, IsTerminal};
use std::process::Stdio;

use akrida_kind::options::RunOptions;
use akrida_model::stats::metrics::{Fixed, MetricKind, MetricValues};
use akrida_model::stats::script::CHECK_PREFIX;
use akrida_os::stdio::print_to_stderr;
use akrida_results::view::RunView;
use md5::{Digest, Md5};
use serde_json::{Map, Value, json};

use crate::archive::may_export;
use crate::outline::{Outline, ScriptThreshold, strip_tags};
use crate::program::complete;
use crate::script::Script;

pub(crate) fn handle(script: &Script, view: &RunView, options: &RunOptions) -> anyhow::Result<()> {
    if !may_export(&script.archive.main, "handleSummary") {
        return Ok(());
    }
    let data = describe_run(view, &script.outline, &script.archive.metadata["options"]);
    let mut archive = script.archive.clone();
    archive.wrap(|url| {
        format!(
            "import * as script from {url};
            export default function () {{}}
            export async function handleSummary() {{
                return (await (script.handleSummary ?? script.default?.handleSummary)?.({data})) ?? {{}};
            }}"
        )
    });
    let mut metadata = script.metadata();
    metadata["filename"] = archive.metadata["filename"].take();
    // The others, such as `hosts` and `tlsAuth`, apply to the requests of `handleSummary`.
    for option in ["scenarios", "stages", "vus", "duration", "iterations", "minIterationDuration", "thresholds"] {
        metadata["options"][option] = Value::Null;
    }
    let mut command = script.program.command_on("run", &archive, &metadata)?;
    command.args(["--vus=1", "--iterations=1", "--paused=false", "--address="]);
    command.args(options.network.tls.insecure.then_some("--insecure-skip-tls-verify"));
    command.stdout(if options.outputs.json_stdout { io::stderr().into() } else { Stdio::inherit() });
    let (masker, (_, log)) = (script.create_masker(), complete(&mut command)?);
    log.iter().for_each(|line| print_to_stderr(&(masker.mask_values(&line.to_text()) + "\n")));
    Ok(())
}

fn describe_run(view: &RunView, outline: &Outline, options: &Value) -> Value {
    let (checks, mut metrics): (Vec<_>, Vec<_>) = view
        .metrics
        .0
        .iter()
        .map(|(name, values)| (&**name, values.clone()))
        .partition(|(name, _)| name.starts_with(CHECK_PREFIX));
    let users = view.history.iter().map(|point| point.users).filter(|users| *users > 0);
    metrics.extend([("vus", to_gauge(users)), ("vus_max", to_gauge([outline.vus_max]))]);
    for one in &outline.thresholds {
        metrics.extend(
            [&one.metric, strip_tags(&one.metric)].map(|name| (name, MetricValues::new(infer_kind(one, outline)))),
        );
    }
    let mut described = Map::new();
    for (name, values) in metrics {
        described.entry(name).or_insert_with(|| describe_metric(name, &values, view, &options["summaryTrendStats"]));
    }
    // The script's thresholds come first.
    for (one, result) in outline.thresholds.iter().zip(&view.thresholds) {
        described[&one.metric]["thresholds"][&one.expression] = json!({"ok": result.verdict.is_kept()});
    }
    let checks: Vec<_> =
        checks.into_iter().map(|(name, values)| (format!("::{}", &name[CHECK_PREFIX.len()..]), values)).collect();
    let paths = view
        .groups
        .iter()
        .map(|group| format!("::{}::", group.name))
        .chain(checks.iter().map(|(path, _)| path.clone()));
    let groups =
        paths.flat_map(|path| Vec::from_iter(path.match_indices("::").map(|(at, _)| path[..at].to_owned()))).collect();
    json!({
        "metrics": described,
        "root_group": describe_group("", &groups, &checks),
        "options": {
            "summaryTrendStats": options["summaryTrendStats"],
            "summaryTimeUnit": options["summaryTimeUnit"].as_str().unwrap_or_default(),
            "noColor": std::env::var_os("NO_COLOR").is_some(),
        },
        "state": {
            "isStdOutTTY": io::stdout().is_terminal(),
            "isStdErrTTY": io::stderr().is_terminal(),
            "testRunDurationMs": view.elapsed_s * 1e3,
        },
    })
}

fn to_gauge(counts: impl IntoIterator<Item = u64>) -> MetricValues {
    let mut gauge = MetricValues::new(MetricKind::Gauge);
    counts.into_iter().for_each(|count| gauge.record(Fixed::whole(count), 0));
    gauge
}

/// Infers the type of a metric without samples from a threshold: each type has its own aggregations.
fn infer_kind(threshold: &ScriptThreshold, outline: &Outline) -> MetricKind {
    match threshold.expression.trim_start().split(|next: char| !next.is_alphabetic()).next() {
        Some("rate") if !outline.counters.contains(strip_tags(&threshold.metric)) => MetricKind::Rate,
        Some("rate" | "count") => MetricKind::Counter,
        Some("value") => MetricKind::Gauge,
        _ => MetricKind::Trend,
    }
}

fn describe_metric(name: &str, values: &MetricValues, view: &RunView, trend_stats: &Value) -> Value {
    let kind = values.kind();
    let words = match kind {
        MetricKind::Counter => vec!["count", "rate"],
        MetricKind::Gauge => vec!["value", "min", "max"],
        MetricKind::Rate => vec!["rate"],
        MetricKind::Trend | MetricKind::Time => {
            trend_stats.as_array().into_iter().flatten().filter_map(Value::as_str).collect()
        }
    };
    let compute = |word| {
        let (numerator, denominator) = crate::threshold::parse_aggregate(word, kind == MetricKind::Counter)?
            .compute(values, (view.elapsed_s * 1e6) as u64)?;
        Some(numerator.to_f64() / denominator as f64)
    };
    let mut figures: Value = words.into_iter().map(|word| (word, compute(word).unwrap_or(0.0))).collect();
    if kind == MetricKind::Rate {
        add_passes(&mut figures, values);
    }
    let contains = match strip_tags(name) {
        "data_sent" | "data_received" => "data",
        name if view.script.as_ref().is_some_and(|script| script.times.contains(name)) => "time",
        _ => "default",
    };
    json!({"type": kind.as_str(), "contains": contains, "values": figures})
}

fn add_passes(object: &mut Value, rate: &MetricValues) {
    let passes = (rate.sum().0 / Fixed::SCALE) as u64;
    object["passes"] = passes.into();
    object["fails"] = rate.count().saturating_sub(passes).into();
}

fn describe_group(path: &str, groups: &BTreeSet<String>, checks: &[(String, MetricValues)]) -> Value {
    let is_child = |other: &str| other.rsplit_once("::").is_some_and(|(parent, _)| parent == path);
    let identify = |path: &str| {
        let id = format!("{:032x}", u128::from_be_bytes(Md5::digest(path).into()));
        json!({"name": path.rsplit("::").next(), "path": path, "id": id})
    };
    let describe_check = |(path, rate): &(String, MetricValues)| {
        let mut check = identify(path);
        add_passes(&mut check, rate);
        check
    };
    let mut group = identify(path);
    group["groups"] =
        groups.iter().filter(|other| is_child(other)).map(|child| describe_group(child, groups, checks)).collect();
    group["checks"] = checks.iter().filter(|(other, _)| is_child(other)).map(describe_check).collect();
    group
}
