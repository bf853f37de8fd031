//! Follows the live feed as the web UI does, and measures the gaps between updates.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use akrida_api::{MasterUrl, limits, paths};
use akrida_client::http_client;
use awc::http::header::COOKIE;
use awc::ws::{Frame, Message};
use bytes::Bytes;
use futures_util::{SinkExt, StreamExt};
use serde_json::Value;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout};

/// The web UI tries another master after this much silence.
const SILENCE: Duration = Duration::from_secs(4);

/// Between two attempts.
const RETRY: Duration = Duration::from_millis(100);

/// Follows the live feed until it is dropped.
pub(crate) struct Listener {
    /// When there was news.
    heard: Rc<RefCell<Vec<Instant>>>,
    listening: JoinHandle<()>,
}

impl Listener {
    /// Listens to these masters in turn, in a session if there is a cookie. Without a run there is no news, so heartbeats
    /// count.
    pub(crate) fn start(masters: Vec<MasterUrl>, cookie: Option<String>, has_run: bool) -> Self {
        let heard = Rc::new(RefCell::new(Vec::new()));
        let listening = actix_rt::spawn(listen(masters, cookie, has_run, Rc::clone(&heard)));
        Self { heard, listening }
    }

    /// The longest time without news from one instant to another.
    pub(crate) fn longest_gap(&self, from: Instant, to: Instant) -> Duration {
        let heard = self.heard.borrow();
        // The last update before `from` counts too: a gap may have begun with it.
        let before = heard.iter().rev().find(|at| **at <= from).copied().unwrap_or(from);
        let within = heard.iter().copied().filter(|at| *at > from && *at < to);
        let instants: Vec<_> = [before].into_iter().chain(within).chain([to]).collect();
        instants.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or_default()
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        self.listening.abort();
    }
}

async fn listen(masters: Vec<MasterUrl>, cookie: Option<String>, has_run: bool, heard: Rc<RefCell<Vec<Instant>>>) {
    let mut after = None;
    for master in masters.iter().cycle() {
        // Why it ended is no matter: another master is asked.
        let _ = follow(master, cookie.as_deref(), has_run, &mut after, &heard).await;
        sleep(RETRY).await;
    }
}

/// Follows one master until it ends the connection, or falls silent.
async fn follow(
    master: &MasterUrl,
    cookie: Option<&str>,
    has_run: bool,
    after: &mut Option<u64>,
    heard: &RefCell<Vec<Instant>>,
) -> Option<()> {
    let place = after.map(|after| format!("?after={after}")).unwrap_or_default();
    let client = http_client(
        master.trust(),
        master.authorization().filter(|_| cookie.is_none()),
        Some(limits::CLIENT_CONNECT_WAIT),
    );
    let url = master.url(&format!("{}{place}", paths::FEED));
    let opening = client.ws(url).max_frame_size(limits::WEB_ANSWER_BYTES_MAX);
    let opening = cookie.into_iter().fold(opening, |opening, cookie| opening.header(COOKIE, cookie));
    let (_, mut connection) = timeout(SILENCE, opening.connect()).await.ok()?.ok()?;
    loop {
        match timeout(SILENCE, connection.next()).await.ok()??.ok()? {
            Frame::Text(text) => {
                // A new connection begins with the state that is already known.
                let index = news(&text).filter(|index| Some(*index) > *after);
                *after = index.or(*after);
                if index.is_some() || !has_run {
                    heard.borrow_mut().push(Instant::now());
                }
            }
            Frame::Ping(payload) => connection.send(Message::Pong(payload)).await.ok()?,
            Frame::Close(_) => return None,
            Frame::Binary(_) | Frame::Continuation(_) | Frame::Pong(_) => {}
        }
    }
}

/// The log index that an event covers; `None` for a heartbeat.
fn news(text: &Bytes) -> Option<u64> {
    let event: Value = serde_json::from_slice(text).ok()?;
    (event["kind"] == "state").then(|| event["index"].as_u64())?
}
