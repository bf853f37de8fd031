//! Opens the connection of a WebSocket step.

use std::borrow::Cow;

use akrida_http::Method;
use akrida_http::client::Outcome;
use akrida_http::error::HttpError;
use akrida_http::request::Outgoing;
use akrida_http::websocket::WebSocket;
use akrida_model::stats::recorder::EndpointId;

use super::request_program::RequestProgram;
use super::websocket_program::WebSocketProgram;
use crate::auth::retry::Retryable;
use crate::flow::Flow;
use crate::runner::Runner;

impl<'r> Retryable<'r> for &'r WebSocketProgram {
    type Reply = (EndpointId, Cow<'r, Outgoing>, Outcome<WebSocket>);

    fn request(self) -> &'r RequestProgram {
        &self.opening
    }

    async fn send_once(self, user: &mut Runner) -> Result<Self::Reply, Flow> {
        let (endpoint, outgoing) = user.ready(&self.opening)?;
        let open = async |user: &mut Runner, _: &mut _| Ok(user.session.client.open_websocket(&outgoing).await);
        let outcome = user.measure_exchange(endpoint, user.http_start(), open).await?;
        Ok((endpoint, outgoing, outcome))
    }

    async fn take_challenge(self, user: &mut Runner, (endpoint, sent, outcome): &Self::Reply) -> Result<bool, Flow> {
        if !matches!(outcome.result, Err(HttpError::NoWebSocket(401))) {
            return Ok(false);
        }
        // A failed handshake keeps no headers.
        let plain = Outgoing { method: Method::GET, ..(**sent).clone() };
        let rejected = user.exchange(*endpoint, &plain).await?;
        Ok(user.accept_challenge(&self.opening, &plain, &rejected))
    }
}
