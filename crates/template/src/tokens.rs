//! Splits the code of a template into tokens. The engine's own lexer is not part of its stable interface.

use crate::value::json::quoted_length;

/// What a token is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// A variable or a function.
    Name,
    /// The name of an attribute, a filter or a test.
    Member,
    /// A number or a string.
    Literal,
    /// What binds less tightly than a comparison: `and`, `if`, a comma.
    Separator,
    /// `==`, `<`, `in` and their like.
    Comparison,
    /// An arithmetic operator, or `~`.
    Operator,
    /// `|`, `is`, and the `not` behind `is`.
    Pipe,
    /// The point before an attribute.
    Dot,
    /// An opening bracket.
    Open,
    /// A closing bracket.
    Close,
}

/// A piece of code.
#[derive(Clone, Copy, Debug)]
pub(super) struct Token<'s> {
    pub(super) kind: Kind,
    /// The whitespace before it.
    pub(super) space: &'s str,
    pub(super) text: &'s str,
}

/// The tokens of code that the engine has accepted.
pub(super) fn tokenize(mut code: &str) -> impl Iterator<Item = Token<'_>> {
    let mut previous: Option<Token<'_>> = None;
    std::iter::from_fn(move || {
        let (space, rest) = code.split_at(code.len() - code.trim_start().len());
        let (kind, length) = classify(rest, previous)?;
        code = &rest[length..];
        previous = Some(Token { kind, space, text: &rest[..length] });
        previous
    })
}

/// The kind and the length of the token at the start of a text.
fn classify(text: &str, previous: Option<Token<'_>>) -> Option<(Kind, usize)> {
    let first = text.chars().next()?;
    Some(match first {
        '"' | '\'' => (Kind::Literal, quoted_length(text).unwrap_or(text.len())),
        '0'..='9' => (Kind::Literal, number_length(text)),
        _ if word_length(text) > 0 => classify_word(text, previous),
        _ if ["==", "!=", "<=", ">="].iter().any(|pair| text.starts_with(pair)) => (Kind::Comparison, 2),
        _ if text.starts_with("**") || text.starts_with("//") => (Kind::Operator, 2),
        '<' | '>' => (Kind::Comparison, 1),
        ',' | ':' | '=' => (Kind::Separator, 1),
        '|' => (Kind::Pipe, 1),
        '.' => (Kind::Dot, 1),
        '(' | '[' | '{' => (Kind::Open, 1),
        ')' | ']' | '}' => (Kind::Close, 1),
        _ => (Kind::Operator, first.len_utf8()),
    })
}

fn classify_word(text: &str, previous: Option<Token<'_>>) -> (Kind, usize) {
    let (word, rest) = text.split_at(word_length(text));
    let next = rest.trim_start();
    let kind = match word {
        "not" if previous.is_some_and(|token| token.kind == Kind::Pipe && token.text == "is") => Kind::Pipe,
        _ if previous.is_some_and(|token| matches!(token.kind, Kind::Dot | Kind::Pipe)) => Kind::Member,
        "not" if &next[..word_length(next)] == "in" => return (Kind::Comparison, text.len() - next.len() + 2),
        "in" => Kind::Comparison,
        "is" => Kind::Pipe,
        "and" | "or" | "not" | "if" | "else" => Kind::Separator,
        _ => Kind::Name,
    };
    (kind, word.len())
}

fn word_length(text: &str) -> usize {
    text.bytes().take_while(|byte| byte.is_ascii_alphanumeric() || *byte == b'_').count()
}

/// Up to the next point, which splits a fraction into two tokens without harm; the sign of an exponent is included.
fn number_length(text: &str) -> usize {
    let (word, rest) = text.split_at(word_length(text));
    let has_sign = word.ends_with(['e', 'E']) && !word.contains(['x', 'X']) && rest.starts_with(['-', '+']);
    word.len() + if has_sign { 1 + word_length(&rest[1..]) } else { 0 }
}
