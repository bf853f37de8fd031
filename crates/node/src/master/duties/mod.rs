//! The periodic work of a master.

pub(crate) mod access;
pub(crate) mod elections;
pub(crate) mod event_log;
pub(crate) mod files_reconciler;
pub(crate) mod reconciler;
pub(crate) mod watched;
pub(crate) mod webhooks;
