//! Resolves names once, periodically or for each connection, as the rules of a user class specify.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::IpAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use akrida_model::http::dns::DnsPolicy;
use tokio::sync::Mutex;

use crate::counts;
use crate::error::{GeneratorFault, HttpError};

/// Addresses by name, shared by the arbiters of a process.
pub type KnownAddresses = Arc<BTreeMap<Box<str>, Vec<IpAddr>>>;

/// How long a failed DNS lookup is cached, so that a thousand users do not queue for the same failure.
const FAILURE_KEPT: Duration = Duration::from_secs(1);

/// Looks up names at the start of a run.
///
/// # Errors
/// The first name without an address.
pub async fn look_up_all(names: &BTreeSet<String>) -> Result<KnownAddresses, HttpError> {
    let mut known = BTreeMap::new();
    for name in names {
        let addresses = match literal(name) {
            Some(address) => vec![address],
            None => look_up(name).await?.to_vec(),
        };
        known.insert(name.as_str().into(), addresses);
    }
    Ok(Arc::new(known))
}

/// The addresses of the names that the users of one arbiter connect to.
#[derive(Debug)]
pub struct Resolver {
    /// Overrides the policy of every user class.
    policy: Option<DnsPolicy>,
    known: KnownAddresses,
    known_at: Instant,
    /// Names whose answers are kept; beyond it the caches start again.
    names_max: usize,
    /// One cache per policy, so that users that resolve a name once keep its address when others resolve it again.
    caches: RefCell<BTreeMap<DnsPolicy, Cache>>,
}

type Cache = BTreeMap<Box<str>, Rc<Entry>>;

/// The last answer for a name. The lock is held while a look-up is under way, so that users wait for one.
type Entry = Mutex<Option<Answer>>;

#[derive(Debug)]
struct Answer {
    at: Instant,
    addresses: Result<Rc<[IpAddr]>, HttpError>,
}

impl Resolver {
    /// A resolver with nothing in it but what is known from the start; it remembers `names_max` names at most. A policy
    /// that it is given counts for all users.
    #[must_use]
    pub fn new(policy: Option<DnsPolicy>, known: KnownAddresses, names_max: usize) -> Self {
        Self { policy, known, known_at: Instant::now(), names_max, caches: RefCell::default() }
    }

    /// The addresses of a name, never none, for a user whose rules have this policy.
    ///
    /// # Errors
    /// When the name has no address or the look-up failed.
    pub async fn resolve(&self, name: &str, of_rules: DnsPolicy) -> Result<Rc<[IpAddr]>, HttpError> {
        if let Some(address) = literal(name) {
            return Ok(Rc::from([address]));
        }
        let policy = self.policy.unwrap_or(of_rules);
        if policy == DnsPolicy::PerConnection {
            return look_up(name).await;
        }
        let entry = self.entry(name, policy);
        let mut answer = entry.lock().await;
        if let Some(answer) = answer.as_ref().filter(|answer| answer.is_fresh(policy)) {
            counts::name_was_known();
            return answer.addresses.clone();
        }
        let addresses = look_up(name).await;
        *answer = Some(Answer { at: Instant::now(), addresses: addresses.clone() });
        addresses
    }

    /// Whether a name can have other addresses later in the run.
    pub(crate) fn may_change(&self, name: &str, of_rules: DnsPolicy) -> bool {
        self.policy.unwrap_or(of_rules) != DnsPolicy::Once && literal(name).is_none()
    }

    fn entry(&self, name: &str, policy: DnsPolicy) -> Rc<Entry> {
        let mut caches = self.caches.borrow_mut();
        if let Some(entry) = caches.get(&policy).and_then(|cache| cache.get(name)) {
            return Rc::clone(entry);
        }
        let remembered = caches.values().map(BTreeMap::len).sum::<usize>();
        counts::names_are_wanted(remembered + 1);
        if remembered >= self.names_max {
            caches.clear();
        }
        let known = self.known.get(name).filter(|addresses| !addresses.is_empty());
        let answer = known.map(|addresses| Answer { at: self.known_at, addresses: Ok(addresses.as_slice().into()) });
        let entry = Rc::new(Mutex::new(answer));
        caches.entry(policy).or_default().insert(name.into(), Rc::clone(&entry));
        entry
    }
}

impl Answer {
    /// Whether it is used again.
    fn is_fresh(&self, policy: DnsPolicy) -> bool {
        match (&self.addresses, policy) {
            (Err(_), _) => self.at.elapsed() < FAILURE_KEPT,
            (Ok(_), DnsPolicy::Once) => true,
            (Ok(_), DnsPolicy::Ttl(ttl)) => self.at.elapsed() < ttl,
            (Ok(_), DnsPolicy::PerConnection) => false,
        }
    }
}

/// The address that a host of a URL is, if it is no name. An IPv6 address has brackets there.
fn literal(host: &str) -> Option<IpAddr> {
    let bare = host.strip_prefix('[').and_then(|host| host.strip_suffix(']'));
    bare.unwrap_or(host).parse().ok()
}

