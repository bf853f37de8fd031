//! Recordings of browsers and proxies: HTTP archives, version 1.1 and 1.2.
//!
//! What a visitor did becomes one task, in the order of the recording, with the pauses between requests. A browser does more
//! than a visitor: what it loads for a page by itself, other hosts and redirects are left out.

mod body;
mod entry;
mod request;
mod response_values;
mod value_path;

use std::collections::BTreeMap;
use std::time::Duration;

use akrida_model::document::problem::Position;
use akrida_model::limits::WAIT_MAX;

use crate::ImportOptions;
use crate::draft::{Action, Class, Draft, Step, Task, requests_of};
use crate::node::Node;
use crate::note::Notes;
use entry::Recorded;
use request::Requests;

/// Fields that do not change what is sent, as [`crate::unread::report`] takes them.
pub(crate) const IRRELEVANT: &[&str] = &["*"];

/// Shorter pauses are the browser's own.
const PAUSE_MIN: Duration = Duration::from_millis(500);

/// Why entries are left out, and how many of them.
#[derive(Default)]
struct LeftOut(BTreeMap<String, (Position, usize)>);

impl LeftOut {
    fn count(&mut self, at: Position, why: impl Into<String>) {
        self.0.entry(why.into()).or_insert((at, 0)).1 += 1;
    }

    fn say(self, notes: &mut Notes) {
        let mut reasons: Vec<(String, (Position, usize))> = self.0.into_iter().collect();
        reasons.sort_by_key(|(_, (at, _))| *at);
        for (why, (at, count)) in reasons {
            let count =
                if count == 1 { "a request".to_owned() } else { format!("{count} requests, this is the first,") };
            notes.add(at, format!("{count} left out: {why}"));
        }
    }
}

/// Makes a scenario of a recording.
///
/// # Errors
/// When no request is left of it.
pub(crate) fn draft(document: &Node, wishes: &ImportOptions, notes: &mut Notes) -> Result<Draft, String> {
    let entries = document.path(&["log", "entries"]).map_or(&[][..], Node::items);
    let mut left_out = LeftOut::default();
    let recorded: Vec<Recorded<'_>> =
        entries.iter().filter_map(|node| Recorded::of(node).map_err(|why| left_out.count(node.at, why)).ok()).collect();
    let Some(host) = first_host(&recorded) else {
        return Err(format!("none of the {} entries of the recording is a request over HTTP", entries.len()));
    };
    let mut requests = Requests::new(host.clone(), wishes.secrets);
    let mut steps = Vec::new();
    let mut quiet_since = None;
    let mut redirected_to = None;
    for entry in &recorded {
        if let Some(why) = reason_to_leave_out(entry, &host, wishes, redirected_to.as_ref()) {
            left_out.count(entry.at, why);
            if redirected_to.as_ref() == Some(&entry.url) {
                requests.learn(entry);
            }
        } else {
            if let Some(pause) = entry.pause_after(quiet_since).filter(|pause| *pause >= PAUSE_MIN) {
                steps.push(Step::of(Action::Wait(seconds(pause.min(WAIT_MAX)))));
            }
            let request = requests.translated(entry, notes);
            steps.push(Step { comments: notes.take(), action: Action::Request(Box::new(request)) });
            quiet_since = quiet_since.max(entry.ended());
        }
        if entry.redirects_to.is_some() || redirected_to.as_ref() == Some(&entry.url) {
            redirected_to = entry.redirects_to.clone();
        }
    }
    let mut sent = Vec::new();
    requests_of(&mut steps, &mut sent);
    for taken in requests.taken() {
        sent[taken.request].extract.push((taken.variable.clone(), taken.from.clone()));
    }
    left_out.say(notes);
    requests.say(notes);
    if steps.is_empty() {
        return Err("the recording has only files that belong to pages; --with-static takes them".to_owned());
    }
    let task = Task { name: "recorded".into(), steps, ..Task::default() };
    let class =
        Class { name: "Visitor".into(), wait_time: Some("1s..5s".into()), tasks: vec![task], ..Class::default() };
    let mut draft = Draft { host: Some(host), classes: vec![class], ..Draft::default() };
    for name in requests.secrets() {
        draft.needs(name, "It was left out of this file: --with-secrets copies it.");
    }
    Ok(draft)
}

/// The server of the first page, or of the first request if there was no page.
fn first_host(recorded: &[Recorded<'_>]) -> Option<String> {
    let is_page = |entry: &&Recorded<'_>| entry.media_type == "text/html" && entry.status < 300;
    let first = recorded.iter().find(is_page).or_else(|| recorded.iter().find(|entry| !entry.is_static()));
    first.or(recorded.first()).map(|entry| entry.server())
}

fn reason_to_leave_out(
    entry: &Recorded<'_>,
    host: &str,
    wishes: &ImportOptions,
    redirected_to: Option<&url::Url>,
) -> Option<String> {
    if entry.is_preflight() {
        return Some("a browser asks before it sends to another host (CORS), this is no browser".to_owned());
    }
    if entry.is_websocket() {
        return Some("a WebSocket; write a `websocket` step for it".to_owned());
    }
    let name = entry.url.host_str().unwrap_or_default();
    if entry.server() != host && !wishes.hosts.iter().any(|wished| wished == name) {
        return Some(format!("another host, {} (--include-host {name} takes it)", entry.server()));
    }
    if redirected_to == Some(&entry.url) && entry.method == "GET" {
        return Some("redirects are followed by themselves".to_owned());
    }
    if entry.is_static() && !wishes.static_files {
        return Some("images, styles, scripts and fonts (--with-static takes them)".to_owned());
    }
    None
}

fn seconds(pause: Duration) -> String {
    let tenths = pause.as_millis().div_ceil(100);
    if tenths.is_multiple_of(10) { format!("{}s", tenths / 10) } else { format!("{}.{}s", tenths / 10, tenths % 10) }
}
