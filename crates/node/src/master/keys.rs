//! The encryption keys of a master.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;

use akrida_config::master::MasterConfig;
use akrida_config::secret::Secret;
use akrida_encryption::Keyring;

/// In the data directory. Each line has earlier keys, encrypted with the key that replaced them.
const PREVIOUS_KEYS: &str = "PREVIOUS_KEYS";

/// The warning that a run and `akrida doctor` give when there is no key.
pub const STORED_PLAINLY: &str = "secrets are stored in plain text in the masters' data directories and backups";

/// The advice for that.
pub const SET_KEY: &str = "set master.cluster.encryption_key or master.cluster.secret";

/// The keys of a configuration, and those that they have replaced.
#[must_use]
pub fn load(config: &MasterConfig) -> Keyring {
    let mut configured = config.encryption_key.iter().chain(&config.secret).map(Secret::expose);
    let mut keys =
        Keyring::derive(configured.next(), configured.chain(config.previous_encryption_key.iter().map(Secret::expose)));
    fs::read_to_string(config.data_dir.join(PREVIOUS_KEYS))
        .unwrap_or_default()
        .lines()
        .for_each(|line| keys.import(line));
    keys
}

/// Keeps stored secrets readable for a master that restarts with the key or cluster secret `next`.
///
/// # Errors
/// If the data directory cannot be written.
pub fn prepare_rotation(config: &MasterConfig, next: &Secret) -> io::Result<()> {
    let exported = load(config).export_for(&Keyring::derive(Some(next.expose()), [])).unwrap_or_default();
    let mut file = File::options().create(true).append(true).mode(0o600).open(config.data_dir.join(PREVIOUS_KEYS))?;
    // The line break comes first, in case a crash has cut the last line.
    write!(file, "\n{exported}")?;
    file.sync_all()
}
