//! Logs, audits and answers callers whom no issuer vouches for.

use std::sync::PoisonError;

use actix_web::http::StatusCode;
use akrida_oidc::Rejection;
use akrida_state::access::AccessChange;

use super::Caller;
use crate::app_state::AppState;
use crate::failure::Failure;

impl AppState {
    /// As the leader, notes a rejection of this action, and returns the answer.
    pub(super) async fn reject(&self, caller: &Caller, action: &str, rejection: &Rejection) -> Failure {
        let security = &self.security;
        let (who, why) = match rejection {
            Rejection::NoRole { name, reason } => (&**name, reason.clone()),
            Rejection::Invalid(_) | Rejection::Unavailable(_) => ("(unknown)", rejection.to_string()),
        };
        security.log_refusal(who, &caller.client, &why);
        // Anybody can cause this entry, so it is limited like wrong passwords.
        let (network, now) = (caller.client.network(), security.started.elapsed());
        let allowed = security.rejections.lock().unwrap_or_else(PoisonError::into_inner).begin(who, network, now);
        if allowed.is_ok() {
            let author = Caller { who: who.into(), ..caller.clone() }.author(&format!("{action}: {why}"));
            // It is refused, which is the point.
            let _ = self.cluster().change_access(AccessChange::Refuse, author, None).await;
        }
        rejection.into()
    }
}

impl From<&Rejection> for Failure {
    fn from(rejection: &Rejection) -> Self {
        let reason = rejection.to_string();
        match rejection {
            Rejection::Invalid(_) | Rejection::NoRole { .. } => Self::not_let_in(&reason),
            // With a status from 502 to 504, balancers would retry, and take healthy masters out.
            Rejection::Unavailable(_) => Self::new(StatusCode::FAILED_DEPENDENCY, "provider_unavailable", reason),
        }
    }
}
