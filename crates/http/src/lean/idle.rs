//! Idle connections that wait for the next request: one for each server, or in an open model for each of its routes.

use std::time::{Duration, Instant};

use actix_http::uri::Authority;
use akrida_model::http::connection::ConnectionRules;

use crate::connect::Connected;
use crate::counts;
use crate::open_connections::ConnectionGuard;
use crate::routes::{TakenRoute, choose_connection};
use crate::stream::Stream;
use crate::target::Target;

/// The idle connections of one user, the longest unused first.
#[derive(Default)]
#[expect(clippy::vec_box, reason = "they are taken out and put back with each request")]
pub(super) struct IdleConnections(Vec<Box<Connection>>);

/// A connection to a server, between requests or on one.
pub(crate) struct Connection {
    https: bool,
    authority: Authority,
    pub(super) stream: Stream,
    pub(super) route: Option<TakenRoute>,
    usage: Usage,
    /// When its last response was read to its end.
    idle_since: Option<Instant>,
    counted: ConnectionGuard,
}

/// What a connection has been through.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Usage {
    opened: Instant,
    requests: u64,
}

impl Usage {
    /// That of a connection that was just opened.
    pub(crate) fn new() -> Self {
        Self { opened: Instant::now(), requests: 0 }
    }

    /// After one more request.
    pub(crate) fn and_one_more(self) -> Self {
        Self { requests: self.requests + 1, ..self }
    }

    /// Whether the rules let it be used again.
    pub(crate) fn is_worn(&self, rules: &ConnectionRules) -> bool {
        let age = rules.max_age.map_or(Duration::ZERO, |_| self.opened.elapsed());
        rules.is_worn(age, self.requests)
    }
}

impl Connection {
    /// One that was just opened.
    pub(crate) fn new(target: &Target, Connected { stream, route }: Connected) -> Box<Self> {
        let (https, authority) = (target.https(), target.authority().clone());
        Box::new(Self {
            https,
            authority,
            stream,
            route,
            usage: Usage::new(),
            idle_since: None,
            counted: ConnectionGuard::new(),
        })
    }

    /// Notes that a request on it ended at this time. Whether the rules let it be used again.
    #[inline]
    pub(super) fn rest(&mut self, at: Instant, rules: &ConnectionRules) -> bool {
        self.usage = self.usage.and_one_more();
        self.idle_since = Some(at);
        !self.usage.is_worn(rules)
    }

    /// How long it has been idle.
    pub(super) fn idle_for(&self, now: Instant) -> Duration {
        self.idle_since.map_or(Duration::ZERO, |since| now.saturating_duration_since(since))
    }

    fn is_to(&self, target: &Target) -> bool {
        let (ours, theirs) = (&self.authority, target.authority());
        // Most users stay with one target, whose text is shared.
        self.https == target.https() && (std::ptr::eq(ours.as_str(), theirs.as_str()) || ours == theirs)
    }
}

impl IdleConnections {
    /// Takes out the connection to a server, unless the rules do not let it be used any more: then it is closed.
    pub(super) fn take(
        &mut self,
        target: &Target,
        rules: &ConnectionRules,
        task: Option<u32>,
    ) -> Option<Box<Connection>> {
        let mut at = self.0.iter().position(|idle| idle.is_to(target))?;
        if let (Some(task), Some(_)) = (task, &self.0[at].route) {
            let to_target = self.0.iter().enumerate().filter(|(_, idle)| idle.is_to(target));
            at = choose_connection(
                to_target.filter_map(|(at, idle)| Some((at, idle.route.as_ref()?))),
                task,
                Instant::now(),
            )?;
        }
        let kept = self.0.remove(at);
        kept.counted.set_idle(false);
        Some(kept).filter(|kept| !kept.usage.is_worn(rules))
    }

    /// Keeps a connection in place of any other on its route.
    pub(super) fn replace(&mut self, connection: Box<Connection>, count_max: usize) {
        let route =
            |of: &Connection| of.route.as_ref().filter(|taken| taken.routes.is_balanced).map(|taken| taken.index);
        let is_same = |idle: &Connection| idle.https == connection.https && idle.authority == connection.authority;
        self.0.retain(|idle| !is_same(idle) || route(idle) != route(&connection));
        self.put(connection, count_max);
    }

    /// Keeps a connection. If there are `count_max` already, the one that has been unused for longest is closed.
    pub(super) fn put(&mut self, connection: Box<Connection>, count_max: usize) {
        connection.counted.set_idle(true);
        counts::connections_are_wanted(self.0.len() + 1);
        if self.0.len() >= count_max {
            self.0.remove(0);
            counts::connection_is_displaced();
        }
        if self.0.capacity() == 0 {
            // The usual growth would begin with room for four.
            self.0.reserve_exact(1);
        }
        self.0.push(connection);
    }
}
