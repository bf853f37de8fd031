//! The endpoints of a delta as they are on the wire, and the sum of many.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_model::stats::breakdown::Counts;
use akrida_model::stats::endpoint::{EndpointKey, EndpointKind};
use akrida_model::stats::measurements::{EndpointMeasurements, Untimed};
use akrida_model::stats::packed_histogram::PackedHistogram;
use akrida_model::stats::sum::EndpointSum;
use bytes::Bytes;

use super::cursor::Cursor;
use crate::body::pack;

/// What was measured by endpoint.
pub type Endpoints = BTreeMap<EndpointKey, EndpointMeasurements>;

/// [`Endpoints`] in MessagePack, validated. Clones share the bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PackedEndpoints {
    bytes: Bytes,
    /// The offsets at which the keys and values begin, in turn, and the last value ends.
    offsets: Arc<[u32]>,
    longest_name_bytes: usize,
    counts: Counts,
}

impl Default for PackedEndpoints {
    fn default() -> Self {
        let bytes = Bytes::from_static(super::EMPTY_MAP);
        Self { bytes, offsets: Arc::default(), longest_name_bytes: 0, counts: Counts::default() }
    }
}

impl PackedEndpoints {
    /// Serializes endpoints; `None` if a histogram is invalid.
    #[must_use]
    pub fn pack(endpoints: &Endpoints) -> Option<Self> {
        Self::parse(&pack(endpoints))
    }

    /// Validates the map that the bytes begin with.
    pub(super) fn parse(bytes: &Bytes) -> Option<Self> {
        let mut cursor = Cursor(bytes);
        let offset = |cursor: Cursor<'_>| u32::try_from(bytes.len() - cursor.0.len()).ok();
        let (mut offsets, mut longest_name_bytes, mut counts) = (Vec::new(), 0, Counts::default());
        for _ in 0..cursor.map()? {
            offsets.push(offset(cursor)?);
            let (name, method, kind) = read_key(&mut cursor)?;
            longest_name_bytes = name.len().max(method.len()).max(longest_name_bytes);
            offsets.push(offset(cursor)?);
            let of_endpoint = count_value(&mut cursor)?;
            if kind == EndpointKind::Request {
                counts.merge(of_endpoint);
            }
        }
        let end = offset(cursor)?;
        offsets.push(end);
        Some(Self { bytes: bytes.slice(..end as usize), offsets: offsets.into(), longest_name_bytes, counts })
    }

    /// The serialized map.
    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// The number of endpoints.
    #[must_use]
    pub fn name_count(&self) -> usize {
        self.offsets.len() / 2
    }

    /// The length of the longest name or method.
    #[must_use]
    pub fn longest_name_bytes(&self) -> usize {
        self.longest_name_bytes
    }

    /// The counts of all requests.
    #[must_use]
    pub fn counts(&self) -> Counts {
        self.counts
    }

    /// The serialized keys with their values.
    fn entries(&self) -> impl Iterator<Item = (&[u8], &[u8])> {
        let part = |from: u32, to: u32| &self.bytes[from as usize..to as usize];
        self.offsets.windows(3).step_by(2).map(move |at| (part(at[0], at[1]), part(at[1], at[2])))
    }
}

/// What many deltas have of one endpoint.
#[derive(Debug)]
pub struct PackedRow<'a> {
    key: EndpointKey,
    values: Vec<&'a [u8]>,
}

/// Sorts the endpoints of many deltas into rows. `row_of` is called once for each name, in the order of first appearance.
pub fn sort_into_rows<'a>(
    deltas: impl IntoIterator<Item = &'a PackedEndpoints>,
    mut row_of: impl FnMut(EndpointKey) -> EndpointKey,
) -> Vec<PackedRow<'a>> {
    let mut rows: BTreeMap<EndpointKey, Vec<&[u8]>> = BTreeMap::new();
    for (key, mut values) in group_by_key(deltas) {
        let (name, method, kind) = read_key(&mut Cursor(key)).expect("the key was validated");
        let [name, method] = [name, method].map(|text| String::from_utf8_lossy(text).into());
        let row = row_of(EndpointKey { name, method, kind });
        rows.entry(row).or_default().append(&mut values);
    }
    rows.into_iter().map(|(key, values)| PackedRow { key, values }).collect()
}

