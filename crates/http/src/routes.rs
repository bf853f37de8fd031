//! Decides which address of a name a connection goes to, and from which source address.
//!
//! In a closed model a user has its own address. In an open model a few users may serve all arrivals, so each arrival
//! takes the route that its class has used least.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use akrida_model::plan::mixed::mixed;
use akrida_model::plan::spread::Dimension;
use akrida_model::stats::servers::ServerId;

use crate::error::HttpError;
use crate::limits::{
    ADDRESS_RETRY_AFTER, ADDRESSES_NAMED_MAX, ATTEMPT_DELAY_MAX, ATTEMPT_DELAY_MIN, BALANCED_ROUTES_MAX,
    FAILED_HANDSHAKES_MAX,
};

/// What an arbiter knows of one address and port.
#[derive(Debug)]
pub(crate) struct Server {
    pub(crate) address: SocketAddr,
    pub(crate) label: Arc<str>,
    /// `None` if it is not counted.
    pub(crate) id: Option<ServerId>,
    /// Until a connect succeeds.
    failure: Cell<Option<Failure>>,
    /// How long a connect took that had no rival.
    lone_connect: Cell<Duration>,
    /// The failed connects that are not recorded yet, and the error of the last one.
    pub(crate) failed_connects: RefCell<Option<(u64, HttpError)>>,
}

#[derive(Clone, Copy, Debug)]
struct Failure {
    retry_at: Instant,
    cause: Cause,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cause {
    /// Finding that out again costs a round trip.
    Refusal,
    /// It costs a delay.
    Silence,
    /// It costs a request.
    Handshakes,
}

impl Server {
    pub(crate) fn new(address: SocketAddr, id: Option<ServerId>) -> Self {
        Self {
            address,
            label: address.to_string().into(),
            id,
            failure: Cell::new(None),
            lone_connect: Cell::default(),
            failed_connects: RefCell::default(),
        }
    }

    pub(crate) fn note_failure(&self, error: &HttpError, now: Instant) {
        self.leave(if error.is_timeout() { Cause::Silence } else { Cause::Refusal }, 1, error, now);
    }

    fn leave(&self, cause: Cause, connects: u64, error: &HttpError, now: Instant) {
        self.failure.set(Some(Failure { retry_at: now + ADDRESS_RETRY_AFTER, cause }));
        self.failed_connects
            .replace_with(|earlier| Some((earlier.as_ref().map_or(0, |(count, _)| *count) + connects, error.clone())));
    }

    fn fails_handshakes(&self) -> bool {
        self.failure.get().is_some_and(|failure| failure.cause == Cause::Handshakes)
    }

    /// An open TCP connection shows nothing about TLS.
    fn note_connect(&self) {
        if !self.fails_handshakes() {
            self.failure.set(None);
        }
    }

    /// It answers, although more slowly than another address.
    pub(crate) fn note_lone_connect(&self, took: Duration) {
        self.note_connect();
        self.lone_connect.set(took);
    }

    /// Whether its last connect has failed.
    pub(crate) fn is_left(&self) -> bool {
        self.failure.get().is_some()
    }

    fn find_failure(&self, now: Instant) -> Option<Failure> {
        self.failure.get().filter(|failure| now < failure.retry_at)
    }
}

/// A server address, and the source address if that is chosen with it.
#[derive(Debug)]
pub(crate) struct Route {
    pub(crate) server: Rc<Server>,
    pub(crate) source: Option<IpAddr>,
    /// The tasks that have taken it, in an open model; else the users that have left their own for it.
    uses: Cell<u64>,
}

/// The routes to a name and port: of one class in an open model, and else of all users.
#[derive(Debug)]
pub(crate) struct Routes {
    pub(crate) all: Box<[Route]>,
    pub(crate) is_balanced: bool,
    /// Whether the name has other addresses now.
    pub(crate) is_outdated: Cell<bool>,
    last_connect: Cell<Duration>,
    /// The routes of users that have left their own. If they chose again for each connection, they would gather on
    /// the server that closes fewest.
    moved: RefCell<BTreeMap<u64, usize>>,
    /// The addresses whose last handshake has failed, and how many of those failures are not counted as failed connects.
    failed_handshakes: RefCell<BTreeMap<SocketAddr, u64>>,
}

impl Routes {
    /// One route for each server, in the order of their addresses.
    pub(crate) fn by_user(servers: Vec<Rc<Server>>) -> Self {
        Self::new(servers.into_iter().map(|server| (server, None)), false)
    }

