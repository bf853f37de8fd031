use akrida_model::layout::Versioned as _;
use akrida_model::samples::Excerpt;
use akrida_model::stats::errors::FailureClass;
use akrida_model::stats::recorder::{Phases, Recorder, Sample};

use super::*;

/// A run of these failures, one in each microsecond, and so many in each delta.
fn measure(failures: impl Iterator<Item = (&'static str, String)>, per_delta: u64) -> Measurements {
    let (mut recorder, mut total) = (Recorder::default(), Measurements::default());
    for (ended_us, (name, text)) in (1..).zip(failures) {
        let endpoint = recorder.endpoint(&EndpointKey::request("POST", name));
        let (class, phases, failure) = (FailureClass::Other, Phases::default(), Some(&*text));
        recorder.record(&Sample {
            endpoint,
            latency_us: 1,
            failure,
            class,
            content_bytes: 0,
            phases,
            lag_us: None,
            ended_us,
        });
        if ended_us % per_delta == 0 {
            total.merge(&recorder.drain());
        }
    }
    total.merge(&recorder.drain());
    total
}

fn list_groups(total: &Measurements) -> Vec<FailureGroupView> {
    let rows = FailureRows::new(total);
    assert_eq!(rows.0.values().map(|row| row.count.occurrences).sum::<u64>(), total.total().failures());
    rows.group(&total.samples, |key, count| ErrorView {
        method: key.endpoint.method.clone(),
        name: key.endpoint.name.clone(),
        error: key.text.clone(),
        occurrences: count.occurrences,
        first_seen_unix_ms: count.first_seen_us,
        last_seen_unix_ms: count.last_seen_us,
    })
}

fn describe(total: &Measurements) -> Vec<String> {
    let describe = |FailureGroupView { total: it, .. }| {
        format!(
            "{} {}: {} from {} to {}",
            it.occurrences, it.name, it.error, it.first_seen_unix_ms, it.last_seen_unix_ms
        )
    };
    list_groups(total).into_iter().map(describe).collect()
}

fn outage() -> impl Iterator<Item = (&'static str, String)> {
    std::iter::repeat_n(("/pay", "status was 503".to_owned()), 200)
}

fn spell(number: u64) -> String {
    number.to_string().bytes().map(|digit| char::from(digit + b'k' - b'0')).collect()
}

#[test]
fn an_outage_after_thousands_of_ids_has_its_row_wherever_the_table_fills() {
    for per_delta in [7, 400, 10_000] {
        let total =
            measure((0..1_200).map(|id| ("/graphql", format!("no stock, request {id}"))).chain(outage()), per_delta);
        let expected =
            ["1200 /graphql: no stock, request <*> from 1 to 1200", "200 /pay: status was 503 from 1201 to 1400"];
        assert_eq!(describe(&total), expected);
        let rows = FailureRows::new(&total).0;
        let mut exact = total.errors.iter().filter(|(key, _)| &*key.text != OTHER);
        assert!(exact.all(|(key, count)| rows[key].count == *count) && rows.len() == total.errors.len() + 1);
    }
}

#[test]
fn words_that_vary_are_one_group_and_displace_no_other_endpoint() {
    let total =
        measure((0..6_000).map(|id| ("/login", format!("user {} is locked", spell(id)))).chain(outage()), 5_000);
    let groups = describe(&total);
    assert!(groups.contains(&"200 /pay: status was 503 from 6001 to 6200".to_owned()), "{groups:?}");
    assert!(groups.len() == 3 && groups.iter().any(|group| group.contains("/login: user <*> is locked")), "{groups:?}");
}

#[test]
fn a_run_of_an_earlier_release_keeps_its_rows_and_is_grouped() {
    let mut total = measure((0..600).map(|id| ("/a", format!("request {id}"))), 100);
    total.downgrade(7);
    assert!(FailureRows::new(&total).0.keys().eq(total.errors.keys()));
    assert_eq!(describe(&total), ["500 /a: request <*> from 1 to 500", "100 (other): (other) from 501 to 600"]);
}

#[test]
fn a_group_has_the_reasons_of_its_samples_and_leads_to_them() {
    let mut total = measure((0..600).map(|id| ("/a", format!("request {id}"))), 100);
    let said = [(3, "Shop"), (4, "No stock of 7\nShop"), (5, "No stock of 8\nShop"), (599, "Database is down")];
    for (id, text) in said {
        let (error, excerpt) = (Some(format!("request {id}").into()), Excerpt { text: text.into(), source: None });
        let sample = RequestSample { ended_us: id, error, excerpt, ..RequestSample::default() };
        total.samples.add_failure(ErrorKey::bounded(EndpointKey::request("POST", "/a"), "request <*>"), sample.into());
    }
    let [group] = &list_groups(&total)[..] else { panic!() };
    let reasons = Vec::from_iter(group.reasons.iter().map(|reason| (reason.at_us, &*reason.text)));
    assert_eq!(reasons, [(4, "No stock of 7 | Shop"), (599, "Database is down")]);
    assert_eq!(group.examples, ["request 3".into(), "request 4".into(), "request 5".into()]);
    let assigned = FailureRows::new(&total).assign(&total.samples);
    assert_eq!(assigned.failures.keys().next_back().map(|key| &*key.text), Some("request <*>"));
}
