//! `akrida cluster restore`: finds the configuration of the master that is to be restored.

use akrida_config::{ConfigFile, MasterConfig, MasterOverrides};
use anyhow::{Context, anyhow, bail};

use crate::cli::{Environment, RestoreArgs, roles};

pub(super) fn restore(arguments: &RestoreArgs) -> anyhow::Result<()> {
    akrida_node::master::restore::restore(&arguments.file, &configuration(arguments)?)
}

fn configuration(arguments: &RestoreArgs) -> anyhow::Result<MasterConfig> {
    let RestoreArgs { config: file, node, data_dir, .. } = arguments;
    let environment = Environment::of_process();
    let written = roles::read_file(file, "config", &environment)
        .map_err(|problems| anyhow!(problems.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")))?;
    let ConfigFile::Master(written) = written else { bail!("{} is not a master configuration", file.display()) };
    let overrides = MasterOverrides { node: node.clone(), data_dir: data_dir.clone(), ..MasterOverrides::default() };
    let resolved = environment.with_surroundings(|surroundings| written.resolve(overrides, surroundings));
    resolved.with_context(|| file.display().to_string())
}
