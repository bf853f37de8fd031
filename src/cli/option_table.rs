//! The options that files and variables know, taken from clap's own definition so that none is forgotten.

use std::sync::LazyLock;

use clap::{Arg, ArgAction};

use super::values;

/// The options of a run that 0.1.0 had, as they are typed. This list never changes.
const FIRST_RELEASE: &str = "\
    --allow-host --allow-hosts --autoquit --autostart --build-path --cacert --class-picker --client-cert \
    --client-key --config --config-users --csv --csv-full-history --data-dir --debug-body --debug-secrets \
    --debug-user --dns --enable-rebalancing --equal-weights --exclude-tags --exit-code-on-error --expect-slaves \
    --expect-workers --expect-workers-max-wait --fail-on-invalid --headful --headless --health-check-port --help \
    --host --html --insecure --json --json-file --junit --legacy-ui --list --listen --locustfile --log-format \
    --logfile --loglevel --master --master-bind-host --master-bind-port --master-host --master-port --metrics-port \
    --node --node-id --only-summary --otel --print-stats --processes --profile --python --reset-stats --run-time \
    --scenario --show-task-ratio --show-task-ratio-json --skip-log-setup --slave --spawn-rate --stop-timeout \
    --summary-json --tags --threshold --tls-cert --tls-key --users --version --web-auth --web-base-path --web-host \
    --web-host-display-name --web-login --web-port --worker --worker-tags -E -H -L -P -T -V -f -h -l -r -s -t -u";

/// What an option takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OptionKind {
    /// Nothing; it is on or off.
    Flag,
    /// One value.
    Value,
    /// Any number of values.
    List,
}

/// One option of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OptionSpec {
    /// The name that clap knows it by.
    pub id: String,
    /// The key in configuration files: the long name without its dashes.
    pub key: String,
    /// Other long names.
    pub aliases: Vec<String>,
    /// The short name, without its dash.
    pub short: Option<char>,
    /// What it takes.
    pub kind: OptionKind,
    /// Whether it is given by place instead of by name.
    pub positional: bool,
    /// Whether configuration files may hold it.
    pub in_files: bool,
    /// Locust's variable, if there is one.
    pub locust_variable: Option<String>,
    /// The variable that published deployments of Locust set beside Locust's own, if there is one. It is weaker.
    pub deployment_variable: Option<&'static str>,
    /// Akrida's variables, of which the first one set counts.
    pub akrida_variables: Vec<String>,
}

impl OptionSpec {
    /// The items of a list that is one text.
    ///
    /// # Errors
    /// If a bracket or a quote has no end.
    pub(crate) fn items(&self, text: &str) -> Result<Vec<String>, String> {
        match self.key.as_str() {
            "env" | "observe" | "baseline" | "ignore" if !text.starts_with('[') => Ok(vec![text.to_owned()]),
            "threshold" | "env" | "observe" | "baseline" | "ignore" => values::phrases(text),
            "config-users" => values::documents(text),
            "resolve" => values::resolve_entries(text),
            _ => values::list(text),
        }
    }
}

static OPTIONS: LazyLock<Vec<OptionSpec>> = LazyLock::new(|| {
    super::command()
        .get_arguments()
        .filter(|argument| !matches!(argument.get_id().as_str(), "help" | "version"))
        .map(specification)
        .collect()
});

/// All options of a run, in the order of the help.
#[must_use]
pub fn options() -> &'static [OptionSpec] {
    &OPTIONS
}

/// The option with this key or alias.
#[must_use]
pub fn find(key: &str) -> Option<&'static OptionSpec> {
    OPTIONS.iter().find(|option| option.key == key || option.aliases.iter().any(|alias| alias == key))
}

/// Whether `name`, such as `--users` or `-u`, is an option of a run.
pub(super) fn is_known(name: &str) -> bool {
    let is_its_short = |option: &OptionSpec| option.short.is_some_and(|short| name == format!("-{short}"));
    is_from_first_release(name) || name.strip_prefix("--").and_then(find).is_some() || OPTIONS.iter().any(is_its_short)
}

