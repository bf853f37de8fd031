//! The formats of logs.
//!
//! [`table`] describes each one. A syntax cuts a line into values, the row's fields give each value its role and its unit,
//! and a [`fields::Draft`] makes a request of them. The [`Parser`] chooses the row.

mod advice;
mod apache;
mod columns;
mod envelope;
mod fields;
mod gunicorn;
mod json;
mod messages;
mod nginx;
mod parser;
mod table;
mod template;
#[cfg(test)]
mod tests;
mod text;
mod w3c;

use std::borrow::Cow;

pub(crate) use advice::{NAME_UNIT, advise};
pub(crate) use envelope::{Content, Envelopes};
pub(crate) use parser::Parser;
pub use parser::is_log;
pub use template::Dialect;

use crate::format_options::DurationUnit;
use crate::limits::DURATION_MAX_US;
use crate::time::Time;

/// A line that was understood.
#[derive(Debug)]
pub(crate) enum Line<'l> {
    Request(Entry<'l>),
    /// What a client sent that is no HTTP.
    NoRequest,
    /// The server's own request, on behalf of one that has its own line.
    Subrequest,
    /// The server has not written all of the request.
    Shortened,
    /// Of the server or the application.
    Message,
    /// A part of a W3C log's header.
    Directive,
}

/// What a line says about a request. It has no client address.
#[derive(Debug)]
pub(crate) struct Entry<'l> {
    /// The name of its row.
    pub(crate) format: &'static str,
    pub(crate) time: Time,
    /// Whether `time` is when the request ended.
    pub(crate) is_end: bool,
    pub(crate) duration_us: Option<u64>,
    /// The unit that the format has for durations, whichever the user has named.
    pub(crate) own_unit: Option<DurationUnit>,
    /// The unit of the duration if neither the format nor the user names one. It holds until the whole log is checked.
    pub(crate) assumed_unit: Option<DurationUnit>,
    pub(crate) method: Cow<'l, [u8]>,
    /// A path with its query, or a URL.
    pub(crate) target: Cow<'l, [u8]>,
    pub(crate) status: u16,
    pub(crate) size: Option<Size>,
    pub(crate) host: Option<Cow<'l, [u8]>>,
    pub(crate) user_agent: Option<Cow<'l, [u8]>>,
}

impl Entry<'_> {
    /// How long before its time it started.
    pub(crate) fn lead_us(&self) -> u64 {
        self.duration_us.filter(|us| self.is_end && *us <= DURATION_MAX_US).unwrap_or(0)
    }
}

/// Of a response as it was sent, so after compression.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Size {
    pub(crate) bytes: u64,
    pub(crate) scope: SizeScope,
}

/// What a size counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SizeScope {
    Body,
    WithHeaders,
    /// Either. Debian's Apache writes `%O` where the combined format has the size of the body.
    Unknown,
}
