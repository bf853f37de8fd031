//! Credentials that operations ask for: the scenario gets variables for them, without values.

use super::reference::Document;
use crate::draft::{Action, Auth, Draft, Request, Task};
use crate::node::Node;
use crate::note::Notes;
use crate::text::identifier;

const FILL_IN: &str = "The description asks for it: put a value here.";

/// Notes what cannot be translated of what a description asks of all operations, before the first of them.
pub(super) fn of_all(document: &Document<'_>, draft: &mut Draft, notes: &mut Notes) {
    apply(document, document.root, draft, &mut Request::default(), notes);
}

/// What an operation asks for, or what all are asked for if it says nothing.
pub(super) fn of_operation(
    document: &Document<'_>,
    operation: &Node,
    draft: &mut Draft,
    task: &mut Task,
    notes: &mut Notes,
) {
    let Some(Action::Request(request)) = task.steps.first_mut().map(|step| &mut step.action) else { return };
    let says = if operation.field("security").is_some() { operation } else { document.root };
    apply(document, says, draft, request, notes);
}

/// Applies the first of the alternatives.
fn apply(document: &Document<'_>, says: &Node, draft: &mut Draft, request: &mut Request, notes: &mut Notes) {
    for needed in says.items_of("security").first().map_or(&[][..], Node::entries) {
        let scheme = document.root.path(&["components", "securitySchemes", &needed.key]);
        let Some(scheme) = scheme.and_then(|scheme| document.resolved(scheme, notes)) else { continue };
        let variable = identifier(&needed.key);
        let template = format!("{{{{ {variable} }}}}");
        let name = scheme.str_of("name").unwrap_or_default().to_owned();
        let http = scheme.str_of("scheme").unwrap_or_default().to_lowercase();
        match (scheme.str_of("type").unwrap_or_default(), scheme.str_of("in").unwrap_or_default()) {
            ("http", _) if http == "basic" => {
                draft.needs("username", FILL_IN);
                draft.needs("password", FILL_IN);
                let (username, password) = ("{{ username }}".to_owned(), "{{ password }}".to_owned());
                request.auth = Some(Auth::Basic { username, password });
                continue;
            }
            ("http", _) if http == "bearer" => request.auth = Some(Auth::Bearer(template)),
            ("oauth2" | "openIdConnect", _) => request.auth = Some(Auth::Bearer(template)),
            ("apiKey", "query") => request.query.push((name, template)),
            ("apiKey", "cookie") => {
                let _ = request.add_header("Cookie", format!("{name}={template}"));
            }
            ("apiKey", _) => {
                let _ = request.add_header(&name, template);
            }
            (kind, _) => {
                notes.add(scheme.at, format!("credentials of the type {kind:?} {http:?} are left out"));
                continue;
            }
        }
        draft.needs(&variable, FILL_IN);
    }
}
