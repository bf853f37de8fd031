//! `master.webhooks`.

use super::machine::Machine;
use crate::support::receiver::SIGNING_SECRET;

fn file(webhooks: &str) -> String {
    format!("master: {{ webhooks: [{webhooks}] }}")
}

#[test]
fn urls_and_secrets_are_never_shown() {
    let machine = Machine::default().variable("SECRET", &format!("{SIGNING_SECRET}\n"));
    let config = machine.master(&file("{ name: ci, url: 'https://ci.test/hidden', secret: '${SECRET}' }"), "");
    let [webhook] = &config.webhooks[..] else { panic!("{config:?}") };
    assert_eq!((webhook.url.expose(), webhook.events.len(), webhook.max_attempts), ("https://ci.test/hidden", 4, 8));
    let shown = format!("{config:?}{}", config.settings_text());
    assert!(!shown.contains("hidden") && !shown.contains(&SIGNING_SECRET[6..]), "{shown}");
}

#[test]
fn each_mistake_gets_one_error_that_quotes_no_secret() {
    let slack = |keys: &str| format!("{{ name: a, url: 'https://a.test/hidden', format: slack, {keys} }}");
    for (webhooks, expected) in [
        ("'https://a.test/hidden'".to_owned(), "expected an object"),
        ("{ name: a, url: 'a.test/hidden', format: slack }".to_owned(), "invalid URL"),
        ("{ name: a, url: 'https://a.test/hidden' }".to_owned(), "`secret` is missing"),
        ("{ url: 'https://a.test/hidden', format: slack }".to_owned(), "`name` is missing"),
        (slack("secret: hidden"), "invalid secret"),
        (slack("events: [run.started]"), "unknown event"),
        (slack("events: []"), "the list is empty"),
        (slack("max_attempts: 0"), "max_attempts"),
        (format!("{0}, {0}", slack("timeout: 5s")), "duplicate webhook name"),
    ] {
        let problems = Machine::default().problems(&file(&webhooks));
        let [problem] = &problems[..] else { panic!("{problems:?}") };
        assert!(problem.contains(expected) && !problem.contains("hidden"), "{problem}");
    }
}
