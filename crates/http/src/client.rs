//! A user's HTTP client: the part that does not depend on the implementation of HTTP underneath.

mod streamed;

use std::pin::pin;
use std::rc::Rc;
use std::time::{Duration, Instant};

use akrida_model::http::connection::ConnectionRules;
use akrida_model::ids::UserIndex;
use akrida_model::stats::recorder::Phases;

use crate::connect::{User, UserConnector};
use crate::cookies::{Cookies, set_by_redirect};
use crate::error::HttpError;
use crate::http2::duplex::DuplexClient;
use crate::last_hop::LastHop;
use crate::meter::Meter;
use crate::network::Network;
use crate::observe::Watch;
use crate::redirect::{Hop, next_hop};
use crate::request::{BodyUse, Outgoing};
use crate::response::Response;
use crate::retry::may_retry;
use crate::target::Target;
use crate::transport::{AnyTransport, Exchange, Transport};
use crate::watchdog::{Elapsed, Watchdog};
use crate::websocket::{self, WebSocket};
use crate::{HeaderValue, Method, limits, proxy};

/// The HTTP client of one user: its own connections and cookies.
pub struct Client {
    session: Session<AnyTransport>,
    watchdog: Watchdog,
    /// Made when it is first asked for.
    duplex: Option<Rc<DuplexClient>>,
}

/// What became of a request.
#[derive(Debug)]
pub struct Outcome<T = Response> {
    /// The last response, or why there is none.
    pub result: Result<T, HttpError>,
    /// From the start to the last byte, redirects included.
    pub latency: Duration,
    pub ended: Instant,
    /// Parts of the latency: connections and handshakes of all hops, and the time to the first byte of the last response.
    pub phases: Phases,
    /// Exchanges, as counted by the rule of [`super`].
    pub exchanges: u32,
    /// What was sent last.
    pub last_hop: LastHop,
}

impl Client {
    /// A client without connections and cookies.
    #[must_use]
    pub fn new(network: Rc<Network>, user: UserIndex) -> Self {
        Self::with_rules(network, user, Rc::default())
    }

    /// The same for a user that connects by rules.
    #[must_use]
    pub fn with_rules(network: Rc<Network>, user: UserIndex, rules: Rc<ConnectionRules>) -> Self {
        let meter = Rc::new(Meter::default());
        let connector = UserConnector { network, meter, user: Rc::new(User::new(user)), rules };
        let transport = AnyTransport::new(connector.clone());
        let session = Session { transport, connector, cookies: Cookies::default() };
        Self { session, watchdog: Watchdog::default(), duplex: None }
    }

    /// The user, of this class, begins a task of an open model, which may go to another address than the last one.
    pub fn begin_arrival(&self, class: usize) {
        self.session.connector.user.begin_arrival(class);
    }

    /// The user's connections for streams over HTTP/2; other ones as long as an open stream holds those.
    pub fn duplex(&mut self) -> Rc<DuplexClient> {
        let own = self.duplex.get_or_insert_with(|| Rc::new(DuplexClient::new(&self.session.connector)));
        if Rc::strong_count(own) == 1 { Rc::clone(own) } else { self.separate_duplex() }
    }

    /// Other such connections, for what must not affect the user's measurements.
    #[must_use]
    pub fn separate_duplex(&self) -> Rc<DuplexClient> {
        Rc::new(DuplexClient::new(&self.session.connector))
    }

    /// Another client of the same user, for a request in parallel. It shares the cookies, and connections of HTTP/2.
    #[must_use]
    pub fn sibling(&mut self) -> Self {
        let connector = UserConnector { meter: Rc::default(), ..self.session.connector.clone() };
        let transport = self.session.transport.sibling(connector.clone());
        let session = Session { transport, connector, cookies: self.session.cookies.share() };
        Self { session, watchdog: Watchdog::default(), duplex: None }
    }

    /// Also those of its siblings.
    pub fn clear_cookies(&self) {
        self.session.cookies.clear();
    }

    /// What is known of the request under way, also after its future was dropped.
    #[must_use]
    pub fn meter(&self) -> Rc<Meter> {
        Rc::clone(&self.session.connector.meter)
    }

