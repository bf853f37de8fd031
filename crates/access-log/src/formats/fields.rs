//! The roles of a line's values, and the request that they amount to.

use std::borrow::Cow;

use super::text::{
    encode_uri, parse_count, parse_hex, parse_number, parse_status, parse_time, replace_escapes, unescape,
};
use super::{Entry, Line, Size, SizeScope};
use crate::format_options::DurationUnit;
use crate::time::Time;

/// In 1973. A smaller number under `time` is rather a duration.
const UNIX_US_MIN: i64 = 100_000_000_000_000;

type Text<'l> = Cow<'l, [u8]>;

/// Of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Edge {
    Start,
    End,
}

/// Whether the server has decoded a path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Decoded {
    No,
    Yes,
    /// And has taken each byte for a character, as WSGI does.
    AsLatin1,
    /// With a query beside it, the key `uri` is nginx's `$uri`. Without, it is the whole target.
    BesideQuery,
}

/// What a value means.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Time(Edge),
    /// In UTC.
    Date,
    TimeOfDay(Edge),
    /// The end, beside a start. The duration is their difference.
    End,
    /// The start, beside an end. It counts only where a part of the duration is missing.
    Start,
    /// `GET /path HTTP/1.1`
    Request,
    Method,
    /// A path with its query, or a URL.
    Target,
    /// Of several in a line, the first counts.
    Path(Decoded),
    /// A decoded path, which its query follows. `true` if a dash stands for a missing one.
    PathAndQuery(bool),
    Query,
    Status,
    /// Without a unit, the user must name it.
    Duration(Option<DurationUnit>),
    /// One of the spans whose sum is the duration.
    DurationPart(DurationUnit),
    /// A duration that shows the line's time to be the start.
    DurationFromStart(DurationUnit),
    Size(SizeScope),
    Host,
    /// The text before the time, in which Apache's `vhost_combined` has the host.
    VirtualHost,
    UserAgent,
    /// Who has sent the request. With another value than this one, it is the server itself.
    Sender(&'static str),
}

/// How a server writes the bytes that would break its line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Escaping {
    None,
    /// `\x22`
    Backslash,
    /// `#22`
    Hash,
    /// A space is `+`, except in the query.
    Plus,
    /// Percent-encoding, also of what is percent-encoded.
    Percent,
}

#[derive(Clone, Debug)]
pub(super) enum Value<'l> {
    Text(Text<'l>),
    Number(f64),
    Time(Time),
}

/// Why a line that fits a row is not read.
#[derive(Debug)]
pub(super) enum Doubt {
    /// The query is under this key, which the row does not read.
    Query(String),
}

/// What a row makes of a line; `None` if it does not fit.
pub(super) type Reading<'l> = Option<Result<Line<'l>, Doubt>>;

