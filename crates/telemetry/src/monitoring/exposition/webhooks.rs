//! The metrics of webhooks.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_state::webhooks::WebhookStatus;

use super::metric_set::MetricSet;

impl MetricSet {
    pub(super) fn webhooks(&mut self, webhooks: &BTreeMap<Arc<str>, WebhookStatus>) {
        let attempts = webhooks.iter().flat_map(|(name, WebhookStatus { counts, .. })| {
            [("delivered", counts.delivered), ("retried", counts.retried), ("abandoned", counts.abandoned)]
                .map(|(result, count)| ([("webhook", &**name), ("result", result)], count))
        });
        self.counters("locust_webhook_attempts_total", "Attempts to deliver a webhook, by result.", attempts);
        let pending = webhooks.iter().map(|(name, status)| ([("webhook", &**name)], status.pending as f64));
        self.gauges("locust_webhook_pending", "Events that are not yet delivered or abandoned.", pending);
    }
}
