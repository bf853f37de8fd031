//! The syntax tree of a Python file.

use akrida_model::document::problem::Position;
use serde_json::Value;

/// Why there is no tree.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SyntaxProblem {
    pub(crate) at: Position,
    pub(crate) message: String,
}

/// Reads what [`super::PARSER`] printed.
///
/// # Errors
/// What Python says is wrong with the file.
pub(crate) fn tree(printed: &str) -> Result<Value, SyntaxProblem> {
    let mut answer: Value = serde_json::from_str(printed).map_err(|error| SyntaxProblem {
        at: Position::START,
        message: format!("Python's answer is not JSON: {error}"),
    })?;
    match answer.get("error") {
        Some(error) => {
            let message = format!("not valid Python: {}", error["message"].as_str().unwrap_or_default());
            Err(SyntaxProblem { at: position(error), message })
        }
        None => Ok(answer["module"].take()),
    }
}

/// The place of a node.
pub(super) fn position(node: &Value) -> Position {
    let number = |key: &str| node[key].as_u64().map_or(1, |number| number.max(1) as usize);
    Position { line: number("line"), column: number("column") }
}

/// What a node is: `Call`, `Name`, …
pub(super) fn kind(node: &Value) -> &str {
    node["_"].as_str().unwrap_or_default()
}

/// The items of a list.
pub(super) fn items(node: &Value) -> &[Value] {
    node.as_array().map_or(&[], Vec::as_slice)
}

/// A text that stands in the file as such.
pub(super) fn constant_str(node: &Value) -> Option<&str> {
    if kind(node) == "Constant" { node["value"].as_str() } else { None }
}

/// A name with what is asked of it: `random.choice`, `self.client.get`.
pub(super) fn dotted(node: &Value) -> Option<String> {
    match kind(node) {
        "Name" => node["id"].as_str().map(str::to_owned),
        "Attribute" => Some(format!("{}.{}", dotted(&node["value"])?, node["attr"].as_str()?)),
        _ => None,
    }
}

/// What stands between the brackets of `a[b]`.
pub(super) fn index(node: &Value) -> &Value {
    // Python 3.8 wraps it.
    if kind(&node["slice"]) == "Index" { &node["slice"]["value"] } else { &node["slice"] }
}

/// Whether something is called in a part of the tree.
pub(super) fn has_call(node: &Value) -> bool {
    match node {
        Value::Array(nodes) => nodes.iter().any(has_call),
        Value::Object(fields) => kind(node) == "Call" || fields.values().any(has_call),
        _ => false,
    }
}

/// Whether a method of this name is called in a part of the tree.
pub(super) fn calls(node: &Value, method: &str) -> bool {
    let is_it = |function: String| function.rsplit('.').next() == Some(method);
    match node {
        Value::Array(nodes) => nodes.iter().any(|node| calls(node, method)),
        Value::Object(fields) => called(node).is_some_and(is_it) || fields.values().any(|node| calls(node, method)),
        _ => false,
    }
}

/// The function that is called and the call, if a node is one.
pub(super) fn called(node: &Value) -> Option<String> {
    if kind(node) == "Call" { dotted(&node["func"]) } else { None }
}
