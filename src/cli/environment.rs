//! The surroundings that the command line depends on: variables, directories and the machine.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};

use akrida_config::ConfigContext;
use akrida_config::limits::CONFIG_BYTES_MAX;
use akrida_os::file::read_up_to;
use nix::unistd::{AccessFlags, access};

/// The surroundings of the process, as plain data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Environment {
    /// The environment variables.
    pub variables: BTreeMap<OsString, OsString>,
    /// The home directory, which is searched for `.locust.conf`.
    pub home: Option<PathBuf>,
    /// The base of relative paths, which is searched for `locust.conf`, `pyproject.toml` and `akrida.yml`.
    pub current_dir: PathBuf,
    /// The cores that this process may use.
    pub cores: NonZeroUsize,
    /// The name of this machine.
    pub host_name: String,
    /// The number of this process.
    pub process_id: u32,
    /// The default parent of the masters' data directories.
    pub data_root: PathBuf,
    /// Whether the program was started under the name `locust`.
    pub is_named_locust: bool,
}

/// Where programs of this system keep data, and what we use of it.
const SYSTEM_DATA: (&str, &str) = ("/var/lib", "/var/lib/akrida");

/// Where masters keep data if they may not write to the system's place.
const LOCAL_DATA: &str = "./akrida-data";

impl Environment {
    /// The environment of this process. Where the system provides no value, the fallbacks are no home directory, one
    /// core, and `.` for the current directory.
    #[must_use]
    pub fn of_process() -> Self {
        Self {
            variables: std::env::vars_os().collect(),
            home: std::env::home_dir(),
            current_dir: std::env::current_dir().unwrap_or_else(|_| PathBuf::from(".")),
            cores: std::thread::available_parallelism().unwrap_or(NonZeroUsize::MIN),
            host_name: nix::unistd::gethostname()
                .ok()
                .and_then(|name| name.into_string().ok())
                .filter(|name| !name.is_empty())
                .unwrap_or_else(|| "localhost".to_owned()),
            process_id: std::process::id(),
            data_root: data_root(),
            is_named_locust: std::env::args_os().next().is_some_and(|program| Path::new(&program).ends_with("locust")),
        }
    }

    /// What configurations depend on, for `use_it`.
    pub fn with_surroundings<T>(&self, use_it: impl FnOnce(&ConfigContext<'_>) -> T) -> T {
        let variable = |name: &str| self.variable(name).and_then(OsStr::to_str).map(str::to_owned);
        let read_file = |path: &Path| read_up_to(&self.current_dir.join(path), CONFIG_BYTES_MAX);
        use_it(&ConfigContext {
            variable: &variable,
            read_file: &read_file,
            host_name: &self.host_name,
            process_id: self.process_id,
            cores: self.cores,
            data_root: &self.data_root,
        })
    }

    /// The value of a variable. An empty one counts as not set.
    #[must_use]
    pub fn variable(&self, name: &str) -> Option<&OsStr> {
        self.variables.get(OsStr::new(name)).map(OsString::as_os_str).filter(|value| !value.is_empty())
    }
}

/// The system's place for data if this process can write there, or else one in the current directory.
fn data_root() -> PathBuf {
    let (parent, own) = (Path::new(SYSTEM_DATA.0), Path::new(SYSTEM_DATA.1));
    let writable = |directory: &Path| access(directory, AccessFlags::W_OK | AccessFlags::X_OK).is_ok();
    if writable(own) || (!own.exists() && writable(parent)) { own.to_owned() } else { PathBuf::from(LOCAL_DATA) }
}
