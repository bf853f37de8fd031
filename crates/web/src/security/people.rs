//! Shows operators who has which role and why, and lets them suspend a person.

use std::collections::BTreeSet;

use actix_web::http::StatusCode;
use actix_web::web::{Data, Payload};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::{CheckAccess, Done, NamedUser, PersonListed};
use akrida_config::limits::WEB_HOLD;
use akrida_state::access::{Access, AccessChange, Role, SSO_PREFIX};

use super::policy::AccessPolicy;
use crate::app_state::AppState;
use crate::failure::Failure;
use crate::limits::WEB_BODY_BYTES_MAX;
use crate::relayed::Relayed;

type Answer = Result<HttpResponse, Failure>;

pub(crate) async fn list(request: HttpRequest, app: Data<AppState>) -> Answer {
    app.listed(&request, |app| {
        let (access, policy) = (app.cluster().access(), app.security.policy());
        Vec::from_iter(list_names(&access).into_iter().map(|name| describe(name, &access, &policy)))
    })
    .await
}

pub(crate) async fn suspend(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    set_suspended(&request, payload, &app, true).await
}

pub(crate) async fn resume(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    set_suspended(&request, payload, &app, false).await
}

/// Tries the settings where people sign in: at the leader.
pub(crate) async fn check(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let relayed = Relayed { key: None, ..Relayed::changing(&request, payload, WEB_BODY_BYTES_MAX).await? };
    let CheckAccess { token } = relayed.parsed()?;
    let local = async || {
        let findings = app.security.policy().oidc.check(token.as_deref(), &app.cluster().access()).await;
        Ok(HttpResponse::Ok().json(findings))
    };
    app.at_leader(&relayed, WEB_HOLD, local).await
}

async fn set_suspended(request: &HttpRequest, payload: Payload, app: &AppState, is_suspended: bool) -> Answer {
    let relayed = Relayed::changing(request, payload, WEB_BODY_BYTES_MAX).await?;
    let NamedUser { user } = relayed.parsed()?;
    if is_suspended && app.cluster().access().list_names_of(&user).contains(&relayed.caller.who) {
        return Err(Failure::bad_request("operators cannot suspend themselves"));
    }
    let local = async || {
        app.cluster().read_barrier().await?;
        let schedules = app.cluster().library()?.schedules().await?;
        let access = app.cluster().access();
        let mut names = list_names(&access);
        names.extend(schedules.iter().map(|schedule| &*schedule.owner).filter(|name| name.starts_with(SSO_PREFIX)));
        if !names.contains(&*user) {
            let bare = user.strip_prefix(SSO_PREFIX).unwrap_or(&user);
            let meant = names.iter().find(|name| name[SSO_PREFIX.len()..].eq_ignore_ascii_case(bare));
            let hint = meant.map(|name| format!(", but {name} has")).unwrap_or_default();
            let reason = format!("nobody of this name has used single sign-on{hint}");
            return Err(Failure::new(StatusCode::NOT_FOUND, "no_such_person", reason).into());
        }
        let change = AccessChange::SetSuspended { user: user.as_str().into(), is_suspended };
        app.change_access(&relayed, if is_suspended { "suspend" } else { "resume" }, change).await?;
        Ok(HttpResponse::Ok().json(Done { done: true }))
    };
    app.at_leader(&relayed, WEB_HOLD, local).await
}

/// With those whose sign-ins were all before cluster version 8.
fn list_names(access: &Access) -> BTreeSet<&str> {
    let all = access.people().keys().chain(access.list_holders());
    all.map(|name| &**name).filter(|name| name.starts_with(SSO_PREFIX)).collect()
}

fn describe(name: &str, access: &Access, policy: &AccessPolicy) -> PersonListed {
    let person = access.people().get(name).cloned().unwrap_or_default();
    let claim = policy.oidc.provider.as_ref().map_or("", |provider| &provider.config.roles_claim);
    let (role, source) = match &person.role {
        Some(granted) if policy.accounts.still_grants(granted) => {
            (Some(granted.role), format!("{claim}: {}", granted.source))
        }
        Some(granted) => (None, format!("{} no longer gives the role {}", granted.source, granted.role)),
        None if person.signed_in_ms.is_some() => (None, format!("no value of {claim} gave one")),
        None => (find_unrecorded_role(name, access), "a sign-in before the upgrade".to_owned()),
    };
    let (signed_in_unix_ms, is_suspended) = (person.signed_in_ms, person.is_suspended);
    PersonListed { user: name.to_owned(), role, source, signed_in_unix_ms, is_suspended }
}

/// The highest of their sessions and tokens.
fn find_unrecorded_role(name: &str, access: &Access) -> Option<Role> {
    let of_sessions = access.sessions().filter(|session| *session.user == *name).filter_map(|session| session.sso);
    let tokens = access.tokens().values().filter(|token| access.account_of(token).is_some_and(|of| **of == *name));
    of_sessions.map(|grant| grant.role).chain(tokens.map(|token| token.role)).max()
}
