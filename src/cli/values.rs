//! Parsers for single option values. Each reports the allowed values when it rejects one.

use std::num::NonZeroUsize;
use std::time::Duration;

use akrida_config::limits::EXPECTED_WORKERS_MAX;
use akrida_criteria::threshold::Threshold;
use akrida_criteria::threshold::parse::{Options, parse};
use akrida_http::pinned_addresses::parse_address;
use akrida_model::limits;
use url::Url;

use super::{advice, duration};

/// The most arbiters that `--processes` accepts.
pub(crate) const PROCESSES_MAX: usize = 1_024;

/// What `--processes` asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Processes {
    /// One for each core.
    Cores,
    /// That many.
    Count(NonZeroUsize),
}

/// What `--autoquit` asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Autoquit {
    /// Locust's `-1`: stay.
    Never,
    /// Quit that long after the run has ended.
    After(Duration),
}

/// Parses the value of a flag from a configuration file or an environment variable.
pub(crate) fn boolean(text: &str) -> Result<bool, String> {
    match text.to_ascii_lowercase().as_str() {
        "true" | "1" | "yes" => Ok(true),
        "false" | "0" | "no" => Ok(false),
        _ => Err(format!("invalid boolean \"{text}\"; allowed: true, false, 1, 0, yes, no")),
    }
}

/// A number of users.
pub(crate) fn users(text: &str) -> Result<u64, String> {
    whole_number(text, 1, limits::USERS_MAX)
}

/// A limit of names in the statistics.
pub(crate) fn max_names(text: &str) -> Result<u32, String> {
    whole_number(text, 1, limits::ENDPOINTS_MAX as u64).map(|names| names as u32)
}

/// The number of workers of a run.
pub(crate) fn workers(text: &str) -> Result<u32, String> {
    whole_number(text, 1, akrida_state::limits::WORKERS_MAX as u64).map(|workers| workers as u32)
}

/// An exit code of a process.
pub(crate) fn exit_code(text: &str) -> Result<u8, String> {
    whole_number(text, 0, 255).map(|code| code as u8)
}

/// The seed of a run.
pub(crate) fn seed(text: &str) -> Result<u64, String> {
    whole_number(text, 0, u64::MAX)
}

/// An arrival rate as scenario files write it, per second.
pub(crate) fn arrival_rate(text: &str) -> Result<f64, String> {
    let is_valid = |per_s: &f64| akrida_run::open_model::arrival_rate(*per_s).is_some();
    akrida_scenario::rate_per_s(text).filter(is_valid).ok_or_else(|| {
        let most = limits::ARRIVAL_RATE_MAX_PER_S;
        format!("\"{text}\" is not an arrival rate such as 200/s, 90/m or 5/h; allowed: more than 0, up to {most}/s")
    })
}

/// A spawn rate in users per second.
pub(crate) fn spawn_rate(text: &str) -> Result<f64, String> {
    match text.parse::<f64>() {
        Ok(rate) if rate.is_finite() && rate > 0.0 && rate <= limits::SPAWN_RATE_MAX_PER_S => Ok(rate),
        _ => Err(format!(
            "\"{text}\" is not a spawn rate; allowed: more than 0, up to {} users per second",
            limits::SPAWN_RATE_MAX_PER_S
        )),
    }
}

/// The thresholds of a run, written as in a scenario.
pub(crate) fn threshold(text: &str) -> Result<Threshold, String> {
    parse(text, Options::default()).map_err(|error| match advice::translate_threshold(text) {
        Some(meant) => format!("\"{text}\" is not a threshold; did you mean '{meant}'?"),
        None => format!("\"{text}\": {error}"),
    })
}

/// A probability.
pub(crate) fn probability(text: &str) -> Result<f64, String> {
    match text.parse::<f64>() {
        Ok(share) if (0.0..=1.0).contains(&share) => Ok(share),
        _ => Err(format!("\"{text}\" is not a probability; allowed: 0 to 1")),
    }
}

/// A number of arbiters.
pub(crate) fn processes(text: &str) -> Result<Processes, String> {
    if text == "-1" {
        return Ok(Processes::Cores);
    }
    threads(text).map(Processes::Count).map_err(|_| {
        format!("\"{text}\" is not a number of processes; allowed: 1 to {PROCESSES_MAX}, or -1 for one for each core")
    })
}

/// A number of threads.
pub(crate) fn threads(text: &str) -> Result<NonZeroUsize, String> {
    let count = whole_number(text, 1, PROCESSES_MAX as u64)?;
    Ok(NonZeroUsize::new(count as usize).unwrap_or(NonZeroUsize::MIN))
}

