//! Notices that the key or cluster secret of a running master is replaced in its configuration, while the old one is known.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use akrida_config::ConfigFile;
use akrida_node::master::keys;
use akrida_node::role::MasterRole;

use crate::cli::{Environment, roles};

const POLL: Duration = Duration::from_secs(2);

/// Watches the file while `run` runs, and reads it once more afterwards.
pub(super) fn watch<T>(role: &MasterRole, run: impl FnOnce() -> T) -> T {
    let config = &role.config;
    // A pipe can be read only once.
    let file = role.config_file.as_ref().filter(|file| file.is_file());
    let (Some(file), Some(mut known)) = (file, config.encryption_key.clone().or(config.secret.clone())) else {
        return run();
    };
    thread::scope(|scope| {
        let (_running, ended) = mpsc::channel::<()>();
        scope.spawn(move || {
            loop {
                let is_last = ended.recv_timeout(POLL) != Err(RecvTimeoutError::Timeout);
                if let Ok(ConfigFile::Master(written)) = roles::read_file(file, "config", &Environment::of_process())
                    && let Some(next) =
                        written.trust.encryption_key.or(written.trust.secret).filter(|next| *next != known)
                {
                    match keys::prepare_rotation(config, &next) {
                        Ok(()) => {
                            tracing::info!("the configuration has a new key or secret, which applies after a restart")
                        }
                        Err(error) => tracing::error!(%error, "cannot keep the old key; set previous_encryption_key"),
                    }
                    known = next;
                }
                if is_last {
                    return;
                }
            }
        });
        run()
    })
}
