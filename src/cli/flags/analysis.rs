//! The flags that compare a run with its baseline, and observe its target.

use std::path::PathBuf;

use akrida_api::RunParams;
use akrida_model::observe::ServerAccess;

use crate::cli::compare_args::RuleArgs;
use crate::summaries;

/// Baselines and queries.
#[derive(clap::Args, Clone, Debug)]
#[command(next_help_heading = "Analysis")]
pub struct AnalysisFlags {
    /// Fail on a regression against this summary, or a directory of them; on a cluster also pinned or none
    #[arg(long, value_name = "PATH")]
    pub baseline: Vec<PathBuf>,
    /// Load this old build at the same time as --host, and fail on a regression against it
    #[arg(long, value_name = "URL", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    pub against: Option<String>,
    /// How it is compared.
    #[command(flatten)]
    pub rules: RuleArgs,
    /// Prometheus server that observes the target
    #[arg(long, value_name = "URL")]
    pub observe_url: Option<String>,
    /// PromQL query to store with the run, as a metric of that name
    #[arg(long, value_name = "NAME=QUERY")]
    pub observe: Vec<String>,
}

impl AnalysisFlags {
    /// Not by clap, whose error would repeat a password.
    pub(crate) fn parse_server(&self) -> Result<Option<ServerAccess>, String> {
        self.observe_url.as_deref().map(ServerAccess::parse).transpose()
    }

    /// The word that stands in the place of paths.
    fn keyword(&self) -> Option<&'static str> {
        [RunParams::PINNED, RunParams::NO_BASELINE]
            .into_iter()
            .find(|word| self.baseline.len() == 1 && self.baseline[0].as_os_str() == *word)
    }

    /// Reads the statistics from the files that `--baseline` names.
    pub(crate) fn read_baseline(&self) -> Result<Option<String>, String> {
        let read = || summaries::read_baseline(&self.baseline, None).map(|estimates| estimates.to_json());
        (!self.baseline.is_empty() && self.keyword().is_none())
            .then(read)
            .transpose()
            .map_err(|error| format!("{error:#}"))
    }

    pub(crate) fn add_to(&self, params: RunParams) -> RunParams {
        let RuleArgs { tolerance, higher_is_better, ignore } = self.rules.clone();
        RunParams {
            baseline: self.keyword().map(str::to_owned),
            tolerance,
            higher_is_better,
            ignore,
            observe: self.observe.clone(),
            ..params
        }
    }
}
