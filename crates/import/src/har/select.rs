//! Decides which entries of a recording are sent, and which of them follow each other's redirects.

use std::collections::{BTreeMap, VecDeque};

use super::entry::Recorded;
use crate::ImportOptions;

/// What becomes of an entry.
#[derive(Clone, Default)]
pub(super) struct Selection {
    /// Why it is left out.
    pub(super) excluded: Option<String>,
    /// The entry that followed its redirect.
    pub(super) next: Option<usize>,
}

/// The server of the first page, or of the first request if there was no page.
pub(super) fn main_server(entries: &[Recorded<'_>]) -> Option<String> {
    let sent = || entries.iter().filter(|entry| unsent(entry).is_none());
    let first = sent().find(|entry| entry.is_page());
    let first = first.or_else(|| sent().find(|entry| !entry.is_static() && !entry.is_redirect()));
    first.or_else(|| sent().next()).or(entries.first()).map(Recorded::server)
}

/// A selection for each entry.
pub(super) fn select(entries: &[Recorded<'_>], server: &str, options: &ImportOptions) -> Vec<Selection> {
    let mut selections = vec![Selection::default(); entries.len()];
    let mut waiting: BTreeMap<(&str, String), VecDeque<usize>> = BTreeMap::new();
    for (index, entry) in entries.iter().enumerate() {
        let before = waiting.get_mut(&(&*entry.method, entry.url.to_string())).and_then(VecDeque::pop_front);
        if let Some(before) = before {
            selections[before].next = Some(index);
        }
        if let Some((method, url)) = entry.redirect() {
            waiting.entry((method, url.into())).or_default().push_back(index);
        }
    }
    // A redirect to an image is an image.
    let mut is_static = vec![false; entries.len()];
    for (index, entry) in entries.iter().enumerate().rev() {
        let leads_to_static = selections[index].next.is_some_and(|next| is_static[next]);
        is_static[index] = entry.is_static() || leads_to_static && entry.method == "GET";
        let of_page = (is_static[index] && !options.static_files)
            .then(|| "images, styles, scripts and fonts (--with-static takes them)".to_owned());
        selections[index].excluded =
            unsent(entry).map(str::to_owned).or_else(|| foreign(entry, server, options)).or(of_page);
    }
    selections
}

/// The entries that a client sends by following the redirects of this one, itself first. `None` if that would go where
/// the recording did not, or to what is left out.
pub(super) fn chain(first: usize, entries: &[Recorded<'_>], selections: &[Selection]) -> Option<Vec<usize>> {
    /// What a scenario follows by default.
    const REDIRECTS_MAX: usize = 30;
    let mut chain = vec![first];
    while let Some(&last) = chain.last().filter(|last| entries[**last].is_redirect()) {
        let next = selections[last].next.filter(|next| selections[*next].excluded.is_none());
        chain.push(next.filter(|_| chain.len() <= REDIRECTS_MAX)?);
    }
    Some(chain)
}

/// Why a user of a scenario has nothing to send for an entry.
fn unsent(entry: &Recorded<'_>) -> Option<&'static str> {
    Some(match () {
        () if entry.is_from_cache() => "answered from the browser's cache",
        () if entry.is_blocked() => "blocked by the browser",
        () if entry.method == "CONNECT" => "the tunnel of a proxy",
        () if entry.is_preflight() => "a CORS preflight, which only browsers send",
        () if entry.is_websocket() => "a WebSocket; write a `websocket` step for it",
        () => return None,
    })
}

fn foreign(entry: &Recorded<'_>, server: &str, options: &ImportOptions) -> Option<String> {
    let (own, name) = (entry.server(), entry.url.host_str().unwrap_or_default());
    let spellings = [name, entry.url.authority(), &own];
    let is_included = options.hosts.iter().any(|host| spellings.iter().any(|one| one.eq_ignore_ascii_case(host)));
    (own != server && !is_included).then(|| format!("another host, {own} (--include-host {name} takes it)"))
}
