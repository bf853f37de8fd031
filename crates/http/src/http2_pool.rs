//! The HTTP/2 connections of one user, which its requests in parallel share.

use std::cell::{Cell, RefCell};
use std::rc::{self, Rc};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use actix_http::uri::Authority;
use actix_rt::task::JoinHandle;
use akrida_model::http::connection::ConnectionRules;
use bytes::Bytes;
use h2::client::SendRequest;
use tokio::sync::{Mutex, OwnedMutexGuard};

use crate::connect::UserConnector;
use crate::counts;
use crate::http2::flow::Driver;
use crate::lean::Usage;
use crate::open_connections::ConnectionGuard;
use crate::routes::{TakenRoute, choose_connection};
use crate::target::Target;

#[derive(Default)]
pub(super) struct Pool {
    /// Those on which a request may begin, the longest unused first.
    connections: RefCell<Vec<Rc<Connection>>>,
    /// Servers that a request is connecting to, each with a lock that it holds meanwhile.
    openings: RefCell<Vec<(Authority, Weak<Mutex<()>>)>>,
}

/// A connection of HTTP/2. It closes when it is dropped.
pub(super) struct Connection {
    https: bool,
    authority: Authority,
    requests: SendRequest<Bytes>,
    /// That of the driver; it ends with the connection.
    task: JoinHandle<()>,
    driver: rc::Weak<Driver>,
    route: Option<TakenRoute>,
    usage: Cell<Usage>,
    streams: Cell<usize>,
    counted: ConnectionGuard,
    /// When its last request ended.
    last_used: Cell<Instant>,
    round_trip: Duration,
}

impl Connection {
    pub(super) fn new(
        target: &Target,
        requests: SendRequest<Bytes>,
        (task, driver): (JoinHandle<()>, rc::Weak<Driver>),
        route: Option<TakenRoute>,
        round_trip: Duration,
    ) -> Self {
        let (authority, usage) = (target.authority().clone(), Cell::new(Usage::new()));
        Self {
            https: target.https(),
            authority,
            requests,
            task,
            driver,
            route,
            usage,
            streams: Cell::new(0),
            counted: ConnectionGuard::new(),
            last_used: Cell::new(Instant::now()),
            round_trip,
        }
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        // Otherwise the driver would first send GOAWAY, to a server that may have stopped reading.
        self.task.abort();
    }
}

/// While this guard is held, other requests to the server wait for the connection that its owner opens.
pub(super) type Opening = Option<OwnedMutexGuard<()>>;

impl Pool {
    /// A connection to a server; without one, the caller opens it. A request waits for one other to do so, and no more:
    /// the server may not speak HTTP/2.
    pub(super) async fn lease(self: &Rc<Self>, target: &Target, user: &UserConnector) -> Result<Lease, Opening> {
        if let Some(lease) = self.find(target, user) {
            return Ok(lease);
        }
        let lock = self.opening_lock(target.authority());
        if let Ok(guard) = Arc::clone(&lock).try_lock_owned() {
            return Err(Some(guard));
        }
        drop(lock.lock().await);
        self.find(target, user).ok_or(None)
    }

    /// Takes a new connection. If there are too many, the one that has been unused for longest is retired.
    pub(super) fn add(self: &Rc<Self>, connection: Connection, user: &UserConnector) -> Lease {
        let mut connections = self.connections.borrow_mut();
        counts::connections_are_wanted(connections.len() + 1);
        if connections.len() >= user.network.idle_servers_max {
            connections.remove(0);
            counts::connection_is_displaced();
        }
        drop(connections);
        self.begin_stream(Rc::new(connection), &user.rules)
    }

    fn find(self: &Rc<Self>, target: &Target, user: &UserConnector) -> Option<Lease> {
        let UserConnector { rules, meter, .. } = user;
        let mut connections = self.connections.borrow_mut();
        connections.retain(|kept| !kept.task.is_finished() && !kept.usage.get().is_worn(rules));
        let is_to_target = |kept: &Connection| kept.https == target.https() && kept.authority == *target.authority();
        let mut at = connections.iter().position(|kept| is_to_target(kept))?;
        if let (Some(task), Some(_)) = (user.user.task(), &connections[at].route) {
            let to_target = connections.iter().enumerate().filter(|(_, kept)| is_to_target(kept));
            at = choose_connection(
                to_target.filter_map(|(at, kept)| Some((at, kept.route.as_ref()?))),
                task,
                meter.latest(),
            )?;
        }
        let connection = connections.remove(at);
        drop(connections);
        let idle = meter.latest().saturating_duration_since(connection.last_used.get());
        meter.on_shared_connection(idle, connection.round_trip);
        meter.on_route(connection.route.as_ref());
        Some(self.begin_stream(connection, rules))
    }

    fn begin_stream(self: &Rc<Self>, connection: Rc<Connection>, rules: &Rc<ConnectionRules>) -> Lease {
        connection.usage.set(connection.usage.get().and_one_more());
        connection.streams.set(connection.streams.get() + 1);
        connection.counted.set_idle(false);
        self.connections.borrow_mut().push(Rc::clone(&connection));
        let streams = connection.streams.get();
        Lease { pool: Rc::clone(self), rules: Rc::clone(rules), connection, streams, is_kept: false }
    }

    fn opening_lock(&self, server: &Authority) -> Arc<Mutex<()>> {
        let mut openings = self.openings.borrow_mut();
        openings.retain(|(_, lock)| lock.strong_count() > 0);
        let found = openings.iter().find(|(other, _)| other == server).and_then(|(_, lock)| lock.upgrade());
        found.unwrap_or_else(|| {
            let lock = Arc::default();
            openings.push((server.clone(), Arc::downgrade(&lock)));
            lock
        })
    }
}

/// The use of a connection for one request. At its end the connection is retired unless it is kept: no further request
/// begins on it, and it closes with the last one.
pub(super) struct Lease {
    pool: Rc<Pool>,
    rules: Rc<ConnectionRules>,
    connection: Rc<Connection>,
    /// The streams of the connection when this one began, itself included.
    streams: usize,
    is_kept: bool,
}

impl Lease {
    pub(super) fn requests(&self) -> SendRequest<Bytes> {
        self.connection.requests.clone()
    }

    pub(super) fn driver(&self) -> &rc::Weak<Driver> {
        &self.connection.driver
    }

    /// Whether its stream was one more than the server allows, which it may have stated only afterwards.
    pub(super) fn exceeds_stream_limit(&self) -> bool {
        self.streams > self.connection.requests.current_max_send_streams()
    }

    /// Keeps the connection for as long as the rules allow.
    pub(super) fn keep_connection(&mut self) {
        self.is_kept = !self.connection.usage.get().is_worn(&self.rules);
    }
}

impl Drop for Lease {
    fn drop(&mut self) {
        let connection = &self.connection;
        connection.streams.set(connection.streams.get() - 1);
        connection.counted.set_idle(connection.streams.get() == 0);
        connection.last_used.set(Instant::now());
        if !self.is_kept {
            self.pool.connections.borrow_mut().retain(|other| !Rc::ptr_eq(other, connection));
        }
    }
}
