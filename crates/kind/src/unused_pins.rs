//! Finds the entries of `--resolve` that would leave the load at a name's real address.

use akrida_http::pinned_addresses::{self, PinnedAddresses};
use akrida_scenario::hosts;
use akrida_scenario::model::Scenario;
use url::Url;

/// A host and a port.
pub type Server = (String, u16);

/// Logs the entries that apply to no server of a class, and to none of the `others`.
pub fn warn(scenario: &Scenario, others: Vec<Server>, entries: &[PinnedAddresses]) {
    let has_direct_class = scenario.classes.iter().any(|class| class.connection.proxy.is_none());
    let of_classes = scenario.classes.iter().filter_map(|class| match &class.connection.proxy {
        Some(proxy) => Some((proxy.host.to_string(), proxy.port)),
        None => {
            let url = Url::parse(hosts::base_url(scenario, class)?).ok()?;
            Some((url.host_str()?.to_owned(), url.port_or_known_default()?))
        }
    });
    let servers = Vec::from_iter(of_classes.chain(others.into_iter().filter(|_| has_direct_class)));
    describe_unused(entries, &servers).for_each(|warning| tracing::warn!("{warning}"));
}

fn describe_unused(entries: &[PinnedAddresses], servers: &[Server]) -> impl Iterator<Item = String> {
    entries.iter().enumerate().filter_map(move |(at, entry)| {
        let name = format!("--resolve {}:{}", entry.host, entry.port);
        if entries[at + 1..].iter().any(|later| (&later.host, later.port) == (&entry.host, entry.port)) {
            return Some(format!("{name} is repeated, and only the last counts; join several addresses with commas"));
        }
        let applies = |(host, port): &Server| pinned_addresses::find(&entries[at..=at], host, *port).is_some();
        let (host, port) = servers.first().filter(|_| !servers.iter().any(applies))?;
        Some(format!("{name} matches no server that is known before the run; users connect to {host}:{port}"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_for_another_server_or_one_that_is_replaced_is_named() {
        let entries = ["a.test:80:::1", "a.test:80:::2", "a.test:443:::1", "b.test:80:::1", "*:80:::1"];
        let entries = entries.map(|text| text.parse().unwrap());
        let found = Vec::from_iter(describe_unused(&entries, &[("a.test".to_owned(), 80)]));
        let expected = ["a.test:80 is repeated", "a.test:443 matches no", "b.test:80 matches no"];
        assert!(found.len() == 3 && found.iter().zip(expected).all(|(text, part)| text.contains(part)), "{found:?}");
        assert_eq!(describe_unused(&entries[1..], &[]).count(), 0, "the test may choose its servers later");
    }
}
