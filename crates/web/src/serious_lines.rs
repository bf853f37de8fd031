//! Recognizes log lines that report a problem.

/// Bytes at the beginning of a line in which its level stands.
const HEAD_BYTES: usize = 80;

/// The words by which logs name levels, and whether these matter.
const LEVELS: [(&str, bool); 7] = [
    ("error", true),
    ("critical", true),
    ("warning", true),
    ("warn", true),
    ("info", false),
    ("debug", false),
    ("trace", false),
];

/// Whether a line of our logs or of Locust's is a warning or an error. The web UI uses the same rule
/// (`ui/src/logs.ts`).
pub(super) fn is_serious(line: &str) -> bool {
    let head = &line[..line.floor_char_boundary(HEAD_BYTES)];
    let mut words = head.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    // The first one is the level of the line, and others are what it is about.
    let level = words.find_map(|word| LEVELS.iter().find(|(known, _)| word.eq_ignore_ascii_case(known)));
    level.is_some_and(|(_, matters)| *matters)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_level_stands_at_the_beginning_of_a_line() {
        for (line, expected) in [
            ("2026-12-22T20:46:48.135611Z  WARN link to worker has ended", true),
            ("[2026-12-22 20:46:48,135] host/ERROR/locust.runners: gone", true),
            (r#"{"@timestamp":"2026-12-22T20:46:48.135Z","log.level":"warning","message":"x"}"#, true),
            ("2026-12-22T20:46:48.135611Z  INFO errors=0 warned=1 no_error", false),
            ("2026-12-22T20:46:48.135611Z  INFO connected again after an error", false),
            (&format!("2026-12-22T20:46:48.135611Z  INFO {} error", "é".repeat(40)), false),
            ("", false),
        ] {
            assert_eq!(is_serious(line), expected, "{line}");
        }
    }
}
