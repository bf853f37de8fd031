//! A host's session with the leader, for one run.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use akrida_model::ids::RunId;
use akrida_state::master_side::{HostAction, HostId};
use akrida_wire::master_side::{FromHost, HostRequest, HostStatus, Segment, ToHost};

use super::stream::{BufferFull, Stream};

/// How often a host sends a heartbeat, and retries a claim or an action.
pub const HEARTBEAT: Duration = Duration::from_millis(250);

/// Actions that wait for the leader. Only the latest of consecutive edits waits.
const ACTIONS_MAX: usize = 1_024;

/// What a message of the leader means for the host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HostEvent {
    /// This host owns the run from now on.
    Acquired,
    /// This host was declared lost, and owns the run again in a new epoch.
    Reacquired,
    /// Another host has taken over.
    Deposed,
    Applied(HostAction),
    /// The worker at this position sent a message.
    Message(usize, Vec<u8>),
    /// The leader does not have the run, or it has no master side.
    NoSuchRun,
}

/// Claims the run while it has no host, and then acts in its epoch. All times are those of one monotonic clock.
#[derive(Debug)]
pub struct HostSession {
    run: RunId,
    host: HostId,
    /// How long the run must be without a host before this one claims it.
    claim_delay: Duration,
    unowned_since: Option<Duration>,
    status: Option<Box<HostStatus>>,
    /// The epoch that this host has acquired.
    epoch: Option<u64>,
    actions: VecDeque<HostAction>,
    applied: u64,
    is_action_sent: bool,
    heartbeat_at: Duration,
    streams: BTreeMap<usize, Stream>,
}

impl HostSession {
    /// A session that knows nothing of the run yet.
    #[must_use]
    pub fn new(run: RunId, host: HostId, claim_delay: Duration) -> Self {
        Self {
            run,
            host,
            claim_delay,
            unowned_since: None,
            status: None,
            epoch: None,
            actions: VecDeque::new(),
            applied: 0,
            is_action_sent: false,
            heartbeat_at: Duration::ZERO,
            streams: BTreeMap::new(),
        }
    }

    /// The latest status.
    #[must_use]
    pub fn status(&self) -> Option<&HostStatus> {
        self.status.as_deref()
    }

    /// Queues an action. `Stop` and `Finish` are queued even when the queue is full.
    pub fn act(&mut self, action: HostAction) {
        // The first one may have been applied already.
        if let HostAction::Notice(notice) = &action {
            let is_same = |queued: &&mut HostAction| matches!(queued, HostAction::Notice(one) if one.is_same(notice));
            if let Some(queued) = self.actions.iter_mut().skip(1).find(is_same) {
                return *queued = action;
            }
        }
        let last = self.actions.iter_mut().skip(1).next_back();
        match (last, action) {
            (Some(last @ HostAction::Edit { .. }), edit @ HostAction::Edit { .. }) => *last = edit,
            (_, action) => {
                if self.actions.len() < ACTIONS_MAX || matches!(action, HostAction::Stop(_) | HostAction::Finish { .. })
                {
                    self.actions.push_back(action);
                }
            }
        }
    }

    /// Whether a notice has yet to be applied.
    #[must_use]
    pub fn has_pending_notice(&self) -> bool {
        self.actions.iter().any(|action| matches!(action, HostAction::Notice(_)))
    }

    /// Queues a message for the worker at a position.
    ///
    /// # Errors
    /// If too much waits for that worker.
    pub fn send(&mut self, position: usize, message: Vec<u8>) -> Result<(), BufferFull> {
        self.streams.entry(position).or_default().push(message)
    }

    /// Whether every worker of the run has all messages.
    #[must_use]
    pub fn is_flushed(&self) -> bool {
        let workers = self.status.iter().flat_map(|status| &status.workers);
        workers.filter_map(|worker| self.streams.get(&worker.position)).all(|stream| stream.buffered_bytes() == 0)
    }

    /// Takes in a message of the leader.
    pub fn receive(&mut self, message: ToHost, now: Duration) -> Vec<HostEvent> {
        match message {
            ToHost::Status(status) if status.run == self.run => self.update(status, now),
            ToHost::Relay { run, epoch, position, segment } if run == self.run && Some(epoch) == self.epoch => {
                let messages = self.streams.entry(position).or_default().receive(segment, now);
                messages.map(|message| HostEvent::Message(position, message)).collect()
            }
            ToHost::NoSuchRun(run) if run == self.run => vec![HostEvent::NoSuchRun],
            ToHost::Status(_) | ToHost::Relay { .. } | ToHost::NoSuchRun(_) => Vec::new(),
        }
    }

