//! Opens connections: name, TCP, TLS, each timed.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Instant;

use actix_http::Uri;
use actix_http::uri::Authority;
use actix_rt::net::TcpStream;
use actix_service::Service;
use actix_tls::connect::rustls_0_23::reexports::AsyncTlsStream;
use actix_tls::connect::rustls_0_23::{TlsConnector, TlsConnectorService};
use actix_tls::connect::{ConnectError, ConnectInfo, Connection, Host};
use akrida_model::http::connection::ConnectionRules;
use akrida_model::ids::UserIndex;
use futures_util::future::LocalBoxFuture;
use rustls::ClientConfig;
use tokio::net::TcpSocket;

use crate::allowed_hosts::AllowedHost;
use crate::connection::MeteredStream;
use crate::dns::Resolver;
use crate::error::{GeneratorFault, HttpError};
use crate::lean::Scratch;
use crate::meter::Meter;
use crate::observe::Observer;
use crate::pinned_addresses::{self, PinnedAddresses};
use crate::stream::Stream;
use crate::{HttpOptions, counts, proxy, unix_socket};

/// What the connections of an arbiter share.
pub struct Network {
    resolver: Resolver,
    pinned: Arc<[PinnedAddresses]>,
    unix_socket: Option<Arc<str>>,
    tls: Option<TlsConnectorService>,
    /// The same, which also offers HTTP/2.
    tls_http2: Option<TlsConnectorService>,
    pub(super) scratch: Scratch,
    /// Servers to which one user keeps an idle connection.
    pub(super) idle_servers_max: usize,
    allowed: Option<Arc<[AllowedHost]>>,
    pub(super) observer: Option<Rc<dyn Observer>>,
}

impl std::fmt::Debug for Network {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Network").field("resolver", &self.resolver).finish_non_exhaustive()
    }
}

impl Network {
    /// The network as the users of one arbiter see it.
    #[must_use]
    pub fn new(options: &HttpOptions) -> Self {
        counts::run_begins();
        Self {
            resolver: Resolver::new(options.dns, options.addresses.clone(), options.kept.names),
            pinned: options.pinned.clone(),
            unix_socket: options.unix_socket.clone(),
            tls: options.tls.clone().map(TlsConnector::service),
            tls_http2: options.tls.as_deref().map(|tls| {
                let mut offering: ClientConfig = tls.clone();
                offering.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
                TlsConnector::service(Arc::new(offering))
            }),
            scratch: Scratch::default(),
            idle_servers_max: options.kept.idle_servers,
            allowed: options.allowed.clone(),
            observer: None,
        }
    }

    pub(super) fn permits(&self, host: &str, port: u16) -> bool {
        self.allowed.as_deref().is_none_or(|allowed| allowed.iter().any(|one| one.permits_server(host, Some(port))))
    }

    /// The same, with an observer that sees every exchange.
    #[must_use]
    pub fn observed_by(self, observer: Option<Rc<dyn Observer>>) -> Self {
        Self { observer, ..self }
    }
}

#[derive(Clone)]
pub(super) struct UserConnector {
    pub(super) network: Rc<Network>,
    pub(super) meter: Rc<Meter>,
    pub(super) user: UserIndex,
    pub(super) rules: Rc<ConnectionRules>,
}

