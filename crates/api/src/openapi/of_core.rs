//! OpenAPI schemas of types that belong to the core, which knows nothing of HTTP. Words are taken from how they are
//! written.

use akrida_state::access::Role;
use utoipa::openapi::schema::{AdditionalProperties, ArrayBuilder, Object, ObjectBuilder, Schema, SchemaType, Type};

use crate::limits;

/// What a user may do.
pub(crate) fn role() -> Object {
    let words = [Role::Viewer, Role::Tester, Role::Operator].map(|word| serde_json::to_value(word).unwrap_or_default());
    ObjectBuilder::new().schema_type(Type::String).enum_values(Some(words)).build()
}

/// A scenario with its files, as `akrida run` sends it.
pub(crate) fn bundle() -> Object {
    let about = "A scenario with its files, as `akrida run` sends it in MessagePack. `text` is for display.";
    ObjectBuilder::new().schema_type(or_nothing(Type::Object)).description(Some(about)).build()
}

/// Hashes of parts of files.
pub(crate) fn hashes() -> Schema {
    ArrayBuilder::new().items(hash()).build().into()
}

/// The SHA-256 of a part of a file.
fn hash() -> Object {
    text("[0-9a-f]{64}")
}

pub(crate) fn scenario_name() -> Object {
    text(&format!("[A-Za-z0-9][A-Za-z0-9._-]{{0,{}}}", limits::SCENARIO_NAME_CHARS_MAX - 1))
}

/// A key of a request.
pub(super) fn idempotency_key() -> Object {
    text(&format!("[!-~]{{1,{}}}", limits::IDEMPOTENCY_KEY_CHARS_MAX))
}

/// What stands in a path under this name.
pub(super) fn in_path(name: &str) -> Object {
    match name {
        "id" => text("[0-9a-f]{16}"),
        "hash" => hash(),
        _ => text("[a-z.]+"),
    }
}

/// What a drill has cost a run.
pub(super) fn drill_note() -> Object {
    let number = |kind: SchemaType| ObjectBuilder::new().schema_type(kind).minimum(Some(0)).build();
    let whole = || number(Type::Integer.into());
    let or_none = || number(or_nothing(Type::Integer));
    let numbers = ["began_unix_ms", "leaderless_ms", "lost", "doubled"];
    let figures = ["attached_ms", "load_permille", "feed_gap_ms", "lag_p99_us", "worst_second_permille"];
    let texts = ["name", "node"];
    let note =
        ObjectBuilder::new().property("passed", ObjectBuilder::new().schema_type(Type::Boolean)).required("passed");
    let limits = ObjectBuilder::new().schema_type(or_nothing(Type::Object));
    let limits = ["leader_within_ms", "workers_within_ms", "feed_gap_max_ms"]
        .into_iter()
        .fold(limits, |limits, name| limits.property(name, whole()).required(name));
    let limits = ["load_at_least_ppm", "lag_p99_max_us", "lost_max"]
        .into_iter()
        .fold(limits, |limits, name| limits.property(name, or_none()));
    let note = note.property("limits", limits);
    let note = figures.into_iter().fold(note, |note, name| note.property(name, or_none()));
    let note = numbers.into_iter().fold(note, |note, name| note.property(name, whole()).required(name));
    texts.into_iter().fold(note, |note, name| note.property(name, text(".{0,100}")).required(name)).build()
}

/// A free-form object, whose keys are documented elsewhere.
pub(crate) fn anything() -> Object {
    // Without this, clients in TypeScript take it for an object that has no keys.
    let any_keys = AdditionalProperties::<Schema>::FreeForm(true);
    ObjectBuilder::new().schema_type(Type::Object).additional_properties(Some(any_keys)).build()
}

/// Bytes that are no text.
pub(super) fn bytes() -> Object {
    ObjectBuilder::new().schema_type(Type::String).build()
}

fn or_nothing(kind: Type) -> SchemaType {
    SchemaType::from_iter([kind, Type::Null])
}

fn text(pattern: &str) -> Object {
    ObjectBuilder::new().schema_type(Type::String).pattern(Some(format!("^{pattern}$"))).build()
}
