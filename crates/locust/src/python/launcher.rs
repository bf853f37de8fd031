//! A project's own program, which calls Locust's `main` under `akrida exec`. Its Python code is in `python/launcher`.

use std::os::unix::net::UnixStream;
use std::process::Command;
use std::sync::OnceLock;
use std::{env, io, thread};

use super::fork_server::ForkServer;
use super::process::BOOTSTRAP;

/// The modules that `akrida exec` puts on `PYTHONPATH`, by the names of their files.
pub const MODULES: [(&str, &str); 4] = [
    ("sitecustomize.py", include_str!("../../python/launcher/sitecustomize.py")),
    ("_akrida_launcher.py", include_str!("../../python/launcher/_akrida_launcher.py")),
    ("_akrida_fork_server.py", include_str!("../../python/akrida_runtime/fork_server.py")),
    ("_akrida_bootstrap.py", BOOTSTRAP),
];

/// Names the socket on which the launcher of this process serves forks.
const SOCKET_VARIABLE: &str = "AKRIDA_LAUNCHER";

/// Names the Python for locustfiles. A launcher sets it to its own.
pub const PYTHON_VARIABLE: &str = "AKRIDA_PYTHON";

static LAUNCHER: OnceLock<ForkServer> = OnceLock::new();

/// Connects to the launcher that has started this process, if one has. This process then ends with it, as Locust would.
///
/// # Errors
/// If it cannot be reached.
pub fn connect() -> io::Result<()> {
    let Some(path) = env::var_os(SOCKET_VARIABLE) else { return Ok(()) };
    let socket = UnixStream::connect(path)?;
    let mut watched = socket.try_clone()?;
    LAUNCHER.get_or_init(|| ForkServer(socket));
    let watch = move || {
        // It never writes, and an error means the same as the end.
        let _ = io::copy(&mut watched, &mut io::sink());
        akrida_os::die("the program that has started it is gone");
    };
    thread::Builder::new().name("launcher".to_owned()).spawn(watch).map(drop)
}

/// The launcher, if it runs in this Python.
pub(super) fn find_for(python: &Command) -> Option<&'static ForkServer> {
    LAUNCHER.get().filter(|_| env::var_os(PYTHON_VARIABLE).is_some_and(|own| own == python.get_program()))
}
