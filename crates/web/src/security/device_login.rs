//! `akrida login`. A command line polls with a secret attempt and shows its code. A signed-in user confirms that code in a
//! browser, which opens a session for the attempt.

use actix_web::http::StatusCode;
use actix_web::web::{Data, Payload};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::Identity;
use akrida_api::device_login::{Device, DeviceCode, DeviceGrant, DeviceLogin, PollDeviceLogin};
use akrida_config::limits::WEB_HOLD;
use akrida_oidc::Attempt;
use akrida_os::wall_clock::now_unix_ms;
use akrida_state::access::{AccessChange, CommandLine, RelayKey, Session};

use super::caller::Caller;
use super::credential::{Credential, TOKEN_PREFIX, hash_of, new_secret};
use super::device_codes::{Waiting, to_code};
use crate::app_state::AppState;
use crate::cluster_handle::ControlError;
use crate::failure::Failure;
use crate::limits::{self, WEB_BODY_BYTES_MAX};
use crate::relayed::Relayed;
use crate::to_leader::Local;

type Answer = Result<HttpResponse, Failure>;

const ATTEMPT_BYTES_MAX: usize = 100;

pub(crate) async fn poll(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed { key: None, ..Relayed::changing(&request, payload, WEB_BODY_BYTES_MAX).await? };
    let PollDeviceLogin { machine, attempt } = relayed.parsed()?;
    if !app.security.policy().asks() {
        return Err(Failure::new(StatusCode::CONFLICT, "no_login", "this cluster needs no login"));
    }
    if attempt.as_ref().is_some_and(|attempt| attempt.len() > ATTEMPT_BYTES_MAX) {
        return Err(Failure::bad_request("this is no attempt of this cluster"));
    }
    // It is shown beside the address, and must not pass for a sentence of the page.
    let plain = machine.chars().map(|c| if c.is_ascii_alphanumeric() || ".-_".contains(c) { c } else { '?' });
    let device =
        Device { machine: plain.take(limits::MACHINE_CHARS_MAX).collect(), from: relayed.caller.client.to_string() };
    app.at_leader(&relayed, WEB_HOLD, async || app.answer_poll(&relayed.caller, &device, attempt.as_deref())).await
}

pub(crate) async fn show(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed { key: None, ..Relayed::changing(&request, payload, WEB_BODY_BYTES_MAX).await? };
    let local = async || Ok(HttpResponse::Ok().json(app.find_waiting(&relayed, &app.relay_key()?).await?.device));
    app.at_leader(&relayed, WEB_HOLD, local).await
}

pub(crate) async fn confirm(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed { key: None, ..Relayed::changing(&request, payload, WEB_BODY_BYTES_MAX).await? };
    let local = async || {
        let (key, caller) = (app.relay_key()?, &relayed.caller);
        let Waiting { attempt, device, .. } = app.find_waiting(&relayed, &key).await?;
        let grant = app.find_browser_session(caller)?.sso;
        let token = app.derive_token(&reopen(&attempt, &key)?, &caller.who, &key).ok_or(ControlError::Unavailable)?;
        let (machine, from) = (device.machine.as_str().into(), device.from.as_str().into());
        let command_line = CommandLine { machine, from, attempt: hash_of(&attempt) };
        let change = AccessChange::OpenCommandLineSession { hash: hash_of(&token), grant, command_line };
        app.make_credential(change, caller, "sign in a command line").await?;
        Ok(HttpResponse::Ok().json(device))
    };
    app.at_leader(&relayed, WEB_HOLD, local).await
}

fn reopen(id: &str, key: &RelayKey) -> Result<Attempt, Failure> {
    Attempt::reopen(id, key, now_unix_ms()).map_err(|rejection| Failure::not_let_in(&rejection.to_string()))
}

impl AppState {
    fn answer_poll(&self, caller: &Caller, device: &Device, id: Option<&str>) -> Local {
        let (key, access) = (self.relay_key()?, self.cluster().access());
        let attempt =
            id.map_or_else(|| Ok(Attempt::begin(&new_secret(), &key, now_unix_ms())), |id| reopen(id, &key))?;
        let (hash, code) = (hash_of(attempt.id()), to_code(&attempt.derive("code")));
        let granted = if access.is_finished(&hash) {
            let is_own = |session: &&Session| session.command_line.as_ref().is_some_and(|own| own.attempt == hash);
            let granted = access.sessions().find(is_own).and_then(|session| {
                let token = self.derive_token(&attempt, &session.user, &key)?;
                let identity = Identity::new(&session.user, self.security.role_in(&token, session, &access)?);
                Some(DeviceGrant { token, identity })
            });
            Some(granted.ok_or_else(|| Failure::not_let_in("this login was confirmed, and has been ended since"))?)
        } else {
            let (attempt, network) = (attempt.id().to_owned(), caller.client.network());
            if !self.security.devices().note(
                &code,
                Waiting { attempt, device: device.clone(), network },
                self.security.started.elapsed(),
            ) {
                return Err(Failure::too_many_attempts("waiting logins", limits::DEVICE_SILENCE_MAX.as_secs()).into());
            }
            None
        };
        let policy = self.security.policy();
        let home = policy.oidc.provider.as_ref().and_then(|provider| provider.config.redirect_url.join("./").ok());
        let page = format!("{}#device?code={code}", home.as_ref().map_or("/", url::Url::as_str));
        Ok(HttpResponse::Ok().json(DeviceLogin { attempt: attempt.id().to_owned(), code, page, granted }))
    }

    /// Any leader derives the same, so a response that is lost can be repeated.
    fn derive_token(&self, attempt: &Attempt, user: &str, key: &RelayKey) -> Option<String> {
        self.security.policy().accounts.seal_session(user, &format!("{TOKEN_PREFIX}{}", attempt.derive("token")), key)
    }

    fn find_browser_session(&self, caller: &Caller) -> Result<Session, Failure> {
        let session = match &caller.credential {
            Some(Credential::Session(secret)) => self.cluster().access().session(&hash_of(secret)).cloned(),
            _ => None,
        };
        session.ok_or_else(|| Failure::forbidden("only a user who is signed in with a browser can confirm a login"))
    }

    async fn find_waiting(&self, relayed: &Relayed, key: &RelayKey) -> Result<Waiting, Failure> {
        let caller = &relayed.caller;
        self.find_browser_session(caller)?;
        let DeviceCode { code } = relayed.parsed()?;
        let (network, started) = (caller.client.network(), self.security.started);
        let asked = started.elapsed();
        let guess = self.security.devices().begin_guess(&caller.who, network, asked);
        guess.map_err(|wait| Failure::too_many_attempts("wrong codes", wait.as_secs() + 1))?;
        // A new leader learns a code from the next poll of its command line.
        let found = loop {
            let found = self.security.devices().find(&code, (&caller.who, network), started.elapsed());
            if found.is_some() || started.elapsed() > asked + limits::DEVICE_CODE_WAIT {
                break found;
            }
            tokio::time::sleep(limits::WEB_HOLD_STEP).await;
        };
        let is_open = |Waiting { attempt, .. }: &Waiting| {
            reopen(attempt, key).is_ok() && !self.cluster().access().is_finished(&hash_of(attempt))
        };
        found.filter(is_open).ok_or_else(|| {
            let reason = "no command line waits with this code: it is wrong, has expired, or was used";
            Failure::new(StatusCode::NOT_FOUND, "no_such_code", reason)
        })
    }
}
