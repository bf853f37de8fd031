//! Prepares the users of a paired run's old side: those of the new side, with another host.

use std::sync::Arc;
use std::time::Duration;

use akrida_actors::engine::{OldSide, Prepared};
use akrida_http::{HttpOptions, pinned_addresses};
use akrida_notice::Notices;
use akrida_scenario::model::Scenario;
use akrida_text::url_credentials::without_login;
use anyhow::{Context, anyhow, ensure};
use futures_util::future::select_ok;
use tokio::net::{TcpStream, lookup_host};
use tokio::time::timeout;
use url::Url;

use crate::http_setup::{host_not_allowed, http_options};
use crate::options::NetworkOptions;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// Others may be those of datagrams.
const TCP_SCHEMES: [&str; 5] = ["http", "https", "ws", "wss", "tcp"];

/// The old side of these users, which loads `host`.
pub(crate) async fn prepare(new: &Prepared, host: &str, options: &NetworkOptions) -> anyhow::Result<Box<OldSide>> {
    let context = || format!("--against {}", without_login(host));
    let mut scenario = Scenario { host: Some(host.trim_end_matches('/').into()), ..(*new.scenario).clone() };
    scenario.hooks.host = None;
    scenario.classes.iter_mut().for_each(|class| class.host = None);
    let url = Url::parse(host).ok().filter(Url::has_host);
    url.iter().try_for_each(|url| check_allowed(url, options)).with_context(context)?;
    let (http, external_runner) = match &new.external_runner {
        Some(runner) => {
            (HttpOptions::default(), Some(runner.to_old_side(host).map_err(anyhow::Error::msg).with_context(context)?))
        }
        None => {
            let http = http_options(&scenario, options).await.with_context(context)?;
            (HttpOptions { kept: new.http.kept, ..http }, None)
        }
    };
    let rules = || scenario.classes.iter().map(|class| &class.connection);
    ensure!(
        options.unix_socket.is_none() && rules().all(|rules| rules.unix_socket.is_none()),
        "--against conflicts with a Unix socket, which would get the requests of both sides; give each build a port"
    );
    let is_direct = rules().all(|rules| rules.proxy.is_none());
    let failure = match url.filter(|url| is_direct && TCP_SCHEMES.contains(&url.scheme())) {
        Some(url) => connect(&url, options).await.err(),
        None => None,
    };
    Ok(Box::new(OldSide {
        unreachable: failure.map(|error| format!("{}: the old side is unreachable: {error}", context()).into()),
        prepared: Prepared {
            scenario: Arc::new(scenario),
            http,
            external_runner,
            notices: Notices::default(),
            old_side: None,
        },
    }))
}

fn check_allowed(url: &Url, options: &NetworkOptions) -> anyhow::Result<()> {
    let (allowed, server) = (&options.allowed_hosts, url.host_str().unwrap_or_default());
    ensure!(
        allowed.is_empty() || allowed.iter().any(|one| one.permits_server(server, url.port_or_known_default())),
        host_not_allowed(&&url[url::Position::BeforeHost..url::Position::AfterPort], allowed)
    );
    Ok(())
}

/// Opens a connection to any address of a server, and closes it.
async fn connect(url: &Url, options: &NetworkOptions) -> anyhow::Result<()> {
    let Some((host, port)) = url.host_str().zip(url.port_or_known_default()) else { return Ok(()) };
    let pinned = pinned_addresses::find(&options.pinned_addresses, host, port);
    let pinned = pinned.map(|addresses| Vec::from_iter(addresses.iter().map(|address| (*address, port).into())));
    let connect_to_any = async {
        let addresses = match pinned {
            Some(addresses) => addresses,
            None => lookup_host((host.trim_matches(['[', ']']), port)).await?.collect(),
        };
        ensure!(!addresses.is_empty(), "{host} has no address");
        select_ok(addresses.into_iter().map(|address| Box::pin(TcpStream::connect(address)))).await?;
        Ok(())
    };
    let late = |_| anyhow!("no connection within {} s", CONNECT_TIMEOUT.as_secs());
    timeout(CONNECT_TIMEOUT, connect_to_any).await.map_err(late)?
}
