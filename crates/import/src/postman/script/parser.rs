//! Parses the part of JavaScript that scripts of collections are mostly made of.
//!
//! Any other statement becomes [`StatementKind::Unknown`], and parsing goes on behind it.

use std::ops::Range;

use serde_json::Value;

use super::lexer::{Token, TokenKind, tokenize, unescape};

/// The height of a syntax tree, which bounds the recursion over it.
const DEPTH_MAX: usize = 64;

/// Binary operators, from the lowest precedence to the highest.
const PRECEDENCE: &[&[&str]] = &[
    &["||", "??"],
    &["&&"],
    &["===", "!==", "==", "!="],
    &["<", "<=", ">", ">=", "in"],
    &["+", "-"],
    &["*", "/", "%"],
];

const KEYWORDS: &[&str] =
    &["await", "break", "catch", "class", "continue", "delete", "do", "else", "for", "switch", "throw", "while"];

#[derive(Clone, Debug)]
pub(super) struct Statement {
    /// Its bytes in the source.
    pub(super) span: Range<usize>,
    pub(super) kind: StatementKind,
}

#[derive(Clone, Debug)]
pub(super) enum StatementKind {
    /// Names and their values.
    Declare(Vec<(String, Expression)>),
    Expression(Expression),
    If(Expression, Vec<Statement>, Vec<Statement>),
    /// The body, and what handles its errors.
    Try(Vec<Statement>, Vec<Statement>),
    Return,
    Unknown,
}

#[derive(Clone, Debug)]
pub(super) enum Expression {
    /// `undefined` is null.
    Constant(Value),
    Regex(String, String),
    Name(String),
    /// The parts of a template literal.
    Template(Vec<Expression>),
    Array(Vec<Expression>),
    Object(Vec<(String, Expression)>),
    /// `a.b`, `a?.b` or `a[b]`.
    Member(Box<Expression>, Box<Expression>),
    Call(Box<Expression>, Vec<Expression>),
    /// `new Name`; the call that follows has its arguments.
    New(String),
    Unary(&'static str, Box<Expression>),
    Binary(&'static str, Box<Expression>, Box<Expression>),
    Conditional(Box<[Expression; 3]>),
    Assign(Box<Expression>, Box<Expression>),
    /// Its body. Parameters are unknown names in it.
    Function(Vec<Statement>),
}

impl Expression {
    pub(super) fn as_str(&self) -> Option<&str> {
        match self {
            Self::Constant(value) => value.as_str(),
            _ => None,
        }
    }

    /// The text of a name with its members, such as `pm.response.code`.
    pub(super) fn dotted_name(&self) -> Option<String> {
        match self {
            Self::Name(name) => Some(name.clone()),
            Self::Member(object, key) => Some(format!("{}.{}", object.dotted_name()?, key.as_str()?)),
            _ => None,
        }
    }

    fn member(self, key: &str) -> Self {
        Self::Member(Box::new(self), Box::new(Self::Constant(key.into())))
    }
}

/// The statements of a script.
pub(super) fn parse(source: &str) -> Vec<Statement> {
    let mut parser = Parser { tokens: tokenize(source), next: 0, depth: 0 };
    let mut statements = Vec::new();
    while parser.peek().is_some() {
        statements.extend(parser.statement());
    }
    statements
}

struct Parser<'s> {
    tokens: Vec<Token<'s>>,
    next: usize,
    depth: usize,
}

impl<'s> Parser<'s> {
    fn peek(&self) -> Option<&Token<'s>> {
        self.tokens.get(self.next)
    }