    /// One for each pair of a server and a source address, unless those are too many.
    pub(crate) fn balanced(servers: Vec<Rc<Server>>, sources: &[IpAddr]) -> Self {
        let sources = if servers.len() * sources.len() <= BALANCED_ROUTES_MAX { sources } else { &[] };
        let pair = |server: Rc<Server>| {
            let fitting = sources.iter().filter(|source| source.is_ipv4() == server.address.is_ipv4());
            let mut pairs = Vec::from_iter(fitting.map(|source| (Rc::clone(&server), Some(*source))));
            if pairs.is_empty() {
                pairs.push((server, None));
            }
            pairs
        };
        Self::new(servers.into_iter().flat_map(pair), true)
    }

    fn new(pairs: impl Iterator<Item = (Rc<Server>, Option<IpAddr>)>, is_balanced: bool) -> Self {
        let all = pairs.map(|(server, source)| Route { server, source, uses: Cell::new(0) }).collect();
        Self {
            all,
            is_balanced,
            is_outdated: Cell::new(false),
            last_connect: Cell::default(),
            moved: RefCell::default(),
            failed_handshakes: RefCell::default(),
        }
    }

    /// The route of a user's next attempt, to a server that it has not `tried`.
    pub(crate) fn choose(&self, user: u64, tried: &[SocketAddr], now: Instant) -> Option<usize> {
        let mut left = Vec::from_iter((0..self.all.len()).filter(|at| !tried.contains(&self.all[*at].server.address)));
        let find_failure = |at: usize| self.all[at].server.find_failure(now);
        // A server that refuses is asked anyway: it may just have restarted, and would lose its users for good.
        let own = Dimension::Address.place(user, self.all.len());
        let takes_own =
            !self.is_balanced && tried.is_empty() && find_failure(own).is_none_or(|one| one.cause == Cause::Refusal);
        if left.iter().any(|at| find_failure(*at).is_none()) {
            left.retain(|at| find_failure(*at).is_none());
        }
        let first = mixed(mixed(user) ^ tried.len() as u64).checked_rem(left.len() as u64)?;
        left.rotate_left(first as usize);
        let moved = self.moved.borrow().get(&user).copied().filter(|at| left.contains(at));
        let kept = if takes_own { Some(own) } else { moved };
        let chosen = kept.or_else(|| left.into_iter().min_by_key(|at| self.all[*at].uses.get()))?;
        let route = &self.all[chosen];
        self.begin_attempt(route, now);
        if kept.is_none() {
            route.uses.set(route.uses.get() + 1);
            self.moved.borrow_mut().extend((!self.is_balanced).then_some((user, chosen)));
        }
        Some(chosen)
    }

    fn begin_attempt(&self, route: &Route, now: Instant) {
        if let Some(failure) = route.server.failure.get() {
            // One user finds out whether it is back.
            route.server.failure.set(Some(Failure { retry_at: now + ADDRESS_RETRY_AFTER, ..failure }));
            self.forgive(route, now);
        }
    }

    /// A server that returns does not get all that it has missed.
    fn forgive(&self, route: &Route, now: Instant) {
        let least = self.find_least_uses(now).unwrap_or(0);
        let of_server = self.all.iter().filter(|other| Rc::ptr_eq(&other.server, &route.server));
        of_server.for_each(|other| other.uses.set(other.uses.get().max(least)));
    }

    fn find_least_uses(&self, now: Instant) -> Option<u64> {
        self.all.iter().filter(|route| route.server.find_failure(now).is_none()).map(|route| route.uses.get()).min()
    }

    pub(crate) fn note_success(&self, route: usize, took: Duration) {
        self.all[route].server.note_connect();
        self.last_connect.set(took);
    }

    pub(crate) fn note_handshake(&self, route: usize) {
        let server = &self.all[route].server;
        server.failure.set(None);
        self.failed_handshakes.borrow_mut().remove(&server.address);
    }

    /// Returns whether the address is left for it. That takes another one whose last handshake has not failed: otherwise
    /// the cause is the name's, such as its certificate, or the client's.
    pub(crate) fn note_failed_handshake(&self, route: usize, error: &HttpError, now: Instant) -> bool {
        let (server, mut failed) = (&self.all[route].server, self.failed_handshakes.borrow_mut());
        let mut others = self.all.iter().map(|other| &other.server).filter(|other| other.address != server.address);
        let has_alternative = others.any(|other| !other.is_left() && !failed.contains_key(&other.address));
        let uncounted = failed.entry(server.address).or_default();
        *uncounted += 1;
        let is_left = server.fails_handshakes() || (has_alternative && *uncounted >= FAILED_HANDSHAKES_MAX);
        if is_left {
            server.leave(Cause::Handshakes, std::mem::take(uncounted), error, now);
        }
        is_left
    }

