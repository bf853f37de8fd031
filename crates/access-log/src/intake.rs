//! Reads logs line by line, and spools the requests that a replay selects.

use std::collections::BTreeMap;
use std::io::{self, BufRead, Read, Write};

use akrida_text::numbers::count_of;

use crate::blocks::REQUEST_HEAD_BYTES;
use crate::durations::Durations;
use crate::formats::{Content, Entry, Envelopes, Line, Parser, advise};
use crate::limits::{
    DURATION_MAX_US, LINE_BYTES_MAX, SECONDS_MAX, SPOOL_BYTES_MAX, TARGET_BYTES_MAX, UNKNOWN_LINES_MAX,
    UNREADABLE_LINES_MAX,
};
use crate::names::Names;
use crate::prepared::Index;
use crate::preview::Preview;
use crate::request_target::{self, Masker};
use crate::schedule::{Schedule, Second};
use crate::selection::{Candidate, Selection};
use crate::spec::LogSpec;
use crate::spool::{Spool, SpoolFile, Spooled};
use crate::status;
use crate::tally::{Reason, Tally, list};
use crate::time::{SECOND_US, Time};

const METHOD_BYTES_MAX: usize = 20;

const NARROW: &str = "narrow it with `from`, `to` or a filter";

/// Files that begin so are in a form that is not read.
const OTHER_FORMS: [(&[u8], &str); 7] = [
    (b"\xff\xfe", "UTF-16, as PowerShell's > writes it; save it as UTF-8"),
    (b"\xfe\xff", "UTF-16; save it as UTF-8"),
    (b"PK\x03\x04", "a ZIP archive; unpack it"),
    (b"BZh", "compressed with bzip2; unpack it, or use gzip"),
    (b"\xfd7zXZ", "compressed with xz; unpack it, or use gzip"),
    (b"\x28\xb5\x2f\xfd", "compressed twice; unpack it once"),
    (b"\x1f\x8b", "compressed twice; unpack it once"),
];

/// Takes in the files of a [`LogSpec`].
#[derive(Debug)]
pub struct Intake {
    spec: LogSpec,
    parser: Parser,
    durations: Durations,
    preview: Preview,
    selection: Selection,
    masker: Masker,
    names: Names,
    tally: Tally,
    spool: Spool,
    /// The selected lines of each logged second, in logs that have only seconds.
    logged: BTreeMap<i64, u32>,
    starts: BTreeMap<i64, Second>,
    /// The earliest and the latest time of any request.
    span: Option<[Time; 2]>,
    /// Whether any time has no offset, and whether any has one.
    has_offset: [bool; 2],
    /// The name of each file so far, by its first request's line.
    first_lines: BTreeMap<Vec<u8>, String>,
    buffers: [String; 2],
}

/// How far one file has been read.
#[derive(Default)]
struct Progress {
    number: u64,
    requests: u64,
    unreadable: u64,
    /// Those that are not blank, without the directives of a header.
    lines: u64,
    /// The first line that no format reads, and its number.
    first_unknown: Option<(u64, Vec<u8>)>,
    /// The same of the lines that are understood, and are no request.
    first_other: Option<(u64, Vec<u8>)>,
    has_suppressed: bool,
    last_format: &'static str,
    last_time: Option<Time>,
    has_jumped: bool,
}

impl Intake {
    /// # Errors
    /// If the format that it gives is invalid.
    pub fn new(spec: &LogSpec, spool: impl SpoolFile + 'static) -> Result<Self, String> {
        Ok(Self {
            parser: Parser::new(spec)?,
            durations: Durations::default(),
            preview: Preview::default(),
            selection: Selection::new(spec),
            masker: Masker::new(&spec.unmasked),
            names: Names::new(&spec.names),
            tally: Tally::default(),
            spool: Spool::new(Box::new(spool)),
            logged: BTreeMap::new(),
            starts: BTreeMap::new(),
            span: None,
            has_offset: [false; 2],
            first_lines: BTreeMap::new(),
            buffers: Default::default(),
            spec: spec.clone(),
        })
    }

