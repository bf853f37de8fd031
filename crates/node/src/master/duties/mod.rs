//! The periodic work of a master.

pub(crate) mod access;
mod clocks;
mod elections;
pub(crate) mod event_log;
pub(crate) mod files_reconciler;
pub(crate) mod history;
mod otlp;
mod pod_marks;
pub(crate) mod reconciler;
mod schedules;
pub(crate) mod watched;
pub(crate) mod webhooks;
