//! Finds the master of this machine, whose files tell a command where the cluster is and let it in.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use akrida_config::{ConfigFile, MasterOverrides};
use akrida_enrollment::identity::Identity;
use akrida_setup::local::LocalAccess;
use akrida_setup::machine::Machine;
use akrida_state::enrollment::NodeRole;

use super::{Environment, node_file};

/// Names the configuration of this machine's master.
const VARIABLE: &str = "AKRIDA_MASTER_CONFIG";

/// The configuration that the variable names, or else that of the service if `init` or `join` has written it.
pub(super) fn find_file(environment: &Environment) -> Option<PathBuf> {
    let machine = Machine::new(None, &environment.host_name);
    let of_service = || machine.encryption_key_file().exists().then(|| machine.config_file(NodeRole::Master));
    environment.variable(VARIABLE).map(PathBuf::from).or_else(of_service)
}

/// `None` if there is no master here that has joined, and none is named. `file` is one that the command was given.
pub(super) fn find(file: Option<&Path>, environment: &Environment) -> Result<Option<LocalAccess>, String> {
    let Some(file) = file.map(Path::to_owned).or_else(|| find_file(environment)) else { return Ok(None) };
    let is_named = environment.variable(VARIABLE).is_some_and(|named| file == named);
    if std::fs::metadata(&file).is_ok_and(|metadata| !metadata.is_file()) {
        return Ok(None);
    }
    let is_denied = std::fs::File::open(&file).is_err_and(|error| error.kind() == ErrorKind::PermissionDenied);
    if is_denied && Machine::new(None, "").public_ca_file().exists() {
        return Err(format!("{} cannot be read; use sudo, or name the masters with --masters", file.display()));
    }
    let written = match node_file::read_file(&file, "", environment) {
        Ok(ConfigFile::Master(written)) => written,
        Ok(ConfigFile::Worker(_)) if is_named => {
            return Err(format!("{VARIABLE}: {} is that of a worker", file.display()));
        }
        Err(problems) if is_named => return Err(format!("{VARIABLE}: {}", problems[0])),
        _ => return Ok(None),
    };
    if !is_named && written.trust.tls.as_ref().and_then(|tls| Identity::find(&tls.certificate)).is_none() {
        return Ok(None);
    }
    let overrides = MasterOverrides { node: written.names().first().cloned(), ..MasterOverrides::default() };
    let config = environment.with_surroundings(|surroundings| written.resolve(overrides, surroundings));
    config.map(|config| Some(LocalAccess::from_config(&config))).map_err(|error| format!("{}: {error}", file.display()))
}