    /// Sends a request and follows its redirects. Ends by the request's timeout at the latest.
    pub async fn send(&mut self, request: &Outgoing) -> Outcome {
        let Self { session, watchdog, .. } = self;
        let meter = Rc::clone(&session.connector.meter);
        let (began, mut last_hop) = (Began::now(&meter, request), LastHop::default());
        let result = {
            // Dropped before anything is counted: what is still under way then is over.
            let follow = pin!(session.follow(request, &mut last_hop));
            watchdog.watch(began.deadline(), follow).await
        };
        began.ended(result, last_hop)
    }

    /// Opens a WebSocket. Follows no redirects.
    pub async fn open_websocket(&mut self, request: &Outgoing) -> Outcome<WebSocket> {
        let Self { session, watchdog, .. } = self;
        let meter = Rc::clone(&session.connector.meter);
        let (began, mut last_hop) = (Began::now(&meter, request), LastHop::default());
        let result = {
            let open = pin!(session.open_websocket(request, &mut last_hop.cookie));
            watchdog.watch(began.deadline(), open).await
        };
        began.ended(result, last_hop)
    }
}

/// A request under way.
struct Began<'a> {
    meter: &'a Meter,
    at: Instant,
    timeout: Duration,
}

impl<'a> Began<'a> {
    #[inline]
    fn now(meter: &'a Meter, request: &Outgoing) -> Self {
        let at = Instant::now();
        meter.begin_request(at);
        Self { meter, at, timeout: request.timeout }
    }

    #[inline]
    fn deadline(&self) -> tokio::time::Instant {
        self.at.checked_add(self.timeout).unwrap_or(self.at + FAR).into()
    }

    fn ended<T>(self, result: Result<Result<T, HttpError>, Elapsed>, last_hop: LastHop) -> Outcome<T> {
        let Self { meter, at, timeout } = self;
        meter.end_exchange();
        let result = result.unwrap_or_else(|Elapsed| Err(meter.explain_timeout(timeout)));
        // A response is over with its last byte, whatever is done with it afterwards.
        let ended = if result.is_ok() { meter.latest() } else { meter.take_dropped_at().unwrap_or_else(Instant::now) };
        let phases = meter.phases(at);
        Outcome { result, latency: ended - at, ended, phases, exchanges: meter.exchanges_over(), last_hop }
    }
}

/// Stands for a deadline that no clock can hold.
const FAR: Duration = Duration::from_secs(365 * 86_400);

struct Session<T> {
    transport: T,
    connector: UserConnector,
    cookies: Cookies,
}

impl<T: Transport> Session<T> {
    async fn follow(&mut self, request: &Outgoing, last: &mut LastHop) -> Result<Response, HttpError> {
        let (mut followed, mut is_answer) = (0, false);
        loop {
            let (method, target, sent) = match &last.redirect {
                None => (&request.method, &request.target, request),
                Some(hop) => (&hop.method, &hop.target, hop.request.as_ref().unwrap_or(request)),
            };
            let response = self.exchange(sent, method, target, last.redirect.as_deref(), &mut last.cookie).await?;
            // Only this hop is repeated: the request itself has had its effect.
            if let Some(hop) = &last.redirect
                && !std::mem::take(&mut is_answer)
                && hop.is_challenged(request, &response)
            {
                let mut again = Hop::clone(hop);
                again.authenticate(request)?;
                (last.redirect, is_answer) = (Some(Rc::new(again)), true);
                continue;
            }
            let next = if request.redirects_max == 0 { None } else { next_hop(&response, method, target)? };
            let Some(mut next) = next else {
                // Only the last response's body matters: a redirect's body is never read.
                return match response.body_loss {
                    Some(loss) if request.body_use == BodyUse::Read => Err(loss.into()),
                    _ => Ok(response),
                };
            };
            if followed == request.redirects_max {
                return Err(HttpError::TooManyRedirects(request.redirects_max));
            }
            followed += 1;
            next.cookies = set_by_redirect(&response.headers, &last.exchange(request));
            if let Some(previous) = &last.redirect {
                next.with_body &= previous.with_body;
                next.cookies.extend(previous.cookies.iter().take(limits::COOKIES_OF_SERVER_MAX).cloned());
            }
            if request.target.may_share_secrets(target) && next.withholds_credentials(request) {
                self.connector.network.note_withheld_credentials();
            }
            next.previous.clone_from(&last.redirect);
            next.authenticate(request)?;
            *last = LastHop { redirect: Some(Rc::new(next)), cookie: None };
        }
    }

