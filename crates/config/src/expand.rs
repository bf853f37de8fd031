//! Replaces `${NAME}` and `${NAME:-default}` in the texts of a configuration.

use akrida_document::node::{Node, NodeValue};
use akrida_document::plain;
use akrida_document::problem::Problems;
use akrida_text::environment::EnvironmentVariable;
use akrida_text::excerpt::shown;
use akrida_text::line_break::without_line_break;

use crate::{ConfigContext, keys};

/// Expands the variables in every string of a document. A result that parses as a number or a boolean becomes one, so
/// that `port: ${PORT}` works. Secrets stay strings, since there would be no way to quote one that has only digits. An
/// unset variable is reported as a problem, and its string is left unchanged.
///
/// No message repeats a text: it may be a secret.
pub(super) fn expand(node: &mut Node, path: &str, surroundings: &ConfigContext<'_>, problems: &mut Problems) {
    match &mut node.value {
        NodeValue::Text(text) => match expanded(text, surroundings) {
            Ok(None) => {}
            Ok(Some(text)) => {
                let is_secret = path.rsplit('.').next().is_some_and(|key| keys::SECRETS.contains(&key));
                node.value = match plain(&text) {
                    typed @ (NodeValue::Number(..) | NodeValue::Bool(_)) if !is_secret => typed,
                    _ => NodeValue::Text(text),
                }
            }
            Err(message) => problems.add(node.at, path, message),
        },
        NodeValue::List(items) => {
            for (index, item) in items.iter_mut().enumerate() {
                expand(item, &format!("{path}[{index}]"), surroundings, problems);
            }
        }
        NodeValue::Map(entries) => {
            for entry in entries {
                let separator = if path.is_empty() { "" } else { "." };
                expand(&mut entry.node, &format!("{path}{separator}{}", shown(&entry.key)), surroundings, problems);
            }
        }
        NodeValue::Null | NodeValue::Bool(_) | NodeValue::Number(..) | NodeValue::NotFinite(_) => {}
    }
}

/// The text with its variables replaced; `None` if it has none.
fn expanded(text: &str, surroundings: &ConfigContext<'_>) -> Result<Option<String>, String> {
    if !text.contains("${") {
        return Ok(None);
    }
    let mut result = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once("${") {
        if let Some(before) = before.strip_suffix('$') {
            result.push_str(before);
            result.push_str("${");
            rest = after;
            continue;
        }
        result.push_str(before);
        let (inside, after) = after.split_once('}').ok_or("`${` without its `}`; write `$${` for the characters")?;
        result.push_str(&value(inside, surroundings)?);
        rest = after;
    }
    result.push_str(rest);
    Ok(Some(result))
}

/// What stands for the inside of one `${...}`. An empty variable counts as not set.
fn value(inside: &str, surroundings: &ConfigContext<'_>) -> Result<String, String> {
    let Some(EnvironmentVariable { name, default }) = EnvironmentVariable::named(inside) else {
        return Err("invalid variable name between `${` and `}`; write `$${` for the characters".to_owned());
    };
    if default.is_some_and(|default| default.contains("${")) {
        return Err(format!("the default of `${{{name}}}` cannot hold a variable itself"));
    }
    let variable = (surroundings.variable)(name).unwrap_or_default();
    let value = without_line_break(&variable);
    match default {
        _ if !value.is_empty() => Ok(value.to_owned()),
        Some(default) => Ok(default.to_owned()),
        None if name == "HOSTNAME" => Ok(surroundings.host_name.to_owned()),
        None => Err(format!("the variable {name} is not set; set it, or give a default: `${{{name}:-default}}`")),
    }
}