/// Whether 0.1.0 had `name`, such as `--users` or `-u`. A locustfile may define any later option itself, and then wins.
#[must_use]
pub fn is_from_first_release(name: &str) -> bool {
    first_release().any(|released| released == name)
}

/// All names for which [`is_from_first_release`] holds.
pub fn first_release() -> impl Iterator<Item = &'static str> {
    FIRST_RELEASE.split(' ')
}

fn specification(argument: &Arg) -> OptionSpec {
    let id = argument.get_id().as_str().to_owned();
    let key = argument.get_long().map_or_else(|| id.replace('_', "-"), str::to_owned);
    let aliases: Vec<String> = argument.get_all_aliases().unwrap_or_default().into_iter().map(str::to_owned).collect();
    let kind = match argument.get_action() {
        ArgAction::SetTrue => OptionKind::Flag,
        ArgAction::Append => OptionKind::List,
        _ => OptionKind::Value,
    };
    let locust_variable = locust_variable(&key);
    let akrida_variables = match &locust_variable {
        _ if asks_for_something_else(&key) => Vec::new(),
        Some(name) => {
            let twin = |name: &str| name.replacen("LOCUST_", "AKRIDA_", 1);
            let mut twins = names(twin(name), &aliases);
            twins.extend(deployment_variable(&key).map(twin));
            twins
        }
        None => names(default_variable("AKRIDA", &key), &aliases),
    };
    OptionSpec {
        deployment_variable: deployment_variable(&key),
        positional: argument.is_positional(),
        short: argument.get_short(),
        in_files: key != "config",
        id,
        key,
        aliases,
        kind,
        locust_variable,
        akrida_variables,
    }
}

fn names(first: String, aliases: &[String]) -> Vec<String> {
    std::iter::once(first).chain(aliases.iter().map(|alias| default_variable("AKRIDA", alias))).collect()
}

/// What is asked for instead of a run belongs to one command line, not to the surroundings of many.
fn asks_for_something_else(key: &str) -> bool {
    matches!(
        key,
        "config"
            | "list"
            | "show-task-ratio"
            | "show-task-ratio-json"
            | "debug-user"
            | "debug-secrets"
            | "debug-body"
            | "slave"
            | "expect-slaves"
    )
}

/// The variable that Locust reads for this option. Locust has none for some of its options, and other names than the
/// option's for some.
fn locust_variable(key: &str) -> Option<String> {
    let name = match key {
        "master" => "LOCUST_MODE_MASTER",
        "worker" => "LOCUST_MODE_WORKER",
        "master-host" => "LOCUST_MASTER_NODE_HOST",
        "master-port" => "LOCUST_MASTER_NODE_PORT",
        "class-picker" => "LOCUST_USERCLASS_PICKER",
        "otel" => "LOCUST_ENABLE_OPENTELEMETRY",
        "json" | "json-file" | "equal-weights" | "profile" | "enable-rebalancing" => return None,
        "python"
        | "listen"
        | "summary-json"
        | "junit"
        | "threshold"
        | "fail-on-invalid"
        | "insecure"
        | "cacert"
        | "client-cert"
        | "client-key"
        | "dns"
        | "allow-host"
        | "node"
        | "node-id"
        | "worker-tags"
        | "data-dir"
        | "metrics-port"
        | "health-check-port"
        | "log-format"
        | "project"
        | "install-requirements" => {
            return None;
        }
        _ if asks_for_something_else(key) => return None,
        // It may be the variable of a locustfile's or a plugin's option of the same name.
        _ if key != "user-classes" && !is_from_first_release(&format!("--{key}")) => return None,
        _ => return Some(default_variable("LOCUST", key)),
    };
    Some(name.to_owned())
}

/// The variable that deployments of Locust set for this option: the scripts and manifests around it, not Locust itself.
fn deployment_variable(key: &str) -> Option<&'static str> {
    match key {
        "master-host" => Some("LOCUST_MASTER_HOST"),
        "master-port" => Some("LOCUST_MASTER_PORT"),
        "node-id" => Some("WORKER_NODE_ID"),
        _ => None,
    }
}

fn default_variable(prefix: &str, key: &str) -> String {
    format!("{prefix}_{}", key.replace('-', "_").to_ascii_uppercase())
}
