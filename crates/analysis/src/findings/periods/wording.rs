//! A group of periods as a finding: which endpoints, when, by how much, and how the generator was.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use akrida_model::limits::OTHER;
use akrida_model::stats::breakdown::Counts;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_text::excerpt::cut_text;
use akrida_text::failure_pattern::collapse;
use akrida_text::numbers::{count_of, grouped, percent};
use akrida_text::one_line::one_line;

use super::series::{RunSeries, length_us, overlap_us};
use super::{Explanation, Group, Message, Period, Shape, Symptom};
use crate::findings::generator::{Delay, Generator};
use crate::findings::{AffectedEndpoint, Evidence, Finding, FindingKind, clock, format_us};

const SECOND_US: u64 = 1_000_000;
const ENDPOINTS_NAMED: usize = 3;
const ENDPOINTS_LISTED: usize = 20;
const NAME_CHARS_MAX: usize = 80;
const MESSAGE_CHARS_MAX: usize = 120;

pub(super) fn describe(group: &Group<'_>, run: &RunSeries<'_>, generator: &Generator) -> Finding {
    let (first, mut seen) = (&group.periods[0], BTreeSet::new());
    let endpoints = Vec::from_iter(group.periods.iter().map(|period| period.endpoint).filter(|key| seen.insert(*key)));
    let (during_us, names) = (find_during_us(group), list_names(&endpoints));
    // Failures are instants, and have the second in which they occur, here as in the lists of failures.
    let is_failing = matches!(first.symptom, Symptom::Failing { .. });
    let (from_s, to_s) = (during_us.start / SECOND_US, during_us.end.div_ceil(SECOND_US));
    let when = describe_time(&during_us, [from_s, to_s.saturating_sub(is_failing.into())], &run.measured_us);
    let (kind, evidence, verb, amount, delay) = match first.symptom {
        Symptom::Failing { .. } => {
            let amount = describe_failures(group) + &describe_message(group, &during_us);
            (FindingKind::Errors, Evidence::Failures, "failed", amount, None)
        }
        Symptom::Slow { shape, percent, level_us, usual_us, requests } => {
            let verb = match (shape, endpoints.len()) {
                (Shape::Step, 1) => "was slow",
                (Shape::Step, _) => "were slow",
                (Shape::Drift, _) => "slowed down steadily",
                (Shape::Stall, _) => "did not answer",
            };
            let of = if endpoints.len() > 1 { format!(" of {}", shorten(first.endpoint)) } else { String::new() };
            let amount = describe_latency(shape, percent, &of, [usual_us, level_us]);
            (
                FindingKind::Drift,
                Evidence::Latency,
                verb,
                amount,
                Some(Delay { added_us: level_us - usual_us, requests }),
            )
        }
    };
    let headline = format!("{names} {verb} {when}");
    let sentences = [
        Some(format!("{headline}: {amount}.")),
        (group.recurrences > 0).then(|| format!("It had {}.", count_of(group.recurrences as u64, "more such period"))),
        first.explanation.map(|explanation| explain(explanation, run)),
        generator.describe_problems(&during_us, delay).or_else(|| Some("The generator was healthy.".to_owned())),
    ];
    let text = Vec::from_iter(sentences.into_iter().flatten()).join(" ");
    let listed = endpoints.iter().take(ENDPOINTS_LISTED);
    Finding {
        headline: Some(headline),
        from_s: Some(from_s),
        to_s: Some(to_s),
        endpoints: listed
            .map(|key| AffectedEndpoint { method: key.method.to_string(), name: key.name.to_string() })
            .collect(),
        ..Finding::new(kind, text, evidence, Some(first.endpoint.to_string()))
    }
}

/// The times of failures are exact. Those of latencies are estimates, so the middle ones are taken.
fn find_during_us(group: &Group<'_>) -> Range<u64> {
    let mut starts_us = Vec::from_iter(group.periods.iter().map(|period| period.during_us.start));
    let mut ends_us = Vec::from_iter(group.periods.iter().map(|period| period.during_us.end));
    starts_us.sort_unstable();
    ends_us.sort_unstable();
    let last = group.periods.len() - 1;
    let outer = if matches!(group.periods[0].symptom, Symptom::Failing { .. }) { 0 } else { last / 2 };
    starts_us[outer]..ends_us[last - outer]
}

fn shorten(endpoint: &EndpointKey) -> String {
    cut_text(&endpoint.to_string(), NAME_CHARS_MAX)
}

