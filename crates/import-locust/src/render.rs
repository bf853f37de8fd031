//! Writes values as expressions, templates and JSON of a scenario.

use serde_json::Value as Json;

use crate::translator::Translator;
use crate::value::{Computed, Kind, Part, Piece, Value};
use akrida_draft::text::literal;

/// A random number from 0 up to, but not including, 1.
pub(crate) const RANDOM: &str = "(random_int(0, 999999999) / 1000000000)";

/// A constant list or dictionary with more code than this goes under `variables`.
const INLINE_BYTES_MAX: usize = 100;

impl Translator<'_> {
    /// The expression that gives a value.
    pub(crate) fn code(&mut self, value: &Value) -> Option<String> {
        let code = match value {
            Value::None => "none".to_owned(),
            Value::Bool(truth) => truth.to_string(),
            Value::Int(_) | Value::Float(_) => {
                let number = self.json(value)?.to_string();
                if number.starts_with('-') { format!("({number})") } else { number }
            }
            Value::Text(pieces) => self.text_code(pieces)?,
            Value::List(..) | Value::Dict(..) => self.container_code(value)?,
            Value::Computed(computed) => computed.code.clone(),
            Value::Uniform(low, high) => format!("({low:?} + {:?} * {RANDOM})", high - low),
            Value::Compare("==", left, right) if **right == Value::None => format!("({} is none)", self.code(left)?),
            Value::Compare(operator, left, right) => format!("({} {operator} {})", self.code(left)?, self.code(right)?),
            Value::Not(value) => format!("(not {})", self.code(value)?),
            Value::And(left, right) => format!("({} and {})", self.code(left)?, self.code(right)?),
            Value::Or(left, right) => format!("({} or {})", self.code(left)?, self.code(right)?),
            Value::Response(exchange, part) => self.response_code(*exchange, part)?,
            _ => return None,
        };
        Some(code)
    }

    pub(crate) fn codes(&mut self, values: &[Value]) -> Option<Vec<String>> {
        values.iter().map(|value| self.code(value)).collect()
    }

    fn text_code(&mut self, pieces: &[Piece]) -> Option<String> {
        let code = |piece: &Piece| match piece {
            Piece::Literal(text) => Some(quote(text)),
            Piece::Computed(computed) => Some(computed.code.clone()),
            Piece::Host => self.host().map(|host| quote(&host)),
        };
        let codes = pieces.iter().map(code).collect::<Option<Vec<_>>>()?;
        Some(match (pieces, &codes[..]) {
            ([], _) => quote(""),
            ([Piece::Computed(Computed { kind, .. })], [code]) if *kind != Kind::Text => format!("({code} | string)"),
            (_, [code]) => code.clone(),
            _ => format!("({})", codes.join(" ~ ")),
        })
    }

    fn container_code(&mut self, value: &Value) -> Option<String> {
        let shown = if value.is_constant() { Some(self.json(value)?) } else { None };
        if let Some(constant) = shown.filter(|constant| constant.to_string().len() > INLINE_BYTES_MAX) {
            let named = self.bindings.iter().find(|(_, bound)| ***bound == *value);
            let hint = named.map_or("values".to_owned(), |(key, _)| key.name.clone());
            return Some(self.add_constant(&hint, constant));
        }
        match value {
            Value::List(_, items) => Some(format!("[{}]", self.codes(items)?.join(", "))),
            Value::Dict(_, entries) => {
                let entry = |(key, value): &(String, Value)| Some(format!("{}: {}", quote(key), self.code(value)?));
                // The blanks keep nested braces from ending the expression.
                Some(format!("{{ {} }}", entries.iter().map(entry).collect::<Option<Vec<_>>>()?.join(", ")))
            }
            _ => None,
        }
    }

    /// What `str()` makes of a value. Python writes lists and dictionaries in a way of its own.
    pub(crate) fn pieces(&mut self, value: &Value) -> Option<Vec<Piece>> {
        let text = match value {
            Value::Text(pieces) => return Some(pieces.clone()),
            Value::None => "None".to_owned(),
            Value::Bool(truth) => if *truth { "True" } else { "False" }.to_owned(),
            Value::Int(number) => number.to_string(),
            Value::Float(number) => Some(format!("{number:?}")).filter(|text| !text.contains('e'))?,
            Value::Response(_, Part::Json(path, _)) if path.is_empty() => return None,
            _ if matches!(value.kind(), Kind::List | Kind::Dict(_)) => return None,
            _ => {
                let computed = Computed { code: self.code(value)?, kind: value.kind(), is_stable: value.is_stable() };
                return Some(vec![Piece::Computed(computed)]);
            }
        };
        Some(vec![Piece::Literal(text)])
    }

    /// The template that gives the text of a value.
    pub(crate) fn template(&mut self, value: &Value) -> Option<String> {
        let write = |this: &Self, piece: Piece| match piece {
            Piece::Literal(text) => Some(literal(&text)),
            Piece::Computed(computed) => Some(format!("{{{{ {} }}}}", without_parentheses(&computed.code))),
            Piece::Host => this.host().map(|host| literal(&host)),
        };
        self.pieces(value)?.into_iter().map(|piece| write(self, piece)).collect()
    }

    /// A value as `json`, `set` and `variables` take it, where a single expression keeps its type.
    pub(crate) fn json(&mut self, value: &Value) -> Option<Json> {
        Some(match value {
            Value::None => Json::Null,
            Value::Bool(truth) => (*truth).into(),
            Value::Int(number) => (*number).into(),
            Value::Float(number) => serde_json::Number::from_f64(*number)?.into(),
            Value::Text(pieces) if !matches!(pieces[..], [Piece::Computed(_)]) => self.template(value)?.into(),
            Value::List(_, items) => items.iter().map(|item| self.json(item)).collect::<Option<_>>()?,
            Value::Dict(_, entries) => {
                let entry = |(key, value): &(String, Value)| Some((key.clone(), self.json(value)?));
                Json::Object(entries.iter().map(entry).collect::<Option<_>>()?)
            }
            _ => format!("{{{{ {} }}}}", without_parentheses(&self.code(value)?)).into(),
        })
    }

    /// What `json.dumps` makes of a value.
    pub(crate) fn dump(&mut self, value: &Value, pieces: &mut Vec<Piece>) -> Option<()> {
        let mut write = |text: &str| pieces.push(Piece::Literal(text.to_owned()));
        match value {
            Value::List(..) | Value::Dict(..) => {
                let (open, close, keys) = match value {
                    Value::Dict(_, entries) => {
                        ("{", "}", entries.iter().map(|(key, _)| dump_text(key) + ": ").collect())
                    }
                    _ => ("[", "]", Vec::new()),
                };
                write(open);
                for (at, item) in value.children().into_iter().enumerate() {
                    let separator = if at == 0 { "" } else { ", " };
                    pieces.push(Piece::Literal(format!("{separator}{}", keys.get(at).map_or("", String::as_str))));
                    self.dump(item, pieces)?;
                }
                pieces.push(Piece::Literal(close.to_owned()));
            }
            _ if value.is_constant() => {
                write(&value.as_str().map_or_else(|| self.json(value).unwrap_or_default().to_string(), dump_text));
            }
            _ => {
                let code = format!("({} | tojson)", self.code(value)?);
                pieces.push(Piece::Computed(Computed { code, kind: Kind::Text, is_stable: value.is_stable() }));
            }
        }
        Some(())
    }
}

