//! Files of `key = value`, `key: value` or `key value` lines, such as `locust.conf`.
//!
//! Comments start with `#` or `;`, at the start of a line or after white space. A value may stand in quotes. Lines
//! such as `[section]` and `---` are skipped, and a flag may stand alone, as Locust does.

use akrida_kind::option_problem::Problem;

use super::entry::{Entry, EntryValue};
use crate::cli::option_table::{self, OptionKind};

/// Reads the lines of `text`, the content of the file `name`.
pub(super) fn entries(name: &str, text: &str) -> (Vec<Entry>, Vec<Problem>) {
    let mut entries = Vec::new();
    let mut problems = Vec::new();
    for (index, line) in text.lines().enumerate() {
        let (line_number, line) = (index + 1, line.trim());
        if line.is_empty() || line.starts_with(['#', ';', '[']) || line.starts_with("---") {
            continue;
        }
        match key_and_value(line) {
            Ok((key, value)) => {
                let value = EntryValue::Text(value.to_owned());
                entries.push(Entry { key: key.to_owned(), value, line: line_number });
            }
            Err(message) => problems.push(Problem::in_file(name, line_number, message)),
        }
    }
    (entries, problems)
}

fn key_and_value(line: &str) -> Result<(&str, &str), String> {
    let setting = line.strip_prefix("--").unwrap_or(line);
    let alone = without_comment(setting);
    if is_flag(alone) {
        return Ok((alone, "true"));
    }
    let (key, rest) = setting.split_at(setting.find(['=', ':', ' ', '\t']).unwrap_or(setting.len()));
    let separated = rest.trim_start().strip_prefix(['=', ':']);
    let value = without_comment(separated.unwrap_or(rest).trim());
    if key.is_empty() || (separated.is_none() && value.is_empty()) {
        return Err(format!("invalid line \"{line}\"; allowed: key = value, key: value, and comments after # or ;"));
    }
    Ok((key, without_quotes(value)?))
}

fn is_flag(key: &str) -> bool {
    option_table::find(key).is_some_and(|option| matches!(option.kind, OptionKind::Flag))
}

/// The value up to a comment: a `#` or `;` after white space and outside quotes.
fn without_comment(value: &str) -> &str {
    let mut quote = None;
    let mut before = ' ';
    for (at, character) in value.char_indices() {
        match (quote, character) {
            (Some(open), _) if character == open => quote = None,
            (Some(_), _) => {}
            // A quote in the middle of a word, as in `o'clock`, opens nothing.
            (None, '"' | '\'') if before.is_whitespace() || matches!(before, '[' | ',') => quote = Some(character),
            (None, '#' | ';') if before.is_whitespace() => return value[..at].trim_end(),
            (None, _) => {}
        }
        before = character;
    }
    value
}

/// The value without the quotes around it, if what they enclose is all of it.
fn without_quotes(value: &str) -> Result<&str, String> {
    let Some(quote) = value.chars().next().filter(|first| matches!(first, '"' | '\'')) else {
        return Ok(value);
    };
    match value[1..].split_once(quote) {
        Some((inner, "")) => Ok(inner),
        // Several quoted items: a list, which reads its own quotes.
        Some(_) => Ok(value),
        None => Err(format!("{value} has an unclosed quote")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Vec<(usize, String, String)> {
        let (entries, problems) = entries("locust.conf", text);
        assert_eq!(problems, []);
        entries
            .into_iter()
            .map(|entry| match entry.value {
                EntryValue::Text(value) => (entry.line, entry.key, value),
                other => panic!("{other:?} in a file of plain lines"),
            })
            .collect()
    }

    #[test]
    fn both_separators_comments_and_quotes() {
        let text = "# one\n; two\n[section]\n---\n\nusers = 5\nhost: http://a:80/ # why\r\nprofile = \"a # b\" ; c\n--tags=[a, 'b;c']\nhtml = it's #1.html\n";
        let expected = [
            (6, "users", "5"),
            (7, "host", "http://a:80/"),
            (8, "profile", "a # b"),
            (9, "tags", "[a, 'b;c']"),
            (10, "html", "it's"),
        ];
        let expected: Vec<_> =
            expected.iter().map(|(line, key, value)| (*line, (*key).to_owned(), (*value).to_owned())).collect();
        assert_eq!(read(text), expected);
    }

    #[test]
    fn a_flag_that_stands_alone_is_set() {
        let flag = |line, key: &str| (line, key.to_owned(), "true".to_owned());
        assert_eq!(
            read("--headless\nonly-summary # at night: no tables"),
            [flag(1, "headless"), flag(2, "only-summary")]
        );
    }

    #[test]
    fn white_space_separates_too() {
        assert_eq!(read("host\thttp://a:80/?b=c # why"), [(1, "host".to_owned(), "http://a:80/?b=c".to_owned())]);
    }

    #[test]
    fn an_equals_sign_in_a_value_belongs_to_it() {
        assert_eq!(read("profile = a=b:c"), [(1, "profile".to_owned(), "a=b:c".to_owned())]);
    }

    #[test]
    fn a_line_that_sets_nothing_is_named() {
        let (entries, problems) = entries("locust.conf", "users # 5\nusers\n= 3\nhost = \"a\n");
        assert_eq!(entries, []);
        let lines: Vec<String> = problems.iter().map(ToString::to_string).collect();
        assert!(lines[0].starts_with("locust.conf:1: invalid line \"users # 5\"; allowed: key = value"), "{lines:?}");
        assert!(lines[3].starts_with("locust.conf:4: "), "{lines:?}");
        assert_eq!(lines.len(), 4);
    }
}
