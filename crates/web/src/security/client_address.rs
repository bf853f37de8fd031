//! Finds out from which machine a request comes.
//!
//! It is the other side of the connection, unless that is a proxy of the configuration or another master. A master proves
//! that its word is one with a key that is in the replicated state only.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use actix_web::HttpRequest;
use actix_web::http::header::HeaderMap;
use akrida_config::network::TrustedProxy;
use akrida_state::access::RelayKey;
use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;

/// The header in which a master identifies the client whose request it forwards.
pub(crate) const WORD_OF_MASTER: &str = "x-akrida-client";

/// Who speaks to the masters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Client {
    address: IpAddr,
    /// Whether a browser has come over HTTPS.
    pub(crate) is_https: bool,
}

/// What counts as one place: an IPv4 address, or an IPv6 network, of which one machine has as many addresses as it likes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Network(IpAddr);

impl Network {
    pub(super) fn from_address(address: IpAddr) -> Self {
        Self(match address.to_canonical() {
            IpAddr::V4(address) => address.into(),
            IpAddr::V6(address) => Ipv6Addr::from(u128::from(address) >> 64 << 64).into(),
        })
    }
}

impl fmt::Display for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.address)
    }
}

impl Default for Client {
    fn default() -> Self {
        Self { address: Ipv4Addr::UNSPECIFIED.into(), is_https: false }
    }
}

impl Client {
    /// Who makes a request, on a port that speaks HTTPS or not.
    pub(super) fn from_request(
        request: &HttpRequest,
        is_https: bool,
        proxies: &[TrustedProxy],
        key: Option<&RelayKey>,
    ) -> Self {
        let path = request.uri().path();
        if let Some(told) = key.and_then(|key| read_forwarded_by_master(request.headers(), path, key)) {
            return told;
        }
        let peer = request.peer_addr().map_or(Ipv4Addr::UNSPECIFIED.into(), |peer| peer.ip().to_canonical());
        read_forwarded_by_proxy(request.headers(), peer, proxies).unwrap_or(Self { address: peer, is_https })
    }

    pub(super) fn network(self) -> Network {
        Network::from_address(self.address)
    }

    /// The signed header value that identifies this client when a request for this path is forwarded to another master.
    pub(super) fn word(self, path: &str, key: &RelayKey) -> String {
        let said = format!("{} {}", self.address, if self.is_https { "https" } else { "http" });
        let mark = mark_of(&said, path, key).finalize().into_bytes();
        let digits: String = mark.iter().map(|byte| format!("{byte:02x}")).collect();
        format!("{said} {digits}")
    }
}

fn mark_of(said: &str, path: &str, key: &RelayKey) -> Hmac<Sha256> {
    let mut mac = Hmac::<Sha256>::new_from_slice(&key.0).expect("HMAC takes keys of any length");
    [said, "\n", path].iter().for_each(|part| mac.update(part.as_bytes()));
    mac
}

fn read_forwarded_by_master(headers: &HeaderMap, path: &str, key: &RelayKey) -> Option<Client> {
    let (said, digits) = headers.get(WORD_OF_MASTER)?.to_str().ok()?.rsplit_once(' ')?;
    let byte = |at: usize| u8::from_str_radix(digits.get(at..at + 2)?, 16).ok();
    let mark: Vec<u8> = (0..digits.len()).step_by(2).map(byte).collect::<Option<_>>()?;
    mark_of(said, path, key).verify_slice(&mark).ok()?;
    let (address, scheme) = said.split_once(' ')?;
    Some(Client { address: address.parse().ok()?, is_https: scheme == "https" })
}

