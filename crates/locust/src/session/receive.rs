//! Handles the messages of Locust processes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use akrida_model::stats::metrics::Fixed;
use akrida_model::stats::metrics::builtin::{LAST_REPORT_DELAY, STOP_TIMEOUTS};

use super::peer::{Activity, Ending, Peer};
use super::{Phase, Send, Session, send};
use crate::log_line::LogLines;
use crate::message::from_worker::{FromWorker, Report, Vitals};
use crate::message::to_worker::{Spawn, ToWorker};
use crate::zmtp::router::ConnectionId;
use crate::{limits, report};

impl Session {
    /// Handles a process's message that arrived at this instant of plan time.
    pub fn receive(&mut self, from: ConnectionId, said: FromWorker, now: Duration, plan_us: u64) -> Option<Send> {
        let node = Arc::clone(self.connections.get(&from)?);
        if !self.peers.contains_key(&node) {
            // It was silent for so long that it had been given up.
            self.join(&node, from, now);
        }
        let peer = self.peers.get_mut(&node).filter(|peer| peer.connection == Some(from))?;
        peer.heard_at = now;
        let answer = self.answer(&node, said, now, plan_us);
        let answer = answer.and_then(|answer| send(&node, self.peers.get(&node)?, answer));
        self.deal(now);
        self.conclude(now);
        answer
    }

    /// Applies a process's message and returns the immediate reply, if any.
    fn answer(&mut self, node: &Arc<str>, said: FromWorker, now: Duration, plan_us: u64) -> Option<ToWorker> {
        let is_run = matches!(self.phase, Phase::Running | Phase::Ending { .. });
        let is_stranger = !self.manners.end_with_run;
        let is_late = !is_stranger && matches!(self.phase, Phase::Ending { .. } | Phase::Over);
        let peer = self.peers.get_mut(node)?;
        match said {
            FromWorker::ClientReady(program) => {
                (peer.program, peer.activity) = (program, Activity::Listening);
                if peer.ready_since.is_none() && is_stranger {
                    tracing::info!(%node, ?program, "a Locust worker is ready");
                }
                peer.ready_since.get_or_insert(now);
                Some(ToWorker::Ack { index: peer.index })
            }
            FromWorker::Heartbeat(vitals) => Some(peer.beat(vitals, is_late, now)),
            FromWorker::Stats(report) => self.take_report(node, &report, now, plan_us),
            FromWorker::Spawning => {
                peer.order.unheard = peer.order.unheard.saturating_sub(1);
                None
            }
            FromWorker::SpawningComplete(users) => {
                peer.reported = report::in_order(&self.run.classes, &users.user_classes_count);
                peer.has_spawned();
                if peer.order.is_done && peer.ending == Ending::Not {
                    self.note_users_stopped(node, now);
                }
                None
            }
            FromWorker::Exception(exception) => {
                if is_run {
                    self.measured.merge(&report::exception(&exception));
                }
                None
            }
            FromWorker::ClientStopped => {
                if self.manners.is_locusts_own(peer) {
                    peer.record_pause(now);
                }
                if peer.ending == Ending::Told {
                    peer.ending = Ending::Stopped { at: now };
                    self.note_users_stopped(node, now);
                }
                None
            }
            FromWorker::Quit => {
                // Only our own processes send a last report before they quit.
                let is_lost = is_stranger && is_run && peer.owes_reports();
                if is_lost {
                    tracing::warn!(%node, "a Locust worker has quit; its unreported statistics are lost");
                    peer.count_lost(&mut self.measured);
                }
                let has_quit_by_itself = self.phase == Phase::Running && peer.ending == Ending::Not && !is_lost;
                self.quits += usize::from(has_quit_by_itself);
                (peer.ending, peer.ready_since) = (Ending::Over, None);
                None
            }
            FromWorker::Flush => Some(ToWorker::Flushed),
            FromWorker::Locustfile => Some(ToWorker::Locustfile(self.manners.locustfile())),
            // What our own processes log is read where they write it.
            FromWorker::Logs(lines) if is_stranger => {
                let mut log = LogLines::default();
                peer.new_lines(lines).iter().for_each(|lines| log.log(node, lines));
                None
            }
            FromWorker::Index(index) => {
                (peer.index, peer.has_own_index) = (index, true);
                None
            }
            FromWorker::Logs(_) | FromWorker::Notice(_) | FromWorker::Captured(_) | FromWorker::Other(_) => None,
        }
    }

