//! Takes the secrets out of a draft, whatever its source was.
//!
//! A secret is recognised by its place (credentials, cookies, the login of a URL), by the name of its header, field or
//! variable, or by its form (a JWT, the keys of some services). A variable that is used in such a place is a secret too. Each becomes a variable
//! that is read from the environment.

mod embedded;
mod names;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use akrida_document::problem::Position;
use akrida_draft::draft::{Action, Auth, Body, Draft, Request, Submit, Variable, unique_identifier};
use akrida_draft::note::Notes;
use akrida_draft::text::{Segment, literal_text, segments};
use embedded::Encoding;
pub(crate) use names::is_secret_name;
use regex::{Captures, Regex};
use serde_json::Value;

/// Keeps a foreign file from naming a variable that the environment has for another purpose, such as `GITHUB_TOKEN`.
const ENVIRONMENT_PREFIX: &str = "IMPORT_";

/// What stands in front of credentials in a header.
const SCHEMES: &[&str] = &["apikey", "basic", "bearer", "bot", "digest", "jwt", "negotiate", "ntlm", "oauth", "token"];

const MASK: &str = "***";

/// Shorter numbers and strings in code are flags and separators.
const SECRET_BYTES_MIN: usize = 4;

static STRING: LazyLock<Regex> = LazyLock::new(|| Regex::new(r#""(?:[^"\\]|\\.)*""#).expect("the pattern is valid"));

/// Replaces the secrets of a draft with variables, and masks them in notes and comments.
pub(crate) fn redact(draft: &mut Draft, notes: &mut Notes) {
    let mut redactor = Redactor::new(draft);
    redactor.secret_variables(draft);
    redactor.visit(draft);
    // A variable may be made of others, and a secret may have been used before the place that shows it to be one.
    while std::mem::take(&mut redactor.has_learned) {
        redactor.secret_variables(draft);
        redactor.visit(draft);
    }
    let Redactor { by_value, mut added, from_environment, .. } = redactor;
    added.append(&mut draft.variables);
    draft.variables = added;
    let mask = |text: &mut String| *text = mask(text, &by_value);
    notes.texts_mut().for_each(mask);
    draft.for_each_label(&mut |text| mask(text));
    for variable in draft.variables.iter_mut().filter(|variable| from_environment.contains(&variable.name)) {
        let key = format!("{ENVIRONMENT_PREFIX}{}", variable.name.to_uppercase());
        let message = format!("the secret `{}` is left out: set {key}, or use --with-secrets", variable.name);
        variable.value = format!("${{{key}:-}}").into();
        variable.comment = Some(notes.add_placed(variable.file.as_deref(), variable.at, message));
    }
}

fn mask(text: &str, known: &BTreeMap<String, String>) -> String {
    let mut masked = text.to_owned();
    for secret in embedded::find(text).into_iter().rev() {
        if !text[secret.value.clone()].contains("{{") {
            masked.replace_range(secret.value, MASK);
        }
    }
    known.keys().filter(|value| is_distinctive(value)).fold(masked, |text, value| text.replace(value, MASK))
}

/// Whether a secret can be recognised wherever it occurs. A password such as `admin` cannot.
fn is_distinctive(value: &str) -> bool {
    let has = |test: fn(char) -> bool| value.chars().any(test);
    value.len() >= 8 && has(char::is_alphabetic) && has(char::is_numeric) || value.len() >= 24 && !value.contains(' ')
}

#[derive(Default)]
struct Redactor {
    /// The names of all variables, in upper case as the environment has them.
    taken: BTreeSet<String>,
    /// The variable of each secret. Different secrets never share one: credentials of one server must not reach another.
    by_value: BTreeMap<String, String>,
    /// Variables that are used where secrets go.
    tainted: BTreeSet<String>,
    from_environment: BTreeSet<String>,
    added: Vec<Variable>,
    /// Whether `by_value` or `tainted` grew.
    has_learned: bool,
    /// The position of what is being visited.
    at: Option<Position>,
}

impl Redactor {
    fn new(draft: &mut Draft) -> Self {
        let mut taken: BTreeSet<String> = draft.variables.iter().map(|variable| variable.name.to_uppercase()).collect();
        draft.for_each_step(&mut |step| match &step.action {
            Action::Request(request) => taken.extend(request.extract.iter().map(|(name, _)| name.to_uppercase())),
            Action::Set(name, _) => taken.extend([name.to_uppercase()]),
            _ => {}
        });
        Self { taken, ..Self::default() }
    }

    fn secret_variables(&mut self, draft: &mut Draft) {
        for variable in &mut draft.variables {
            self.at = variable.at;
            // The address of a service such as `auth` is no secret, whatever it is called.
            let is_url =
                variable.value.as_str().is_some_and(|text| text.starts_with("http://") || text.starts_with("https://"));
            let is_secret = variable.is_secret || !is_url && self.is_secret_variable(&variable.name);
            match variable.value.as_str().and_then(literal_text) {
                Some(text) if is_secret && is_credential(&text) => {
                    self.by_value.entry(text).or_insert_with(|| variable.name.clone());
                    self.from_environment.insert(variable.name.clone());
                    self.has_learned = true;
                    variable.value = "".into();
                }
                _ => self.json(&variable.name, is_secret, &mut variable.value),
            }
        }
    }

    fn is_secret_variable(&self, name: &str) -> bool {
        self.tainted.contains(name) || is_secret_name(name)
    }

    fn visit(&mut self, draft: &mut Draft) {
        self.at = None;
        draft.auth.iter_mut().for_each(|auth| self.auth(auth));
        draft.for_each_step(&mut |step| match &mut step.action {
            Action::Request(request) => self.request(request),
            Action::Set(name, value) => self.json(name, self.is_secret_variable(name), value),
            _ => {}
        });
    }

    fn request(&mut self, request: &mut Request) {
        self.at = request.at;
        self.text(&mut request.url);
        request.auth.iter_mut().for_each(|auth| self.auth(auth));
        for (name, value) in &mut request.headers {
            if name.eq_ignore_ascii_case("cookie") {
                self.cookies(value);
            } else {
                self.field(name, is_secret_name(name), value);
            }
        }
        for (name, value) in &mut request.query {
            self.field(name, is_secret_name(name), value);
        }
        match &mut request.body {
            Body::None | Body::Bytes(_) => {}
            Body::Json(value) => self.json("", false, value),
            Body::Form(fields) => {
                fields.iter_mut().for_each(|(name, value)| self.field(name, is_secret_name(name), value))
            }
            Body::Multipart(parts) => {
                parts.iter_mut().for_each(|part| self.field(&part.name, is_secret_name(&part.name), &mut part.content));
            }
            Body::Submit(Submit { fields, passwords, button, .. }) => {
                for part in fields {
                    let is_secret = is_secret_name(&part.name) || passwords.contains(&part.name);
                    self.field(&part.name, is_secret, &mut part.content);
                }
                button.iter_mut().for_each(|button| self.text(button));
            }
            Body::Text(text) => self.text(text),
        }
        for check in request.checks.values_mut() {
            let Value::Object(parts) = check else { continue };
            for (name, tests) in parts {
                let expected = tests.as_object_mut().into_iter().flat_map(|tests| tests.iter_mut());
                for (_, value) in expected.filter(|(test, _)| *test != "regex") {
                    self.json(name, is_secret_name(name), value);
                }
            }
        }
    }

    fn auth(&mut self, auth: &mut Auth) {
        match auth {
            // Some APIs take their key as the user name.
            Auth::Basic { username, password } if password.is_empty() => self.field("api_key", true, username),
            Auth::Basic { password, .. } => self.field("password", true, password),
            Auth::Bearer(token) => self.field("token", true, token),
            Auth::Scheme(_, fields) => {
                for (key, value) in fields {
                    self.field(key, akrida_text::secret_names::is_secret_name(key), value);
                }
            }
        }
    }

    fn cookies(&mut self, header: &mut String) {
        let pairs = header.split(';').map(|pair| {
            let (prefix, value) = pair.split_at(pair.find('=').map_or(0, |at| at + 1));
            let mut value = value.to_owned();
            self.field(format!("cookie_{}", prefix.trim()).trim_end_matches(['=', '_']), true, &mut value);
            format!("{prefix}{value}")
        });
        *header = pairs.collect::<Vec<_>>().join(";");
    }

    fn json(&mut self, name: &str, is_secret: bool, value: &mut Value) {
        match value {
            Value::String(text) => self.field(name, is_secret, text),
            Value::Number(number) if is_secret && number.to_string().len() >= SECRET_BYTES_MIN => {
                *value = format!("{{{{ ({} or 0) | int }}}}", self.variable(name, number.to_string())).into();
            }
            Value::Array(items) => items.iter_mut().for_each(|item| self.json(name, is_secret, item)),
            Value::Object(entries) => {
                // `{ "name": "password", "value": … }`
                let label =
                    ["name", "key", "type"].iter().find_map(|key| entries.get(*key)?.as_str()).map(str::to_owned);
                for (key, item) in entries {
                    let name = label.as_deref().filter(|label| key == "value" && is_secret_name(label)).unwrap_or(key);
                    self.json(name, is_secret_name(name), item);
                }
            }
            _ => {}
        }
    }

    fn field(&mut self, name: &str, is_secret: bool, template: &mut String) {
        if !is_secret {
            return self.text(template);
        }
        let scheme = template.split_once(' ').filter(|(scheme, _)| SCHEMES.contains(&&*scheme.to_lowercase()));
        let (scheme, credentials) = template.split_at(scheme.map_or(0, |(scheme, _)| scheme.len() + 1));
        let name = if scheme.is_empty() { name } else { "token" };
        *template = format!("{scheme}{}", self.replace(name, credentials, Encoding::Plain));
    }

    /// Replaces the secrets inside of a text that is none itself.
    fn text(&mut self, template: &mut String) {
        for secret in embedded::find(template).into_iter().rev() {
            let before = &template[..secret.value.start];
            if before.rfind("{{") <= before.rfind("}}") {
                let replacement = self.replace(&secret.name, &template[secret.value.clone()], secret.encoding);
                template.replace_range(secret.value, &replacement);
            }
        }
        for (value, variable) in &self.by_value {
            if template.contains(value) && is_distinctive(value) {
                let replaced = segments(template).map(|segment| match segment {
                    Segment::Text(text) => text.replace(value, &format!("{{{{ {variable} }}}}")),
                    Segment::Code(code) => code.to_owned(),
                });
                *template = replaced.collect();
            }
        }
    }

    /// The template that stands for a secret one.
    fn replace(&mut self, name: &str, template: &str, encoding: Encoding) -> String {
        if let Some(text) = literal_text(template) {
            return if is_credential(&text) { self.expression(name, &text, encoding) } else { template.to_owned() };
        }
        let replaced = segments(template).map(|segment| match segment {
            Segment::Text(text) if is_distinctive(text) => self.expression(name, text, encoding),
            Segment::Text(text) => text.to_owned(),
            Segment::Code(code) => {
                for word in code.split(|character: char| !character.is_ascii_alphanumeric() && character != '_') {
                    self.has_learned |= self.tainted.insert(word.to_owned());
                }
                self.replace_strings(name, code)
            }
        });
        replaced.collect()
    }

    /// Replaces the strings in double quotes of an expression, such as the default in `password or "secret"`.
    fn replace_strings(&mut self, name: &str, code: &str) -> String {
        let replaced =
            STRING.replace_all(code, |groups: &Captures<'_>| match serde_json::from_str::<String>(&groups[0]) {
                Ok(text) if text.len() >= SECRET_BYTES_MIN && is_credential(&text) => self.variable(name, text),
                _ => groups[0].to_owned(),
            });
        replaced.into_owned()
    }

    fn expression(&mut self, name: &str, written: &str, encoding: Encoding) -> String {
        let (decoded, filter) = match encoding {
            Encoding::Plain => (None, ""),
            Encoding::Json => (serde_json::from_str(&format!("\"{written}\"")).ok(), " | tojson)[1:-1]"),
            Encoding::Url => {
                let pair = url::form_urlencoded::parse(written.replace('=', "%3D").as_bytes()).into_owned().next();
                (pair.map(|(text, _)| text), " | urlencode")
            }
            Encoding::Xml => (None, " | escape"),
        };
        let variable = self.variable(name, decoded.unwrap_or_else(|| written.to_owned()));
        format!("{{{{ {}{variable}{filter} }}}}", if encoding == Encoding::Json { "(" } else { "" })
    }

    fn variable(&mut self, name: &str, value: String) -> String {
        if let Some(variable) = self.by_value.get(&value) {
            return variable.clone();
        }
        let name = unique_identifier(name, |name| self.taken.contains(&name.to_uppercase()));
        self.taken.insert(name.to_uppercase());
        self.by_value.insert(value, name.clone());
        self.from_environment.insert(name.clone());
        self.added.push(Variable { name: name.clone(), at: self.at, ..Variable::default() });
        self.has_learned = true;
        name
    }
}

/// Whether a value in the place of a secret can be one.
fn is_credential(text: &str) -> bool {
    let text = text.trim().to_lowercase();
    let is_placeholder = text.starts_with("{{") && text.ends_with("}}");
    !is_placeholder && !["", "true", "false", "null"].contains(&&*text) && !SCHEMES.contains(&&*text)
}