impl UserConnector {
    /// Opens a connection, with TLS if the [`Meter`] specifies it. With a proxy, a plaintext connection goes to the
    /// proxy itself. A WebSocket's connection is tunnelled instead, and never uses HTTP/2.
    ///
    /// Every connection is opened here and is reused only for its own server, so this is where hosts are restricted.
    pub(super) async fn connect(&self, server: &Authority, port: u16, websocket: bool) -> Result<Stream, HttpError> {
        let host = server.host();
        if !self.network.permits(host, port) {
            return Err(HttpError::NotAllowed(server.as_str().into()));
        }
        self.meter.on_opening();
        let started = Instant::now();
        // A literal IPv6 address stands in brackets in a URL and nowhere else.
        let bare = host.trim_start_matches('[').trim_end_matches(']');
        let stream = match &self.rules.proxy {
            None => self.open(bare, port).await?,
            Some(proxy) => {
                let mut stream = self.open(&proxy.host, proxy.port).await.map_err(proxy::unreachable)?;
                if websocket || self.meter.https() || self.rules.http2_only {
                    let is_h2c = !websocket && !self.meter.https();
                    proxy::open_tunnel(&mut stream, proxy, (host, port), is_h2c).await?;
                }
                stream
            }
        };
        self.meter.on_connected(started.elapsed());
        Ok(if self.meter.https() {
            Stream::Tls(Box::new(self.handshake(bare, stream, self.rules.http2 && !websocket).await?))
        } else {
            Stream::Plain(stream)
        })
    }

    /// Tries the addresses of a name in turn. User `k` begins with the `k`-th, so that users spread over all of them.
    async fn open(&self, host: &str, port: u16) -> Result<TcpStream, HttpError> {
        if let Some(path) = self.unix_socket()? {
            return unix_socket::connect(path).await;
        }
        let addresses = match pinned_addresses::find(&self.network.pinned, host, port) {
            Some(addresses) => addresses,
            None => self.network.resolver.resolve(host, self.rules.dns).await?,
        };
        let first = (self.user.0 % addresses.len() as u64) as usize;
        let mut failure = None;
        for address in addresses.iter().cycle().skip(first).take(addresses.len()) {
            match self.dial(SocketAddr::new(*address, port)).await {
                Ok(stream) => {
                    // Only a latency would suffer if the kernel refused, and it refuses for a dead connection alone.
                    let _ = stream.set_nodelay(true);
                    return Ok(stream);
                }
                Err(fault) if fault.is_generator_fault() => return Err(fault),
                // Keep the earlier error: an address that is unreachable from here reveals less about the server.
                Err(HttpError::Unreachable | HttpError::NoSource) if failure.is_some() => {}
                Err(error) => failure = Some(error),
            }
        }
        Err(failure.unwrap_or_else(|| HttpError::HostNotFound(host.into())))
    }

    /// The socket to connect to in place of any server. Where hosts are restricted, a scenario cannot choose one.
    fn unix_socket(&self) -> Result<Option<&str>, HttpError> {
        match (&self.network.unix_socket, &self.rules.unix_socket) {
            (None, Some(path)) if self.network.allowed.is_some() => Err(HttpError::NotAllowed((**path).into())),
            (of_process, of_class) => Ok(of_process.as_deref().or(of_class.as_deref())),
        }
    }

    /// Connects from the user's own source address, if there are any to choose from. User `k` has the `k`-th of those of
    /// the target's address family.
    async fn dial(&self, address: SocketAddr) -> Result<TcpStream, HttpError> {
        let failed = |error: io::Error| HttpError::from_io(&error);
        if self.rules.sources.is_empty() {
            let connected = TcpStream::connect(address).await;
            return connected.map_err(|error| failure_to_reach(&error, || has_way_to(address)));
        }
        let of_family = || self.rules.sources.iter().filter(|source| source.is_ipv4() == address.is_ipv4());
        let count = of_family().count().max(1) as u64;
        let source = of_family().nth((self.user.0 % count) as usize).ok_or(HttpError::NoSource)?;
        let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }.map_err(failed)?;
        let bound = socket.bind(SocketAddr::new(*source, 0));
        bound.map_err(|error| GeneratorFault::of_bind(&error).map_or_else(|| failed(error), HttpError::Generator))?;
        socket.connect(address).await.map_err(failed)
    }

    async fn handshake(
        &self,
        host: &str,
        stream: TcpStream,
        http2: bool,
    ) -> Result<AsyncTlsStream<TcpStream>, HttpError> {
        let tls = if http2 { &self.network.tls_http2 } else { &self.network.tls };
        let tls = tls.as_ref().ok_or(HttpError::TlsNotSetUp)?;
        let started = Instant::now();
        let connection = tls.call(Connection::new(ServerName(host.into()), stream)).await;
        self.meter.on_handshake(started.elapsed());
        connection.map(|connection| connection.into_parts().0).map_err(|error| HttpError::from_handshake(&error))
    }
}

