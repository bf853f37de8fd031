//! Translates calls of `self.client` into requests.

use crate::binding::{CLIENT_AUTH, CLIENT_HEADERS, Key, Owner};
use crate::call::Arguments;
use crate::definition::Role;
use crate::library::seconds;
use crate::response::Exchange;
use crate::translator::{Translator, USER};
use crate::value::{Kind, Part, Piece, Value};
use akrida_draft::draft::{self, Action, Auth, Body, Request};
use akrida_draft::text::address;

const JSON: &str = "application/json";

impl Translator<'_> {
    /// Sends the request of a method of the client, or of `rest`.
    pub(crate) fn send(&mut self, function: &str, arguments: Arguments) -> Option<Value> {
        let parameters: &[&str] = match function {
            "get" | "delete" | "head" | "options" => &["url"],
            "post" => &["url", "data", "json"],
            "put" | "patch" => &["url", "data"],
            "request" | "rest" => &["method", "url", "name"],
            _ => return None,
        };
        let Arguments { positional, keywords } = arguments;
        if positional.len() > parameters.len() {
            return None;
        }
        let named = parameters.iter().map(|name| (*name).to_owned()).zip(positional).chain(keywords);
        let given =
            Arguments { positional: Vec::new(), keywords: named.filter(|(_, value)| *value != Value::None).collect() };
        let method = if parameters[0] == "method" { given.keyword("method")?.as_str()? } else { function };
        let mut request = Request { method: method.to_uppercase(), at: Some(self.position()), ..Request::default() };
        request.url = self.url(given.keyword("url")?).filter(|_| akrida_text::http_token::is_token(method))?;
        request.body = self.body(&given)?;
        if function == "rest" || self.is_fast() && matches!(request.body, Body::Json(_)) {
            request.headers.push(("Accept".to_owned(), JSON.to_owned()));
        }
        if function == "rest" {
            request.headers.push(("Content-Type".to_owned(), JSON.to_owned()));
        }
        for (name, attribute) in [("headers", CLIENT_HEADERS), ("auth", CLIENT_AUTH)] {
            let value = self.get(&Key::new(Owner::Object(USER), attribute)).filter(|value| *value != Value::None);
            value.into_iter().for_each(|value| self.apply_or_note(&mut request, name, &value));
        }
        for (name, value) in &given.keywords {
            match &**name {
                "method" | "url" | "data" | "json" | "files" => {}
                // They matter to Locust's own client and listeners only.
                "catch_response" | "stream" | "context" => {}
                "params" => request.query = self.fields(value)?,
                _ => self.apply_or_note(&mut request, name, value),
            }
        }
        request.number = self.exchanges.len();
        self.exchanges.push(Exchange { conditions: self.conditions.len() });
        let response = Value::Response(request.number, Part::Whole);
        self.emit(Action::Request(Box::new(request)));
        Some(response)
    }

    fn is_fast(&self) -> bool {
        self.classes[self.objects[USER].0].role == Role::FastHttpUser
    }

    fn url(&mut self, url: &Value) -> Option<String> {
        let pieces = self.pieces(url)?;
        let mut pieces = pieces.strip_prefix(&[Piece::Host]).unwrap_or(&pieces).to_vec();
        // Python puts a value into a URL as it is, where a template would encode its `?` or `&`.
        for piece in pieces.iter_mut().skip(1) {
            if let Piece::Computed(value) = piece
                && value.kind != Kind::Int
            {
                value.code = format!("({} | safe)", value.code);
            }
        }
        let url = self.template(&Value::Text(pieces))?;
        let is_complete = ["/", "http://", "https://", "{{"].iter().any(|start| url.to_lowercase().starts_with(start));
        let (url, is_url) = address(&if is_complete { url } else { format!("/{url}") });
        is_url.then_some(url)
    }

    fn body(&mut self, given: &Arguments) -> Option<Body> {
        let [data, files] =
            ["data", "files"].map(|name| given.keyword(name).filter(|value| value.truth() != Some(false)));
        match (files, data, given.keyword("json")) {
            (Some(files), ..) => {
                let fields = data.map_or(Some(Vec::new()), |data| self.fields(data))?;
                let fields = fields
                    .into_iter()
                    .map(|(name, content)| Some(draft::Part { name, content, ..draft::Part::default() }));
                let files = self.pairs(files)?.into_iter().map(|(name, file)| self.file(name, &file));
                fields.chain(files).collect::<Option<_>>().map(Body::Multipart)
            }
            (_, Some(data), _) if data.kind() == Kind::Text => self.template(data).map(Body::Text),
            (_, Some(data), _) => self.fields(data).map(Body::Form),
            (_, _, Some(json)) => self.json(json).map(Body::Json),
            _ => Some(Body::None),
        }
    }

    /// An entry of `files`: the content, or a tuple of file name, content and perhaps type.
    fn file(&mut self, name: String, file: &Value) -> Option<draft::Part> {
        let default_name = Value::text(&name);
        let (file_name, content, content_type) = match (file, &file.children()[..]) {
            (Value::List(..), [file_name, content]) => (*file_name, *content, None),
            (Value::List(..), [file_name, content, kind]) => (*file_name, *content, Some(kind.as_str()?.to_owned())),
            _ => (&default_name, file, None),
        };
        let file_name = if *file_name == Value::None { None } else { Some(self.template(file_name)?) };
        Some(draft::Part { name, content: self.template(content)?, file_name, content_type, bytes: None })
    }

    /// The entries of a dictionary, or of a list of pairs.
    fn pairs(&mut self, value: &Value) -> Option<Vec<(String, Value)>> {
        let Value::List(_, pairs) = value else { return self.entries(value) };
        let pair = |pair: &Value| match pair.children()[..] {
            [key, value] => Some((key.as_str()?.to_owned(), value.clone())),
            _ => None,
        };
        pairs.iter().map(pair).collect()
    }

    /// The fields of a form or query: a list gives several values, and `None` gives none.
    fn fields(&mut self, value: &Value) -> Option<Vec<(String, String)>> {
        let mut fields = Vec::new();
        for (name, value) in self.pairs(value)? {
            let values = if let Value::List(_, values) = value { values } else { vec![value] };
            for value in values.iter().filter(|value| **value != Value::None) {
                fields.push((name.clone(), self.field(&name, value)?));
            }
        }
        Some(fields)
    }

    fn field(&mut self, name: &str, value: &Value) -> Option<String> {
        let is_guarded = self.conditions.iter().any(|condition| mentions(condition, value));
        if value.kind() == Kind::Optional && !is_guarded {
            self.note(format!("`{name}` is sent as None while it has no value, where Locust leaves it out"));
        }
        self.template(value)
    }

    /// Applies an argument without which the request is still of use.
    fn apply_or_note(&mut self, request: &mut Request, name: &str, value: &Value) {
        if self.apply(request, name, value).is_none() {
            self.note(format!("`{name}` of this request is not translated"));
        }
    }

    fn apply(&mut self, request: &mut Request, name: &str, value: &Value) -> Option<()> {
        match (name, value) {
            ("name", _) if value.truth() == Some(false) => {}
            ("name", _) => request.name = Some(self.template(value)?),
            ("headers", _) => {
                for (name, value) in self.entries(value)? {
                    if value == Value::None {
                        request.headers.retain(|(known, _)| !known.eq_ignore_ascii_case(&name));
                    } else if !self.field(&name, &value).is_some_and(|template| request.add_header(&name, template)) {
                        self.note(format!("the header {name} is not translated"));
                    }
                }
            }
            ("auth", Value::List(_, credentials)) => {
                let [username, password] = &credentials[..] else { return None };
                request.auth =
                    Some(Auth::Basic { username: self.template(username)?, password: self.template(password)? });
            }
            ("timeout", _) => {
                request.timeout = Some(seconds(value.as_f64().filter(|time| (0.001..=3600.0).contains(time))?))
            }
            ("allow_redirects", Value::Bool(follows)) => request.redirects = (!follows).then_some(false),
            ("verify", Value::Bool(true)) => {}
            ("verify", Value::Bool(false)) => self.note("`verify=False` is an option of the run here: --insecure"),
            _ => return None,
        }
        Some(())
    }
}

fn mentions(condition: &Value, value: &Value) -> bool {
    condition == value || condition.children().into_iter().any(|operand| mentions(operand, value))
}
