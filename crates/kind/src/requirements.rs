//! Describes tests and workers for placement.

use std::collections::BTreeSet;
use std::sync::Arc;

use akrida_model::bundle::{Bundle, BundleKind};
use akrida_scenario::hosts;
use akrida_scenario::model::Scenario;
use akrida_state::requirements::{Requirements, Server, Support};
use url::Url;

use crate::options::RunOptions;

pub const SCENARIO: &str = BundleKind::Scenario(akrida_scenario::Format::Yaml).name();
pub const PROGRAM: &str = BundleKind::Program.name();
pub const LOCUSTFILE: &str = BundleKind::Locustfile.name();

/// More are left out. A worker checks all of them when it prepares a run, and is replaced if that fails.
const SERVERS_MAX: usize = 32;

/// What a test requires.
#[must_use]
pub fn describe_test(bundle: &Bundle, scenario: &Scenario, observe_url: Option<&str>) -> Requirements {
    let (kind, against) = (bundle.kind.name(), bundle.selection.against.as_deref());
    let urls = hosts::base_urls(scenario).chain(against).chain(observe_url).filter_map(|base| Url::parse(base).ok());
    let servers: BTreeSet<_> = urls
        .filter_map(|url| {
            Some(Server { host: url.host_str()?.to_ascii_lowercase().into(), port: url.port_or_known_default() })
        })
        .collect();
    Requirements { kind: kind.into(), servers: servers.into_iter().take(SERVERS_MAX).collect() }
}

#[must_use]
pub fn describe_worker(kinds: &[&str], options: &RunOptions) -> Support {
    let allowed = &options.network.allowed_hosts;
    let servers = allowed
        .iter()
        .filter(|_| allowed.len() <= SERVERS_MAX)
        .map(|one| Server { host: (*one.host).into(), port: one.port });
    Support {
        kinds: kinds.iter().copied().map(Arc::from).collect(),
        has_own_copy: false,
        allowed_servers: servers.collect(),
    }
}
