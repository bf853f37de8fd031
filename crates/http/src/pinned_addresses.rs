//! Addresses that `--resolve` gives a host and port in place of a DNS lookup.

use std::net::IpAddr;
use std::rc::Rc;
use std::str::FromStr;

use url::Host;

const SYNTAX: &str = "HOST:PORT:ADDRESS[,ADDRESS]..., such as shop.test:443:10.0.0.5; HOST may be *";

/// One entry, in the syntax of curl.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PinnedAddresses {
    /// In lower case and punycode, an IPv6 address without brackets; `*` for any host.
    pub host: Box<str>,
    /// The port of the URL, and of the connection.
    pub port: u16,
    /// Never empty.
    pub addresses: Vec<IpAddr>,
}

/// The addresses for a server. An entry for its name goes before one for `*`, and a later before an earlier one.
#[must_use]
pub fn find(entries: &[PinnedAddresses], host: &str, port: u16) -> Option<Rc<[IpAddr]>> {
    let named = |name: &str| entries.iter().rfind(|entry| entry.port == port && entry.host.eq_ignore_ascii_case(name));
    named(host.trim_matches(['[', ']'])).or_else(|| named("*")).map(|entry| entry.addresses.as_slice().into())
}

/// An IP address, with or without brackets.
#[must_use]
pub fn parse_address(text: &str) -> Option<IpAddr> {
    text.strip_prefix('[').and_then(|text| text.strip_suffix(']')).unwrap_or(text).parse().ok()
}

impl FromStr for PinnedAddresses {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let invalid = |what: &str| format!("{text:?} has {what}; allowed: {SYNTAX}");
        if text.starts_with(['+', '-']) {
            return Err(invalid("a prefix, but entries neither expire nor can be removed"));
        }
        let host_end = if text.starts_with('[') { text.find("]:").map(|at| at + 1) } else { text.find(':') };
        let (host, rest) = text.split_at(host_end.ok_or_else(|| invalid("no port"))?);
        let (port, addresses) = rest[1..].split_once(':').ok_or_else(|| invalid("no port or no address"))?;
        let host = match host {
            "*" => host.to_owned(),
            _ if host.contains('*') => return Err(invalid("a wildcard within its host")),
            _ => Host::parse(host).map_err(|_| invalid("an invalid host"))?.to_string(),
        };
        let port = port.parse().ok().filter(|port| *port > 0).ok_or_else(|| invalid("an invalid port"))?;
        let addresses = addresses.split(',').map(parse_address).collect::<Option<_>>();
        let addresses = addresses.ok_or_else(|| invalid("an invalid IP address"))?;
        Ok(Self { host: host.trim_matches(['[', ']']).into(), port, addresses })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_entry_for_a_name_and_port_wins() {
        let entries = ["a.test:80:10.0.0.1", "A.test:80:10.0.0.2,[::1],::2", "*:80:10.0.0.3", "[::9]:81:10.0.0.4"];
        let mut entries = entries.map(|text| text.parse().expect("valid")).to_vec();
        entries.push("bücher.test:81:10.0.0.5".parse().expect("valid"));
        for (host, port, expected) in [
            ("a.TEST", 80, "Some([10.0.0.2, ::1, ::2])"),
            ("b.a.test", 80, "Some([10.0.0.3])"),
            ("a.test", 81, "None"),
            ("[::9]", 81, "Some([10.0.0.4])"),
            ("xn--bcher-kva.test", 81, "Some([10.0.0.5])"),
        ] {
            assert_eq!(format!("{:?}", find(&entries, host, port)), expected, "{host}:{port}");
        }
    }

    #[test]
    fn an_invalid_entry_is_rejected_with_its_cause() {
        for (text, cause) in [
            ("", "no port"),
            ("a.test:10.0.0.1", "no port or no address"),
            (":80:10.0.0.1", "an invalid host"),
            ("*.test:80:10.0.0.1", "a wildcard"),
            ("https://a.test:443:10.0.0.1", "an invalid port"),
            ("a.test:0:10.0.0.1", "an invalid port"),
            ("a.test:80:b.test", "an invalid IP address"),
            ("a.test:80:10.0.0.1:8080", "an invalid IP address"),
            ("a.test:80:10.0.0.1,", "an invalid IP address"),
            ("+a.test:80:10.0.0.1", "a prefix"),
        ] {
            assert!(text.parse::<PinnedAddresses>().is_err_and(|error| error.contains(cause)), "{text:?}");
        }
    }
}
