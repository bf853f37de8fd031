//! The options of `akrida cluster access`.

use std::path::PathBuf;

/// What operators can ask about single sign-on.
#[derive(clap::Subcommand, Clone, Debug, PartialEq, Eq)]
pub enum AccessCommand {
    /// List the people of the identity provider, with their role and its source
    People {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Take a person's access away, and pause their schedules
    Suspend {
        /// The person, such as sso:ann@company.example
        #[arg(value_name = "NAME")]
        name: String,
    },
    /// Give a person's access back; their schedules stay paused
    Resume {
        /// The person, such as sso:ann@company.example
        #[arg(value_name = "NAME")]
        name: String,
    },
    /// Try the settings against the provider and the issuers; exit with 1 if something fails
    Check {
        /// A file with a pipeline's token or a person's ID token, or - for standard input; shows which entry or role it fits
        #[arg(value_name = "FILE")]
        file: Option<PathBuf>,
    },
}
