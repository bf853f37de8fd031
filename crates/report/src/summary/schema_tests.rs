//! Generates the published schema from the types of the summary.

use std::fs;

use schemars::Schema;
use schemars::generate::SchemaSettings;
use schemars::transform::{RecursiveTransform, Transform};
use serde_json::{Map, Value, json};

use super::Summary;

/// Generated clients depend on which types have names.
const NAMED: [&str; 9] = [
    "Finding",
    "Comparison",
    "FigureChange",
    "ObservedQuery",
    "Verdict",
    "Samples",
    "RequestSample",
    "Line",
    "Distribution",
];

fn generate() -> Schema {
    let mut schema =
        SchemaSettings::draft2020_12().for_serialize().into_generator().into_root_schema_for::<Summary<'_>>();
    let definitions = schema.get_mut("$defs").and_then(Value::as_object_mut).expect("definitions");
    let unnamed: Map<_, _>;
    (*definitions, unnamed) = std::mem::take(definitions).into_iter().partition(|(name, _)| NAMED.contains(&&**name));
    RecursiveTransform(|schema: &mut Schema| {
        if let Some(keywords) = schema.as_object_mut() {
            inline(keywords, &unnamed);
            normalize(keywords);
        }
    })
    .transform(&mut schema);
    schema.insert("title".to_owned(), "Akrida run summary".into());
    schema
}

fn inline(keywords: &mut Map<String, Value>, unnamed: &Map<String, Value>) {
    let reference = keywords.get("$ref").or_else(|| keywords.get("anyOf")?[0].get("$ref")).and_then(Value::as_str);
    let Some(Value::Object(definition)) = reference.and_then(|path| unnamed.get(path.rsplit('/').next()?)) else {
        return;
    };
    for (keyword, value) in definition {
        keywords.entry(keyword).or_insert_with(|| value.clone());
    }
    keywords.shift_remove("$ref");
    if keywords.shift_remove("anyOf").is_some() {
        keywords["type"] = json!([keywords["type"], "null"]);
        if let Some(Value::Array(values)) = keywords.get_mut("enum") {
            values.push(Value::Null);
        }
    }
}

fn normalize(keywords: &mut Map<String, Value>) {
    // The width of a number in Rust is no promise.
    keywords.retain(|keyword, value| keyword != "format" || value == "date-time");
    if let Some(alternatives) = keywords.shift_remove("anyOf") {
        keywords.insert("oneOf".to_owned(), alternatives);
    }
    if let Some(Value::String(text)) = keywords.get_mut("description") {
        *text = text.replace('\n', " ");
    }
    let Some(Value::Object(properties)) = keywords.get_mut("properties") else { return };
    let optional: Vec<_> = properties
        .iter_mut()
        .filter_map(|(key, schema)| schema.as_object_mut()?.shift_remove("optional").map(|_| json!(key)))
        .collect();
    keywords["required"].as_array_mut().expect("a list").retain(|key| !optional.contains(key));
    keywords.insert("additionalProperties".to_owned(), false.into());
}

#[test]
fn the_generated_schema_is_current() {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/summary.schema.json");
    let generated = serde_json::to_string_pretty(&generate()).expect("JSON") + "\n";
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        fs::write(file, &generated).expect("it is written");
    }
    assert!(fs::read_to_string(file).expect("the schema") == generated, "run scripts/generate.sh");
}
