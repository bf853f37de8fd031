//! Carries a request out if this master leads, or else has the leader do it. During an election the request waits;
//! without a quorum it fails at once.

use std::time::Duration;

use actix_web::HttpResponse;
use tokio::time::{Instant, sleep, timeout_at};

use crate::app_state::AppState;
use crate::cluster_handle::{ControlError, Role, WebAddress};
use crate::failure::Failure;
use crate::forward::{self, Unanswered};
use crate::limits;
use crate::metrics::{self, GaugeGuard};
use crate::relayed::Relayed;

/// What a leader answers. What fails and may pass is tried again.
pub(super) type Local = Result<HttpResponse, LeaderFailure>;

/// Why a leader has no good answer.
#[derive(Debug)]
pub(super) enum LeaderFailure {
    /// The cluster could not.
    Control(ControlError),
    /// The request is at fault.
    Failure(Failure),
}

impl From<ControlError> for LeaderFailure {
    fn from(error: ControlError) -> Self {
        Self::Control(error)
    }
}

impl From<Failure> for LeaderFailure {
    fn from(failure: Failure) -> Self {
        Self::Failure(failure)
    }
}

impl AppState {
    /// Carries a request out where the leader is; `answer_wait` is how long a leader may take for it. `local` is what to
    /// do when this master leads. A request is tried again while there is time, as its key allows, until a leader has
    /// answered it. One that only reads finds all that was committed before it.
    pub(super) async fn at_leader(
        &self,
        relayed: &Relayed,
        answer_wait: Duration,
        local: impl AsyncFn() -> Local,
    ) -> Result<HttpResponse, Failure> {
        let local = async || {
            if relayed.is_read_only {
                self.cluster().read_barrier().await?;
            }
            local().await
        };
        let started = Instant::now();
        let held_until = started + self.setup.hold;
        let answered_until = started + self.setup.hold.max(answer_wait);
        let mut held = None;
        let mut failure = Failure::no_leader();
        let mut lost: Option<WebAddress> = None;
        loop {
            if self.cluster().outage().is_some() {
                return Err(if relayed.was_forwarded { Failure::not_leader() } else { Failure::no_quorum() });
            }
            match self.cluster().leadership().role {
                Role::Leading { is_ready: true } => match timeout_at(answered_until, local()).await {
                    Ok(Ok(response)) => return Ok(response),
                    Ok(Err(LeaderFailure::Failure(failure))) => return Err(failure),
                    Ok(Err(LeaderFailure::Control(error))) if !error.may_pass() => return Err(error.into()),
                    Ok(Err(LeaderFailure::Control(error))) => failure = error.into(),
                    Err(_) => failure = ControlError::TimedOut.into(),
                },
                _ if relayed.was_forwarded => return Err(Failure::not_leader()),
                Role::Following { leader: Some(leader) } => {
                    match self.forwarded(&leader, relayed, answered_until).await {
                        Ok(response) => return Ok(response),
                        Err(Unanswered::NotLeader) => (failure, lost) = (Failure::no_leader(), None),
                        // Why it does not answer is known from an attempt that had more time.
                        Err(Unanswered::Late) if lost.as_ref() == Some(&leader) => {}
                        Err(Unanswered::Late) => failure = ControlError::TimedOut.into(),
                        Err(Unanswered::Lost(why)) => {
                            forward::warn_of(&leader, &why);
                            failure = Failure::lost_leader(&leader.name, &forward::authority(&leader), &why);
                            lost = Some(leader);
                        }
                    }
                }
                Role::Leading { is_ready: false } | Role::Following { leader: None } => {}
            }
            if relayed.was_forwarded {
                return Err(Failure::not_leader());
            }
            if Instant::now() + limits::WEB_HOLD_STEP > held_until {
                return Err(failure);
            }
            held.get_or_insert_with(GaugeGuard::held);
            sleep(limits::WEB_HOLD_STEP).await;
        }
    }

    /// The leader's answer. A leader that is no longer thought to lead is not waited for: it may be paused.
    async fn forwarded(
        &self,
        leader: &WebAddress,
        relayed: &Relayed,
        until: Instant,
    ) -> Result<HttpResponse, Unanswered> {
        let deposed = async {
            loop {
                sleep(limits::WEB_HOLD_STEP).await;
                match self.cluster().leadership().role {
                    Role::Following { leader: Some(known) } if known == *leader => {}
                    _ => break,
                }
            }
        };
        let answer = tokio::select! {
            answer = timeout_at(until, forward::send(self, leader, relayed)) => {
                answer.unwrap_or(Err(Unanswered::Late))
            }
            () = deposed => Err(Unanswered::NotLeader),
        };
        metrics::forwarded(answer.is_ok());
        answer
    }
}
