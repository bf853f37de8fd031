//! Opens connections: name, TCP, TLS, each timed.

mod handshake;
pub(crate) mod race;

use std::cell::{Cell, OnceCell};
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Instant;

use actix_http::Uri;
use actix_http::uri::Authority;
use actix_rt::net::TcpStream;
use actix_service::Service;
use actix_tls::connect::rustls_0_23::TlsConnector;
use actix_tls::connect::rustls_0_23::reexports::AsyncTlsStream;
use actix_tls::connect::{ConnectError, ConnectInfo, Connection, Host};
use akrida_model::http::connection::ConnectionRules;
use akrida_model::ids::UserIndex;
use akrida_model::plan::spread::Dimension;
use futures_util::future::LocalBoxFuture;
use rustls::client::Resumption;
use rustls::{ClientConfig, HandshakeKind};
use tokio::net::TcpSocket;

use self::handshake::PendingHandshake;
use self::race::{Dialer, Race};
use crate::connection::MeteredStream;
use crate::error::{GeneratorFault, HttpError};
use crate::meter::Meter;
use crate::network::Network;
use crate::routes::{Server, TakenRoute};
use crate::stream::Stream;
use crate::{limits, pinned_addresses, proxy, unix_socket};

/// What the clients of one user share.
pub(super) struct User {
    index: UserIndex,
    /// In an open model: its class, and the number of its current task.
    arrival: Cell<Option<(u32, u32)>>,
    tls_sessions: OnceCell<Box<Resumption>>,
}

impl User {
    pub(super) fn new(index: UserIndex) -> Self {
        Self { index, arrival: Cell::new(None), tls_sessions: OnceCell::new() }
    }

    pub(super) fn begin_arrival(&self, class: usize) {
        self.arrival.set(Some((class as u32, self.task().map_or(0, |task| task.wrapping_add(1)))));
    }

    /// `None` in a closed model.
    #[inline]
    pub(super) fn task(&self) -> Option<u32> {
        self.arrival.get().map(|(_, task)| task)
    }
}

#[derive(Clone)]
pub(super) struct UserConnector {
    pub(super) network: Rc<Network>,
    pub(super) meter: Rc<Meter>,
    pub(super) user: Rc<User>,
    pub(super) rules: Rc<ConnectionRules>,
}

/// A new connection, and its route if there were several to choose from.
pub(super) struct Connected {
    pub(super) stream: Stream,
    pub(super) route: Option<TakenRoute>,
}

impl UserConnector {
    /// Opens a connection, with TLS if the [`Meter`] specifies it. With a proxy, a plaintext connection goes to the
    /// proxy itself. A WebSocket's connection is tunnelled instead, and never uses HTTP/2.
    ///
    /// Every connection is opened here and is reused only for its own server, so this is where hosts are restricted.
    pub(super) async fn connect(&self, server: &Authority, port: u16, websocket: bool) -> Result<Connected, HttpError> {
        let host = server.host();
        if !self.network.permits(host, port) {
            return Err(HttpError::NotAllowed(server.as_str().into()));
        }
        self.network.note_destination(host, port);
        self.meter.on_opening();
        let started = Instant::now();
        // A literal IPv6 address stands in brackets in a URL and nowhere else.
        let bare = host.trim_start_matches('[').trim_end_matches(']');
        let (stream, route) = match &self.rules.proxy {
            None => self.open(bare, port).await?,
            Some(proxy) => {
                let (mut stream, route) = self.open(&proxy.host, proxy.port).await.map_err(proxy::unreachable)?;
                if websocket || self.meter.https() || self.rules.http2_only {
                    let is_h2c = !websocket && !self.meter.https();
                    proxy::open_tunnel(&mut stream, proxy, (host, port), is_h2c).await?;
                }
                (stream, route)
            }
        };
        self.meter.on_connected(started.elapsed());
        self.meter.on_route(route.as_ref());
        if !self.meter.https() {
            return Ok(Connected { stream: Stream::Plain(stream), route });
        }
        // With a proxy the route is the proxy's, which has no part in the handshake.
        let direct = route.as_ref().filter(|_| self.rules.proxy.is_none());
        // Boxed: otherwise it would decide the size of every future that may connect.
        let stream = Box::pin(self.handshake_on(direct, bare, stream, self.rules.http2 && !websocket)).await?;
        Ok(Connected { stream, route })
    }

