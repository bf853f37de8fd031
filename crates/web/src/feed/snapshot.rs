//! Makes the events of a live feed, from what its master knows and what the client knows already.

use std::sync::Arc;

use akrida_coordinator::CurrentRuns;
use akrida_model::ids::{LogIndex, RunId};
use akrida_results::view::series_changes::{SeriesChanges, SeriesUpdate};
use akrida_results::view::{RunView, Status};
use serde_json::{Value, json};

use crate::cluster_handle::{Leadership, Role};
use crate::setup::Renderers;

/// The state that a master's feeds send.
#[derive(Debug)]
pub(super) struct FeedSnapshot {
    name: Arc<str>,
    renderers: Renderers,
    leadership: Leadership,
    view: Option<Arc<RunView>>,
    /// The view's run as JSON, rendered on demand: views arrive more often than events are sent, and also on masters
    /// that have no feed clients.
    run: Option<Value>,
    changes: SeriesChanges,
    current: CurrentRuns,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Event {
    /// Where the other side is when it has taken it; `None` if it is where it was.
    pub(super) index: Option<LogIndex>,
    /// Its JSON.
    pub(super) text: Arc<str>,
}

impl FeedSnapshot {
    /// The picture of the master of this name before it has applied anything.
    pub(super) fn new(name: Arc<str>, renderers: Renderers, leadership: Leadership) -> Self {
        Self {
            name,
            renderers,
            leadership,
            view: None,
            run: None,
            changes: SeriesChanges::default(),
            current: CurrentRuns::default(),
        }
    }

    /// Updates the view, and returns whether the change should be sent immediately.
    pub(super) fn update(&mut self, index: LogIndex, view: Option<Arc<RunView>>) -> bool {
        let history = view.as_ref().map(|view| &view.history[..]).unwrap_or_default();
        self.changes.update(index, view.as_ref().map(|view| view.run.id), history);
        let is_news = status(view.as_deref()) != status(self.view.as_deref());
        // Most entries leave a run that has ended as it is.
        if view.as_ref().map(Arc::as_ptr) != self.view.as_ref().map(Arc::as_ptr) {
            (self.view, self.run) = (view, None);
        }
        is_news
    }

    /// Updates the list of runs, and returns whether the change should be sent immediately.
    pub(super) fn list(&mut self, current: CurrentRuns) -> bool {
        std::mem::replace(&mut self.current, current) != self.current
    }

    /// Updates the leader, and returns whether the change should be sent immediately.
    pub(super) fn lead(&mut self, leadership: Leadership) -> bool {
        let (before, now) = (leader(&self.leadership, &self.name), leader(&leadership, &self.name));
        let is_news = (before, self.leadership.term) != (now, leadership.term);
        self.leadership = leadership;
        is_news
    }

    /// The entry of the log that it takes in.
    pub(super) fn index(&self) -> LogIndex {
        self.changes.index()
    }

    /// The event for a client that has everything up to the entry `after`, or nothing yet. A client that is ahead of
    /// this master receives only heartbeats until the master has caught up.
    pub(super) fn event(&mut self, after: Option<LogIndex>) -> Event {
        // A master that has applied nothing knows nothing of the run, not that there is none.
        if self.index() == LogIndex::default() || after >= Some(self.index()) {
            let text = json!({"kind": "heartbeat", "index": self.index().0, "master": self.master()});
            return Event { index: None, text: text.to_string().into() };
        }
        let (is_whole, points) = match self.changes.since(after) {
            SeriesUpdate::Whole(points) => (true, points),
            SeriesUpdate::Changed(points) => (false, points),
        };
        let sums = self.changes.sums();
        let live_run = || self.view.as_deref().map_or(Value::Null, |view| render_run(&self.renderers, view));
        let run = self.run.get_or_insert_with(live_run).clone();
        let text = json!({
            "kind": "state",
            "index": self.index().0,
            "master": self.master(),
            "run": run,
            "active": ids(&self.current.active),
            "queued": ids(&self.current.queued),
            "series": {
                "is_whole": is_whole,
                "points": (self.renderers.series)(&points),
                "sums": {"points": sums.points, "requests": sums.requests},
            },
        });
        Event { index: Some(self.index()), text: text.to_string().into() }
    }

