//! Errors of data files, each with its place.

use std::fmt;
use std::sync::Arc;

use akrida_model::limits::DATA_BYTES_MAX;
use akrida_text::text_file::EncodingError;

use crate::limits::{DATA_COLUMNS_MAX, DATA_ROWS_MAX};

/// Why a file is no table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DataError {
    /// The file as the scenario names it.
    pub file: Arc<str>,
    /// Where in the file, unless the whole of it is meant.
    pub at: Option<DataPosition>,
    /// What is wrong.
    pub problem: DataProblem,
}

/// A place in a data file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DataPosition {
    /// The line, from 1.
    pub line: u64,
    /// The column, from 1.
    pub column: u64,
}

/// What is wrong with a data file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DataProblem {
    /// The file or its cells exceed `limits::DATA_BYTES_MAX`.
    #[error("there are {0} bytes, at most {DATA_BYTES_MAX} are allowed")]
    TooLarge(usize),
    /// There are more than `limits::DATA_ROWS_MAX` rows.
    #[error("there are more than {DATA_ROWS_MAX} rows")]
    TooManyRows,
    /// There are more than `limits::DATA_COLUMNS_MAX` columns.
    #[error("there are {0} columns, at most {DATA_COLUMNS_MAX} are allowed")]
    TooManyColumns(usize),
    /// The bytes are not text in the encoding that the file or the scenario names.
    #[error("{0}")]
    InvalidText(EncodingError),
    /// The bytes are neither Unicode nor evidently Windows-1252.
    #[error(
        "not valid UTF-8, and the encoding is ambiguous; save the file as UTF-8, or set `encoding`, such as windows-1252, \
         windows-1250, windows-1251, macintosh, shift_jis, gbk or euc-kr"
    )]
    UnknownEncoding,
    /// The file is a spreadsheet in its own format.
    #[error("this is a workbook or an archive, not text; save the sheet as CSV")]
    Workbook,
    /// The file ends above the line that `header_line` names.
    #[error("there is no header on line {0} or below it")]
    NoHeader(u64),
    /// A JSON file is one object.
    #[error("expected a list of objects, found one object; if that is the only row, set `format: jsonl`")]
    SingleObject,
    /// A value in a column without a name.
    #[error(
        "column {column} has a value, but no name in line {header_line}; name it, or set `header_line` if that line is not \
         the header"
    )]
    UnnamedValue {
        /// The number of the column, from 1.
        column: usize,
        /// The line that was read as the header.
        header_line: u64,
    },
    /// There is nothing in the file.
    #[error("the file is empty")]
    Empty,
    /// There is a header or an empty list and nothing else.
    #[error("there are no rows")]
    NoRows,
    /// The header, or the first JSON row, has no values.
    #[error("the first row has no values")]
    NoColumns,
    /// A column without a name, by its number from 1.
    #[error("column {0} has no name")]
    UnnamedColumn(usize),
    /// Two columns of one name, the later by its number from 1.
    #[error("column {number} is named `{name}`, as one before it")]
    DuplicateColumn { number: usize, name: String },
    /// A row of the wrong length.
    #[error(
        "values in the row: {found}, columns in the header: {expected}{}",
        width_hint(*.found, *.expected, *.ends_on_line, *.header_line)
    )]
    Width {
        /// Values of the row.
        found: usize,
        /// Columns.
        expected: usize,
        /// The line on which the row ends, when it is not the one on which it begins.
        ends_on_line: Option<u64>,
        /// The line that was read as the header.
        header_line: u64,
    },
    /// A quoted value that the file ends in.
    #[error("a quote is opened in this row and never closed")]
    OpenQuote,
    /// A JSON row without a value that the first row has.
    #[error("the row lacks `{0}`, which the first row has")]
    MissingKey(String),
    /// A JSON row with a value that the first row does not have.
    #[error("the row has `{0}`, which the first row lacks")]
    UnknownKey(String),
    /// A JSON row that gives a value twice.
    #[error("the row has `{0}` twice")]
    DuplicateKey(String),
    /// The error message of the format's parser.
    #[error("{0}")]
    Syntax(String),
}

fn width_hint(found: usize, expected: usize, ends_on_line: Option<u64>, header_line: u64) -> String {
    match ends_on_line {
        Some(line) => format!("; it ends on line {line}, is a quote left open?"),
        None if found > expected => format!(
            "; quote values that hold the delimiter, or set `delimiter`, or `header_line` if line {header_line} is not the \
             header"
        ),
        None => String::new(),
    }
}

impl fmt::Display for DataError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.file)?;
        if let Some(DataPosition { line, column }) = self.at {
            write!(f, ":{line}:{column}")?;
        }
        write!(f, ": {}", self.problem)
    }
}

impl std::error::Error for DataError {}

impl DataError {
    pub(super) fn new(file: &str, at: Option<DataPosition>, problem: DataProblem) -> Self {
        Self { file: file.into(), at, problem }
    }
}
