//! Translates the credentials of a request, or those that it inherits.

use akrida_draft::draft::{Auth, Request};
use akrida_draft::text::on_one_line;

use super::url::escape;
use super::variables::RequestPart;
use super::{Import, text_of};
use crate::node::Node;
use crate::secret::is_secret_name;

const UNSUPPORTED_SETTINGS: [&str; 6] =
    ["addAuthDataToQuery", "audience", "headerPrefix", "refreshRequestParams", "resource", "tokenRequestParams"];

impl Import<'_> {
    pub(super) fn add_credentials(&mut self, node: &Node, request: &mut Request) {
        let holders =
            self.levels.iter().map(|level| level.node).filter(|item| item.peek("request").is_none()).chain([node]);
        // Those of other types are left over, and those of outer levels are replaced.
        let blocks: Vec<&Node> = holders.filter_map(|holder| holder.peek("auth")).collect();
        blocks.iter().for_each(|auth| auth.skip());
        let Some(auth) = blocks.into_iter().rfind(|auth| !["", "inherit"].contains(&&*text_of(auth, "type"))) else {
            return;
        };
        let kind = text_of(auth, "type");
        let setting = |name: &str| setting(auth, &kind, name);
        let text = |name: &str| setting(name).unwrap_or_default();
        match &*kind {
            "noauth" => {}
            "basic" => {
                let [username, password] =
                    ["username", "password"].map(|name| self.template(&text(name), RequestPart::Text, auth));
                set_auth(request, Auth::Basic { username, password });
            }
            "bearer" => self.add_token("Bearer", &text("token"), auth, request),
            "digest" | "awsv4" | "oauth2" if let Some((scheme, fields)) = find_scheme(&kind, &text) => {
                let listed = auth.field(&kind).map_or(&[][..], Node::items).iter().filter_map(|one| one.str_of("key"));
                for key in listed.filter(|key| {
                    UNSUPPORTED_SETTINGS.contains(key) && !["Bearer", "false"].contains(&text(key).trim())
                }) {
                    self.notes.add(auth.at, format!("the setting `{key}` of the credentials is left out"));
                }
                let fields =
                    fields.into_iter().map(|(key, value)| (key, self.template(&value, RequestPart::Text, auth)));
                set_auth(request, Auth::Scheme(scheme, fields.collect()));
            }
            "oauth2" if text("accessToken").is_empty() => {
                self.notes
                    .add(auth.at, "OAuth 2.0 has no access token: request one in `on_start`, and send it with `auth`");
            }
            "oauth2" if text("addTokenTo") == "queryParams" => {
                self.add_parameter("access_token", &text("accessToken"), auth, request)
            }
            "oauth2" => {
                let prefix = setting("headerPrefix").unwrap_or_else(|| "Bearer".to_owned());
                self.add_token(prefix.trim(), &text("accessToken"), auth, request);
            }
            "apikey" if text("key").is_empty() => self.notes.add(auth.at, "the API key is left out: it has no name"),
            "apikey" if text("in") == "query" => self.add_parameter(&text("key"), &text("value"), auth, request),
            "apikey" => {
                let name = self.name_of_field(&text("key"), auth);
                let template = self.key_template(&name, &text("value"), RequestPart::Text, auth);
                request.headers.retain(|(known, _)| !known.eq_ignore_ascii_case(&name));
                self.append_header(request, &name, template, auth);
            }
            _ => self.notes.add(auth.at, format!("credentials of the type {:?} are left out", on_one_line(&kind))),
        }
    }

    fn add_token(&mut self, prefix: &str, token: &str, auth: &Node, request: &mut Request) {
        // A login that inherits the credentials comes before its token: Postman sends no header then.
        if self.variables.resolve(token).is_empty() {
            self.variables.record_empty_credentials(token, auth.at);
        } else if prefix == "Bearer" {
            set_auth(request, Auth::Bearer(self.template(token, RequestPart::Text, auth)));
        } else {
            let template = self.template(format!("{prefix} {token}").trim_start(), RequestPart::Text, auth);
            request.headers.retain(|(name, _)| !name.eq_ignore_ascii_case("authorization"));
            self.append_header(request, "Authorization", template, auth);
        }
    }

    /// Puts a parameter at the end of the query, in place of those of its name.
    fn add_parameter(&mut self, name: &str, value: &str, auth: &Node, request: &mut Request) {
        let name = self.name_of_field(name, auth);
        let (base, query) = request.url.split_once('?').unwrap_or((&request.url, ""));
        let others = query.split('&').filter(|pair| !pair.is_empty() && pair.split('=').next() != Some(&name));
        let others: String = others.map(|pair| format!("{pair}&")).collect();
        let value = self.key_template(&name, &escape(value, &['&', '#']), RequestPart::Url, auth);
        request.url =
            akrida_draft::text::address(&format!("{base}?{others}{}={value}", akrida_draft::text::literal(&name))).0;
    }

    /// An API key, which is a secret whatever its name is.
    fn key_template(&mut self, name: &str, value: &str, place: RequestPart, auth: &Node) -> String {
        let value = if is_secret_name(name) { value.to_owned() } else { self.variables.declare_secret(value, auth.at) };
        self.template(&value, place, auth)
    }
}

fn set_auth(request: &mut Request, auth: Auth) {
    request.headers.retain(|(name, _)| !name.eq_ignore_ascii_case("authorization"));
    request.auth = Some(auth);
}

/// A setting: of a list of keys and values in format 2.1, of an object in 2.0.
fn setting(auth: &Node, kind: &str, name: &str) -> Option<String> {
    let settings = auth.field(kind)?;
    let listed = settings.items().iter().rfind(|setting| setting.str_of("key") == Some(name));
    listed.and_then(|setting| setting.field("value")).or_else(|| settings.field(name))?.written()
}

/// The kind and the keys of `auth`, unless a setting that it needs is missing.
fn find_scheme(kind: &str, text: &dyn Fn(&str) -> String) -> Option<(&'static str, Vec<(&'static str, String)>)> {
    let given = |name: &str| Some(text(name)).filter(|value| !value.is_empty());
    let or = |name: &str, default: &str| given(name).or_else(|| Some(default.to_owned()));
    let login = [("username", or("username", "")), ("password", or("password", ""))];
    let (scheme, fields) = match kind {
        "digest" => ("digest", login.to_vec()),
        "awsv4" => (
            "aws",
            vec![
                ("access_key", Some(given("accessKey")?)),
                ("secret_key", Some(given("secretKey")?)),
                ("session_token", given("sessionToken")),
                ("region", or("region", "us-east-1")),
                ("service", or("service", "execute-api")),
            ],
        ),
        _ if text("addTokenTo") == "queryParams" => return None,
        _ => {
            let mut fields = vec![
                ("token_url", Some(given("accessTokenUrl")?)),
                ("client_id", Some(given("clientId")?)),
                ("client_secret", given("clientSecret")),
                ("scope", given("scope")),
                ("client_auth", given("client_authentication").filter(|place| place == "body")),
            ];
            match &*text("grant_type") {
                "client_credentials" => {}
                "password_credentials" => fields.extend(login),
                _ => return None,
            }
            ("oauth2", fields)
        }
    };
    Some((scheme, fields.into_iter().filter_map(|(key, value)| Some((key, value?))).collect()))
}
