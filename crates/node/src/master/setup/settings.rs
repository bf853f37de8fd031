//! Puts the shared settings of the log into effect on this master, without a restart.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use akrida_config::oidc::PipelineConfig;
use akrida_config::{MasterConfig, shared};
use akrida_coordinator::messages::ChangeSettings;
use akrida_encryption::Keyring;
use akrida_enrollment::keys::{derive_local_token, derive_setup_keys};
use akrida_os::transient_error::TransientError;
use akrida_state::shared_settings::SharedSettings;
use akrida_web::{AccessControl, AccessPolicy, AccessSettings};
use akrida_wire::readiness::Problem;
use anyhow::{Context, anyhow};
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

use crate::master::control::Control;
use crate::master::duties::webhooks::{WebhookSender, Webhooks};
use crate::master::startup::coordinator;

/// How often settings are tried again that need a file which this master lacks.
const RETRY: Duration = Duration::from_secs(5);

pub(crate) struct Settings {
    /// What this master was started with.
    pub(super) file: MasterConfig,
    pub(crate) access: AccessControl,
    effective: watch::Sender<Arc<Effective>>,
    webhooks: Mutex<Option<WebhookSender>>,
}

/// The settings that a master acts on.
#[derive(Clone, Debug)]
pub(crate) struct Effective {
    pub(crate) config: MasterConfig,
    /// That of the shared settings.
    pub(crate) version: u64,
    /// Whether they come from the log, and not from the file.
    pub(crate) is_shared: bool,
    /// Why a part of them, or a later version, is not in effect.
    pub(crate) error: Option<String>,
    /// The keys that the file sets in vain.
    ignored: Vec<String>,
}

/// Whether a master could act on these settings. Reads the files that they name.
///
/// # Errors
/// Why it could not.
pub(crate) fn check(config: &MasterConfig) -> anyhow::Result<()> {
    AccessPolicy::new(to_access(config, None, false)).map_err(anyhow::Error::msg)?;
    Webhooks::load(&config.webhooks).map(drop)
}

fn to_access(config: &MasterConfig, local_token: Option<String>, is_incomplete: bool) -> AccessSettings {
    let (users, oidc, trusted_proxies) =
        (config.web.users.clone(), config.web.oidc.clone(), config.web.trusted_proxies.clone());
    AccessSettings { users, oidc, trusted_proxies, local_token, is_incomplete }
}

impl Settings {
    /// # Errors
    /// When the file's own settings cannot be used.
    pub(crate) fn new(file: &MasterConfig, keys: &Keyring) -> anyhow::Result<Self> {
        Webhooks::load(&file.webhooks)?;
        let local_token = find_local_token(file, keys).filter(|_| file.has_joined);
        let is_incomplete = file.has_joined && file.web.list_accounts().is_empty();
        let policy = AccessPolicy::new(to_access(file, local_token, is_incomplete)).map_err(anyhow::Error::msg);
        let access = AccessControl::new(policy.context(TransientError::new("the web port cannot be used"))?);
        let first = Effective { config: file.clone(), version: 0, is_shared: false, error: None, ignored: Vec::new() };
        Ok(Self {
            file: file.clone(),
            access,
            effective: watch::Sender::new(Arc::new(first)),
            webhooks: Mutex::default(),
        })
    }

    pub(crate) fn current(&self) -> Arc<Effective> {
        Arc::clone(&self.effective.borrow())
    }

    /// The settings in effect, unless the log has newer ones. What deletes something must go by no others.
    pub(crate) fn current_as_of(&self, shared: &SharedSettings) -> Option<Arc<Effective>> {
        Some(self.current()).filter(|current| current.version == shared.version)
    }

    pub(crate) fn subscribe(&self) -> watch::Receiver<Arc<Effective>> {
        self.effective.subscribe()
    }

    pub(crate) fn stop_webhooks(&self) {
        self.webhooks.lock().unwrap_or_else(PoisonError::into_inner).take();
    }

    pub(crate) fn find_problems(&self) -> Vec<Problem> {
        let (current, name) = (self.current(), &self.file.node.name);
        let error = current.error.as_ref().map(|why| {
            let remedy = "give it the same encryption key and files as the other masters";
            Problem::blocking("settings_unusable", format!("{name} cannot use the shared settings: {why}"), remedy)
        });
        let ignored = (!current.ignored.is_empty()).then(|| {
            let cause =
                format!("the shared settings override what the file of {name} says of {}", current.ignored.join(", "));
            Problem::warning(
                "settings_ignored",
                cause,
                "remove that from the file, or use 'akrida cluster config apply'",
            )
        });
        let open = current.config.web.oidc.pipelines.iter().filter_map(PipelineConfig::describe_reach);
        let open = open.map(|(cause, remedy)| Problem::warning("pipeline_without_owner", cause, remedy));
        error.into_iter().chain(ignored).chain(open).collect()
    }