/// Classifies a connect error. The kernel returns the same error when local ports are exhausted and when this machine
/// has no source address that the peer could reply to, as with IPv6 in a container that lacks it.
fn failure_to_reach(error: &io::Error, has_way: impl Fn() -> bool) -> HttpError {
    match HttpError::from_io(error) {
        HttpError::Generator(GeneratorFault::LocalPorts) if !has_way() => HttpError::Unreachable,
        other => other,
    }
}

/// Whether this machine has an address that another one could answer to. Sends nothing.
fn has_way_to(address: SocketAddr) -> bool {
    let any = if address.is_ipv4() { IpAddr::from(Ipv4Addr::UNSPECIFIED) } else { Ipv6Addr::UNSPECIFIED.into() };
    let found = UdpSocket::bind((any, 0)).and_then(|socket| socket.connect(address));
    !found.is_err_and(|error| error.kind() == io::ErrorKind::AddrNotAvailable)
}

/// The name that a certificate must be for.
pub(super) struct ServerName(pub(super) Box<str>);

impl Host for ServerName {
    fn hostname(&self) -> &str {
        &self.0
    }
}

impl Service<ConnectInfo<Uri>> for UserConnector {
    type Response = Connection<Uri, MeteredStream>;
    type Error = ConnectError;
    type Future = LocalBoxFuture<'static, Result<Self::Response, Self::Error>>;

    actix_service::always_ready!();

    fn call(&self, info: ConnectInfo<Uri>) -> Self::Future {
        let connector = self.clone();
        Box::pin(async move {
            let meter = Rc::clone(&connector.meter);
            let server = info.request().authority().ok_or(ConnectError::InvalidInput)?;
            match connector.connect(server, info.port(), false).await {
                Ok(stream) => Ok(Connection::new(info.request().clone(), MeteredStream::new(stream, meter))),
                Err(error) => {
                    // The meter carries the real error: awc's own type has no room for it.
                    meter.on_connect_error(error);
                    Err(ConnectError::Unresolved)
                }
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use nix::errno::Errno;

    use super::*;

    #[test]
    fn a_machine_without_an_address_of_the_family_has_not_run_out_of_ports() {
        let failure = |errno: Errno, has_way| {
            failure_to_reach(&io::Error::from_raw_os_error(errno as i32), || has_way).to_string()
        };
        assert_eq!(failure(Errno::EADDRNOTAVAIL, true), "no local ports left");
        assert_eq!(failure(Errno::EADDRNOTAVAIL, false), "host unreachable");
        assert_eq!(failure(Errno::ECONNREFUSED, false), "connection refused");
        assert!(has_way_to(SocketAddr::from(([127, 0, 0, 1], 9))));
    }

    #[actix_rt::test]
    async fn an_address_that_cannot_be_reached_hides_neither_the_next_one_nor_its_failure() {
        // The kernel opens no connection to all hosts of a network.
        let addresses: Vec<IpAddr> = vec![Ipv4Addr::BROADCAST.into(), Ipv4Addr::LOCALHOST.into()];
        let known = Arc::new(BTreeMap::from([("server.test".into(), addresses)]));
        let network = Rc::new(Network::new(&HttpOptions { addresses: known, ..HttpOptions::default() }));
        let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).expect("binds");
        let port = listener.local_addr().expect("is bound").port();
        let connectors = [0, 1].map(|user| UserConnector {
            network: Rc::clone(&network),
            meter: Rc::default(),
            user: UserIndex(user),
            rules: Rc::default(),
        });
        for connector in &connectors {
            connector.open("server.test", port).await.expect("listens");
        }
        drop(listener);
        for connector in &connectors {
            let failure = connector.open("server.test", port).await.expect_err("listens no more");
            assert_eq!(failure, HttpError::ConnectionRefused, "user {}", connector.user.0);
        }
    }
}
