//! The thread that has the view drawn and listens to the keyboard.

use std::io::{self, IsTerminal};
use std::os::fd::AsFd;
use std::panic::resume_unwind;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use akrida_os::shutdown::Signals;
use akrida_results::view::RunView;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::{self, spawn_blocking};
use tokio::time::{Interval, MissedTickBehavior, interval, timeout};

use super::frame::{Moment, frame, waiting};
use super::keys::{Key, KeyAction, keys};
use super::limits::{INPUT_BYTES, INPUT_INTERVAL, REDRAW_INTERVAL, RESTORE_WAIT, ROWS_FOR_LOG_SHARE};
use super::screen;

/// The exit code of a program that ctrl-c ended, as shells have it.
const INTERRUPTED: i32 = 130;

/// A live view on the terminal; it closes when this is dropped.
///
/// While open, it owns the terminal, and SIGINT, SIGTERM and SIGQUIT act like ctrl-c: the first sends
/// [`KeyAction::Stop`], the second [`KeyAction::Quit`], and at the third the view terminates the process. Signals are
/// handled even while the terminal blocks output, as when the connection to it hangs. Closing the terminal (SIGHUP)
/// also stops the run. The handlers stay installed after the view has closed: from then on, these signals have no
/// effect unless the program handles them itself.
#[derive(Debug)]
pub struct LiveView {
    end: Option<oneshot::Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

impl LiveView {
    /// Whether an operator can watch the view: standard input and output are both a terminal that supports cursor
    /// movement, and the process is in its foreground and not running in CI.
    #[must_use]
    pub fn is_possible() -> bool {
        let variable = |name: &str| std::env::var(name).ok();
        io::stdin().is_terminal() && io::stdout().is_terminal() && in_foreground() && is_wanted(variable)
    }

    /// Takes over the terminal and shows the updates from `views` until [`LiveView::finish`]. The user's commands are
    /// sent to `actions`; changes of the user count are dropped while that channel is full. `is_shaped` specifies that
    /// the run follows a load shape, which such changes cannot override.
    ///
    /// # Errors
    /// If the terminal cannot be put into raw mode or already has a live view, or the process lacks the resources.
    pub fn start(
        views: watch::Receiver<Option<Arc<RunView>>>,
        actions: mpsc::Sender<KeyAction>,
        is_shaped: bool,
    ) -> io::Result<Self> {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.thread_name(screen::THREAD).enable_all().build()?;
        let (end, ended) = oneshot::channel();
        let view = {
            let _context = runtime.enter();
            View::new(views, actions, is_shaped)?
        };
        screen::take()?;
        let restored = Restored;
        let thread = std::thread::Builder::new().name(screen::THREAD.to_owned()).spawn(move || {
            let _restored = restored;
            runtime.block_on(view.run(ended));
        })?;
        Ok(Self { end: Some(end), thread: Some(thread) })
    }

    /// Clears the view and gives the terminal back.
    pub fn finish(self) {
        drop(self);
    }
}

impl Drop for LiveView {
    fn drop(&mut self) {
        drop(self.end.take());
        if let Some(thread) = self.thread.take() {
            // If the view panicked, its message was shown and the terminal is restored: the run does not depend on it.
            let _ = thread.join();
        }
    }
}

/// Restores the terminal when it is dropped, however that comes about.
struct Restored;

impl Drop for Restored {
    fn drop(&mut self) {
        screen::restore_terminal();
    }
}

/// Job control stops a background process that touches the terminal's mode. Without job control there is no background.
fn in_foreground() -> bool {
    nix::unistd::tcgetpgrp(io::stdin()).map_or(true, |group| group == nix::unistd::getpgrp())
}

pub(crate) fn is_wanted(variable: impl Fn(&str) -> Option<String>) -> bool {
    let dumb = matches!(variable("TERM").as_deref(), None | Some("" | "dumb"));
    let ci = !matches!(variable("CI").as_deref(), None | Some("" | "0" | "false"));
    !dumb && !ci
}

struct View {
    views: watch::Receiver<Option<Arc<RunView>>>,
    actions: mpsc::Sender<KeyAction>,
    is_shaped: bool,
    interrupts: Signals,
    quit: Signal,
    hangup: Signal,
    /// The latest statistics, and when they arrived.
    latest: Option<(Arc<RunView>, Instant)>,
    /// How often the user has asked for the end.
    ends: u32,
    /// Whether the view still has the terminal.
    has_terminal: bool,
    /// The last drawing, which lasts until the terminal has taken it.
    drawing: Option<task::JoinHandle<io::Result<()>>>,
    coloured: bool,
}

impl View {
    fn new(
        views: watch::Receiver<Option<Arc<RunView>>>,
        actions: mpsc::Sender<KeyAction>,
        is_shaped: bool,
    ) -> io::Result<Self> {
        Ok(Self {
            views,
            actions,
            is_shaped,
            interrupts: Signals::listen()?,
            quit: signal(SignalKind::quit())?,
            hangup: signal(SignalKind::hangup())?,
            latest: None,
            ends: 0,
            has_terminal: true,
            drawing: None,
            coloured: std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty()),
        })
    }

