//! Rewrites the code of a template so that it calls our [filters](super::filters) where the engine would guess.
//!
//! The engine has no hooks for its operators. It orders any text behind any number, repeats text that is multiplied,
//! cannot calculate with a number that keeps its spelling, and iterates over the keys or letters of a single match.

use std::collections::BTreeSet;

use super::filters::{COMPARE, FACTOR, MATCHES, MATCHES_UNLESS_TEXT, NUMBER};
use super::tokens::{Kind, Token, tokenize};
use crate::template_size::code_of;
use crate::value::number;

/// Filters that calculate with their input.
const NUMERIC_FILTERS: &[&str] = &["abs", "date", "float", "map", "reject", "round", "select", "sum", "unique"];

/// Functions and filters that calculate with their arguments.
const NUMERIC_CALLS: &[&str] = &["batch", "format", "random_int", "random_string", "range", "round"];

/// Filters that are meant for a list.
const LIST_FILTERS: &[&str] =
    &["join", "list", "map", "max", "min", "reject", "rejectattr", "select", "selectattr", "sort", "sum", "unique"];

/// Filters that are meant for a list or for text.
const SEQUENCE_FILTERS: &[&str] = &["count", "first", "last", "length", "reverse"];

/// What is known of the variables of a scenario before its templates are compiled.
#[derive(Clone, Debug, Default)]
pub struct VariableHints {
    /// Whether a variable may hold a number that keeps its spelling.
    pub has_numerals: bool,
    /// The variables that hold a value or a list, depending on how many matches their JSONPath has.
    pub matches: BTreeSet<String>,
}

/// A token, or a pair of brackets with what is between them already rewritten.
struct Item<'s> {
    token: Token<'s>,
    code: String,
}

impl VariableHints {
    /// Rewrites a template that the engine has accepted.
    pub(super) fn rewrite(&self, source: &str) -> String {
        let (mut rewritten, mut copied) = (String::new(), 0);
        for (range, is_statement) in code_of(source) {
            // A sign before the end mark controls whitespace.
            let code = source[range.clone()].trim_end_matches(['-', '+']).trim_end();
            let items = self.read_items(&mut tokenize(code));
            rewritten.push_str(&source[copied..range.start]);
            rewritten.push_str(&if is_statement {
                self.rewrite_statement(&items)
            } else {
                self.rewrite_all(&items, "")
            });
            copied = range.start + code.len();
        }
        rewritten + &source[copied..]
    }

