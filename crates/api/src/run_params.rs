//! The parameters of a run, whether they come from flags, the HTTP API or a form.

use std::time::Duration;

use akrida_analysis::comparison::Rules;
use akrida_analysis::estimates::Estimates;
use akrida_criteria::threshold::Threshold;
use akrida_criteria::threshold::parse::{Options, parse};
use akrida_model::observe::{ObserveSpec, ServerAccess};
use akrida_model::samples::{CaptureSettings, PPM, check_trace_url};
use akrida_model::settings::{self, RunSettings};
use akrida_notice::limits::SELECTORS_MAX;
use akrida_notice::selector::Selector;
use akrida_state::baseline_spec::{BaselineMode, BaselineSpec};
use akrida_state::gate::Gate;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// How a scenario is run.
///
/// Each field is also a key of `POST /api/v1/runs`, and its comment is that key's description in the OpenAPI document.
/// Values are validated when the specification of the run is built.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct RunParams {
    // A `serde(default)` on the struct would add `default` keys to the released schema.
    /// The peak number of users.
    #[serde(default = "default_users")]
    pub users: u64,
    /// Users started per second.
    #[serde(default = "default_spawn_rate_per_s")]
    pub spawn_rate_per_s: f64,
    /// How long the run lasts, from its start; until it is stopped if `None`.
    #[serde(default, rename = "run_time_ms", with = "optional_millis")]
    #[schema(value_type = Option<u64>)]
    pub run_time: Option<Duration>,
    /// How long running tasks may take to end when the run stops.
    #[serde(default, rename = "stop_timeout_ms", with = "millis")]
    #[schema(value_type = u64)]
    pub stop_timeout: Duration,
    /// Whether the statistics are reset once all users are spawned.
    #[serde(default)]
    pub reset_stats: bool,
    /// The label of the run.
    #[serde(default)]
    pub profile: Option<String>,
    /// Pass/fail criteria in addition to the scenario's thresholds: texts such as `p95 < 300ms`.
    #[serde(default)]
    pub thresholds: Vec<String>,
    /// Tasks started per second, whatever the target does: the open model. It replaces the rate of the scenario.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub arrival_rate_per_s: Option<f64>,
    /// With an arrival rate: the most users that serve arrivals. Without it that is `users` if more than 1, or else the
    /// scenario's `max_users`, or 1000.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_users: Option<u64>,
    /// How many request names the statistics keep apart, from 1 to 5000; 1000 without it. Further ones count as `(other)`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_names: Option<u32>,
    /// Whether no samples of failed and slow requests are kept.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub no_samples: bool,
    /// Whether each request carries a W3C `traceparent` header.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub trace_context: bool,
    /// With `trace_context`: the share of traces that are marked as sampled, from 0 to 1; all if `None`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trace_sampled: Option<f64>,
    /// Where samples link to: an `http` or `https` URL in which `{trace_id}` stands for the trace id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trace_url: Option<String>,
    /// The exit code of a failed run, up to 255; 1 without it. With 0 the run passes, with warnings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 255)]
    pub exit_code_on_error: Option<u8>,
    /// Whether an INVALID run fails, with exit code 3.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub fail_on_invalid: bool,
    /// Whether gaps in its checks fail the run. It implies `fail_on_invalid`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub strict: bool,
    /// Gaps that do not fail a strict run, in addition to the scenario's: texts such as `name_never_succeeded=/login`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub accept_gaps: Vec<String>,
    /// Notices that fail the run, in addition to the scenario's: texts such as `worker_lost` or `option_ignored=--dns`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fail_on: Vec<String>,
    /// Whether anyone may stop the run before its time without failing it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_be_stopped: bool,
    /// The seed of the users' random values; a new one without it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seed: Option<u64>,
    /// `pinned` if a regression against the pinned baseline fails the run, or `none` for no comparison.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub baseline: Option<String>,
    /// Without `baseline`: the `estimates` of a summary to compare with, as a text of JSON.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub baseline_estimates: Option<String>,
    /// The tolerated regression, as a fraction; 0.1 by default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tolerance: Option<f64>,
    /// Metrics whose higher values are better.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub higher_is_better: Vec<String>,
    /// Names that the comparison does not judge.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ignore: Vec<String>,
    /// The base URL of a Prometheus server, without a login.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observe_url: Option<String>,
    /// Queries for that server, each as `NAME=QUERY`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub observe: Vec<String>,
}

