//! The HTTP client that talks to masters.

use std::time::Duration;

use akrida_api::limits;
use akrida_api::masters::{Authorization, Trust};
use awc::http::header::AUTHORIZATION;

/// An HTTP client that follows no redirects. `trust` is needed for masters that serve HTTPS. Each request authenticates
/// with `authorization`, unless it sets its own, and fails after `timeout`, if there is one.
#[must_use]
pub fn http_client(
    trust: Option<&Trust>,
    authorization: Option<&Authorization>,
    timeout: Option<Duration>,
) -> awc::Client {
    let mut connector = awc::Connector::new().timeout(limits::CLIENT_CONNECT_WAIT);
    if let Some(Trust(trust)) = trust {
        connector = connector.rustls_0_23(trust.clone());
    }
    let mut builder = awc::Client::builder().connector(connector).disable_redirects();
    builder = match timeout {
        Some(timeout) => builder.timeout(timeout),
        None => builder.disable_timeout(),
    };
    if let Some(authorization) = authorization {
        builder = builder.add_default_header((AUTHORIZATION, authorization.expose()));
    }
    builder.finish()
}
