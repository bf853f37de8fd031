//! The settings that must be equal on all masters. They are a document in the form of a master's file, which replaces
//! those keys of every master's file.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroUsize;
use std::path::Path;

use akrida_document::node::{Node, NodeValue};
use akrida_document::problem::{Position, Problem, Problems};
use akrida_state::access::Role;

use crate::secret::MASK;
use crate::{ConfigContext, ConfigFile, MasterConfig, MasterOverrides, expand, keys, parse, written};

const VERSION_LINE: [&str; 2] = ["# Version ", " of the shared settings."];

/// The first line of what `akrida cluster config show` prints.
#[must_use]
pub fn format_version_line(version: u64) -> String {
    format!("{}{version}{}", VERSION_LINE[0], VERSION_LINE[1])
}

/// The version of which a document is an edited copy, if it still has that line.
#[must_use]
pub fn find_version(text: &str) -> Option<u64> {
    text.lines().find_map(|line| line.trim().strip_prefix(VERSION_LINE[0])?.strip_suffix(VERSION_LINE[1])?.parse().ok())
}

/// The shared keys and sections. All others are needed to start or to reach the log, and stay in each master's file.
pub const SHARED: [&str; 13] = [
    "master_cluster.synchronization",
    "master.web.auth_credentials",
    "master.web.auth_hash",
    "master.web.auth_users",
    "master.web.oidc",
    "master.web.pipelines",
    "master.web.trusted_proxies",
    "master.workers",
    "master.load_distribution",
    "master.fault_tolerance",
    "master.drills.enabled",
    "master.retention",
    "master.webhooks",
];

/// The value of each key, by a path in which the items of a list go by their names: `master.webhooks[chat].url`.
pub type SettingValues = BTreeMap<String, String>;

/// Reads a document. `***` stands for the value that `current` has there. Only the shared settings of the result count.
///
/// # Errors
/// Every problem, in the order of the lines.
pub fn read(
    file: &str,
    text: &str,
    variable: &dyn Fn(&str) -> Option<String>,
    current: Option<&MasterConfig>,
) -> Result<MasterConfig, Vec<Problem>> {
    let surroundings = create_context(variable);
    let (mut document, mut problems) = parse(file, text)?;
    expand::expand(&mut document, "", &surroundings, &mut problems);
    prepare(&mut document, "", &current.map(MasterConfig::expose_shared_values).unwrap_or_default(), &mut problems);
    if !problems.is_empty() {
        return Err(problems.in_order());
    }
    let wrong = |message: String| vec![Problems::new(file).locate(Position::START, "", message)];
    match written::decode(&document, Path::new(""), &surroundings, problems)? {
        ConfigFile::Master(written) => {
            written.resolve(MasterOverrides::default(), &surroundings).map_err(|error| wrong(error.to_string()))
        }
        ConfigFile::Worker(_) => Err(wrong("expected the settings of masters".to_owned())),
    }
}

/// The names of the variables that a document uses.
#[must_use]
pub fn list_variables(text: &str) -> BTreeSet<String> {
    let names = RefCell::new(BTreeSet::new());
    let note = |name: &str| {
        names.borrow_mut().insert(name.to_owned());
        Some("0".to_owned())
    };
    if let Ok((mut document, mut problems)) = parse("", text) {
        expand::expand(&mut document, "", &create_context(&note), &mut problems);
    }
    names.into_inner()
}

/// A document depends on no machine.
fn create_context(variable: &dyn Fn(&str) -> Option<String>) -> ConfigContext<'_> {
    let read_file = &|_: &Path| Err(std::io::ErrorKind::Unsupported.into());
    ConfigContext {
        variable,
        read_file,
        host_name: "",
        process_id: 0,
        cores: NonZeroUsize::MIN,
        data_root: Path::new(""),
    }
}

fn is_within(path: &str, section: &str) -> bool {
    path.strip_prefix(section).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
}

/// Refuses local keys, and fills in the secrets that stay.
fn prepare(node: &mut Node, path: &str, current: &SettingValues, problems: &mut Problems) {
    match &mut node.value {
        NodeValue::Map(entries) => {
            for entry in entries {
                let path = join(path, &entry.key);
                let is_shared = SHARED.iter().any(|shared| is_within(&path, shared) || is_within(shared, &path));
                if !is_shared && keys::all().iter().any(|known| is_within(known, &path)) {
                    problems.add(entry.at, &path, "this is no shared setting; it stays in the file of each master");
                } else {
                    prepare(&mut entry.node, &path, current, problems);
                }
            }
        }
        NodeValue::List(items) => {
            for item in items {
                let path = format!("{path}[{}]", find_name(item).unwrap_or_default());
                prepare(item, &path, current, problems);
            }
        }
        NodeValue::Text(text) if text == MASK => match current.get(path) {
            Some(kept) => text.clone_from(kept),
            None => problems.add(node.at, path, "`***` keeps a secret, and there is none here yet; write its value"),
        },
        NodeValue::Text(text) if (path.ends_with(".ca") || path.ends_with(".token_file")) && !text.starts_with('/') => {
            problems.add(node.at, path, "expected an absolute path, which every master has");
        }
        _ => {}
    }
}