    /// An error with the addresses that have it, if the name has several.
    pub(crate) fn name_addresses(&self, error: HttpError, mut addresses: Vec<SocketAddr>) -> HttpError {
        if self.all.iter().all(|route| route.server.address == self.all[0].server.address) {
            return error;
        }
        addresses.sort_unstable();
        let names = addresses.iter().take(ADDRESSES_NAMED_MAX).map(|address| address.ip().to_string());
        let more = (addresses.len() > ADDRESSES_NAMED_MAX).then(|| "and more".to_owned());
        HttpError::AtAddresses(Box::new((error, Vec::from_iter(names.chain(more)).join(", ").into())))
    }

    /// How long an attempt on a route is alone before the next one begins (RFC 8305, section 5).
    pub(crate) fn attempt_delay(&self, route: usize) -> Duration {
        (2 * self.last_connect.get().max(self.all[route].server.lone_connect.get()))
            .clamp(ATTEMPT_DELAY_MIN, ATTEMPT_DELAY_MAX)
    }
}

/// The route of a connection.
#[derive(Debug)]
pub(crate) struct TakenRoute {
    pub(crate) routes: Rc<Routes>,
    pub(crate) index: u32,
    /// The user's last task that has used the connection, in an open model.
    pub(crate) task: Cell<u32>,
}

impl TakenRoute {
    pub(crate) fn server(&self) -> Option<ServerId> {
        self.route().server.id
    }

    fn route(&self) -> &Route {
        &self.routes.all[self.index as usize]
    }

