//! The settings by which masters are compared.

use std::collections::BTreeMap;

use akrida_config::MasterConfig;
use akrida_config::shared::SettingValues;
use akrida_encryption::{Keyring, compute_mac};
use akrida_enrollment::to_hex;
use akrida_readiness::{ENCRYPTION_KEY, WORKER_SECRET};
use akrida_state::access::RelayKey;

/// The new value of each key that differs; `None` for one that is gone.
pub(super) type SettingChanges = BTreeMap<String, Option<String>>;

/// With their secrets.
pub(super) fn list_values(config: &MasterConfig, keys: &Keyring) -> SettingValues {
    let mut values = config.expose_shared_values();
    // The paths of equal files may differ.
    values.retain(|name, _| !name.ends_with(".ca") && !name.ends_with(".token_file"));
    values.extend(keys.prove("comparison").map(|proof| (ENCRYPTION_KEY.to_owned(), to_hex(&proof))));
    values.extend(config.worker_secret.as_ref().map(|secret| (WORKER_SECRET.to_owned(), secret.expose().to_owned())));
    values
}

/// Derives keys, which is slow.
pub(super) fn list_changes(old: &MasterConfig, new: &MasterConfig) -> SettingChanges {
    let [old, new] = [old, new].map(|config| {
        let key = config.encryption_key.as_ref().or(config.secret.as_ref());
        list_values(config, &Keyring::derive(key.map(|key| key.expose()), []))
    });
    let changed = old.keys().chain(new.keys()).filter(|key| old.get(*key) != new.get(*key));
    changed.map(|key| (key.clone(), new.get(key).cloned())).collect()
}

/// Keyed with what every replica has, so that masters with different encryption keys can be compared too.
pub(super) fn compute_fingerprint(key: &RelayKey, name: &str, value: &str) -> u64 {
    let mac = compute_mac(&key.0, &format!("{name}={value}"));
    mac.into_iter().take(8).fold(0, |sum, byte| sum << 8 | u64::from(byte))
}
