//! The three ways to format a text: f-strings, `str.format` and `%`.

use crate::call::Arguments;
use crate::render::quote;
use crate::translator::Translator;
use crate::tree::{Node, items, kind};
use crate::value::{Kind, Piece, Value};

/// The `conversion` of a field without one, and with `!s`.
const PLAIN_CONVERSIONS: [i64; 2] = [-1, 115];

impl<'t> Translator<'t> {
    pub(crate) fn formatted_string(&mut self, node: &'t Node) -> Option<Value> {
        let mut pieces = Vec::new();
        for part in items(&node["values"]) {
            if kind(part) != "FormattedValue" {
                let text = self.evaluate(part)?;
                pieces.extend(self.pieces(&text)?);
                continue;
            }
            part["conversion"].as_i64().filter(|conversion| PLAIN_CONVERSIONS.contains(conversion))?;
            let value = self.evaluate(&part["value"])?;
            let format =
                if part["format_spec"].is_null() { Value::text("") } else { self.evaluate(&part["format_spec"])? };
            pieces.extend(self.format_field(&value, format.as_str()?)?);
        }
        Some(Value::join(pieces))
    }

    /// Formats a value plainly, with leading zeros (`05d`) or with a number of decimals (`.2f`).
    fn format_field(&mut self, value: &Value, format: &str) -> Option<Vec<Piece>> {
        if matches!(format, "" | "s") || format == "d" && value.kind() == Kind::Int {
            return self.pieces(value);
        }
        let digits = |text: &str| text.parse::<u8>().ok().map(usize::from);
        let whole = format.strip_suffix('d').or((value.kind() == Kind::Int).then_some(format));
        let text = if let Some(width) = whole.and_then(|whole| digits(whole.strip_prefix('0')?)) {
            match value {
                Value::Int(number) => Value::text(format!("{number:0width$}")),
                _ => self.printf(&format!("%0{width}d"), value)?,
            }
        } else if format == "d" {
            Value::computed(format!("({} | int)", self.code(value)?), Kind::Int)
        } else {
            let decimals = digits(format.strip_prefix('.')?.strip_suffix('f')?)?;
            match value.as_f64() {
                Some(number) => Value::text(format!("{number:.decimals$}")),
                None => self.printf(&format!("%.{decimals}f"), value)?,
            }
        };
        self.pieces(&text)
    }

    fn printf(&mut self, format: &str, value: &Value) -> Option<Value> {
        Some(Value::computed(format!("({} | format({}))", quote(format), self.code(value)?), Kind::Text))
    }

    /// `text % values`
    pub(crate) fn percent_format(&mut self, text: &str, values: Value) -> Option<Value> {
        let mut values = match values {
            Value::List(_, values) => values.into_iter(),
            value => vec![value].into_iter(),
        };
        let (mut pieces, mut rest) = (Vec::new(), text);
        while let Some((before, field)) = rest.split_once('%') {
            pieces.push(Piece::Literal(before.to_owned()));
            let format;
            (format, rest) = field.split_at(field.find(['s', 'd', 'i', 'f', '%'])? + 1);
            match format {
                "%" => pieces.push(Piece::Literal("%".to_owned())),
                _ => pieces.extend(self.format_field(&values.next()?, &format.replace('i', "d"))?),
            }
        }
        pieces.push(Piece::Literal(rest.to_owned()));
        values.next().is_none().then(|| Value::join(pieces))
    }

    /// `text.format(…)`
    pub(crate) fn format_method(&mut self, text: &str, arguments: Arguments) -> Option<Value> {
        // A field that is named twice has the same value both times.
        let arguments = if text.matches('{').count() > text.matches("{}").count() {
            self.freeze_all(arguments)?
        } else {
            arguments
        };
        let (mut pieces, mut rest, mut automatic) = (Vec::new(), text, 0..);
        while let Some(at) = rest.find(['{', '}']) {
            let (brace, after) = rest[at..].split_at(1);
            if let Some(after) = after.strip_prefix(brace) {
                pieces.push(Piece::Literal(rest[..=at].to_owned()));
                rest = after;
                continue;
            }
            pieces.push(Piece::Literal(rest[..at].to_owned()));
            let field;
            (field, rest) = after.split_once('}').filter(|_| brace == "{")?;
            let (name, format) = field.split_once(':').unwrap_or((field, ""));
            let value = match if name.is_empty() { automatic.next() } else { name.parse().ok() } {
                Some(number) => arguments.positional.get::<usize>(number)?,
                None => arguments.keyword(name)?,
            };
            self.charge(value, pieces.len())?;
            pieces.extend(self.format_field(value, format)?);
        }
        pieces.push(Piece::Literal(rest.to_owned()));
        Some(Value::join(pieces))
    }
}
