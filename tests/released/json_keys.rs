//! The keys of JSON documents and of JSON Schemas, as lines of an inventory: `PREFIX.run.classes[].name`.

use serde_json::Value;

use super::inventory::Names;

/// Adds the path of each key of a document. Keys that are numbers are data, and become `*`.
pub(super) fn add_keys(names: &mut Names, path: &str, document: &Value) {
    match document {
        Value::Object(object) => {
            for (key, value) in object {
                let path = format!("{path}.{}", if key.parse::<f64>().is_ok() { "*" } else { key });
                // Whether a run has reasons against its validity depends on how busy the machine is.
                if key != "reasons" {
                    add_keys(names, &path, value);
                }
                names.insert(path);
            }
        }
        Value::Array(items) => items.iter().for_each(|item| add_keys(names, &format!("{path}[]"), item)),
        _ => {}
    }
}

/// Adds the path of each key that a schema describes, and `PATH=VALUE` for each value that it enumerates.
///
/// References are followed if the document that they point into is given; they must not form a cycle then.
pub(super) fn add_schema_keys(names: &mut Names, path: &str, schema: &Value, document: Option<&Value>) {
    let Some(keywords) = schema.as_object() else { return };
    for (keyword, value) in keywords {
        let items = value.as_array().into_iter().flatten();
        match keyword.as_str() {
            "properties" => {
                for (key, schema) in value.as_object().expect("properties are an object") {
                    let path = format!("{path}.{key}");
                    add_schema_keys(names, &path, schema, document);
                    names.insert(path);
                }
            }
            "items" => add_schema_keys(names, &format!("{path}[]"), value, document),
            "additionalProperties" => add_schema_keys(names, &format!("{path}.*"), value, document),
            "then" | "else" => add_schema_keys(names, path, value, document),
            "allOf" | "anyOf" | "oneOf" => items.for_each(|schema| add_schema_keys(names, path, schema, document)),
            "enum" => names.extend(items.map(|value| format!("{path}={value}"))),
            "const" => names.extend([format!("{path}={value}")]),
            "$ref" => {
                if let Some(document) = document {
                    let pointer = value.as_str().and_then(|reference| reference.strip_prefix('#'));
                    let schema = pointer.and_then(|pointer| document.pointer(pointer));
                    add_schema_keys(names, path, schema.expect("a reference into the document"), Some(document));
                }
            }
            _ => {}
        }
    }
}
