//! A table of mergeable cells: a row for each endpoint or worker, a column for each span of time.
//!
//! Columns are packed bytes, shared between copies. So the table is as large in memory as in a snapshot, and a change
//! copies one column.

use std::collections::BTreeMap;
use std::iter;
use std::marker::PhantomData;
use std::ops::Range;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

use crate::limits;
use crate::stats::varint;

/// Columns of a timeline, and so points of a series.
pub const COLUMNS_MAX: usize = 240;

/// Columns that stay whatever their size: one for a warm-up, and one for the rest.
const COLUMNS_MIN: usize = 2;

/// The content of a row in a column. Merging cells in any order equals recording in one.
pub(super) trait Cell: Default {
    /// Adds a packed cell. Malformed bytes add what can be read of them.
    fn merge_packed(&mut self, bytes: &[u8]);

    /// Appends the cell; nothing if it is empty.
    fn pack(&self, bytes: &mut Vec<u8>);
}

/// A span of plan time within one segment of the statistics.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Span {
    pub segment: u32,
    /// Its start.
    pub from_us: u64,
    /// Its end, exclusive.
    pub to_us: u64,
}

/// When something was measured: the second that it is filed under, and the span that it covers.
#[derive(Clone, Copy, Debug)]
pub(super) struct Slot {
    pub(super) second: u64,
    pub(super) span: Span,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(bound = "")]
pub(super) struct Timeline<C> {
    /// How often the width of the columns was doubled.
    doublings: u8,
    /// By segment, and by second divided by the width.
    columns: BTreeMap<(u32, u64), Column>,
    #[serde(skip)]
    cell: PhantomData<C>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Column {
    span: Span,
    /// The cells that are not empty, by ascending row: row, length and bytes of each.
    cells: Arc<ByteBuf>,
}

impl Span {
    #[must_use]
    pub fn width_us(&self) -> u64 {
        self.to_us.saturating_sub(self.from_us)
    }

    fn union(self, other: Self) -> Self {
        Self { from_us: self.from_us.min(other.from_us), to_us: self.to_us.max(other.to_us), ..self }
    }

    fn is_partial(&self) -> bool {
        self.width_us() < limits::INTERVAL.as_micros() as u64
    }
}

impl<C: Cell> Timeline<C> {
    pub(super) fn width_s(&self) -> u64 {
        1 << self.doublings.min(63)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.columns.is_empty()
    }

    /// Adds values to the cells of their rows. A row may occur several times.
    pub(super) fn add<T>(&mut self, slot: Slot, rows: &mut [(u32, T)], add: impl Fn(&mut C, &T)) {
        rows.sort_unstable_by_key(|(row, _)| *row);
        self.merge_at((slot.span.segment, slot.second / self.width_s()), slot.span, rows, add);
    }

    /// Doubles the width of all columns until they are within the limits, and at least `width_min_s` wide.
    pub(super) fn fit(&mut self, bytes_max: usize, width_min_s: u64) {
        self.fit_columns(COLUMNS_MAX, bytes_max, width_min_s);
    }

    /// A copy of one segment, in fewer columns.
    pub(super) fn coarsen(&self, segment: u32, columns_max: usize, bytes_max: usize) -> Self {
        let mut copy = Self { doublings: self.doublings, columns: self.columns.clone(), cell: PhantomData };
        copy.columns.retain(|key, _| key.0 == segment);
        copy.fit_columns(columns_max, bytes_max, 1);
        copy
    }

    pub(super) fn fit_columns(&mut self, columns_max: usize, bytes_max: usize, width_min_s: u64) {
        while self.doublings < 63 && (self.width_s() < width_min_s || self.exceeds(columns_max, bytes_max)) {
            self.doublings += 1;
            for ((segment, index), column) in std::mem::take(&mut self.columns) {
                self.merge_column((segment, index / 2), &column);
            }
        }
    }

    fn exceeds(&self, columns_max: usize, bytes_max: usize) -> bool {
        let bytes: usize = self.columns.values().map(|column| column.cells.len()).sum();
        self.columns.len() > columns_max || (bytes > bytes_max && self.columns.len() > COLUMNS_MIN)
    }

    /// Merges the columns of each point, and replaces each cell. Reading merges no cells afterwards.
    pub(super) fn rewrite(&mut self, change: impl Fn(&C) -> C) {
        let points = self.points();
        let mut columns = std::mem::take(&mut self.columns).into_iter().peekable();
        for (_, count) in points {
            let Some(&(key, _)) = columns.peek() else { break };
            columns.by_ref().take(count).for_each(|(_, column)| self.merge_column(key, &column));
        }
        for column in self.columns.values_mut() {
            let rows: Vec<_> = cells(&column.cells).collect();
            column.cells = merge_cells(&[], &rows, |cell: &mut C, bytes| {
                cell.merge_packed(bytes);
                *cell = change(cell);
            });
        }
    }

    fn merge_column(&mut self, key: (u32, u64), column: &Column) {
        let rows: Vec<_> = cells(&column.cells).collect();
        self.merge_at(key, column.span, &rows, |cell, bytes| cell.merge_packed(bytes));
    }

    fn merge_at<T>(&mut self, key: (u32, u64), span: Span, rows: &[(u32, T)], add: impl Fn(&mut C, &T)) {
        let column = self.columns.entry(key).or_insert_with(|| Column { span, cells: Arc::default() });
        *column = Column { span: column.span.union(span), cells: merge_cells(&column.cells, rows, add) };
    }

