//! Sends the queries that observe the target. The worker that has the first slot does, so the job moves as its users do,
//! and the values travel with its statistics.

pub(crate) mod pool;
mod prometheus;

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use akrida_http::allowed_hosts::AllowedHost;
use akrida_model::observe::{ObserveSpec, ServerAccess};
use akrida_model::plan::slots::SlotSet;
use akrida_model::stats::measurements::Measurements;
use akrida_model::stats::metrics::{Fixed, MetricKind, MetricValues};
use akrida_model::stats::observed::{Freshness, TEXT_CHARS_MAX};
use akrida_tls::client::TlsOptions;
use akrida_users::clock::PlanClock;
use futures_util::future::join_all;
use tokio::task::JoinSet;
use tokio::time::{MissedTickBehavior, interval};

use self::prometheus::{Answer, QueryError, Server, TIMEOUT};

/// What a process contributes to queries.
#[derive(Clone, Debug, Default)]
pub struct ObserverOptions {
    /// The servers that it may reach; all if empty.
    pub allowed_hosts: Vec<AllowedHost>,
    /// Whom it trusts.
    pub tls: TlsOptions,
    /// Its own `--observe-url`.
    pub access: Option<ServerAccess>,
}

/// The queries of one run. They end when it is dropped.
#[derive(Debug)]
pub struct Observer {
    shared: Rc<Shared>,
    tasks: RefCell<JoinSet<()>>,
}

#[derive(Debug)]
struct Shared {
    spec: ObserveSpec,
    server: Server,
    has_first_slot: Cell<bool>,
    measured: RefCell<Measurements>,
}

impl Observer {
    /// Credentials go only to the server that they were given for.
    ///
    /// # Errors
    /// Why this process cannot query the server.
    pub fn new(
        spec: ObserveSpec,
        of_scenario: Option<&ServerAccess>,
        options: &ObserverOptions,
    ) -> Result<Self, String> {
        let plain = ServerAccess::parse(&spec.url)?;
        let has_credentials = |access: &&ServerAccess| {
            access.public_url() == spec.url && (access.url.authority().contains('@') || !access.headers.is_empty())
        };
        let access = of_scenario.into_iter().chain(&options.access).find(has_credentials).cloned().unwrap_or(plain);
        let permits = |allowed: &AllowedHost| {
            allowed.permits_server(access.url.host_str().unwrap_or_default(), access.url.port_or_known_default())
        };
        if !options.allowed_hosts.is_empty() && !options.allowed_hosts.iter().any(permits) {
            return Err(format!("host not allowed: {} (observe); add it with --allow-host", spec.url));
        }
        let shared = Shared {
            spec,
            server: Server::new(access, &options.tls)?,
            has_first_slot: Cell::default(),
            measured: RefCell::default(),
        };
        Ok(Self { shared: Rc::new(shared), tasks: RefCell::default() })
    }

    /// Tries each query once.
    ///
    /// # Errors
    /// The first one that the server rejects. A server that is down is no error.
    pub async fn check(&self) -> Result<(), String> {
        let Shared { spec, server, .. } = &*self.shared;
        let results = join_all(spec.queries.values().map(|query| server.query(query, None))).await;
        spec.queries.keys().zip(results).try_for_each(|(name, result)| match result {
            Err(QueryError::Invalid(reason)) => Err(format!("invalid query `{name}`: {reason:.TEXT_CHARS_MAX$}")),
            _ => Ok(()),
        })
    }

    pub(crate) fn set_slots(&self, slots: &SlotSet) {
        self.shared.has_first_slot.set(slots.owns_user(0));
    }

    pub(crate) fn start(&self, clock: PlanClock) {
        self.stop();
        for (name, query) in self.shared.spec.queries.clone() {
            self.tasks.borrow_mut().spawn_local(Rc::clone(&self.shared).poll(name, query, clock));
        }
    }

    pub(crate) fn stop(&self) {
        self.tasks.take();
    }

    /// What was received since the last call.
    pub(crate) fn take(&self) -> Measurements {
        self.shared.measured.take()
    }
}

impl Shared {
    async fn poll(self: Rc<Self>, name: Arc<str>, query: String, clock: PlanClock) {
        let every = Duration::from_secs(self.spec.every_s.max(1));
        let (mut ticks, mut last_us) = (interval(every), clock.now_us());
        ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
        let mut freshness = Freshness::Unknown;
        loop {
            ticks.tick().await;
            if self.has_first_slot.get() {
                let (result, at_us) = (self.server.query(&query, None).await, clock.now_us());
                let is_to_probe = result.is_ok() && freshness != Freshness::Fresh;
                self.record(
                    &name,
                    result,
                    at_us,
                    at_us.saturating_sub(last_us).min((every + TIMEOUT).as_micros() as u64),
                );
                last_us = at_us;
                if is_to_probe {
                    freshness = self.probe_freshness(&query, Duration::from_micros(at_us)).await;
                    let observed = &mut self.measured.borrow_mut().observed;
                    observed.query_mut(&name).freshness = freshness;
                }
            } else {
                last_us = clock.now_us();
            }
        }
    }

    /// A result carries the time of the query, not that of its samples. For a plain selector, every server reports the
    /// samples' age. For any query, a server that supports the lookback parameter omits samples from before the run.
    async fn probe_freshness(&self, query: &str, since_start: Duration) -> Freshness {
        let is_older = |(_, offset_s): &(_, Fixed)| offset_s.to_f64() < -since_start.as_secs_f64();
        match self.server.query(&format!("timestamp({query}\n) - time()"), Some(since_start)).await {
            Ok(answer) if answer.values.iter().all(is_older) => Freshness::Stale,
            Err(QueryError::Empty) => Freshness::Stale,
            // A scalar has no timestamp.
            Ok(_) | Err(QueryError::Invalid(_)) => Freshness::Fresh,
            Err(QueryError::Refused(_) | QueryError::Unavailable(_)) => Freshness::Unknown,
        }
    }

    fn record(&self, name: &Arc<str>, result: Result<Answer, QueryError>, at_us: u64, covered_us: u64) {
        let Measurements { observed, metrics, .. } = &mut *self.measured.borrow_mut();
        let (results, cut) = (observed.query_mut(name), |text: &str| Arc::from(format!("{text:.TEXT_CHARS_MAX$}")));
        match result {
            Ok(Answer { values, warning }) => {
                results.covered_us += covered_us;
                results.incomplete = warning.as_deref().map(cut).or(results.incomplete.take());
                let metric = metrics.0.entry(Arc::clone(name)).or_insert_with(|| MetricValues::new(MetricKind::Trend));
                for (labels, value) in values {
                    results.record(&labels, at_us, value);
                    metric.record(value, at_us);
                }
            }
            Err(QueryError::Invalid(reason) | QueryError::Refused(reason)) => {
                (results.error, results.incomplete) = (Some((at_us, cut(&reason))), Some(cut(&reason)));
            }
            Err(QueryError::Unavailable(reason)) => results.error = Some((at_us, cut(&reason))),
            Err(QueryError::Empty) => results.error = Some((at_us, "its result is empty".into())),
        }
    }
}
