//! Locust processes that the bridge starts by itself.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use actix::{Addr, AsyncContext, Context, Handler, Message};

use super::Bridge;
use crate::limits;
use crate::python::process::{Exited, Process};
use crate::python::traceback;
use crate::python::worker::Launch;

/// The processes that a bridge has started.
#[derive(Debug, Default)]
pub(super) struct Processes {
    launch: Option<(Launch, SocketAddr)>,
    running: Vec<Option<Process>>,
    /// Why one of them could not get ready.
    failure: Option<Arc<str>>,
    /// Whether one that dies is started again.
    pub(super) are_kept: bool,
    /// How many have quit, and stay away.
    quits: usize,
    /// Their resident memory, for the caller that had them started.
    pub(super) memory_bytes: Arc<AtomicU64>,
}

/// The process of this number has ended.
#[derive(Debug, Message)]
#[rtype(result = "()")]
struct HasEnded(usize, Exited);

impl Processes {
    /// Starts so many of them, which connect to a master at this address.
    pub(super) fn start(&mut self, launch: Launch, master: SocketAddr, count: usize, bridge: &Addr<Bridge>) {
        self.launch = Some((launch, master));
        self.running = (0..count).map(|_| None).collect();
        (0..count).for_each(|number| self.start_one(number, bridge));
    }

    /// How many there are, those that have ended included.
    pub(super) fn count(&self) -> usize {
        self.running.len()
    }

    /// Whether one of them has not ended.
    pub(super) fn are_running(&self) -> bool {
        self.running.iter().any(Option::is_some)
    }

    /// Why one of them could not get ready.
    pub(super) fn failure(&self) -> Option<Arc<str>> {
        self.failure.clone()
    }

    fn start_one(&mut self, number: usize, bridge: &Addr<Bridge>) {
        let Some((launch, master)) = &self.launch else { return };
        let hears = bridge.clone();
        match launch.start(number, *master, move |ended| hears.do_send(HasEnded(number, ended))) {
            Ok(process) => self.running[number] = Some(process),
            // In mid-run it is tried again, like one that has died: memory may be short only now.
            Err(error) => {
                let error = io::Error::other(format!("{} cannot be started: {error}", launch.python.display()));
                bridge.do_send(HasEnded(number, Exited { status: Err(error), last_lines: Vec::new() }));
            }
        }
    }

    fn ended(&mut self, number: usize, ended: &Exited) {
        self.running[number] = None;
        let directory = self.launch.as_ref().and_then(|(launch, _)| Some(launch.unpacked.as_ref()?.path()));
        let output = traceback::shortened(&ended.last_lines, directory);
        let failure = match &ended.status {
            Ok(status) => format!("a Locust process has ended ({status}):\n{output}"),
            Err(error) => format!("a Locust process is missing: {error}"),
        };
        self.failure = Some(failure.into());
    }
}

impl Handler<HasEnded> for Bridge {
    type Result = ();

    fn handle(&mut self, HasEnded(number, ended): HasEnded, context: &mut Context<Self>) {
        self.processes.ended(number, &ended);
        if self.processes.are_kept {
            let failure = self.processes.failure().unwrap_or_default();
            // By then its last messages are here: whether it has quit.
            context.run_later(limits::RESTART_AFTER, move |bridge, context| {
                bridge.replace(number, &failure, &context.address());
            });
        } else if let Some(status) = ended.status.ok().filter(|status| status.code().is_none()) {
            tracing::warn!(%status, "a Locust process was killed");
        }
        self.go_on(context);
    }
}

impl Bridge {
    /// Starts another process in the place of one that has died. As many as have quit stay away: which of them does not
    /// matter, for they are all alike.
    fn replace(&mut self, number: usize, failure: &str, bridge: &Addr<Self>) {
        if !self.processes.are_kept {
            return;
        }
        if self.processes.quits < self.session.quits() {
            self.processes.quits += 1;
            tracing::info!("a Locust process quit at the locustfile's request; other processes take over its users");
            return;
        }
        tracing::error!("{failure}\nstarting another one");
        self.processes.start_one(number, bridge);
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::{PermissionsExt, symlink};
    use std::time::Duration;

    use actix::Actor;

    use super::*;
    use crate::bridge::BridgeMode;
    use crate::bridge::messages::{Listen, StartProcesses};
    use crate::python::process::Console;

    #[actix::test]
    async fn a_process_that_cannot_be_started_in_mid_run_is_tried_again() {
        let directory = tempfile::tempdir().expect("a folder");
        let [there, missing, sign] = ["there", "missing", "sign"].map(|name| directory.path().join(name));
        fs::create_dir(&there).expect("a folder");
        fs::write(there.join("python"), format!("#!/bin/sh\ntouch '{}'\n", sign.display())).expect("a file");
        fs::set_permissions(there.join("python"), fs::Permissions::from_mode(0o755)).expect("it is ours");

        let mut bridge = Bridge::new(BridgeMode::Owning);
        bridge.processes.are_kept = true;
        let bridge = bridge.start();
        let listening = bridge.send(Listen { address: "127.0.0.1:0".to_owned() }).await.expect("it lives");
        listening.expect("a free port");
        let console = Console::default();
        let launch = Launch::new(missing.join("python"), "l.py".into(), console);
        let start = StartProcesses { launch, count: 1, memory_bytes: Arc::default(), capture: Arc::default() };
        bridge.send(start).await.expect("it lives");

        symlink(&there, &missing).expect("a link");
        let started = async {
            while !sign.exists() {
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(30), started).await.expect("it is started as soon as it can be");
    }
}