/// The values of a line so far.
#[derive(Debug, Default)]
pub(super) struct Draft<'l> {
    /// For each [`Role::slot`], one more than the rank of its value.
    ranks: [u8; 15],
    time: Option<(Time, Edge)>,
    date: Option<Text<'l>>,
    time_of_day: Option<(Text<'l>, Edge)>,
    start: Option<Time>,
    end: Option<Time>,
    request: Option<Text<'l>>,
    method: Option<Text<'l>>,
    target: Option<Text<'l>>,
    path: Option<(Text<'l>, Role)>,
    query: Option<Text<'l>>,
    pub(super) status: Option<u16>,
    duration: Option<Duration>,
    lacks_part: bool,
    is_time_start: bool,
    size: Option<Size>,
    host: Option<Text<'l>>,
    user_agent: Option<Text<'l>>,
    is_subrequest: bool,
}

#[derive(Clone, Copy, Debug)]
struct Duration {
    number: f64,
    unit: Option<DurationUnit>,
    /// As in `0.25s`.
    is_unit_written: bool,
}

impl Role {
    /// Values with the same slot are alternatives.
    pub(super) fn slot(self) -> usize {
        match self {
            Self::Time(_) => 0,
            Self::Date => 1,
            Self::TimeOfDay(_) => 2,
            Self::Start | Self::End => 3,
            Self::Request => 4,
            Self::Method => 5,
            Self::Target => 6,
            Self::Path(_) | Self::PathAndQuery(_) => 7,
            Self::Query => 8,
            Self::Status => 9,
            Self::Duration(_) | Self::DurationPart(_) | Self::DurationFromStart(_) => 10,
            Self::Size(_) => 11,
            Self::Host | Self::VirtualHost => 12,
            Self::UserAgent => 13,
            Self::Sender(_) => 14,
        }
    }
}

/// What a request needs, and a format with these roles lacks: 0 for its time, 1 for its method and path, 2 for its status.
pub(super) fn find_missing(roles: &[Role]) -> Option<usize> {
    let has = |role: Role| roles.iter().any(|one| one.slot() == role.slot());
    let has_time = has(Role::Time(Edge::End)) || (has(Role::Date) && has(Role::TimeOfDay(Edge::End)));
    let has_request = has(Role::Request) || (has(Role::Method) && (has(Role::Target) || has(Role::Path(Decoded::No))));
    [has_time, has_request, has(Role::Status)].iter().position(|has| !has)
}

impl<'l> Draft<'l> {
    /// Of the valid values for one slot, that with the lowest rank counts: the field's place in its row.
    pub(super) fn set(&mut self, rank: usize, role: Role, value: Value<'l>) {
        let (slot, mut rank) = (role.slot(), rank as u8 + 1);
        let time = matches!(role, Role::Time(_) | Role::Start | Role::End).then(|| value.to_time()).flatten();
        if matches!(role, Role::Path(_) | Role::PathAndQuery(_)) {
            rank = if matches!(role, Role::Path(_)) { 2 } else { 1 };
        } else if time.is_some_and(|time| time.local_us < UNIX_US_MIN) {
            rank = u8::MAX;
        }
        let is_taken = (1..=rank).contains(&self.ranks[slot]) && !matches!(role, Role::DurationPart(_));
        if !is_taken && self.take(role, value, time).is_some() {
            self.ranks[slot] = rank;
        }
    }

    fn take(&mut self, role: Role, value: Value<'l>, time: Option<Time>) -> Option<()> {
        match role {
            Role::Time(edge) => self.time = Some((time?, edge)),
            Role::Start => self.start = Some(time?),
            Role::End => self.end = Some(time?),
            Role::Date => self.date = Some(value.into_text()?),
            Role::TimeOfDay(edge) => self.time_of_day = Some((value.into_text()?, edge)),
            Role::Request => self.request = Some(value.into_text()?),
            Role::Method => self.method = Some(value.into_text()?),
            Role::Target => self.target = Some(value.into_text()?),
            Role::Path(_) | Role::PathAndQuery(_) => self.path = Some((value.into_text()?, role)),
            Role::Query => self.query = Some(value.into_text()?),
            Role::Status => self.status = Some(value.to_status()?),
            Role::Duration(unit) => self.duration = Some(value.to_duration(unit)?),
            Role::DurationFromStart(unit) => {
                (self.duration, self.is_time_start) = (Some(value.to_duration(Some(unit))?), true);
            }
            Role::DurationPart(unit) => {
                let part = value.to_duration(Some(unit));
                self.lacks_part |= part.is_none();
                let number = part?.number + self.duration.map_or(0.0, |sum| sum.number);
                self.duration = Some(Duration { number, ..part? });
            }
            Role::Size(scope) => self.size = Some(Size { bytes: value.to_count()?, scope }),
            Role::Host => self.host = Some(value.into_text()?),
            Role::VirtualHost => self.host = Some(slice(&value.into_text()?, find_virtual_host)?),
            Role::UserAgent => self.user_agent = Some(value.into_text()?),
            Role::Sender(visitor) => {
                self.is_subrequest = *value.into_text().filter(|text| !text.is_empty())? != *visitor.as_bytes();
            }
        }
        Some(())
    }

    /// Whether the line has no query, although its path may lack one.
    pub(super) fn lacks_query(&self) -> bool {
        self.request.is_none() && self.target.is_none() && self.query.is_none()
    }

    /// `unit` is the one that the user has named.
    pub(super) fn finish(
        mut self,
        format: &'static str,
        escaping: Escaping,
        unit: Option<DurationUnit>,
    ) -> Reading<'l> {
        let ((time, edge), status) = (self.time.or_else(|| self.join_time())?, self.status?);
        if self.request.is_none() && self.target.is_none() && self.path.is_none() {
            return None;
        }
        if self.is_subrequest {
            return Some(Ok(Line::Subrequest));
        }
        let Some((method, target)) = self.take_request(escaping) else { return Some(Ok(Line::NoRequest)) };
        let duration = self.duration.filter(|_| !self.lacks_part);
        // As the released versions read a duration without a unit: Envoy's beside a start, and Caddy's beside an end.
        let assumed = if edge == Edge::Start { DurationUnit::Milliseconds } else { DurationUnit::Seconds };
        let lacks_unit = unit.is_none() && duration.is_some_and(|duration| duration.unit.is_none());
        let duration_us = match duration {
            _ if unit == Some(DurationUnit::Ignored) => None,
            Some(Duration { number, unit: own, is_unit_written }) => {
                unit.filter(|_| !is_unit_written).or(own).unwrap_or(assumed).to_us(number)
            }
            None if let Some(start) = self.start => u64::try_from(time.to_unix_us() - start.to_unix_us()).ok(),
            // Whole seconds say nothing about a duration.
            None => (self.end.filter(|end| end.has_fraction && edge == Edge::Start))
                .and_then(|end| u64::try_from(end.to_unix_us() - time.to_unix_us()).ok()),
        };
        Some(Ok(Line::Request(Entry {
            format,
            time,
            is_end: edge == Edge::End && !self.is_time_start,
            duration_us,
            own_unit: duration.and_then(|duration| duration.unit),
            assumed_unit: lacks_unit.then_some(assumed),
            method,
            target,
            status,
            size: self.size,
            host: self.host,
            user_agent: self.user_agent.map(|text| escaping.undo_in_user_agent(text)),
        })))
    }

    fn join_time(&self) -> Option<(Time, Edge)> {
        let (date, (time, edge)) = (self.date.as_ref()?, self.time_of_day.as_ref()?);
        let mut joined = [b' '; 40];
        let joined = joined.get_mut(..date.len() + 1 + time.len())?;
        joined[..date.len()].copy_from_slice(date);
        joined[date.len() + 1..].copy_from_slice(time);
        let time = Time::parse(joined)?;
        Some((Time { offset_s: time.offset_s.or(Some(0)), ..time }, *edge))
    }

    /// The method and the target; `None` for anything else that a client may have sent.
    fn take_request(&mut self, escaping: Escaping) -> Option<(Text<'l>, Text<'l>)> {
        let line = self.request.take().map(|line| escaping.undo(line));
        if let Some(line) = line.as_ref().filter(|line| line.contains(&b' ')) {
            return slice(line, |line| Some(split_request(line)?.0))
                .zip(slice(line, |line| Some(split_request(line)?.1)));
        }
        let (method, mut query) = (self.method.take()?, self.query.take());
        let mut target = match (self.target.take(), self.path.take()) {
            (Some(target), _) => escaping.undo(target),
            (None, Some((text, Role::PathAndQuery(has_dash)))) => {
                query = slice(&text, |text| Some(&text[memchr::memchr(b'?', text)?..]));
                let length = match &query {
                    Some(query) => text.len() - query.len(),
                    None => text.len() - usize::from(has_dash && text.ends_with(b"-")),
                };
                encode_uri(escaping.undo(slice(&text, |text| text.get(..length))?))
            }
            (None, Some((path, role))) => {
                let is_decoded = matches!(role, Role::Path(Decoded::Yes | Decoded::AsLatin1))
                    || (role != Role::Path(Decoded::No) && query.is_some());
                let path = if escaping == Escaping::Plus { replace_plus(path) } else { escaping.undo(path) };
                let path = if role == Role::Path(Decoded::AsLatin1) { rewrite(path, to_latin1) } else { path };
                if is_decoded { encode_uri(path) } else { path }
            }
            (None, None) => line?,
        };
        if let Some(query) = query.filter(|query| !matches!(&**query, b"" | b"-" | b"?") && !target.contains(&b'?')) {
            let query = escaping.undo(query);
            target.to_mut().extend([b'?'].iter().chain(query.strip_prefix(b"?").unwrap_or(&query)));
        }
        Some((method, target))
    }
}

