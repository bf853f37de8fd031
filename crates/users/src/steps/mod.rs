//! Runs the steps of a task.

pub(crate) mod compiler;
pub mod metrics;
pub(crate) mod page;
mod parallel;
pub mod program;
pub(crate) mod replay;
pub(crate) mod request;
pub(crate) mod request_body;
pub(crate) mod request_headers;
pub(crate) mod request_program;
pub mod step_kinds;
pub(crate) mod stream_step;
mod submit;
mod submit_program;
pub(crate) mod websocket;
mod websocket_handshake;
pub(crate) mod websocket_program;

use std::sync::Arc;

use akrida_http::observe::Event;
use akrida_model::stats::recorder::EndpointId;
use akrida_scenario::model::ValueTemplate;
use akrida_scenario::parse_step_wait;
use akrida_template::{Condition, Template};
use minijinja::Value;

use self::program::{Action, Times, repetitions};
use super::runner::Runner;
use crate::flow::Flow;

/// The variable that counts the rounds of a loop.
pub(crate) const LOOP_INDEX: &str = "loop_index";

/// Iterations of a loop after which a user that waits for nothing gives way.
const GIVE_WAY_EVERY: u64 = 64;

impl Runner {
    /// Runs steps until one of them ends the task.
    pub(crate) async fn run_steps(&mut self, steps: &[Action]) -> Flow {
        for step in steps {
            if self.is_cut() {
                return Flow::Cut;
            }
            self.show_secrets();
            let flow = match step {
                Action::Request(request) => self.request(request).await,
                Action::Visit(request) => Box::pin(self.visit(request)).await,
                Action::Submit(submit) => Box::pin(self.submit(submit)).await,
                Action::Replay(request) => Box::pin(self.replay(request)).await,
                Action::Stream(stream) => Box::pin(self.stream_step(stream)).await,
                Action::WebSocket(conversation) => Box::pin(self.websocket(conversation)).await,
                Action::Registered(step) => step.run(self).await,
                Action::Wait(wait) => self.pause_within(wait).await,
                Action::TemplatedWait(wait) => Box::pin(self.templated_wait(wait)).await,
                Action::Parallel(parallel) => Box::pin(self.parallel_step(parallel)).await,
                Action::If { condition, then, otherwise } => match self.holds(condition) {
                    Ok(true) => Box::pin(self.run_steps(then)).await,
                    Ok(false) => Box::pin(self.run_steps(otherwise)).await,
                    Err(flow) => flow,
                },
                Action::Repeat { times, until, steps } => match self.times(times) {
                    Ok(times) => Box::pin(self.repeat(times, until.as_ref(), steps)).await,
                    Err(flow) => flow,
                },
                Action::Group { endpoint, steps } => Box::pin(self.group_step(*endpoint, steps)).await,
                Action::Log(text) => self.log_step(text),
                Action::Set(values) => self.set_variables(values),
                Action::Record(recordings) => self.record_step(recordings),
                Action::Fail(text) => self.fail_step(text),
                Action::ClearCookies => {
                    self.session.client.clear_cookies();
                    Flow::Continue
                }
                Action::Interrupt => Flow::Interrupt,
                Action::StopUser => self.stop_itself(),
            };
            if let Some(observer) = &self.context.observer {
                self.show_secrets();
                observer.see(&Event::Variables(self.session.variables()));
            }
            if flow != Flow::Continue {
                return flow;
            }
        }
        Flow::Continue
    }

    async fn repeat(&mut self, times: u64, until: Option<&Condition>, steps: &[Action]) -> Flow {
        let name: Arc<str> = LOOP_INDEX.into();
        let outer = self.session.get(&name);
        let flow = self.rounds(&name, times, until, steps).await;
        self.session.restore(&name, outer);
        flow
    }

    async fn rounds(&mut self, name: &Arc<str>, times: u64, until: Option<&Condition>, steps: &[Action]) -> Flow {
        for index in 0..times {
            self.session.set(name, Value::from(index));
            let flow = self.run_steps(steps).await;
            if flow != Flow::Continue {
                return flow;
            }
            match self.was_last_round(index, until).await {
                Ok(false) => {}
                Ok(true) => break,
                Err(flow) => return flow,
            }
        }
        Flow::Continue
    }

