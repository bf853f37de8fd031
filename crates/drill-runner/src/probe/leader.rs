//! Watches from the outside who leads and which workers are attached. Every master is asked by itself, so that one that
//! is silent hides nothing.

use std::cell::RefCell;
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use akrida_api::{ClusterStatus, MasterUrl, paths};
use akrida_client::http_client;
use serde_json::Value;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

/// How often each master is asked.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// How often a leader is asked for its workers while all of them are attached.
const WORKERS_EVERY: Duration = Duration::from_millis(100);

/// A master that has not answered within this time is silent.
const SILENT_AFTER: Duration = Duration::from_millis(300);

/// Polls the masters until it is dropped.
pub(crate) struct LeaderProbe {
    seen: Rc<RefCell<Vec<Probe>>>,
    looking: Vec<JoinHandle<()>>,
}

/// The result of polling one master once.
#[derive(Clone, Debug)]
pub(crate) struct Probe {
    /// When the answer was there, or was given up.
    at: Instant,
    /// Its place in the list of masters.
    place: usize,
    snapshot: Observation,
}

#[derive(Clone, Debug)]
enum Observation {
    /// It did not answer.
    Silent,
    /// It answers, and does not lead.
    Follows,
    /// It leads.
    Leads {
        name: String,
        term: u64,
        /// Its workers; `None` if it was not asked.
        workers: Option<Workers>,
    },
}

/// A poll at which a master was leader.
struct Lead {
    at: Instant,
    term: u64,
    workers: Option<Workers>,
}

/// The workers of a leader.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Workers {
    /// Workers that are present and have contacted this leader.
    pub(crate) attached: usize,
    /// How often any of them was lost so far.
    pub(crate) losses: u32,
}

impl Workers {
    pub(crate) fn from_status(status: &ClusterStatus) -> Self {
        let attached = status.workers.iter().filter(|worker| worker.is_attached()).count();
        Self { attached, losses: status.workers.iter().map(|worker| worker.losses).sum() }
    }
}

impl LeaderProbe {
    pub(crate) fn start(masters: &[MasterUrl]) -> Self {
        let seen = Rc::new(RefCell::new(Vec::new()));
        let look =
            |(place, master): (usize, &MasterUrl)| actix_rt::spawn(probe(place, master.clone(), Rc::clone(&seen)));
        Self { looking: masters.iter().enumerate().map(look).collect(), seen: Rc::clone(&seen) }
    }

    /// The longest interval between two polls that found a leader, counted from `since`.
    pub(crate) fn leaderless_since(&self, since: Instant) -> Range<Duration> {
        let led_at = self.leaders_since(since).into_iter().map(|lead| lead.at - since);
        let instants: Vec<_> =
            [Duration::ZERO].into_iter().chain(led_at).chain([since.elapsed().saturating_sub(SILENT_AFTER)]).collect();
        let gaps = instants.windows(2).map(|pair| pair[0]..pair[1]);
        gaps.max_by_key(|gap| gap.end.saturating_sub(gap.start)).unwrap_or_default()
    }

    /// When at least these workers were attached to a leader, and stayed with it, after an instant; `None` while some lack.
    /// Leaders before `from_term` count only if no other came: one that is taken away has them all until then.
    pub(crate) fn attached_since(&self, since: Instant, least: Workers, from_term: u64) -> Option<Duration> {
        // A killed worker may be back before the leader reports it missing, so the loss count is checked too.
        let is_enough = |workers: Workers| workers.attached >= least.attached && workers.losses >= least.losses;
        let has_all = |lead: &&Lead| lead.workers.is_some_and(is_enough);
        let mut leads = self.leaders_since(since);
        leads.retain(|lead| lead.workers.is_some());
        let from_term = from_term.min(leads.last().filter(has_all)?.term);
        leads.retain(|lead| lead.term >= from_term);
        // If leadership goes back to a better master afterwards, that is no cost of the fault.
        let mut terms = leads.chunk_by(|one, next| one.term == next.term);
        terms.find_map(|of_term| of_term.iter().rev().take_while(has_all).last()).map(|lead| lead.at - since)
    }

    /// When a master was seen leading after an instant. One that was frozen still believes for a moment that it leads,
    /// though others have gone over to the next: older terms count no more.
    fn leaders_since(&self, since: Instant) -> Vec<Lead> {
        let mut newest = 0;
        let mut leaders = Vec::new();
        for look in self.seen.borrow().iter().filter(|look| look.at >= since) {
            if let Observation::Leads { term, workers, .. } = look.snapshot
                && term >= newest
            {
                newest = term;
                leaders.push(Lead { at: look.at, term, workers });
            }
        }
        leaders
    }

