use super::*;
use crate::sample_view::{empty, endpoint, small};

/// A run with these endpoints, of a minute.
fn run(id: u64, endpoints: Vec<EndpointView>) -> RunView {
    let mut view = RunView { endpoints, ..empty() };
    view.run.id = akrida_model::ids::RunId(id);
    view.total = view.endpoints.first().map_or_else(
        || view.total.clone(),
        |first| EndpointView { method: "".into(), name: "Aggregated".into(), ..first.clone() },
    );
    view
}

fn one(latency_us: u64, failures: usize, seconds: f64) -> RunView {
    run(1, vec![endpoint("GET", "/", &[latency_us; 1_000], failures, seconds)])
}

fn worse(base: &RunView, new: &RunView) -> Vec<(String, &'static str)> {
    let comparison = Comparison::between(base, new, 0.1);
    let worse = comparison.lines.iter().filter(|line| line.is_regression && line.endpoint != "Aggregated");
    worse.map(|line| (line.endpoint.clone(), line.figure.name())).collect()
}

#[test]
fn a_run_is_no_worse_than_itself() {
    for view in [small(), empty(), crate::sample_view::hostile()] {
        let comparison = Comparison::between(&view, &view, 0.0);
        assert!(!comparison.has_regressed(), "{}", comparison.to_text());
    }
}

#[test]
fn a_run_without_requests_is_nothing_to_compare_with() {
    let comparison = Comparison::between(&empty(), &small(), 0.1);
    assert!(comparison.has_no_base() && comparison.to_text().ends_with("there is nothing to compare B with\n"));
    assert!(!Comparison::between(&small(), &empty(), 0.1).has_no_base());
}

#[test]
fn only_what_is_worse_beyond_the_tolerance_counts() {
    let base = one(100_000, 10, 60.0);
    assert_eq!(worse(&base, &one(109_000, 10, 60.0)), []);
    assert_eq!(worse(&base, &one(50_000, 0, 30.0)), [], "better is not worse");
    let slower = worse(&base, &one(120_000, 10, 60.0));
    assert_eq!(slower.iter().map(|(_, figure)| *figure).collect::<Vec<_>>(), ["p50", "p95", "p99"]);
    assert_eq!(worse(&base, &one(100_000, 20, 60.0)), [("GET /".to_owned(), "failed")]);
    assert_eq!(worse(&base, &one(100_000, 10, 70.0)), [("GET /".to_owned(), "requests")]);
}

#[test]
fn a_tolerance_is_shown_as_it_was_given() {
    let text = Comparison::between(&small(), &small(), 0.07).to_text();
    assert!(text.ends_with("worse by more than 7 %\n"), "{text}");
}

#[test]
fn few_requests_count_if_each_is_slower_than_all_before() {
    let few = |count, latency_us| run(1, vec![endpoint("GET", "/", &vec![latency_us; count], 0, 60.0)]);
    let is_median_worse = |count| worse(&few(count, 1_000), &few(count, 600_000)).iter().any(|line| line.1 == "p50");
    assert!(is_median_worse(7), "one order of 3432");
    assert!(!is_median_worse(5), "one order of 252");
}

#[test]
fn noise_never_counts() {
    assert_eq!(worse(&one(400, 0, 60.0), &one(900, 0, 60.0)), [], "half a millisecond");
    let text = Comparison::between(&one(400, 0, 60.0), &one(900, 0, 60.0), 0.1).to_text();
    assert_eq!(text.matches("+125.0 %  noise\n").count(), 6, "it says why that much does not count: {text}");
    assert_eq!(worse(&one(400, 0, 60.0), &one(2_400, 0, 60.0)).len(), 3);
    let rare = |failures| run(1, vec![endpoint("GET", "/", &[1_000; 5_000], failures, 60.0)]);
    assert_eq!(worse(&rare(0), &rare(4)), [], "less than a thousandth");
    assert_eq!(worse(&rare(0), &rare(5)), [("GET /".to_owned(), "failed")]);
}

#[test]
fn a_few_slow_requests_are_chance_and_many_are_not() {
    let of = |requests: usize, slow: usize| {
        let latencies: Vec<u64> = (0..requests).map(|at| if at < slow { 90_000 } else { 10_000 }).collect();
        run(1, vec![endpoint("GET", "/", &latencies, 0, 60.0)])
    };
    let p99 = [("GET /".to_owned(), "p99")];
    assert_eq!(worse(&of(50, 0), &of(50, 1)), [], "the slowest of fifty");
    assert_eq!(worse(&of(10_000, 90), &of(10_000, 110)), [], "about one in a hundred");
    assert_eq!(worse(&of(10_000, 90), &of(10_000, 200)), p99);
    assert_eq!(worse(&of(50, 0), &of(50, 50)).len(), 3, "all");
}

#[test]
fn an_endpoint_that_is_gone_is_worse_and_a_new_one_is_not() {
    let (home, more) = (endpoint("GET", "/", &[1_000; 10], 0, 1.0), endpoint("GET", "/more", &[1_000; 10], 0, 1.0));
    let (one, both) = (run(1, vec![home.clone()]), run(2, vec![home, more]));
    assert_eq!(worse(&one, &both), []);
    assert_eq!(worse(&both, &one), [("GET /more".to_owned(), "requests")]);
}

#[test]
fn a_comparison_is_a_table() {
    let base = run(0xa, vec![endpoint("GET", "/", &[100_000; 1_000], 0, 60.0)]);
    let new = run(
        0xb,
        vec![endpoint("GET", "/", &[150_000; 1_000], 5, 60.0), endpoint("POST", "/basket", &[2_500; 100], 0, 60.0)],
    );
    let comparison = Comparison::between(&base, &new, 0.1);
    assert_eq!(
        comparison.to_text(),
        "\
A: run 000000000000000a of shop.yml, 2026-11-24T21:57:56Z, 1000 requests, VALID
B: run 000000000000000b of shop.yml, 2026-11-24T21:57:56Z, 1000 requests, VALID

ENDPOINT      FIGURE               A            B     CHANGE
Aggregated    p50             100 ms       150 ms    +50.0 %  WORSE
              p95             100 ms       150 ms    +50.0 %  WORSE
              p99             100 ms       150 ms    +50.0 %  WORSE
              failed          0.00 %       0.50 %             WORSE
              requests        16.7/s       16.7/s     +0.0 %
GET /         p50             100 ms       150 ms    +50.0 %  WORSE
              p95             100 ms       150 ms    +50.0 %  WORSE
              p99             100 ms       150 ms    +50.0 %  WORSE
              failed          0.00 %       0.50 %             WORSE
              requests        16.7/s       16.7/s     +0.0 %
POST /basket  p50                  -      2.50 ms        new
              p95                  -      2.50 ms        new
              p99                  -      2.50 ms        new
              failed               -       0.00 %        new
              requests             -        1.7/s        new

8 metrics are worse by more than 10 %
"
    );
    assert_eq!(comparison.to_json()["regressed"], true);
    assert_eq!(comparison.to_json()["figures"][0]["base"], 100_000.0);
}
