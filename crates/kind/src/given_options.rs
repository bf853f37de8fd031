//! Which options were given, whatever their values.

use std::collections::BTreeMap;

/// By their long names without the dashes, each with whether it was on the command line.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GivenOptions(BTreeMap<String, bool>);

impl GivenOptions {
    pub fn add(&mut self, key: &str, is_typed: bool) {
        *self.0.entry(key.to_owned()).or_default() |= is_typed;
    }

    /// Whether it was given. From now on it is not.
    pub fn take(&mut self, key: &str) -> bool {
        self.0.remove(key).is_some()
    }

    #[must_use]
    pub fn has(&self, key: &str) -> bool {
        self.0.contains_key(key)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&str, bool)> {
        self.0.iter().map(|(key, is_typed)| (key.as_str(), *is_typed))
    }
}

/// Options of a command line.
impl<'k> FromIterator<&'k str> for GivenOptions {
    fn from_iter<I: IntoIterator<Item = &'k str>>(keys: I) -> Self {
        Self(keys.into_iter().map(|key| (key.to_owned(), true)).collect())
    }
}