/// A port to listen on.
pub(crate) fn port(text: &str) -> Result<u16, String> {
    whole_number(text, 0, u16::MAX.into()).map(|port| port as u16)
}

/// A port to connect to.
pub(crate) fn remote_port(text: &str) -> Result<u16, String> {
    whole_number(text, 1, u16::MAX.into()).map(|port| port as u16)
}

/// A number of workers to wait for.
pub(crate) fn expected_workers(text: &str) -> Result<u64, String> {
    whole_number(text, 1, EXPECTED_WORKERS_MAX)
}

/// How long to stay after the run.
pub(crate) fn autoquit(text: &str) -> Result<Autoquit, String> {
    if text == "-1" {
        return Ok(Autoquit::Never);
    }
    duration::parse(text).map(Autoquit::After).map_err(|message| format!("{message}, or -1 to stay"))
}

/// A base URL of any protocol, kept as it was written.
pub(crate) fn host(text: &str) -> Result<String, String> {
    match Url::parse(text) {
        // In curl, wrk and hey, -H adds a header, whose value may be a secret.
        _ if text.contains(": ") && !text.contains("://") => {
            Err(format!("expected a base URL; {}", advice::IN_REQUEST))
        }
        // Without its scheme, `localhost:8000` parses as a URL of the scheme `localhost`.
        Ok(_) if !text.contains("://") => refused_host(text, "has no scheme"),
        Ok(url) if url.host_str().is_none_or(str::is_empty) => refused_host(text, "has no host"),
        Ok(url) if url.query().is_some() || url.fragment().is_some() => refused_host(text, "has a query or a fragment"),
        Ok(_) => Ok(text.to_owned()),
        Err(url::ParseError::RelativeUrlWithoutBase) => refused_host(text, "has no scheme"),
        Err(error) => refused_host(text, &format!("is not a URL ({error})")),
    }
}

/// A base URL of HTTP.
pub(crate) fn http_host(text: &str) -> Result<String, String> {
    let host = host(text)?;
    match host.split_once("://") {
        Some((scheme, _)) if ["http", "https"].iter().any(|http| scheme.eq_ignore_ascii_case(http)) => Ok(host),
        _ => refused_host(text, "does not start with http:// or https://"),
    }
}

/// An address and a port to listen on; `*` is all addresses.
pub(crate) fn listen_address(text: &str) -> Result<String, String> {
    let address = text.strip_prefix("*:").map_or_else(|| text.to_owned(), |port| format!("0.0.0.0:{port}"));
    let parts = address.rsplit_once(':').filter(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok());
    if parts.is_some() { Ok(address) } else { Err(format!("invalid address \"{text}\"; allowed: HOST:PORT")) }
}

fn refused_host(text: &str, why: &str) -> Result<String, String> {
    Err(format!("\"{text}\" {why}; allowed: a base URL such as http://127.0.0.1:8000"))
}

fn whole_number(text: &str, min: u64, max: u64) -> Result<u64, String> {
    match text.parse::<u64>() {
        Ok(number) if (min..=max).contains(&number) => Ok(number),
        Ok(_) => Err(format!("{text} is out of range; allowed: {min} to {max}")),
        Err(_) => Err(format!("\"{text}\" is not a whole number in range; allowed: {min} to {max}")),
    }
}

/// The items of a list in a configuration file or a variable: `[a, b]`, or items apart by commas or white space. An
/// item in quotes is kept as it is.
pub(crate) fn list(text: &str) -> Result<Vec<String>, String> {
    items(text, char::is_whitespace)
}

/// The same where items have blanks in them: commas alone part them.
pub(crate) fn phrases(text: &str) -> Result<Vec<String>, String> {
    items(text, |_| false)
}

/// The entries of `--resolve`. An item that is only an address belongs to the entry before it.
pub(crate) fn resolve_entries(text: &str) -> Result<Vec<String>, String> {
    let mut entries: Vec<String> = Vec::new();
    for item in list(text)? {
        match entries.last_mut() {
            Some(entry) if parse_address(&item).is_some() => entry.extend([",", &item]),
            _ => entries.push(item),
        }
    }
    Ok(entries)
}

/// A text in JSON as it is, or else the items of a list of files.
pub(crate) fn documents(text: &str) -> Result<Vec<String>, String> {
    let is_json = text.trim_start_matches(|c: char| c == '[' || c.is_whitespace()).starts_with('{');
    if is_json { Ok(vec![text.to_owned()]) } else { list(text) }
}

