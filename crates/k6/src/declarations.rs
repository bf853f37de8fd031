//! What the init code of a script declares: its metrics, and the content of its shared arrays. k6 reports neither, so the
//! code is run with modules in place of k6's own that log them.

use std::collections::{BTreeMap, BTreeSet};

use akrida_model::limits::METRICS_MAX;

use crate::archive::Archive;
use crate::log::LogLine;

const ARRAY: &str = "akrida-array ";
const METRIC: &str = "akrida-metric ";

/// k6's own metrics in a script with HTTP requests, checks and groups.
const OWN_METRICS: usize = 17;

/// Reading an element parses it, so only some are compared.
const DATA_MODULE: &str = "import * as data from 'k6/data'; import { md5 } from 'k6/crypto';
export function SharedArray(name, create) {
    const all = new data.SharedArray(name, create), some = [all.length];
    for (let at = 0; at < all.length; at += Math.ceil(all.length / 200)) some.push(all[at]);
    console.log(`akrida-array ${md5(JSON.stringify(some), 'hex')} ${name}`);
    return all;
}
export default { SharedArray };";

const METRICS_MODULE: &str = "import * as metrics from 'k6/metrics';
const logged = (Type) => function (name, ...more) { console.log(`akrida-metric ${name}`); return new Type(name, ...more); };
export const Counter = logged(metrics.Counter), Gauge = logged(metrics.Gauge);
export const Rate = logged(metrics.Rate), Trend = logged(metrics.Trend);
export default { Counter, Gauge, Rate, Trend };";

#[derive(Debug, Default)]
pub(crate) struct Declarations {
    metrics: BTreeSet<String>,
    /// A digest of each.
    arrays: BTreeMap<String, String>,
}

impl Declarations {
    /// A copy of the archive that logs them; `None` if it has none.
    pub(crate) fn instrument(archive: &Archive) -> Option<Archive> {
        let mut copy = archive.clone();
        let replaced = [("k6/data", DATA_MODULE), ("k6/metrics", METRICS_MODULE)];
        let is_used = replaced.map(|(name, source)| copy.replace_module(name, source));
        is_used.contains(&true).then_some(copy)
    }

    pub(crate) fn from_log(log: &[LogLine]) -> Self {
        let find = |prefix| log.iter().filter_map(move |line| line.message.strip_prefix(prefix));
        let arrays = find(ARRAY).filter_map(|rest| rest.split_once(' '));
        Self {
            metrics: find(METRIC).map(str::to_owned).collect(),
            arrays: arrays.map(|(digest, name)| (name.to_owned(), digest.to_owned())).collect(),
        }
    }

    pub(crate) fn has_arrays(&self) -> bool {
        !self.arrays.is_empty()
    }

    /// The arrays whose content is another one in the other process.
    pub(crate) fn warn_of_arrays(&self, other: &Self) -> Vec<String> {
        let differing = self.arrays.iter().filter(|(name, digest)| other.arrays.get(*name) != Some(digest));
        let describe = |(name, _)| {
            format!(
                "the SharedArray {name:?} differs each time it is built, and setup(), teardown() and each worker build \
                 their own; read it from a file, or return it from setup()"
            )
        };
        differing.map(describe).collect()
    }

    pub(crate) fn warn_of_metrics(&self) -> Option<String> {
        let count = self.metrics.len();
        (count + OWN_METRICS >= METRICS_MAX).then(|| {
            format!(
                "the script declares {count} metrics, and the run fails if {METRICS_MAX} have samples, about \
                 {OWN_METRICS} of k6 included; use tags in place of names"
            )
        })
    }
}
