//! `akrida init`: a first scenario to start from.

use std::fs::OpenOptions;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// The name of the file in [`FIRST_SCENARIO`].
const USUAL_NAME: &str = "akrida.yml";

/// A small commented scenario. It runs against `akrida target`.
const FIRST_SCENARIO: &str = r#"# A scenario says what kinds of users there are and what they do.
#
#   akrida target
#     serves something to try it on, in another terminal
#   akrida check akrida.yml
#     says what is wrong with this file
#   akrida -f akrida.yml
#     opens the web UI, where you start runs
#   akrida -f akrida.yml -u 10 -r 2 -t 30s --headless
#     runs it at once: 10 users, 2 more each second, for 30 seconds

# Where the requests go; -H on the command line overrides it.
host: http://127.0.0.1:8000

# Fail a run that leaves something unchecked, or whose measurement is INVALID.
strict: true

users:
  Visitor:
    # How often this kind of user is chosen, compared with the others.
    weight: 3
    # The pause between two tasks: 2s, 1s..5s, pacing 5s, throughput 10/s or poisson 2/s.
    wait_time: 1s..3s
    # A user picks one task after another, by weight.
    tasks:
      home:
        weight: 3
        steps:
          - get: /
      missing:
        # -T rare runs only such tasks, -E rare leaves them out.
        tags: [rare]
        steps:
          # A status of 400 or more is a failure unless a check says otherwise.
          - get: /missing
            check: { status: 404 }
"#;

/// Why no scenario was written.
#[derive(Debug, thiserror::Error)]
pub enum InitError {
    /// There is a file of that name, which is left alone.
    #[error("{} exists and is not overwritten", path.display())]
    Exists {
        /// The file.
        path: PathBuf,
    },
    /// The output is YAML, but the file name indicates another format.
    #[error("the first scenario is YAML, so its name ends in .yml or .yaml")]
    NotYaml,
    /// The file cannot be written.
    #[error("{} cannot be written", path.display())]
    Write {
        /// The file.
        path: PathBuf,
        /// Why.
        source: io::Error,
    },
}

/// Writes a commented first scenario to `path`.
///
/// # Errors
/// If its name is not that of a YAML file, if there is a file of that name already, even an empty one, or if it cannot
/// be written.
pub fn write(path: &Path) -> Result<(), InitError> {
    if !path.extension().is_some_and(|extension| extension == "yml" || extension == "yaml") {
        return Err(InitError::NotYaml);
    }
    write_new(path, &FIRST_SCENARIO.replace(USUAL_NAME, &path.display().to_string()))
}

/// Writes a scenario to a file that is not there yet.
///
/// # Errors
/// If there is a file of that name already, even an empty one, or if it cannot be written.
pub fn write_new(path: &Path, scenario: &str) -> Result<(), InitError> {
    // Creating it only if it is new leaves no moment in which another one could be overwritten.
    let opened = OpenOptions::new().write(true).create_new(true).open(path);
    opened.and_then(|mut file| file.write_all(scenario.as_bytes())).map_err(|source| {
        let path = path.to_owned();
        if source.kind() == io::ErrorKind::AlreadyExists {
            InitError::Exists { path }
        } else {
            InitError::Write { path, source }
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_file_that_a_run_takes_for_yaml_is_written() {
        let directory = tempfile::tempdir().expect("temporary folder");
        for name in ["akrida.json", "akrida.toml", "akrida"] {
            let path = directory.path().join(name);
            assert!(matches!(write(&path), Err(InitError::NotYaml)), "{name}");
            assert!(!path.exists(), "{name}");
        }
    }

    #[test]
    fn the_commands_in_a_file_name_that_file() {
        let directory = tempfile::tempdir().expect("temporary folder");
        let path = directory.path().join("shop.yml");
        write(&path).expect("new file");
        let text = std::fs::read_to_string(&path).expect("written");
        assert_eq!(text.matches(&format!(" {}", path.display())).count(), 3, "{text}");
        assert!(!text.contains(USUAL_NAME), "{text}");
    }

    #[test]
    fn a_file_is_written_once() {
        let directory = tempfile::tempdir().expect("temporary folder");
        let path = directory.path().join("akrida.yml");
        write(&path).expect("new file");
        std::fs::write(&path, "mine").expect("edited");
        let error = write(&path).expect_err("exists");
        assert!(matches!(error, InitError::Exists { .. }), "{error}");
        assert_eq!(std::fs::read_to_string(&path).expect("kept"), "mine");
    }

    #[test]
    fn a_folder_that_is_not_there_is_named() {
        let directory = tempfile::tempdir().expect("temporary folder");
        let error = write(&directory.path().join("none/akrida.yml")).expect_err("no folder");
        assert!(matches!(error, InitError::Write { .. }), "{error}");
        assert!(error.to_string().contains("none/akrida.yml"));
    }
}
