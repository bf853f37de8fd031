//! `load.search`: a capacity search.

use std::time::Duration;

use akrida_criteria::search::spec::SearchSpec;
use akrida_criteria::threshold::Threshold;
use akrida_criteria::threshold::parse::ratio_ppm;

use super::Decoder;
use super::cursor::{Cursor, Object};
use super::keys::SEARCH;
use crate::model::{Load, LoadModel};

const STEP_DEFAULT_S: u64 = 30;
const PRECISION_DEFAULT_PPM: u64 = 50_000;
/// Longer than an arrival may wait for a user, plus a request's timeout.
const RECOVERY_DEFAULT_S: u64 = 180;
const TIME_MAX: Duration = Duration::from_secs(3_600);

/// The keys of `load` that a search can have beside it.
const COMPATIBLE: [&str; 4] = ["search", "distribution", "max_users", "late_arrivals"];

impl<'n> Decoder<'n> {
    /// A `load` whose key `search` has this value.
    pub(super) fn search_load(&mut self, load: &Object<'n>, cursor: &Cursor<'n>) -> Option<Load> {
        for key in super::keys::LOAD.keys.iter().filter(|key| !COMPATIBLE.contains(key)) {
            if let Some(other) = load.get(key) {
                let hint = if *key == "warm_up" { "; `search.settle` is the warm-up of each step" } else { "" };
                self.problem(&other, format!("`{key}` conflicts with `search`, which sets the load itself{hint}"));
            }
        }
        let (options, spec) = (self.arrival_options(load), self.search(cursor));
        let ((distribution, users_max, late), spec) = options.zip(spec)?;
        let model = LoadModel::Arrivals(spec.first_plan(distribution, users_max, late)?);
        Some(Load { model, search: Some(spec), ..Load::default() })
    }

    fn search(&mut self, cursor: &Cursor<'n>) -> Option<SearchSpec> {
        let object = self.object(cursor, &SEARCH)?;
        let step_s = self.optional(&object, "step_for", |decoder, at| decoder.seconds(at, 2));
        let settle_s = self.optional(&object, "settle", |decoder, at| decoder.seconds(at, 0));
        let recovery_s = self.optional(&object, "recover_within", |decoder, at| decoder.seconds(at, 1));
        let precision_ppm = self.optional(&object, "precision", Self::precision_ppm);
        let Some(range) = object.get("arrival_rate") else {
            self.problem(cursor, "expected the key `arrival_rate`, with a range such as `10/s..5000/s`");
            return None;
        };
        let (lowest, highest) = self.rates(&range)?;
        let step_s = step_s?.unwrap_or(STEP_DEFAULT_S);
        if lowest >= highest {
            self.problem(&range, "the range is empty, expected a lower and a higher rate such as `10/s..5000/s`");
            return None;
        }
        if lowest.millionths() * step_s < 1_000_000 {
            self.problem(
                &range,
                format!("at {lowest} a step of {step_s}s has no arrival, expected a higher first rate"),
            );
            return None;
        }
        Some(SearchSpec {
            lowest,
            highest,
            step_s,
            settle_s: settle_s?.unwrap_or((step_s / 6).max(1)),
            precision_ppm: precision_ppm?.unwrap_or(PRECISION_DEFAULT_PPM),
            recovery_s: recovery_s?.unwrap_or(RECOVERY_DEFAULT_S),
            is_strict: false,
        })
    }

    fn seconds(&mut self, cursor: &Cursor<'n>, least_s: u64) -> Option<u64> {
        let duration = self.duration(cursor, "a duration in whole seconds such as `30s`", TIME_MAX)?;
        if duration.subsec_nanos() > 0 || duration.as_secs() < least_s {
            self.problem(cursor, format!("found {duration:?}, expected whole seconds from {least_s}s to 1h"));
            return None;
        }
        Some(duration.as_secs())
    }

    fn precision_ppm(&mut self, cursor: &Cursor<'n>) -> Option<u64> {
        let ppm = ratio_ppm(self.text(cursor, "a percentage such as `5%`")?).ok();
        let ppm = ppm.filter(|ppm| (1_000..=500_000).contains(ppm));
        if ppm.is_none() {
            self.problem(cursor, "invalid precision, expected a percentage from 0.1% to 50%");
        }
        ppm
    }

    /// Checks the thresholds of a document against its search, if it has one and both were decoded.
    pub(super) fn check_search(
        &mut self,
        document: &Object<'n>,
        load: Option<&Option<Load>>,
        thresholds: Option<&Option<Vec<Threshold>>>,
    ) {
        let (Some(Some(load)), Some(thresholds)) = (load, thresholds) else { return };
        let thresholds = thresholds.as_deref().unwrap_or_default();
        let Some((spec, at_load)) = load.search.zip(document.get("load")) else { return };
        if thresholds.is_empty() {
            self.problem(
                &at_load,
                "a search needs `thresholds` that decide whether a rate holds, such as `p95 < 300ms`",
            );
        }
        let items = document.get("thresholds").and_then(|list| list.items()).unwrap_or_default();
        for (threshold, item) in thresholds.iter().zip(items) {
            if let Err(reason) = spec.check_threshold(threshold) {
                self.problem(&item, reason);
            }
        }
    }
}
