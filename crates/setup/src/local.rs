//! Commands on a master's machine need neither an address nor a login: its files have both.

use std::path::PathBuf;

use akrida_api::MasterUrl;
use akrida_api::enrollment::MasterLocation;
use akrida_api::masters::{Authorization, Trust};
use akrida_config::MasterConfig;
use akrida_encryption::Keyring;
use akrida_enrollment::identity::Identity;
use akrida_enrollment::keys::derive_local_token;
use akrida_state::enrollment::NodeRole;
use akrida_text::line_break::without_line_break;
use akrida_tls::master_client;
use anyhow::Context;

use crate::machine::Machine;

#[derive(Clone, Debug)]
pub struct LocalAccess {
    /// Their URLs.
    pub masters: Vec<String>,
    /// The certificates to trust for their HTTPS.
    pub trusted: Vec<PathBuf>,
    pub authorization: Option<Authorization>,
}

impl LocalAccess {
    #[must_use]
    pub fn from_config(config: &MasterConfig) -> Self {
        let identity = config.tls.as_ref().and_then(|tls| Identity::find(&tls.certificate));
        let mut masters = identity.map(|identity| identity.read_masters()).unwrap_or_default();
        if masters.is_empty() {
            masters.extend(config.nodes.iter().map(|node| MasterLocation {
                name: node.name.clone(),
                host: node.host.clone(),
                port: node.port,
                web_port: node.web_port,
            }));
        }
        let key = config.encryption_key.as_ref().or(config.secret.as_ref()).filter(|_| config.has_key_of_masters());
        // While the key is rotated, a master that has not restarted yet has the previous one.
        let keys = key.into_iter().chain(config.previous_encryption_key.as_ref().filter(|_| key.is_some()));
        let trusted =
            config.tls.iter().map(|tls| tls.ca.clone()).chain(config.web.tls.iter().map(|tls| tls.certificate.clone()));
        Self::new(&masters, config.web.tls.is_some(), trusted.collect(), keys.map(|key| key.expose()))
    }

    pub(crate) fn of_joined(machine: &Machine) -> anyhow::Result<Self> {
        let (identity, key) =
            (machine.identity(NodeRole::Master), std::fs::read_to_string(machine.encryption_key_file())?);
        Ok(Self::new(&identity.read_masters(), true, vec![identity.ca_file()], [without_line_break(&key)].into_iter()))
    }

    fn new<'k>(
        masters: &[MasterLocation],
        is_https: bool,
        trusted: Vec<PathBuf>,
        keys: impl Iterator<Item = &'k str>,
    ) -> Self {
        let scheme = if is_https { "https" } else { "http" };
        let tokens = keys.filter_map(|key| derive_local_token(&Keyring::derive(Some(key), [])));
        let token = tokens.reduce(|current, previous| format!("{current}+{previous}"));
        Self {
            masters: masters.iter().map(|master| format!("{scheme}://{}", master.with_port(master.web_port))).collect(),
            trusted,
            authorization: token.and_then(|token| Authorization::of_token(&token).ok()),
        }
    }

    pub(crate) fn to_urls(&self) -> anyhow::Result<Vec<MasterUrl>> {
        let trust = Trust(master_client::of_client(&Vec::from_iter(self.trusted.iter().map(PathBuf::as_path)))?);
        let complete = |url: &String| {
            Some(url.parse::<MasterUrl>().ok()?.with_trust(trust.clone()).or_with(self.authorization.as_ref()))
        };
        self.masters.iter().map(complete).collect::<Option<_>>().context("a master has an invalid address")
    }
}
