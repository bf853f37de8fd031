//! Reads `master.web.oidc` and `master.web.pipelines`.

use std::collections::BTreeMap;
use std::time::Duration;

use akrida_document::cursor::{Cursor, Object};
use akrida_model::http::connection::Proxy;
use akrida_model::receiver::parse_url;
use akrida_state::access::Role;
use akrida_state::limits::SESSION_AGE_MAX;
use url::Url;

use super::reader::{Reader, non_empty};
use super::web_users::ROLES;
use crate::credentials::user_name;
use crate::keys;
use crate::oidc::{IssuerConfig, OidcConfig, PipelineConfig, ProviderConfig, parse_secure_url};
use crate::secret::Secret;

const PIPELINES_MAX: usize = 200;

const VALUES: (&str, usize) = ("a value or a list of values", 200);

/// Claims whose values any project at GitHub or GitLab can have.
const CLAIMS_OF_ANYBODY: &str = "iss aud ref ref_type ref_path ref_protected head_ref base_ref environment \
    environment_protected deployment_tier event_name pipeline_source workflow runner_environment repository_visibility \
    project_visibility";

/// Claims that begin with the owner of a project, and what precedes the owner in `sub`.
const CLAIMS_WITH_OWNER: &str = "repository repository_owner repository_id repository_owner_id workflow_ref \
    job_workflow_ref project_path project_id namespace_path namespace_id";
const SUBJECT_PREFIXES: [&str; 2] = ["repo:", "project_path:"];

const DEFAULT_SCOPES: [&str; 2] = ["email", "profile"];

const DEFAULT_SESSION_LIFETIME: Duration = Duration::from_secs(12 * 3_600);

const DEFAULT_TOKEN_LIFETIME_DAYS: u32 = 30;

pub(super) fn decode(reader: &mut Reader<'_>, web: &Object<'_>) -> OidcConfig {
    OidcConfig { provider: decode_provider(reader, web), pipelines: decode_pipelines(reader, web) }
}

fn decode_provider(reader: &mut Reader<'_>, web: &Object<'_>) -> Option<ProviderConfig> {
    let object = reader.section(web, "oidc", &keys::OIDC)?;
    require(reader, &object, &["issuer", "client_id", "redirect_url", "roles"]);
    let issuer = reader.parsed(&object, "issuer", "a URL", |text| parse_secure_url(text).map(|_| text.to_owned()));
    let client_id = reader.parsed(&object, "client_id", "a client id", non_empty);
    let client_secret =
        reader.parsed_secret(&object, "client_secret", "a secret", |text| non_empty(text).map(Secret::new));
    let redirect_url = reader.parsed(&object, "redirect_url", "a URL", parse_redirect_url);
    let scopes = match object.get("scopes") {
        Some(_) => reader.list(&object, "scopes", VALUES, parse_scope),
        None => DEFAULT_SCOPES.map(str::to_owned).into(),
    };
    let [name_claim, roles_claim] = [("name_claim", "email"), ("roles_claim", "groups")].map(|(key, default)| {
        reader.parsed(&object, key, "the name of a claim", non_empty).unwrap_or(default.to_owned())
    });
    let roles = decode_roles(reader, &object);
    let session_lifetime = reader.span_within(&object, "session_lifetime", Duration::from_secs(1), SESSION_AGE_MAX);
    let token_lifetime_days = reader.whole_u32(&object, "token_lifetime_days", 1, 3_650);
    let (ca, proxy) = (reader.read_path(&object, "ca"), decode_proxy(reader, &object));
    Some(ProviderConfig {
        issuer: issuer?,
        client_id: client_id?,
        client_secret,
        redirect_url: redirect_url?,
        scopes,
        name_claim,
        roles_claim,
        roles: roles?,
        session_lifetime: session_lifetime.unwrap_or(DEFAULT_SESSION_LIFETIME),
        token_lifetime_days: token_lifetime_days.unwrap_or(DEFAULT_TOKEN_LIFETIME_DAYS),
        ca,
        proxy,
    })
}

fn decode_proxy(reader: &mut Reader<'_>, object: &Object<'_>) -> Option<Secret> {
    reader.parsed_secret(object, "proxy", "a URL", |text| Proxy::parse(text).map(|_| Secret::new(text)))
}

fn parse_redirect_url(text: &str) -> Result<Url, String> {
    let url = Some(parse_url(text)?)
        .filter(|url| url.as_str().ends_with("/login") && url.query().or(url.fragment()).is_none());
    url.ok_or_else(|| "expected the login page as browsers reach it, such as https://HOST/login".to_owned())
}

fn parse_scope(text: &str) -> Result<String, String> {
    if text.contains(',') {
        Err("expected one scope; write several as a list in brackets".to_owned())
    } else {
        non_empty(text)
    }
}

fn parse_role_value(text: &str) -> Result<String, String> {
    if !text.contains(char::is_alphanumeric) {
        return Err(
            "anybody whom the provider knows would fit; name a group, or a domain as `*@company.example`".to_owned()
        );
    }
    // The name of a group in LDAP has commas too.
    if text.contains(',') && !text.contains('=') {
        return Err("expected one value; write several as a list in brackets, or a comma in a name as `*`".to_owned());
    }
    Ok(text.to_owned())
}