    /// The keyword or symbol at an index.
    fn word_at(&self, index: usize) -> &'s str {
        match self.tokens.get(index).map(|token| &token.kind) {
            Some(TokenKind::Name(word) | TokenKind::Symbol(word)) => word,
            _ => "",
        }
    }

    fn accept(&mut self, word: &str) -> bool {
        let is_next = self.word_at(self.next) == word;
        self.next += usize::from(is_next);
        is_next
    }

    fn expect(&mut self, word: &str) -> Option<()> {
        self.accept(word).then_some(())
    }

    fn name(&mut self) -> Option<String> {
        let TokenKind::Name(name) = self.peek()?.kind else { return None };
        self.next += 1;
        Some(name.to_owned())
    }

    /// Counts a level of the tree. [`Self::statement`] and [`Self::expression`] restore the depth.
    fn descend(&mut self) -> Option<()> {
        self.depth += 1;
        (self.depth <= DEPTH_MAX).then_some(())
    }

    /// The next statement; `None` for an empty one.
    fn statement(&mut self) -> Option<Statement> {
        let (first, depth) = (self.next, self.depth);
        if self.peek().is_none() || self.accept(";") {
            return None;
        }
        let kind = self.known_statement().unwrap_or_else(|| {
            self.next = first;
            self.skip_statement();
            StatementKind::Unknown
        });
        self.depth = depth;
        Some(Statement { span: self.tokens[first].span.start..self.tokens[self.next - 1].span.end, kind })
    }

    fn known_statement(&mut self) -> Option<StatementKind> {
        self.descend()?;
        if self.accept("if") {
            self.expect("(")?;
            let condition = self.expression()?;
            self.expect(")")?;
            let then = self.body()?;
            let otherwise = if self.accept("else") { self.body()? } else { Vec::new() };
            return Some(StatementKind::If(condition, then, otherwise));
        }
        if self.accept("try") {
            let body = self.body()?;
            self.expect("catch")?;
            if self.accept("(") {
                self.list(")", Self::name)?;
            }
            let handler = self.body()?;
            return (!self.accept("finally")).then_some(StatementKind::Try(body, handler));
        }
        let kind = if self.accept("return") {
            StatementKind::Return
        } else if ["var", "let", "const"].iter().any(|word| self.accept(word)) {
            StatementKind::Declare(self.declarations()?)
        } else {
            StatementKind::Expression(self.expression()?)
        };
        let ends =
            self.accept(";") || self.word_at(self.next) == "}" || self.peek().is_none_or(|next| next.starts_line);
        ends.then_some(kind)
    }

    fn skip_statement(&mut self) {
        let first = self.next;
        // The body of these may begin on the line after their brackets.
        let mut awaits_body = ["if", "for", "while", "function", "switch"].contains(&self.word_at(first));
        let mut depth = 0_usize;
        while let Some(token) = self.peek() {
            let word = self.word_at(self.next);
            if depth == 0 && self.next > first {
                let previous = &self.tokens[self.next - 1].kind;
                let is_body = *previous == TokenKind::Symbol(")") && std::mem::take(&mut awaits_body);
                let continues = is_body || matches!(token.kind, TokenKind::Symbol(_)) || !previous.ends_value();
                let ends = *previous == TokenKind::Symbol(";") || token.starts_line && !continues;
                if word == "}" || ends && !["else", "catch", "finally"].contains(&word) {
                    return;
                }
            }
            match word {
                "(" | "[" | "{" => depth += 1,
                ")" | "]" | "}" => depth = depth.saturating_sub(1),
                _ => {}
            }
            self.next += 1;
        }
    }

    /// A block, or a single statement.
    fn body(&mut self) -> Option<Vec<Statement>> {
        if !self.accept("{") {
            return Some(self.statement().into_iter().collect());
        }
        let mut statements = Vec::new();
        while !self.accept("}") {
            self.peek()?;
            statements.extend(self.statement());
        }
        Some(statements)
    }

    fn declarations(&mut self) -> Option<Vec<(String, Expression)>> {
        let mut declared = Vec::new();
        loop {
            if self.accept("{") {
                let fields = self.list("}", |parser| {
                    let key = parser.name()?;
                    Some((if parser.accept(":") { parser.name()? } else { key.clone() }, key))
                })?;
                self.expect("=")?;
                let value = self.expression()?;
                declared.extend(fields.into_iter().map(|(name, key)| (name, value.clone().member(&key))));
            } else {
                let name = self.name()?;
                declared.push((
                    name,
                    if self.accept("=") { self.expression()? } else { Expression::Constant(Value::Null) },
                ));
            }
            if !self.accept(",") {
                return Some(declared);
            }
        }
    }

    /// Items with commas between them, up to a closing bracket.
    fn list<T>(&mut self, close: &str, item: impl Fn(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        let mut items = Vec::new();
        while !self.accept(close) {
            items.push(item(self)?);
            if !self.accept(",") {
                self.expect(close)?;
                break;
            }
        }
        Some(items)
    }

    fn expression(&mut self) -> Option<Expression> {
        let depth = self.depth;
        self.descend()?;
        let mut expression = self.binary(0)?;
        if self.accept("=") {
            expression = Expression::Assign(Box::new(expression), Box::new(self.expression()?));
        } else if self.accept("?") {
            let then = self.expression()?;
            self.expect(":")?;
            expression = Expression::Conditional(Box::new([expression, then, self.expression()?]));
        }
        self.depth = depth;
        Some(expression)
    }

    fn binary(&mut self, level: usize) -> Option<Expression> {
        let Some(operators) = PRECEDENCE.get(level) else { return self.unary() };
        let mut left = self.binary(level + 1)?;
        while let Some(operator) = operators.iter().find(|operator| self.accept(operator)) {
            self.descend()?;
            left = Expression::Binary(operator, Box::new(left), Box::new(self.binary(level + 1)?));
        }
        Some(left)
    }

    fn unary(&mut self) -> Option<Expression> {
        if let Some(operator) = ["!", "-", "typeof"].into_iter().find(|operator| self.accept(operator)) {
            self.descend()?;
            return Some(Expression::Unary(operator, Box::new(self.unary()?)));
        }
        let mut value = self.primary()?;
        loop {
            let is_optional = self.accept("?.");
            value = if self.accept("(") {
                Expression::Call(Box::new(value), self.list(")", Self::expression)?)
            } else if self.accept("[") {
                let key = self.expression()?;
                self.expect("]")?;
                Expression::Member(Box::new(value), Box::new(key))
            } else if is_optional || self.accept(".") {
                value.member(&self.name()?)
            } else {
                return Some(value);
            };
            self.descend()?;
        }
    }

    fn primary(&mut self) -> Option<Expression> {
        if let Some(parameter_tokens) = self.arrow_parameters() {
            self.next += parameter_tokens + 1;
            return self.arrow_body().map(Expression::Function);
        }
        let kind = self.peek()?.kind.clone();
        self.next += 1;
        Some(match kind {
            TokenKind::Number(text) => Expression::Constant(Value::Number(text.parse().ok()?)),
            TokenKind::Text(text) => Expression::Constant(text.into()),
            TokenKind::Template(text) => self.template(text)?,
            TokenKind::Regex(pattern, flags) => Expression::Regex(pattern.to_owned(), flags.to_owned()),
            TokenKind::Name(word @ ("true" | "false")) => Expression::Constant((word == "true").into()),
            TokenKind::Name("null" | "undefined") => Expression::Constant(Value::Null),
            TokenKind::Name("new") => Expression::New(self.name()?),
            TokenKind::Name("function") => {
                self.expect("(")?;
                self.list(")", Self::name)?;
                Expression::Function(self.body()?)
            }
            TokenKind::Name(name) if !KEYWORDS.contains(&name) => Expression::Name(name.to_owned()),
            TokenKind::Symbol("(") => self.expression().filter(|_| self.accept(")"))?,
            TokenKind::Symbol("[") => Expression::Array(self.list("]", Self::expression)?),
            TokenKind::Symbol("{") => Expression::Object(self.list("}", Self::property)?),
            TokenKind::Name(_) | TokenKind::Symbol(_) => return None,
        })
    }

    /// The number of tokens before the `=>` of an arrow function that begins here.
    fn arrow_parameters(&self) -> Option<usize> {
        let is_parameter = |token: &&Token<'_>| matches!(token.kind, TokenKind::Name(_) | TokenKind::Symbol(","));
        let count = match self.word_at(self.next) {
            "(" => 2 + self.tokens[self.next + 1..].iter().take_while(is_parameter).count(),
            _ => 1,
        };
        (self.word_at(self.next + count) == "=>").then_some(count)
    }

    fn arrow_body(&mut self) -> Option<Vec<Statement>> {
        if self.word_at(self.next) == "{" {
            return self.body();
        }
        let start = self.peek()?.span.start;
        let kind = StatementKind::Expression(self.expression()?);
        Some(vec![Statement { span: start..self.tokens[self.next - 1].span.end, kind }])
    }

    fn property(&mut self) -> Option<(String, Expression)> {
        let key = match &self.peek()?.kind {
            TokenKind::Name(name) => (*name).to_owned(),
            TokenKind::Text(text) => text.clone(),
            _ => return None,
        };
        self.next += 1;
        let value = if self.accept(":") { self.expression()? } else { Expression::Name(key.clone()) };
        Some((key, value))
    }

    fn template(&self, text: &str) -> Option<Expression> {
        let mut parts = Vec::new();
        let mut rest = text;
        while let Some((before, after)) = rest.split_once("${") {
            let code;
            (code, rest) = after.split_once('}').filter(|_| !before.ends_with('\\'))?;
            let mut parser = Parser { tokens: tokenize(code), next: 0, depth: self.depth };
            parts.push(Expression::Constant(unescape(before).into()));
            parts.push(parser.expression().filter(|_| parser.peek().is_none())?);
        }
        parts.push(Expression::Constant(unescape(rest).into()));
        Some(Expression::Template(parts))
    }
}
