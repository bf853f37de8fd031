//! Finds the delimiter and the header of a CSV file from its first rows.
//!
//! A file that is a table of several columns with commas, from its first row on, is never read in another way.

use super::CsvOptions;
use super::records::{Record, Records};

/// The delimiters that spreadsheets write, in the order in which they are tried.
const DELIMITERS: [u8; 3] = *b",\t;";

/// Rows that may stand above a header that is found without `header_line`.
const TITLE_ROWS_MAX: usize = 20;

/// Rows below a header that are compared with it.
const SAMPLE_ROWS: usize = 5;

/// The records of a text from its header on.
pub(super) fn records_from_header(text: &str, options: CsvOptions) -> Records<'_> {
    let (declared, rest) = declared_delimiter(text).map_or((None, text), |(delimiter, rest)| (Some(delimiter), rest));
    let after_declaration = 1 + u64::from(declared.is_some());
    let first_line = options.header_line.unwrap_or(1).max(after_declaration);
    let text = (after_declaration..first_line).try_fold(rest, |rest, _| Some(split_line(rest)?.1)).unwrap_or_default();
    let delimiters = options.delimiter.or(declared).map_or(DELIMITERS.to_vec(), |delimiter| vec![delimiter]);
    let samples: Vec<_> =
        delimiters.iter().map(|delimiter| sample(Records::new(text, first_line, *delimiter))).collect();

    let is_wide = |rows: &[Record<'_>]| rows.first().is_some_and(|header| header.cells.len() > 1);
    let at_top = || samples.iter().position(|rows| is_wide(rows) && is_table(rows)).map(|choice| (choice, 0));
    let below_title = || {
        let is_one_column = is_table(&samples[0]);
        let found = |(choice, rows): (usize, &Vec<_>)| Some((choice, count_title_rows(rows, is_one_column)?));
        samples.iter().enumerate().find_map(found).filter(|_| options.header_line.is_none())
    };
    // The file has one column, or is broken: then the error should be about the delimiter of its first row.
    let otherwise = || (samples.iter().position(|rows| is_wide(rows)).unwrap_or(0), 0);
    let (choice, title_rows) = at_top().or_else(below_title).unwrap_or_else(otherwise);

    let mut records = Records::new(text, first_line, delimiters[choice]);
    records.by_ref().take(title_rows).for_each(drop);
    records
}

/// The delimiter of a first line such as `sep=;`, and the text below that line.
fn declared_delimiter(text: &str) -> Option<(u8, &str)> {
    let (line, rest) = split_line(text)?;
    let (key, value) = line.trim_matches('"').split_once('=')?;
    let (&delimiter, padding) = value.as_bytes().split_first()?;
    let is_declaration = key.eq_ignore_ascii_case("sep") && padding.iter().all(|byte| *byte == delimiter);
    (is_declaration && delimiter.is_ascii() && !delimiter.is_ascii_alphanumeric()).then_some((delimiter, rest))
}

fn split_line(text: &str) -> Option<(&str, &str)> {
    let (line, rest) = text.split_at(text.find(['\r', '\n'])?);
    Some((line, rest.strip_prefix("\r\n").unwrap_or(&rest[1..])))
}

fn sample(records: Records<'_>) -> Vec<Record<'_>> {
    records.map_while(Result::ok).take(TITLE_ROWS_MAX + 1 + SAMPLE_ROWS).collect()
}

/// Whether the first row is a header for those below it.
fn is_table(rows: &[Record<'_>]) -> bool {
    let Some((header, rows)) = rows.split_first() else { return false };
    let named = super::Header::from_record(header);
    !rows.is_empty() && rows.iter().take(SAMPLE_ROWS).all(|row| named.check(row).is_ok())
}

/// Counts the rows above the header: titles, which have one value each, or anything that an empty row sets apart.
///
/// A file that is also valid as one column, whose values may well hold semicolons, needs a clearer sign: the empty row,
/// or a title that is padded with delimiters.
fn count_title_rows(rows: &[Record<'_>], is_one_column: bool) -> Option<usize> {
    let values = |row: &Record<'_>| row.cells.iter().filter(|cell| !cell.trim().is_empty()).count();
    let is_title = |row: &Record<'_>| values(row) == 1 && (!is_one_column || row.cells.len() > 1);
    (1..rows.len().min(TITLE_ROWS_MAX + 1)).find(|&count| {
        let (above, header) = (&rows[..count], &rows[count]);
        let is_widest = above.iter().all(|row| values(row) < values(header));
        let has_numbers = header.cells.iter().any(|cell| cell.trim().parse::<f64>().is_ok_and(f64::is_finite));
        (header.follows_gap || above.iter().all(is_title)) && is_widest && !has_numbers && is_table(&rows[count..])
    })
}