impl Default for RunParams {
    /// One user, until the run is stopped.
    fn default() -> Self {
        Self {
            users: default_users(),
            spawn_rate_per_s: default_spawn_rate_per_s(),
            run_time: None,
            stop_timeout: Duration::ZERO,
            reset_stats: false,
            profile: None,
            thresholds: Vec::new(),
            arrival_rate_per_s: None,
            max_users: None,
            max_names: None,
            no_samples: false,
            trace_context: false,
            trace_sampled: None,
            trace_url: None,
            exit_code_on_error: None,
            fail_on_invalid: false,
            strict: false,
            accept_gaps: Vec::new(),
            fail_on: Vec::new(),
            may_be_stopped: false,
            seed: None,
            baseline: None,
            baseline_estimates: None,
            tolerance: None,
            higher_is_better: Vec::new(),
            ignore: Vec::new(),
            observe_url: None,
            observe: Vec::new(),
        }
    }
}

impl RunParams {
    /// The `baseline` that is pinned for the scenario.
    pub const PINNED: &str = "pinned";

    /// The `baseline` of a run that is not compared.
    pub const NO_BASELINE: &str = "none";

    /// How the run is judged, without what its scenario adds. Invalid codes are left out: the `parse_` methods reject them.
    #[must_use]
    pub fn to_gate(&self) -> Gate {
        Gate {
            exit_code_on_error: self.exit_code_on_error.unwrap_or(1),
            fail_on_invalid: self.fail_on_invalid,
            is_strict: self.strict,
            may_be_stopped: self.may_be_stopped,
            accept_gaps: self.parse_accepted_gaps().unwrap_or_default(),
            fail_on: self.parse_fail_on().unwrap_or_default(),
            ..Gate::default()
        }
    }

    /// What only workers act on.
    #[must_use]
    pub fn to_settings(&self) -> RunSettings {
        RunSettings::default().with(settings::SEED, self.seed)
    }

    /// Adds the gate and the seed of the process that will exit with the run's verdict.
    pub fn inherit(&mut self, process: &Self) {
        self.exit_code_on_error = self.exit_code_on_error.or(process.exit_code_on_error);
        self.fail_on_invalid |= process.fail_on_invalid;
        self.strict |= process.strict;
        self.may_be_stopped |= process.may_be_stopped;
        self.seed = self.seed.or(process.seed);
        self.baseline = self.baseline.take().or_else(|| process.baseline.clone());
        self.baseline_estimates = self.baseline_estimates.take().or_else(|| process.baseline_estimates.clone());
        self.tolerance = self.tolerance.or(process.tolerance);
        self.observe_url = self.observe_url.take().or_else(|| process.observe_url.clone());
        for (own, inherited) in [
            (&mut self.higher_is_better, &process.higher_is_better),
            (&mut self.ignore, &process.ignore),
            (&mut self.observe, &process.observe),
            (&mut self.accept_gaps, &process.accept_gaps),
            (&mut self.fail_on, &process.fail_on),
        ] {
            if own.is_empty() {
                own.clone_from(inherited);
            }
        }
    }

    /// How the run is compared with a baseline; `None` if no parameter specifies it.
    ///
    /// # Errors
    /// The key that is wrong.
    pub fn parse_baseline(&self) -> Result<Option<BaselineSpec>, String> {
        if self.tolerance.is_some_and(|tolerance| !(0.0..=1.0).contains(&tolerance)) {
            return Err("tolerance: expected a fraction from 0 to 1".to_owned());
        }
        let rules = Rules {
            higher_is_better: self.higher_is_better.clone(),
            ignored: self.ignore.clone(),
            ..Rules::new(self.tolerance)
        };
        let (mode, estimates) = match (self.baseline.as_deref(), self.baseline_estimates.as_deref()) {
            (Some(Self::PINNED), _) => (BaselineMode::Required, None),
            (Some(Self::NO_BASELINE), _) => (BaselineMode::Off, None),
            (Some(_), _) => return Err("baseline: expected pinned or none".to_owned()),
            (None, Some(text)) => (BaselineMode::Required, Estimates::from_json(text).map(|_| Some(text.into()))?),
            (None, None) if rules == Rules::new(None) => return Ok(None),
            (None, None) => (BaselineMode::Advisory, None),
        };
        Ok(Some(BaselineSpec { mode, rules, estimates }))
    }

