//! The `OTEL_*` variables, as the OpenTelemetry specification defines them.
//!
//! An invalid value is ignored with a warning, as it prescribes. One without which metrics would go to the wrong place,
//! or unauthenticated, is an error.

use std::path::PathBuf;
use std::time::Duration;

use akrida_config::secret::Secret;
use akrida_model::receiver::parse_url;
use akrida_text::excerpt::shown;
use akrida_tls::client::TlsOptions;
use awc::http::header::{HeaderName, HeaderValue};
use percent_encoding::percent_decode_str;
use url::Url;

const DEFAULT_ENDPOINT: &str = "http://localhost:4318";
const DEFAULT_INTERVAL: Duration = Duration::from_secs(60);
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(10);
const DEFAULT_READER_TIMEOUT: Duration = Duration::from_secs(30);

/// The longest duration that the specification requires; it stands for a timeout of 0, which is none.
const DURATION_MAX: Duration = Duration::from_millis(i32::MAX as u64);

/// Whether metrics are exported.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Otlp {
    /// It was not asked for.
    #[default]
    Off,
    /// This setting disables it.
    DisabledBy(&'static str),
    On(Box<OtlpConfig>),
}

/// How and where to export.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OtlpConfig {
    /// The URL for metrics, which may hold credentials.
    pub(super) endpoint: Secret,
    pub(super) headers: Vec<(String, Secret)>,
    pub(super) is_gzip: bool,
    pub(super) is_delta: bool,
    pub(super) interval: Duration,
    /// Of one export, retries included.
    pub(super) timeout: Duration,
    pub(super) tls: TlsOptions,
    /// Later attributes replace earlier ones.
    pub(super) resource: Vec<(String, String)>,
    /// Variables that are ignored.
    warnings: Vec<String>,
}

/// A variable that prevents the export.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InvalidVariable {
    pub name: String,
    /// What is wrong, without any secret.
    pub message: String,
}

/// A variable that is set: its name and value.
type Variable = (String, String);

struct Variables<'a> {
    lookup: &'a dyn Fn(&str) -> Option<String>,
    warnings: Vec<String>,
}

impl Otlp {
    /// Reads the variables.
    ///
    /// # Errors
    /// If the protocol is not supported, or the endpoint, headers or client certificate are invalid.
    pub fn from_variables(lookup: &dyn Fn(&str) -> Option<String>) -> Result<Self, InvalidVariable> {
        let mut variables = Variables { lookup, warnings: Vec::new() };
        if let Some(setting) = variables.disabling_setting() {
            return Ok(Self::DisabledBy(setting));
        }
        variables.check_protocol()?;
        let temporality = variables.get("OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE");
        let is_delta = variables
            .choice(temporality, &["cumulative", "delta", "lowmemory"])
            .is_some_and(|choice| choice != "cumulative");
        let aggregation = variables.get("OTEL_EXPORTER_OTLP_METRICS_DEFAULT_HISTOGRAM_AGGREGATION");
        variables.choice(aggregation, &["explicit_bucket_histogram"]);
        if variables.get("OTEL_CONFIG_FILE").is_some() {
            variables.warnings.push("OTEL_CONFIG_FILE is ignored: only variables are supported".to_owned());
        }
        let timeouts = [
            variables.duration(variables.of_exporter("TIMEOUT"), 0).unwrap_or(DEFAULT_TIMEOUT),
            variables.duration(variables.get("OTEL_METRIC_EXPORT_TIMEOUT"), 0).unwrap_or(DEFAULT_READER_TIMEOUT),
        ];
        Ok(Self::On(Box::new(OtlpConfig {
            endpoint: Secret::new(variables.endpoint()?),
            headers: variables.headers()?,
            is_delta,
            is_gzip: variables.choice(variables.of_exporter("COMPRESSION"), &["gzip", "none"]) == Some("gzip"),
            interval: variables.duration(variables.get("OTEL_METRIC_EXPORT_INTERVAL"), 1).unwrap_or(DEFAULT_INTERVAL),
            timeout: timeouts.into_iter().filter(|timeout| !timeout.is_zero()).min().unwrap_or(DURATION_MAX),
            tls: variables.tls()?,
            resource: variables.resource(),
            warnings: variables.warnings,
        })))
    }