    /// Yields every few rounds of a loop. Returns whether the loop's condition ends it.
    pub(crate) async fn was_last_round(&mut self, index: u64, until: Option<&Condition>) -> Result<bool, Flow> {
        if index % GIVE_WAY_EVERY == GIVE_WAY_EVERY - 1 {
            self.give_way().await;
        }
        until.map_or(Ok(false), |until| self.holds(until))
    }

    /// Times steps as one transaction. One that was cut short by a stop is no transaction and is not recorded.
    async fn group_step(&mut self, endpoint: EndpointId, steps: &[Action]) -> Flow {
        let group = self.begin_group(endpoint);
        let flow = self.run_steps(steps).await;
        if flow == Flow::Cut {
            return flow;
        }
        // A task also ends early for a request that this machine could not send, which is no failed sample.
        self.record_group(group, flow == Flow::EndTask);
        flow
    }

    /// Whether a condition holds for this user. One that cannot be evaluated ends the task.
    pub(crate) fn holds(&mut self, condition: &Condition) -> Result<bool, Flow> {
        let held = self.session.render(&self.program.templates, |renderer| {
            renderer.templates.holds(condition, renderer.variables).map_err(|error| error.to_string())
        });
        held.map_err(|reason| self.exception(&reason))
    }

    /// How often steps are repeated. A number that cannot be rendered ends the task.
    pub(crate) fn times(&mut self, times: &Times) -> Result<u64, Flow> {
        let template = match times {
            Times::Fixed(times) => return Ok(*times),
            Times::Rendered(template) => template,
        };
        let times = self.session.render(&self.program.templates, |renderer| {
            renderer.text(template).map_err(|error| error.to_string()).and_then(|text| repetitions(&text))
        });
        times.map_err(|reason| self.exception(&reason))
    }

    /// Pauses for what a template gives. Anything but a wait time ends the task.
    async fn templated_wait(&mut self, template: &Template) -> Flow {
        let wait = self.session.render(&self.program.templates, |renderer| {
            renderer.text(template).map_err(|error| error.to_string()).and_then(|text| parse_step_wait(&text))
        });
        match wait {
            Ok(wait) => self.pause_within(&wait).await,
            Err(reason) => self.exception(&format!("wait: {reason}")),
        }
    }

    fn log_step(&mut self, template: &Template) -> Flow {
        let rendered = self.session.render(&self.program.templates, |renderer| renderer.text(template));
        match (rendered, self.context.observer.as_deref()) {
            (Err(error), _) => return self.exception(&error.to_string()),
            (Ok(text), Some(observer)) => observer.see(&Event::Logs(&text)),
            (Ok(text), None) => tracing::info!(user = self.spec.index.0, "{}", self.mask(&text, None)),
        }
        Flow::Continue
    }

    fn fail_step(&mut self, template: &Template) -> Flow {
        let text = self.session.render(&self.program.templates, |renderer| {
            renderer.text(template).map(|text| text.into_owned()).map_err(|error| error.to_string())
        });
        self.exception(&text.unwrap_or_else(|reason| reason))
    }

    /// Sets variables in order; each sees the ones before it.
    pub(crate) fn set_variables(&mut self, values: &[(Arc<str>, ValueTemplate)]) -> Flow {
        for (name, template) in values {
            match self.session.render(&self.program.templates, |renderer| renderer.value(template)) {
                Ok(value) => self.session.set(name, value),
                Err(error) => return self.exception(&error.to_string()),
            }
        }
        Flow::Continue
    }

    /// Records an error of scenario code outside of a request. It ends the task.
    pub(crate) fn exception(&mut self, message: &str) -> Flow {
        self.failures += 1;
        self.has_succeeded = false;
        self.instant_failures = self.instant_failures.saturating_add(1);
        let class = &self.program.classes[self.spec.class].name;
        let user = self.spec.index.0;
        let masked = self.mask(message, None);
        let is_news = self.context.recorder.borrow_mut().record_exception(&masked, &format!("in user class {class}"));
        // Users that do nothing but fail would write hundreds of thousands of lines a second.
        match (self.context.observer.as_deref(), is_news) {
            (Some(observer), _) => observer.see(&Event::Raises(message)),
            (None, true) => tracing::warn!(user, %class, "{}", self.context.capture.mask(&masked)),
            (None, false) => tracing::debug!(user, %class, "{}", self.context.capture.mask(&masked)),
        }
        Flow::EndTask
    }
}
