//! What masters know of a script, without k6.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use akrida_model::bundle::Bundle;
use akrida_model::hooks::{HookPlan, TIMEOUT_DEFAULT};
use akrida_model::limits::{SCRIPT_SERIES_MAX, SPAWN_RATE_MAX_PER_S};
use akrida_model::plan::rate::SpawnRate;
use akrida_model::script_rules::K6;
use akrida_notice::Notices;
use akrida_scenario::model::{Load, LoadModel, Scenario, TaskOrder, UserStage, WaitTime};
use akrida_scenario::native::{self, NativeClass, NativeTask, Settings};
use akrida_text::duration::{self, Syntax};
use akrida_users::session::functions;
use anyhow::{Context, anyhow, ensure};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::archive::may_export;

/// The text of a bundle.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Outline {
    pub(crate) vus_max: u64,
    /// With graceful stops, and the time limits of iterations.
    pub(crate) duration_max: Duration,
    /// What `-u` and `-t` were when it was packed.
    pub(crate) flags: (u64, Option<Duration>),
    pub(crate) hooks: HookPlan,
    pub(crate) thresholds: Vec<ScriptThreshold>,
    /// The metrics whose thresholds are empty or turned off, which still puts them into the summary. With their tags.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) unjudged: Vec<String>,
    /// The counters that have a threshold on their `rate`.
    pub(crate) counters: BTreeSet<String>,
    /// Whether its options hold a credential.
    pub(crate) has_secrets: bool,
    /// What was found when it was packed, which holds for every run of it.
    #[serde(skip_serializing_if = "Notices::is_empty")]
    pub(crate) notices: Notices,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ScriptThreshold {
    /// With its tags.
    pub(crate) metric: String,
    pub(crate) expression: String,
    abort_after: Option<Duration>,
}

/// The name of a metric without its tags.
pub(crate) fn strip_tags(metric: &str) -> &str {
    metric.split_once('{').map_or(metric, |(name, _)| name)
}

impl Outline {
    /// From the output of `k6 inspect --execution-requirements`, and the main module.
    pub(crate) fn from_options(options: &Value, main: &[u8]) -> anyhow::Result<Self> {
        for (name, scenario) in options["scenarios"].as_object().into_iter().flatten() {
            ensure!(
                scenario["executor"] != "externally-controlled",
                "scenario {name}: the executor externally-controlled cannot be divided among workers"
            );
        }
        ensure!(
            options["executionSegment"].is_null(),
            "remove the option executionSegment: Akrida assigns the segments"
        );
        let (mut thresholds, mut unjudged) = (Vec::new(), Vec::new());
        for (metric, list) in options["thresholds"].as_object().into_iter().flatten() {
            unjudged.extend(list.as_array().is_none_or(Vec::is_empty).then(|| trim_tags(metric)));
            for entry in list.as_array().into_iter().flatten() {
                let expression =
                    entry.as_str().or(entry["threshold"].as_str()).context("a threshold has no expression")?;
                let delay = parse_duration(&entry["delayAbortEval"])?.unwrap_or_default();
                thresholds.push(ScriptThreshold {
                    metric: trim_tags(metric),
                    expression: expression.to_owned(),
                    abort_after: (entry["abortOnFail"] == true).then_some(delay),
                });
            }
        }
        let timeout_ms = |hook: &str, off: &str| {
            let timeout = parse_duration(&options[format!("{hook}Timeout")])?.unwrap_or(TIMEOUT_DEFAULT);
            anyhow::Ok((options[off] != true && may_export(main, hook)).then_some(timeout.as_millis() as u64))
        };
        Ok(Self {
            vus_max: options["maxVUs"].as_u64().context("k6 reports no maxVUs")?,
            duration_max: parse_duration(&options["totalDuration"])?.context("k6 reports no totalDuration")?,
            hooks: HookPlan {
                setup_timeout_ms: timeout_ms("setup", "noSetup")?,
                refresh_every_ms: None,
                teardown_timeout_ms: timeout_ms("teardown", "noTeardown")?,
            },
            thresholds,
            unjudged,
            ..Self::default()
        })
    }

    /// Those of `unjudged` for which the judged submetrics leave room, and the others.
    pub(crate) fn split_unjudged(&self) -> (&[String], &[String]) {
        let judged = BTreeSet::from_iter(self.thresholds.iter().map(|one| &one.metric));
        // k6's summary always has one more.
        self.unjudged.split_at(SCRIPT_SERIES_MAX.saturating_sub(judged.len() + 1).min(self.unjudged.len()))
    }

    pub(crate) fn from_bundle(bundle: &Bundle) -> anyhow::Result<Self> {
        serde_json::from_str(&bundle.text).with_context(|| format!("{}: invalid description", bundle.name))
    }

    pub(crate) fn to_scenario(&self, name: &str) -> anyhow::Result<Arc<Scenario>> {
        let parse = |one: &ScriptThreshold| {
            crate::threshold::parse(
                &one.metric,
                &one.expression,
                self.counters.contains(strip_tags(&one.metric)),
                one.abort_after,
            )
        };
        let thresholds = self
            .thresholds
            .iter()
            .map(parse)
            .collect::<Result<_, _>>()
            .map_err(|reason| anyhow!("{name}: {reason}"))?;
        let spawn_rate = SpawnRate::per_second(SPAWN_RATE_MAX_PER_S).context("the highest spawn rate is valid")?;
        let peak = UserStage { users: self.vus_max.max(1), spawn_rate, length: None };
        let load = Load { model: LoadModel::Users(vec![peak]), script: Some(&K6), ..Load::default() };
        let class = NativeClass {
            name: "VU".to_owned(),
            weight: 1.0,
            fixed_count: 0,
            host: None,
            wait_time: WaitTime::Constant(Duration::ZERO),
            order: TaskOrder::Random,
            tags: Vec::new(),
            tasks: vec![NativeTask { name: "iteration".to_owned(), weight: 1, tags: Vec::new() }],
        };
        let mut scenario =
            native::scenario(name, Settings { load, thresholds, ..Settings::default() }, &[class], functions::register)
                .map_err(|problems| anyhow!(problems.join("\n")))?;
        (scenario.hooks.plan, scenario.secrets.has_literal) = (self.hooks, self.has_secrets);
        Ok(scenario.into())
    }
}

fn parse_duration(value: &Value) -> anyhow::Result<Option<Duration>> {
    let parse = |text: &str| {
        duration::parse(&text.replace('µ', "u"), Syntax::Standard).map_err(|_| anyhow!("invalid duration {text:?}"))
    };
    value.as_str().map(parse).transpose()
}

/// The name under which k6 reports a metric with tags.
pub(crate) fn trim_tags(metric: &str) -> String {
    let parts = metric.strip_suffix('}').and_then(|rest| rest.split_once('{'));
    parts.map_or_else(|| metric.to_owned(), |(name, tags)| format!("{name}{{{}}}", tags.trim()))
}