    /// For each point its span and `count` values. `outputs` gives, by row, the value that the row is merged into.
    pub(super) fn read<T>(
        &self,
        outputs: &[Option<usize>],
        count: usize,
        value: impl Fn(&C) -> T,
    ) -> Vec<(Span, Vec<T>)> {
        let mut columns = self.columns.values();
        let point = |(span, width)| {
            (span, sum_rows::<C>(columns.by_ref().take(width), outputs, count).iter().map(&value).collect())
        };
        self.points().into_iter().map(point).collect()
    }

    /// The same for a whole segment.
    pub(super) fn sum(&self, segment: u32, outputs: &[Option<usize>], count: usize) -> Vec<C> {
        sum_rows(self.columns.values().filter(|column| column.span.segment == segment), outputs, count)
    }

    /// The same for the columns of these seconds, which begin and end with a column.
    pub(super) fn sum_seconds(
        &self,
        segment: u32,
        seconds: &Range<u64>,
        outputs: &[Option<usize>],
        count: usize,
    ) -> Vec<C> {
        let keys = (segment, seconds.start / self.width_s())..(segment, seconds.end / self.width_s());
        sum_rows(self.columns.range(keys).map(|(_, column)| column), outputs, count)
    }

    /// The columns of which a range covers at least half, or else the one of which it covers most: the time that they
    /// measured, and the seconds that they are filed under.
    pub(super) fn snap(&self, segment: u32, range_us: &Range<u64>) -> Option<(Span, Range<u64>)> {
        let own = self.columns.range((segment, 0)..=(segment, u64::MAX));
        let mut columns = Vec::from_iter(own.map(|((_, index), column)| (*index, column.span)));
        for at in 1..columns.len() {
            // As for points: a stalled worker's long interval does not widen its column.
            columns[at - 1].1.to_us = columns[at - 1].1.to_us.min(columns[at].1.from_us);
        }
        let covered_us = |span: &Span| span.to_us.min(range_us.end).saturating_sub(span.from_us.max(range_us.start));
        columns.retain(|(_, span)| covered_us(span) > 0);
        let most = columns.iter().max_by_key(|(_, span)| covered_us(span))?;
        let mut halves = columns.iter().filter(|(_, span)| covered_us(span) >= span.width_us() / 2);
        let first = halves.next().unwrap_or(most);
        let last = halves.next_back().unwrap_or(first);
        Some((
            first.1.union(last.1),
            first.0.saturating_mul(self.width_s())..(last.0 + 1).saturating_mul(self.width_s()),
        ))
    }

    /// The span of each point, and how many columns it has. A part of a second, at the end of a run or of its warm-up,
    /// has too few requests for a rate, and joins its neighbour.
    fn points(&self) -> Vec<(Span, usize)> {
        let mut points: Vec<(Span, usize)> = Vec::new();
        for &Column { span, .. } in self.columns.values() {
            let previous = points.last_mut().filter(|(last, _)| last.segment == span.segment);
            match previous.filter(|(last, _)| last.to_us >= span.from_us) {
                Some((last, count)) if last.is_partial() || span.is_partial() => {
                    (*last, *count) = (last.union(span), *count + 1);
                }
                Some((last, _)) => {
                    // One stalled worker's long interval must not dilute the rates of all the others.
                    last.to_us = span.from_us;
                    points.push((span, 1));
                }
                None => points.push((span, 1)),
            }
        }
        points
    }
}

fn sum_rows<'a, C: Cell>(columns: impl Iterator<Item = &'a Column>, outputs: &[Option<usize>], count: usize) -> Vec<C> {
    let mut sums: Vec<C> = iter::repeat_with(C::default).take(count).collect();
    for (row, bytes) in columns.flat_map(|column| cells(&column.cells)) {
        if let Some(Some(output)) = outputs.get(row as usize) {
            sums[*output].merge_packed(bytes);
        }
    }
    sums
}

/// The packed cells of a column, with their rows.
fn cells(mut bytes: &[u8]) -> impl Iterator<Item = (u32, &[u8])> {
    iter::from_fn(move || {
        let (row, length) = (varint::read(&mut bytes)?, varint::read(&mut bytes)?);
        let (cell, rest) = bytes.split_at_checked(length as usize)?;
        bytes = rest;
        Some((row as u32, cell))
    })
}

/// A column with values added to it, which come by ascending row. Other cells are copied without being unpacked.
fn merge_cells<C: Cell, T>(column: &[u8], rows: &[(u32, T)], add: impl Fn(&mut C, &T)) -> Arc<ByteBuf> {
    let (mut merged, mut packed) = (Vec::with_capacity(column.len() * 9 / 8), Vec::new());
    let mut known = cells(column).peekable();
    for values in rows.chunk_by(|one, next| one.0 == next.0) {
        let row = values[0].0;
        while let Some((earlier, bytes)) = known.next_if(|(known, _)| *known < row) {
            push_cell(&mut merged, earlier, bytes);
        }
        let mut cell = C::default();
        if let Some((_, bytes)) = known.next_if(|(known, _)| *known == row) {
            cell.merge_packed(bytes);
        }
        values.iter().for_each(|(_, value)| add(&mut cell, value));
        packed.clear();
        cell.pack(&mut packed);
        push_cell(&mut merged, row, &packed);
    }
    known.for_each(|(row, bytes)| push_cell(&mut merged, row, bytes));
    merged.shrink_to_fit();
    Arc::new(ByteBuf::from(merged))
}

fn push_cell(column: &mut Vec<u8>, row: u32, bytes: &[u8]) {
    if !bytes.is_empty() {
        varint::write(column, row.into());
        varint::write(column, bytes.len() as u64);
        column.extend_from_slice(bytes);
    }
}
