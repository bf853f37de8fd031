//! Webhook deliveries. No queue is stored: a delivery is pending while a kept run has had an event that its
//! subscription has not settled. URLs and secrets stay in the masters' configuration.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use akrida_model::ids::RunId;
use serde::{Deserialize, Serialize};

use crate::cluster_version::RELEASE_0_3;
use crate::run::Run;
use crate::{ClusterState, Effect};

/// What a webhook can subscribe to. Each occurs at most once in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum WebhookEvent {
    /// A threshold has failed in mid-run, or was missed at the end.
    ThresholdMissed,
    /// The run is over, teardown included, and has its verdict.
    RunEnded,
    /// A queued run has expired.
    RunNotStarted,
    /// An occurrence of a schedule did not start.
    ScheduleMissed,
}

/// One event type of one webhook.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Subscription {
    /// The webhook's name.
    pub webhook: Arc<str>,
    /// The event type.
    pub event: WebhookEvent,
}

/// A pending delivery.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Delivery {
    /// To whom, and of what.
    pub subscription: Subscription,
    pub run: RunId,
    /// Attempts that have failed so far.
    pub failed_attempts: u32,
}

/// The result of an attempt to deliver.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum AttemptOutcome {
    /// The receiver has accepted it.
    Delivered,
    /// It has failed, and stays pending.
    Failed,
    /// It has failed for the last time.
    Abandoned,
    /// There was nothing to send: the run has kept its thresholds.
    Skipped,
}

/// A change of the webhooks' state.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum WebhookChange {
    /// Replaces the subscriptions. A new one gets nothing of runs that are over.
    Subscribe(BTreeSet<Subscription>),
    /// Records the next attempt of a delivery. Repeating the command changes nothing.
    Record(Delivery, AttemptOutcome),
}

/// The deliveries of a webhook since it was configured.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeliveryCounts {
    /// Those that were accepted.
    pub delivered: u64,
    /// Attempts that failed and were retried.
    pub retried: u64,
    /// Those that were given up.
    pub abandoned: u64,
}

/// A webhook as monitoring shows it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WebhookStatus {
    /// Its past deliveries.
    pub counts: DeliveryCounts,
    /// Its pending ones.
    pub pending: u64,
}

/// The progress of one subscription. Its size is bounded by the number of kept runs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Ledger {
    settled: BTreeSet<RunId>,
    failed_attempts: BTreeMap<RunId, u32>,
    counts: DeliveryCounts,
}

impl WebhookEvent {
    /// Its name in configurations and payloads.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::ThresholdMissed => "threshold.missed",
            Self::RunEnded => "run.ended",
            Self::RunNotStarted => "run.not_started",
            Self::ScheduleMissed => "schedule.missed",
        }
    }

    /// The cluster version from which it can be subscribed to.
    #[must_use]
    pub const fn first_version(self) -> u32 {
        match self {
            Self::ThresholdMissed | Self::RunEnded => 0,
            Self::RunNotStarted | Self::ScheduleMissed => RELEASE_0_3,
        }
    }

    /// Evaluating the thresholds of a whole run merges its histograms, so that is left to the sender.
    fn may_have_occurred(self, run: &Run) -> bool {
        match self {
            Self::RunEnded => run.is_judged(),
            Self::RunNotStarted | Self::ScheduleMissed => false,
            Self::ThresholdMissed if run.is_over() => !run.spec().thresholds.is_empty(),
            // A capacity search violates thresholds on purpose.
            Self::ThresholdMissed => run.watch.has_failure() && !run.is_warming_up() && run.search().is_none(),
        }
    }
}

impl Ledger {
    fn record(&mut self, delivery: &Delivery, outcome: AttemptOutcome) {
        let failed = self.failed_attempts.get(&delivery.run).copied().unwrap_or_default();
        if self.settled.contains(&delivery.run) || failed != delivery.failed_attempts {
            return;
        }
        match outcome {
            AttemptOutcome::Failed => {
                self.counts.retried += 1;
                self.failed_attempts.insert(delivery.run, failed + 1);
                return;
            }
            AttemptOutcome::Delivered => self.counts.delivered += 1,
            AttemptOutcome::Abandoned => self.counts.abandoned += 1,
            AttemptOutcome::Skipped => {}
        }
        self.failed_attempts.remove(&delivery.run);
        self.settled.insert(delivery.run);
    }

    /// A delivery whose run is no longer kept cannot be retried.
    fn retain(&mut self, kept: &BTreeSet<RunId>) {
        let retrying = self.failed_attempts.len();
        self.settled.retain(|run| kept.contains(run));
        self.failed_attempts.retain(|run, _| kept.contains(run));
        self.counts.abandoned += (retrying - self.failed_attempts.len()) as u64;
    }
}

impl ClusterState {
    /// The subscriptions, sorted.
    pub fn subscriptions(&self) -> impl Iterator<Item = &Subscription> {
        self.webhooks.keys()
    }

    /// The pending deliveries of a webhook, oldest run first.
    #[must_use]
    pub fn pending_deliveries(&self, webhook: &str) -> Vec<Delivery> {
        let ledgers = self.webhooks.iter().filter(|(subscription, _)| &*subscription.webhook == webhook);
        let ledgers: Vec<_> = ledgers.rev().collect();
        let mut pending = Vec::new();
        let mut add = |run: RunId, has_occurred: &dyn Fn(WebhookEvent) -> bool| {
            for (subscription, ledger) in &ledgers {
                if !ledger.settled.contains(&run) && has_occurred(subscription.event) {
                    let failed_attempts = ledger.failed_attempts.get(&run).copied().unwrap_or_default();
                    pending.push(Delivery { subscription: (*subscription).clone(), run, failed_attempts });
                }
            }
        };
        self.unstarted.iter().for_each(|run| add(run.id, &|event| event == run.event()));
        self.runs().for_each(|run| add(run.id(), &|event| event.may_have_occurred(run)));
        pending.reverse();
        pending
    }

    /// The status of each webhook, by name.
    #[must_use]
    pub fn webhook_statuses(&self) -> BTreeMap<Arc<str>, WebhookStatus> {
        let mut statuses = BTreeMap::new();
        for (Subscription { webhook, .. }, Ledger { counts, .. }) in &self.webhooks {
            let status = statuses.entry(Arc::clone(webhook)).or_insert_with(|| WebhookStatus {
                counts: DeliveryCounts::default(),
                pending: self.pending_deliveries(webhook).len() as u64,
            });
            status.counts.delivered += counts.delivered;
            status.counts.retried += counts.retried;
            status.counts.abandoned += counts.abandoned;
        }
        statuses
    }

    pub(super) fn change_webhooks(&mut self, change: &WebhookChange) -> Vec<Effect> {
        let unstarted = self.unstarted.iter().map(|run| run.id);
        match change {
            WebhookChange::Subscribe(wanted) => {
                let settled = self.runs().filter(|run| run.is_over()).map(|run| run.id()).chain(unstarted).collect();
                let new = Ledger { settled, ..Ledger::default() };
                self.webhooks.retain(|subscription, _| wanted.contains(subscription));
                for subscription in wanted {
                    self.webhooks.entry(subscription.clone()).or_insert_with(|| new.clone());
                }
            }
            WebhookChange::Record(delivery, outcome) => {
                let kept = self.runs().map(|run| run.id()).chain(unstarted).collect();
                if let Some(ledger) = self.webhooks.get_mut(&delivery.subscription) {
                    ledger.record(delivery, *outcome);
                    ledger.retain(&kept);
                }
            }
        }
        Vec::new()
    }
}
