#![allow(clippy::unwrap_used, reason = "tests")]

use akrida_state::drill::DrillNote;
use serde_json::json;

use super::*;
use crate::sample_view;

fn ratios() -> Value {
    let tasks = |of: f64| {
        json!({
            "home": {"ratio": 0.5 * of},
            "browse": {"ratio": 0.5 * of, "tasks": {"product": {"ratio": 0.5 * of}}},
        })
    };
    json!({
        "per_class": {
            "Visitor": {"ratio": 0.75, "tasks": tasks(1.0)},
            "Buyer": {"ratio": 0.25, "tasks": {"basket": {"ratio": 1.0}}},
        },
        "total": {
            "Visitor": {"ratio": 0.75, "tasks": tasks(0.75)},
            "Buyer": {"ratio": 0.25, "tasks": {"basket": {"ratio": 0.25}}},
        },
    })
}

fn page(view: &RunView) -> String {
    report(view, Some(&ratios()), Theme::System).unwrap()
}

#[test]
fn users_per_class_are_shown_while_there_are_users() {
    assert!(page(&sample_view::busy()).contains("<dd>Visitor (75), Buyer (25)</dd>"));
    assert!(page(&sample_view::empty()).contains("<dd>Visitor, Buyer</dd>"));
}

#[test]
fn a_run_has_all_sections_of_locusts_report_and_ours() {
    let html = page(&sample_view::busy());
    let expected = [
        "<dt>Profile</dt><dd>nightly</dd>",
        ">2026-11-24 21:57:56 – 21:58:56 UTC (1 minute) · run",
        "<dt>Host</dt><dd>http://127.0.0.1:8000</dd>",
        "<dt>Scenario</dt><dd>shop.yml</dd>",
        "<dd>closed: up to 100 users, spawned at 10 per second, for 1 minute</dd>",
        "<h2>Request statistics</h2>",
        "<h2>Response time percentiles",
        "<h2>Thresholds</h2>",
        "<code>rps &gt; 100</code> <span class=\"muted\">was 261.7/s</span>",
        "<span class=\"badge bad\">failed</span> <code>p95(/) &lt; 5ms for 30s</code>",
        "was 6.40 ms, violated from 21 s to 51 s",
        "<span class=\"badge bad\">no data</span> <code>p99(/a) &lt; 1s</code> <span class=\"muted\">no requests<",
        "<h2>Phases <small>ms</small></h2>",
        "<h2>Failures</h2>",
        "<h2>Exceptions</h2>",
        "<h2>Transactions</h2>",
        "<h2>Generator errors</h2>",
        "<h3>Requests per second</h3>",
        "<h3>Response times</h3>",
        "<h3>Number of users</h3>",
        "<h3>Latency by percentile</h3>",
        "<h2>Final ratio</h2>",
        "<span class=\"badge warning\">DEGRADED</span>",
        "schedule lag p99 19.9 ms",
        "<td class=\"num\">15,700</td>",
    ];
    for part in expected {
        assert!(html.contains(part), "{part} is missing");
    }
}

#[test]
fn the_verdict_and_its_reasons_come_first_and_charts_before_tables() {
    let mut view = sample_view::busy();
    (view.verdict.exit_code, view.verdict.reasons) = (Some(1), vec!["3 exceptions".to_owned()]);
    let html = page(&view);
    let parts = ["<svg", "badge bad\">Failed<", "3 exceptions", "DEGRADED", "<dt>p95</dt>", "<figure", "<table"];
    let positions = parts.map(|part| html.find(part).expect(part));
    assert!(positions.is_sorted(), "{positions:?}");
    assert!(!html.contains("th percentile"));
    (view.verdict.exit_code, view.verdict.reasons) = (Some(0), Vec::new());
    assert!(page(&view).contains("badge warning\">Passed<"), "it is DEGRADED");
}

#[test]
fn colours_and_logo_are_those_of_the_web_ui() {
    let ui = |file| std::fs::read_to_string(format!("{}/../../ui/{file}", env!("CARGO_MANIFEST_DIR"))).unwrap();
    let base = ui("src/style/base.css");
    let ours = include_str!("colours.css").split_once("set dark").unwrap();
    let theirs = base.split_once("data-theme=\"dark\"").unwrap();
    for (ours, theirs) in [(ours.0, theirs.0), (ours.1, theirs.1)] {
        for colour in ours.lines().filter(|line| line.starts_with("  --")) {
            assert!(theirs.contains(colour), "{colour}");
        }
    }
    let icon = ui("public/icon.svg");
    assert!(page(&sample_view::small()).contains(icon.trim().split_once('>').unwrap().1));
}

#[test]
fn a_k6_script_has_neither_response_sizes_nor_a_spawn_rate() {
    let mut view = sample_view::small();
    let sizes = |view: &RunView| ["Mean size", ">123<"].map(|part| page(view).contains(part));
    assert_eq!(sizes(&view), [true; 2]);
    view.script = Some(akrida_model::stats::script::ScriptReport::default());
    assert_eq!(sizes(&view), [false; 2]);
    assert_eq!(crate::summary::summary(&view)["run"]["spawn_rate_per_s"], json!(0.0));
}

#[test]
fn a_drill_in_the_run_is_named_with_what_it_has_cost() {
    let mut view = sample_view::busy();
    let (name, node) = ("kill-leader".into(), "m1".into());
    view.incidents.drills.push(DrillNote { name, node, leaderless_ms: 130, passed: true, ..DrillNote::default() });
    let told = "<dt>Drill</dt><dd>kill-leader of m1: 130 ms without a leader, 0 lost, 0 doubled, passed</dd>";
    assert!(page(&view).contains(told));
}