    /// Our own processes report what they cut off. Of the others, only the time that their stop took shows it.
    fn note_users_stopped(&mut self, node: &Arc<str>, now: Duration) {
        let peer = self.peers.get_mut(node).filter(|peer| self.manners.is_locusts_own(peer));
        self.measured.add(&STOP_TIMEOUTS, u64::from(peer.is_some_and(|peer| peer.record_users_stopped(now))));
    }

    /// A request in `on_stop` has no time limit, so one that hangs keeps one of Locust's own workers from stopping.
    pub(super) fn note_unfinished_stop(&mut self, node: &str, peer: &mut Peer) {
        if self.manners.is_locusts_own(peer) && peer.ending == Ending::Told && peer.connection.is_some() {
            tracing::warn!(%node, "a Locust worker is still stopping its users; it gets no run until it has, or is restarted");
            peer.activity = Activity::Stopping;
            self.measured.add(&STOP_TIMEOUTS, 1);
        }
    }

    /// Merges a process's measurements. Returns the command, if any, for users that belong to no run here.
    fn take_report(&mut self, node: &Arc<str>, report: &Report, now: Duration, plan_us: u64) -> Option<ToWorker> {
        let peer = self.peers.get_mut(node)?;
        let has_users = peer.note_users(&self.run.classes, report);
        match self.phase {
            Phase::Running | Phase::Ending { .. } => {
                let mut measured = report::measurements(report, plan_us);
                peer.stalls.add_unsent(node, report, &mut measured);
                self.measured.merge(&measured);
            }
            // The bridge that it was behind is lost, and this one may join the run.
            Phase::None => {
                self.measured_before.merge(&report::measurements(report, 0));
                if has_users {
                    peer.ending = Ending::Emptied { by: now + limits::JOIN_WAIT };
                    return Some(ToWorker::Spawn(nobody(report, self.order_times.next(now))));
                }
            }
            Phase::Over if has_users && peer.ending == Ending::Not => {
                peer.ending = Ending::Told;
                return Some(ToWorker::Stop);
            }
            Phase::Over => {}
        }
        let (stopped_at, command) = match peer.ending {
            Ending::Stopped { at } => (at, None),
            Ending::Emptied { by } if now >= by => (by, Some(ToWorker::Stop)),
            Ending::Not | Ending::Emptied { .. } | Ending::Told | Ending::Over => return None,
        };
        peer.ending = Ending::Over;
        // Our own processes report as they stop. Others wait for their next regular report.
        if !self.manners.end_with_run && matches!(self.phase, Phase::Ending { .. }) {
            self.measured.record(&LAST_REPORT_DELAY, Fixed(now.saturating_sub(stopped_at).as_micros() as i128));
        }
        command
    }
}

impl Peer {
    /// It is alive. `is_late` is whether it belongs to a run that is over.
    fn beat(&mut self, vitals: Vitals, is_late: bool, now: Duration) -> ToWorker {
        self.note_vitals(vitals);
        // One that another bridge served before does not introduce itself again.
        self.past.is_unknown |= self.ready_since.is_none();
        self.ready_since.get_or_insert(now);
        if is_late && self.ending == Ending::Not {
            // It came after the end. Until its first heartbeat Locust still starts, and would not end.
            self.ending = Ending::Over;
            return ToWorker::Quit;
        }
        ToWorker::Heartbeat
    }
}

/// An order to have no users of the classes that a process reports. It keeps what it has measured, which an order to stop
/// would have it forget with the next run.
fn nobody(report: &Report, timestamp: f64) -> Spawn {
    let classes = report.user_classes_count.iter().flat_map(BTreeMap::keys);
    Spawn {
        timestamp,
        user_classes_count: classes.map(|class| (class.as_str().into(), 0)).collect(),
        host: None,
        stop_timeout: limits::JOIN_STOP_TIMEOUT.as_secs_f64(),
        parsed_options: BTreeMap::new(),
    }
}
