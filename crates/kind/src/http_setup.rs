//! Prepares the HTTP settings of users, from the options and the hosts of the scenario.

use std::collections::BTreeSet;
use std::fmt;
use std::net::UdpSocket;
use std::os::unix::fs::FileTypeExt as _;

use akrida_actors::observer::ObserverOptions;
use akrida_http::allowed_hosts::AllowedHost;
use akrida_http::{HttpOptions, dns, pinned_addresses};
use akrida_model::http::dns::DnsPolicy;
use akrida_scenario::hosts;
use akrida_scenario::model::{Scenario, UserClass};
use akrida_tls::client::{self, TlsOptions};
use akrida_users::steps::program::Program;
use anyhow::{Context, anyhow, bail, ensure};
use url::Url;

use crate::options::NetworkOptions;

/// Refuses a scenario with requests that cannot be sent, builds the TLS settings and looks up the hosts.
pub async fn http_options(scenario: &Scenario, options: &NetworkOptions) -> anyhow::Result<HttpOptions> {
    let scenario = &*scenario.with_hook_classes();
    let problems = Program::problems(scenario);
    if !problems.is_empty() {
        bail!(problems.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"));
    }
    let tls = options.to_tls();
    check_sources(scenario)?;
    check_hosts(scenario, &options.allowed_hosts)?;
    check_unix_sockets(scenario, options)?;
    let addresses = dns::look_up_all(&names(scenario, options)).await.context("look-up before the run")?;
    let allowed = &options.allowed_hosts;
    let allowed = (!allowed.is_empty()).then(|| allowed.clone().into());
    Ok(HttpOptions {
        tls: Some(client::build(&tls)?),
        dns: options.dns,
        addresses,
        allowed,
        pinned: options.pinned_addresses.as_slice().into(),
        unix_socket: options.unix_socket.clone(),
        ..HttpOptions::default()
    })
}

/// The host and port that a class connects to. Where there is a proxy that is its own, for it resolves the others.
pub(crate) fn find_server(scenario: &Scenario, class: &UserClass) -> Option<(String, Option<u16>)> {
    if let Some(proxy) = &class.connection.proxy {
        return Some((proxy.host.to_string(), Some(proxy.port)));
    }
    let url = Url::parse(hosts::base_url(scenario, class)?).ok()?;
    Some((url.host_str()?.to_owned(), url.port_or_known_default()))
}

/// The names to connect to that are known before the run.
fn names(scenario: &Scenario, options: &NetworkOptions) -> BTreeSet<String> {
    let is_early = |class: &&UserClass| {
        let uses_tcp = options.unix_socket.is_none() && class.connection.unix_socket.is_none();
        uses_tcp && options.dns.unwrap_or(class.connection.dns) != DnsPolicy::PerConnection
    };
    let is_pinned = |host: &str, port| pinned_addresses::find(&options.pinned_addresses, host, port).is_some();
    let servers = scenario.classes.iter().filter(is_early).filter_map(|class| find_server(scenario, class));
    servers.filter(|(host, port)| !port.is_some_and(|port| is_pinned(host, port))).map(|(host, _)| host).collect()
}

/// Refuses Unix sockets that are missing, and those that a scenario names where hosts are restricted.
fn check_unix_sockets(scenario: &Scenario, options: &NetworkOptions) -> anyhow::Result<()> {
    for rules in scenario.classes.iter().map(|class| &class.connection) {
        let Some(path) = options.unix_socket.as_deref().or(rules.unix_socket.as_deref()) else { continue };
        // First, so that a scenario does not learn which files a restricted worker has.
        ensure!(
            options.unix_socket.is_some() || options.allowed_hosts.is_empty(),
            "Unix socket not allowed: {path} (connection.unix_socket); with --allow-host, only --unix-socket may name one"
        );
        ensure!(
            rules.proxy.is_none() && rules.sources.is_empty(),
            "--unix-socket cannot be combined with connection.proxy or connection.source"
        );
        let file = std::fs::metadata(path).with_context(|| format!("cannot use the Unix socket {path}"))?;
        ensure!(file.file_type().is_socket(), "cannot use the Unix socket {path}: not a socket");
    }
    Ok(())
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

/// The error for a server that `--allow-host` does not name.
pub fn host_not_allowed(server: &dyn fmt::Display, allowed: &[AllowedHost]) -> anyhow::Error {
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

impl NetworkOptions {
    /// How this process queries the server that observes the target.
    #[must_use]
    pub fn to_observer(&self) -> ObserverOptions {
        ObserverOptions {
            allowed_hosts: self.allowed_hosts.clone(),
            tls: self.to_tls(),
            access: self.observed_server.clone(),
        }
    }

    fn to_tls(&self) -> TlsOptions {
        TlsOptions {
            insecure: self.tls.insecure,
            ca_file: self.tls.ca.clone(),
            client_certificate: self.tls.client.as_ref().map(|client| client.certificate.clone()),
            client_key: self.tls.client.as_ref().map(|client| client.key.clone()),
        }
    }
}
