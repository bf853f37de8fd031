//! The step `submit`, and the requests that fetch its pages.

use std::borrow::Cow;
use std::rc::Rc;

use akrida_http::Method;
use akrida_http::target::Target;
use akrida_model::http::headers::Headers as _;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::metrics::builtin::CREDENTIALS_WITHHELD;
use akrida_model::stats::recorder::EndpointId;
use akrida_scenario::submit::is_page;

use super::page::Page;
use super::request_program::{RequestProgram, text};
use super::submit_program::{FilledForm, SubmitProgram};
use crate::auth::retry::Retryable;
use crate::flow::Flow;
use crate::protocols::recording::Answer;
use crate::runner::Runner;

impl FilledForm<'_> {
    fn find_endpoint(&self, user: &mut Runner) -> Result<EndpointId, String> {
        let step = &self.program.step;
        let name = if step.is_named {
            let name = user.session.render(&user.program.templates, |renderer| text(renderer, &step.request.name))?;
            Rc::from(&*user.context.mask(&name))
        } else {
            user.mask(&self.path, None)
        };
        Ok(user.context.recorder.borrow_mut().endpoint(&EndpointKey::request(self.method().as_str(), &name)))
    }
}

impl<'r> Retryable<'r> for &'r FilledForm<'r> {
    type Reply = Answer<'r>;

    fn request(self) -> &'r RequestProgram {
        &self.sender.request
    }

    async fn send_once(self, user: &mut Runner) -> Result<Answer<'r>, Flow> {
        let request = self.request();
        let endpoint = self.find_endpoint(user).map_err(|reason| user.record_unsent(request, &reason))?;
        let rendered = user.session.render(&user.program.templates, |renderer| self.render(renderer));
        let ready = rendered.map(Cow::Owned).and_then(|mut outgoing| {
            user.add_trace_and_credentials(request, &mut outgoing)?;
            Ok(outgoing)
        });
        let outgoing = ready.map_err(|reason| {
            user.record_not_sent(endpoint, &reason);
            Flow::EndTask
        })?;
        user.context.recorder.borrow_mut().add(&CREDENTIALS_WITHHELD, self.sender.withholds.into());
        let outcome = user.exchange(endpoint, &outgoing).await?;
        Ok(Answer { endpoint, request: outgoing, outcome })
    }

    async fn take_challenge(self, user: &mut Runner, answer: &Answer<'r>) -> Result<bool, Flow> {
        self.request().take_challenge(user, answer).await
    }

    fn is_unauthorized(self, answer: &Answer<'r>) -> bool {
        self.request().is_unauthorized(answer)
    }

    fn record_rejection(self, user: &mut Runner, answer: &Answer<'r>) {
        self.request().record_rejection(user, answer);
    }
}

impl Runner {
    /// Sends a form of the last page. One that cannot be filled in is a failure, and ends the task.
    pub(super) async fn submit(&mut self, program: &SubmitProgram) -> Flow {
        let filled = match self.session.page.clone().as_deref() {
            None => Err("no page to take a form from: request one before this step, outside of `parallel`".to_owned()),
            Some(Err(reason)) => Err((*reason).to_owned()),
            Some(Ok(page)) => {
                let filled = self.session.render(&self.program.templates, |renderer| program.fill(page, renderer));
                let filled = filled.map_err(|reason| format!("on {}, {reason}", page.url.path()));
                filled.map(|form| (form, Rc::clone(&page.requested)))
            }
        };
        let flow = match filled {
            Ok((form, requested)) => self.navigate(&form, Some(requested)).await,
            Err(reason) => self.record_unsent(&program.trusted.request, &reason),
        };
        if !program.keeps_page {
            self.session.page = None;
        }
        flow
    }

    /// Sends a request whose response may be the page of a later `submit`.
    pub(super) async fn visit(&mut self, request: &RequestProgram) -> Flow {
        self.navigate(request, None).await
    }

    /// Sends and records a request, and keeps the page that it leads to. `requested` is given if a form has named the URL.
    async fn navigate<'r, S>(&mut self, step: S, requested: Option<Rc<Target>>) -> Flow
    where
        S: Retryable<'r, Reply = Answer<'r>>,
    {
        let sent = self.send_with_retries(step).await;
        let failed = || Some(Rc::new(Err("the last request failed, so there is no page")));
        let answer = match sent {
            Ok(answer) => answer,
            // `on_stop` may still send a form of the page.
            Err(Flow::Cut) => return Flow::Cut,
            Err(flow) => {
                self.session.page = failed();
                return flow;
            }
        };
        self.session.page = match &answer.outcome.result {
            Err(_) => failed(),
            Ok(response) => {
                let content_type = response.headers.header("content-type");
                let has_content = ![204, 205, 304].contains(&response.status) && answer.request.method != Method::HEAD;
                if has_content && is_page(content_type, &response.body) {
                    let requested = requested.unwrap_or_else(|| Rc::clone(&answer.request.target));
                    Some(Rc::new(Page::new(&answer.request, &answer.outcome.last_hop, response, requested)))
                } else if response.status >= 400 && !content_type.is_some_and(|name| name.contains("json")) {
                    failed()
                } else {
                    self.session.page.take()
                }
            }
        };
        self.judge(step.request(), &answer)
    }
}
