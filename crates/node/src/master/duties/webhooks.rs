//! The leader's work on webhooks: it keeps the subscriptions equal to its configuration, and sends what is pending.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use actix::Arbiter;
use akrida_config::webhook::WebhookConfig;
use akrida_push::webhook::{Subject, Webhook};
use akrida_results::view::RunView;
use akrida_state::command::Command;
use akrida_state::webhooks::{Delivery, Subscription, WebhookChange};
use anyhow::Context;
use tokio::time::{Instant, sleep};

use crate::master::control::Control;

/// How often the leader polls the state.
const POLL: Duration = Duration::from_millis(200);

/// How long masters that exit after their run stay for the first attempts.
const EXIT_WAIT: Duration = Duration::from_secs(5);

/// The configured webhooks, before they are started.
pub(crate) struct Webhooks {
    webhooks: Vec<Webhook>,
    subscriptions: BTreeSet<Subscription>,
}

/// Sends webhooks on a thread of its own, until it is dropped.
pub(crate) struct WebhookSender(Arbiter);

impl Webhooks {
    pub(crate) fn load(configs: &[WebhookConfig]) -> anyhow::Result<Self> {
        let load = |config: &WebhookConfig| Webhook::new(config).with_context(|| format!("webhook {}", config.name));
        let subscriptions = configs.iter().flat_map(|config| {
            config.events.iter().map(|event| Subscription { webhook: config.name.as_str().into(), event: *event })
        });
        let webhooks = configs.iter().map(load).collect::<Result<_, _>>()?;
        Ok(Self { webhooks, subscriptions: subscriptions.collect() })
    }

    /// Each webhook has its own task, so a receiver that hangs delays only its own deliveries.
    pub(crate) fn start(self, control: Arc<Control>) -> WebhookSender {
        let arbiter = Arbiter::new();
        arbiter.spawn_fn(move || {
            for webhook in self.webhooks {
                actix_rt::spawn(deliver(webhook, Arc::clone(&control)));
            }
            actix_rt::spawn(subscribe(self.subscriptions, control));
        });
        WebhookSender(arbiter)
    }
}

impl Drop for WebhookSender {
    fn drop(&mut self) {
        self.0.stop();
    }
}

fn leads(control: &Control) -> bool {
    control.raft_status().borrow().leads()
}

async fn subscribe(wanted: BTreeSet<Subscription>, control: Arc<Control>) {
    let mut status = control.raft_status();
    while status.wait_for(|status| status.leads()).await.is_ok() {
        while leads(&control) {
            let seen = control.inspect(|snapshot| {
                let subscriptions: BTreeSet<_> = snapshot.state.subscriptions().cloned().collect();
                snapshot.core.map(|_| (subscriptions, snapshot.state.cluster_version()))
            });
            if let Ok(Some((current, version))) = seen.await {
                let supported = wanted.iter().filter(|one| one.event.first_version() <= version).cloned().collect();
                if current != supported && control.current_settings().is_some() {
                    replace(&current, &supported, &control).await;
                }
            }
            sleep(POLL).await;
        }
    }
}

/// If the proposal fails, the next poll finds the same difference.
async fn replace(current: &BTreeSet<Subscription>, wanted: &BTreeSet<Subscription>, control: &Control) {
    if control.propose(Command::Webhook(WebhookChange::Subscribe(wanted.clone()))).await.is_err() {
        return;
    }
    for Subscription { webhook, event } in wanted.difference(current) {
        tracing::info!(webhook = &**webhook, event = event.as_str(), "webhook subscribed");
    }
    for Subscription { webhook, event } in current.difference(wanted) {
        let message = "webhook unsubscribed, with its pending deliveries: the leader's configuration lacks it";
        tracing::warn!(webhook = &**webhook, event = event.as_str(), "{message}");
    }
}

/// Only the backoff is local: a new leader retries at once, and continues the count of attempts.
async fn deliver(webhook: Webhook, control: Arc<Control>) {
    let mut postponed: BTreeMap<Delivery, Instant> = BTreeMap::new();
    let mut status = control.raft_status();
    while status.wait_for(|status| status.leads()).await.is_ok() {
        postponed.retain(|_, until| *until > Instant::now());
        let Some((delivery, subject)) = next_due(webhook.name(), postponed.keys().cloned().collect(), &control).await
        else {
            sleep(POLL).await;
            continue;
        };
        let attempt = webhook.attempt(&delivery, subject).await;
        let retry = Delivery { failed_attempts: delivery.failed_attempts + 1, ..delivery.clone() };
        postponed.extend(attempt.retry_at.map(|until| (retry, until)));
        let record = Command::Webhook(WebhookChange::Record(delivery, attempt.outcome));
        while control.propose(record.clone()).await.is_err() && leads(&control) {
            sleep(POLL).await;
        }
    }
}

/// The oldest delivery that is not postponed, with the view of its run.
async fn next_due(webhook: &str, postponed: BTreeSet<Delivery>, control: &Control) -> Option<(Delivery, Subject)> {
    let webhook = webhook.to_owned();
    let due = control.inspect(move |snapshot| {
        // A leader that is still applying its log would repeat deliveries that are settled further on.
        snapshot.core?;
        let delivery = snapshot.state.pending_deliveries(&webhook).into_iter().find(|due| !postponed.contains(due))?;
        Some((
            snapshot.state.find_run(delivery.run).cloned(),
            snapshot.state.find_unstarted(delivery.run).cloned(),
            delivery,
        ))
    });
    let (run, unstarted, delivery) = due.await.ok()??;
    let of_run = run.map(|run| Subject::Run(Box::new(RunView::from_run(&run))));
    Some((delivery, of_run.or(unstarted.map(Subject::Unstarted))?))
}

/// Waits until every pending delivery has been attempted. Followers wait too: the leader needs its quorum.
pub(crate) async fn await_first_attempts(control: &Control) {
    let deadline = Instant::now() + EXIT_WAIT;
    loop {
        let pending = control.inspect(|snapshot| {
            let webhooks = snapshot.state.webhook_statuses().into_keys();
            webhooks.flat_map(|webhook| snapshot.state.pending_deliveries(&webhook)).collect::<Vec<_>>()
        });
        let pending = pending.await.unwrap_or_default();
        if pending.is_empty() {
            return;
        }
        if pending.iter().all(|delivery| delivery.failed_attempts > 0) || Instant::now() >= deadline {
            return tracing::warn!(pending = pending.len(), "webhook deliveries resume when the masters restart");
        }
        sleep(POLL).await;
    }
}
