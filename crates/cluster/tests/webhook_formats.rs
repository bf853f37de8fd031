//! The commands and the state of webhooks keep their bytes.

use akrida_model::ids::RunId;
use akrida_state::command::Command;
use akrida_state::webhooks::{AttemptOutcome, Delivery, Subscription, WebhookChange, WebhookEvent};

use crate::fixtures::state_after;
use crate::golden::compare;
use crate::golden::variants::{sample_of, samples_of};

fn subscription() -> Subscription {
    Subscription { webhook: "ci".into(), event: WebhookEvent::RunEnded }
}

pub(crate) fn command() -> Command {
    Command::Webhook(WebhookChange::Subscribe([subscription()].into()))
}

#[test]
fn webhooks_keep_their_bytes_in_the_log_and_in_snapshots() {
    use AttemptOutcome::{Abandoned, Delivered, Failed, Skipped};
    let delivery = Delivery { subscription: subscription(), run: RunId(7), failed_attempts: 2 };
    let changes = [WebhookChange::Subscribe([subscription()].into()), WebhookChange::Record(delivery, Failed)];
    let samples = [
        samples_of(
            "event",
            &[
                WebhookEvent::ThresholdMissed,
                WebhookEvent::RunEnded,
                WebhookEvent::RunNotStarted,
                WebhookEvent::ScheduleMissed,
            ],
        ),
        samples_of("outcome", &[Delivered, Failed, Abandoned, Skipped]),
        samples_of("change", &changes),
        vec![sample_of("state", &state_after([command()]))],
    ];
    compare("webhooks", &samples.concat());
}