    fn update(&mut self, status: Box<HostStatus>, now: Duration) -> Vec<HostEvent> {
        if self.status.as_ref().is_some_and(|known| known.index > status.index) {
            return Vec::new();
        }
        let mut events = Vec::new();
        let is_owner = status.owner.as_ref() == Some(&self.host);
        if is_owner && self.epoch.is_some_and(|epoch| epoch + 1 == status.epoch) {
            self.restart(status.epoch);
            events.push(HostEvent::Reacquired);
        }
        if self.epoch.is_some_and(|epoch| epoch != status.epoch) {
            self.epoch = None;
            events.push(HostEvent::Deposed);
        } else if is_owner {
            events.extend(self.epoch.replace(status.epoch).is_none().then_some(HostEvent::Acquired));
            while self.applied < status.applied
                && let Some(action) = self.actions.pop_front()
            {
                (self.applied, self.is_action_sent) = (self.applied + 1, false);
                events.push(HostEvent::Applied(action));
            }
            // A worker starts its stream when it first learns of the epoch.
            for worker in &status.workers {
                self.streams.entry(worker.position).or_default();
            }
        }
        let is_unowned = status.owner.is_none() && status.finished.is_none();
        if is_unowned && self.unowned_since.is_none() {
            self.heartbeat_at = now;
        }
        self.unowned_since = is_unowned.then(|| self.unowned_since.unwrap_or(now));
        self.status = Some(status);
        events
    }

    /// Numbers the pending actions and messages again. The other side may have some of them already.
    fn restart(&mut self, epoch: u64) {
        (self.epoch, self.applied, self.is_action_sent) = (Some(epoch), 0, false);
        for stream in self.streams.values_mut() {
            for message in std::mem::take(stream).into_unacknowledged() {
                stream.push(message).expect("they were in a buffer of the same size");
            }
        }
    }

    /// What to send now.
    pub fn poll(&mut self, now: Duration) -> Vec<FromHost> {
        let mut requests = Vec::new();
        let is_heartbeat_due = now >= self.heartbeat_at;
        if is_heartbeat_due {
            self.heartbeat_at = now + HEARTBEAT;
            let may_claim = self.unowned_since.is_some_and(|since| now >= since + self.claim_delay);
            let status = self.status.as_ref().filter(|_| may_claim);
            requests.extend(status.map(|status| HostRequest::Claim { after_epoch: status.epoch }));
            requests.push(HostRequest::Heartbeat);
        }
        if let Some(epoch) = self.epoch {
            if let Some(action) = self.actions.front().filter(|_| is_heartbeat_due || !self.is_action_sent) {
                self.is_action_sent = true;
                let action = match action {
                    HostAction::Notice(notice) if self.status.as_ref().is_none_or(|status| !status.keeps_notices) => {
                        HostAction::Warn(notice.text.clone())
                    }
                    action => action.clone(),
                };
                requests.push(HostRequest::Act { epoch, seq: self.applied + 1, action });
            }
            for (&position, stream) in &mut self.streams {
                let greeting = stream.is_new().then(Segment::default).filter(|_| is_heartbeat_due);
                let segments = greeting.into_iter().chain(std::iter::from_fn(|| stream.poll(now)));
                requests.extend(segments.map(|segment| HostRequest::Relay { epoch, position, segment }));
            }
        }
        requests.into_iter().map(|request| FromHost { run: self.run, host: self.host.clone(), request }).collect()
    }

    /// When to poll again at the latest.
    #[must_use]
    pub fn next_timeout(&self) -> Duration {
        let streams = self.streams.values().filter(|_| self.epoch.is_some());
        streams.filter_map(Stream::next_timeout).fold(self.heartbeat_at, Duration::min)
    }
}

#[cfg(test)]
mod tests {
    use akrida_model::ids::Incarnation;
    use akrida_model::plan::rate::SpawnRate;
    use akrida_state::master_side::HostKind;
    use akrida_state::run::RunPhase;

