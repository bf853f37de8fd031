//! How `self.client` of a locustfile sends.

use std::sync::Arc;

use akrida_actors::worker::NoticeSender;
use akrida_http::allowed_hosts::AllowedHost;
use akrida_http::pinned_addresses::PinnedAddresses;
use akrida_model::http::dns::DnsPolicy;
use akrida_model::side::Side;

/// How `self.client` of a locustfile sends.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClientOptions {
    /// Whether every request uses Locust's own connections.
    pub is_stock: bool,
    /// The hosts that requests may go to; any if there is no list.
    pub allowed: Option<Arc<[AllowedHost]>>,
    /// When names are resolved; for each connection if `None`.
    pub dns: Option<DnsPolicy>,
    /// Servers whose addresses are given.
    pub pinned: Arc<[PinnedAddresses]>,
    /// Which side the process loads, if its runs are known to be paired.
    pub side: Option<Side>,
    /// Those of its run, if it has one.
    pub notices: Option<NoticeSender>,
}
