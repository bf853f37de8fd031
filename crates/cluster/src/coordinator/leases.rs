//! Which lease a leader grants, and which it must wait for, while settings and leaders change.
//!
//! A lease is in the log before it is granted. It stays there, and every leader waits for it, until no worker can hold
//! it any more. A worker renews with the length of its last `Welcome`, and never moves its deadline back. It does not
//! acknowledge a `Welcome`, but its link keeps their order: every answer after one renews with the new length.

use std::time::Duration;

use akrida_model::ids::WorkerId;
use akrida_state::cluster_version::RELEASE_0_5;
use akrida_state::command::Command;
use akrida_state::leases::{LeaseChange, LeaseTerms};
use akrida_wire::ToWorker;

use super::due::is_over;
use super::{At, Coordinator, Now, Output, Settings};
use crate::limits;

/// A leader's view of the leases of all workers.
#[derive(Debug, Default)]
pub(super) struct LeaseBounds {
    /// The longest terms that the settings specify, or that a worker may still hold.
    honoured: LeaseTerms,
    /// The longest terms that may be granted: the log keeps them, whatever becomes of pending proposals.
    grantable: LeaseTerms,
    /// The revision of the log's terms that `grantable` is derived from.
    revision: u64,
    /// When a worker may last have renewed on earlier terms.
    earlier_renewal_us: u64,
}

impl LeaseBounds {
    pub(super) fn take_over(settings: &Settings, at: At<'_>) -> Self {
        let (wanted, recorded) = (settings.to_terms(), at.state.leases());
        let grantable = match recorded.longest {
            Some(longest) => longest,
            None if is_recording(settings, at) => LeaseTerms { lease_ms: 0, ..wanted },
            // Earlier masters could not read the entry, so each leader grants what it was started with.
            None => wanted,
        };
        let honoured = wanted.max_each(grantable);
        Self { honoured, grantable, revision: recorded.revision, earlier_renewal_us: at.now.mono_us }
    }

    /// How long a silent worker stays part of its run.
    pub(super) fn lost_after(&self) -> Duration {
        Duration::from_millis(self.honoured.lost_after_ms)
    }

    /// The longest interval at which a healthy worker may send heartbeats.
    pub(super) fn heartbeat(&self) -> Duration {
        Duration::from_millis(self.honoured.heartbeat_ms)
    }

    pub(super) fn note_earlier_renewal(&mut self, now: Now) {
        self.earlier_renewal_us = now.mono_us;
    }
}

impl Settings {
    fn to_terms(self) -> LeaseTerms {
        let ms = |span: Duration| u64::try_from(span.as_millis()).unwrap_or(u64::MAX);
        LeaseTerms {
            lease_ms: self.lease.map_or(0, ms),
            heartbeat_ms: ms(self.heartbeat),
            lost_after_ms: ms(self.lost_after),
        }
    }
}

fn is_recording(settings: &Settings, at: At<'_>) -> bool {
    settings.lease.is_some() && at.state.cluster_version() >= RELEASE_0_5
}

impl Coordinator {
    /// The terms that a `Welcome` has now.
    pub(super) fn granted_terms(&self) -> LeaseTerms {
        let wanted = self.settings.to_terms();
        if self.settings.lease.is_some() { wanted.min_each(self.leases.grantable) } else { wanted }
    }

    pub(super) fn change_settings(&mut self, settings: Settings, at: At<'_>) -> Vec<Output> {
        if settings.to_terms() != self.settings.to_terms() {
            // At once: no worker may be given up by the old timeout and then be granted the longer lease.
            self.leases.honoured = self.leases.honoured.max_each(settings.to_terms());
            self.leases.note_earlier_renewal(at.now);
        }
        self.settings = settings;
        self.record_leases(at)
    }

    /// Forgets terms that have expired everywhere, and proposes the longest remaining ones if the log has others.
    pub(super) fn record_leases(&mut self, at: At<'_>) -> Vec<Output> {
        let (bounds, recorded) = (&mut self.leases, at.state.leases());
        if is_over(bounds.earlier_renewal_us, bounds.lost_after().saturating_add(limits::WELCOME_HELD_MAX), at) {
            bounds.honoured = self.settings.to_terms();
        }
        if let Some(longest) = recorded.longest.filter(|_| recorded.revision != bounds.revision) {
            // The new revision voids all pending proposals.
            (bounds.grantable, bounds.revision) = (longest, recorded.revision);
        }
        let terms = bounds.honoured;
        bounds.grantable = bounds.grantable.min_each(terms);
        let is_recorded = recorded.longest == Some(terms) && bounds.grantable == terms;
        if is_recorded || !is_recording(&self.settings, at) {
            return Vec::new();
        }
        self.propose(Command::Lease(LeaseChange::SetLongest { seen: recorded.revision, terms }))
    }

    /// What follows the answer to a heartbeat of a worker that has other terms. In this order, the earlier lease lasts
    /// until the next heartbeat, which the worker has already scheduled by the earlier interval.
    pub(super) fn update_terms(&mut self, worker: &WorkerId, at: At<'_>) -> Option<Output> {
        let session = self.sessions.get(worker).filter(|session| session.terms != Some(self.granted_terms()))?;
        let has_greeted = session.profile.is_some();
        self.leases.note_earlier_renewal(at.now);
        has_greeted.then(|| self.welcome(worker, at))
    }

    /// Whether a `Welcome` that was held back has the terms that are granted now.
    pub(crate) fn has_current_terms(&self, welcome: &ToWorker) -> bool {
        let terms = self.granted_terms();
        matches!(welcome, ToWorker::Welcome { lease_ms, heartbeat_ms, .. }
            if (*lease_ms, *heartbeat_ms) == (Some(terms.lease_ms), terms.heartbeat_ms))
    }

    /// A `Welcome` was not sent after all, so the worker may have any earlier terms.
    pub(crate) fn forget_welcome(&mut self, worker: &WorkerId, now: Now) {
        self.sessions.entry(worker.clone()).and_modify(|session| session.terms = None);
        self.leases.note_earlier_renewal(now);
    }
}