impl Escaping {
    fn undo(self, text: Cow<'_, [u8]>) -> Cow<'_, [u8]> {
        match self {
            Self::None | Self::Plus => text,
            Self::Backslash => rewrite(text, unescape),
            Self::Hash => {
                rewrite(text, |text| replace_escapes(text, b'#', |rest| Some((parse_hex(rest.get(..2))?, 2))))
            }
            // Other characters mean the same when they stay encoded.
            Self::Percent => rewrite(text, |text| {
                replace_escapes(text, b'%', |rest| parse_hex(rest.strip_prefix(b"25")?.get(..2)).map(|_| (b'%', 2)))
            }),
        }
    }

    fn undo_in_user_agent(self, text: Cow<'_, [u8]>) -> Cow<'_, [u8]> {
        match self {
            Self::Plus => replace_plus(text),
            Self::Percent => rewrite(self.undo(text), |text| percent_encoding::percent_decode(text).into()),
            Self::None | Self::Backslash | Self::Hash => text,
        }
    }
}

impl<'l> Value<'l> {
    pub(super) fn borrowed(text: &'l [u8]) -> Self {
        Self::Text(Cow::Borrowed(text))
    }

    fn into_text(self) -> Option<Text<'l>> {
        if let Self::Text(text) = self { Some(text) } else { None }
    }

    fn to_time(&self) -> Option<Time> {
        match self {
            Self::Text(text) => parse_time(text),
            Self::Number(number) => Time::from_unix(*number, number.fract() > 0.0),
            Self::Time(time) => Some(*time),
        }
    }

    pub(super) fn to_status(&self) -> Option<u16> {
        match self {
            Self::Text(text) => parse_status(text),
            other => other.to_count().map(|number| number.min(u16::MAX.into()) as u16),
        }
    }

    fn to_count(&self) -> Option<u64> {
        match self {
            Self::Text(text) => parse_count(text),
            Self::Number(number) => (*number >= 0.0).then_some(*number as u64),
            Self::Time(_) => None,
        }
    }

    fn to_duration(&self, unit: Option<DurationUnit>) -> Option<Duration> {
        let (number, written) = match self {
            Self::Number(number) => (Some(*number).filter(|number| *number >= 0.0)?, None),
            // HAProxy's `option logasap` marks so what it wrote before the request ended.
            Self::Text(text) if text.starts_with(b"+") => return None,
            Self::Text(text) => {
                let (number, suffix) = text.split_at(text.iter().rposition(u8::is_ascii_digit)? + 1);
                let written = match std::str::from_utf8(suffix).ok()? {
                    "" => None,
                    "µs" => Some(DurationUnit::Microseconds),
                    suffix => Some(DurationUnit::parse(suffix)?),
                };
                (parse_number(number)?, written)
            }
            Self::Time(_) => return None,
        };
        Some(Duration { number, unit: written.or(unit), is_unit_written: written.is_some() })
    }
}

fn split_request(line: &[u8]) -> Option<(&[u8], &[u8])> {
    let line = line.trim_ascii_end();
    let (first, last) = (memchr::memchr(b' ', line)?, memchr::memrchr(b' ', line)?);
    let end = if last > first && line[last + 1..].starts_with(b"HTTP/") { last } else { line.len() };
    Some((&line[..first], &line[first + 1..end]))
}

/// The host and its port stand before the address, the identity and the user.
fn find_virtual_host(before_time: &[u8]) -> Option<&[u8]> {
    let word = before_time.rsplit(|byte| *byte == b' ').nth(4)?;
    (word.contains(&b':') && word.last()?.is_ascii_digit() && word[0].is_ascii_alphabetic()).then_some(word)
}

fn to_latin1(text: &[u8]) -> Cow<'_, [u8]> {
    let characters = std::str::from_utf8(text).ok().filter(|text| !text.is_ascii()).map(str::chars);
    let bytes = characters.and_then(|characters| characters.map(|one| u8::try_from(one).ok()).collect());
    bytes.map_or(Cow::Borrowed(text), Cow::Owned)
}

fn replace_plus(text: Cow<'_, [u8]>) -> Cow<'_, [u8]> {
    rewrite(text, |text| replace_escapes(text, b'+', |_| Some((b' ', 0))))
}

/// A part of a text, which is copied only if the text is not the line's own.
fn slice<'l>(text: &Text<'l>, part: impl Fn(&[u8]) -> Option<&[u8]>) -> Option<Text<'l>> {
    Some(match text {
        Cow::Borrowed(text) => Cow::Borrowed(part(text)?),
        Cow::Owned(text) => Cow::Owned(part(text)?.to_vec()),
    })
}

fn rewrite<'l>(text: Text<'l>, change: impl Fn(&[u8]) -> Cow<'_, [u8]>) -> Text<'l> {
    match text {
        Cow::Borrowed(text) => change(text),
        Cow::Owned(text) => Cow::Owned(change(&text).into_owned()),
    }
}
