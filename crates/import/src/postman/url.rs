//! URLs of a collection: a text, or an object of their parts.

use akrida_model::document::problem::Position;
use url::Url;

use super::Import;
use crate::draft::{Task, Variable, requests_of_task};
use crate::node::Node;
use crate::note::Notes;
use crate::text::{address, on_one_line};

impl Import<'_> {
    /// The URL without its query, and the query.
    pub(super) fn url(&mut self, node: &Node, notes: &mut Notes) -> (String, Vec<(String, String)>) {
        let Some(raw) = node.str().or(node.str_of("raw")) else {
            notes.add(node.at, "a request without a URL: `raw` is missing");
            return ("/".to_owned(), Vec::new());
        };
        let mut raw = raw.to_owned();
        // `/users/:id` with a value for `id`.
        for variable in node.items_of("variable") {
            let name = variable.str_of("key").or(variable.str_of("id")).unwrap_or_default();
            let value = variable.field("value").and_then(Node::written).filter(|value| !value.is_empty());
            let value = value.unwrap_or_else(|| format!("{{{{{name}}}}}"));
            let parts = raw.split('/').map(|part| match part.strip_prefix(':') {
                Some(rest) if rest == name => value.clone(),
                Some(rest) if rest.strip_prefix(name).is_some_and(|rest| rest.starts_with('?')) => {
                    format!("{value}{}", &rest[name.len()..])
                }
                _ => part.to_owned(),
            });
            raw = parts.collect::<Vec<_>>().join("/");
        }
        if node.field("query").is_none() {
            return self.url_of_text(&raw, node.at, notes);
        }
        let (url, _) = self.url_of_text(raw.split('?').next().unwrap_or_default(), node.at, notes);
        let mut query = Vec::new();
        for pair in node.items_of("query").iter().filter(|pair| !pair.is_set("disabled")) {
            let name = pair.str_of("key").unwrap_or_default();
            let value = pair.field("value").and_then(Node::written).unwrap_or_default();
            if !name.is_empty() {
                query.push((name.to_owned(), self.value(name, &value, pair.at, notes)));
            }
        }
        (url, query)
    }

    /// The same of a text.
    pub(super) fn url_of_text(
        &mut self,
        text: &str,
        at: Position,
        notes: &mut Notes,
    ) -> (String, Vec<(String, String)>) {
        let (text, query) = text.trim().split_once('?').unwrap_or((text.trim(), ""));
        let pairs = query.split('&').filter(|pair| !pair.is_empty());
        let query = pairs
            .map(|pair| pair.split_once('=').unwrap_or((pair, "")))
            .map(|(name, value)| (name.to_owned(), self.value(name, value, at, notes)));
        let query = query.collect();
        // Postman adds the scheme where there is none.
        let begins = ["http://", "https://", "/", "{{"].iter().any(|begin| text.to_lowercase().starts_with(begin));
        let whole = if begins { text.to_owned() } else { format!("http://{text}") };
        let (url, is_url) = address(&self.variables.template(&whole, at, notes));
        if !is_url {
            notes.add(at, format!("{:?} is no URL", on_one_line(text)));
            return ("/".to_owned(), query);
        }
        (url, query)
    }
}

/// Takes the server that all requests begin with from them: a URL, or a variable whose value is one.
pub(super) fn common_server(tasks: &mut [Task], variables: &[Variable]) -> Option<String> {
    let mut requests = Vec::new();
    tasks.iter_mut().for_each(|task| requests_of_task(task, &mut requests));
    let first = requests.first()?.url.clone();
    let (prefix, host) = if first.starts_with("{{") {
        let prefix = &first[..first.find("}}")? + 2];
        let name = prefix.trim_matches(['{', '}', ' ']);
        let value = variables.iter().find(|variable| variable.name == name)?.value.as_str()?;
        (prefix.to_owned(), value.trim_end_matches('/').to_owned())
    } else {
        let server = Url::parse(&first).ok()?.origin().ascii_serialization();
        (server.clone(), server)
    };
    let is_server = Url::parse(&host)
        .is_ok_and(|url| matches!(url.scheme(), "http" | "https") && url.query().is_none() && url.fragment().is_none());
    let rest_of = |url: &str| {
        url.strip_prefix(&prefix).filter(|rest| rest.is_empty() || rest.starts_with('/')).map(str::to_owned)
    };
    if !is_server || host.contains("{{") || !requests.iter().all(|request| rest_of(&request.url).is_some()) {
        return None;
    }
    for request in requests {
        let rest = rest_of(&request.url).unwrap_or_default();
        request.url = if rest.is_empty() { "/".to_owned() } else { rest };
    }
    Some(host)
}