fn items(text: &str, parts: fn(char) -> bool) -> Result<Vec<String>, String> {
    let text = text.trim();
    let (inner, bracketed) = match text.strip_prefix('[') {
        Some(rest) => match rest.strip_suffix(']') {
            Some(inner) => (inner, true),
            None => return Err(format!("\"{text}\" is an unclosed list; allowed: [a, b]")),
        },
        None => (text, false),
    };
    let mut items = Vec::new();
    let mut rest = inner.trim_start();
    while let Some(first) = rest.chars().next() {
        let (item, after) = if first == '"' || first == '\'' {
            rest[1..].split_once(first).ok_or_else(|| format!("\"{text}\" has an unclosed quote"))?
        } else {
            // Within brackets a comma alone parts items, so that an item may hold blanks.
            let end = rest.find(|c: char| c == ',' || (!bracketed && parts(c))).unwrap_or(rest.len());
            (rest[..end].trim_end(), &rest[end..])
        };
        if !item.is_empty() {
            items.push(item.to_owned());
        }
        rest = after.trim_start_matches(|c: char| c == ',' || c.is_whitespace());
    }
    Ok(items)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_comma_separates_entries_of_resolve_and_their_addresses() {
        let entries = resolve_entries("a.test:80:10.0.0.1,[::1],b.test:80:10.0.0.2 *:81:::1").expect("a list");
        assert_eq!(entries, ["a.test:80:10.0.0.1,[::1]", "b.test:80:10.0.0.2", "*:81:::1"]);
    }

    #[test]
    fn lists_take_every_form() {
        for text in ["[a, b]", "[a,b]", "a b", "a,b", "a, b", " a  b ", "[\"a\", 'b']", "\"a\" \"b\"", "[a, b,]"] {
            assert_eq!(list(text), Ok(vec!["a".to_owned(), "b".to_owned()]), "{text}");
        }
        assert_eq!(list("[a b, c]"), Ok(vec!["a b".to_owned(), "c".to_owned()]));
        assert_eq!(list("'a b' c"), Ok(vec!["a b".to_owned(), "c".to_owned()]));
        assert_eq!(list("[]"), Ok(vec![]));
        assert!(list("[a, b").is_err());
        assert!(list("[\"a]").is_err());
    }

    #[test]
    fn phrases_keep_their_blanks() {
        for text in ["a < 1, b(c d) < 2", "[a < 1, b(c d) < 2]", "'a < 1' \"b(c d) < 2\""] {
            assert_eq!(phrases(text), Ok(vec!["a < 1".to_owned(), "b(c d) < 2".to_owned()]), "{text}");
        }
        assert_eq!(phrases("'p95(a, b) < 1s'"), Ok(vec!["p95(a, b) < 1s".to_owned()]));
    }

    #[test]
    fn hosts_are_base_urls() {
        for good in ["http://127.0.0.1:8000", "https://example.org/base/", "http://[::1]:80"] {
            assert_eq!(http_host(good), Ok(good.to_owned()));
        }
        for other in ["tcp://127.0.0.1:7000", "mqtt://broker", "redis://[::1]:6379"] {
            assert_eq!(host(other), Ok(other.to_owned()));
            assert!(http_host(other).is_err(), "{other}");
        }
        for bad in
            ["", "localhost:8000", "example.org", "tcp://", "http://", "http://a?b=c", "http://a#b", "http://a:99999"]
        {
            assert!(host(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn numbers_have_bounds() {
        assert_eq!(users("10"), Ok(10));
        for bad in ["0", "-1", "ten", "1.5", "10000001", "99999999999999999999"] {
            assert!(users(bad).is_err(), "{bad}");
        }
        assert_eq!(["200/s", "90/m", "2"].map(arrival_rate), [Ok(200.0), Ok(1.5), Ok(2.0)]);
        assert!(["0/s", "-1", "1/d", "1/s..5/s", "1e9/s", ""].iter().all(|bad| arrival_rate(bad).is_err()));
        assert_eq!(spawn_rate("0.5"), Ok(0.5));
        for bad in ["0", "-1", "NaN", "inf", "1e300", "fast"] {
            assert!(spawn_rate(bad).is_err(), "{bad}");
        }
        assert_eq!(processes("-1"), Ok(Processes::Cores));
        for bad in ["0", "-2", "1025", "all"] {
            assert!(processes(bad).is_err(), "{bad}");
        }
        assert!(exit_code("256").is_err());
        assert_eq!(autoquit("-1"), Ok(Autoquit::Never));
        assert_eq!(autoquit("10"), Ok(Autoquit::After(Duration::from_secs(10))));
        assert!(probability("1.1").is_err());
    }
}
