//! The flags for connections to the target.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use akrida_http::allowed_hosts::AllowedHost;
use akrida_http::pinned_addresses::PinnedAddresses;
use akrida_kind::options::LocustClient;
use akrida_model::http::connection::check_socket_path;
use akrida_model::http::dns::DnsPolicy;

/// How long a DNS result is cached with `--dns ttl`. The system's resolver does not report a record's TTL, so this
/// value replaces it.
const NAME_KEPT: Duration = Duration::from_secs(60);

/// How the target is reached.
#[derive(clap::Args, Clone, Debug)]
#[command(next_help_heading = "Connection")]
pub struct ConnectionFlags {
    /// Accept any certificate of the target
    #[arg(long)]
    pub insecure: bool,
    /// Certificate authority of the target, or its own certificate (PEM), in addition to the system's
    #[arg(long, value_name = "FILE")]
    pub cacert: Option<PathBuf>,
    /// Client certificate chain (PEM)
    #[arg(long, value_name = "FILE")]
    pub client_cert: Option<PathBuf>,
    /// Key of the client certificate (PEM)
    #[arg(long, value_name = "FILE")]
    pub client_key: Option<PathBuf>,
    /// Host that requests may go to; may be repeated [default: any]
    #[arg(long, visible_alias = "allow-hosts", value_name = "HOST[:PORT]", num_args = 1.., value_delimiter = ',')]
    pub allow_host: Vec<AllowedHost>,
    /// When to resolve the target's name, overriding the scenario: once, connection, or again after a time such
    /// as 30s [default: once; connection for a locustfile]
    #[arg(long, value_name = "WHEN", value_parser = dns)]
    pub dns: Option<DnsPolicy>,
    /// Connect to these addresses for a host and port, which stay in Host and TLS; may be repeated
    #[arg(long, value_name = "HOST:PORT:ADDRESS")]
    pub resolve: Vec<PinnedAddresses>,
    /// Connect to this Unix socket, whatever server a URL names
    #[arg(long, value_name = "PATH", value_parser = unix_socket)]
    pub unix_socket: Option<Arc<str>>,
    /// HTTP client behind self.client in a locustfile: native (Akrida) or stock (Locust) [default: native]
    #[arg(long, value_name = "CLIENT", value_parser = locust_client)]
    pub locust_client: Option<LocustClient>,
}

impl ConnectionFlags {
    /// Why `--resolve` would lead requests to a server that `--allow-host` leaves out.
    pub(crate) fn resolve_conflict(&self) -> Option<String> {
        let mut servers = self.resolve.iter().flat_map(|entry| entry.addresses.iter().map(|ip| (*ip, entry.port)));
        let is_allowed = |(ip, port): (IpAddr, u16)| {
            let host = if ip.is_ipv6() { format!("[{ip}]") } else { ip.to_string() };
            self.allow_host.is_empty()
                || self.allow_host.iter().any(|allowed| allowed.permits_server(&host, Some(port)))
        };
        let refused = SocketAddr::from(servers.find(|server| !is_allowed(*server))?);
        Some(format!("host not allowed: {refused}; --allow-host must list the addresses of --resolve, too"))
    }
}

fn unix_socket(text: &str) -> Result<Arc<str>, String> {
    check_socket_path(text).map(|()| text.into())
}

fn locust_client(text: &str) -> Result<LocustClient, String> {
    match text {
        "native" => Ok(LocustClient::Native),
        "stock" => Ok(LocustClient::Stock),
        _ => Err(format!("found {text:?}; allowed: native, stock")),
    }
}

fn dns(text: &str) -> Result<DnsPolicy, String> {
    if text == "ttl" {
        return Ok(DnsPolicy::Ttl(NAME_KEPT));
    }
    DnsPolicy::parse(text).map_err(|reason| format!("{reason}; allowed: once, connection, or a duration such as 30s"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_looked_up_as_in_a_scenario_or_each_minute() {
        let seconds = |seconds| Ok(DnsPolicy::Ttl(Duration::from_secs(seconds)));
        assert_eq!([dns("ttl"), dns("30s"), dns("1h30m")], [seconds(60), seconds(30), seconds(5_400)]);
        assert_eq!([dns("once"), dns("connection")], [Ok(DnsPolicy::Once), Ok(DnsPolicy::PerConnection)]);
        let refused = dns("never").expect_err("no such time");
        assert_eq!(refused, "found \"never\"; allowed: once, connection, or a duration such as 30s");
    }
}
