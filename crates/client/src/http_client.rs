//! The HTTP client that talks to masters.

use std::time::Duration;

use actix_http::RequestHeadType;
use actix_service::Service;
use akrida_api::limits;
use akrida_api::masters::{Authorization, Trust};
use awc::ConnectRequest;
use awc::http::header::AUTHORIZATION;
use awc::middleware::Transform;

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
    builder.wrap(Authenticator { authorization: authorization.cloned(), service: () }).finish()
}

/// Reads the authorization for each request, since a token may have been renewed.
struct Authenticator<S> {
    authorization: Option<Authorization>,
    service: S,
}

impl<S: Service<ConnectRequest>> Transform<S, ConnectRequest> for Authenticator<()> {
    type Transform = Authenticator<S>;

    fn new_transform(self, service: S) -> Self::Transform {
        Authenticator { authorization: self.authorization, service }
    }
}

impl<S: Service<ConnectRequest>> Service<ConnectRequest> for Authenticator<S> {
    type Response = S::Response;
    type Error = S::Error;
    type Future = S::Future;

    actix_service::forward_ready!(service);

    fn call(&self, mut request: ConnectRequest) -> Self::Future {
        if let ConnectRequest::Client(RequestHeadType::Owned(head), ..) | ConnectRequest::Tunnel(head, _) = &mut request
            && !head.headers.contains_key(AUTHORIZATION)
            && let Some(value) = self.authorization.as_ref().and_then(|own| own.expose().parse().ok())
        {
            head.headers.insert(AUTHORIZATION, value);
        }
        self.service.call(request)
    }
}