/// The client according to a trusted proxy's headers. Each proxy appends the address of its peer, so the last address
/// that is not a trusted proxy is the client's; any earlier one may be forged.
fn read_forwarded_by_proxy(headers: &HeaderMap, peer: IpAddr, proxies: &[TrustedProxy]) -> Option<Client> {
    let is_ours = |address: &IpAddr| proxies.iter().any(|proxy| proxy.contains(*address));
    if !is_ours(&peer) {
        return None;
    }
    let told = headers.get_all("x-forwarded-for").filter_map(|value| value.to_str().ok()).flat_map(|v| v.split(','));
    let told: Vec<Option<IpAddr>> = told.map(|address| address_in(address.trim())).collect();
    let mut address = peer;
    for before in told.into_iter().rev() {
        let Some(before) = before else { break };
        address = before.to_canonical();
        if !is_ours(&address) {
            break;
        }
    }
    let is_https =
        headers.get("x-forwarded-proto").is_some_and(|proto| proto.as_bytes().eq_ignore_ascii_case(b"https"));
    Some(Client { address, is_https })
}

/// An address as proxies write it: some add the port that the client had.
fn address_in(text: &str) -> Option<IpAddr> {
    text.parse().ok().or_else(|| Some(text.parse::<SocketAddr>().ok()?.ip()))
}

#[cfg(test)]
mod tests {
    use actix_web::test::TestRequest;

    use super::*;

    const KEY: RelayKey = RelayKey([7; 32]);

    fn client(peer: &str, headers: &[(&'static str, &str)]) -> (String, bool) {
        let peer: IpAddr = peer.parse().expect("an address");
        let request =
            headers.iter().fold(TestRequest::with_uri("/stop?a=b"), |request, header| request.append_header(*header));
        let proxies = ["10.0.0.0/8".parse().expect("a network")];
        let client =
            Client::from_request(&request.peer_addr((peer, 1).into()).to_http_request(), false, &proxies, Some(&KEY));
        (client.to_string(), client.is_https)
    }

    #[test]
    fn only_own_proxies_are_believed() {
        let told = [("x-forwarded-for", "6.6.6.6, 1.2.3.4, 10.0.0.9"), ("x-forwarded-proto", "https")];
        assert_eq!(client("9.9.9.9", &told), ("9.9.9.9".to_owned(), false));
        assert_eq!(client("10.0.0.1", &told), ("1.2.3.4".to_owned(), true));
        assert_eq!(client("::ffff:10.0.0.1", &told), ("1.2.3.4".to_owned(), true));
        assert_eq!(client("10.0.0.1", &[]), ("10.0.0.1".to_owned(), false));
        let several = [("x-forwarded-for", "6.6.6.6"), ("x-forwarded-for", "1.2.3.4")];
        assert_eq!(client("10.0.0.1", &several).0, "1.2.3.4");
        for (written, address) in [("1.2.3.4:51234", "1.2.3.4"), ("[2001:db8::1]:51234", "2001:db8::1")] {
            assert_eq!(client("10.0.0.1", &[("x-forwarded-for", written)]).0, address);
        }
        assert_eq!(client("10.0.0.1", &[("x-forwarded-for", "6.6.6.6, x\t, 10.0.0.2")]).0, "10.0.0.2");
    }

    #[test]
    fn the_word_of_a_master_needs_its_mark() {
        let told = Client { address: [1, 2, 3, 4].into(), is_https: true };
        let good = told.word("/stop", &KEY);
        assert_eq!(client("9.9.9.9", &[(WORD_OF_MASTER, &good)]), ("1.2.3.4".to_owned(), true));
        let forged = good.replace("1.2.3.4", "4.3.2.1");
        let others = [told.word("/", &KEY), told.word("/stop", &RelayKey([8; 32])), "1.2.3.4 https".to_owned()];
        for bad in others.iter().chain([&forged, &good[..good.len() - 2].to_owned(), &"é é é".to_owned()]) {
            assert_eq!(client("9.9.9.9", &[(WORD_OF_MASTER, bad)]), ("9.9.9.9".to_owned(), false), "{bad}");
        }
    }

    #[test]
    fn an_ipv6_network_is_one_place() {
        let network = |text: &str| Network::from_address(text.parse().expect("an address"));
        assert_eq!(network("2001:db8::1"), network("2001:db8::2:3"));
        assert_ne!(network("2001:db8::1"), network("2001:db8:0:1::1"));
        assert_ne!(network("10.0.0.1"), network("10.0.0.2"));
    }
}