    async fn open(&self, host: &str, port: u16) -> Result<(TcpStream, Option<TakenRoute>), HttpError> {
        if let Some(path) = self.unix_socket()? {
            return Ok((unix_socket::connect(path).await?, None));
        }
        let pinned = pinned_addresses::find(&self.network.pinned, host, port);
        let found = match &pinned {
            Some(addresses) => Rc::clone(addresses),
            None => self.network.resolver.resolve(host, self.rules.dns).await?,
        };
        let class = self.user.arrival.get().map(|(class, _)| class as usize);
        // The counts by address must be whole if the name gets other addresses later.
        let is_counted =
            found.len() > 1 || (pinned.is_none() && self.network.resolver.may_change(host, self.rules.dns));
        if let [only] = *found
            && !is_counted
            && (class.is_none() || self.rules.sources.len() < 2)
        {
            return Ok((self.dial(SocketAddr::new(only, port), None).await?, None));
        }
        let mut addresses = found.to_vec();
        if pinned.is_none() {
            // Name servers rotate their answers, and all workers must number the addresses alike.
            addresses.sort_unstable();
        }
        let routes =
            self.network.routes.find_routes((host.into(), port, class), addresses, &self.rules.sources, is_counted);
        let (stream, index) = Race::new(self, &routes).run().await?;
        Ok((stream, Some(TakenRoute { routes, index: index as u32, task: Cell::new(self.user.task().unwrap_or(0)) })))
    }

    /// The socket to connect to in place of any server. Where hosts are restricted, a scenario cannot choose one.
    fn unix_socket(&self) -> Result<Option<&str>, HttpError> {
        match (&self.network.unix_socket, &self.rules.unix_socket) {
            (None, Some(path)) if self.network.allowed.is_some() => Err(HttpError::NotAllowed((**path).into())),
            (of_process, of_class) => Ok(of_process.as_deref().or(of_class.as_deref())),
        }
    }

    async fn dial(&self, address: SocketAddr, source: Option<IpAddr>) -> Result<TcpStream, HttpError> {
        let stream = if self.rules.sources.is_empty() {
            TcpStream::connect(address).await.map_err(|error| failure_to_reach(&error, || has_way_to(address)))?
        } else {
            dial_from(source.or_else(|| self.choose_source(address)).ok_or(HttpError::NoSource)?, address).await?
        };
        // Only a latency would suffer if the kernel refused, and it refuses for a dead connection alone.
        let _ = stream.set_nodelay(true);
        Ok(stream)
    }

    /// Finds out whether a server that has lost a race is silent, or only far away. No request waits for this.
    async fn probe(self, server: Rc<Server>) {
        let began = Instant::now();
        if let Ok(Ok(_)) = tokio::time::timeout(limits::ATTEMPT_DELAY_MAX, self.dial(server.address, None)).await {
            server.note_lone_connect(began.elapsed());
        }
    }

    /// One of the target's address family. A user of an open model takes another one for each task.
    fn choose_source(&self, address: SocketAddr) -> Option<IpAddr> {
        let of_family = || self.rules.sources.iter().copied().filter(|source| source.is_ipv4() == address.is_ipv4());
        let number = self.user.index.0 + u64::from(self.user.task().unwrap_or(0));
        of_family().nth(Dimension::Source.place(number, of_family().count()))
    }

