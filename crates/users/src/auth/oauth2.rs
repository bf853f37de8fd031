//! Requests OAuth 2 tokens. Of the users that share one, a single user does so at a time.

use std::borrow::Cow;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use akrida_auth::oauth2::{Decision, Grant, Refusal, Token};
use akrida_http::destination::parse_retry_after;
use akrida_model::http::headers::Headers as _;
use akrida_model::stats::metrics::Fixed;
use akrida_model::stats::metrics::builtin::{REJECTED_REFRESHES, TOKEN_WAIT};

use super::program::TokenProgram;
use super::state::{HeldToken, TokenSlot};
use crate::flow::Flow;
use crate::limits::TOKEN_WAIT_MIN;
use crate::protocols::exchanges::HttpExchange;
use crate::protocols::recording::Answer;
use crate::runner::Runner;
use crate::steps::request_program::RequestProgram;

impl Runner {
    pub(super) async fn acquire(&mut self, program: &TokenProgram, request: &RequestProgram) -> Result<(), Flow> {
        let grant = self.session.render(&self.program.templates, |renderer| program.identify(renderer));
        let grant = grant.map_err(|reason| self.record_unsent(request, &reason))?;
        let slot = self.find_slot(program, grant);
        let began = Instant::now();
        let result = self.await_token(program, &slot).await?;
        if let Some(waited) = Some(began.elapsed()).filter(|waited| *waited >= TOKEN_WAIT_MIN) {
            self.context.recorder.borrow_mut().record_builtin(&TOKEN_WAIT, Fixed(waited.as_micros() as i128));
        }
        let tokens = &mut self.auth_state().tokens;
        tokens.retain(|held| !Arc::ptr_eq(&held.rules, &program.rules));
        tokens.push(HeldToken { rules: Arc::clone(&program.rules), slot, header: result.clone().ok() });
        let Err((reason, retry_in)) = result else { return Ok(()) };
        // As failed requests these would take 0 ms, and be too few for a threshold on failures.
        let flow = self.exception(&reason);
        // A user without a wait time would fail in a busy loop.
        Err(match self.pause(retry_in, self.pauses_until()).await {
            Flow::Continue => flow,
            cut => cut,
        })
    }

    pub(super) fn find_token(&mut self, program: &TokenProgram) -> Result<Arc<str>, &'static str> {
        let held = self.auth_state().tokens.iter().find(|held| Arc::ptr_eq(&held.rules, &program.rules));
        held.and_then(|held| held.header.clone()).ok_or("no OAuth 2 token")
    }

    fn find_slot(&mut self, program: &TokenProgram, grant: Grant) -> Arc<TokenSlot> {
        let is_shared = program.rules.is_shared;
        match self.auth_state().tokens.iter().find(|held| held.rules.is_shared == is_shared && held.slot.grant == grant)
        {
            Some(held) => Arc::clone(&held.slot),
            None if is_shared => self.context.tokens.find_slot(grant),
            None => TokenSlot::new(grant),
        }
    }

    /// The `Authorization` header, or the failure and the time until the next attempt.
    async fn await_token(
        &mut self,
        program: &TokenProgram,
        slot: &TokenSlot,
    ) -> Result<Result<Arc<str>, (Arc<str>, Duration)>, Flow> {
        let mut turn = None;
        loop {
            match slot.decide() {
                Decision::Use(header) => return Ok(Ok(header)),
                Decision::Fail(reason, retry_in) => return Ok(Err((reason, retry_in))),
                _ if self.is_cut() => return Err(Flow::Cut),
                _ if turn.is_some() => {
                    let result = Box::pin(self.request_token(program, slot)).await?;
                    slot.state().settle(result, Instant::now());
                }
                Decision::Renew(header) => match slot.turn.try_lock() {
                    Ok(own) => turn = Some(own),
                    Err(_) => return Ok(Ok(header)),
                },
                Decision::Request => turn = Some(slot.turn.lock().await),
            }
        }
    }

    async fn request_token(
        &mut self,
        program: &TokenProgram,
        slot: &TokenSlot,
    ) -> Result<Result<Token, Refusal>, Flow> {
        loop {
            let refresh_token = slot.state().refresh_token.clone();
            let grant = self.session.render(&self.program.templates, |renderer| program.render(renderer));
            let request = match grant.and_then(|grant| program.build_request(&grant, refresh_token.as_deref())) {
                Ok(request) => request,
                Err(reason) => return Ok(Err(Refusal { reason: reason.into(), retry_after: None })),
            };
            let outcome = self.exchange(program.endpoint, &request).await?;
            let now = SystemTime::now();
            let asked_wait = outcome.result.as_ref().ok().and_then(|response| response.headers.header("retry-after"));
            let retry_after = asked_wait.and_then(|value| parse_retry_after(value.trim(), now));
            let result = match &outcome.result {
                // Refresh tokens expire too, so that is no failure: the grant itself is next.
                Ok(response) if refresh_token.is_some() && matches!(response.status, 400 | 401 | 403) => None,
                Ok(response) => {
                    Some(Token::parse(response.status, &response.body, program.rules.default_lifetime, now))
                }
                Err(error) => Some(Err(error.to_string())),
            };
            let exchange = HttpExchange::new(&request, &outcome);
            let explain =
                |reason: String| format!("OAuth 2 token request: {}", self.mask(&reason, Some(&exchange))).into();
            let result: Option<Result<Token, Arc<str>>> = result.map(|result| result.map_err(explain));
            // The delay of an arrival belongs to the request that needs the token.
            let lag_us = self.take_lag_us();
            self.record_outcome(
                &Answer { endpoint: program.endpoint, request: Cow::Owned(request), outcome },
                result.as_ref().and_then(|result| result.as_ref().err()).map(|reason| &**reason),
            );
            self.put_lag_back(lag_us);
            if let Some(result) = result {
                return Ok(result.map_err(|reason| Refusal { reason, retry_after }));
            }
            self.context.recorder.borrow_mut().add(&REJECTED_REFRESHES, 1);
            slot.state().refresh_token = None;
        }
    }
}