    /// Reads up to the closing bracket or the end.
    fn read_items<'s>(&self, tokens: &mut dyn Iterator<Item = Token<'s>>) -> Vec<Item<'s>> {
        let mut items: Vec<Item<'s>> = Vec::new();
        while let Some(token) = tokens.next().filter(|token| token.kind != Kind::Close) {
            let mut code = [token.space, token.text].concat();
            if token.kind == Kind::Open {
                let inner = self.read_items(tokens);
                code.push_str(&self.rewrite_all(&inner, self.argument_filter(items.last(), token.text, &inner)));
                code.push(if token.text == "(" {
                    ')'
                } else if token.text == "[" {
                    ']'
                } else {
                    '}'
                });
            }
            items.push(Item { token, code });
        }
        items
    }

    /// The filter for what stands in the brackets of a call or a subscript.
    fn argument_filter(&self, before: Option<&Item<'_>>, bracket: &str, inner: &[Item<'_>]) -> &'static str {
        let Some(Token { kind: Kind::Name | Kind::Member | Kind::Open, text, .. }) = before.map(|item| item.token)
        else {
            return "";
        };
        match bracket {
            "(" if text == "random_choice" && self.is_matches(inner) => MATCHES,
            "(" if self.has_numerals && NUMERIC_CALLS.contains(&text) => NUMBER,
            "[" if self.has_numerals && !["set", "elif"].contains(&text) => NUMBER,
            _ => "",
        }
    }

    fn is_matches(&self, items: &[Item<'_>]) -> bool {
        matches!(items, [item] if item.token.kind == Kind::Name && self.matches.contains(item.token.text))
    }

    fn rewrite_statement(&self, items: &[Item<'_>]) -> String {
        let is_loop = items.first().is_some_and(|item| item.token.text == "for");
        let keyword = if is_loop { items.iter().position(|item| item.token.text == "in") } else { None };
        let (head, rest) = items.split_at((keyword.unwrap_or(0) + 1).min(items.len()));
        let (list, condition) = rest.split_at(rest.iter().take_while(|item| item.token.text != "if").count());
        if is_loop && self.is_matches(list) {
            return join(head) + &apply(join(list), MATCHES) + &self.rewrite_all(condition, "");
        }
        join(head) + &self.rewrite_all(rest, "")
    }

    /// Rewrites expressions with separators between them, and passes each through a filter if one is given.
    fn rewrite_all(&self, items: &[Item<'_>], filter: &str) -> String {
        let mut code = String::new();
        for (expression, separator) in split(items, |_, item| item.token.kind == Kind::Separator) {
            let is_value = !expression.is_empty() && separator.is_none_or(|item| item.token.text != "=");
            code.push_str(&apply(self.rewrite_comparison(expression), if is_value { filter } else { "" }));
            code.extend(separator.map(|item| &*item.code));
        }
        code
    }

    /// `a < b <= c` becomes `(a)|compare('<', b, '<=', c)`.
    fn rewrite_comparison(&self, items: &[Item<'_>]) -> String {
        let parts = split(items, |_, item| item.token.kind == Kind::Comparison);
        let operands: Vec<String> = parts.iter().map(|(operand, _)| self.rewrite_operand(operand)).collect();
        match parts[..] {
            [_] => return operands.concat(),
            // The engine gets the most common condition right, and is faster at it.
            [(_, Some(operator)), (right, _)] if ["==", "!="].contains(&operator.token.text) && is_word(right) => {
                return operands.join(&operator.code);
            }
            _ => {}
        }
        let operators = parts.iter().filter_map(|(_, operator)| Some(operator.as_ref()?.token.text));
        let operators = operators.map(|operator| if operator.starts_with("not") { "not in" } else { operator });
        let arguments: Vec<String> =
            operators.zip(&operands[1..]).map(|(operator, operand)| format!("'{operator}',{operand}")).collect();
        format!(" ({})|{COMPARE}({}) ", operands[0], arguments.join(","))
    }

    fn rewrite_operand(&self, items: &[Item<'_>]) -> String {
        // Not the sign of a number, nor that of a test's argument as in `is gt -1`.
        let is_binary = |before: &[Item<'_>], item: &Item<'_>| {
            let follows_test =
                matches!(before, [.., pipe, _] if pipe.token.kind == Kind::Pipe && pipe.token.text != "|");
            let follows_value = before.last().is_some_and(|last| last.token.kind != Kind::Operator);
            item.token.kind == Kind::Operator && follows_value && !follows_test
        };
        let (mut code, mut before) = (String::new(), None);
        for (factor, after) in split(items, is_binary) {
            let operators = [before, after].into_iter().flatten().map(|item: &Item<'_>| item.token.text);
            let is_literal = matches!(factor, [item] if item.token.kind == Kind::Literal);
            let filter = match operators.filter(|operator| *operator != "~").max_by_key(|operator| *operator != "+") {
                _ if is_literal => "",
                // It joins texts.
                Some("+") if self.has_numerals => NUMBER,
                Some("+") | None => "",
                Some(_) => FACTOR,
            };
            code.push_str(&apply(self.rewrite_factor(factor), filter));
            code.extend(after.map(|item| &*item.code));
            before = after;
        }
        code
    }

    /// Rewrites a value with its attributes, filters and tests.
    fn rewrite_factor(&self, items: &[Item<'_>]) -> String {
        let (value, filters) = items.split_at(items.iter().take_while(|item| item.token.kind != Kind::Pipe).count());
        let mut code = match value {
            [sign, rest @ ..] if sign.token.text == "-" && self.has_numerals => {
                format!("{}({})", sign.code, apply(self.rewrite_factor(rest), NUMBER))
            }
            [_, index, ..] if self.is_matches(&value[..1]) && is_index(&index.code) => {
                format!(" ({}){}", apply(join(&value[..1]), MATCHES_UNLESS_TEXT), join(&value[1..]))
            }
            _ => join(value),
        };
        let mut is_matches = self.is_matches(value);
        for (index, item) in filters.iter().enumerate() {
            let name = filters.get(index + 1).map_or("", |name| name.token.text);
            let filter = match (item.token.kind, item.token.text) {
                (Kind::Pipe, "|") if is_matches && LIST_FILTERS.contains(&name) => MATCHES,
                (Kind::Pipe, "|") if is_matches && SEQUENCE_FILTERS.contains(&name) => MATCHES_UNLESS_TEXT,
                (Kind::Pipe, "|") if self.has_numerals && NUMERIC_FILTERS.contains(&name) => NUMBER,
                (Kind::Pipe, "is") if self.has_numerals => NUMBER,
                _ => "",
            };
            is_matches &= item.token.kind != Kind::Pipe || name == "default";
            code = apply(code, filter) + &item.code;
        }
        code
    }
}

/// The runs of items between separators, each with the separator behind it. `is_separator` also gets the run so far.
fn split<'i, 's>(
    items: &'i [Item<'s>],
    is_separator: impl Fn(&[Item<'s>], &Item<'s>) -> bool,
) -> Vec<(&'i [Item<'s>], Option<&'i Item<'s>>)> {
    let (mut runs, mut start) = (Vec::new(), 0);
    for (index, item) in items.iter().enumerate() {
        if is_separator(&items[start..index], item) {
            runs.push((&items[start..index], Some(item)));
            start = index + 1;
        }
    }
    runs.push((&items[start..], None));
    runs
}

fn join(items: &[Item<'_>]) -> String {
    items.iter().map(|item| &*item.code).collect()
}

fn apply(code: String, filter: &str) -> String {
    if filter.is_empty() { code } else { format!("{code}|{filter} ") }
}

/// Whether this is a string literal that spells neither a number nor a boolean.
fn is_word(items: &[Item<'_>]) -> bool {
    let [Item { token: Token { kind: Kind::Literal, text, .. }, .. }] = items else { return false };
    let word = text.trim_matches(['"', '\'']).trim().to_ascii_lowercase();
    text.starts_with(['"', '\'']) && number::parse(&word).is_none() && word != "true" && word != "false"
}

/// Whether this is a subscript with a number, such as `[0]` or `[-1]`.
fn is_index(code: &str) -> bool {
    code.trim()
        .strip_prefix('[')
        .and_then(|code| code.strip_suffix(']'))
        .is_some_and(|index| index.parse::<i64>().is_ok())
}
