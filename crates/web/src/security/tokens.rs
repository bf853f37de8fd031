//! Makes, lists and ends API tokens, which programs sign in with, and lists sessions.

use actix_web::web::{Data, Payload};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::{Done, MadeToken, MakeToken, NamedToken, NamedUser, SessionListed, SessionsEnded, TokenListed};
use akrida_config::credentials::user_name;
use akrida_config::limits;
use akrida_os::wall_clock::now_unix_ms;
use akrida_state::access::{
    Access, AccessChange, LOCAL_OPERATOR, PIPELINE_PREFIX, Role, SSO_PREFIX, find_token_user, name_personal_token,
};
use akrida_state::command::Refusal;
use akrida_state::request::RequestKey;
use serde::Serialize;

use super::caller::Caller;
use super::credential::{hash_of, new_token};
use crate::app_state::AppState;
use crate::cluster_handle::ControlError;
use crate::failure::Failure;
use crate::limits::WEB_BODY_BYTES_MAX;
use crate::relayed::Relayed;
use crate::to_leader::{LeaderFailure, Local};

type Answer = Result<HttpResponse, Failure>;

const DAY_MS: u64 = 24 * 3_600 * 1_000;

/// Lists the tokens, without their secrets, which cannot be recovered.
pub(crate) async fn list(request: HttpRequest, app: Data<AppState>) -> Answer {
    let caller = Caller::from_request(&request);
    require_own_credential(&caller)?;
    app.listed(&request, |app| {
        let access = app.cluster().access();
        let is_shown = |name: &str| caller.role == Role::Operator || is_own(name, &caller.who, &access);
        let shown = access.tokens().iter().filter(|(name, _)| is_shown(name));
        Vec::from_iter(shown.map(|(name, token)| TokenListed::new(name, token)))
    })
    .await
}

/// Lists who is signed in.
pub(crate) async fn sessions(request: HttpRequest, app: Data<AppState>) -> Answer {
    app.listed(&request, |app| {
        // The log removes an expired session only later.
        let (access, now_ms) = (app.cluster().access(), now_unix_ms());
        Vec::from_iter(access.sessions().filter(|session| !session.is_over(now_ms)).map(SessionListed::from_session))
    })
    .await
}

/// Creates a token. Its secret is returned only once, so an idempotency key does not apply: a retry finds the name
/// taken, even if the client never received the first response.
pub(crate) async fn make(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed::changing(&request, payload, WEB_BODY_BYTES_MAX).await?;
    let relayed = Relayed { key: None, ..relayed };
    let caller = &relayed.caller;
    require_own_credential(caller)?;
    let mut wanted: MakeToken = relayed.parsed()?;
    if wanted.role > caller.role {
        return Err(Failure::forbidden(format!(
            "{} is a {}, and a token gets no higher role",
            caller.who, caller.role
        )));
    }
    user_name(&wanted.name).map_err(Failure::bad_request)?;
    if caller.role < Role::Operator {
        wanted.name = name_personal_token(&caller.who, &wanted.name);
    }
    if wanted.days == Some(0) {
        return Err(Failure::bad_request("a token must be valid for at least one day"));
    }
    if wanted.role == Role::Tester {
        // An older leader must not get the request.
        app.library().await?;
    }
    app.at_leader(&relayed, limits::WEB_HOLD, async || app.token_made(&relayed, &wanted).await).await
}

/// Ends a token.
pub(crate) async fn revoke(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed::changing(&request, payload, WEB_BODY_BYTES_MAX).await?;
    let caller = &relayed.caller;
    require_own_credential(caller)?;
    let NamedToken { name } = relayed.parsed()?;
    let local = async || {
        app.cluster().read_barrier().await?;
        let name = match find_token_user(&name) {
            _ if caller.role == Role::Operator || is_own(&name, &caller.who, &app.cluster().access()) => name.clone(),
            None => name_personal_token(&caller.who, &name),
            Some(_) => return Err(Failure::forbidden("only operators revoke the tokens of others").into()),
        };
        app.change_access(&relayed, "revoke token", AccessChange::RevokeToken { name: name.as_str().into() }).await?;
        Ok(HttpResponse::Ok().json(Done { done: true }))
    };
    app.at_leader(&relayed, limits::WEB_HOLD, local).await
}

/// Signs a user out everywhere.
pub(crate) async fn end_sessions(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed::changing(&request, payload, WEB_BODY_BYTES_MAX).await?;
    let NamedUser { user } = relayed.parsed()?;
    if user.starts_with(PIPELINE_PREFIX) {
        return Err(Failure::bad_request("a pipeline has no sessions; remove it from master.web.pipelines"));
    }
    let local = async || {
        app.cluster().read_barrier().await?;
        let ended = app.count_sessions(&user)?;
        let change = AccessChange::CloseSessionsOf { user: user.as_str().into() };
        app.change_access(&relayed, "end sessions", change).await?;
        Ok(HttpResponse::Ok().json(SessionsEnded { done: true, ended }))
    };
    app.at_leader(&relayed, limits::WEB_HOLD, local).await
}

