//! Finds what templates need to know of variables, which may be set further down in the file than they are used.

use akrida_document::node::{Entry, Node, NodeValue};
use akrida_template::VariableHints;
use akrida_template::value::number;

use crate::json_query::JsonQuery;

/// Scans a document before it is decoded.
pub(super) fn collect(document: &Node) -> VariableHints {
    let mut hints = VariableHints::default();
    visit(document, false, &mut hints);
    hints
}

fn visit(node: &Node, is_in_variable: bool, hints: &mut VariableHints) {
    match &node.value {
        NodeValue::Number(_, text) if is_in_variable => {
            hints.has_numerals |= number::parse_as_written(text).is_some_and(|value| number::is_numeral(&value));
        }
        NodeValue::List(items) => items.iter().for_each(|item| visit(item, is_in_variable, hints)),
        NodeValue::Map(entries) => {
            for Entry { key, node, .. } in entries {
                if let ("extract", NodeValue::Map(extracts)) = (&**key, &node.value) {
                    let varying = extracts.iter().filter(|extract| has_varying_shape(&extract.node));
                    hints.matches.extend(varying.map(|extract| extract.key.clone()));
                }
                visit(node, is_in_variable || ["variables", "set", "default"].contains(&&**key), hints);
            }
        }
        _ => {}
    }
}

fn has_varying_shape(extract: &Node) -> bool {
    match &extract.value {
        NodeValue::Text(path) => JsonQuery::parse(path).is_ok_and(|query| query.has_varying_shape()),
        NodeValue::Map(keys) if keys.iter().all(|entry| entry.key != "all") => {
            keys.iter().any(|entry| entry.key == "json" && has_varying_shape(&entry.node))
        }
        _ => false,
    }
}
