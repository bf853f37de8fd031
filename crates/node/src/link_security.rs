//! Loads the secrets and certificates with which masters and workers prove who they are, to each other and to browsers.

use akrida_config::MasterConfig;
use akrida_config::credentials::TlsFiles;
use akrida_config::secret::Secret;
use akrida_transport::tls::{LinkTls, LinkTlsOptions};
use akrida_web::Https;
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

/// Mutual TLS, if it is configured.
pub(crate) fn tls(files: Option<&TlsFiles>) -> anyhow::Result<Option<LinkTls>> {
    let Some(TlsFiles { ca, certificate, key }) = files else { return Ok(None) };
    let options = LinkTlsOptions {
        ca_file: ca.clone(),
        certificate: Some(certificate.clone()),
        key: Some(key.clone()),
        mutual: true,
    };
    LinkTls::load(&options).context("cluster.tls").map(Some)
}

/// What the web port of a master speaks HTTPS with, if it does. Other masters are believed by the authority of the cluster,
/// too.
pub(crate) fn https(config: &MasterConfig) -> anyhow::Result<Option<Https>> {
    let Some(files) = &config.web.tls else { return Ok(None) };
    let authority = config.tls.as_ref().map(|tls| tls.ca.as_path());
    Https::load(files, authority).context("cannot enable HTTPS on the web port").map(Some)
}
