//! The values of a run's setup, as the users of one arbiter read them.

use std::borrow::Cow;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use akrida_model::hooks::HookValues;
use akrida_scenario::hooks::{decode_values, encode_values};
use akrida_text::secrets::Secrets;
use minijinja::Value;

/// Each arbiter has its own copy, so its users never wait for the lock.
#[derive(Default)]
pub struct SetupValues(Mutex<Current>);

#[derive(Default)]
struct Current {
    values: Vec<(Arc<str>, Value)>,
    secrets: Secrets,
    /// Whether a value was set that `secrets` lacks.
    has_changed: bool,
}

impl SetupValues {
    pub fn replace(&self, values: &HookValues) {
        let decoded = decode_values(values).unwrap_or_default();
        let mut current = self.lock();
        current.values = decoded;
        current.secrets.add(&values.0);
    }

    /// All values, to be stored and sent.
    #[must_use]
    pub fn encode(&self) -> HookValues {
        encode_values(&self.lock().values)
    }

    /// The text with `***` in place of the values.
    #[must_use]
    pub fn mask<'t>(&self, text: &'t str) -> Cow<'t, str> {
        self.lock().secrets().mask(text)
    }

    pub(crate) fn get(&self, name: &str) -> Option<Value> {
        self.lock().values.iter().find(|(known, _)| **known == *name).map(|(_, value)| value.clone())
    }

    pub(crate) fn set(&self, name: &str, value: Value) {
        let mut current = self.lock();
        current.values.retain(|(known, _)| **known != *name);
        current.values.push((name.into(), value));
        current.has_changed = true;
    }

    fn lock(&self) -> MutexGuard<'_, Current> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Current {
    fn secrets(&mut self) -> &Secrets {
        if std::mem::take(&mut self.has_changed) {
            self.secrets.add(&encode_values(&self.values).0);
        }
        &self.secrets
    }
}

impl fmt::Debug for SetupValues {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SetupValues")
    }
}