/// A string of JSON in ASCII.
fn dump_text(text: &str) -> String {
    let units = Json::from(text).to_string().encode_utf16().collect::<Vec<_>>();
    let escape = |unit: u16| {
        u8::try_from(unit).ok().filter(u8::is_ascii).map_or(format!("\\u{unit:04x}"), |byte| char::from(byte).into())
    };
    units.into_iter().map(escape).collect()
}

/// A string of the template language, without signs that could be taken for the end of an expression or for `${NAME}`.
pub(crate) fn quote(text: &str) -> String {
    Json::from(text).to_string().replace('{', "\\u007b").replace('}', "\\u007d")
}

/// An operand as a whole expression.
pub(crate) fn without_parentheses(code: &str) -> &str {
    let Some(inner) = code.strip_prefix('(').and_then(|code| code.strip_suffix(')')) else { return code };
    let (mut depth, mut is_quoted, mut is_escaped) = (0_usize, false, false);
    for sign in inner.chars() {
        match sign {
            '"' if !is_escaped => is_quoted = !is_quoted,
            '(' if !is_quoted => depth += 1,
            ')' if !is_quoted && depth == 0 => return code,
            ')' if !is_quoted => depth -= 1,
            _ => {}
        }
        is_escaped = sign == '\\' && !is_escaped;
    }
    inner
}
