//! The host's part in the old side of a paired run. That process follows the run, and only its `quit` changes it.

use std::sync::Arc;

use akrida_kind::host::Load;
use akrida_model::ids::RunId;
use akrida_notice::Code;
use tokio::sync::watch;

use super::Task;
use crate::host::RunSetup;
use crate::host::connection::{Connection, Incoming};
use crate::host::local_users::LocalReports;
use crate::host::old_side::LoadedOldSide;
use crate::host::protocol::{Command, Event};
use crate::message::from_worker;
use crate::python::frames;

pub(super) struct OldSide {
    pub(super) connection: Connection,
    pub(super) reports: watch::Sender<LocalReports>,
    run: RunId,
    target: Arc<str>,
    has_begun: bool,
    /// Whether its `test_start` is done. In an open model, the launch of the new side waits for that.
    is_started: bool,
    held_launch: Option<(Load, Option<f64>)>,
    is_ending: bool,
}

impl Task {
    pub(super) fn take_old_side(&mut self, loaded: LoadedOldSide) {
        let LoadedOldSide { controller, run, target, reports, capture, link } = loaded;
        let mut connection = match Connection::open(controller) {
            Ok(connection) => connection,
            Err(error) => {
                return self.raise(
                    Code::LocustProcessFault,
                    format!("the Locust process of the old side cannot be reached: {error}"),
                );
            }
        };
        connection.command(&Command::Capture(capture));
        link.into_iter().for_each(|link| connection.command(&Command::Connect(link)));
        let (has_begun, is_started, is_ending) = Default::default();
        self.old_side =
            Some(OldSide { connection, reports, run, target, has_begun, is_started, held_launch: None, is_ending });
    }

    /// The old side, if it is that of the attached run.
    fn find_old_side(&mut self) -> Option<(&mut OldSide, &RunSetup)> {
        let attachment = &self.attached.as_ref()?.attachment;
        Some((self.old_side.as_mut().filter(|old| old.run == attachment.run)?, &attachment.setup))
    }

    /// Passes on a command that controls the load.
    pub(super) fn command_old_side(&mut self, command: &Command) {
        if !matches!(command, Command::Start | Command::Launched | Command::Edit(_) | Command::Reset | Command::Stop) {
            return;
        }
        let Some((old, setup)) = self.find_old_side() else { return };
        if !std::mem::replace(&mut old.has_begun, true) {
            let settings = setup.settings.with_host(&old.target);
            old.connection.command(&Command::Begin { settings, is_open: setup.is_open });
        }
        old.connection.command(command);
    }

    /// Launches the run once `test_start` is done on both sides.
    pub(super) fn launch(&mut self, load: Load, run_time_s: Option<f64>) {
        match self.find_old_side().filter(|(old, _)| !old.is_started) {
            Some((old, _)) => old.held_launch = Some((load, run_time_s)),
            None => self.owned_run().into_iter().for_each(|run| run.launch(load, run_time_s)),
        }
    }

    fn release_launch(&mut self) {
        let Some(old) = &mut self.old_side else { return };
        old.is_started = true;
        if let Some((load, run_time_s)) = old.held_launch.take() {
            self.launch(load, run_time_s);
        }
    }

    /// Has the old side run its last listeners, and returns whether it has yet to exit. They run before those of the new
    /// side, so a file that both write describes the new one.
    pub(super) fn end_old_side(&mut self) -> bool {
        let Some(old) = &mut self.old_side else { return false };
        if !std::mem::replace(&mut old.is_ending, true) {
            old.connection.command(&Command::End { figures: None, is_unhosted: false });
        }
        true
    }

    pub(super) fn take_from_old_side(&mut self, incoming: Incoming) {
        let Some(old) = &mut self.old_side else { return };
        let problem = match incoming {
            Incoming::Frame(frames::CONTROL, body) => match serde_json::from_slice(&body) {
                Ok(event) => return self.take_event_of_old_side(event),
                Err(error) => format!("a request of the locustfile is not valid: {error}"),
            },
            Incoming::Frame(_, body) => match from_worker::read(&body) {
                Ok(message) => return old.reports.send_modify(|reports| reports.add(message)),
                Err(error) => format!("a report of Locust is not valid: {error}"),
            },
            Incoming::Exited(exited) => {
                self.drop_old_side(false);
                let status = exited.status.map_or_else(|error| error.to_string(), |status| status.to_string());
                format!("the Locust process has ended abruptly ({status})")
            }
        };
        self.raise(Code::LocustProcessFault, format!("on the old side: {problem}"));
    }

    fn take_event_of_old_side(&mut self, event: Event) {
        let Some(old) = &mut self.old_side else { return };
        match event {
            Event::Launch { .. } => self.release_launch(),
            Event::Stopped => old.reports.send_modify(|reports| reports.mark_stopped(true)),
            Event::Ended => old.connection.command(&Command::Quit),
            Event::Exit(code) => {
                if let Some(code @ 1..) = code {
                    self.raise(
                        Code::ExitCodeIgnored,
                        format!("on the old side, the locustfile chose exit code {code}; only the new side's counts"),
                    );
                }
                self.drop_old_side(true);
            }
            Event::Stop(_) => self.take_event(event),
            // What both sides raise is logged once.
            Event::Notice(_) | Event::Error(_) => self.take_event(event),
            _ => {}
        }
    }

    fn drop_old_side(&mut self, is_complete: bool) {
        self.release_launch();
        self.old_side
            .take()
            .iter()
            .for_each(|old| old.reports.send_modify(|reports| reports.mark_stopped(is_complete)));
    }
}
