//! Instant queries of Prometheus' HTTP API.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use akrida_http::destination::Destination;
use akrida_model::limits::METRIC_VALUE_MAX;
use akrida_model::observe::{SERIES_MAX, ServerAccess};
use akrida_model::stats::metrics::Fixed;
use akrida_model::stats::observed::TEXT_CHARS_MAX;
use akrida_tls::client::TlsOptions;
use serde_json::Value;
use url::form_urlencoded::Serializer;

pub(super) const TIMEOUT: Duration = Duration::from_secs(5);
const BODY_BYTES_MAX: usize = 256 * 1024;

/// The value of each series, by its labels.
pub(super) type Vector = Vec<(Arc<str>, Fixed)>;

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Answer {
    pub(super) values: Vector,
    /// Why series may be missing.
    pub(super) warning: Option<String>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum QueryError {
    /// The query itself is wrong.
    Invalid(String),
    /// It has values that cannot be had or used, which may be just those of a peak.
    Refused(String),
    /// It may work later.
    Unavailable(String),
    Empty,
}

#[derive(Debug)]
pub(super) struct Server {
    destination: Destination,
    access: ServerAccess,
}

impl Server {
    pub(super) fn new(access: ServerAccess, tls: &TlsOptions) -> Result<Self, String> {
        let mut url = access.url.clone();
        url.set_path(&format!("{}/api/v1/query", access.url.path().trim_end_matches('/')));
        Ok(Self { destination: Destination::new(url, tls)?.with_body_limit(BODY_BYTES_MAX), access })
    }

    /// With `lookback`, the server takes no older sample for the present value of a series.
    pub(super) async fn query(&self, query: &str, lookback: Option<Duration>) -> Result<Answer, QueryError> {
        // Older servers ignore the limit and the lookback.
        let form = Serializer::new(String::new())
            .append_pair("query", query)
            .append_pair("limit", &(SERIES_MAX + 1).to_string())
            .extend_pairs(lookback.map(|span| ("lookback_delta", format!("{}ms", span.as_millis().max(1)))))
            .finish();
        let mut headers = vec![("content-type", "application/x-www-form-urlencoded")];
        headers.extend(self.access.headers.iter().map(|(name, value)| (name.as_str(), value.as_str())));
        let response = self.destination.post(&headers, form.into(), TIMEOUT).await.map_err(QueryError::Unavailable)?;
        if response.is_too_large && response.status.is_success() {
            Err(too_many_series())
        } else {
            parse(response.status.as_u16(), &response.body)
        }
    }
}

fn too_many_series() -> QueryError {
    QueryError::Invalid(format!("it has more than {SERIES_MAX} series; aggregate them, as with sum by (…)"))
}

fn parse(status: u16, body: &[u8]) -> Result<Answer, QueryError> {
    let answer: Value = serde_json::from_slice(body).unwrap_or_default();
    let result = &answer["data"]["result"];
    let series: Vec<_> = match (answer["data"]["resultType"].as_str(), result.as_array(), answer["error"].as_str()) {
        (_, _, Some(error)) if status == 400 => return Err(QueryError::Invalid(error.to_owned())),
        (_, _, Some(error)) if status == 422 => return Err(QueryError::Refused(error.to_owned())),
        _ if status != 200 => return Err(QueryError::Unavailable(format!("the server answered with status {status}"))),
        (Some("vector"), Some(all), _) if all.len() > SERIES_MAX => return Err(too_many_series()),
        (Some("vector"), Some(all), _) => {
            all.iter().map(|one| (format_labels(&one["metric"]), &one["value"])).collect()
        }
        (Some("scalar"), ..) => vec![("".into(), result)],
        (Some(other), ..) => {
            return Err(QueryError::Invalid(format!(
                "its result is a {other}; allowed: an instant vector or a scalar"
            )));
        }
        (None, ..) => {
            return Err(QueryError::Unavailable("the answer is not that of Prometheus' query API".to_owned()));
        }
    };
    let values = series.into_iter().filter(|(_, sample)| sample[1] != "NaN").map(|(labels, sample)| {
        let text = sample[1].as_str().unwrap_or_default();
        // Dropped, these would let a threshold pass.
        let max = Fixed::whole(METRIC_VALUE_MAX);
        let value = match text {
            "+Inf" => Ok(max),
            "-Inf" => Ok(Fixed(-max.0)),
            _ => text.parse(),
        };
        Ok((
            labels,
            value
                .and_then(Fixed::within_range)
                .map_err(|reason| QueryError::Refused(format!("its value {text:?} {reason}")))?,
        ))
    });
    let values: Vector = values.collect::<Result<_, _>>()?;
    // Those of PromQL are advice on the query, which has been answered in full.
    let mut warnings = answer["warnings"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let warning =
        warnings.find(|text| !text.starts_with("PromQL info")).map(|text| format!("the server warns: {text}"));
    match (values.is_empty(), warning) {
        (true, None) => Err(QueryError::Empty),
        (true, Some(warning)) => Err(QueryError::Refused(warning)),
        (false, warning) => Ok(Answer { values, warning }),
    }
}

/// As Prometheus shows a series. Each value is cut, so that a long one does not hide those after it.
fn format_labels(metric: &Value) -> Arc<str> {
    let mut labels: BTreeMap<_, _> = metric
        .as_object()
        .into_iter()
        .flatten()
        .filter_map(|(name, value)| Some((name.as_str(), value.as_str()?)))
        .collect();
    let name = labels.remove("__name__").unwrap_or_default();
    let pairs: Vec<_> = labels.iter().map(|(label, value)| format!("{label}={:?}", format!("{value:.80}"))).collect();
    let text = if pairs.is_empty() { name.to_owned() } else { format!("{name}{{{}}}", pairs.join(", ")) };
    format!("{text:.TEXT_CHARS_MAX$}").into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn infinity_is_the_largest_value_and_nan_is_none() {
        let scalar = |value| {
            parse(200, format!(r#"{{"data": {{"resultType": "scalar", "result": [1, "{value}"]}}}}"#).as_bytes())
        };
        assert_eq!(scalar("+Inf").map(|answer| answer.values), Ok(vec![("".into(), Fixed::whole(METRIC_VALUE_MAX))]));
        assert_eq!(scalar("NaN"), Err(QueryError::Empty));
    }

    #[test]
    fn a_warning_marks_an_answer_as_partial_unless_it_is_advice() {
        let warning = |text| {
            let body = format!(r#"{{"data": {{"resultType": "scalar", "result": [1, "1"]}}, "warnings": ["{text}"]}}"#);
            parse(200, body.as_bytes()).unwrap().warning
        };
        assert_eq!(warning("store down").as_deref(), Some("the server warns: store down"));
        assert_eq!(warning("PromQL info: metric might not be a counter"), None);
    }
}
