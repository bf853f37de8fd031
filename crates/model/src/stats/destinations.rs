//! The servers that users have connected to. A paired run lists them, to show that each side has loaded its own host.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use url::Url;

use super::text::error_text;

/// Further ones are left out.
pub const DESTINATIONS_MAX: usize = 32;

/// Each is `HOST:PORT` as URLs have it: lower case, IPv6 addresses in brackets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Destinations(pub BTreeSet<Arc<str>>);

impl Destinations {
    pub fn add(&mut self, server: &str) {
        if self.0.len() < DESTINATIONS_MAX && !self.0.contains(server) {
            self.0.insert(error_text(server));
        }
    }

    /// Adds others.
    pub fn merge(&mut self, other: &Self) {
        other.0.iter().for_each(|server| self.add(server));
    }
}

/// The destination of a host. One that is no URL is for a client of another protocol, and stays as it is.
#[must_use]
pub fn find_destination(host: &str) -> String {
    let server = |url: Url| Some(format!("{}:{}", url.host_str()?, url.port_or_known_default()?));
    Url::parse(host).ok().and_then(server).unwrap_or_else(|| host.to_owned()).to_ascii_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_destination_has_a_port_and_no_path() {
        let hosts = ["https://Shop.test/v2", "http://[::1]:81", "tcp://Broker:1883", "localhost:50051"];
        assert_eq!(hosts.map(find_destination), ["shop.test:443", "[::1]:81", "broker:1883", "localhost:50051"]);
    }
}
