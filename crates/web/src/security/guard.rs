//! Admits or rejects requests before any handler runs.

use actix_web::body::MessageBody;
use actix_web::dev::{ServiceRequest, ServiceResponse};
use actix_web::http::StatusCode;
use actix_web::middleware::Next;
use actix_web::web::Data;
use actix_web::{Error, HttpMessage as _, HttpRequest, HttpResponse, ResponseError as _};
use akrida_api::{FORWARDED_BY, Identity, paths};
use akrida_config::limits;
use akrida_oidc::{Pipelines, Principal, Rejection};
use akrida_os::wall_clock::now_unix_ms;
use akrida_state::access::{AccessChange, LOCAL_OPERATOR, Role, SecretHash, TOKEN_PREFIX, find_token_user};
use akrida_state::audit::Author;
use tokio::time::timeout;

use super::client_address::Client;
use super::credential::{Credential, hash_of, same};
use super::rules::{self, Need};
use super::{Caller, Denied, login, read_only};
use crate::app_state::AppState;
use crate::cluster_handle::Role as MasterRole;
use crate::failure::Failure;
use crate::limits::VOUCHING_WAIT;
use crate::relayed::Relayed;

/// Identifies the caller, or rejects the request: programs get an error, and browsers are sent to the login form.
pub(crate) async fn admit(
    request: ServiceRequest,
    next: Next<impl MessageBody + 'static>,
) -> Result<ServiceResponse<impl MessageBody>, Error> {
    let Some(app) = request.app_data::<Data<AppState>>().cloned() else {
        return Err(Failure::no_leader().into());
    };
    let need = rules::need(request.method(), request.match_info().as_str());
    match app.caller(request.request(), need).await {
        Ok(caller) => {
            if caller.credential.is_some() {
                app.security.policy().digest.compare(request.request());
            }
            request.extensions_mut().insert(caller);
            next.call(request).await.map(ServiceResponse::map_into_left_body)
        }
        Err(refused) => {
            // Without a quorum no leader can vouch for an unknown session, but its owner can sign in again.
            #[cfg(feature = "ui")]
            if (refused.status_code() == StatusCode::UNAUTHORIZED
                || refused.may_pass() && app.cluster().outage().is_some())
                && let Some(form) = super::form::way_from(request.request())
            {
                return Ok(request.into_response(form).map_into_right_body());
            }
            let answer = refused.error_response();
            Ok(request.into_response(answer).map_into_right_body())
        }
    }
}

impl AppState {
    /// The caller of a request for an open path, if they have at least the viewer role.
    pub(crate) async fn viewer(&self, request: &HttpRequest) -> Result<Caller, Failure> {
        self.caller(request, Need::Somebody(Role::Viewer)).await
    }

    /// Who makes a request, if they may.
    async fn caller(&self, request: &HttpRequest, need: Need) -> Result<Caller, Failure> {
        let access = self.cluster().access();
        let client = Client::from_request(
            request,
            self.is_https(),
            &self.security.policy().settings.trusted_proxies,
            access.relay_key(),
        );
        let Need::Somebody(needed) = need else { return Ok(Caller::anybody(client)) };
        if !self.security.policy().asks() {
            return Ok(Caller::anybody(client));
        }
        let credential = Credential::from_request(request, client.is_https);
        let credential = credential.ok_or_else(|| Failure::not_let_in("authentication required"))?;
        let was_forwarded = request.headers().contains_key(FORWARDED_BY);
        let Identity { name, mut role, .. } = self.identity(&credential, client, was_forwarded).await?;
        // Until all masters know the role, a tester is a viewer: no older one meets it, in an entry or in an answer.
        if role == Role::Tester
            && let Err(unknown) = self.library().await
        {
            if needed > Role::Viewer && unknown.may_pass() {
                return Err(unknown);
            }
            if needed > Role::Viewer {
                let reason = format!("{name} is a tester, and is treated as a viewer until all masters are upgraded");
                return Err(Failure::forbidden(reason));
            }
            role = Role::Viewer;
        }
        if role < needed {
            // Some reads need the operator role too, such as listing the tokens.
            let reason = if credential.is_read_only() {
                "this session is read-only, because it was opened without a quorum".to_owned()
            } else if role == Role::Tester {
                format!("this is for operators, and {name} is a tester")
            } else if needed == Role::Tester {
                format!("this is for operators and testers, and {name} is a viewer")
            } else {
                format!("this is for operators, and {name} is a viewer")
            };
            return Err(Failure::forbidden(reason));
        }
        Ok(Caller { who: name.into(), role, client, credential: Some(credential) })
    }

