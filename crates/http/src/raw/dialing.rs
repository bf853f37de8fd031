//! Which address of its name a raw connection goes to.

use std::cell::Cell;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::rc::Rc;
use std::time::{Duration, Instant};

use actix_rt::net::TcpStream;
use akrida_model::http::dns::DnsPolicy;
use akrida_notice::{Code, Notice};
use futures_util::future::LocalBoxFuture;

use super::{Fault, RawConnection, RawNetwork, within};
use crate::connect::race::{Dialer, Race};
use crate::connect::{failure_to_reach, has_way_to};
use crate::error::HttpError;
use crate::pinned_addresses;
use crate::routes::{Routes, Server};

/// Connects. Addresses that the operator has pinned or has a policy for are used evenly; else the first is preferred, as
/// by Python. `limit` is for each address.
pub(super) async fn dial(
    network: &RawNetwork,
    RawConnection { host, port, number, .. }: &RawConnection,
    limit: Option<Duration>,
) -> Result<(TcpStream, Option<SpreadRoute>), Fault> {
    let pinned = pinned_addresses::find(&network.pinned, host, *port);
    let is_spread = network.has_dns_policy || pinned.is_some();
    let mut addresses = match pinned {
        Some(addresses) => addresses.to_vec(),
        None => network.resolver.resolve(host, DnsPolicy::PerConnection).await.map_err(|_| Fault::Lookup)?.to_vec(),
    };
    if let [only] = *addresses {
        return Ok((within(limit, TcpStream::connect(SocketAddr::new(only, *port))).await?, None));
    }
    let has_equals = || addresses[1..].iter().any(|other| other.is_ipv4() == addresses[0].is_ipv4());
    if is_spread {
        // Name servers rotate their answers.
        addresses.sort_unstable();
    } else if has_equals()
        && let Some(watcher) = network.on_unused_addresses.take()
    {
        let text = format!(
            "{host} has {} addresses, and connections go to the first that the resolver gives, as in Locust; \
             --dns once spreads them evenly",
            addresses.len()
        );
        let _ = watcher.send(Notice::new(Code::AddressesUnused, text));
    }
    let routes = network.routes.find_routes((host.clone(), *port, is_spread.then_some(0)), addresses, &[], true);
    let dialer =
        RawDialer { host, number: if is_spread { *number } else { 0 }, limit, fault: Cell::new(Fault::Timeout) };
    let (stream, index) = Race::new(&dialer, &routes).run().await.map_err(|_| dialer.fault.get())?;
    Ok((stream, is_spread.then_some(SpreadRoute { routes, index })))
}

/// The route of a connection to a name whose addresses are used evenly.
pub(super) struct SpreadRoute {
    routes: Rc<Routes>,
    index: usize,
}

impl SpreadRoute {
    /// Only a stall counts against the address. After any other failure, Python makes the connections to that server.
    pub(super) fn note_handshake(&self, host: &str, fault: Option<&Fault>) {
        match fault {
            None => self.routes.note_handshake(self.index),
            Some(Fault::Timeout) => {
                let (server, error) = (&self.routes.all[self.index].server, HttpError::stalled_handshake());
                let is_first = server.failed_connects.borrow().is_none();
                if self.routes.note_failed_handshake(self.index, &error, Instant::now()) && is_first {
                    warn_of_failure(server, host, &error);
                }
            }
            Some(_) => {}
        }
    }
}

fn warn_of_failure(server: &Server, host: &str, error: &HttpError) {
    if server.id.is_some() {
        tracing::warn!("{} of {host}: {error}; connections try its other addresses", server.address);
    }
}

struct RawDialer<'a> {
    host: &'a str,
    number: u64,
    limit: Option<Duration>,
    /// Python reports that of the last attempt.
    fault: Cell<Fault>,
}

impl Dialer for RawDialer<'_> {
    fn number(&self) -> u64 {
        self.number
    }

    fn attempt(&self, address: SocketAddr, _: Option<IpAddr>) -> LocalBoxFuture<'_, Result<TcpStream, HttpError>> {
        Box::pin(async move {
            let connected = within(self.limit, TcpStream::connect(address)).await;
            connected.inspect_err(|fault| self.fault.set(*fault)).map_err(|fault| match fault {
                Fault::Os(number) => failure_to_reach(&io::Error::from_raw_os_error(number), || has_way_to(address)),
                _ => HttpError::ConnectionTimedOut,
            })
        })
    }

    fn note_failure(&self, server: &Rc<Server>, error: &HttpError) {
        // Many machines and local servers have no IPv6.
        let is_usual = server.address.is_ipv6() && !error.is_timeout();
        if server.failed_connects.borrow().is_none() && !is_usual {
            warn_of_failure(server, self.host, error);
        }
        server.note_failure(error, Instant::now());
    }
}
