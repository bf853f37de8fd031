//! The series of endpoints and workers in CSV files and in the HTML report.

use akrida_model::ids::WorkerId;
use akrida_model::stats::breakdown::{Breakdown, Counts};
use akrida_model::stats::delta::Interval;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::run::MergedIntervals;
use akrida_results::view::RunView;

use crate::html::{Theme, report};
use crate::{csv, sample_view};

/// In each second, worker number n (from 1) sends each endpoint a request of n times 10 ms. Those of the last worker fail.
fn view(endpoints: &[String], workers: &[String], seconds: u64) -> RunView {
    let mut breakdown = Breakdown::default();
    workers.iter().for_each(|name| breakdown.set_tags(&WorkerId((**name).into()), &[(**name).into(), "all".into()]));
    for second in 0..seconds {
        let mut intervals = MergedIntervals::default();
        for (number, worker) in (1..).zip(workers) {
            let (from_us, to_us) = (second * 1_000_000, (second + 1) * 1_000_000);
            let mut interval = Interval { from_us, to_us, ..Interval::default() };
            for name in endpoints {
                let measured = interval.measurements.endpoints.entry(EndpointKey::request("GET", name)).or_default();
                let fails = Some(worker) == workers.last();
                if fails { &mut measured.failed_latency } else { &mut measured.ok_latency }.record(number * 10_000);
            }
            let worker = WorkerId((**worker).into());
            intervals.add(&worker, &interval);
            intervals.credit_worker(&worker, &interval, Counts::of_requests(&interval.measurements));
        }
        breakdown.add(&intervals, &intervals.seconds[&(0, second)].measurements);
    }
    let endpoints = endpoints.iter().map(|name| sample_view::endpoint("GET", name, &[10_000], 0, 1.0)).collect();
    RunView { endpoints, breakdown: breakdown.into(), ..sample_view::small() }
}

fn names(names: &[&str]) -> Vec<String> {
    names.iter().map(ToString::to_string).collect()
}

#[test]
fn csv_has_a_row_for_each_point_and_no_formula() {
    let view = view(&names(&["=1+1", "a,b"]), &names(&["w", "@w"]), 2);
    let endpoints = csv::endpoint_series(&view);
    let expected = [
        "Type,Name,Timestamp,Duration,Warm-up,Request Count,Failure Count,Requests/s,Failures/s,Average Response Time,\
         Max Response Time,50%,90%,95%,99%",
        "GET,'=1+1,1795557476.700,1.000,false,2,1,2.000000,1.000000,15.000,20.000,9.984,19.968,19.968,19.968",
        "GET,\"a,b\",1795557476.700,1.000,false,2,1,2.000000,1.000000,15.000,20.000,9.984,19.968,19.968,19.968",
    ];
    assert_eq!((endpoints.lines().take(3).collect::<Vec<_>>(), endpoints.lines().count()), (expected.to_vec(), 5));
    let workers = csv::worker_series(&view);
    let expected = "'@w,'@w all,1795557477.700,1.000,false,2,2,2.000000,2.000000,20.000,20.000";
    assert_eq!((workers.lines().nth(3), workers.lines().count()), (Some(expected), 5));
}

#[test]
fn the_full_history_of_a_stored_run_has_its_endpoints_before_each_aggregate() {
    let view = view(&names(&["/"]), &names(&["a", "b"]), 2);
    let (full, aggregate) = (csv::full_history(&view), csv::history(&view));
    let (endpoints, others): (Vec<_>, Vec<_>) = full.lines().enumerate().partition(|(_, row)| row.contains(",GET,"));
    assert!(others.iter().map(|(_, row)| *row).eq(aggregate.lines()));
    let users = view.history[1].users;
    let expected = format!(
        "1795557478,{users},GET,/,2.000000,1.000000,10,N/A,N/A,N/A,20,20,N/A,20,N/A,N/A,20,4,2,N/A,15.0,N/A,20.0,N/A"
    );
    assert_eq!((endpoints[0].0, endpoints[1]), (1, (3, &*expected)));
}

#[test]
fn the_report_shows_names_as_text_and_the_worst_worker_first() {
    let html = report(&view(&names(&["<script>"]), &names(&["a", "<script>"]), 2), None, Theme::System).expect("HTML");
    assert!(html.contains("<h2>Endpoints over time</h2>") && !html.contains("<script>"));
    let workers = html.split_once("<h2>Workers</h2>").expect("a section").1;
    assert!(workers.contains("<tbody>\n<tr><th scope=\"row\" class=\"text\">&lt;script&gt;</th>"), "{workers}");
    assert!(workers.contains("This worker 20 ms\nAll workers 15 ms"));
}

#[test]
fn the_report_has_a_bounded_size_and_explains_missing_series() {
    let many = |prefix: &str, count: u64| (0..count).map(|number| format!("{prefix}{number}")).collect::<Vec<_>>();
    let html = report(&view(&many("/", 25), &many("w", 7), 480), None, Theme::System).expect("HTML");
    assert!(html.contains("The 20 most failing, slowest and busiest of 25"));
    assert_eq!(html.matches("<details class=\"series\"").count(), 26);
    assert!(html.len() < 1_500_000, "{} bytes", html.len());
    let earlier = report(&sample_view::small(), None, Theme::System).expect("HTML");
    assert!(earlier.contains("This run has no time series by endpoint or worker"));
}
