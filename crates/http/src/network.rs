//! What the connections of an arbiter share: names, routes, TLS settings, and counts that are yet to be recorded.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Instant;

use akrida_model::stats::destinations::Destinations;
use akrida_model::stats::metrics::builtin::{CREDENTIALS_WITHHELD, FULL_HANDSHAKES, RESUMED_HANDSHAKES};
use akrida_model::stats::recorder::{Recorder, Sample};
use akrida_model::stats::servers::ServerId;
use rustls::ClientConfig;

use crate::allowed_hosts::AllowedHost;
use crate::dns::Resolver;
use crate::error::HttpError;
use crate::lean::Scratch;
use crate::limits::LEFT_REPEATED_AFTER;
use crate::observe::Observer;
use crate::pinned_addresses::PinnedAddresses;
use crate::route_table::RouteTable;
use crate::routes::{Routes, Server};
use crate::{HttpOptions, counts};

/// What the connections of an arbiter share.
pub struct Network {
    pub(super) resolver: Resolver,
    pub(super) pinned: Arc<[PinnedAddresses]>,
    pub(super) unix_socket: Option<Arc<str>>,
    pub(super) tls: Option<Arc<ClientConfig>>,
    /// The same, which also offers HTTP/2.
    pub(super) tls_http2: Option<Arc<ClientConfig>>,
    pub(super) scratch: Scratch,
    /// Servers to which one user keeps an idle connection.
    pub(super) idle_servers_max: usize,
    pub(super) allowed: Option<Arc<[AllowedHost]>>,
    pub(super) observer: Option<Rc<dyn Observer>>,
    pub(super) routes: RouteTable,
    /// The full and the resumed ones that are not recorded yet.
    handshakes: Cell<[u64; 2]>,
    /// Requests that a redirect took to another origin without their credentials, and that are not recorded yet.
    withheld: Cell<u64>,
    /// `None` unless they are recorded.
    destinations: Option<RefCell<Destinations>>,
    has_unrecorded: Cell<bool>,
    /// When the destinations and the addresses that are left are recorded again, since a reset erases them.
    repeat_at: Cell<Option<Instant>>,
}

impl std::fmt::Debug for Network {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Network").field("resolver", &self.resolver).finish_non_exhaustive()
    }
}

impl Network {
    /// The network as the users of one arbiter see it.
    #[must_use]
    pub fn new(options: &HttpOptions) -> Self {
        counts::run_begins();
        Self {
            resolver: Resolver::new(options.dns, options.addresses.clone(), options.kept.names),
            pinned: options.pinned.clone(),
            unix_socket: options.unix_socket.clone(),
            tls: options.tls.clone(),
            tls_http2: options.tls.as_deref().map(|tls| {
                let mut offering: ClientConfig = tls.clone();
                offering.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
                Arc::new(offering)
            }),
            scratch: Scratch::default(),
            idle_servers_max: options.kept.idle_servers,
            allowed: options.allowed.clone(),
            observer: None,
            routes: RouteTable::default(),
            handshakes: Cell::default(),
            withheld: Cell::default(),
            destinations: options.lists_destinations.then(RefCell::default),
            has_unrecorded: Cell::new(false),
            repeat_at: Cell::new(None),
        }
    }

    pub(super) fn permits(&self, host: &str, port: u16) -> bool {
        self.allowed.as_deref().is_none_or(|allowed| allowed.iter().any(|one| one.permits_server(host, Some(port))))
    }

    /// The same, with an observer that sees every exchange.
    #[must_use]
    pub fn observed_by(self, observer: Option<Rc<dyn Observer>>) -> Self {
        Self { observer, ..self }
    }

    pub(super) fn note_failed_connect(&self, server: &Server, error: &HttpError) {
        server.note_failure(error, Instant::now());
        self.has_unrecorded.set(true);
    }

    pub(super) fn note_failed_handshake(&self, routes: &Routes, route: usize, error: &HttpError) {
        if routes.note_failed_handshake(route, error, Instant::now()) {
            self.has_unrecorded.set(true);
        }
    }

    pub(super) fn note_destination(&self, host: &str, port: u16) {
        if let Some(destinations) = &self.destinations {
            destinations.borrow_mut().add(&format!("{}:{port}", host.to_ascii_lowercase()));
            self.has_unrecorded.set(true);
        }
    }

    pub(super) fn note_handshake(&self, is_resumed: bool) {
        let [full, resumed] = self.handshakes.get();
        self.handshakes.set([full + u64::from(!is_resumed), resumed + u64::from(is_resumed)]);
        self.has_unrecorded.set(true);
    }

    pub(super) fn note_withheld_credentials(&self) {
        self.withheld.set(self.withheld.get() + 1);
        self.has_unrecorded.set(true);
    }

    /// Counts a request for its server's address, and records the connects and handshakes since the last call.
    #[inline]
    pub fn record(&self, sample: &Sample<'_>, recorder: &mut Recorder) {
        if let Some(ServerId(id)) = sample.phases.server
            && let Some(server) = self.routes.servers.borrow().get(usize::from(id.get() - 1))
        {
            recorder.count_for_server(&server.label, sample);
        }
        if self.has_unrecorded.get() || self.repeat_at.get().is_some_and(|at| Instant::now() >= at) {
            self.record_connects(recorder);
        }
    }

    #[cold]
    fn record_connects(&self, recorder: &mut Recorder) {
        self.has_unrecorded.set(false);
        self.repeat_at.set(None);
        let [full, resumed] = self.handshakes.take();
        recorder.add(&CREDENTIALS_WITHHELD, self.withheld.take());
        recorder.add(&FULL_HANDSHAKES, full);
        recorder.add(&RESUMED_HANDSHAKES, resumed);
        if let Some(destinations) = &self.destinations {
            recorder.add_destinations(&destinations.borrow());
            self.repeat_at.set(Some(Instant::now() + LEFT_REPEATED_AFTER));
        }
        for server in self.routes.servers.borrow().iter() {
            if let Some((count, error)) = &mut *server.failed_connects.borrow_mut()
                && (*count > 0 || server.is_left())
            {
                recorder.count_failed_connects(&server.label, std::mem::take(count), &error.to_string());
                self.repeat_at.set(Some(Instant::now() + LEFT_REPEATED_AFTER));
            }
        }
    }
}