    use super::*;

    const RUN: RunId = RunId(7);

    fn host(name: &str) -> HostId {
        HostId { kind: HostKind::Master, name: name.into(), incarnation: Incarnation(1) }
    }

    fn status(index: u64, epoch: u64, owner: Option<&str>, applied: u64) -> ToHost {
        ToHost::Status(Box::new(HostStatus {
            run: RUN,
            index,
            epoch,
            owner: owner.map(host),
            applied,
            has_begun_setup: false,
            keeps_notices: true,
            finished: None,
            phase: RunPhase::Active,
            plan_us: None,
            users: 1,
            rate: SpawnRate::ONE_PER_SECOND,
            operator_edits: 0,
            segment: 0,
            workers: Vec::new(),
        }))
    }

    fn polled(session: &mut HostSession, now: Duration) -> Vec<HostRequest> {
        let requests = session.poll(now).into_iter().map(|message| message.request);
        requests.filter(|request| *request != HostRequest::Heartbeat).collect()
    }

    fn edit(users: u64) -> HostAction {
        HostAction::Edit { users, rate: SpawnRate::ONE_PER_SECOND }
    }

    #[test]
    fn a_standby_claims_a_run_only_after_its_delay() {
        let mut session = HostSession::new(RUN, host("m1"), 4 * HEARTBEAT);
        session.receive(status(1, 1, Some("m2"), 0), Duration::ZERO);
        assert_eq!(polled(&mut session, 8 * HEARTBEAT), []);
        session.receive(status(2, 1, None, 0), 9 * HEARTBEAT);
        assert_eq!(polled(&mut session, 12 * HEARTBEAT), []);
        assert_eq!(polled(&mut session, 13 * HEARTBEAT), [HostRequest::Claim { after_epoch: 1 }]);
    }

    #[test]
    fn actions_are_retried_one_at_a_time_and_only_the_latest_edit_waits() {
        let mut session = HostSession::new(RUN, host("m1"), Duration::ZERO);
        assert_eq!(session.receive(status(1, 1, Some("m1"), 0), Duration::ZERO), [HostEvent::Acquired]);
        (1..=3).for_each(|users| session.act(edit(users)));
        let act = |seq, users| [HostRequest::Act { epoch: 1, seq, action: edit(users) }];
        assert_eq!(polled(&mut session, Duration::ZERO), act(1, 1));
        assert_eq!(polled(&mut session, Duration::ZERO), []);
        assert_eq!(polled(&mut session, HEARTBEAT), act(1, 1));
        assert_eq!(session.receive(status(2, 1, Some("m1"), 1), HEARTBEAT), [HostEvent::Applied(edit(1))]);
        assert_eq!(polled(&mut session, HEARTBEAT), act(2, 3));
    }

    #[test]
    fn a_host_that_was_declared_lost_goes_on_in_the_next_epoch() {
        let mut session = HostSession::new(RUN, host("m1"), Duration::ZERO);
        session.act(edit(1));
        session.receive(status(1, 1, Some("m1"), 1), Duration::ZERO);
        session.act(edit(2));
        assert_eq!(session.receive(status(2, 1, None, 1), Duration::ZERO), []);
        assert_eq!(polled(&mut session, Duration::ZERO)[0], HostRequest::Claim { after_epoch: 1 });
        assert_eq!(session.receive(status(3, 2, Some("m1"), 0), Duration::ZERO), [HostEvent::Reacquired]);
        assert_eq!(polled(&mut session, Duration::ZERO), [HostRequest::Act { epoch: 2, seq: 1, action: edit(2) }]);
    }

    #[test]
    fn a_deposed_host_falls_silent_and_an_outdated_status_does_not_restore_it() {
        let mut session = HostSession::new(RUN, host("m1"), Duration::ZERO);
        session.receive(status(1, 1, Some("m1"), 0), Duration::ZERO);
        session.act(edit(1));
        session.send(0, b"item".to_vec()).expect("room");
        assert_eq!(session.receive(status(5, 2, Some("m2"), 0), Duration::ZERO), [HostEvent::Deposed]);
        assert_eq!(session.receive(status(1, 1, Some("m1"), 0), Duration::ZERO), []);
        assert_eq!(polled(&mut session, HEARTBEAT), []);
    }
}
