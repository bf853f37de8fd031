//! Decides the name and the role of a person, by the claims of the provider.

use akrida_config::oidc::ProviderConfig;
use akrida_state::access::SSO_PREFIX;
use akrida_state::people::GrantedRole;
use akrida_text::excerpt::cut_text;

use crate::claims::Claims;
use crate::limits::NAME_CHARS_MAX;
use crate::{Rejection, SignedIn};

pub(crate) fn identify(config: &ProviderConfig, claims: &Claims) -> Result<SignedIn, Rejection> {
    let ProviderConfig { name_claim, roles_claim, .. } = config;
    let is_name =
        |name: &String| (1..=NAME_CHARS_MAX).contains(&name.chars().count()) && !name.contains(char::is_control);
    let Some(name) = claims.single(name_claim).filter(is_name) else {
        let reason = format!("the provider sent no usable claim `{name_claim}`; check `name_claim` and `scopes`");
        return Err(Rejection::Invalid(reason));
    };
    // Where people enter their own address, an unverified one may be anybody's.
    if [name_claim, roles_claim].iter().any(|claim| *claim == "email") && claims.values("email_verified") == ["false"] {
        return Err(Rejection::invalid("the provider has not verified this email address"));
    }
    let name = format!("{SSO_PREFIX}{name}");
    let subject = format!("{} {}", config.issuer.trim_end_matches('/'), claims.single("sub").unwrap_or_default());
    let mut sources =
        config.roles.iter().rev().flat_map(|(role, patterns)| patterns.iter().map(move |one| (role, one)));
    if let Some((role, source)) = sources.find(|(_, source)| claims.matches(roles_claim, std::slice::from_ref(source)))
    {
        return Ok(SignedIn { name, subject, role: Ok(GrantedRole { role: *role, source: source.as_str().into() }) });
    }
    let reason = if claims.has(roles_claim) {
        let sent = format!("{:?}", claims.values(roles_claim));
        format!(
            "no value of the claim `{roles_claim}` is listed in `roles`; it has {}",
            cut_text(&sent, NAME_CHARS_MAX)
        )
    } else if claims.has(&format!("_claim_names.{roles_claim}")) {
        format!("the provider left out `{roles_claim}`, which has too many values; use app roles")
    } else {
        format!("the provider sent no claim `{roles_claim}`")
    };
    Ok(SignedIn { name, subject, role: Err(reason) })
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use akrida_state::access::Role;
    use serde_json::{Value, json};

    use super::*;

    fn identify_by(claims: Value) -> Result<(String, GrantedRole), String> {
        let config = ProviderConfig {
            issuer: "https://login.test".to_owned(),
            client_id: "akrida".to_owned(),
            client_secret: None,
            redirect_url: "https://akrida.test/login".parse().expect("a URL"),
            scopes: Vec::new(),
            name_claim: "email".to_owned(),
            roles_claim: "groups".to_owned(),
            roles: [(Role::Viewer, vec!["staff".to_owned()]), (Role::Operator, vec!["sre".to_owned()])].into(),
            session_lifetime: Duration::from_secs(60),
            token_lifetime_days: 1,
            ca: None,
            proxy: None,
        };
        let SignedIn { name, role, .. } =
            identify(&config, &Claims(claims)).map_err(|rejection| rejection.to_string())?;
        Ok((name, role?))
    }

    #[test]
    fn the_highest_role_counts() {
        let person = identify_by(json!({ "email": "a@b", "groups": ["staff", "sre", "other"] }));
        assert_eq!(person, Ok(("sso:a@b".to_owned(), GrantedRole { role: Role::Operator, source: "sre".into() })));
    }

    #[test]
    fn a_rejection_names_its_cause() {
        for (claims, cause) in [
            (json!({ "email": "a@b", "groups": ["SRE"] }), "is listed in `roles`; it has [\"SRE\"]"),
            (json!({ "email": "a@b" }), "sent no claim `groups`"),
            (json!({ "email": "a@b", "_claim_names": { "groups": "src1" } }), "too many values"),
            (json!({ "email": "a@b", "email_verified": false, "groups": "sre" }), "not verified"),
            (json!({ "email": "a@b", "email_verified": "false", "groups": "sre" }), "not verified"),
            (json!({ "email": "a\nb", "groups": "sre" }), "no usable claim `email`"),
            (json!({ "groups": "sre" }), "no usable claim `email`"),
        ] {
            let rejection = identify_by(claims).expect_err("it is rejected");
            assert!(rejection.contains(cause), "{rejection}");
        }
    }
}
