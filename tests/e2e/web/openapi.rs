//! The OpenAPI document describes the web port completely, and nothing else.

use std::collections::BTreeSet;

use serde_json::Value;

use super::served_master::Master;
use crate::support::raw_http::{get, send};

const METHODS: [&str; 4] = ["get", "post", "put", "delete"];

/// The paths that are registered below `/api/v1`.
fn registered() -> BTreeSet<&'static str> {
    let literals = include_str!("../../../crates/api/src/paths.rs").split('"').skip(1).step_by(2);
    literals.filter(|text| text.starts_with("/api/v1")).collect()
}

#[test]
fn every_path_is_described_with_the_methods_that_it_answers() {
    let master = Master::leader();
    let document = get(&master.url, "/api/v1/openapi.json").json();
    let described = document["paths"].as_object().unwrap();
    assert_eq!(described.keys().map(String::as_str).collect::<BTreeSet<_>>(), registered());
    for (path, methods) in described {
        let real = path.replace("{id}", "0000000000000001").replace("{name}", "stats.csv");
        let real = real.replace("{hash}", &"0".repeat(64));
        for method in METHODS {
            let reply = send(&master.url, &method.to_uppercase(), &real, &[], b"").unwrap();
            let is_answered = reply.status != 405;
            assert_eq!(methods.get(method).is_some(), is_answered, "{method} {path}: {}", reply.status);
            if let Some(operation) = methods.get(method) {
                let status = reply.status.to_string();
                assert!(operation["responses"].get(&status).is_some(), "{method} {path}: {status} is not described");
            }
        }
    }
}

#[test]
fn every_schema_that_is_named_is_there() {
    let document = get(&Master::leader().url, "/api/v1/openapi.json").json();
    let mut named = BTreeSet::new();
    names_in(&document, &mut named);
    let schemas = document["components"]["schemas"].as_object().unwrap();
    assert!(named.len() > 20 && named.iter().all(|name| schemas.contains_key(name)), "{named:?}");
}

/// Generators leave out what they have no name or no type for.
#[test]
fn generated_clients_have_names_for_what_they_do_and_know_what_they_get() {
    let document = get(&Master::leader().url, "/api/v1/openapi.json").json();
    let paths = document["paths"].as_object().unwrap();
    let operations: Vec<_> = paths.values().flat_map(|methods| methods.as_object().unwrap().values()).collect();
    let names: BTreeSet<_> = operations.iter().filter_map(|operation| operation["operationId"].as_str()).collect();
    assert_eq!(names.len(), operations.len(), "{names:?}");
    let answer = |path: &str| &paths[path]["get"]["responses"]["200"]["content"];
    let files: Vec<_> = answer("/api/v1/runs/{id}/files/{name}").as_object().unwrap().keys().collect();
    assert_eq!(files, ["text/html", "text/csv", "text/xml"]);
    let summary = &answer("/api/v1/runs/{id}")["application/json"]["schema"]["$ref"];
    assert_eq!(summary, "#/components/schemas/RunSummary");
    let schemas = &document["components"]["schemas"];
    assert_eq!(schemas["RunSummary"]["properties"]["run"]["properties"]["status"]["enum"][4], "stopped");
    assert_eq!(schemas["Line"]["properties"]["latency_us"]["$ref"], "#/components/schemas/Distribution");
}

fn names_in(value: &Value, names: &mut BTreeSet<String>) {
    match value {
        Value::Object(object) => {
            names.extend(
                object.get("$ref").and_then(Value::as_str).and_then(|name| name.rsplit('/').next()).map(str::to_owned),
            );
            object.values().for_each(|value| names_in(value, names));
        }
        Value::Array(list) => list.iter().for_each(|value| names_in(value, names)),
        _ => {}
    }
}