#[test]
fn a_closed_model_has_nothing_of_an_open_one() {
    let html = page(&sample_view::busy());
    for absent in ["<h2>Arrivals", "Service time", "due", "warm-up\"", "Warm-up", "TLS handshake</th>"] {
        assert!(!html.contains(absent), "{absent}");
    }
}

#[test]
fn an_open_model_shows_arrivals_both_latencies_and_its_warm_up() {
    let html = page(&sample_view::open());
    let expected = [
        "<dd>open: up to 100 arrivals per second (poisson), served by at most 1 user, for 1.5 s</dd>",
        "<dt>Warm-up</dt><dd>the first 10 s do not count; 10 of 20 requests in them failed</dd>",
        "<dt>Due</dt><dd><strong>14</strong> </dd><dd class=\"detail\">expected</dd>",
        "<dt>Dropped</dt><dd><strong>2</strong> </dd><dd class=\"detail\">given up</dd>",
        "<dt>Schedule lag</dt><dd>p50 1.00 ms, p99 1.98 ms, max 2.00 ms</dd>",
        "Latency counts from when a request was due.",
        "<h2>Service time (from when it was sent) <small>ms</small></h2>",
        "From when due",
        "warm-up, does not count",
    ];
    for part in expected {
        assert!(html.contains(part), "{part} is missing");
    }
    assert!(!html.contains("(reset)"));
    let served = html.split("<h2>Service time").nth(1).and_then(|rest| rest.split("</table>").next()).unwrap();
    assert_eq!((served.matches("<tr>").count(), served.matches("class=\"total\"").count()), (3, 1));
    assert!(served.contains("<td class=\"num\">331</td>") && !served.contains("<td class=\"num\">351</td>"));
}

#[test]
fn ratios_are_nested_lists() {
    let html = page(&sample_view::small());
    let text: String = html.split_whitespace().collect::<Vec<_>>().join(" ");
    let nested =
        "<li><span class=\"ratio\">50.0 %</span> browse <ul> <li><span class=\"ratio\">50.0 %</span> product</li>";
    assert!(text.contains(nested), "{text}");
    assert!(text.contains("<span class=\"ratio\">37.5 %</span> home</li>"));
}

#[test]
fn texts_from_outside_are_escaped() {
    let hostile = "<script>alert(1)</script>";
    let trees = json!({"per_class": {hostile: {"ratio": 1.0}}, "total": {hostile: {"ratio": 1.0}}});
    let html = report(&sample_view::hostile(), Some(&trees), Theme::System).unwrap();
    assert!(!html.contains("<script"), "{html}");
    let escaped = html.matches("&lt;script&gt;alert(1)&lt;/script&gt;").count();
    assert!(escaped >= 15, "only {escaped} places show the text");
    assert!(!html.contains("NaN") && !html.contains(">inf"), "{html}");
}

#[test]
fn long_names_may_break_between_the_parts_of_their_path() {
    let html = page(&sample_view::busy());
    assert!(html.contains("<th scope=\"row\" class=\"name\">/basket</th>"));
    assert!(html.contains("/api/<wbr>v1/<wbr>products/<wbr>[id]</th>"));
}

#[test]
fn the_page_needs_nothing_from_outside_and_runs_nothing() {
    let html = page(&sample_view::busy());
    for forbidden in ["src=", "@import", "url(", "<script", "onload", "onclick", "javascript:"] {
        assert!(!html.contains(forbidden), "{forbidden}");
    }
    let links = html.split("href=\"").skip(1).filter_map(|rest| rest.split('"').next());
    let is_section = |link: &&str| link.strip_prefix('#').is_some_and(|id| html.contains(&format!(" id=\"{id}\"")));
    assert_eq!(Vec::from_iter(links.filter(|link| !is_section(link))), ["data:,"]);
    assert!(html.contains("default-src 'none'"));
}

#[test]
fn an_empty_run_has_a_page_without_charts() {
    let html = report(&sample_view::empty(), None, Theme::Dark).unwrap();
    assert!(html.contains("<html lang=\"en\" data-theme=\"dark\">"));
    assert!(html.contains("<dt>Median</dt><dd><strong>–</strong> ms</dd>"), "{html}");
    assert!(html.contains("describe the target\">VALID</span>"));
    for absent in ["<figure", "id=\"charts\"", "<h2>Exceptions", "<h2>Transactions", "<h2>Final ratio", "NaN"] {
        assert!(!html.contains(absent), "{absent}");
    }
}

#[test]
fn only_a_locustfile_has_the_paths_of_its_client() {
    let html = page(&sample_view::locustfile());
    let fast = "<td class=\"num\">5</td><td class=\"num\">62.5 %</td><td>fast</td>";
    let stock = "<td class=\"num\">25.0 %</td><td>stock</td><td class=\"text\">stream=True</td>";
    assert!(html.contains(fast) && html.contains(stock), "{html}");
    assert!(!page(&sample_view::small()).contains("Locust client"));
}

#[test]
fn the_same_run_gives_the_same_page() {
    assert_eq!(page(&sample_view::busy()), page(&sample_view::busy()));
}

#[test]
fn trees_as_deep_as_a_scenario_may_be_are_shown() {
    let mut tree = json!({"leaf": {"ratio": 1.0}});
    for _ in 0..akrida_document::limits::SCENARIO_DEPTH_MAX {
        tree = json!({"set": {"ratio": 1.0, "tasks": tree}});
    }
    let html = report(&sample_view::small(), Some(&json!({"per_class": tree, "total": tree})), Theme::System).unwrap();
    assert_eq!(html.matches("</span> leaf").count(), 2);
}