fn list_names(endpoints: &[&EndpointKey]) -> String {
    let named = if endpoints.len() > ENDPOINTS_NAMED { ENDPOINTS_NAMED - 1 } else { endpoints.len() };
    let mut names = Vec::from_iter(endpoints[..named].iter().map(|key| shorten(key)));
    names.extend((endpoints.len() > named).then(|| count_of((endpoints.len() - named) as u64, "other endpoint")));
    let last = names.pop().unwrap_or_default();
    if names.is_empty() { last } else { format!("{} and {last}", names.join(", ")) }
}

fn describe_time(during_us: &Range<u64>, [from_s, to_s]: [u64; 2], measured_us: &Range<u64>) -> String {
    let margin_us = (length_us(during_us) / 20).max(SECOND_US);
    let is_from_start = during_us.start < measured_us.start.saturating_add(margin_us);
    match (is_from_start, during_us.end.saturating_add(margin_us) > measured_us.end) {
        _ if during_us.end <= (from_s + 1) * SECOND_US => format!("at {}", clock(from_s)),
        (true, true) => "throughout the run".to_owned(),
        (false, true) => format!("from {} to the end", clock(from_s)),
        (_, false) => format!("from {} to {}", clock(from_s), clock(to_s)),
    }
}

fn describe_latency(shape: Shape, percent: u64, of: &str, [usual_us, level_us]: [f64; 2]) -> String {
    let figure = if percent == 50 { "median".to_owned() } else { format!("p{percent}") };
    let (usual, level) = (format_us(usual_us), format_us(level_us));
    match shape {
        Shape::Step => format!("the {figure}{of} was {level}, {:.1} times the usual {usual}", level_us / usual_us),
        Shape::Drift => format!("the {figure}{of} rose from {usual} to {level}"),
        Shape::Stall => format!("requests{of} waited up to {level}, and usually take {usual}"),
    }
}

fn describe_failures(group: &Group<'_>) -> String {
    let (mut own, mut other) = (Counts::default(), Counts::default());
    for period in &group.periods {
        if let Symptom::Failing { counts, usual, .. } = period.symptom {
            own.merge(counts);
            other.merge(usual);
        }
    }
    let usual = if other.failures > 0 { format!(", usually {}", percent(other.fail_ratio())) } else { String::new() };
    format!("{} of {} ({}{usual})", grouped(own.failures), count_of(own.requests, "request"), percent(own.fail_ratio()))
}

/// The messages of an endpoint in a period, and how often each occurred there. Only their first and last times are known.
/// Those that reach beyond the period share the failures that the others leave, as if each were spread evenly.
fn count_messages<'a>(period: &Period<'a>, during_us: &Range<u64>) -> Vec<(&'a str, f64)> {
    let (mut within, mut beyond) = (Vec::new(), Vec::new());
    for Message { text, occurrences, seen_us } in &period.messages {
        let share = overlap_us(seen_us, during_us) as f64 / length_us(seen_us).max(1) as f64;
        if share < 1.0 { &mut beyond } else { &mut within }.push((*text, share * *occurrences as f64));
    }
    let sum = |some: &[(&str, f64)]| some.iter().map(|(_, count)| count).sum::<f64>();
    let scale = (period.count_failures().failures as f64 - sum(&within)) / sum(&beyond).max(f64::EPSILON);
    within.extend(beyond.into_iter().map(|(text, count)| (text, count * scale)).filter(|(_, count)| *count > 0.0));
    within
}

/// The most frequent message in a period.
fn describe_message(group: &Group<'_>, during_us: &Range<u64>) -> String {
    let mut patterns: BTreeMap<String, (f64, BTreeSet<&str>)> = BTreeMap::new();
    for (text, count) in group.periods.iter().flat_map(|period| count_messages(period, during_us)) {
        let (occurrences, texts) = patterns.entry(collapse(text)).or_default();
        *occurrences += count;
        texts.insert(text);
    }
    let all: f64 = patterns.values().map(|(occurrences, _)| occurrences).sum();
    let named = patterns.iter().filter(|(pattern, _)| *pattern != OTHER);
    let Some((pattern, (occurrences, texts))) = named.max_by(|one, other| one.1.0.total_cmp(&other.1.0)) else {
        return String::new();
    };
    let share = match patterns.len() {
        1 => "all",
        _ if *occurrences > all / 2.0 => "mostly",
        _ => "among them",
    };
    let text = texts.first().filter(|_| texts.len() == 1).map_or(&**pattern, |text| text);
    format!(", {share} \"{}\"", cut_text(&one_line(text), MESSAGE_CHARS_MAX))
}

fn explain(explanation: Explanation, run: &RunSeries<'_>) -> String {
    match explanation {
        Explanation::Load(load) => run.describe_load(load).map_or_else(
            || "The load was higher then.".to_owned(),
            |load| format!("The load was higher then, at {load}."),
        ),
        Explanation::ColdStart => "A warm-up would leave this out.".to_owned(),
    }
}
