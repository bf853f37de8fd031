//! The options of comparisons.

use std::path::PathBuf;

use akrida_analysis::comparison::Rules;

use super::cluster_args::share;

/// How runs are compared.
#[derive(clap::Args, Clone, Debug, Default, PartialEq)]
pub struct RuleArgs {
    /// Tolerated regression of a statistic, such as 5% or 0.05 [default: 10%]
    #[arg(long, value_name = "SHARE", value_parser = share, allow_hyphen_values = true)]
    pub tolerance: Option<f64>,
    /// Custom trend or observed query whose higher values are better
    #[arg(long, value_name = "NAME")]
    pub higher_is_better: Vec<String>,
    /// Request, transaction or metric that the comparison does not judge
    #[arg(long, value_name = "NAME")]
    pub ignore: Vec<String>,
}

/// The options of `compare` and `runs compare`.
#[derive(clap::Args, Clone, Debug, Default, PartialEq)]
pub struct CompareArgs {
    /// How the runs are compared.
    #[command(flatten)]
    pub rules: RuleArgs,
    /// Exit with 3 if the comparison is inconclusive
    #[arg(long)]
    pub strict: bool,
    /// Print JSON
    #[arg(long)]
    pub json: bool,
    /// Write Markdown, for a comment or a job summary
    #[arg(long, value_name = "FILE")]
    pub markdown: Option<PathBuf>,
    /// Write a report page
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
    /// Write JUnit test cases
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
}

impl RuleArgs {
    pub(crate) fn to_rules(&self) -> Rules {
        Rules {
            higher_is_better: self.higher_is_better.clone(),
            ignored: self.ignore.clone(),
            ..Rules::new(self.tolerance)
        }
    }
}
