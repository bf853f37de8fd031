//! Prepares the HTTP settings of users, from the options and the hosts of the scenario.

use std::collections::BTreeSet;
use std::fmt;
use std::net::UdpSocket;

use akrida_actors::user::program::Program;
use akrida_http::allowed_hosts::AllowedHost;
use akrida_http::{HttpOptions, dns};
use akrida_scenario::dns::DnsPolicy;
use akrida_scenario::hosts;
use akrida_scenario::model::{Scenario, UserClass};
use akrida_tls::client::{self, TlsOptions};
use anyhow::{Context, anyhow, bail, ensure};
use url::Url;

use crate::options::RunOptions;

/// Refuses a scenario with requests that cannot be sent, builds the TLS settings and looks up the hosts.
pub async fn http_options(scenario: &Scenario, options: &RunOptions) -> anyhow::Result<HttpOptions> {
    let problems = Program::problems(scenario);
    if !problems.is_empty() {
        bail!(problems.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"));
    }
    let tls = TlsOptions {
        insecure: options.tls.insecure,
        ca_file: options.tls.ca.clone(),
        client_certificate: options.tls.client.as_ref().map(|client| client.certificate.clone()),
        client_key: options.tls.client.as_ref().map(|client| client.key.clone()),
    };
    check_sources(scenario)?;
    check_hosts(scenario, &options.allowed_hosts)?;
    let addresses = dns::look_up_all(&names(scenario, options.dns)).await.context("look-up before the run")?;
    let allowed = &options.allowed_hosts;
    let allowed = (!allowed.is_empty()).then(|| allowed.clone().into());
    Ok(HttpOptions { tls: Some(client::build(&tls)?), dns: options.dns, addresses, allowed, ..HttpOptions::default() })
}

/// The names to connect to that are known before the run. Where there is a proxy that is its own, for it resolves the
/// others.
fn names(scenario: &Scenario, of_all: Option<DnsPolicy>) -> BTreeSet<String> {
    let name = |class: &UserClass| match &class.connection.proxy {
        Some(proxy) => Some(proxy.host.to_string()),
        None => Url::parse(hosts::base_url(scenario, class)?).ok()?.host_str().map(str::to_owned),
    };
    let policy = |class: &UserClass| of_all.unwrap_or(class.connection.dns);
    let early = scenario.classes.iter().filter(|class| policy(class) != DnsPolicy::PerConnection);
    early.filter_map(name).collect()
}

/// Refuses hosts that requests may not go to, as far as they are known now.
fn check_hosts(scenario: &Scenario, allowed: &[AllowedHost]) -> anyhow::Result<()> {
    if allowed.is_empty() {
        return Ok(());
    }
    let refused = |server: &dyn fmt::Display| host_not_allowed(server, allowed);
    for target in Program::known_targets(scenario) {
        ensure!(allowed.iter().any(|host| host.permits(&target)), refused(target.authority()));
    }
    // Those of other protocols are no targets of HTTP requests.
    for url in hosts::base_urls(scenario).filter_map(|base| Url::parse(base).ok()) {
        let (server, port) = (url.host_str().unwrap_or_default(), url.port_or_known_default());
        ensure!(allowed.iter().any(|host| host.permits_server(server, port)), refused(&server));
    }
    // A server that is named as a proxy gets every request, wherever the request is for.
    for proxy in scenario.classes.iter().filter_map(|class| class.connection.proxy.as_ref()) {
        let (server, port) = (proxy.host_in_urls(), proxy.port);
        let is_allowed = allowed.iter().any(|host| host.permits_server(&server, Some(port)));
        ensure!(is_allowed, refused(&format_args!("{server}:{port} (connection.proxy)")));
    }
    Ok(())
}

pub(crate) fn host_not_allowed(server: &dyn fmt::Display, allowed: &[AllowedHost]) -> anyhow::Error {
    let list = allowed.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
    anyhow!("host not allowed: {server}; --allow-host names {list}")
}

/// Refuses source addresses that are not this machine's.
fn check_sources(scenario: &Scenario) -> anyhow::Result<()> {
    for source in scenario.classes.iter().flat_map(|class| &*class.connection.sources) {
        UdpSocket::bind((*source, 0)).with_context(|| format!("connection.source {source} cannot be used"))?;
    }
    Ok(())
}