    async fn identity(
        &self,
        credential: &Credential,
        client: Client,
        was_forwarded: bool,
    ) -> Result<Identity, Failure> {
        let known = match credential {
            Credential::Token(token) if self.is_local_token(token) => {
                Some(Identity::new(LOCAL_OPERATOR, Role::Operator))
            }
            _ if self.security.policy().settings.is_incomplete => return Err(Denied::Incomplete.into()),
            Credential::Password { user, password } => {
                let role = self.security.check(user, password, &client).await?;
                Some(Identity::new(user, role))
            }
            Credential::Token(token) if Pipelines::is_jwt(token) => {
                return match self.security.policy().oidc.pipelines.verify(token, &self.cluster().access()).await {
                    Ok(Principal { name, role }) => Ok(Identity::new(&name, role)),
                    Err(rejection) => self.reject_at_leader(credential, &rejection, client, was_forwarded).await,
                };
            }
            Credential::Session(secret) | Credential::Token(secret) => {
                let hash = hash_of(secret);
                match self.known(credential, hash) {
                    Some(known) => Some(known),
                    None if credential.is_read_only() => None,
                    None => self.known_to_leader(credential, hash, client, was_forwarded).await?,
                }
            }
        };
        known.ok_or_else(|| {
            // An expired session only means that a page was left open. A master that forwarded a request logs it
            // itself.
            if matches!(credential, Credential::Token(_)) && !was_forwarded {
                self.security.log_refusal("(a token)", &client, "ended_or_none");
            }
            Failure::not_let_in("the session or token is invalid or has expired")
        })
    }

    /// While the encryption key is rotated, a command sends the tokens of both keys.
    fn is_local_token(&self, token: &str) -> bool {
        let is_sent = |local: &String| token.splitn(2, '+').any(|sent| same(local.as_bytes(), sent.as_bytes()));
        self.security.policy().settings.local_token.iter().any(is_sent)
    }

    /// The owner of this session or token, as this master has applied it. `None` once it has expired by this master's
    /// clock, unless that clock jumped recently: the log expires it once the leader's clock has been steady for a
    /// while.
    fn known(&self, credential: &Credential, hash: SecretHash) -> Option<Identity> {
        let (access, now_ms) = (self.cluster().access(), now_unix_ms());
        // Asked after the time was read, so that no jump lies between them.
        let is_right = !self.cluster().has_clock_jumped();
        let (Credential::Session(secret) | Credential::Token(secret)) = credential else { return None };
        let is_bearer = matches!(credential, Credential::Token(_));
        if is_bearer && let Some((name, token)) = access.token(&hash) {
            let role_max = access.account_of(token).map_or(Some(token.role), |account| {
                self.security.policy().accounts.limit_token(name, account, secret, &access)
            })?;
            let who = find_token_user(name).map_or_else(|| format!("{TOKEN_PREFIX}{name}"), str::to_owned);
            return (!(is_right && token.is_over(now_ms))).then(|| Identity::new(&who, token.role.min(role_max)));
        }
        if credential.is_read_only() {
            let key = access.relay_key().unwrap_or(&self.security.local_key);
            let user =
                read_only::verify(&self.security.policy().accounts, key, secret, now_ms, self.cluster().outage()?)?;
            return Some(Identity::read_only(&user));
        }
        // Only a browser's session may make further credentials, so that of a command line must not pass for one.
        let session = access.session(&hash).filter(|session| session.command_line.is_some() == is_bearer)?;
        let is_over = session.is_over(now_ms);
        if is_over && is_right {
            return None;
        }
        let role = self.security.role_in(secret, session, &access)?;
        let leads = matches!(self.cluster().leadership().role, MasterRole::Leading { is_ready: true });
        if leads && !is_over && session.should_be_noted_at(now_ms) {
            let cluster = self.cluster().clone();
            // If it fails, the next request tries again.
            actix_rt::spawn(async move {
                cluster.change_access(AccessChange::UseSession { hash }, Author::default(), None).await
            });
        }
        Some(Identity::new(&session.user, role))
    }

