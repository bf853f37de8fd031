//! Notices durations that are read in a wrong unit. They would move the starts of requests, and turn a steady load into a burst.

use akrida_model::stats::histogram::Histogram;

use crate::format_options::DurationUnit;
use crate::formats::{Entry, NAME_UNIT};
use crate::schedule::format_span;
use crate::time::SECOND_US;

/// A median is absurd if it exceeds the log's span, which counts as at least the first and at most the second.
const SPANS_US: [i64; 2] = [5 * SECOND_US, 600 * SECOND_US];

/// Fewer requests may all be slow.
const REQUESTS_MIN: u64 = 10;

/// The share of the durations that must be below 1 to pass without a unit.
const FRACTIONS_SHARE: f64 = 0.75;

const DIGITS: u8 = 2;

#[derive(Debug, Default)]
pub(crate) struct Durations(Vec<OfFormat>);

#[derive(Debug)]
struct OfFormat {
    name: &'static str,
    own_unit: Option<DurationUnit>,
    assumed_unit: Option<DurationUnit>,
    durations: Histogram,
}

impl Durations {
    pub(crate) fn add(&mut self, entry: &Entry<'_>) {
        // That of a WebSocket is the life of its connection.
        let Some(duration_us) = entry.duration_us.filter(|_| entry.status != 101) else { return };
        let place = self.0.iter().position(|one| one.name == entry.format).unwrap_or_else(|| {
            self.0.push(OfFormat {
                name: entry.format,
                own_unit: entry.own_unit,
                assumed_unit: None,
                durations: Histogram::new(DIGITS),
            });
            self.0.len() - 1
        });
        self.0[place].assumed_unit = self.0[place].assumed_unit.or(entry.assumed_unit);
        self.0[place].durations.record(duration_us);
    }

    /// Returns a warning for durations without a unit, if a wrong one leaves the load as it is. Beside a start they move no
    /// request, and fractions of 1 move few by as much as a second.
    ///
    /// # Errors
    /// If other durations have no unit.
    pub(crate) fn check_units(&self) -> Result<Option<String>, String> {
        let mut warning = None;
        for OfFormat { name, durations, assumed_unit, .. } in &self.0 {
            let Some(unit) = *assumed_unit else { continue };
            let is_fraction = |us| (1..SECOND_US.unsigned_abs()).contains(&us);
            let unknown = format!("the unit of the durations in {name} is unknown");
            let are_fractions = durations.quantile_us(FRACTIONS_SHARE).is_some_and(is_fraction);
            if unit == DurationUnit::Seconds && !are_fractions && durations.max_us() > Some(0) {
                return Err(format!("{unknown}; name it {NAME_UNIT}"));
            }
            let unit = if unit == DurationUnit::Seconds { "seconds" } else { "milliseconds" };
            warning = Some(format!("{unknown}, and they are read as {unit}; name it {NAME_UNIT}"));
        }
        Ok(warning)
    }

    /// `given` is the unit that the user has named. If it is the format's own, it confirms any duration.
    ///
    /// # Errors
    /// If the durations of a format are absurd, or the given unit cannot be that of all formats.
    pub(crate) fn check(&self, span_us: i64, given: Option<DurationUnit>) -> Result<(), String> {
        let units = Vec::from_iter(self.0.iter().map(|one| (one.name, one.own_unit.or(given))));
        if let Some(given) = given
            && let Some([(one, _), (other, _)]) = units.windows(2).find(|pair| pair[0].1 != pair[1].1)
        {
            return Err(format!(
                "the unit `{}` would apply to both {one} and {other}, whose units differ; replay them apart, or name the \
                 unit `none`",
                given.as_str()
            ));
        }
        let bound_us = span_us.clamp(SPANS_US[0], SPANS_US[1]).unsigned_abs();
        let unconfirmed = self.0.iter().filter(|one| given.is_none() || given != one.own_unit);
        for OfFormat { name, own_unit, durations, .. } in
            unconfirmed.filter(|one| one.durations.count() >= REQUESTS_MIN)
        {
            if let Some(median_us) = durations.quantile_us(0.5).filter(|median_us| *median_us > bound_us) {
                let unit = given.or(*own_unit).map(|unit| format!(" with the unit `{}`", unit.as_str()));
                return Err(format!(
                    "the durations are absurd: read in {name}{}, half of the requests took {} or more, in a log of {}. \
                     Name their unit {NAME_UNIT}",
                    unit.unwrap_or_default(),
                    format_span(median_us),
                    format_span(span_us.unsigned_abs()),
                ));
            }
        }
        Ok(())
    }
}