    fn master(&self) -> Value {
        let leads = matches!(self.leadership.role, Role::Leading { .. });
        json!({
            "name": &*self.name,
            "role": if leads { "leader" } else { "follower" },
            "term": self.leadership.term,
            "leader": leader(&self.leadership, &self.name),
        })
    }
}

fn ids(runs: &[RunId]) -> Vec<String> {
    runs.iter().map(RunId::to_string).collect()
}

fn status(view: Option<&RunView>) -> Option<Status> {
    view.map(|view| view.status)
}

fn leader<'a>(leadership: &'a Leadership, own: &'a str) -> Option<&'a str> {
    match &leadership.role {
        Role::Leading { is_ready } => is_ready.then_some(own),
        Role::Following { leader } => leader.as_ref().map(|leader| &*leader.name),
    }
}

/// The run in an event. That of a k6 script is marked, since it can be neither edited nor reset.
fn render_run(renderers: &Renderers, view: &RunView) -> Value {
    let mut run = (renderers.live_run)(view);
    if view.script.is_some() {
        run["is_k6_script"] = true.into();
    }
    run
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::cluster_handle::WebAddress;

    const RENDERERS: Renderers = Renderers {
        observed: |_| Value::Null,
        summary: |_| Value::Null,
        stats_requests: |_, _| Value::Null,
        live_run: |view| view.run.id.to_string().into(),
        series: |points| points.iter().map(|point| point.second).collect(),
        latencies: |_, _| Value::Null,
        comparison: |_, _, _| Value::Null,
        samples: |_, _| Value::Null,
        locust_page: |_| Value::Null,
    };

    fn following(leader: Option<&str>) -> Leadership {
        let leader = leader.map(|name| WebAddress { name: name.into(), host: "h".into(), port: 1 });
        Leadership { term: 3, role: Role::Following { leader }, without_leader_ms: 0 }
    }

    pub(in crate::feed) fn picture() -> FeedSnapshot {
        FeedSnapshot::new("m2".into(), RENDERERS, following(Some("m1")))
    }

    fn said(event: &Event) -> Value {
        serde_json::from_str(&event.text).expect("JSON")
    }

    #[test]
    fn before_the_first_run_there_is_a_picture_all_the_same() {
        let mut picture = picture();
        assert!(!picture.update(LogIndex(4), None));
        let event = picture.event(None);
        assert_eq!(event.index, Some(LogIndex(4)));
        let master = json!({"name": "m2", "role": "follower", "term": 3, "leader": "m1"});
        let series = json!({"is_whole": true, "points": [], "sums": {"points": 0, "requests": 0}});
        let expected = json!({"kind": "state", "index": 4, "master": master, "run": null, "active": [], "queued": [], "series": series});
        assert_eq!(said(&event), expected);
    }

    #[test]
    fn a_master_that_has_applied_nothing_says_nothing_of_the_run() {
        let event = picture().event(None);
        assert_eq!((event.index, &said(&event)["kind"]), (None, &json!("heartbeat")));
    }

    #[test]
    fn whoever_is_up_to_date_or_ahead_hears_only_that_the_master_lives() {
        let mut picture = picture();
        picture.update(LogIndex(4), None);
        for after in [4, 9] {
            let event = picture.event(Some(LogIndex(after)));
            assert_eq!((event.index, &said(&event)["kind"]), (None, &json!("heartbeat")), "{after}");
        }
        assert_eq!(picture.event(Some(LogIndex(3))).index, Some(LogIndex(4)));
    }

    #[test]
    fn another_leader_is_worth_telling_at_once() {
        let mut picture = picture();
        assert!(!picture.lead(following(Some("m1"))));
        assert!(picture.lead(following(None)));
        let leading = |is_ready| Leadership { term: 4, role: Role::Leading { is_ready }, without_leader_ms: 0 };
        assert!(picture.lead(leading(false)), "another term");
        assert!(picture.lead(leading(true)));
        assert_eq!(said(&picture.event(None))["master"]["leader"], json!("m2"));
    }
}
