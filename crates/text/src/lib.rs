//! Internal to Akrida: its interface may change in any release.
//!
//! Rules for texts that people write and read. Nothing here knows of a run.
//!
//! - [`numbers`], [`decimal`], [`duration`]: quantities as text
//! - [`text_file`], [`file_format`], [`line_break`], [`environment`]: files as people save them, and variables in them
//! - [`one_line`], [`excerpt`], [`likeness`], [`failure_pattern`]: texts from outside in messages
//! - [`secrets`], [`secret_names`], [`url_credentials`]: what must not be shown
//! - [`http_token`], [`path_ids`]: names of methods, headers and endpoints

pub mod decimal;
pub mod duration;
pub mod environment;
pub mod excerpt;
pub mod failure_pattern;
pub mod file_format;
pub mod http_token;
pub mod likeness;
pub mod limits;
pub mod line_break;
pub mod numbers;
pub mod one_line;
pub mod path_ids;
mod secret_forms;
pub mod secret_names;
pub mod secrets;
pub mod text_file;
pub mod url_credentials;
