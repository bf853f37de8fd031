//! Tables from JSON: objects with the same keys, in a list or one after the other (JSON Lines).
//!
//! Cells are kept as they are written, so that no number is rounded on the way.

use akrida_text::text_file::{count_line_ends, normalize_line_ends};
use serde::de::DeserializeOwned;
use serde_json::{Deserializer, Value};

use super::error::{DataError, DataPosition, DataProblem};
use super::table::{CellKind, Table, TableBuilder};

/// Reads a list of objects, or several objects without a list around them. Values keep their types. The keys of the
/// first object are the columns, and every further object has the same keys in any order.
///
/// # Errors
/// What is wrong with the file, and where.
pub fn parse(file: &str, text: &str) -> Result<Table, DataError> {
    let table = parse_lines(file, text)?;
    // More likely an object around the list than a single row.
    if table.rows() == 1 && text.trim_start().starts_with('{') {
        return Err(DataError::new(file, None, DataProblem::SingleObject));
    }
    Ok(table)
}

/// The same, where a single object is a row too.
///
/// # Errors
/// What is wrong with the file, and where.
pub fn parse_lines(file: &str, text: &str) -> Result<Table, DataError> {
    if text.trim().is_empty() {
        return Err(DataError::new(file, None, DataProblem::Empty));
    }
    let text = normalize_line_ends(text);
    let mut reader = Reader { text: &text, at: 0, table: None };
    reader.read_rows().map_err(|problem| DataError::new(file, Some(reader.position()), problem))?;
    reader.table.ok_or_else(|| DataError::new(file, None, DataProblem::NoRows))?.finish(file)
}

/// Reads the punctuation around rows and cells, and leaves keys and values to `serde_json`.
struct Reader<'t> {
    text: &'t str,
    /// The offset of the next token; after an error, that of its cause.
    at: usize,
    /// There once the first row was read.
    table: Option<TableBuilder>,
}

impl<'t> Reader<'t> {
    fn read_rows(&mut self) -> Result<(), DataProblem> {
        if self.take('[') {
            self.read_items(']', Self::read_row)?;
            return if self.rest().is_empty() { Ok(()) } else { Err(self.expected("the end of the file")) };
        }
        while !self.rest().is_empty() {
            self.read_row()?;
        }
        Ok(())
    }

    /// Reads what commas separate, and the closing bracket.
    fn read_items(
        &mut self,
        close: char,
        mut read_item: impl FnMut(&mut Self) -> Result<(), DataProblem>,
    ) -> Result<(), DataProblem> {
        if self.take(close) {
            return Ok(());
        }
        loop {
            read_item(self)?;
            if self.take(close) {
                return Ok(());
            }
            if !self.take(',') {
                return Err(self.expected(&format!("`,` or `{close}`")));
            }
            if self.rest().starts_with(close) {
                return Err(DataProblem::Syntax("trailing comma".to_owned()));
            }
        }
    }

    fn read_row(&mut self) -> Result<(), DataProblem> {
        if !self.take('{') {
            return Err(self.expected("an object"));
        }
        let (start, mut row) = (self.at - 1, Vec::new());
        self.read_items('}', |reader| {
            if !reader.rest().starts_with('"') {
                return Err(reader.expected("a key in double quotes"));
            }
            let (key, _) = reader.read_value::<String>()?;
            if !reader.take(':') {
                return Err(reader.expected("`:`"));
            }
            row.push((key, reader.read_value::<Value>()?.1));
            Ok(())
        })?;
        self.add_row(row).inspect_err(|_| self.at = start)
    }

    /// Reads a value, and gives it with its text.
    fn read_value<T: DeserializeOwned>(&mut self) -> Result<(T, &'t str), DataProblem> {
        let rest = self.rest();
        let mut values = Deserializer::from_str(rest).into_iter();
        let value = values.next().ok_or_else(|| self.expected("a value"))?.map_err(|error| {
            let lines_above: usize =
                rest.split_inclusive('\n').take(error.line().saturating_sub(1)).map(str::len).sum();
            self.at += lines_above + error.column().saturating_sub(1);
            DataProblem::Syntax(error.to_string().split(" at line ").next().unwrap_or_default().to_owned())
        })?;
        self.at += values.byte_offset();
        Ok((value, &rest[..values.byte_offset()]))
    }

    fn add_row(&mut self, row: Vec<(String, &str)>) -> Result<(), DataProblem> {
        let table = match &mut self.table {
            Some(table) => table,
            None => self.table.insert(TableBuilder::new(row.iter().map(|(key, _)| key.as_str()), CellKind::Json)?),
        };
        let mut cells = vec![None; table.columns().len()];
        for (key, cell) in row {
            let Some(column) = table.column(&key) else { return Err(DataProblem::UnknownKey(key)) };
            if cells[column].replace(cell).is_some() {
                return Err(DataProblem::DuplicateKey(key));
            }
        }
        if let Some(missing) = cells.iter().position(Option::is_none) {
            return Err(DataProblem::MissingKey(table.columns()[missing].to_string()));
        }
        table.row(cells.into_iter().flatten())
    }