    /// The same as the leader has it: a user who has just signed in through another master may be ahead of this one.
    async fn known_to_leader(
        &self,
        credential: &Credential,
        hash: SecretHash,
        client: Client,
        was_forwarded: bool,
    ) -> Result<Option<Identity>, Failure> {
        let relayed = ask_who(credential, client, was_forwarded);
        let local = async || {
            let known = self.known(credential, hash);
            known.map(|known| HttpResponse::Ok().json(known)).ok_or_else(|| Failure::not_let_in("").into())
        };
        match self.at_leader(&relayed, limits::WEB_HOLD, local).await {
            Ok(answer) if answer.status() == StatusCode::OK => Ok(login::read(answer)),
            Ok(_) => Ok(None),
            Err(failure) if failure.status_code() == StatusCode::UNAUTHORIZED => Ok(None),
            Err(failure) => Err(failure),
        }
    }

    /// Has the leader audit a pipeline's token that this master rejects. The leader may know a newer key, and accept it.
    async fn reject_at_leader(
        &self,
        credential: &Credential,
        rejection: &Rejection,
        client: Client,
        was_forwarded: bool,
    ) -> Result<Identity, Failure> {
        let relayed = ask_who(credential, client, was_forwarded);
        let local = async || Err(self.reject(&relayed.caller, "authenticate as a pipeline", rejection).await.into());
        // Asking the issuer has used up the time that balancers allow.
        let wait = if matches!(rejection, Rejection::Unavailable(_)) { VOUCHING_WAIT } else { limits::WEB_HOLD };
        let answer = timeout(wait, self.at_leader(&relayed, wait, local)).await.ok().and_then(Result::ok);
        answer.filter(|answer| answer.status() == StatusCode::OK).and_then(login::read).ok_or_else(|| rejection.into())
    }

    /// Whether a user who was admitted before still may be here, in that role.
    pub(crate) fn still_welcomes(&self, caller: &Caller) -> bool {
        let policy = self.security.policy();
        let role = match &caller.credential {
            Some(Credential::Token(token)) if self.is_local_token(token) => return true,
            Some(Credential::Token(token)) if Pipelines::is_jwt(token) => {
                policy.oidc.pipelines.verify_cached(token, &self.cluster().access()).map(|pipeline| pipeline.role)
            }
            Some(credential @ (Credential::Session(secret) | Credential::Token(secret))) => {
                self.known(credential, hash_of(secret)).map(|identity| identity.role)
            }
            Some(Credential::Password { user, .. }) => policy.accounts.role_of(user),
            None => return !policy.asks(),
        };
        role >= Some(caller.role)
    }
}

/// The request by which a master asks the leader whose credential this is.
fn ask_who(credential: &Credential, client: Client, was_forwarded: bool) -> Relayed {
    let caller = Caller { who: "".into(), role: Role::Viewer, client, credential: Some(credential.clone()) };
    Relayed { was_forwarded, ..Relayed::asking(paths::SESSION, caller) }
}