    /// Whether it has been used so much that another route is worth a new connection. The margin grows, so that many
    /// users, whose routes are even by themselves, do not each connect to every address.
    fn is_overused(&self, now: Instant) -> bool {
        let least = self.routes.find_least_uses(now).filter(|_| !self.routes.is_outdated.get());
        least.is_some_and(|least| self.route().uses.get() > least + 1 + least / 20)
    }
}

/// The position of the connection that a task of an open model takes, of those that its user has to a name; `None` if
/// it is to open another. A task stays with the route of its first request.
pub(crate) fn choose_connection<'a>(
    kept: impl Iterator<Item = (usize, &'a TakenRoute)>,
    task: u32,
    now: Instant,
) -> Option<usize> {
    // Equals are taken in no fixed order, which the order of tasks or rows could share.
    let lot = |taken: &TakenRoute| mixed(u64::from(task) << 32 | u64::from(taken.index));
    let (at, taken) = kept.min_by_key(|(_, taken)| (taken.task.get() != task, taken.route().uses.get(), lot(taken)))?;
    if taken.task.get() != task {
        if taken.is_overused(now) {
            return None;
        }
        taken.task.set(task);
        taken.route().uses.set(taken.route().uses.get() + 1);
    }
    Some(at)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn servers(count: u8) -> Vec<Rc<Server>> {
        (0..count).map(|last| Rc::new(Server::new(([10, 0, 0, last], 80).into(), None))).collect()
    }

    fn count_choices(routes: &Routes, users: u64, now: Instant) -> Vec<u64> {
        let mut counts = vec![0; routes.all.len()];
        (0..users).for_each(|user| counts[routes.choose(user, &[], now).expect("a route")] += 1);
        counts
    }

    #[test]
    fn a_silent_address_is_left_evenly_and_tried_again_by_one_user() {
        let (routes, now) = (Routes::by_user(servers(4)), Instant::now());
        assert_eq!(count_choices(&routes, 1_200, now), [300; 4]);
        routes.all[1].server.note_failure(&HttpError::ConnectionRefused, now);
        assert_eq!(count_choices(&routes, 1_200, now), [300; 4], "a refusal costs little");
        routes.all[1].server.note_failure(&HttpError::ConnectionTimedOut, now);
        let counts = count_choices(&routes, 1_200, now);
        assert_eq!(counts, [400, 0, 400, 400]);
        assert_eq!(count_choices(&routes, 1_200, now + ADDRESS_RETRY_AFTER)[1], 1);
        routes.note_success(1, Duration::ZERO);
        assert_eq!(count_choices(&routes, 1_200, now), [300; 4]);
    }

    #[test]
    fn an_address_whose_handshakes_keep_failing_is_left_until_one_succeeds() {
        let (routes, now, error) = (Routes::by_user(servers(2)), Instant::now(), HttpError::Tls("expired".into()));
        let fail = || routes.note_failed_handshake(1, &error, now);
        assert_eq!([fail(), fail()], [false; 2]);
        routes.note_handshake(1);
        assert_eq!([fail(), fail(), fail(), fail()], [false, false, true, true]);
        assert_eq!(*routes.all[1].server.failed_connects.borrow(), Some((4, error.clone())));
        routes.note_success(1, Duration::ZERO);
        assert_eq!(count_choices(&routes, 10, now), [10, 0], "TCP alone brings no users back");
        assert_eq!(count_choices(&routes, 10, now + ADDRESS_RETRY_AFTER), [9, 1]);
        routes.note_handshake(1);
        assert_eq!(count_choices(&routes, 10, now), [5, 5]);
    }

    #[test]
    fn no_address_is_left_if_handshakes_fail_at_all_of_them() {
        let (routes, now) = (Routes::by_user(servers(2)), Instant::now());
        assert!((0..10).all(|at| !routes.note_failed_handshake(at % 2, &HttpError::Tls("expired".into()), now)));
        assert_eq!(count_choices(&routes, 10, now), [5, 5]);
    }

    #[test]
    fn a_far_address_gets_its_users_and_more_time_once_it_has_answered() {
        let (routes, now) = (Routes::by_user(servers(2)), Instant::now());
        routes.all[1].server.note_failure(&HttpError::ConnectionTimedOut, now);
        routes.all[1].server.note_lone_connect(Duration::from_millis(400));
        assert_eq!(count_choices(&routes, 10, now), [5, 5]);
        assert_eq!([0, 1].map(|route| routes.attempt_delay(route).as_millis()), [250, 800]);
    }

    #[test]
    fn the_address_does_not_follow_a_cycle_of_tasks() {
        for count in 2..5 {
            let (routes, now) = (Rc::new(Routes::balanced(servers(count), &[])), Instant::now());
            let take = |index| TakenRoute { routes: Rc::clone(&routes), index, task: Cell::new(0) };
            let (kept, mut of_first_task) = (Vec::from_iter((0..count.into()).map(take)), vec![0_u32; count.into()]);
            for task in 1..=1_200 * u32::from(count) {
                let at = choose_connection(kept.iter().enumerate(), task, now).expect("a connection");
                of_first_task[at] += u32::from(task % u32::from(count) == 0);
            }
            assert!(
                of_first_task.iter().all(|taken| taken.abs_diff(1_200 / u32::from(count)) < 50),
                "{of_first_task:?}"
            );
        }
    }

    #[test]
    fn a_user_that_has_left_its_address_keeps_the_next() {
        let (routes, now) = (Routes::by_user(servers(3)), Instant::now());
        routes.all[0].server.note_failure(&HttpError::ConnectionTimedOut, now);
        let first = Vec::from_iter((0..30).map(|user| routes.choose(user, &[], now)));
        for user in (0..30).filter(|user| first[*user as usize] == Some(1)) {
            assert_eq!(routes.choose(user, &[], now), Some(1));
        }
    }

    #[test]
    fn a_server_that_returns_gets_its_share_and_no_more() {
        let (routes, now) = (Routes::balanced(servers(2), &[]), Instant::now());
        routes.all[0].server.note_failure(&HttpError::ConnectionRefused, now);
        assert_eq!(count_choices(&routes, 100, now), [0, 100]);
        assert_eq!(routes.choose(0, &[], now + ADDRESS_RETRY_AFTER), Some(0));
        routes.note_success(0, Duration::ZERO);
        assert_eq!(count_choices(&routes, 101, now), [50, 51]);
    }

    proptest! {
        #[test]
        fn arrivals_are_even_over_addresses_and_sources_with_few_connections(
            addresses in 1_u8..6,
            sources in 0_u8..4,
            users in prop_oneof![1_usize..5, Just(2_000)],
            seed: u64,
        ) {
            let sources = Vec::from_iter((0..sources).map(|last| IpAddr::from([10, 1, 0, last])));
            let (routes, now) = (Rc::new(Routes::balanced(servers(addresses), &sources)), Instant::now());
            let (mut kept, mut counts) = (Vec::from_iter((0..users).map(|_| Vec::new())), vec![0_u32; routes.all.len()]);
            let mut random = fastrand::Rng::with_seed(seed);
            for task in 1..=10_000 {
                let user = random.usize(..users);
                let at = choose_connection(kept[user].iter().enumerate(), task, now).unwrap_or_else(|| {
                    let index = routes.choose(user as u64, &[], now).expect("a route") as u32;
                    kept[user].push(TakenRoute { routes: Rc::clone(&routes), index, task: Cell::new(task) });
                    kept[user].len() - 1
                });
                prop_assert_eq!(choose_connection(kept[user].iter().enumerate(), task, now), Some(at));
                counts[kept[user][at].index as usize] += 1;
            }
            let share = 10_000 / counts.len() as u32;
            prop_assert!(counts.iter().all(|count| count.abs_diff(share) <= share / 15), "{:?}", counts);
            let connections: usize = kept.iter().map(Vec::len).sum();
            prop_assert!(connections <= users + 5 * counts.len() + users / 2, "{}", connections);
        }
    }
}