fn decode_roles(reader: &mut Reader<'_>, provider: &Object<'_>) -> Option<BTreeMap<Role, Vec<String>>> {
    let object = reader.section(provider, "roles", &keys::OIDC_ROLES)?;
    let all = ROLES.iter().map(|(word, role)| (*role, reader.list(&object, word, VALUES, parse_role_value)));
    let roles = BTreeMap::from_iter(all.filter(|(_, patterns)| !patterns.is_empty()));
    if roles.is_empty() {
        reader
            .problems
            .of_node(&object.cursor, "nobody has a role; list values under `viewer`, `tester` or `operator`");
    }
    Some(roles)
}

fn decode_pipelines(reader: &mut Reader<'_>, web: &Object<'_>) -> Vec<PipelineConfig> {
    let Some(cursor) = web.get("pipelines") else { return Vec::new() };
    let Some(items) = cursor.items().filter(|items| items.len() <= PIPELINES_MAX) else {
        reader.problems.of_node(&cursor, format!("expected a list of at most {PIPELINES_MAX} pipelines"));
        return Vec::new();
    };
    let mut pipelines: Vec<PipelineConfig> = Vec::new();
    for item in &items {
        let Some(pipeline) = decode_pipeline(reader, item) else { continue };
        let mut issuers = pipelines.iter().map(|earlier| &earlier.issuer);
        if issuers.any(|earlier| earlier.issuer == pipeline.issuer.issuer && *earlier != pipeline.issuer) {
            reader
                .problems
                .of_node(item, "pipelines of one issuer need the same `keys_url`, `token_file`, `ca` and `proxy`");
        }
        if pipelines.iter().any(|earlier| earlier.name == pipeline.name) {
            reader.problems.of_node(item, format!("duplicate pipeline name {:?}", pipeline.name));
        }
        pipelines.push(pipeline);
    }
    pipelines
}

fn decode_pipeline(reader: &mut Reader<'_>, cursor: &Cursor<'_>) -> Option<PipelineConfig> {
    let object = reader.problems.object(cursor, keys::PIPELINE.keys)?;
    require(reader, &object, &["name", "issuer", "audience", "claims", "role"]);
    let name = reader.parsed(&object, "name", "a name", user_name);
    let keys_url = reader.parsed(&object, "keys_url", "a URL", parse_secure_url);
    // Without discovery, it is only compared.
    let issuer = reader.parsed(&object, "issuer", "a URL", |text| match object.get("keys_url") {
        Some(_) => non_empty(text),
        None => parse_secure_url(text).map(|_| text.to_owned()),
    });
    let (token_file, ca) = (reader.read_path(&object, "token_file"), reader.read_path(&object, "ca"));
    let audience = reader.parsed(&object, "audience", "an audience", non_empty);
    let claims = object.get("claims").and_then(|claims| decode_claims(reader, &claims));
    let role = reader.word(&object, "role", ROLES);
    let proxy = decode_proxy(reader, &object);
    let issuer = IssuerConfig { issuer: issuer?, keys_url, token_file, ca, proxy };
    Some(PipelineConfig { name: name?, issuer, audience: audience?, claims: claims?, role: role? })
}

fn decode_claims(reader: &mut Reader<'_>, cursor: &Cursor<'_>) -> Option<BTreeMap<String, Vec<String>>> {
    let entries = reader.problems.entries(cursor, "an object of claims and their values")?;
    let claims = entries.iter().map(|entry| {
        let values = cursor.entry(entry);
        if values.items().is_some_and(|items| items.is_empty()) {
            reader.problems.of_node(&values, "the list is empty, so no token would fit");
        }
        (entry.key.to_string(), reader.list_at(&values, VALUES, non_empty))
    });
    let claims = BTreeMap::from_iter(claims);
    // This refuses what is plainly open. `owner_claims` decides the rest, but must not keep a master from starting.
    let restricts = |(name, patterns): (&String, &Vec<String>)| {
        !CLAIMS_OF_ANYBODY.split(' ').any(|claim| claim == name)
            && patterns.iter().all(|pattern| names_owner(name, pattern))
    };
    if !claims.iter().any(restricts) {
        reader
            .problems
            .of_node(cursor, "the tokens of other projects would fit; restrict `sub`, `repository` or `project_path`, with no `*` in the owner");
    }
    Some(claims)
}

/// Whether a pattern spells out the owner of the projects that it fits. Anybody can register `company-2`.
fn names_owner(claim: &str, pattern: &str) -> bool {
    let Some((before, _)) = pattern.split_once('*') else { return true };
    if before.is_empty() {
        return pattern.rsplit('*').next().is_some_and(|after| after.contains('@'));
    }
    let path = SUBJECT_PREFIXES
        .iter()
        .find_map(|prefix| before.strip_prefix(prefix).or_else(|| prefix.starts_with(before).then_some("")));
    match path.or_else(|| CLAIMS_WITH_OWNER.split(' ').any(|known| known == claim).then_some(before)) {
        Some(path) => path.split_once(['/', ':', '@']).is_some_and(|(owner, _)| !owner.is_empty()),
        None => before.contains(char::is_alphanumeric),
    }
}

fn require(reader: &mut Reader<'_>, object: &Object<'_>, keys: &[&str]) {
    for key in keys.iter().filter(|key| object.get(key).is_none()) {
        reader.problems.of_node(&object.cursor, format!("`{key}` is missing"));
    }
}