    /// Skips white space, and gives the text from the next token on.
    fn rest(&mut self) -> &'t str {
        let rest = self.text[self.at..].trim_start_matches([' ', '\t', '\r', '\n']);
        self.at = self.text.len() - rest.len();
        rest
    }

    fn take(&mut self, sign: char) -> bool {
        let is_next = self.rest().starts_with(sign);
        self.at += usize::from(is_next);
        is_next
    }

    fn expected(&mut self, what: &str) -> DataProblem {
        let found = match self.rest().chars().next() {
            None => "the end of the file".to_owned(),
            Some('/' | '#') => "a comment, which JSON does not allow".to_owned(),
            Some('`') => "a Markdown code fence".to_owned(),
            Some(sign) => format!("`{}`", sign.escape_debug()),
        };
        DataProblem::Syntax(format!("expected {what}, found {found}"))
    }

    fn position(&self) -> DataPosition {
        let before = String::from_utf8_lossy(&self.text.as_bytes()[..self.at.min(self.text.len())]);
        let column = before.rsplit('\n').next().unwrap_or_default().chars().count() + 1;
        DataPosition { line: count_line_ends(&before) as u64 + 1, column: column as u64 }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    fn rows(table: &Table) -> Vec<Vec<Value>> {
        let value = |row, column| serde_json::to_value(table.value(row, column).expect("a cell")).expect("JSON");
        let width = table.columns().len();
        (0..table.rows()).map(|row| (0..width).map(|column| value(row, column)).collect()).collect()
    }

    #[test]
    fn values_keep_their_types_and_keys_their_places() {
        let text = r#"[{"id": 7, "name": "ä\n", "tags": [1, {"x": null}]}, {"tags": null, "id": -1.5, "name": true}]"#;
        let table = parse("f", text).expect("a table");
        assert_eq!(table.columns().iter().map(|name| &**name).collect::<Vec<_>>(), ["id", "name", "tags"]);
        assert_eq!(
            rows(&table),
            [vec![json!(7), json!("ä\n"), json!([1, {"x": null}])], vec![json!(-1.5), json!(true), json!(null)]]
        );
    }

    #[test]
    fn what_is_wrong_is_said_with_its_place() {
        for (text, message) in [
            ("", "f: the file is empty"),
            ("[]", "f: there are no rows"),
            ("[{}]", "f:1:2: the first row has no values"),
            (
                "{\"a\": [1]}",
                "f: expected a list of objects, found one object; if that is the only row, set `format: jsonl`",
            ),
            ("[\n  {\"a\": 1},\n  7\n]", "f:3:3: expected an object, found `7`"),
            ("[\n  {\"a\": 1},\n  {}\n]", "f:3:3: the row lacks `a`, which the first row has"),
            ("{\"a\": 1}\r{\"a\": 2, \"b\": 3}", "f:2:1: the row has `b`, which the first row lacks"),
            ("[{\"a\": 1}, {\"a\": 2, \"a\": 3}]", "f:1:12: the row has `a` twice"),
            ("[{\"a\": 1, \"a\": 3}]", "f:1:2: column 2 is named `a`, as one before it"),
            ("[{\" \": 1}]", "f:1:2: column 1 has no name"),
            ("[{\"a\": 1},\n{\"a\": }]", "f:2:7: expected value"),
            ("[{\"a\": [1,\n 2 3]}]", "f:2:4: expected `,` or `]`"),
            ("[{\"a\": 1},]", "f:1:11: trailing comma"),
            ("// rows\n[]", "f:1:1: expected an object, found a comment, which JSON does not allow"),
            ("[{\"a\": 1}] x", "f:1:12: expected the end of the file, found `x`"),
            ("[{\"a\": 1}", "f:1:10: expected `,` or `]`, found the end of the file"),
        ] {
            let error = parse("f", text).err().map(|error| error.to_string()).unwrap_or_default();
            assert_eq!(error, message, "{text:?}");
        }
    }

    #[test]
    fn json_lines_are_rows() {
        let text = "{\"a\": 1, \"b\": \"007\"}\r\n  \n{\"b\": null, \"a\": 2}\r";
        for table in [parse("f", text), parse_lines("f", text)] {
            assert_eq!(rows(&table.expect("a table")), [[json!(1), json!("007")], [json!(2), json!(null)]]);
        }
        assert_eq!(rows(&parse_lines("f", "{\"a\": 1}").expect("a table")), [[json!(1)]]);
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn what_was_written_is_read(written in prop::collection::vec((any::<i64>(), ".{0,9}", any::<bool>()), 1..20)) {
            let objects: Vec<Value> =
                written.iter().map(|(a, b, c)| json!({"a": a, "b": b, "c": [c]})).collect();
            let table = parse("f", &Value::Array(objects).to_string()).expect("a table");
            let expected: Vec<Vec<Value>> = written.iter().map(|(a, b, c)| vec![json!(a), json!(b), json!([c])]).collect();
            prop_assert_eq!(rows(&table), expected);
        }
    }
}
