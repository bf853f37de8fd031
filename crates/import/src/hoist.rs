//! Moves the headers that most requests share to their class. Each request still sends what it did.

use std::collections::BTreeMap;

use akrida_draft::draft::{Class, Request, requests_of, requests_of_task};

use crate::Tool;

/// A request without one of these may get it from its body, its credentials or its form, which `null` would prevent.
const DERIVED: &[&str] = &["authorization", "content-type", "cookie", "host", "origin", "referer"];

/// A request without one of these gets a default. Only a recording shows that it had none.
const DEFAULTED: &[&str] = &["accept", "accept-encoding", "user-agent"];

/// Takes the headers of the class from its requests.
pub(crate) fn hoist_headers(class: &mut Class, tool: Tool) -> Vec<(String, String)> {
    let mut requests = Vec::new();
    requests_of(&mut class.on_start, &mut requests);
    requests_of(&mut class.on_stop, &mut requests);
    class.tasks.iter_mut().for_each(|task| requests_of_task(task, &mut requests));
    let hoisted = choose(&requests, tool);
    for request in requests {
        for (name, value) in &hoisted {
            let own = list_values(request, name);
            if own.is_empty() {
                request.omitted_headers.push(name.clone());
            } else if own == [value] {
                request.headers.retain(|(own, _)| !own.eq_ignore_ascii_case(name));
            }
        }
    }
    hoisted
}

/// How the requests of a class use one header.
#[derive(Default)]
struct Usage<'r> {
    /// Its first spelling, and how many other headers came before.
    name: &'r str,
    rank: usize,
    senders: usize,
    /// The requests that have each value as their only one.
    counts: BTreeMap<&'r str, usize>,
}

/// The most frequent value of each header, if it saves more lines than the requests without the header need for `null`.
fn choose(requests: &[&mut Request], tool: Tool) -> Vec<(String, String)> {
    let mut usages: BTreeMap<String, Usage<'_>> = BTreeMap::new();
    for request in requests {
        let mut lines: BTreeMap<String, Vec<&str>> = BTreeMap::new();
        for (name, value) in &request.headers {
            let rank = usages.len();
            usages.entry(name.to_lowercase()).or_insert_with(|| Usage { name, rank, ..Usage::default() });
            lines.entry(name.to_lowercase()).or_default().push(value);
        }
        for (name, values) in lines {
            let usage = usages.entry(name).or_default();
            usage.senders += 1;
            if let [value] = values[..] {
                *usage.counts.entry(value).or_default() += 1;
            }
        }
    }
    let mut usages = Vec::from_iter(usages);
    usages.sort_by_key(|(_, usage)| usage.rank);
    let chosen = usages.into_iter().filter_map(|(name, usage)| {
        let (value, count) = usage.counts.into_iter().max_by_key(|(_, count)| *count)?;
        let without = requests.len() - usage.senders;
        let is_safe = match &*name {
            name if DERIVED.contains(&name) => count == requests.len(),
            name if DEFAULTED.contains(&name) => without == 0 || tool == Tool::Har,
            _ => true,
        };
        (is_safe && count > without + 1).then(|| (usage.name.to_owned(), value.to_owned()))
    });
    chosen.collect()
}

fn list_values<'r>(request: &'r Request, name: &str) -> Vec<&'r String> {
    request.headers.iter().filter(|(own, _)| own.eq_ignore_ascii_case(name)).map(|(_, value)| value).collect()
}
