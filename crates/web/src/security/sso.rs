//! Single sign-on. The login page begins an attempt, sends the browser to the provider, and posts what it returns with.
//! Both steps are the leader's, and neither needs the master that answered the other.

use actix_web::http::StatusCode;
use actix_web::web::{Data, Payload};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::{BeginSso, FinishSso, Identity, LoginMethods, SsoBegun};
use akrida_config::limits::WEB_HOLD;
use akrida_oidc::{Attempt, Principal, Provider, Rejection, SignedIn};
use akrida_os::wall_clock::now_unix_ms;
use akrida_state::access::{AccessChange, RelayKey, SsoGrant};
use akrida_state::command::Refusal;

use super::credential::{hash_of, new_secret};
use super::policy::AccessPolicy;
use super::{Caller, login};
use crate::app_state::AppState;
use crate::cluster_handle::ControlError;
use crate::failure::Failure;
use crate::limits::WEB_BODY_BYTES_MAX;
use crate::relayed::Relayed;
use crate::to_leader::Local;

type Answer = Result<HttpResponse, Failure>;

const ACTION: &str = "sign in with single sign-on";

/// Tells the login page what to offer.
pub(crate) async fn methods(app: Data<AppState>) -> HttpResponse {
    let policy = app.security.policy();
    let sso_login_url = policy.oidc.provider.as_ref().map(|provider| provider.config.redirect_url.to_string());
    let (has_passwords, cluster_id) = (policy.accounts.has_passwords(), app.cluster().cluster_id());
    HttpResponse::Ok().json(LoginMethods { has_passwords, sso_login_url, cluster_id })
}

pub(crate) async fn begin(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed { key: None, ..Relayed::changing(&request, payload, WEB_BODY_BYTES_MAX).await? };
    let policy = app.security.policy();
    let (provider, BeginSso { next }) = (find_provider(&policy)?, relayed.parsed()?);
    let local = async || {
        let attempt = Attempt::begin(&new_secret(), &app.relay_key()?, now_unix_ms());
        let url = async { provider.check_return_address(&next).map(|()| provider.authorization_url(&attempt))?.await };
        match url.await {
            Ok(url) => Ok(HttpResponse::Ok().json(SsoBegun { url: url.into(), attempt: attempt.id().to_owned() })),
            Err(rejection) => Err(app.reject(&relayed.caller, ACTION, &rejection).await.into()),
        }
    };
    app.at_leader(&relayed, WEB_HOLD, local).await
}

pub(crate) async fn finish(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed { key: None, ..Relayed::changing(&request, payload, WEB_BODY_BYTES_MAX).await? };
    let policy = app.security.policy();
    let (provider, returned) = (find_provider(&policy)?, relayed.parsed()?);
    let local = async || app.open_sso_session(provider, &relayed.caller, &returned).await;
    login::set_cookie(&relayed, app.at_leader(&relayed, WEB_HOLD, local).await?)
}

fn find_provider(policy: &AccessPolicy) -> Result<&Provider, Failure> {
    let not_configured = || Failure::new(StatusCode::CONFLICT, "no_sso", "single sign-on is not configured");
    policy.oidc.provider.as_ref().ok_or_else(not_configured)
}

impl AppState {
    /// There is none until the first leader has generated it, which it does immediately.
    pub(super) fn relay_key(&self) -> Result<RelayKey, ControlError> {
        self.cluster().access().relay_key().cloned().ok_or(ControlError::Unavailable)
    }

    async fn open_sso_session(&self, provider: &Provider, caller: &Caller, returned: &FinishSso) -> Local {
        let (key, attempt) = (self.relay_key()?, hash_of(&returned.attempt));
        let identified = async {
            let resumed = Attempt::resume(&returned.attempt, &returned.state, &key, now_unix_ms())?;
            if self.cluster().access().is_finished(&attempt) {
                return Err(Rejection::Invalid("this sign-in is finished already".to_owned()));
            }
            provider.identify(&resumed, &returned.code).await
        };
        let admitted = match identified.await {
            Ok(person) => self.record_sign_in(caller, person).await?,
            Err(rejection) => Err(rejection),
        };
        let Principal { name, role } = match admitted {
            Ok(person) => person,
            Err(rejection) => return Err(self.reject(caller, ACTION, &rejection).await.into()),
        };
        let secret = self.security.new_session(&name, &key).ok_or(ControlError::Unavailable)?;
        let grant = SsoGrant { role, lives_ms: provider.config.session_lifetime.as_millis() as u64 };
        let change = AccessChange::OpenSsoSession { hash: hash_of(&secret), grant, attempt };
        let author = Caller { who: name.as_str().into(), ..caller.clone() }.author(ACTION);
        self.cluster().change_access(change, author, None).await?;
        Ok(HttpResponse::Ok().json(login::Opened { secret, identity: Identity::new(&name, role) }))
    }

    /// Gives a person the role that the provider now vouches for. A stranger without one leaves no record.
    async fn record_sign_in(
        &self,
        caller: &Caller,
        SignedIn { name, subject, role }: SignedIn,
    ) -> Result<Result<Principal, Rejection>, ControlError> {
        let (access, subject) = (self.cluster().access(), hash_of(&subject));
        let (named, now) = (access.people().get(&*name), role.as_ref().ok());
        let same = access.people().values().find(|person| person.subject == Some(subject));
        let known = same.or(named.filter(|person| person.subject.is_none()));
        if now.is_some() || known.is_some() || access.list_holders().any(|holder| **holder == *name) {
            let [before, after] =
                [known.and_then(|person| person.role.as_ref()), now].map(|one| one.map(|one| one.role));
            let what = match after {
                _ if before == after || known.is_none() => String::new(),
                Some(role) => format!("become {role}, by the provider"),
                None => "lose their role, by the provider".to_owned(),
            };
            let author = Caller { who: name.as_str().into(), ..caller.clone() }.author(&what);
            match self
                .cluster()
                .change_access(AccessChange::SetRole { subject, role: now.cloned() }, author, None)
                .await
            {
                // Until all masters are upgraded, each session keeps its own role.
                Ok(()) | Err(ControlError::Refused(Refusal::Unsupported { .. })) => {}
                Err(error) => return Err(error),
            }
        }
        let is_suspended = [same, named].into_iter().flatten().any(|person| person.is_suspended);
        Ok(match if is_suspended { Err("an operator has suspended them".to_owned()) } else { role } {
            Ok(granted) => Ok(Principal { name, role: granted.role }),
            Err(reason) => Err(Rejection::NoRole { name, reason }),
        })
    }
}