    /// The queries of a scenario together with these.
    ///
    /// # Errors
    /// What is wrong or missing.
    pub fn parse_observe(&self, mut spec: ObserveSpec) -> Result<Option<ObserveSpec>, String> {
        if let Some(url) = &self.observe_url {
            if url.contains('@') {
                return Err("observe_url: give a login to the workers, with --observe-url".to_owned());
            }
            spec.url = ServerAccess::parse(url).map_err(|reason| format!("observe_url: {reason}"))?.public_url();
        }
        for text in &self.observe {
            let (name, query) = text.split_once('=').ok_or("--observe: expected NAME=QUERY")?;
            spec.add(name.trim(), query).map_err(|reason| format!("--observe: {reason}; expected NAME=QUERY"))?;
        }
        match (spec.queries.is_empty(), spec.url.is_empty()) {
            (true, _) => Ok(None),
            (false, true) => Err("observed queries need a server: --observe-url, or `observe.prometheus`".to_owned()),
            (false, false) => Ok(Some(ObserveSpec { every_s: spec.every_s.max(1), ..spec })),
        }
    }

    /// The settings of samples and traces.
    ///
    /// # Errors
    /// The first invalid one, with the reason.
    pub fn parse_capture(&self) -> Result<CaptureSettings, String> {
        let share = self.trace_sampled.unwrap_or(1.0);
        if !(0.0..=1.0).contains(&share) {
            return Err(format!("trace_sampled: expected a share from 0 to 1, not {share}"));
        }
        if self.trace_sampled.is_some() && !self.trace_context {
            return Err("trace_sampled: needs trace_context".to_owned());
        }
        self.trace_url.as_deref().map_or(Ok(()), check_trace_url).map_err(|reason| format!("trace_url: {reason}"))?;
        Ok(CaptureSettings {
            no_samples: self.no_samples,
            trace_sampled_ppm: self.trace_context.then(|| (share * f64::from(PPM)).round() as u32),
            trace_url: self.trace_url.as_deref().map(Into::into),
        })
    }

    /// Parses the accepted gaps.
    ///
    /// # Errors
    /// The first invalid one, with the reason.
    pub fn parse_accepted_gaps(&self) -> Result<Vec<Selector>, String> {
        parse_selectors("accept_gaps", &self.accept_gaps, Selector::parse_gap)
    }

    /// Adds those of these codes that it lacks.
    pub fn add_to_gate(&mut self, accept_gaps: &[String], fail_on: &[String]) {
        for (own, more) in [(&mut self.accept_gaps, accept_gaps), (&mut self.fail_on, fail_on)] {
            let new = Vec::from_iter(more.iter().take(SELECTORS_MAX + 1).filter(|code| !own.contains(code)).cloned());
            own.extend(new);
        }
    }

    /// Parses `fail_on`.
    ///
    /// # Errors
    /// The first invalid one, with the reason.
    pub fn parse_fail_on(&self) -> Result<Vec<Selector>, String> {
        parse_selectors("fail_on", &self.fail_on, Selector::parse)
    }

    /// Parses the thresholds.
    ///
    /// # Errors
    /// The first invalid one, with the reason.
    pub fn parse_thresholds(&self) -> Result<Vec<Threshold>, String> {
        let parse_one =
            |text| parse(text, Options::default()).map_err(|error| format!("thresholds: {text:?}: {error}"));
        self.thresholds.iter().map(String::as_str).map(parse_one).collect()
    }
}

fn default_users() -> u64 {
    1
}

fn default_spawn_rate_per_s() -> f64 {
    1.0
}

/// A duration as whole milliseconds.
mod millis {
    use std::time::Duration;

    use serde::{Deserialize, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(duration: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_u64(duration.as_millis() as u64)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Duration, D::Error> {
        u64::deserialize(deserializer).map(Duration::from_millis)
    }
}

/// A duration as whole milliseconds, or null.
mod optional_millis {
    use std::time::Duration;

    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub(super) fn serialize<S: Serializer>(duration: &Option<Duration>, serializer: S) -> Result<S::Ok, S::Error> {
        duration.map(|duration| duration.as_millis() as u64).serialize(serializer)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Duration>, D::Error> {
        Ok(Option::<u64>::deserialize(deserializer)?.map(Duration::from_millis))
    }
}

fn parse_selectors(
    key: &str,
    texts: &[String],
    parse: fn(&str) -> Result<Selector, String>,
) -> Result<Vec<Selector>, String> {
    if texts.len() > SELECTORS_MAX {
        return Err(format!("{key}: a run takes at most {SELECTORS_MAX} codes"));
    }
    texts.iter().map(|text| parse(text).map_err(|reason| format!("{key}: {reason}"))).collect()
}
