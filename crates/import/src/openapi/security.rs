//! Credentials that operations ask for: the scenario gets variables for them, without values.

use akrida_draft::draft::{Auth, Draft, Request};
use akrida_draft::note::Notes;
use akrida_draft::text::identifier;

use super::parameters::{add_cookie, is_header};
use super::reference::Document;
use crate::node::{Entry, Node};

const FILL_IN: &str = "The description asks for it: put a value here.";

/// The security schemes of a description.
pub(super) struct Security<'d, 'n> {
    pub(super) document: &'d Document<'n>,
}

impl<'n> Security<'_, 'n> {
    /// Applies the first requirement of an operation, or else of the description, whose schemes can all be sent.
    pub(super) fn apply(&self, operation: &'n Node, draft: &mut Draft, request: &mut Request, notes: &mut Notes) {
        let requirements = operation.field("security").or(self.document.root.field("security"));
        let requirements = requirements.map_or(&[][..], Node::items);
        let is_supported = |requirement: &&Node| {
            let (mut draft, mut request, mut notes) = Default::default();
            requirement.entries().iter().all(|needed| self.add(needed, &mut draft, &mut request, &mut notes))
        };
        let chosen = requirements.iter().find(is_supported).or(requirements.first());
        for needed in chosen.map_or(&[][..], Node::entries) {
            if !self.add(needed, draft, request, notes) {
                let supported = "supported are basic, bearer, digest, apiKey, oauth2 and openIdConnect";
                notes.add(needed.at, format!("security scheme {:?} is left out: {supported}", needed.key));
            }
        }
    }

    /// False if the scheme is not defined or cannot be sent.
    fn add(&self, needed: &Entry, draft: &mut Draft, request: &mut Request, notes: &mut Notes) -> bool {
        let mut resolve = |node: Option<&'n Node>| self.document.resolve(node?, notes);
        let components = resolve(self.document.root.field("components"));
        let schemes = components.and_then(|all| all.field("securitySchemes"));
        let schemes = resolve(schemes.or(self.document.root.field("securityDefinitions")));
        let Some(scheme) = resolve(schemes.and_then(|schemes| schemes.field(&needed.key))) else { return false };
        if let Some(auth) = build_scheme(scheme, &needed.node, draft) {
            request.auth = Some(auth);
            return true;
        }
        let variable = identifier(&needed.key);
        let template = format!("{{{{ {variable} }}}}");
        let name = scheme.str_of("name").unwrap_or_default();
        let detail = scheme.str_of("scheme").or(scheme.str_of("in")).unwrap_or_default().to_lowercase();
        match (scheme.str_of("type").unwrap_or_default(), &*detail) {
            ("http", "basic") | ("basic", _) => {
                draft.needs("username", FILL_IN);
                draft.needs("password", FILL_IN);
                let (username, password) = ("{{ username }}".to_owned(), "{{ password }}".to_owned());
                request.auth = Some(Auth::Basic { username, password });
                return true;
            }
            ("http", "bearer") | ("oauth2" | "openIdConnect", _) => request.auth = Some(Auth::Bearer(template)),
            ("apiKey", _) => match scheme.str_of("in") {
                Some("query") => {
                    request.query.retain(|(known, _)| known != name);
                    request.query.push((name.to_owned(), template));
                }
                Some("cookie") if add_cookie(request, &format!("{name}={template}")) => {}
                Some("header") if request.add_header(name, template.clone()) => {}
                _ => return false,
            },
            _ => return false,
        }
        draft.needs(&variable, FILL_IN);
        true
    }
}

/// Many descriptions have `Authorization` as a parameter, in place of a security scheme.
pub(super) fn apply_parameter(parameters: &[&Node], draft: &mut Draft, request: &mut Request) {
    let is_required = parameters.iter().any(|one| is_header(one, "authorization") && one.is_set("required"));
    let is_set = request.headers.iter().any(|(name, _)| name.eq_ignore_ascii_case("authorization"));
    if is_required && !is_set && request.auth.is_none() {
        request.headers.push(("Authorization".to_owned(), "{{ authorization }}".to_owned()));
        draft.needs("authorization", FILL_IN);
    }
}

/// `digest`, `aws`, or `oauth2` with a flow that needs no browser.
fn build_scheme(scheme: &Node, scopes: &Node, draft: &mut Draft) -> Option<Auth> {
    let has = |key: &str, value: &str| scheme.str_of(key).is_some_and(|found| found.eq_ignore_ascii_case(value));
    // OpenAPI 2 has one flow, by another name.
    let token_url = |flow: &str, old: &str| {
        scheme
            .field("flows")
            .and_then(|flows| flows.field(flow))
            .or(has("flow", old).then_some(scheme))?
            .str_of("tokenUrl")
    };
    let (kind, mut fields, variables): (_, _, &[&'static str]) = if has("scheme", "digest") {
        ("digest", Vec::new(), &["username", "password"])
    } else if has("x-amazon-apigateway-authtype", "awsSigv4") {
        ("aws", vec![("service", "execute-api".to_owned())], &["access_key", "secret_key", "region"])
    } else {
        let of_client = token_url("clientCredentials", "application");
        let url = of_client
            .or_else(|| token_url("password", "password"))
            .filter(|url| !url.is_empty() && !url.contains([' ', '{']))?;
        // In a scenario, a path is appended to that of the host.
        let base = draft.host.as_deref().and_then(|host| url::Url::parse(host).ok()).filter(|base| base.path() != "/");
        let url = base.and_then(|base| base.join(url).ok()).map_or_else(|| url.to_owned(), String::from);
        let slash = if url.starts_with('/') || url.contains("://") { "" } else { "/" };
        let scope = Vec::from_iter(scopes.items().iter().filter_map(Node::written)).join(" ");
        let mut fields = vec![("token_url", format!("{slash}{url}"))];
        fields.extend((!scope.is_empty()).then(|| ("scope", akrida_draft::text::literal(&scope))));
        (
            "oauth2",
            fields,
            if of_client.is_some() {
                &["client_id", "client_secret"]
            } else {
                &["client_id", "client_secret", "username", "password"]
            },
        )
    };
    for variable in variables {
        draft.needs(variable, "The description asks for it: take it from the environment, as \"${NAME}\".");
        fields.push((variable, format!("{{{{ {variable} }}}}")));
    }
    Some(Auth::Scheme(kind, fields))
}
