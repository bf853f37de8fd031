//! Reads logs line by line, and spools the requests that a replay selects.

use std::collections::BTreeMap;
use std::io::{self, BufRead, Read, Seek, Write};

use akrida_text::numbers::count_of;

use crate::blocks::REQUEST_HEAD_BYTES;
use crate::formats::{Entry, FORMATS, Line, NginxFormat, describe_nearest};
use crate::limits::{
    LINE_BYTES_MAX, SECONDS_MAX, SPOOL_BYTES_MAX, TARGET_BYTES_MAX, UNKNOWN_LINES_MAX, UNREADABLE_LINES_MAX,
};
use crate::names::Names;
use crate::prepared::Index;
use crate::request_target::{self, Masker};
use crate::schedule::{Schedule, Second};
use crate::selection::{Candidate, Selection};
use crate::spec::LogSpec;
use crate::spool::{Spool, Spooled};
use crate::status;
use crate::tally::{Reason, Tally, list};
use crate::time::{SECOND_US, Time};

const METHOD_BYTES_MAX: usize = 20;
const DURATION_MAX_US: u64 = 30 * 86_400 * 1_000_000;

const NARROW: &str = "narrow it with `from`, `to` or a filter";
const GIVE_FORMAT: &str =
    "For nginx, give the text of its log_format with --nginx-format, or as `log_format` in a scenario";

/// Files that begin so are in a form that is not read.
const OTHER_FORMS: [(&[u8], &str); 7] = [
    (b"\xff\xfe", "UTF-16, as PowerShell's > writes it; save it as UTF-8"),
    (b"\xfe\xff", "UTF-16; save it as UTF-8"),
    (b"PK\x03\x04", "a ZIP archive; unpack it"),
    (b"BZh", "compressed with bzip2; unpack it, or use gzip"),
    (b"\xfd7zXZ", "compressed with xz; unpack it, or use gzip"),
    (b"\x28\xb5\x2f\xfd", "compressed with zstd; unpack it, or use gzip"),
    (b"\x1f\x8b", "compressed twice; unpack it once"),
];

/// Takes in the files of a [`LogSpec`]. `F` is an empty file for the spool.
#[derive(Debug)]
pub struct Intake<F> {
    spec: LogSpec,
    given_format: Option<NginxFormat>,
    /// The place in [`FORMATS`] of the last request's format.
    last_format: usize,
    selection: Selection,
    masker: Masker,
    names: Names,
    tally: Tally,
    spool: Spool<F>,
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
    /// The first line that is not blank, and its number.
    first: Option<(u64, Vec<u8>)>,
    last_time: Option<Time>,
    has_jumped: bool,
}