/// Whether a token is a user's: a personal one, or one that they made as an operator or under another name.
fn is_own(name: &str, user: &str, access: &Access) -> bool {
    let account = access.tokens().get(name).and_then(|token| access.account_of(token));
    find_token_user(name)
        .or(account.map(|account| &**account))
        .is_some_and(|of| access.list_names_of(of).contains(user))
}

/// Below the operator role, tokens are managed by their user, and not by a program with one of them.
fn require_own_credential(caller: &Caller) -> Result<(), Failure> {
    if caller.role == Role::Operator || caller.is_in_person() {
        return Ok(());
    }
    Err(Failure::forbidden("a tester or viewer manages their tokens in the web UI, on the page Access"))
}

impl AppState {
    pub(super) async fn listed<T: Serialize>(&self, request: &HttpRequest, list: impl Fn(&Self) -> T) -> Answer {
        let relayed = Relayed::reading(request);
        let local = async || Ok(HttpResponse::Ok().json(list(self)));
        self.at_leader(&relayed, limits::WEB_HOLD, local).await
    }

    async fn token_made(&self, relayed: &Relayed, wanted: &MakeToken) -> Local {
        let (mut token, days) = (new_token(), self.limit_days(&relayed.caller, wanted.days)?);
        if relayed.caller.who.starts_with(SSO_PREFIX) {
            token = self
                .security
                .policy()
                .accounts
                .seal_sso_token(&wanted.name, &token, &self.relay_key()?)
                .ok_or(ControlError::Unavailable)?;
        }
        let change = AccessChange::MakeToken {
            name: wanted.name.as_str().into(),
            role: wanted.role,
            hash: hash_of(&token),
            lives_ms: days.map(|days| u64::from(days) * DAY_MS),
        };
        self.make_credential(change, &relayed.caller, "make token").await?;
        Ok(HttpResponse::Created().json(MadeToken { name: wanted.name.clone(), token, days }))
    }

    pub(super) async fn make_credential(
        &self,
        change: AccessChange,
        caller: &Caller,
        what: &str,
    ) -> Result<(), LeaderFailure> {
        match self.cluster().change_access(change, caller.author(what), None).await {
            Err(ControlError::Refused(Refusal::NotLetIn)) if self.cluster().access().is_unrecorded(&caller.who) => {
                Err(Failure::forbidden("this session is from before the upgrade; sign out and in again").into())
            }
            outcome => Ok(outcome.map(drop)?),
        }
    }

    /// Whether a caller may make credentials. An issuer does not say when somebody has left, so what a program has from one
    /// must not renew itself.
    pub(crate) fn may_grant_access(&self, caller: &Caller) -> bool {
        let (access, who) = (self.cluster().access(), &*caller.who);
        let is_of_account = |token| access.account_of(token).is_none_or(|account| !account.starts_with(SSO_PREFIX));
        let is_lasting = caller.credential.is_none() || who == LOCAL_OPERATOR;
        caller.is_in_person() || is_lasting || access.find_by_author(who).is_some_and(is_of_account)
    }

    /// No token of a person of the identity provider lasts without end.
    fn limit_days(&self, caller: &Caller, wanted: Option<u32>) -> Result<Option<u32>, Failure> {
        if !self.may_grant_access(caller) {
            return Err(Failure::forbidden(
                "neither a pipeline, nor 'akrida login', nor a token of single sign-on can create tokens; sign in to create one",
            ));
        }
        let policy = self.security.policy();
        let provider = policy.oidc.provider.as_ref().filter(|_| caller.who.starts_with(SSO_PREFIX));
        match (provider.map(|provider| provider.config.token_lifetime_days), wanted) {
            (Some(most), Some(days)) if days > most => {
                Err(Failure::bad_request(format!("with single sign-on, a token is valid for at most {most} days")))
            }
            (most, wanted) => Ok(wanted.or(most)),
        }
    }

    /// Refuses a name that misses a person of the identity provider only by its prefix or its case.
    fn count_sessions(&self, user: &str) -> Result<u64, Failure> {
        let access = self.cluster().access();
        let names = || access.sessions().map(|session| &*session.user);
        let count = names().filter(|name| *name == user).count() as u64;
        let bare = user.strip_prefix(SSO_PREFIX).unwrap_or(user);
        let is_meant = |name: &&str| name.strip_prefix(SSO_PREFIX).is_some_and(|name| name.eq_ignore_ascii_case(bare));
        match names().find(is_meant).filter(|_| count == 0 && self.security.policy().accounts.role_of(user).is_none()) {
            Some(meant) => Err(Failure::bad_request(format!("nobody is signed in under this name, but {meant} is"))),
            None => Ok(count),
        }
    }

    pub(super) async fn change_access(
        &self,
        relayed: &Relayed,
        what: &str,
        change: AccessChange,
    ) -> Result<(), ControlError> {
        let author = relayed.caller.author(what);
        let key = relayed.request_key().map(|key| RequestKey { author: Some(Box::new(author.clone())), ..key });
        self.cluster().change_access(change, author, key).await.map(drop)
    }
}
