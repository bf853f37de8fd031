//! Loads the secrets with which masters and workers prove who they are.

use akrida_config::MasterConfig;
use akrida_config::secret::Secret;
use akrida_wire::handshake::secret::{Secret as LinkSecret, Secrets};
use anyhow::Context;

/// The secret of the cluster, if there is one.
pub(crate) fn secret(secret: Option<&Secret>) -> anyhow::Result<Option<LinkSecret>> {
    let secret = secret.map(|secret| LinkSecret::new(secret.expose())).transpose();
    secret.context("cluster.secret")
}

/// The secrets that a master asks for: that of the cluster, and that of workers if it is another one.
pub(crate) fn secrets(config: &MasterConfig) -> anyhow::Result<Secrets> {
    let [cluster, worker] = [&config.secret, &config.worker_secret].map(|configured| secret(configured.as_ref()));
    Secrets::new(cluster?, worker?).context("cluster.secret")
}
