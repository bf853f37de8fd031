//! The distribution of a run's latencies: over its time as a heat map, and as a spectrum of percentiles.

use akrida_model::stats::heat::{self, HeatMap};
use akrida_model::stats::histogram::Histogram;
use akrida_results::view::{EndpointView, RunView};
use serde_json::{Value, json};

/// Points of a spectrum for each further nine of the percentile: 90, 99, 99.9 …
const POINTS_PER_NINE: i32 = 8;

/// Nines up to which a spectrum goes: 99.999 %.
const NINES: i32 = 5;

/// The heat map of a run, and the spectra of all its requests and of one endpoint, named by method and name.
#[must_use]
pub fn latencies(view: &RunView, endpoint: Option<(&str, &str)>) -> Value {
    let is_it = |line: &&EndpointView| endpoint == Some((&*line.method, &*line.name));
    let line = view.endpoints.iter().chain(&view.groups).find(is_it);
    json!({
        "spectrum": spectrum(&view.total.latency),
        "endpoint_spectrum": line.map(|line| spectrum(&line.latency)),
        "heat": heat_map(&view.heat, view.run.started_unix_ms),
    })
}

/// Pairs of a quantile and its latency in microseconds, ever closer to the longest one: up to where a single request
/// decides, and then that one.
fn spectrum(latency: &Histogram) -> Value {
    let quantiles =
        (0..=POINTS_PER_NINE * NINES).map(|at| 1.0 - 10_f64.powf(-f64::from(at) / f64::from(POINTS_PER_NINE)));
    let decided_by_more_than_one = quantiles.take_while(|quantile| (1.0 - quantile) * latency.count() as f64 >= 1.0);
    let points = decided_by_more_than_one.filter_map(|quantile| Some((quantile, latency.quantile_us(quantile)?)));
    points.chain(latency.max_us().map(|longest_us| (1.0, longest_us))).map(|point| json!(point)).collect()
}

/// The columns with the counts of all bands from the lowest to the highest that the run has.
fn heat_map(map: &HeatMap, started_unix_ms: u64) -> Value {
    let bands = || map.columns().flat_map(|(_, bands)| bands).map(|(band, _)| *band);
    let (Some(lowest), Some(highest)) = (bands().min(), bands().max()) else { return Value::Null };
    let columns = map.columns().map(|(second, bands)| {
        let first = bands.first().map_or(lowest, |(band, _)| *band);
        let mut requests = vec![0; bands.last().map_or(0, |(last, _)| usize::from(last - first) + 1)];
        bands.iter().for_each(|(band, count)| requests[usize::from(band - first)] = *count);
        json!({"unix_ms": started_unix_ms + second * 1_000, "first_band": first - lowest, "requests": requests})
    });
    json!({
        "width_s": map.width_s(),
        "bounds_us": (lowest..=highest + 1).map(heat::lowest_of).collect::<Vec<_>>(),
        "columns": columns.collect::<Vec<_>>(),
    })
}

#[cfg(test)]
mod tests {
    use akrida_model::limits;

    use super::*;
    use crate::sample_view;

    #[test]
    fn a_spectrum_ends_with_the_longest_latency() {
        let view = sample_view::small();
        let latencies = latencies(&view, Some(("GET", "/")));
        let points = latencies["spectrum"].as_array().expect("points");
        assert_eq!(points.first(), Some(&json!([0.0, 420])));
        assert_eq!(points.last(), Some(&json!([1.0, 331_000])));
        assert!(points.len() < 10, "eight requests tell no 99th percentile");
        assert_eq!(
            latencies["endpoint_spectrum"].as_array().and_then(|points| points.last()),
            Some(&json!([1.0, 49_000]))
        );
        assert_eq!(super::latencies(&view, None)["endpoint_spectrum"], Value::Null);
    }

    #[test]
    fn a_heat_map_has_every_request_in_its_band() {
        let mut view = sample_view::empty();
        assert_eq!(latencies(&view, None)["heat"], Value::Null);
        let mut latency = Histogram::new(limits::LATENCY_DIGITS);
        [1_000, 1_010, 4_100].into_iter().for_each(|us| latency.record(us));
        view.heat.add(3, &latency);
        let heat = &latencies(&view, None)["heat"];
        let expected = json!([{
            "unix_ms": view.run.started_unix_ms + 3_000, "first_band": 0, "requests": [2, 0, 0, 0, 0, 0, 0, 0, 0, 1],
        }]);
        assert_eq!((&heat["columns"], &heat["width_s"]), (&expected, &json!(1)));
        assert_eq!((&heat["bounds_us"][0], &heat["bounds_us"][10]), (&json!(896), &json!(5_120)));
    }
}
