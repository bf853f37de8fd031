//! Makes a run a paired one, or refuses that.

use akrida_analysis::comparison::Rules;
use akrida_kind::Features;
use akrida_model::bundle::BundleSelection;
use akrida_model::settings::PAIRED;
use akrida_scenario::model::Scenario;
use akrida_scenario::select::select;
use akrida_state::baseline_spec::{BaselineMode, BaselineSpec};
use akrida_state::command::RunSpec;
use akrida_text::url_credentials::without_login;
use anyhow::{anyhow, ensure};

/// The same run, which also loads `against` if that is given, and is compared with it.
pub(crate) fn add_old_side(
    spec: RunSpec,
    scenario: &Scenario,
    features: &Features,
    against: Option<&str>,
) -> anyhow::Result<RunSpec> {
    let Some(against) = against else { return Ok(spec) };
    // A runtime takes any text for a host.
    if features.runtime.is_none() {
        let selection = BundleSelection { host: Some(against.to_owned()), ..BundleSelection::default() };
        select(scenario, &selection).map_err(|error| anyhow!("--against: {error}"))?;
    }
    ensure!(spec.host.is_some(), "--against needs one host for all user classes to compare with: give it with --host");
    ensure!(
        spec.search.is_none(),
        "--against conflicts with `load.search`: a search sets the load by one host's results; give a fixed load"
    );
    ensure!(
        spec.plan.loads().iter().all(|load| load.iterations.is_none()),
        "--against conflicts with `iterations`: the faster side would end first, and leave the machine to the other; \
         give the load a duration"
    );
    ensure!(
        spec.baseline.as_ref().is_none_or(|baseline| baseline.mode != BaselineMode::Required),
        "--against conflicts with --baseline: a run has one comparison; remove one"
    );
    let rules = spec.baseline.clone().map_or_else(|| Rules::new(None), |baseline| baseline.rules);
    Ok(RunSpec {
        against: Some(without_login(against).trim_end_matches('/').into()),
        baseline: Some(BaselineSpec { mode: BaselineMode::Required, rules, estimates: None }),
        settings: spec.settings.with(PAIRED, Some(true)),
        ..spec
    })
}
