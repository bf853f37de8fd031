//! A node's configuration file, read as its next start would read it.

use std::collections::BTreeMap;
use std::fs;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};

use akrida_config::limits::CONFIG_BYTES_MAX;
use akrida_config::{ConfigContext, ConfigFile, MasterConfig, MasterOverrides};
use akrida_document::problem::Problem;
use akrida_os::file::read_up_to;
use akrida_text::text_file;

/// The shipped units read their variables from this file beside the configuration.
const VARIABLES: &str = "akrida.env";

type Variables = BTreeMap<String, String>;

/// Every method reads the disk, and may block.
pub(crate) struct StartFile {
    pub(crate) path: PathBuf,
    first_variables: Variables,
}

impl StartFile {
    /// `None` if it cannot be read again, as a pipe.
    pub(crate) fn open(path: &Path) -> Option<Self> {
        path.is_file().then(|| Self { path: path.to_owned(), first_variables: read_variables(path) })
    }

    /// Without the command line, which stays as it is.
    pub(crate) fn read_master(&self, node: &str) -> Result<MasterConfig, String> {
        let overrides = MasterOverrides { node: Some(node.to_owned()), ..MasterOverrides::default() };
        self.read(|file, context| match file {
            ConfigFile::Master(written) => written.resolve(overrides, context).map_err(|error| error.to_string()),
            ConfigFile::Worker(_) => Err("it is now the configuration of a worker".to_owned()),
        })
    }

    pub(crate) fn check_worker(&self) -> Result<(), String> {
        self.read(|file, _| match file {
            ConfigFile::Worker(_) => Ok(()),
            ConfigFile::Master(_) => Err("it is now the configuration of a master".to_owned()),
        })
    }

    /// A variable that was in its file at first, and no longer is, would not be set.
    fn read<T>(&self, resolve: impl FnOnce(ConfigFile, &ConfigContext<'_>) -> Result<T, String>) -> Result<T, String> {
        let (name, variables) = (self.path.display(), read_variables(&self.path));
        let inherited = |name: &str| std::env::var(name).ok().filter(|_| !self.first_variables.contains_key(name));
        let read_file = |path: &Path| read_up_to(path, CONFIG_BYTES_MAX);
        let host_name = nix::unistd::gethostname().unwrap_or_default();
        let context = ConfigContext {
            variable: &|name| variables.get(name).cloned().or_else(|| inherited(name)),
            read_file: &read_file,
            host_name: &host_name.to_string_lossy(),
            process_id: 0,
            cores: NonZeroUsize::MIN,
            data_root: Path::new(""),
        };
        let bytes = read_file(&self.path).map_err(|error| format!("{name} cannot be read: {error}"))?;
        let text = text_file::decode(&bytes).map_err(|error| format!("{name}: {error}"))?;
        // Viewers see readiness, and a message about a wrong value might quote a secret.
        let locate = |problems: Vec<Problem>| {
            let place =
                problems.first().map(|problem| format!(":{} ({})", problem.line, problem.path).replace(" ()", ""));
            format!("{name}{} is invalid, as 'akrida check-config' explains", place.unwrap_or_default())
        };
        let file = akrida_config::read(&self.path, &text, &context).map_err(locate)?;
        resolve(file, &context).map_err(|error| format!("{name}: {error}"))
    }
}

/// The variables that the service would be started with.
fn read_variables(config_file: &Path) -> Variables {
    let is_service = std::env::var_os("INVOCATION_ID").is_some();
    let text = is_service.then(|| fs::read_to_string(config_file.with_file_name(VARIABLES)).ok()).flatten();
    let parse = |line: &str| {
        let (name, value) = line.trim().split_once('=').filter(|(name, _)| !name.starts_with(['#', ';']))?;
        Some((name.trim().to_owned(), value.trim().trim_matches(['"', '\'']).to_owned()))
    };
    text.unwrap_or_default().lines().filter_map(parse).collect()
}