impl<F: Read + Write + Seek> Intake<F> {
    /// # Errors
    /// If its `log_format` is invalid.
    pub fn new(spec: &LogSpec, spool: F) -> Result<Self, String> {
        Ok(Self {
            given_format: spec.log_format.as_deref().map(NginxFormat::compile).transpose()?,
            last_format: 0,
            selection: Selection::new(spec),
            masker: Masker::new(&spec.unmasked),
            names: Names::new(&spec.names),
            tally: Tally::default(),
            spool: Spool::new(spool),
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
        let (mut progress, mut line) = (Progress::default(), Vec::new());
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
                Ok(_) => self.take_line(file, &line, &mut progress)?,
                Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                    self.tally.warnings.push(format!("{file} is cut off in line {}", progress.number));
                    break;
                }
                Err(error) => return Err(format!("{file}:{}: {error}", progress.number)),
            }
        }
        if progress.first.is_none() {
            self.tally.warnings.push(format!("{file} is empty"));
        }
        if progress.requests > 0 {
            return self.selection.finish_file(file);
        }
        let is_unknown = progress.unreadable > 0 || self.spec.files.len() == 1;
        self.refuse_format(file, &progress).filter(|_| is_unknown).map_or(Ok(()), Err)
    }

    fn refuse_format(&self, file: &str, progress: &Progress) -> Option<String> {
        let (number, line) = progress.first.as_ref()?;
        Some(if line.contains(&b'\r') {
            format!("{file}: its lines end with a carriage return alone; save it with line feeds")
        } else if self.given_format.is_some() {
            format!("{file}:{number}: the line does not fit the log_format, and no request of the file does")
        } else {
            format!("{file}:{number}: the format is unknown; {}. {GIVE_FORMAT}", describe_nearest(line))
        })
    }

    fn take_line(&mut self, file: &str, raw: &[u8], progress: &mut Progress) -> Result<(), String> {
        // Rotation by truncating leaves NUL bytes at the start.
        let line = raw.strip_prefix(b"\xef\xbb\xbf").unwrap_or(raw);
        let line = line[line.iter().position(|byte| *byte != 0).unwrap_or(line.len())..].trim_ascii();
        if line.is_empty() {
            return Ok(());
        }
        self.tally.lines += 1;
        let is_first = progress.first.is_none();
        progress.first.get_or_insert_with(|| (progress.number, line.to_vec()));
        match self.parse(line) {
            Some(Line::Request(entry)) => {
                if progress.requests == 0
                    && let Some(other) = self.first_lines.insert(line.to_vec(), file.to_owned())
                {
                    let warning = format!(
                        "{other} and {file} begin with the same request; if one is a copy, its load is doubled"
                    );
                    self.tally.warnings.push(warning);
                }
                progress.requests += 1;
                self.note_time(file, entry.time, progress);
                return self.take_entry(&entry);
            }
            Some(Line::Other) => self.tally.leave_out(Reason::NoRequest, 1),
            Some(Line::Shortened) if raw.ends_with(b"\n") => self.tally.leave_out(Reason::Shortened, 1),
            // As `tail -c` and `head -c` leave them.
            Some(Line::Shortened) => self.tally.leave_out(Reason::CutOff, 1),
            None if is_first || !raw.ends_with(b"\n") => self.tally.leave_out(Reason::CutOff, 1),
            None => {
                progress.unreadable += 1;
                self.tally.leave_out(Reason::Unreadable, 1);
                self.tally.first_unreadable.get_or_insert_with(|| format!("{file}:{}", progress.number));
            }
        }
        if progress.requests == 0
            && (progress.unreadable >= UNKNOWN_LINES_MAX || progress.number >= UNREADABLE_LINES_MAX)
        {
            return self.refuse_format(file, progress).map_or(Ok(()), Err);
        }
        if progress.unreadable >= UNREADABLE_LINES_MAX { self.tally.check_readable() } else { Ok(()) }
    }

    fn parse<'l>(&mut self, line: &'l [u8]) -> Option<Line<'l>> {
        if memchr::memchr(b'\r', line).is_some() {
            return None;
        }
        let (name, parsed) = match &self.given_format {
            Some(format) => ("the given log_format", format.parse(line)?),
            None => {
                let mut places = (0..FORMATS.len()).map(|step| (self.last_format + step) % FORMATS.len());
                let (place, parsed) = places.find_map(|place| Some((place, (FORMATS[place].parse)(line)?)))?;
                self.last_format = place;
                (FORMATS[place].name, parsed)
            }
        };
        if matches!(parsed, Line::Request(_)) && !self.tally.formats.contains(name) {
            self.tally.formats.insert(name);
        }
        Some(parsed)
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

    fn take_entry(&mut self, entry: &Entry<'_>) -> Result<(), String> {
        let [mut encoded, mut masked] = std::mem::take(&mut self.buffers);
        let result = match self.select(entry, [&mut encoded, &mut masked]) {
            Ok(request) => self.keep(request),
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
            lead_us: duration_us.filter(|_| entry.is_end).unwrap_or(0),
            duration_us: duration_us.map(|us| us.min(u64::from(u32::MAX) - 1) as u32),
            name: 0,
            status: status::normalize(entry.status),
            target: &[],
        };
        encoded.clear();
        encoded.extend((!target.starts_with(b"/")).then_some('/'));
        request_target::encode(&target[..target.len().min(TARGET_BYTES_MAX + 1)], encoded);
        let path = &encoded[..encoded.find(['?', ';']).unwrap_or(encoded.len())];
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
    /// If too much was unreadable, nothing is left to send, or the replay would exceed a limit.
    pub fn finish(mut self, blocks: &mut dyn Write) -> Result<Index, String> {
        self.tally.check_readable()?;
        let Some([first, last]) = self.span else {
            return Err(format!("there is no request in {}", self.spec.files.join(", ")));
        };
        let unfitting = self.selection.list_warnings();
        if self.starts.is_empty() {
            let reasons = [self.tally.describe_left_out().unwrap_or_default()].into_iter().chain(unfitting);
            return Err(format!(
                "no request is left to send: {}. The log is from {first} to {last}",
                Vec::from_iter(reasons).join("; ")
            ));
        }
        self.spool.flush().map_err(describe_spool_error)?;
        let Self { spec, mut tally, spool, logged, starts, names, masker, .. } = self;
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
        Ok(index)
    }
}

pub(crate) fn describe_spool_error(error: io::Error) -> String {
    format!("cannot use a temporary file for the log: {error}; TMPDIR names its directory")
}
