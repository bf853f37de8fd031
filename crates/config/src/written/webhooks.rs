//! Reads `master.webhooks`. No message quotes a URL or a secret.

use std::collections::BTreeSet;
use std::time::Duration;

use akrida_document::cursor::{Cursor, Object};
use akrida_document::node::NodeValue;
use akrida_model::receiver::{parse_signing_key, parse_url};
use akrida_state::webhooks::WebhookEvent;

use super::master_name;
use super::reader::Reader;
use crate::keys;
use crate::secret::Secret;
use crate::webhook::{WebhookConfig, WebhookFormat};

const WEBHOOKS_MAX: usize = 16;
const ATTEMPTS_MAX: u32 = 50;
const DEFAULT_ATTEMPTS: u32 = 8;
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(15);

const EVENTS: [WebhookEvent; 4] =
    [WebhookEvent::RunEnded, WebhookEvent::ThresholdMissed, WebhookEvent::RunNotStarted, WebhookEvent::ScheduleMissed];
const EVENT_NAMES: &str = "`run.ended`, `run.not_started`, `schedule.missed` or `threshold.missed`";

pub(super) fn decode(reader: &mut Reader<'_>, master: &Object<'_>) -> Vec<WebhookConfig> {
    let Some(cursor) = master.get("webhooks") else { return Vec::new() };
    let Some(items) = cursor.items().filter(|items| items.len() <= WEBHOOKS_MAX) else {
        let message = format!("expected a list of at most {WEBHOOKS_MAX} webhooks, each with `name` and `url`");
        reader.problems.of_node(&cursor, message);
        return Vec::new();
    };
    let mut names = BTreeSet::new();
    items.iter().filter_map(|item| decode_one(reader, item, &mut names)).collect()
}

fn decode_one(reader: &mut Reader<'_>, cursor: &Cursor<'_>, names: &mut BTreeSet<String>) -> Option<WebhookConfig> {
    if !matches!(cursor.node.value, NodeValue::Map(_)) {
        reader.problems.of_node(cursor, "expected an object with `name` and `url`");
        return None;
    }
    let object = reader.problems.object(cursor, keys::WEBHOOK.keys)?;
    for key in ["name", "url"].into_iter().filter(|key| object.get(key).is_none()) {
        reader.problems.of_node(cursor, format!("`{key}` is missing"));
    }
    let name = reader.parsed(&object, "name", "a name", |text| {
        let invalid = "invalid name: expected letters, digits, dots, `-` and `_`";
        let name = master_name(text).map_err(|_| invalid.to_owned())?;
        if names.insert(name.clone()) { Ok(name) } else { Err(format!("duplicate webhook name {name:?}")) }
    });
    let url = reader.parsed_secret(&object, "url", "a URL", |text| parse_url(text).map(|_| Secret::new(text)));
    let secret =
        reader.parsed_secret(&object, "secret", "a secret", |text| parse_signing_key(text).map(|_| Secret::new(text)));
    let formats = [WebhookFormat::Json, WebhookFormat::Slack].map(|format| (format.as_str(), format));
    let format = object.get("format").map_or(Some(WebhookFormat::Json), |_| reader.word(&object, "format", &formats));
    if format == Some(WebhookFormat::Json) && object.get("secret").is_none() {
        reader.problems.of_node(cursor, "`secret` is missing: format `json` is signed; `slack` needs none");
    }
    let events = decode_events(reader, &object);
    let timeout = reader.timer(&object, "timeout").unwrap_or(DEFAULT_TIMEOUT);
    let max_attempts = reader.whole_u32(&object, "max_attempts", 1, ATTEMPTS_MAX).unwrap_or(DEFAULT_ATTEMPTS);
    let ca = reader.read_path(&object, "ca");
    Some(WebhookConfig { name: name?, url: url?, format: format?, secret, events, timeout, max_attempts, ca })
}

fn decode_events(reader: &mut Reader<'_>, object: &Object<'_>) -> Vec<WebhookEvent> {
    let Some(cursor) = object.get("events") else { return EVENTS.to_vec() };
    if cursor.items().is_some_and(|items| items.is_empty()) {
        reader.problems.of_node(&cursor, format!("the list is empty: expected {EVENT_NAMES}"));
    }
    reader.list(object, "events", (EVENT_NAMES, EVENTS.len()), |text| {
        let event = EVENTS.into_iter().find(|event| event.as_str() == text);
        event.ok_or_else(|| format!("unknown event: expected {EVENT_NAMES}"))
    })
}