    /// One hop, retried on a new connection when the server had closed the old one or refused the request unseen.
    async fn exchange(
        &mut self,
        request: &Outgoing,
        method: &Method,
        target: &Target,
        redirect: Option<&Hop>,
        cookie: &mut Option<HeaderValue>,
    ) -> Result<Response, HttpError> {
        let with_body = redirect.is_none_or(|hop| hop.with_body);
        let with_secrets = request.target.may_share_secrets(target);
        let proxy = self.connector.rules.proxy.as_ref().filter(|_| !target.https() && !self.connector.rules.http2_only);
        let body_use = if self.connector.network.observer.is_some() { BodyUse::Read } else { request.body_use };
        let mut exchange = Exchange { method, target, request, with_body, body_use, with_secrets, proxy, cookie: None };
        *cookie = self.cookies.header(&exchange, redirect);
        exchange.cookie = cookie.as_ref();
        let mut retries = 0;
        let response = loop {
            let error = match self.once(&exchange).await {
                Ok(response) => break response,
                Err(error) => error,
            };
            self.connector.meter.end_exchange();
            // Boxed: it is large, and rare.
            if !Box::pin(may_retry(&error, &exchange, &self.connector.meter)).await || retries == limits::RETRIES_MAX {
                return Err(error);
            }
            // A GOAWAY refuses all that waited behind the request that opened the connection. That one counts its retries.
            let has_waited =
                matches!(error, HttpError::RequestRefused(h2::Reason::NO_ERROR)) && self.connector.meter.reused();
            retries += u32::from(!has_waited);
        };
        self.connector.meter.end_exchange();
        if proxy.is_some() && response.status == proxy::CREDENTIALS_WANTED {
            return Err(proxy::refusal(response.status));
        }
        self.cookies.keep(&response.headers, &exchange);
        Ok(response)
    }

    async fn open_websocket(
        &mut self,
        request: &Outgoing,
        cookie: &mut Option<HeaderValue>,
    ) -> Result<WebSocket, HttpError> {
        let target = &request.target;
        let (method, with_body, body_use, with_secrets, proxy) = (&Method::GET, false, BodyUse::default(), true, None);
        let mut exchange = Exchange { method, target, request, with_body, body_use, with_secrets, proxy, cookie: None };
        *cookie = self.cookies.header(&exchange, None);
        exchange.cookie = cookie.as_ref();
        let (socket, headers) = Box::pin(websocket::open(&self.connector, &exchange)).await?;
        self.cookies.keep(&headers, &exchange);
        Ok(socket)
    }

    async fn once(&self, exchange: &Exchange<'_>) -> Result<Response, HttpError> {
        let (network, target) = (&self.connector.network, exchange.target);
        // A request that the connector will refuse is not shown as sent.
        let observer =
            network.observer.as_deref().filter(|_| network.permits(target.authority().host(), target.port()));
        let watch = observer.map(|observer| Watch::begin(observer, exchange, &self.connector.meter));
        let result = self.transport.exchange(exchange).await;
        if let Some(watch) = watch {
            watch.end(&result);
        }
        result
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::HttpOptions;

    /// A user that awaits a request carries this future whether it runs or not.
    #[test]
    fn a_request_under_way_is_small() {
        let mut client = Client::new(Rc::new(Network::new(&HttpOptions::default())), UserIndex(0));
        let request = Outgoing {
            method: Method::GET,
            target: Rc::new(Target::parse("http://server.test/").expect("valid")),
            headers: Rc::from([]),
            body: None,
            timeout: Duration::from_secs(1),
            redirects_max: 0,
            body_use: BodyUse::default(),
            authenticator: None,
        };
        let bytes = std::mem::size_of_val(&client.send(&request));
        assert!(bytes <= 1_024, "{bytes} bytes");
    }
}