    async fn run(mut self, mut ended: oneshot::Receiver<()>) {
        let (mut look, mut redraw) = (every(INPUT_INTERVAL), every(REDRAW_INTERVAL));
        loop {
            tokio::select! {
                _ = &mut ended => break,
                () = self.interrupts.next() => self.end().await,
                _ = self.quit.recv() => self.end().await,
                _ = self.hangup.recv() => self.lose_terminal().await,
                _ = look.tick(), if self.has_terminal => self.listen().await,
                _ = redraw.tick(), if self.has_terminal => self.draw().await,
            }
        }
        let mut restored = spawn_blocking(screen::restore_terminal);
        loop {
            tokio::select! {
                _ = &mut restored => return,
                () = self.interrupts.next() => self.end().await,
                _ = self.quit.recv() => self.end().await,
            }
        }
    }

    async fn listen(&mut self) {
        match typed() {
            Ok(input) => {
                for key in keys(&input) {
                    self.press(key).await;
                }
            }
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(_) => self.lose_terminal().await,
        }
    }

    async fn press(&mut self, key: Key) {
        match key {
            Key::Users(delta) => self.send(KeyAction::AddUsers(delta)),
            Key::End => self.end().await,
        }
    }

    async fn end(&mut self) {
        self.ends += 1;
        match self.ends {
            1 => self.send(KeyAction::Stop),
            2 => {
                self.give_terminal_back().await;
                self.send(KeyAction::Quit);
            }
            _ => std::process::exit(INTERRUPTED),
        }
    }

    /// Stops the run, because the operator can no longer see it. Repeated calls count once.
    async fn lose_terminal(&mut self) {
        if self.has_terminal {
            self.give_terminal_back().await;
            self.ends = self.ends.max(1);
            self.send(KeyAction::Stop);
        }
    }

    /// Restores the terminal with a timeout, so that a blocked terminal cannot prevent the exit.
    async fn give_terminal_back(&mut self) {
        self.has_terminal = false;
        let _ = timeout(RESTORE_WAIT, spawn_blocking(screen::restore_terminal)).await;
    }

    /// Never waits for the receiving task: if a key press is dropped, the user can repeat it.
    fn send(&self, action: KeyAction) {
        let _ = self.actions.try_send(action);
    }

    /// Has the view drawn again, unless the terminal has still to take the last drawing.
    async fn draw(&mut self) {
        if self.drawing.as_ref().is_some_and(|last| !last.is_finished()) {
            return;
        }
        if let Some(last) = self.drawing.take() {
            match last.await {
                Ok(Ok(())) => {}
                Ok(Err(_)) => return self.lose_terminal().await,
                Err(panic) => resume_unwind(panic.into_panic()),
            }
        }
        let newest = self.views.borrow_and_update().clone();
        if let Some(newest) = newest
            && !self.latest.as_ref().is_some_and(|(latest, _)| Arc::ptr_eq(latest, &newest))
        {
            self.latest = Some((newest, Instant::now()));
        }
        let (columns, rows) = screen::size();
        let size = (columns, rows.saturating_sub((rows / ROWS_FOR_LOG_SHARE).max(1)));
        let (stop_asked, is_shaped) = (self.ends > 0, self.is_shaped);
        let lines = match &self.latest {
            Some((view, arrived)) => frame(view, Moment { since_view: arrived.elapsed(), stop_asked, is_shaped }, size),
            None => waiting(stop_asked, size),
        };
        let coloured = self.coloured;
        self.drawing = Some(spawn_blocking(move || screen::draw(lines, columns, coloured)));
    }
}

fn every(period: Duration) -> Interval {
    let mut interval = interval(period);
    interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
    interval
}

/// What was typed since the last time; an error once the terminal is closed.
///
/// Standard input is shared with other processes and stays in blocking mode, so it is read only when there is something.
fn typed() -> io::Result<Vec<u8>> {
    let stdin = io::stdin();
    let mut polled = [PollFd::new(stdin.as_fd(), PollFlags::POLLIN)];
    poll(&mut polled, PollTimeout::ZERO)?;
    let events = polled[0].revents().unwrap_or(PollFlags::empty());
    if events.intersects(PollFlags::POLLHUP | PollFlags::POLLERR | PollFlags::POLLNVAL) {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    if !events.contains(PollFlags::POLLIN) {
        return Ok(Vec::new());
    }
    let mut bytes = vec![0; INPUT_BYTES];
    match nix::unistd::read(&stdin, &mut bytes)? {
        0 => Err(io::ErrorKind::UnexpectedEof.into()),
        length => Ok(bytes[..length].to_vec()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_view_is_wanted_on_terminals_that_people_look_at() {
        let with = |term: &str, ci: &str| {
            is_wanted(|name| {
                Some(if name == "TERM" { term } else { ci }).filter(|value| *value != "unset").map(Into::into)
            })
        };
        assert!(with("xterm-256color", "unset"));
        assert!(with("linux", "false"));
        assert!(!with("xterm", "true"));
        assert!(!with("dumb", "unset"));
        assert!(!with("unset", "unset"));
    }
}
