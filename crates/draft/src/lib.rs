//! Internal to Akrida: its interface may change in any release.
//!
//! What every importer produces: the draft of a scenario, the templates in it, and notes about its source.

#[allow(missing_docs, reason = "its fields are the keys of a scenario, which the manual describes")]
pub mod draft;
pub mod note;
pub mod task_names;
pub mod text;
