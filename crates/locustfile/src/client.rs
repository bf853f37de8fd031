//! The options for `self.client` of a locustfile, and what `--allow-host` means for its runs.

use std::pin::Pin;
use std::sync::Arc;

use akrida_actors::engine::user_pool::{ExternalRunner, UserPool};
use akrida_actors::engine::{EngineServices, RunLinks};
use akrida_http::allowed_hosts::AllowedHost;
use akrida_kind::http_setup::host_not_allowed;
use akrida_kind::options::{LocustClient, RunOptions};
use akrida_locust::client::ClientOptions;
use akrida_model::assignment::Assignment;
use akrida_model::side::Side;
use akrida_notice::{Code, Notice};
use akrida_scenario::hosts;
use akrida_scenario::model::Scenario;
use anyhow::ensure;
use url::Url;

const ONLY_CLIENT_IS_COVERED: &str = "--allow-host covers only self.client of HttpUser and FastHttpUser; other Python code \
    in the locustfile can connect to any host";

/// How `self.client` sends in the processes that are started with these options.
#[must_use]
pub(crate) fn options_of(options: &RunOptions) -> ClientOptions {
    let allowed = &options.network.allowed_hosts;
    ClientOptions {
        is_stock: options.locust.client == LocustClient::Stock,
        allowed: (!allowed.is_empty()).then(|| allowed.clone().into()),
        dns: options.network.dns,
        pinned: options.network.pinned_addresses.as_slice().into(),
        side: options.against.as_ref().map(|_| Side::New),
        notices: None,
    }
}

/// Checks a run against the options that control where requests go, and logs what `--allow-host` does not cover.
///
/// # Errors
/// If the host of a user class is not allowed, or requests are meant for a Unix socket.
pub(crate) fn check_destinations(scenario: &Scenario, options: &RunOptions) -> anyhow::Result<()> {
    ensure!(
        options.network.unix_socket.is_none(),
        "--unix-socket is for scenario files and users in Rust, not for locustfiles"
    );
    check_hosts(scenario, &options.network.allowed_hosts)
}

fn check_hosts(scenario: &Scenario, allowed: &[AllowedHost]) -> anyhow::Result<()> {
    if allowed.is_empty() {
        return Ok(());
    }
    // What is no URL with a server is the host of another client.
    for url in hosts::base_urls(scenario).filter_map(|base| Url::parse(base).ok()) {
        let (Some(server), port) = (url.host_str(), url.port_or_known_default()) else { continue };
        let authority = &url[url::Position::BeforeHost..url::Position::AfterPort];
        ensure!(allowed.iter().any(|host| host.permits_server(server, port)), host_not_allowed(&authority, allowed));
    }
    Ok(())
}

/// The runner of a run that passes [`check_destinations`]. It adds the notice to the run.
///
/// # Errors
/// As [`check_destinations`].
pub(crate) fn restrict(
    runner: Arc<dyn ExternalRunner>,
    scenario: &Scenario,
    options: &RunOptions,
) -> anyhow::Result<Arc<dyn ExternalRunner>> {
    check_destinations(scenario, options)?;
    Ok(if options.network.allowed_hosts.is_empty() { runner } else { Arc::new(RestrictedRunner(runner)) })
}

#[derive(Debug)]
struct RestrictedRunner(Arc<dyn ExternalRunner>);

impl ExternalRunner for RestrictedRunner {
    fn to_old_side(&self, host: &str) -> Result<Arc<dyn ExternalRunner>, String> {
        self.0.to_old_side(host)
    }

    fn prepare(
        &self,
        scenario: &Scenario,
        assignment: &Assignment,
        links: &RunLinks,
        services: EngineServices,
    ) -> Pin<Box<dyn Future<Output = Result<Box<dyn UserPool>, Arc<str>>>>> {
        links.notices.raise(Notice::new(Code::HostsPartlyRestricted, ONLY_CLIENT_IS_COVERED));
        self.0.prepare(scenario, assignment, links, services)
    }
}

#[cfg(test)]
mod tests {
    use akrida_locust::python::outline::{Class, Outline, Task};
    use akrida_model::bundle::BundleSelection;

    use super::*;
    use crate::select_classes;

    fn check(host: &str) -> Result<(), String> {
        let tasks = vec![Task { name: "t".to_owned(), weight: 1, tasks: None }];
        let class = Class { name: "A".to_owned(), weight: 1.0, fixed_count: 0, host: None, needs_host: true, tasks };
        let outline = Outline { classes: vec![class], ..Outline::default() };
        let selection = BundleSelection { host: Some(host.to_owned()), ..BundleSelection::default() };
        let scenario = select_classes(&outline, "l.py", &selection).expect("a scenario");
        check_hosts(&scenario, &["a.test:443".parse().expect("a host")]).map_err(|error| error.to_string())
    }

    #[test]
    fn a_host_that_is_a_url_must_be_allowed() {
        assert_eq!(["https://a.test/shop", "broker.test:1883", "queue"].map(check), [Ok(()), Ok(()), Ok(())]);
        let refused = |server| Err(format!("host not allowed: {server}; --allow-host names a.test:443"));
        assert_eq!(check("https://ann:secret@a.test:8443"), refused("a.test:8443"));
        assert_eq!(check("https://b.test"), refused("b.test"));
    }
}
