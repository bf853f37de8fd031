//! The syntax tree of a Python file.

use akrida_document::problem::Position;

/// A node of the tree, or a list of nodes.
pub(crate) type Node = serde_json::Value;

/// Why there is no tree.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SyntaxProblem {
    /// Where Python found the problem.
    pub at: Position,
    pub message: String,
}

/// Reads what [`crate::PARSER`] printed.
///
/// # Errors
/// The error that Python reports for the file.
pub fn tree(printed: &str) -> Result<Node, SyntaxProblem> {
    let mut answer: Node = serde_json::from_str(printed).map_err(|error| SyntaxProblem {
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
pub(crate) fn position(node: &Node) -> Position {
    let number = |key: &str| node[key].as_u64().map_or(1, |number| number.max(1) as usize);
    Position { line: number("line"), column: number("column") }
}

/// What a node is: `Call`, `Name`, …
pub(crate) fn kind(node: &Node) -> &str {
    node["_"].as_str().unwrap_or_default()
}

/// The items of a list.
pub(crate) fn items(node: &Node) -> &[Node] {
    node.as_array().map_or(&[], Vec::as_slice)
}

/// A name with what is asked of it: `random.choice`, `self.client.get`.
pub(crate) fn dotted(node: &Node) -> Option<String> {
    match kind(node) {
        "Name" => node["id"].as_str().map(str::to_owned),
        "Attribute" => Some(format!("{}.{}", dotted(&node["value"])?, node["attr"].as_str()?)),
        _ => None,
    }
}

/// What stands between the brackets of `a[b]`.
pub(crate) fn index(node: &Node) -> &Node {
    // Python 3.8 wraps it.
    if kind(&node["slice"]) == "Index" { &node["slice"]["value"] } else { &node["slice"] }
}

/// A text field of a node.
pub(crate) fn field<'t>(node: &'t Node, key: &str) -> &'t str {
    node[key].as_str().unwrap_or_default()
}

/// Whether a node or one below it is as wanted.
pub(crate) fn any_node<'t>(node: &'t Node, is_wanted: &mut impl FnMut(&'t Node) -> bool) -> bool {
    match node {
        Node::Array(nodes) => nodes.iter().any(|node| any_node(node, is_wanted)),
        Node::Object(fields) => is_wanted(node) || fields.values().any(|node| any_node(node, is_wanted)),
        _ => false,
    }
}

/// Whether a node of one of these kinds is in a part of the tree.
pub(crate) fn contains(node: &Node, kinds: &[&str]) -> bool {
    any_node(node, &mut |node| kinds.contains(&kind(node)))
}

/// The name of the function that a node calls.
pub(crate) fn called(node: &Node) -> Option<String> {
    if kind(node) == "Call" { dotted(&node["func"]) } else { None }
}
