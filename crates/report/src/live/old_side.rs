//! The lines of a paired run: the median of each side over time, on one scale, and their difference.

use akrida_analysis::estimates::Figure;
use akrida_results::view::old_side::OldSideView;

use super::figures::{count, sparkline};
use super::frame::label;
use super::line::{Line, Style};
use crate::old_side::describe_difference;

/// Columns before the chart.
const TEXT_COLUMNS: usize = 22;

pub(super) fn lines(old: &OldSideView, roomy: bool, columns: usize) -> Vec<Line> {
    let recent = &old.points[old.points.len().saturating_sub(columns.saturating_sub(TEXT_COLUMNS))..];
    let values =
        [0, 1].into_iter().flat_map(|side| recent.iter().map(move |one| one.medians_us[side].unwrap_or(0) as f64));
    let bars = Vec::from_iter(sparkline(&Vec::from_iter(values)).chars());
    let medians_us = old.median.as_ref().map_or([None; 2], |median| [median.base, median.new]);
    let of_sides = ["old p50", "new p50"].into_iter().zip(medians_us).enumerate().map(|(side, (name, median_us))| {
        let median = median_us.map_or_else(|| "-".to_owned(), |us| Figure::P50Us.format(us));
        let chart = String::from_iter(&bars[side * recent.len()..][..recent.len()]);
        label(name).and(Style::Strong, &format!("{median:>10}  ")).and(Style::Accent, &chart)
    });
    let mut change =
        label("change").and(Style::Strong, &old.median.as_ref().map_or_else(|| "-".to_owned(), describe_difference));
    if old.failures > 0 {
        change = change.and(Style::Bad, &format!("  {} failed on the old side", count(old.failures)));
    }
    of_sides.filter(|_| roomy).chain([change.and(Style::Dim, &format!("  against {}", old.host))]).collect()
}