impl PackedRow<'_> {
    /// The number of values to add up.
    #[must_use]
    pub fn value_count(&self) -> usize {
        self.values.len()
    }
}

/// Adds up each row, one after the other, so that one set of counters stays in the cache.
#[must_use]
pub fn add_up(rows: &[PackedRow<'_>]) -> Endpoints {
    let mut sum = EndpointSum::default();
    let add_row = |PackedRow { key, values }: &PackedRow<'_>| {
        prefetch(values);
        for value in values {
            let add = |at: usize, histogram: PackedHistogram<'_>| sum.histograms[at].add_packed(&histogram).ok();
            let (content_bytes, untimed) = read_value(&mut Cursor(value), add).expect("the value was validated");
            sum.add_counters(content_bytes, untimed.ok, untimed.failed);
        }
        (key.clone(), sum.take())
    };
    rows.iter().map(add_row).collect()
}

/// Each value is in another delta's memory. Touching all of them first overlaps their cache misses.
fn prefetch(values: &[&[u8]]) {
    let touch = |value: &[u8]| value[0] ^ value[value.len() / 3] ^ value[value.len() / 3 * 2] ^ value[value.len() - 1];
    std::hint::black_box(values.iter().fold(0, |all, value| all ^ touch(value)));
}

fn group_by_key<'a>(deltas: impl IntoIterator<Item = &'a PackedEndpoints>) -> Vec<(&'a [u8], Vec<&'a [u8]>)> {
    let mut groups: Vec<(&[u8], Vec<&[u8]>)> = Vec::new();
    let mut places = BTreeMap::new();
    for delta in deltas {
        // Workers mostly have the same names, so the next key is likely that of the next group.
        let mut at = 0;
        for (key, value) in delta.entries() {
            if groups.get(at).is_none_or(|(expected, _)| *expected != key) {
                at = *places.entry(key).or_insert_with(|| {
                    groups.push((key, Vec::new()));
                    groups.len() - 1
                });
            }
            groups[at].1.push(value);
            at += 1;
        }
    }
    groups
}

/// Reads an [`EndpointKey`]: name, method and kind.
fn read_key<'a>(cursor: &mut Cursor<'a>) -> Option<(&'a [u8], &'a [u8], EndpointKind)> {
    cursor.array().filter(|fields| *fields == 3)?;
    let mut text = || cursor.text().filter(|text| text.is_ascii() || str::from_utf8(text).is_ok());
    let (name, method) = (text()?, text()?);
    match cursor.text()? {
        b"Request" => Some((name, method, EndpointKind::Request)),
        b"Group" => Some((name, method, EndpointKind::Group)),
        _ => None,
    }
}

/// Validates an [`EndpointMeasurements`], and returns what [`Counts::of_endpoint`] does.
fn count_value(cursor: &mut Cursor<'_>) -> Option<Counts> {
    let mut all = [Counts::default(); 6];
    let (_, untimed) = read_value(cursor, |at, histogram| {
        let (timed, exact) = (histogram.count().ok()?, histogram.exact());
        all[at] = Counts { timed, latency_sum_us: exact.sum_us, max_us: exact.max_us, ..Counts::default() };
        Some(())
    })?;
    let [mut service, failed, corrected, ..] = all;
    service.merge(failed);
    let (requests, failures) =
        (service.timed.saturating_add(untimed.count()), failed.timed.saturating_add(untimed.failed));
    Some(Counts { requests, failures, ..if corrected.timed > 0 { corrected } else { service } })
}

/// Reads an [`EndpointMeasurements`]: visits its six histograms, and returns its content bytes and untimed requests.
#[inline]
fn read_value(
    cursor: &mut Cursor<'_>,
    mut visit: impl FnMut(usize, PackedHistogram<'_>) -> Option<()>,
) -> Option<(u64, Untimed)> {
    let fields = cursor.array().filter(|fields| matches!(fields, 7 | 8))?;
    let mut content_bytes = 0;
    for at in 0..6 {
        if at == 3 {
            content_bytes = cursor.uint()?;
        }
        visit(at, PackedHistogram::parse(cursor.binary()?).ok()?)?;
    }
    if fields == 7 {
        return Some((content_bytes, Untimed::default()));
    }
    cursor.array().filter(|fields| *fields == 2)?;
    Some((content_bytes, Untimed { ok: cursor.uint()?, failed: cursor.uint()? }))
}
