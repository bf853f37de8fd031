//! Signs people in and out.

use actix_web::body::MessageBody as _;
use actix_web::http::StatusCode;
use actix_web::web::{Data, Payload};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::{Identity, Login};
use akrida_config::limits::WEB_HOLD;
use akrida_os::wall_clock::now_unix_ms;
use akrida_state::access::AccessChange;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::credential::{self, Credential, hash_of};
use super::{Caller, Denied, read_only};
use crate::app_state::AppState;
use crate::cluster_handle::ControlError;
use crate::failure::Failure;
use crate::limits;
use crate::relayed::Relayed;
use crate::to_leader::Local;

type Answer = Result<HttpResponse, Failure>;

/// The leader's response to the master that forwarded a login: that master knows how the browser connected, and sets
/// the cookie.
#[derive(Serialize, Deserialize)]
pub(super) struct Opened {
    pub(super) secret: String,
    pub(super) identity: Identity,
}

/// Who makes the request.
pub(crate) async fn identity(request: HttpRequest, app: Data<AppState>) -> HttpResponse {
    let caller = Caller::from_request(&request);
    let (may_sign_out, is_read_only) = (app.security.policy().asks(), caller.is_read_only());
    let (name, address) = (caller.who.to_string(), (!may_sign_out).then(|| caller.client.to_string()));
    HttpResponse::Ok().json(Identity { name, role: caller.role, may_sign_out, is_read_only, address })
}

/// Signs a user in. The answer is a secret, so no key makes a repeat of the request the same: it opens another session.
pub(crate) async fn login(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let relayed = Relayed { key: None, ..relayed };
    let answer = match app.at_leader(&relayed, WEB_HOLD, async || app.open_session(&relayed).await).await {
        Err(failure) if failure.may_pass() && !relayed.was_forwarded && app.cluster().outage().is_some() => {
            app.open_read_only_session(&relayed).await?
        }
        answer => answer?,
    };
    set_cookie(&relayed, answer)
}

/// Turns the leader's response to a login into the one for the browser.
pub(super) fn set_cookie(relayed: &Relayed, answer: HttpResponse) -> Answer {
    if relayed.was_forwarded || answer.status() != StatusCode::OK {
        return Ok(answer);
    }
    let Opened { secret, identity } = read(answer).ok_or_else(Failure::no_leader)?;
    let cookie = credential::cookie(Some(&secret), relayed.caller.client.is_https);
    Ok(HttpResponse::Ok().cookie(cookie).json(identity))
}

/// Ends the session that a request came with.
pub(crate) async fn logout(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed::changing(&request, payload, limits::WEB_BODY_BYTES_MAX).await?;
    let local = async || {
        if let Some(Credential::Session(secret) | Credential::Token(secret)) = &relayed.caller.credential
            && app.cluster().access().session(&hash_of(secret)).is_some()
        {
            let change = AccessChange::CloseSession { hash: hash_of(secret) };
            app.cluster().change_access(change, relayed.caller.author("sign out"), None).await?;
        }
        Ok(HttpResponse::NoContent().finish())
    };
    let mut answer = if relayed.caller.is_read_only() {
        HttpResponse::NoContent().finish()
    } else {
        app.at_leader(&relayed, WEB_HOLD, local).await?
    };
    if !relayed.was_forwarded {
        let forgotten = credential::cookie(None, relayed.caller.client.is_https);
        // A cookie that is made here fits into a header.
        let _ = answer.add_cookie(&forgotten);
    }
    Ok(answer)
}

impl AppState {
    /// Checks the password against this master's own configuration, with the usual limits on attempts.
    async fn open_read_only_session(&self, relayed: &Relayed) -> Answer {
        let Login { user, password } = relayed.parsed()?;
        let client = relayed.caller.client;
        self.security.check(&user, &password, &client).await?;
        let access = self.cluster().access();
        let key = access.relay_key().unwrap_or(&self.security.local_key);
        let secret =
            read_only::issue(&self.security.policy().accounts, key, &user, now_unix_ms()).ok_or(Denied::Wrong)?;
        // The audit is part of the replicated state, which cannot be written.
        tracing::info!(who = %user, from = %client, "opened a read-only session without a quorum");
        Ok(HttpResponse::Ok().json(Opened { secret, identity: Identity::read_only(&user) }))
    }

    async fn open_session(&self, relayed: &Relayed) -> Local {
        let Login { user, password } = relayed.parsed()?;
        let client = relayed.caller.client;
        let caller = |who: &str| Caller { who: who.into(), ..relayed.caller.clone() };
        let role = match self.security.check(&user, &password, &client).await {
            Ok(role) => role,
            Err(denied) => {
                if denied == Denied::Wrong {
                    let author = caller(self.security.name_to_log(&user)).author("sign in");
                    // It is refused, which is the point.
                    let _ = self.cluster().change_access(AccessChange::Refuse, author, None).await;
                }
                return Err(Failure::from(denied).into());
            }
        };
        // Logins fail until the first leader has generated the key, which it does immediately.
        let secret = self.security.new_session(&user, &self.relay_key()?).ok_or(ControlError::Unavailable)?;
        let change = AccessChange::OpenSession { hash: hash_of(&secret) };
        self.cluster().change_access(change, caller(&user).author("sign in"), None).await?;
        Ok(HttpResponse::Ok().json(Opened { secret, identity: Identity::new(&user, role) }))
    }
}

/// Parses the body of the leader's response, whether local or forwarded.
pub(super) fn read<T: DeserializeOwned>(answer: HttpResponse) -> Option<T> {
    serde_json::from_slice(&answer.into_body().try_into_bytes().ok()?).ok()
}