    /// For masters: a new leader does not know what the previous one has exported, and would count it twice.
    #[must_use]
    pub fn without_deltas(mut self) -> Self {
        if let Self::On(config) = &mut self
            && std::mem::take(&mut config.is_delta)
        {
            config.warnings.push("masters export detached runs with cumulative temporality only".to_owned());
        }
        self
    }

    /// What of the variables has no effect, or disables the export.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        match self {
            Self::Off => Vec::new(),
            Self::DisabledBy(setting) => vec![format!("--otlp has no effect with {setting}")],
            Self::On(config) => config.warnings.clone(),
        }
    }
}

impl Variables<'_> {
    /// An empty variable is not set.
    fn get(&self, name: &str) -> Option<Variable> {
        let value = (self.lookup)(name)?.trim().to_owned();
        (!value.is_empty()).then(|| (name.to_owned(), value))
    }

    /// The exporter's option for metrics, or else for all signals.
    fn of_exporter(&self, option: &str) -> Option<Variable> {
        let of_metrics = self.get(&format!("OTEL_EXPORTER_OTLP_METRICS_{option}"));
        of_metrics.or_else(|| self.get(&format!("OTEL_EXPORTER_OTLP_{option}")))
    }

    fn ignore(&mut self, (name, value): &Variable, expected: &str) {
        self.warnings.push(format!("{name}={:?} is ignored: expected {expected}", shown(value)));
    }

    fn choice(&mut self, variable: Option<Variable>, supported: &[&'static str]) -> Option<&'static str> {
        let variable = variable?;
        let choice = supported.iter().copied().find(|choice| choice.eq_ignore_ascii_case(&variable.1));
        if choice.is_none() {
            self.ignore(&variable, &supported.join(" or "));
        }
        choice
    }

    fn duration(&mut self, variable: Option<Variable>, min_ms: u64) -> Option<Duration> {
        let variable = variable?;
        let milliseconds = variable.1.parse().ok().filter(|milliseconds| *milliseconds >= min_ms);
        if milliseconds.is_none() {
            self.ignore(&variable, &format!("a number of milliseconds, at least {min_ms}"));
        }
        milliseconds.map(|milliseconds| Duration::from_millis(milliseconds).min(DURATION_MAX))
    }

    fn disabling_setting(&mut self) -> Option<&'static str> {
        if self.choice(self.get("OTEL_SDK_DISABLED"), &["true", "false"]) == Some("true") {
            return Some("OTEL_SDK_DISABLED=true");
        }
        let exporters = self.get("OTEL_METRICS_EXPORTER")?;
        let has = |wanted| exporters.1.split(',').any(|exporter| exporter.trim().eq_ignore_ascii_case(wanted));
        match (has("otlp"), has("none")) {
            (true, _) => {}
            (false, true) => return Some("OTEL_METRICS_EXPORTER=none"),
            (false, false) => self.ignore(&exporters, "otlp or none"),
        }
        None
    }

    fn check_protocol(&mut self) -> Result<(), InvalidVariable> {
        let Some((name, value)) = self.of_exporter("PROTOCOL") else { return Ok(()) };
        if ["grpc", "http/json"].iter().any(|protocol| protocol.eq_ignore_ascii_case(&value)) {
            let message = format!(
                "{value} is not supported: set OTEL_EXPORTER_OTLP_METRICS_PROTOCOL=http/protobuf, and use the \
                 collector's HTTP port, usually 4318"
            );
            return Err(InvalidVariable { name, message });
        }
        self.choice(Some((name, value)), &["http/protobuf"]);
        Ok(())
    }

    fn endpoint(&self) -> Result<Url, InvalidVariable> {
        let (name, text) = self.of_exporter("ENDPOINT").unwrap_or_else(|| (String::new(), DEFAULT_ENDPOINT.to_owned()));
        let is_base = !name.contains("METRICS");
        let mut url = parse_url(&text).map_err(|message| InvalidVariable { name, message })?;
        if is_base {
            let path = format!("{}/v1/metrics", url.path().trim_end_matches('/'));
            url.set_path(&path);
        }
        Ok(url)
    }

    fn headers(&self) -> Result<Vec<(String, Secret)>, InvalidVariable> {
        let Some((name, text)) = self.of_exporter("HEADERS") else { return Ok(Vec::new()) };
        let is_valid =
            |key: &str, value: &str| HeaderName::try_from(key).is_ok() && HeaderValue::from_str(value).is_ok();
        let pairs = parse_pairs(&text, is_valid).map_err(|message| InvalidVariable { name, message })?;
        Ok(pairs.into_iter().map(|(key, value)| (key, Secret::new(value))).collect())
    }

    fn tls(&self) -> Result<TlsOptions, InvalidVariable> {
        let (certificate, key) = (self.of_exporter("CLIENT_CERTIFICATE"), self.of_exporter("CLIENT_KEY"));
        if let (Some((name, _)), None) | (None, Some((name, _))) = (&certificate, &key) {
            let message = "mutual TLS needs both CLIENT_CERTIFICATE and CLIENT_KEY".to_owned();
            return Err(InvalidVariable { name: name.clone(), message });
        }
        let path = |variable: Option<Variable>| variable.map(|(_, path)| PathBuf::from(path));
        Ok(TlsOptions {
            insecure: false,
            ca_file: path(self.of_exporter("CERTIFICATE")),
            client_certificate: path(certificate),
            client_key: path(key),
        })
    }

    fn resource(&mut self) -> Vec<(String, String)> {
        let mut attributes = Vec::new();
        if let Some((name, text)) = self.get("OTEL_RESOURCE_ATTRIBUTES") {
            match parse_pairs(&text, |key, _| !key.is_empty()) {
                Ok(pairs) => attributes = pairs,
                Err(message) => self.warnings.push(format!("{name} is ignored: {message}")),
            }
        }
        attributes.extend(self.get("OTEL_SERVICE_NAME").map(|(_, name)| ("service.name".to_owned(), name)));
        attributes
    }
}