    fn decode(&self, shared: &SharedSettings, keys: &Keyring) -> anyhow::Result<Effective> {
        let (version, file) = (shared.version, &self.file);
        let Some(encrypted) = &shared.encrypted else {
            return Ok(Effective { config: file.clone(), version, is_shared: false, error: None, ignored: Vec::new() });
        };
        let text =
            derive_setup_keys(keys).decrypt(encrypted.as_bytes()).context("they are encrypted with another key")?;
        let read = |text: &str| {
            shared::read("settings", text, &|_| None, None).map_err(|problems| anyhow!("{}", problems[0].path))
        };
        let config = file.with_shared(&read(std::str::from_utf8(&text)?).context("this program cannot read a key")?);
        let (written, overridden) =
            (file.find_shared_differences(&read("master: {}")?), file.find_shared_differences(&config));
        let ignored = written.intersection(&overridden).cloned().collect();
        Ok(Effective { config, version, is_shared: true, error: None, ignored })
    }
}

fn find_local_token(config: &MasterConfig, keys: &Keyring) -> Option<String> {
    derive_local_token(keys).filter(|_| config.has_key_of_masters())
}

impl Control {
    /// Follows the log until the coordinator ends.
    pub(crate) async fn follow_settings(self: Arc<Self>) {
        let mut shared = self.published().settings.clone();
        shared.mark_changed();
        loop {
            let has_changed = match timeout(RETRY, shared.changed()).await {
                Ok(Err(_)) => return,
                changed => changed.is_ok(),
            };
            let current = self.settings.current();
            if current.error.is_some() || has_changed && current.version != shared.borrow().version {
                self.adopt_settings().await;
            }
        }
    }

    /// Acts on the settings that this master has applied last.
    pub(crate) async fn adopt_settings(self: &Arc<Self>) {
        let (control, shared) = (Arc::clone(self), self.published().settings.borrow().clone());
        let Ok(effective) = spawn_blocking(move || control.load_settings(&shared)).await else { return };
        let old = self.settings.current();
        if let Some(error) = effective.error.as_ref().filter(|error| old.error.as_ref() != Some(error)) {
            tracing::error!("cannot use the shared settings: {error}");
        }
        if effective.version != old.version {
            // A coordinator that has ended needs no settings.
            let _ = self.coordinator().send(ChangeSettings(coordinator::settings(&effective.config))).await;
            tracing::info!(version = effective.version, "the shared settings are in effect");
        }
        self.start_webhooks(&effective.config, &old);
        self.settings.effective.send_replace(Arc::new(effective));
    }

    /// Replaces whom the web port admits. A master that cannot know that admits only the local operator.
    fn load_settings(&self, shared: &SharedSettings) -> Effective {
        let (settings, old) = (&self.settings, self.settings.current());
        let local_token = find_local_token(&settings.file, &self.keys)
            .filter(|_| shared.encrypted.is_some() || settings.file.has_joined);
        let lock = || {
            let locked =
                AccessSettings { local_token: local_token.clone(), is_incomplete: true, ..AccessSettings::default() };
            AccessPolicy::new(locked).into_iter().for_each(|policy| settings.access.replace(policy));
        };
        let mut effective = match settings.decode(shared, &self.keys) {
            Ok(effective) => effective,
            Err(error) => {
                // While the key is rotated, the same settings come again under the new one.
                if !old.is_shared {
                    lock();
                }
                return Effective { error: Some(format!("{error:#}")), ..(*old).clone() };
            }
        };
        let is_incomplete =
            settings.file.has_joined && shared.version == 0 && effective.config.web.list_accounts().is_empty();
        match AccessPolicy::new(to_access(&effective.config, local_token.clone(), is_incomplete)) {
            Ok(policy) => settings.access.replace(policy),
            Err(error) => {
                lock();
                effective.error = Some(error);
            }
        }
        effective.error = effective
            .error
            .or_else(|| Webhooks::load(&effective.config.webhooks).err().map(|error| format!("{error:#}")));
        effective
    }

    fn start_webhooks(self: &Arc<Self>, config: &MasterConfig, old: &Effective) {
        let mut sender = self.settings.webhooks.lock().unwrap_or_else(PoisonError::into_inner);
        if sender.is_none() || config.webhooks != old.config.webhooks {
            sender.take();
            *sender = Webhooks::load(&config.webhooks).ok().map(|webhooks| webhooks.start(Arc::clone(self)));
        }
    }
}
