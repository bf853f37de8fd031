//! The selected requests in the order of their lines. Logs are nearly sorted, so a span of time lies in a few segments.

use std::fmt::Debug;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::ops::Range;

use crate::formats::{Size, SizeScope};
use crate::time::SECOND_US;

const SEGMENT_BYTES: usize = 1024 * 1024;
const HEAD_BYTES: usize = 41;

/// Stands for `None`.
const ABSENT: u32 = u32::MAX;

/// By their numbers in the spool, in which any other stands for no size.
const SCOPES: [SizeScope; 3] = [SizeScope::Body, SizeScope::WithHeaders, SizeScope::Unknown];

#[derive(Clone, Copy, Debug)]
pub(crate) struct Spooled<'t> {
    pub(crate) logged_us: i64,
    /// Its place among the lines of its second, if the log has only seconds.
    pub(crate) rank: Option<u32>,
    /// How long before the logged time it started.
    pub(crate) lead_us: u64,
    pub(crate) duration_us: Option<u32>,
    pub(crate) name: u32,
    pub(crate) status: u16,
    pub(crate) size: Option<Size>,
    pub(crate) target: &'t [u8],
}

impl Spooled<'_> {
    /// Within half a second. The exact start is known only once all lines of its second are.
    pub(crate) fn estimate_start_us(&self) -> i64 {
        self.logged_us + self.rank.map_or(0, |_| SECOND_US / 2) - self.lead_us as i64
    }
}

#[derive(Debug)]
struct Segment {
    bytes: Range<u64>,
    /// The earliest and the latest estimated start.
    starts_us: [i64; 2],
}

/// An empty file for the spool. It is no type parameter, which would have the caller's crate compile the reading of lines,
/// at its own level of optimisation.
pub trait SpoolFile: Read + Write + Seek + Debug {}

impl<F: Read + Write + Seek + Debug> SpoolFile for F {}

#[derive(Debug)]
pub(crate) struct Spool {
    file: Box<dyn SpoolFile>,
    segments: Vec<Segment>,
    buffer: Vec<u8>,
    starts_us: [i64; 2],
}

impl Spool {
    pub(crate) fn new(file: Box<dyn SpoolFile>) -> Self {
        Self { file, segments: Vec::new(), buffer: Vec::new(), starts_us: [i64::MAX, i64::MIN] }
    }

    pub(crate) fn written_bytes(&self) -> u64 {
        self.segments.last().map_or(0, |last| last.bytes.end)
    }

    pub(crate) fn push(&mut self, request: &Spooled<'_>) -> io::Result<()> {
        self.buffer.extend(request.logged_us.to_le_bytes());
        self.buffer.extend(request.lead_us.to_le_bytes());
        for number in [request.rank.unwrap_or(ABSENT), request.duration_us.unwrap_or(ABSENT), request.name] {
            self.buffer.extend(number.to_le_bytes());
        }
        self.buffer.extend(request.status.to_le_bytes());
        self.buffer.extend((request.target.len() as u16).to_le_bytes());
        self.buffer.extend(request.size.map_or(0, |size| size.bytes).to_le_bytes());
        let scope = request.size.and_then(|size| SCOPES.iter().position(|scope| *scope == size.scope));
        self.buffer.push(scope.unwrap_or(SCOPES.len()) as u8);
        self.buffer.extend_from_slice(request.target);
        let start_us = request.estimate_start_us();
        self.starts_us = [self.starts_us[0].min(start_us), self.starts_us[1].max(start_us)];
        if self.buffer.len() >= SEGMENT_BYTES { self.flush() } else { Ok(()) }
    }

    /// Must follow the last request.
    pub(crate) fn flush(&mut self) -> io::Result<()> {
        self.file.write_all(&self.buffer)?;
        let (from, starts_us) = (self.written_bytes(), std::mem::replace(&mut self.starts_us, [i64::MAX, i64::MIN]));
        self.segments.push(Segment { bytes: from..from + self.buffer.len() as u64, starts_us });
        self.buffer.clear();
        Ok(())
    }

    /// Visits at least the requests whose estimated start is in a range.
    pub(crate) fn scan(&mut self, starts_us: Range<i64>, mut visit: impl FnMut(Spooled<'_>)) -> io::Result<()> {
        let overlaps = |one: &&Segment| one.starts_us[0] < starts_us.end && one.starts_us[1] >= starts_us.start;
        for Segment { bytes, .. } in self.segments.iter().filter(overlaps) {
            self.buffer.resize((bytes.end - bytes.start) as usize, 0);
            self.file.seek(SeekFrom::Start(bytes.start))?;
            self.file.read_exact(&mut self.buffer)?;
            let mut rest = &self.buffer[..];
            while let Some((head, after)) = rest.split_first_chunk::<HEAD_BYTES>() {
                let target;
                (target, rest) = after.split_at(usize::from(u16::from_le_bytes(field(head, 30))));
                let optional = |at| Some(u32::from_le_bytes(field(head, at))).filter(|number| *number != ABSENT);
                visit(Spooled {
                    logged_us: i64::from_le_bytes(field(head, 0)),
                    lead_us: u64::from_le_bytes(field(head, 8)),
                    rank: optional(16),
                    duration_us: optional(20),
                    name: u32::from_le_bytes(field(head, 24)),
                    status: u16::from_le_bytes(field(head, 28)),
                    size: (SCOPES.get(usize::from(head[40])))
                        .map(|scope| Size { bytes: u64::from_le_bytes(field(head, 32)), scope: *scope }),
                    target,
                });
            }
        }
        Ok(())
    }
}

/// The bytes of a number at an offset.
pub(crate) fn field<const N: usize>(head: &[u8], at: usize) -> [u8; N] {
    std::array::from_fn(|index| head[at + index])
}