/// Parses `key=value,key=value`, percent-encoded. The error names the position of an entry, never its text.
fn parse_pairs(text: &str, is_valid: impl Fn(&str, &str) -> bool) -> Result<Vec<(String, String)>, String> {
    let decode = |text: &str| Some(percent_decode_str(text.trim()).decode_utf8().ok()?.into_owned());
    let parse = |entry: &str| {
        let (key, value) = entry.split_once('=')?;
        decode(key).zip(decode(value)).filter(|(key, value)| is_valid(key, value))
    };
    let invalid =
        |number| format!("entry {number} is invalid: expected key=value,key=value with percent-encoded values");
    let entries = (1_usize..).zip(text.split(',')).filter(|(_, entry)| !entry.trim().is_empty());
    entries.map(|(number, entry)| parse(entry).ok_or_else(|| invalid(number))).collect()
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// Names are without `OTEL_`, and `X_` stands for `EXPORTER_OTLP_`.
    fn read(variables: &[(&str, &str)]) -> Result<Otlp, InvalidVariable> {
        let full = |name: &str| format!("OTEL_{}", name.replace("X_", "EXPORTER_OTLP_"));
        Otlp::from_variables(&|wanted| {
            variables.iter().find(|(name, _)| full(name) == wanted).map(|(_, value)| (*value).to_owned())
        })
    }

    pub(in crate::otlp) fn config(variables: &[(&str, &str)]) -> OtlpConfig {
        let Ok(Otlp::On(config)) = read(variables) else { panic!("no export with {variables:?}") };
        *config
    }

    #[test]
    fn only_the_endpoint_of_all_signals_gets_a_path() {
        let endpoint = |variables: &[(&str, &str)]| config(variables).endpoint.expose().to_owned();
        assert_eq!(endpoint(&[("X_ENDPOINT", "")]), "http://localhost:4318/v1/metrics");
        assert_eq!(endpoint(&[("X_ENDPOINT", "https://c.test/otlp/\n")]), "https://c.test/otlp/v1/metrics");
        assert_eq!(
            endpoint(&[("X_ENDPOINT", "http://a.test"), ("X_METRICS_ENDPOINT", "http://b.test")]),
            "http://b.test/"
        );
    }

    #[test]
    fn values_are_decoded_and_the_more_specific_variable_wins() {
        let config = config(&[
            ("X_HEADERS", "a=1"),
            ("X_METRICS_HEADERS", "Authorization = Basic%20aGlkZGVu==, b=x%2Cy+z,"),
            ("X_COMPRESSION", "GZIP"),
            ("X_TIMEOUT", "0"),
            ("METRIC_EXPORT_INTERVAL", "5000"),
            ("RESOURCE_ATTRIBUTES", "service.name=a,team=caf%C3%A9"),
            ("SERVICE_NAME", "b"),
        ]);
        let headers: Vec<_> = config.headers.iter().map(|(key, value)| (key.as_str(), value.expose())).collect();
        assert_eq!(headers, [("Authorization", "Basic aGlkZGVu=="), ("b", "x,y+z")]);
        assert_eq!((config.is_gzip, config.timeout.as_secs(), config.interval.as_secs()), (true, 30, 5));
        let resource: Vec<_> = config.resource.iter().map(|(key, value)| format!("{key}={value}")).collect();
        assert_eq!(resource, ["service.name=a", "team=café", "service.name=b"]);
        assert!(config.warnings.is_empty() && !format!("{config:?}").contains("aGlkZGVu"), "{config:?}");
    }

    #[test]
    fn an_invalid_or_unsupported_value_gets_one_warning_and_the_default() {
        for variable in [
            ("SDK_DISABLED", "1"),
            ("METRICS_EXPORTER", "console"),
            ("X_PROTOCOL", "http"),
            ("X_COMPRESSION", "zstd"),
            ("X_TIMEOUT", "10s"),
            ("METRIC_EXPORT_INTERVAL", "0"),
            ("RESOURCE_ATTRIBUTES", "a=1,b"),
            ("X_METRICS_TEMPORALITY_PREFERENCE", "deltas"),
        ] {
            let mut found = config(&[variable]);
            assert_eq!(std::mem::take(&mut found.warnings).len(), 1, "{variable:?}");
            assert_eq!(found, config(&[]));
        }
    }

    #[test]
    fn errors_name_the_variable_and_no_secret() {
        for (name, value) in [
            ("X_PROTOCOL", "grpc"),
            ("X_ENDPOINT", "hidden:4318"),
            ("X_HEADERS", "Authorization: hidden"),
            ("X_HEADERS", "a=hidden%0D%0Ab: c"),
            ("X_CLIENT_KEY", "hidden.pem"),
        ] {
            let error = read(&[(name, value)]).unwrap_err();
            assert!(error.name.ends_with(&name[2..]) && !error.message.contains("hidden"), "{error:?}");
        }
    }

    #[test]
    fn a_disabled_export_reads_no_other_variable() {
        assert_eq!(
            read(&[("SDK_DISABLED", "True"), ("X_PROTOCOL", "grpc")]),
            Ok(Otlp::DisabledBy("OTEL_SDK_DISABLED=true"))
        );
        assert_eq!(read(&[("METRICS_EXPORTER", "none")]), Ok(Otlp::DisabledBy("OTEL_METRICS_EXPORTER=none")));
    }
}
