//! What to type in place of an option, a command or a threshold of another tool.

use akrida_criteria::threshold::parse::{Options, parse};

pub(super) const IN_REQUEST: &str = "a request's method, headers and body go into a scenario; 'akrida init' writes one";

/// Options and commands of k6, wrk, hey and ab, and other likely guesses, each with what Akrida has for it.
#[rustfmt::skip]
const TABLE: &[(&str, &str)] = &[
    ("--vus -c --connections --concurrency", "use -u N for concurrent users"),
    ("--duration -z --time", "use -t SPAN for the duration"),
    ("-d", "use -t SPAN for the duration; a request's body goes into a scenario"),
    ("--rate -R --rps --qps", "use --arrival-rate, such as 200/s"),
    ("-q", "use --arrival-rate for the rate of all users together, or --only-summary for less output"),
    ("--quiet", "use --only-summary"),
    ("--iterations -i -n --requests", "use --arrival-rate with -t, or `load: { iterations: N }` in a scenario"),
    ("--stage --stages", "use -u and -r for a ramp-up, or stages under `load` in a scenario"),
    ("--threads --cpus", "use --processes N"),
    ("--out -o --output", "use --html, --csv or --summary-json for reports, or --otlp to export metrics"),
    ("--summary-export", "use --summary-json FILE"),
    ("--latency", "percentiles are always printed"),
    ("--http-debug", "use --debug-user to see requests and responses"),
    ("--verbose -v", "use --debug-user to see requests, or -L DEBUG for a fuller log"),
    ("--insecure-skip-tls-verify -k", "use --insecure"),
    ("--script --file", "use -f FILE"),
    ("--url --target", "use -H URL, or 'akrida URL' for a quick test"),
    ("--header --method --body -m -X -D -A -a", IN_REQUEST),
    ("--timeout", "set `timeout` in a scenario"),
    ("--no-connection-reuse --disable-keepalive --proxy -x", "set it under `connection` in a scenario"),
    ("--workers --detach --masters", "it is for 'akrida run', and needs masters"),
    ("new", "did you mean the command 'akrida init'?"),
    ("inspect validate lint", "did you mean the command 'akrida check'?"),
    ("convert", "did you mean the command 'akrida import'?"),
    ("test start attack cloud", "did you mean the command 'akrida run'?"),
    ("status", "did you mean the command 'akrida cluster status'?"),
    ("stop", "did you mean the command 'akrida runs stop'?"),
    ("report", "did you mean the command 'akrida runs export'?"),
    ("version", "did you mean 'akrida --version'?"),
];

/// The names of k6 for what a threshold limits, with Akrida's name and k6's unit.
const K6_METRICS: [(&str, &str, &str); 5] = [
    ("avg", "mean", "ms"),
    ("med", "median", "ms"),
    ("min", "min", "ms"),
    ("max", "max", "ms"),
    ("rate", "fail_ratio", ""),
];

/// What Akrida has for an option or a command of another tool.
pub(super) fn look_up(word: &str) -> Option<&'static str> {
    TABLE.iter().find(|(words, _)| words.split(' ').any(|known| known == word)).map(|(_, advice)| *advice)
}

/// A threshold in the syntax of k6, in that of Akrida.
pub(super) fn translate_threshold(text: &str) -> Option<String> {
    let text = text.replace(' ', "");
    let (metric, rest) = text.split_at(text.find(['<', '>'])?);
    let (operator, limit) = rest.split_at(rest.find(|c: char| c.is_ascii_digit())?);
    let (metric, unit) = match metric.strip_prefix("p(").and_then(|rest| rest.strip_suffix(')')) {
        Some(percent) => (format!("p{percent}"), "ms"),
        None => K6_METRICS.iter().find(|row| row.0 == metric).map(|(_, ours, unit)| ((*ours).to_owned(), *unit))?,
    };
    let unit = if limit.parse::<f64>().is_ok() { unit } else { "" };
    Some(format!("{metric} {operator} {limit}{unit}")).filter(|ours| parse(ours, Options::default()).is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::command;
    use crate::cli::option_table::is_known;

    #[test]
    fn the_table_explains_only_what_akrida_lacks_and_names_only_what_it_has() {
        let akrida = command();
        for (words, advice) in TABLE {
            for word in words.split(' ') {
                assert!(!is_known(word) && akrida.find_subcommand(word).is_none(), "{word}");
                assert_eq!(look_up(word), Some(*advice), "{word} has two rows");
            }
            let mut options = advice.split([' ', ',', '\'']).filter(|word| word.starts_with('-'));
            assert!(options.all(is_known), "{advice}");
        }
    }

    #[test]
    fn thresholds_of_k6_are_translated() {
        for (theirs, ours) in [
            ("p(95)<300", Some("p95 < 300ms")),
            ("p(99.9) <= 1s", Some("p99.9 <= 1s")),
            ("avg<200", Some("mean < 200ms")),
            ("rate<0.01", Some("fail_ratio < 0.01")),
            ("rate>100", None),
            ("p(200)<1", None),
            ("<", None),
        ] {
            assert_eq!(translate_threshold(theirs).as_deref(), ours, "{theirs}");
        }
    }
}
