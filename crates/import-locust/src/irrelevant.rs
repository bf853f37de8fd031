//! Statements that are known to have no effect on the load: documentation, output and the setup of logging.

use crate::translator::Translator;
use crate::tree::{Node, any_node, dotted, field, items, kind};
use crate::value::Value;

const LOG_METHODS: &[&str] = &["debug", "info", "warning", "warn", "error", "exception", "critical", "setLevel"];

const QUIET_FUNCTIONS: &[&str] = &[
    "print",
    "pprint.pprint",
    "logging.basicConfig",
    "logging.getLogger",
    "urllib3.disable_warnings",
    "requests.packages.urllib3.disable_warnings",
    "warnings.filterwarnings",
];

/// Functions and methods that only compute a result.
const PURE_FUNCTIONS: &[&str] =
    &["str", "repr", "len", "int", "float", "round", "type", "isinstance", "min", "max", "sum"];
const PURE_METHODS: &[&str] =
    &["format", "json", "dumps", "join", "decode", "total_seconds", "now", "time", "strftime", "items"];

impl Translator<'_> {
    pub(crate) fn is_irrelevant(&self, statement: &Node) -> bool {
        let are_irrelevant = |part: &str| items(&statement[part]).iter().all(|inner| self.is_irrelevant(inner));
        let value = &statement["value"];
        match kind(statement) {
            "Pass" => true,
            "Expr" => kind(value) == "Constant" || self.is_output(value),
            "Assign" => self.resolve(&value["func"]).is_some_and(|name| name == "logging.getLogger"),
            "If" => self.is_pure(&statement["test"]) && are_irrelevant("body") && are_irrelevant("orelse"),
            _ => false,
        }
    }

    /// The full name of a built-in or imported function.
    fn resolve(&self, function: &Node) -> Option<String> {
        let name = dotted(function)?;
        let first = name.split('.').next()?;
        let Value::Imported(module) = self.look_up(first) else { return None };
        Some(module + &name[first.len()..])
    }

    fn is_output(&self, call: &Node) -> bool {
        let function = &call["func"];
        let is_logger = dotted(&function["value"]).is_some_and(|name| {
            ["log", "logger", "logging"].iter().any(|end| name.to_lowercase().rsplit(['.', '_']).next() == Some(end))
        });
        let is_quiet = self.resolve(function).is_some_and(|name| QUIET_FUNCTIONS.contains(&&*name))
            || is_logger && LOG_METHODS.contains(&field(function, "attr"));
        is_quiet && self.is_pure(&call["args"]) && self.is_pure(&call["keywords"])
    }

    fn is_pure(&self, expression: &Node) -> bool {
        !any_node(expression, &mut |node| {
            let (function, method) = (&node["func"], field(&node["func"], "attr"));
            let owner = dotted(&function["value"]).unwrap_or_default();
            let is_pure_call = PURE_FUNCTIONS.contains(&field(function, "id"))
                || owner != "self" && (PURE_METHODS.contains(&method) || method == "get" && !is_client(&owner));
            kind(node) == "NamedExpr" || kind(node) == "Call" && !is_pure_call
        })
    }
}

fn is_client(name: &str) -> bool {
    ["client", "session", "requests"].iter().any(|end| name.ends_with(end))
}