fn join(path: &str, key: &str) -> String {
    if path.is_empty() { key.to_owned() } else { format!("{path}.{key}") }
}

fn find_name(item: &Node) -> Option<String> {
    let NodeValue::Map(entries) = &item.value else { return None };
    entries.iter().find(|entry| entry.key == "name").map(|entry| to_text(&entry.node))
}

fn to_text(node: &Node) -> String {
    match &node.value {
        NodeValue::Text(text) | NodeValue::Number(_, text) | NodeValue::NotFinite(text) => text.clone(),
        NodeValue::Bool(value) => value.to_string(),
        NodeValue::List(items) => format!("[{}]", Vec::from_iter(items.iter().map(to_text)).join(", ")),
        NodeValue::Null | NodeValue::Map(_) => String::new(),
    }
}

fn flatten(node: &Node, path: &str, values: &mut SettingValues) {
    match &node.value {
        NodeValue::Map(entries) => {
            entries.iter().for_each(|entry| flatten(&entry.node, &join(path, &entry.key), values))
        }
        NodeValue::List(items) if items.first().and_then(find_name).is_some() => {
            items
                .iter()
                .for_each(|item| flatten(item, &format!("{path}[{}]", find_name(item).unwrap_or_default()), values));
        }
        _ if path.ends_with("].name") => {}
        _ => drop(values.insert(path.to_owned(), to_text(node))),
    }
}

fn list_values(text: &str) -> SettingValues {
    let mut values = SettingValues::new();
    if let Ok((mut document, mut problems)) = parse("", text) {
        expand::expand(&mut document, "", &create_context(&|_| None), &mut problems);
        flatten(&document, "", &mut values);
    }
    values
}

impl MasterConfig {
    /// This master's configuration with the shared settings of another one.
    #[must_use]
    pub fn with_shared(&self, shared: &Self) -> Self {
        let (shared, mut own) = (shared.clone(), self.clone());
        (own.web.users, own.web.oidc) = (shared.web.users, shared.web.oidc);
        (own.web.trusted_proxies, own.drills.is_enabled) = (shared.web.trusted_proxies, shared.drills.is_enabled);
        Self {
            sync_interval: shared.sync_interval,
            workers: shared.workers,
            strategy: shared.strategy,
            rebalance_interval: shared.rebalance_interval,
            on_loss: shared.on_loss,
            worker_timeout: shared.worker_timeout,
            retry_failed_workers: shared.retry_failed_workers,
            max_retries: shared.max_retries,
            retention: shared.retention,
            webhooks: shared.webhooks,
            ..own
        }
    }

    /// Its shared settings, with secrets masked.
    #[must_use]
    pub fn list_shared_values(&self) -> SettingValues {
        list_values(&self.to_shared_text())
    }

    /// The same with the secrets.
    #[must_use]
    pub fn expose_shared_values(&self) -> SettingValues {
        list_values(&self.expose_shared_text())
    }

    /// The shared keys whose values differ, secrets included.
    #[must_use]
    pub fn find_shared_differences(&self, other: &Self) -> BTreeSet<String> {
        let (own, other) = (self.expose_shared_values(), other.expose_shared_values());
        own.keys().chain(other.keys()).filter(|key| own.get(*key) != other.get(*key)).cloned().collect()
    }

    /// Whether a person can sign in and change the cluster, or nobody has to sign in.
    #[must_use]
    pub fn admits_an_operator(&self) -> bool {
        self.web.list_accounts().is_empty()
            || self.web.users.iter().any(|user| user.role == Role::Operator)
            || self.web.oidc.provider.as_ref().is_some_and(|provider| provider.roles.contains_key(&Role::Operator))
    }

    /// Whether the key that encrypts stored secrets is one that no worker has.
    #[must_use]
    pub fn has_key_of_masters(&self) -> bool {
        let of_workers = self.worker_secret.as_ref().or(self.secret.as_ref());
        self.encryption_key.as_ref().or(self.secret.as_ref()).is_some_and(|key| Some(key) != of_workers)
    }
}