    async fn handshake_on(
        &self,
        route: Option<&TakenRoute>,
        host: &str,
        stream: TcpStream,
        http2: bool,
    ) -> Result<Stream, HttpError> {
        let pending = route.map(|route| PendingHandshake::begin(self, route));
        let result = self.handshake(host, stream, http2).await.map(|stream| Stream::Tls(Box::new(stream)));
        match pending {
            Some(pending) => pending.finish(result),
            None => result,
        }
    }

    async fn handshake(
        &self,
        host: &str,
        stream: TcpStream,
        http2: bool,
    ) -> Result<AsyncTlsStream<TcpStream>, HttpError> {
        let shared = if http2 { &self.network.tls_http2 } else { &self.network.tls };
        let mut config = shared.clone().ok_or(HttpError::TlsNotSetUp)?;
        if self.rules.resumes_tls {
            let create = || Box::new(Resumption::in_memory_sessions(limits::TLS_SESSIONS_MAX));
            Arc::<ClientConfig>::make_mut(&mut config).resumption =
                (**self.user.tls_sessions.get_or_init(create)).clone();
        }
        let name = ServerName(self.rules.find_server_name(host).into());
        let started = Instant::now();
        let connection = TlsConnector::service(config).call(Connection::new(name, stream)).await;
        self.meter.on_handshake(started.elapsed());
        let stream = connection.map_err(|error| HttpError::from_handshake(&error))?.into_parts().0;
        self.network.note_handshake(stream.get_ref().1.handshake_kind() == Some(HandshakeKind::Resumed));
        Ok(stream)
    }
}

impl Dialer for UserConnector {
    fn number(&self) -> u64 {
        self.user.index.0
    }

    fn attempt(&self, address: SocketAddr, source: Option<IpAddr>) -> LocalBoxFuture<'_, Result<TcpStream, HttpError>> {
        Box::pin(self.dial(address, source))
    }

    fn note_failure(&self, server: &Rc<Server>, error: &HttpError) {
        if error.is_timeout() && !server.is_left() {
            actix_rt::spawn(self.clone().probe(Rc::clone(server)));
        }
        self.network.note_failed_connect(server, error);
    }

    fn note_interruption(&self, error: HttpError) {
        self.meter.on_connect_error(error);
    }
}

async fn dial_from(source: IpAddr, address: SocketAddr) -> Result<TcpStream, HttpError> {
    let failed = |error: io::Error| HttpError::from_io(&error);
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }.map_err(failed)?;
    akrida_os::defer_port_choice(&socket);
    let bound = socket.bind(SocketAddr::new(source, 0));
    bound.map_err(|error| GeneratorFault::of_bind(&error).map_or_else(|| failed(error), HttpError::Generator))?;
    socket.connect(address).await.map_err(failed)
}

/// Classifies a connect error. The kernel returns the same error when local ports are exhausted and when this machine
/// has no source address that the peer could reply to, as with IPv6 in a container that lacks it.
pub(crate) fn failure_to_reach(error: &io::Error, has_way: impl Fn() -> bool) -> HttpError {
    match HttpError::from_io(error) {
        HttpError::Generator(GeneratorFault::LocalPorts) if !has_way() => HttpError::Unreachable,
        other => other,
    }
}

/// Whether this machine has an address that another one could answer to. Sends nothing.
pub(crate) fn has_way_to(address: SocketAddr) -> bool {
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
                Ok(connected) => Ok(Connection::new(info.request().clone(), MeteredStream::new(connected, meter))),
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
    use crate::HttpOptions;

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
            user: Rc::new(User::new(UserIndex(user))),
            rules: Rc::default(),
        });
        for connector in &connectors {
            connector.open("server.test", port).await.expect("listens");
        }
        drop(listener);
        for connector in &connectors {
            let failure = connector.open("server.test", port).await.expect_err("listens no more");
            assert_eq!(failure.to_string(), "connection refused at 127.0.0.1", "user {}", connector.user.index.0);
        }
    }
}
