//! Tells a keep-alive race from a request that the server dropped. Only the first may be retried.
//!
//! In a race the server closes a kept connection without reading the request, so its kernel resets the connection,
//! within a round trip. A server that has read the request closes without a reset. So does one that discards its input
//! while it closes, or a TCP proxy; that is accepted where an idle timeout can be the reason.

use std::time::{Duration, Instant};

use tokio::io::Interest;
use tokio::net::TcpStream;

use crate::error::HttpError;
use crate::limits::{IDLE_TIMEOUT_MIN, KEEP_ALIVE_RACE_MARGIN, RESET_MARGIN};
use crate::meter::Meter;
use crate::request::is_idempotent;
use crate::transport::Exchange;

/// Whether a failed exchange may be sent again: the server refused it unseen (RFC 9113, section 8.7), or it lost a
/// keep-alive race and is unwritten or idempotent (RFC 9112, section 9.3.1).
pub(crate) async fn may_retry(error: &HttpError, exchange: &Exchange<'_>, meter: &Meter) -> bool {
    let socket = meter.take_closed_socket();
    if !error.is_hang_up() || !meter.reused() || meter.first_byte().is_some() {
        return matches!(error, HttpError::RequestRefused(_));
    }
    if !meter.wrote() {
        return true;
    }
    if !is_idempotent(exchange.method) {
        return false;
    }
    let closed_at = Instant::now();
    let is_prompt = closed_at - meter.latest() <= meter.round_trip() + KEEP_ALIVE_RACE_MARGIN;
    if is_prompt && (*error == HttpError::ConnectionReset || meter.idle() >= IDLE_TIMEOUT_MIN) {
        return true;
    }
    // A reset after the close proves unread bytes, however late a busy worker checks. They may be only the body's.
    let has_body = exchange.with_body && exchange.request.body.is_some();
    if let Some(socket) = socket.filter(|_| is_prompt || !has_body)
        && is_reset_within(socket, meter.round_trip() + RESET_MARGIN).await
    {
        return true;
    }
    meter.on_dropped(closed_at);
    false
}

async fn is_reset_within(socket: std::net::TcpStream, wait: Duration) -> bool {
    let Ok(socket) = TcpStream::from_std(socket) else { return false };
    let _ = tokio::time::timeout(wait, socket.ready(Interest::ERROR)).await;
    matches!(socket.take_error(), Ok(Some(_)))
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;

    use super::*;
    use crate::Method;
    use crate::error::HttpError::{ClosedBeforeResponse, ConnectionReset};
    use crate::last_hop::LastHop;
    use crate::request::{BodyUse, Outgoing};
    use crate::target::Target;

    #[actix_rt::test]
    async fn only_a_prompt_reset_or_a_prompt_close_of_an_idle_connection_is_a_race() {
        // A start in the future is prompt however slowly the test runs.
        let (prompt, late) = (Instant::now() + Duration::from_secs(3_600), Instant::now() - Duration::from_secs(1));
        for (method, error, began, idle, expected) in [
            (Method::GET, ConnectionReset, prompt, Duration::ZERO, true),
            (Method::POST, ConnectionReset, prompt, Duration::ZERO, false),
            (Method::GET, ConnectionReset, late, IDLE_TIMEOUT_MIN, false),
            (Method::PUT, ClosedBeforeResponse, prompt, IDLE_TIMEOUT_MIN, true),
            (Method::GET, ClosedBeforeResponse, prompt, Duration::ZERO, false),
            (Method::GET, ClosedBeforeResponse, late, IDLE_TIMEOUT_MIN, false),
        ] {
            let request = Outgoing {
                method,
                target: Rc::new(Target::parse("http://server.test/").expect("valid")),
                headers: Rc::from([]),
                body: None,
                timeout: Duration::MAX,
                redirects_max: 0,
                body_use: BodyUse::default(),
                authenticator: None,
            };
            let meter = Meter::default();
            meter.begin_request(began);
            meter.begin_exchange(false, idle);
            meter.on_write(1);
            meter.on_read(0);
            let found = may_retry(&error, &LastHop::default().exchange(&request), &meter).await;
            assert_eq!(found, expected, "{} {error}, idle for {idle:?}", request.method);
        }
    }
}
