//! What a process has said when it ends, be it that programs which it has started go on and hold its pipes open.

use std::io::{self, ErrorKind, Read};
use std::process::{Command, Output, Stdio};
use std::sync::{Arc, Mutex, mpsc};
use std::thread;

use crate::limits::LAST_WORDS_WAIT;

/// Takes in what a process says, on a thread of its own.
#[derive(Debug)]
pub(super) struct Listener<T> {
    said: Arc<Mutex<T>>,
    /// Ends when nothing more can come.
    listening: mpsc::Receiver<()>,
}

impl<T: Default + Send + 'static> Listener<T> {
    /// Starts a thread of this name that takes in everything until there is no more.
    pub(super) fn start(name: String, listen: impl FnOnce(&Mutex<T>) + Send + 'static) -> io::Result<Self> {
        let (is_on, listening) = mpsc::channel();
        let said = Arc::<Mutex<T>>::default();
        let heard = Arc::clone(&said);
        thread::Builder::new().name(name).spawn(move || {
            listen(&heard);
            drop(is_on);
        })?;
        Ok(Self { said, listening })
    }

    /// What was said. The process has ended: what is still to come from it takes a moment at most.
    pub(super) fn last_words(self) -> T {
        // Others may hold the pipe open for as long as they like.
        let _ = self.listening.recv_timeout(LAST_WORDS_WAIT);
        self.said.lock().map(|mut said| std::mem::take(&mut *said)).unwrap_or_default()
    }
}

/// Runs a program to its end, and gives back what it has said until then.
pub(super) fn output(command: &mut Command) -> io::Result<Output> {
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
    let (stdout, stderr) = (all_of(child.stdout.take())?, all_of(child.stderr.take())?);
    let status = child.wait()?;
    Ok(Output { status, stdout: stdout.last_words(), stderr: stderr.last_words() })
}

/// Takes in all that comes from a pipe.
pub(super) fn all_of(pipe: Option<impl Read + Send + 'static>) -> io::Result<Listener<Vec<u8>>> {
    Listener::<Vec<u8>>::start("locust-answer".to_owned(), move |said| {
        let Some(mut pipe) = pipe else { return };
        let mut part = [0; 8 * 1_024];
        loop {
            match pipe.read(&mut part) {
                Ok(0) => return,
                Ok(length) => {
                    let Ok(mut said) = said.lock() else { return };
                    said.extend_from_slice(&part[..length]);
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(_) => return,
            }
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_is_not_waited_for_that_another_one_has_started() {
        let output = output(Command::new("sh").args(["-c", "sleep 60 & echo $!; echo well >&2"])).expect("a shell");
        let pid = String::from_utf8_lossy(&output.stdout).into_owned();
        assert!(output.status.success() && output.stderr == b"well\n", "{output:?}");
        let ended = Command::new("sh").arg("-c").arg(format!("kill {pid}")).status().expect("a shell");
        assert!(ended.success(), "it went on: {pid}");
    }
}