async fn look_up(name: &str) -> Result<Rc<[IpAddr]>, HttpError> {
    counts::name_is_looked_up();
    match tokio::net::lookup_host((name, 0)).await {
        Ok(found) => {
            let mut addresses: Vec<IpAddr> = Vec::new();
            for address in found.map(|address| address.ip()) {
                if !addresses.contains(&address) {
                    addresses.push(address);
                }
            }
            if addresses.is_empty() { Err(HttpError::HostNotFound(name.into())) } else { Ok(addresses.into()) }
        }
        Err(error) => Err(failure(name, &error)),
    }
}

fn failure(name: &str, error: &io::Error) -> HttpError {
    if let Some(fault) = GeneratorFault::from_error(error) {
        return HttpError::Generator(fault);
    }
    // The standard library gives the resolver's answer as text only.
    if error.to_string().contains("Temporary failure") {
        HttpError::LookupFailed(name.into())
    } else {
        HttpError::HostNotFound(name.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[actix_rt::test]
    async fn addresses_known_at_the_start_are_used() {
        let known: KnownAddresses =
            Arc::new(BTreeMap::from([("a.invalid".into(), vec![[10, 0, 0, 1].into(), [10, 0, 0, 2].into()])]));
        let resolver = Resolver::new(None, known, 8);
        let once = DnsPolicy::Once;
        assert_eq!(resolver.resolve("a.invalid", once).await.expect("known").len(), 2);
        let error = resolver.resolve("b.invalid", once).await.expect_err("unknown");
        assert!(
            matches!(&error, HttpError::HostNotFound(name) | HttpError::LookupFailed(name) if &**name == "b.invalid")
        );
    }

    #[actix_rt::test]
    async fn a_name_is_looked_up_again_when_the_answer_is_older_than_its_time_to_live() {
        let ttl = Duration::from_secs(60);
        let first = IpAddr::from([10, 0, 0, 1]);
        for (policy, age, stays) in
            [(DnsPolicy::Ttl(ttl), ttl / 2, true), (DnsPolicy::Ttl(ttl), ttl, false), (DnsPolicy::Once, ttl * 60, true)]
        {
            let known = Arc::new(BTreeMap::from([("localhost".into(), vec![first])]));
            let resolver = Resolver { known_at: Instant::now() - age, ..Resolver::new(None, known, 8) };
            let found = resolver.resolve("localhost", policy).await;
            assert_eq!(found.is_ok_and(|addresses| *addresses == [first]), stays, "{policy:?} after {age:?}");
        }
    }

    /// The answer is an hour old; only who looks the name up again finds the real address.
    #[actix_rt::test]
    async fn each_class_looks_names_up_by_its_own_rules_unless_one_policy_counts_for_all() {
        let old = IpAddr::from([10, 0, 0, 1]);
        let minute = DnsPolicy::Ttl(Duration::from_secs(60));
        for (of_all, expected) in [
            (None, [false, true, false, true]),
            (Some(DnsPolicy::Once), [true; 4]),
            (Some(DnsPolicy::PerConnection), [false; 4]),
        ] {
            let known = Arc::new(BTreeMap::from([("localhost".into(), vec![old])]));
            let known_at = Instant::now() - Duration::from_secs(3_600);
            let resolver = Resolver { known_at, ..Resolver::new(of_all, known, 8) };
            let mut is_old = Vec::new();
            // What one class finds does not change what another one has.
            for rule in [minute, DnsPolicy::Once, DnsPolicy::PerConnection, DnsPolicy::Once] {
                let found = resolver.resolve("localhost", rule).await;
                is_old.push(found.is_ok_and(|addresses| *addresses == [old]));
            }
            assert_eq!(is_old, expected, "{of_all:?}");
        }
    }

    #[actix_rt::test]
    async fn no_more_names_are_remembered_than_allowed() {
        let names = ["a.invalid", "b.invalid", "c.invalid"];
        let known = names.map(|name| (name.into(), vec![[10, 0, 0, 1].into()]));
        let resolver = Resolver::new(None, Arc::new(BTreeMap::from(known)), 2);
        for (name, remembered) in names.into_iter().zip([1, 2, 1]) {
            resolver.resolve(name, DnsPolicy::Once).await.expect("known");
            let caches = resolver.caches.borrow();
            assert_eq!(caches.values().map(BTreeMap::len).sum::<usize>(), remembered, "{name}");
        }
    }

    #[actix_rt::test]
    async fn an_address_needs_no_look_up() {
        let resolver = Resolver::new(Some(DnsPolicy::PerConnection), KnownAddresses::default(), 8);
        for host in ["::1", "[::1]"] {
            let found = resolver.resolve(host, DnsPolicy::Once).await.expect("an address");
            assert_eq!(*found, [IpAddr::from([0, 0, 0, 0, 0, 0, 0, 1])], "{host}");
            assert_eq!(look_up_all(&BTreeSet::from([host.to_owned()])).await.expect("an address")[host], *found);
        }
    }
}
