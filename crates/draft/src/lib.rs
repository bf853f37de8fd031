//! Internal to Akrida: its interface may change in any release.
//!
//! What every importer produces: the draft of a scenario, the templates in it, and notes about its source.

pub mod draft;
pub mod note;
pub mod task_names;
pub mod text;
