//! Configurations of masters and workers.

use std::io;
use std::path::Path;

use akrida_config::{ConfigContext, ConfigFile, MasterOverrides, WorkerOverrides, read};

/// A configuration is understood, or has problems; what is understood can be printed.
pub fn config(bytes: &[u8]) {
    let Ok(text) = std::str::from_utf8(bytes) else { return };
    let surroundings = ConfigContext {
        variable: &|name| (name == "A").then(|| "1".to_owned()),
        read_file: &|_| Err(io::ErrorKind::NotFound.into()),
        host_name: "machine",
        process_id: 7,
        cores: std::num::NonZeroUsize::MIN,
        data_root: Path::new("data"),
    };
    match read(Path::new("c.yml"), text, &surroundings) {
        Err(problems) => assert!(!problems.is_empty()),
        Ok(ConfigFile::Master(file)) => {
            for node in file.names().into_iter().map(Some).chain([None]) {
                let overrides = MasterOverrides { node, ..MasterOverrides::default() };
                if let Ok(config) = file.clone().resolve(overrides, &surroundings) {
                    assert!(!config.settings_text().is_empty());
                }
            }
        }
        Ok(ConfigFile::Worker(file)) => {
            if let Ok(config) = file.resolve(WorkerOverrides::default(), &surroundings) {
                assert!(!config.settings_text().is_empty());
            }
        }
    }
}
