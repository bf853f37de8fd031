//! Finds the entries of `--resolve` that would leave the load at a name's real address.

use akrida_http::pinned_addresses::{self, PinnedAddresses};
use akrida_notice::{Code, Notice, Notices};
use akrida_scenario::model::Scenario;
use akrida_users::steps::program::Program;

use crate::http_setup::find_server;

/// A host and a port.
type Server = (String, u16);

/// The entries that apply to no server of these scenarios. Only those that are `compiled` have URLs beside their hosts.
pub fn find<'s>(
    scenarios: impl IntoIterator<Item = &'s Scenario>,
    compiled: bool,
    entries: &[PinnedAddresses],
) -> Notices {
    let mut servers = Vec::new();
    for scenario in scenarios.into_iter().filter(|_| !entries.is_empty()).map(Scenario::with_hook_classes) {
        let of_classes = scenario.classes.iter().filter_map(|class| find_server(&scenario, class));
        servers.extend(of_classes.filter_map(|(host, port)| Some((host, port?))));
        if compiled && scenario.classes.iter().any(|class| class.connection.proxy.is_none()) {
            let targets = Program::known_targets(&scenario);
            servers.extend(targets.iter().map(|target| (target.authority().host().to_owned(), target.port())));
        }
    }
    describe_unused(entries, &servers).map(|text| Notice::new(Code::OptionIgnored, text).about("--resolve")).collect()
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
