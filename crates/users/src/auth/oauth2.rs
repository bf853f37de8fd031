//! Requests OAuth 2 tokens. Of the users that share one, a single user does so at a time.

use std::borrow::Cow;
use std::collections::HashMap;
use std::fmt;
use std::rc::Rc;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use akrida_auth::oauth2::{Decision, Grant, Token, TokenState};
use akrida_http::header_name::{ACCEPT, AUTHORIZATION};
use akrida_http::request::Outgoing;
use akrida_http::target::Target;
use akrida_http::{HeaderValue, Method};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::recorder::EndpointId;
use akrida_model::url_credentials::url_without_login;
use akrida_scenario::auth::OAuth2;
use akrida_scenario::render::Renderer;

use crate::protocols::exchanges::HttpExchange;
use crate::protocols::recording::Answer;
use crate::runner::{Flow, Runner};
use crate::steps::program::Compiler;
use crate::steps::request_program::{RequestProgram, completed, is_absolute, is_literal, text};

/// Grants whose tokens a worker keeps. Beyond that, users do not share further ones.
const SHARED_GRANTS_MAX: usize = 100_000;

pub(crate) struct TokenProgram {
    rules: Arc<OAuth2>,
    base: Option<String>,
    endpoint: EndpointId,
    timeout: Duration,
}

/// The tokens that the users of a worker share.
#[derive(Default)]
pub struct SharedTokens(Mutex<HashMap<Grant, Arc<TokenSlot>>>);

struct TokenSlot {
    grant: Grant,
    state: Mutex<TokenState>,
    /// Held during a token request.
    turn: tokio::sync::Mutex<()>,
}

/// The token that a user has for one `auth`.
pub(super) struct HeldToken {
    rules: Arc<OAuth2>,
    slot: Arc<TokenSlot>,
    header: Option<Arc<str>>,
}

impl TokenProgram {
    pub(super) fn compile(compiler: &mut Compiler<'_>, rules: &Arc<OAuth2>) -> Self {
        let url = rules.token_url.source();
        compiler.targets.extend(Target::parse(url).ok().filter(|_| is_literal(&rules.token_url)).map(Rc::new));
        let name = url_without_login(url.split('?').next().unwrap_or(url));
        Self {
            rules: Arc::clone(rules),
            base: compiler.host.map(|host| host.trim_end_matches('/').to_owned()),
            endpoint: compiler.recorder.endpoint(&EndpointKey::request("POST", &name)),
            timeout: compiler.defaults.timeout,
        }
    }

    fn render(&self, renderer: &Renderer<'_>) -> Result<Grant, String> {
        let url = text(renderer, &self.rules.token_url)?;
        let base = self.base.as_deref().filter(|_| !is_absolute(&url)).unwrap_or_default();
        let fields =
            self.rules.fields.iter().map(|(name, value)| Ok((Arc::clone(name), text(renderer, value)?.into_owned())));
        Ok(Grant {
            url: [base, &url].concat(),
            fields: fields.collect::<Result<_, String>>()?,
            has_client_in_body: self.rules.has_client_in_body,
        })
    }

    fn build_request(&self, grant: &Grant, refresh_token: Option<&str>) -> Result<Outgoing, String> {
        let target = Target::parse(&grant.url).map_err(|error| format!("`token_url`: {error}"))?;
        let (client, form) = grant.encode(refresh_token);
        let mut headers = vec![(ACCEPT, HeaderValue::from_static("application/json"))];
        headers
            .extend(client.and_then(|client| HeaderValue::try_from(client).ok()).map(|client| (AUTHORIZATION, client)));
        let headers = completed(headers, &target, Some("application/x-www-form-urlencoded"), &[]);
        // A redirect would take the form with its secrets elsewhere.
        Ok(Outgoing {
            method: Method::POST,
            target: target.into(),
            headers,
            body: Some(form.into()),
            timeout: self.timeout,
            redirects_max: 0,
            keep_body: true,
        })
    }
}

impl TokenSlot {
    fn new(grant: Grant) -> Arc<Self> {
        Arc::new(Self { grant, state: Mutex::default(), turn: tokio::sync::Mutex::default() })
    }

    fn state(&self) -> MutexGuard<'_, TokenState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn decide(&self) -> Decision {
        self.state().decide(Instant::now())
    }
}

impl SharedTokens {
    fn find_slot(&self, grant: Grant) -> Arc<TokenSlot> {
        let mut slots = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if slots.len() >= SHARED_GRANTS_MAX && !slots.contains_key(&grant) {
            return TokenSlot::new(grant);
        }
        Arc::clone(slots.entry(grant).or_insert_with_key(|grant| TokenSlot::new(grant.clone())))
    }
}

impl fmt::Debug for SharedTokens {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SharedTokens")
    }
}

impl Runner {
    pub(super) async fn acquire(&mut self, program: &TokenProgram, request: &RequestProgram) -> Result<(), Flow> {
        let grant = self.session.render(&self.program.templates, |renderer| program.render(renderer));
        let grant = grant.map_err(|reason| self.record_unsent(request, &reason))?;
        let slot = self.find_slot(program, grant);
        let began = Instant::now();
        let result = self.await_token(program, &slot).await?;
        // An arrival waits for its token as it waits for a user.
        self.lag_us = self.lag_us.map(|lag_us| lag_us + began.elapsed().as_micros() as u64);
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
    ) -> Result<Result<Token, Arc<str>>, Flow> {
        loop {
            let refresh_token = slot.state().refresh_token.clone();
            let request = match program.build_request(&slot.grant, refresh_token.as_deref()) {
                Ok(request) => request,
                Err(reason) => return Ok(Err(reason.into())),
            };
            let outcome = self.exchange(program.endpoint, &request).await?;
            let result = match &outcome.result {
                // Refresh tokens expire too: the grant itself is next.
                Ok(response) if refresh_token.is_some() && matches!(response.status, 400 | 401 | 403) => {
                    slot.state().refresh_token = None;
                    continue;
                }
                Ok(response) => Token::parse(response.status, &response.body, program.rules.default_lifetime),
                Err(error) => Err(error.to_string()),
            };
            let exchange = HttpExchange::new(&request, &outcome);
            let result = result.map_err(|reason| {
                Arc::<str>::from(format!("OAuth 2 token request: {}", self.mask(&reason, Some(&exchange))))
            });
            // The delay of an arrival belongs to the request that needs the token.
            let lag_us = self.take_lag_us();
            self.record_outcome(
                &Answer { endpoint: program.endpoint, request: Cow::Owned(request), outcome },
                result.as_ref().err().map(|reason| &**reason),
            );
            self.put_lag_back(lag_us);
            return Ok(result);
        }
    }
}