    /// Reads one file, which is not compressed any more.
    ///
    /// # Errors
    /// If it is no log, or exceeds a limit.
    pub fn read(&mut self, file: &str, input: &mut dyn BufRead) -> Result<(), String> {
        let start = input.fill_buf().map_err(|error| format!("{file}: {error}"))?;
        if let Some((_, form)) = OTHER_FORMS.iter().find(|(mark, _)| start.starts_with(mark)) {
            return Err(format!("{file} is {form}"));
        }
        if start.get(257..262) == Some(b"ustar") {
            return Err(format!("{file} is a tar archive; unpack it"));
        }
        let (mut progress, mut envelopes, mut line) = (Progress::default(), Envelopes::default(), Vec::new());
        self.parser.start_file();
        loop {
            line.clear();
            progress.number += 1;
            match (&mut *input).take(LINE_BYTES_MAX as u64 + 1).read_until(b'\n', &mut line) {
                Ok(0) => break,
                Ok(length) if length > LINE_BYTES_MAX => {
                    let cause = if line[0] == 0 { "; it is of NUL bytes, which tr -d '\\000' removes" } else { "" };
                    return Err(format!(
                        "{file}:{}: the line has more than {LINE_BYTES_MAX} bytes{cause}",
                        progress.number
                    ));
                }
                Ok(_) => self.take_line(file, &line, &mut envelopes, &mut progress)?,
                Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                    self.tally.warnings.push(format!("{file} is cut off in line {}", progress.number));
                    break;
                }
                Err(error) => return Err(format!("{file}:{}: {error}", progress.number)),
            }
        }
        self.tally.lines += envelopes.count_unfinished();
        self.tally.leave_out(Reason::CutOff, envelopes.count_unfinished());
        if progress.lines == 0 {
            self.tally.warnings.push(format!("{file} is empty"));
        }
        if progress.requests > 0 {
            return self.selection.finish_file(file);
        }
        let is_unknown = progress.unreadable > 0 || self.spec.files.len() == 1;
        if let Some(refusal) = self.refuse_format(file, &progress).filter(|_| is_unknown) {
            return Err(refusal);
        }
        self.tally.warnings.extend((progress.lines > 0).then(|| format!("{file} has no request")));
        Ok(())
    }

    fn refuse_format(&self, file: &str, progress: &Progress) -> Option<String> {
        let (number, line) = progress.first_unknown.as_ref().or(progress.first_other.as_ref())?;
        Some(if line.contains(&b'\r') {
            format!("{file}: its lines end with a carriage return alone; save it with line feeds")
        } else if !self.spec.json_keys.is_empty() {
            format!(
                "{file}:{number}: the line does not fit the given keys, and no request of the file does; {}",
                advise(line)
            )
        } else if self.parser.is_given {
            format!("{file}:{number}: the line does not fit the given format, and no request of the file does")
        } else {
            format!("{file}:{number}: the format is unknown; {}", advise(line))
        })
    }

    fn take_line(
        &mut self,
        file: &str,
        raw: &[u8],
        envelopes: &mut Envelopes,
        progress: &mut Progress,
    ) -> Result<(), String> {
        // Rotation by truncating leaves NUL bytes at the start.
        let whole = raw.strip_prefix(b"\xef\xbb\xbf").unwrap_or(raw);
        let whole = &whole[whole.iter().position(|byte| *byte != 0).unwrap_or(whole.len())..];
        let whole = whole.strip_suffix(b"\n").map_or(whole, |whole| whole.strip_suffix(b"\r").unwrap_or(whole));
        let number = progress.number;
        let at_line = |reason: String| format!("{file}:{number}: {reason}");
        let (wrapped, is_omitted) = match envelopes.open(whole).map_err(at_line)? {
            Content::Bare => (None, false),
            Content::Wrapped(text) => (Some(text), false),
            Content::Omitted => (None, true),
            Content::Partial => return Ok(()),
        };
        let line = wrapped.unwrap_or(whole).trim_ascii();
        if line.is_empty() {
            return Ok(());
        }
        let reason = match if is_omitted { None } else { self.parser.parse(whole, wrapped).map_err(at_line)? } {
            Some(Line::Request(entry)) => return self.take_request(file, line, &entry, progress),
            Some(Line::Directive) => return Ok(()),
            Some(Line::NoRequest) => Reason::NoRequest,
            Some(Line::Subrequest) => Reason::Subrequest,
            Some(Line::Message) => Reason::Message,
            Some(Line::Shortened) if raw.ends_with(b"\n") => Reason::Shortened,
            // As `tail -c` and `head -c` leave them.
            Some(Line::Shortened) => Reason::CutOff,
            None if progress.lines == 0 || !raw.ends_with(b"\n") => Reason::CutOff,
            None => Reason::Unreadable,
        };
        self.leave_out_line(file, line, reason, progress)
    }

    fn leave_out_line(
        &mut self,
        file: &str,
        line: &[u8],
        reason: Reason,
        progress: &mut Progress,
    ) -> Result<(), String> {
        let number = progress.number;
        let place = || format!("{file}:{number}");
        let is_unknown = matches!(reason, Reason::CutOff | Reason::Unreadable);
        let first = if is_unknown { &mut progress.first_unknown } else { &mut progress.first_other };
        first.get_or_insert_with(|| (number, line.to_vec()));
        if reason == Reason::Unreadable {
            progress.unreadable += 1;
            if self.tally.first_unreadable.is_none() {
                (self.tally.first_unreadable, self.tally.advice) = (Some(place()), advise(line));
            }
        } else if reason == Reason::Message {
            self.tally.first_message.get_or_insert_with(place);
            if line.starts_with(b"Suppressed ") && !std::mem::replace(&mut progress.has_suppressed, true) {
                self.tally
                    .warnings
                    .push(format!("{}: journald has dropped lines here, so requests may be missing", place()));
            }
        }
        (self.tally.lines, progress.lines) = (self.tally.lines + 1, progress.lines + 1);
        self.tally.leave_out(reason, 1);
        if progress.requests == 0 && (progress.unreadable >= UNKNOWN_LINES_MAX || number >= UNREADABLE_LINES_MAX) {
            return self.refuse_format(file, progress).map_or(Ok(()), Err);
        }
        if progress.unreadable >= UNREADABLE_LINES_MAX { self.tally.check_readable() } else { Ok(()) }
    }

    fn take_request(
        &mut self,
        file: &str,
        line: &[u8],
        entry: &Entry<'_>,
        progress: &mut Progress,
    ) -> Result<(), String> {
        if progress.requests == 0
            && let Some(other) = self.first_lines.insert(line.to_vec(), file.to_owned())
        {
            let warning =
                format!("{other} and {file} begin with the same request; if one is a copy, its load is doubled");
            self.tally.warnings.push(warning);
        }
        if std::mem::replace(&mut progress.last_format, entry.format) != entry.format {
            self.tally.formats.insert(entry.format);
        }
        (self.tally.lines, progress.lines, progress.requests) =
            (self.tally.lines + 1, progress.lines + 1, progress.requests + 1);
        self.note_time(file, entry.time, progress);
        self.durations.add(entry);
        self.take_entry((file, progress.number), entry)
    }

    fn note_time(&mut self, file: &str, time: Time, progress: &mut Progress) {
        let [first, last] = self.span.get_or_insert([time; 2]);
        if time.to_unix_us() < first.to_unix_us() {
            *first = time;
        } else if time.to_unix_us() > last.to_unix_us() {
            *last = time;
        }
        self.has_offset[usize::from(time.offset_s.is_some())] = true;
        let step_s =
            progress.last_time.replace(time).map_or(0, |last| (time.to_unix_us() - last.to_unix_us()) / SECOND_US);
        if time.offset_s.is_none()
            && (-3_660..=-3_300).contains(&step_s)
            && !std::mem::replace(&mut progress.has_jumped, true)
        {
            self.tally.warnings.push(format!(
                "{file}:{}: the time goes back by an hour, and has no offset; if summer time ended there, the load of that \
                 hour is doubled",
                progress.number
            ));
        }
    }

    fn take_entry(&mut self, place: (&str, u64), entry: &Entry<'_>) -> Result<(), String> {
        let [mut encoded, mut masked] = std::mem::take(&mut self.buffers);
        let result = match self.select(entry, [&mut encoded, &mut masked]) {
            Ok(request) => {
                self.preview.offer(place, entry, request.target);
                self.keep(request)
            }
            Err(reason) => {
                self.tally.leave_out(reason, 1);
                Ok(())
            }
        };
        self.buffers = [encoded, masked];
        result
    }

    fn select<'b>(&mut self, entry: &Entry<'_>, [encoded, masked]: [&'b mut String; 2]) -> Result<Spooled<'b>, Reason> {
        let is_method = |method: &&str| {
            (1..=METHOD_BYTES_MAX).contains(&method.len())
                && method.bytes().all(|byte| byte.is_ascii_uppercase() || byte == b'-')
        };
        let method = std::str::from_utf8(&entry.method).ok().filter(is_method);
        let (method, (server, target)) = method.zip(request_target::split(&entry.target)).ok_or(Reason::NoRequest)?;
        let duration_us = entry.duration_us.filter(|us| *us <= DURATION_MAX_US);
        let mut request = Spooled {
            logged_us: entry.time.to_unix_us(),
            rank: (!entry.time.has_fraction).then_some(0),
            lead_us: entry.lead_us(),
            duration_us: duration_us.map(|us| us.min(u64::from(u32::MAX) - 1) as u32),
            name: 0,
            status: status::normalize(entry.status),
            size: entry.size,
            target: &[],
        };
        encoded.clear();
        encoded.extend((!target.starts_with(b"/")).then_some('/'));
        request_target::encode(&target[..target.len().min(TARGET_BYTES_MAX + 1)], encoded);
        let (path, _) = request_target::split_parameters(encoded);
        let (host, user_agent) = (server.or(entry.host.as_deref()), entry.user_agent.as_deref());
        let is_admitted = self.selection.admits(&Candidate { path, host, status: entry.status, user_agent });
        let start = entry.time.moved_to(request.estimate_start_us());
        if self.spec.from.is_some_and(|from| from.is_after(start)) || self.spec.to.is_some_and(|to| !to.is_after(start))
        {
            return Err(Reason::Window);
        } else if !is_admitted {
            return Err(Reason::Filter);
        } else if !self.spec.methods.iter().any(|allowed| allowed == method) {
            return Err(Reason::Method(Some(method.to_owned())));
        } else if entry.status == 101 {
            return Err(Reason::WebSocket);
        } else if encoded.len() > TARGET_BYTES_MAX {
            return Err(Reason::TooLong);
        }
        host.into_iter().for_each(|host| self.tally.note_host(host));
        masked.clear();
        self.masker.mask(encoded, masked);
        (request.name, request.target) = (self.names.intern(method, path), masked.as_bytes());
        Ok(request)
    }

    fn keep(&mut self, mut request: Spooled<'_>) -> Result<(), String> {
        if let Some(rank) = &mut request.rank {
            let lines = self.logged.entry(request.logged_us).or_default();
            (*rank, *lines) = (*lines, lines.saturating_add(1));
        }
        let second = self.starts.entry(request.estimate_start_us().div_euclid(SECOND_US)).or_default();
        second.requests += 1;
        second.bytes += (REQUEST_HEAD_BYTES + request.target.len()) as u64;
        self.spool.push(&request).map_err(describe_spool_error)?;
        let bytes_max = if self.spec.busiest_s.is_some() { SPOOL_BYTES_MAX } else { SPOOL_BYTES_MAX / 4 };
        if self.spool.written_bytes() > bytes_max {
            return Err(format!("the selected requests take more than {} GiB; {NARROW}", bytes_max >> 30));
        }
        if self.starts.len().max(self.logged.len()) > SECONDS_MAX {
            return Err(format!("the log has requests in more than {SECONDS_MAX} different seconds; {NARROW}"));
        }
        Ok(())
    }

    /// Writes the blocks.
    ///
    /// # Errors
    /// If too much was unreadable, the durations are absurd, nothing is left to send, or the replay would exceed a limit.
    pub fn finish(mut self, blocks: &mut dyn Write) -> Result<Index, String> {
        self.tally.check_readable()?;
        let Some([first, last]) = self.span else {
            return Err(format!("there is no request in {}", self.spec.files.join(", ")));
        };
        self.parser.finish()?;
        self.tally.warnings.extend(self.durations.check_units()?);
        self.durations.check(last.to_unix_us() - first.to_unix_us(), self.spec.duration_unit)?;
        let unfitting = self.selection.list_warnings();
        if self.starts.is_empty() {
            let reasons = [self.tally.describe_left_out().unwrap_or_default()].into_iter().chain(unfitting);
            return Err(format!(
                "no request is left to send: {}. The log is from {first} to {last}",
                Vec::from_iter(reasons).join("; ")
            ));
        }
        self.spool.flush().map_err(describe_spool_error)?;
        let Self { spec, mut tally, spool, logged, starts, names, masker, preview, .. } = self;
        tally.warnings.extend(unfitting);
        let unused_rules = names.rules.iter().filter(|(_, has_fitted)| !has_fitted);
        tally.warnings.extend(unused_rules.map(|(rule, _)| format!("no request gets the name {rule}")));
        if spec.methods != LogSpec::default().methods {
            let unused = spec.methods.iter().filter(|method| !names.has_method(method));
            tally.warnings.extend(unused.map(|method| format!("no selected line has the method {method}")));
        }
        let bounds_have_offset = [spec.from, spec.to].iter().flatten().any(|bound| bound.offset_s.is_some());
        if self.has_offset[0] && (self.has_offset[1] || bounds_have_offset) {
            tally.warnings.push("some times of the log have no offset, and are taken for UTC".to_owned());
        }
        let mut index =
            Schedule { spec: &spec, spool, logged, starts, names: &names, first }.write(blocks, &mut tally)?;
        let formats = Vec::from_iter(tally.formats.iter().copied()).join(" and ");
        index.summary.insert(
            0,
            format!("Read {} of {}, in {formats}", count_of(tally.lines, "line"), list(spec.files.iter().cloned())),
        );
        index.summary.extend(tally.describe_left_out().map(|reasons| format!("Left out: {reasons}")));
        if !masker.masked.is_empty() {
            index.summary.push(format!("Masked in queries: {}", list(masker.masked.into_keys())));
        }
        index.warnings = tally.list_warnings(self.selection.chooses_host());
        index.preview = preview.0;
        Ok(index)
    }
}

pub(crate) fn describe_spool_error(error: io::Error) -> String {
    format!("cannot use a temporary file for the log: {error}; TMPDIR names its directory")
}
