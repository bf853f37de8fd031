//! Splits JavaScript into tokens. Comments are dropped.

use std::ops::Range;

#[derive(Clone, Debug, PartialEq)]
pub(super) enum TokenKind<'s> {
    /// An identifier or a keyword.
    Name(&'s str),
    Number(&'s str),
    /// A string, with its escapes decoded.
    Text(String),
    /// What stands between backticks, as it is written.
    Template(&'s str),
    /// The pattern and the flags.
    Regex(&'s str, &'s str),
    /// An operator, a bracket, or any other character.
    Symbol(&'s str),
}

#[derive(Clone, Debug)]
pub(super) struct Token<'s> {
    pub(super) kind: TokenKind<'s>,
    /// Its bytes in the source.
    pub(super) span: Range<usize>,
    /// Whether it is the first on its line, where a statement may end without a semicolon.
    pub(super) starts_line: bool,
}

/// Longer ones first.
const OPERATORS: &[&str] = &[
    "===", "!==", "...", "==", "!=", "<=", ">=", "&&", "||", "??", "?.", "=>", "++", "--", "+=", "-=", "*=", "/=", "**",
];

/// The tokens of a script. A quote that is never closed is a symbol, which no statement accepts.
pub(super) fn tokenize(source: &str) -> Vec<Token<'_>> {
    let mut tokens: Vec<Token<'_>> = Vec::new();
    let (mut start, mut starts_line) = (0, true);
    while let Some(first) = source[start..].chars().next() {
        let rest = &source[start..];
        let blank_bytes = if rest.starts_with("//") {
            rest.find('\n').unwrap_or(rest.len())
        } else if let Some(comment) = rest.strip_prefix("/*") {
            comment.find("*/").map_or(rest.len(), |end| end + 4)
        } else {
            rest.len() - rest.trim_start().len()
        };
        if blank_bytes > 0 {
            starts_line |= rest[..blank_bytes].contains('\n');
            start += blank_bytes;
            continue;
        }
        let follows_value = tokens.last().is_some_and(|token| token.kind.ends_value());
        let (kind, bytes) = token(rest, first, follows_value);
        tokens.push(Token { kind, span: start..start + bytes, starts_line });
        (start, starts_line) = (start + bytes, false);
    }
    tokens
}

impl TokenKind<'_> {
    /// Whether an expression can end with it.
    pub(super) fn ends_value(&self) -> bool {
        match self {
            Self::Symbol(symbol) => [")", "]", "}", "++", "--"].contains(symbol),
            Self::Name(name) => !["else", "return", "typeof", "in", "new", "do"].contains(name),
            _ => true,
        }
    }
}

fn token(text: &str, first: char, follows_value: bool) -> (TokenKind<'_>, usize) {
    let is_name = |character: char| character.is_alphanumeric() || matches!(character, '_' | '$');
    let run = |text: &str, test: &dyn Fn(char) -> bool| text.find(|character| !test(character)).unwrap_or(text.len());
    if first.is_ascii_digit() {
        let end = run(text, &|character| is_name(character) || character == '.');
        return (TokenKind::Number(&text[..end]), end);
    }
    if is_name(first) {
        let end = run(text, &is_name);
        return (TokenKind::Name(&text[..end]), end);
    }
    let is_quote = matches!(first, '"' | '\'' | '`') || first == '/' && !follows_value;
    if let Some(end) = is_quote.then(|| closing_quote(text, first)).flatten() {
        let inner = &text[1..end];
        let flag_bytes = if first == '/' { run(&text[end + 1..], &is_name) } else { 0 };
        let kind = match first {
            '`' => TokenKind::Template(inner),
            '/' => TokenKind::Regex(inner, &text[end + 1..][..flag_bytes]),
            _ => TokenKind::Text(unescape(inner)),
        };
        return (kind, end + 1 + flag_bytes);
    }
    let operator = OPERATORS.iter().find(|operator| text.starts_with(**operator));
    let end = operator.map_or(first.len_utf8(), |operator| operator.len());
    (TokenKind::Symbol(&text[..end]), end)
}

fn closing_quote(text: &str, quote: char) -> Option<usize> {
    let mut characters = text.char_indices().skip(1);
    let mut is_in_class = false;
    while let Some((at, character)) = characters.next() {
        match character {
            '\\' => drop(characters.next()),
            '\n' if quote != '`' => return None,
            '[' | ']' if quote == '/' => is_in_class = character == '[',
            _ if character == quote && !is_in_class => return Some(at),
            _ => {}
        }
    }
    None
}

/// The value of a string as it is written between its quotes.
pub(super) fn unescape(written: &str) -> String {
    let mut units: Vec<u16> = Vec::with_capacity(written.len());
    let mut rest = written;
    while let Some((before, after)) = rest.split_once('\\') {
        units.extend(before.encode_utf16());
        let Some(escaped) = after.chars().next() else { return String::from_utf16_lossy(&units) };
        rest = &after[escaped.len_utf8()..];
        let digits = if escaped == 'u' { 4 } else { 2 };
        let code = rest.get(..digits).and_then(|hex| u16::from_str_radix(hex, 16).ok());
        match (escaped, code) {
            ('u' | 'x', Some(code)) => {
                units.push(code);
                rest = &rest[digits..];
            }
            ('n', _) => units.push(0x0A),
            ('r', _) => units.push(0x0D),
            ('t', _) => units.push(0x09),
            ('\n', _) => {}
            _ => units.extend_from_slice(escaped.encode_utf16(&mut [0; 2])),
        }
    }
    units.extend(rest.encode_utf16());
    String::from_utf16_lossy(&units)
}
