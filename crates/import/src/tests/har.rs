use serde_json::json;

use super::har_requests::entry;
use super::*;

#[test]
fn requests_of_graphql_are_named_by_what_they_ask_for() {
    let text = r#"{ "log": { "entries": [ { "request": { "method": "POST", "url": "http://a.test/graphql", "headers": [],
        "postData": { "mimeType": "application/json", "text": "{\"operationName\": \"GetCart\", \"query\": \"{ a }\"}" } },
        "response": { "status": 200 } } ] } }"#;
    let made = imported("graphql.har", text, &ImportOptions::default()).scenario;
    assert!(made.contains("- post: /graphql\n") && made.contains("name: /graphql GetCart\n"), "{made}");
}

#[test]
fn wishes_bring_what_is_left_out_otherwise() {
    let text = text_of("shop.har");
    let plain = imported("shop.har", &text, &ImportOptions::default()).scenario;
    for hidden in ["hunter2", "4f9a1c77", "eyJhbGci", "app.css", "metrics.example/"] {
        assert!(!without_comments(&plain).contains(hidden), "{hidden} is in\n{plain}");
    }
    let options = ImportOptions {
        secrets: true,
        static_files: true,
        hosts: vec!["metrics.example".into()],
        ..ImportOptions::default()
    };
    let all = imported("shop.har", &text, &options).scenario;
    for wished in ["password: hunter2", "4f9a1c77", "get: /static/app.css", "https://metrics.example/collect"] {
        assert!(all.contains(wished), "{wished} is missing in\n{all}");
    }
}

fn without_comments(scenario: &str) -> String {
    scenario.lines().filter(|line| !line.trim_start().starts_with('#')).collect::<Vec<_>>().join("\n")
}

#[test]
fn the_class_has_the_most_frequent_headers_and_each_request_what_differs() {
    let page = json!({ "Accept": "text/html", "X-Page": "1", "Referer": "http://b.test/" });
    let headers = [&page, &page, &page, &json!({ "accept": "*/*", "X-Rare": "1" })];
    let entries = headers.map(|headers| entry("GET /", json!({ "request.headers": headers })));
    let made = imported("a.har", &json!({ "log": { "entries": entries } }).to_string(), &ImportOptions::default());
    let class = &crate::parse("made.yml", &made.scenario).expect("YAML").json()["users"]["Visitor"];
    assert_eq!(class["headers"], json!({ "Accept": "text/html", "X-Page": "1" }));
    let steps = &class["tasks"]["recorded"]["steps"];
    assert_eq!(steps[0]["headers"], json!({ "Referer": "http://b.test/" }));
    assert_eq!(steps[3]["headers"], json!({ "accept": "*/*", "X-Rare": "1", "X-Page": null }));
}
