//! The incarnation of a user that is debugged: alone, on the caller's thread, and by default through each task once.

use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use akrida_http::observe::Event;
use akrida_model::ids::UserIndex;
use akrida_samples::exchange::parse_head;
use akrida_samples::mask::find_in_message;

use crate::flow::Flow;
use crate::runner::Runner;
use crate::session::stop::{Phase, StopSignal};
use crate::shared::context::SharedContext;
use crate::shared::user_spec::{StopMode, UserSpec};
use crate::steps::program::{ClassProgram, Program, SetProgram, TaskProgram};

/// Runs one user of `class`, an index into the scenario's classes. With a run time it behaves as in a run of that
/// length. Without one it runs `on_start`, then each task that has a weight once, in file order and without pauses,
/// then `on_stop`. Its measurements are in the context's recorder.
pub async fn live(context: &SharedContext, class: usize, run_time: Option<Duration>) {
    let program = Rc::new(Program::new(context));
    let spec = UserSpec { index: UserIndex(0), class, intended_start_us: context.clock.now_us() };
    let stop = Rc::new(StopSignal::default());
    let mut runner = Runner::new(Rc::clone(context), Rc::clone(&program), spec, Rc::clone(&stop));
    let Some(run_time) = run_time else { return runner.rehearse(&program.classes[class]).await };
    let order = async {
        tokio::time::sleep(run_time).await;
        stop.order(StopMode::Now);
        std::future::pending::<()>().await;
    };
    let life = pin!(runner.run());
    tokio::select! {
        biased;
        _ = stop.unless(Phase::Dead, life) => {}
        () = order => {}
    }
}

impl Runner {
    async fn rehearse(&mut self, class: &ClassProgram) {
        if self.draw_rows().await != Flow::Continue {
            return;
        }
        let flow = self.start(class).await;
        if flow != Flow::StopUser && (self.living.is_some() || !class.is_native) {
            self.rehearse_set(&class.tasks, "").await;
        }
        self.finish(class).await;
    }

    /// A step that ends the user ends the task alone: the next one is to be seen as well.
    async fn rehearse_set(&mut self, set: &SetProgram, around: &str) {
        let weighted = set.tasks.iter().zip(&set.names).filter(|(_, (_, weight))| *weight > 0);
        for (at, (task, (name, _))) in weighted.enumerate() {
            // As in a run: the first task has the rows that the user started with, nested ones those around them.
            if at > 0 && around.is_empty() && self.draw_rows().await != Flow::Continue {
                return;
            }
            let name = format!("{around}{name}");
            match task {
                TaskProgram::Steps(steps) => {
                    self.context.show(&Event::Begins(&name));
                    Box::pin(self.run_steps(steps)).await;
                }
                TaskProgram::Native(place) => {
                    self.context.show(&Event::Begins(&name));
                    self.run_native(*place).await;
                }
                TaskProgram::Set(inner) => Box::pin(self.rehearse_set(inner, &format!("{name}."))).await,
            }
        }
    }
}

/// The secrets that an event holds, which an observer masks from then on.
#[must_use]
pub fn find_secrets(event: &Event<'_>) -> Vec<String> {
    match event {
        Event::Secrets(values) => values.to_vec(),
        Event::Sends(sent) => [
            find_in_message(&[], sent.url.as_bytes()),
            find_in_message(&parse_head(sent.head.as_bytes()), sent.body.unwrap_or_default()),
        ]
        .concat(),
        Event::Receives(response, _) => find_in_message(&response.headers.all(), &response.body),
        Event::CallEnds(_, fields, _) => find_in_message(fields, &[]),
        Event::SendsMessage(content) | Event::ReceivesMessage(content) => find_in_message(&[], content),
        Event::ReceivesEvent(event) => find_in_message(&[], event.data().as_bytes()),
        _ => Vec::new(),
    }
}
