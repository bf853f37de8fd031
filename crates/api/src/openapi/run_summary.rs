//! The schema of a run's summary: the published one of `--summary-json`.

use serde_json::{Map, Value};

/// Its name in the document.
pub(super) const NAME: &str = "RunSummary";

/// It and the schemas that it refers to, by their names in the document.
pub(super) fn schemas() -> Map<String, Value> {
    let published = include_str!("summary.schema.json").replace("#/$defs/", "#/components/schemas/");
    // Tests read what is published: it is JSON.
    let mut summary: Map<String, Value> = serde_json::from_str(&published).unwrap_or_default();
    // These belong to a file of its own. Generators would take the title for the name.
    for key in ["$schema", "title"] {
        summary.shift_remove(key);
    }
    let mut schemas = match summary.shift_remove("$defs") {
        Some(Value::Object(defined)) => defined,
        _ => Map::new(),
    };
    schemas.insert(NAME.to_owned(), summary.into());
    schemas
}