    /// Whether a master was silent after an instant, and answers again.
    pub(crate) fn is_back_since(&self, since: Instant, place: usize) -> bool {
        let seen = self.seen.borrow();
        let mut of_it = seen.iter().filter(|look| look.place == place && look.at >= since);
        of_it.any(|look| matches!(look.snapshot, Observation::Silent))
            && of_it.next_back().is_some_and(Probe::is_answer)
    }

    /// The master that was seen leading last.
    pub(crate) fn leader(&self) -> Option<String> {
        self.seen.borrow().iter().rev().find_map(|look| match &look.snapshot {
            Observation::Leads { name, .. } => Some(name.clone()),
            _ => None,
        })
    }
}

impl Probe {
    fn is_answer(&self) -> bool {
        !matches!(self.snapshot, Observation::Silent)
    }
}

impl Drop for LeaderProbe {
    fn drop(&mut self) {
        self.looking.iter().for_each(JoinHandle::abort);
    }
}

async fn probe(place: usize, master: MasterUrl, seen: Rc<RefCell<Vec<Probe>>>) {
    let client = http_client(master.trust(), master.authorization(), Some(SILENT_AFTER));
    let mut asked: Option<(Instant, usize)> = None;
    let mut most = 0;
    loop {
        let snapshot = match led_by(&client, &master).await {
            Some(Ok((name, term))) => {
                let is_due = asked.is_none_or(|(at, attached)| attached < most || at.elapsed() >= WORKERS_EVERY);
                let workers = if is_due { workers_of(&client, &master).await } else { None };
                if let Some(Workers { attached, .. }) = workers {
                    asked = Some((Instant::now(), attached));
                    most = most.max(attached);
                }
                Observation::Leads { name, term, workers }
            }
            Some(Err(())) => Observation::Follows,
            None => Observation::Silent,
        };
        seen.borrow_mut().push(Probe { at: Instant::now(), place, snapshot });
        sleep(POLL_INTERVAL).await;
    }
}

/// The name of the master and its term if it leads, an error if it does not, and nothing if it is silent.
async fn led_by(client: &awc::Client, master: &MasterUrl) -> Option<Result<(String, u64), ()>> {
    let mut answer = client.get(master.url("/leader")).send().await.ok()?;
    if !answer.status().is_success() {
        return Some(Err(()));
    }
    let told: Value = serde_json::from_slice(&answer.body().await.ok()?).ok()?;
    Some(told["node"].as_str().map(|name| (name.to_owned(), told["term"].as_u64().unwrap_or(0))).ok_or(()))
}

async fn workers_of(client: &awc::Client, master: &MasterUrl) -> Option<Workers> {
    let mut answer = client.get(master.url(&paths::of_local_status())).send().await.ok()?;
    let status: ClusterStatus = serde_json::from_slice(&answer.body().await.ok()?).ok()?;
    Some(Workers::from_status(&status))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// When four workers were reattached, given polls of leaders: milliseconds after the fault, term, and attached
    /// workers. They are awaited from term 3 on.
    fn back_ms(looks: &[(u64, u64, usize)]) -> Option<u128> {
        let since = Instant::now();
        let leads = |&(ms, term, attached): &(u64, u64, usize)| Probe {
            at: since + Duration::from_millis(ms),
            place: 0,
            snapshot: Observation::Leads { name: "m".into(), term, workers: Some(Workers { attached, losses: 0 }) },
        };
        let leader_probe =
            LeaderProbe { seen: Rc::new(RefCell::new(looks.iter().map(leads).collect())), looking: Vec::new() };
        leader_probe.attached_since(since, Workers { attached: 4, losses: 0 }, 3).map(|span| span.as_millis())
    }

    #[test]
    fn a_master_that_was_frozen_and_still_believes_to_lead_has_lost_no_workers() {
        assert_eq!(back_ms(&[(0, 2, 4), (500, 3, 1), (600, 3, 4), (4_000, 2, 0), (4_010, 3, 4)]), Some(600));
    }

    #[test]
    fn workers_are_not_back_before_the_next_leader_is_there() {
        assert_eq!(back_ms(&[(0, 2, 4), (700, 3, 4)]), Some(700));
        assert_eq!(back_ms(&[(0, 2, 4), (700, 3, 3)]), None);
        assert_eq!(back_ms(&[(4_000, 2, 4)]), Some(4_000), "no other one came");
    }

    #[test]
    fn a_lead_that_is_handed_on_afterwards_does_not_count_unless_workers_stay_away() {
        assert_eq!(back_ms(&[(0, 3, 3), (150, 3, 4), (4_000, 4, 1), (4_010, 4, 4)]), Some(150));
        assert_eq!(back_ms(&[(0, 3, 3), (150, 3, 4), (4_000, 4, 1)]), None);
    }
}
