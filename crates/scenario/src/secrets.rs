//! Which values of a scenario are secret.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use akrida_text::secret_names::is_secret_name;
use minijinja::Value;
use minijinja::value::ValueKind;

use crate::data::Feeder;

/// Members and items of one variable that are searched for secrets.
const SEARCHED_VALUES_MAX: usize = 2_000;
const PLAIN_LIST_ITEMS_MAX: usize = 16;

/// The secrets of a scenario. A path is a variable or a feeder, with members after dots: `account.pin`.
#[derive(Clone, Default)]
pub struct SecretRules {
    /// The secrets that are known before the run.
    pub values: BTreeSet<String>,
    /// Whether a credential is written in the scenario itself.
    pub has_literal: bool,
    /// Whether a secret is extracted from a response.
    pub has_extracted: bool,
    /// Paths that are secret or not, whatever their names.
    pub(crate) paths: BTreeMap<String, bool>,
}

impl SecretRules {
    /// Whether the value at a path is secret. The nearest mark decides, and without one the name.
    #[must_use]
    pub fn is_secret(&self, path: &str) -> bool {
        let mut outward = std::iter::successors(Some(path), |path| path.rsplit_once('.').map(|(parent, _)| parent));
        outward
            .find_map(|path| self.paths.get(path).copied())
            .unwrap_or_else(|| is_secret_name(path.rsplit('.').next().unwrap_or(path)))
    }

    /// Whether a data file has a secret column.
    #[must_use]
    pub fn has_secret_column(&self, feeder: &Feeder) -> bool {
        feeder.table.columns().iter().any(|column| self.is_secret(&format!("{}.{column}", feeder.name)))
    }

    /// Appends the secrets in the value of a variable.
    pub fn collect(&self, name: &str, value: &Value, found: &mut Vec<String>) {
        let (mut pending, mut room) = (vec![(name.to_owned(), value.clone())], SEARCHED_VALUES_MAX);
        while let Some((path, value)) = pending.pop() {
            match value.kind() {
                // Long lists of ids or products are common, and would be searched for each line of a request log.
                ValueKind::Seq if !self.is_secret(&path) && value.len() > Some(PLAIN_LIST_ITEMS_MAX) => {}
                kind @ (ValueKind::Map | ValueKind::Seq) => {
                    for item in value.try_iter().into_iter().flatten().take(room) {
                        room -= 1;
                        pending.push(if kind == ValueKind::Map {
                            (format!("{path}.{item}"), value.get_item(&item).unwrap_or_default())
                        } else {
                            (path.clone(), item)
                        });
                    }
                }
                _ if self.is_secret(&path) => found.push(strip_scheme(&value.to_string()).to_owned()),
                _ => {}
            }
        }
    }
}

/// Servers quote a token without its scheme.
pub(crate) fn strip_scheme(credential: &str) -> &str {
    ["Bearer ", "Basic ", "Token "].iter().find_map(|scheme| credential.strip_prefix(scheme)).unwrap_or(credential)
}

impl fmt::Debug for SecretRules {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SecretRules").field("paths", &self.paths).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_nearest_mark_decides_and_then_the_name() {
        let paths =
            [("row", true), ("row.city", false), ("page_token", false)].map(|(path, mark)| (path.to_owned(), mark));
        let rules = SecretRules { paths: paths.into(), ..SecretRules::default() };
        let all = ["row.code", "row.city", "page_token", "token", "other.password", "other.city"];
        assert_eq!(
            Vec::from_iter(all.into_iter().filter(|path| rules.is_secret(path))),
            ["row.code", "token", "other.password"]
        );
    }
}
