//! The outline of a locustfile: its user classes, tasks and load shapes, as Locust itself sees them.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::custom_options::CustomOption;
use super::last_words;
use super::load_shape::Shape;
use super::process::without_settings;

/// Reads a locustfile, and refuses arguments that its processes would refuse.
const OUTLINE: &str = concat!(
    include_str!("as_command.py"),
    include_str!("sent_arguments.py"),
    include_str!("local_modules.py"),
    include_str!("outline.py")
);

/// What is in a locustfile.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Outline {
    /// The version of Locust.
    pub version: String,
    /// The user classes, in the order of the file.
    pub classes: Vec<Class>,
    /// Its load shapes, of which the first one runs. None does if there are none, or in a run for which nobody wants any.
    #[serde(default)]
    pub shapes: Vec<Shape>,
    /// The values of the options that it adds.
    #[serde(default)]
    pub options: BTreeMap<String, Value>,
    /// What these options are.
    #[serde(default)]
    pub own_options: Vec<CustomOption>,
    /// The arguments that say so: each of its processes is started with them.
    #[serde(default)]
    pub arguments: Vec<String>,
    /// The names of the contested options that it or a plugin defines, such as `--project` or `-i`. They are among the
    /// arguments.
    #[serde(default, skip_serializing)]
    pub claimed: Vec<String>,
    /// The user classes that stand among those arguments.
    #[serde(default)]
    pub user_classes: Vec<String>,
    /// Whether its code waits for the end of the test or of the process, where it may judge the run.
    #[serde(default)]
    pub listens_to_end: bool,
    /// What its code uses that needs a master with Python while the run goes on.
    #[serde(default)]
    pub used_of_masters: Vec<String>,
    /// Absolute paths of the modules that it imports and that are neither in the standard library nor installed. They are
    /// valid on this machine only, so they never go into a bundle.
    #[serde(default, skip_serializing)]
    pub local_modules: Vec<PathBuf>,
}

/// A user class.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Class {
    /// Its name.
    pub name: String,
    /// Its share among the weighted classes.
    pub weight: f64,
    /// Exactly this many users; 0 for none.
    #[serde(default)]
    pub fixed_count: u64,
    /// The address of its target, if it has one of its own.
    #[serde(default)]
    pub host: Option<String>,
    /// Whether it is certain that its users cannot start in a run without a host.
    #[serde(default)]
    pub needs_host: bool,
    /// What its users do.
    #[serde(default)]
    pub tasks: Vec<Task>,
}

/// A task, or a set of them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Task {
    /// Its name.
    pub name: String,
    /// How often it is chosen, beside others.
    pub weight: u32,
    /// What is in it, if it is a set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tasks: Option<Vec<Task>>,
}

/// What is asked of a locustfile.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct OutlineRequest {
    /// Only tasks with one of these tags; all if there are none.
    pub tags: Vec<String>,
    /// No tasks with one of these tags.
    pub exclude_tags: Vec<String>,
    /// Options that the locustfile adds, with their values, and user classes that may stand among them. `None` if nobody
    /// says any yet, so that none can be missing.
    pub arguments: Option<Vec<String>>,
    /// Further options, each with its words, that count only if the locustfile or a plugin defines their name.
    pub contested: Vec<Vec<String>>,
    /// The only load shape that is to be asked; all if `None`.
    pub shape: Option<String>,
    /// Options that a load shape may look at, by Locust's names, in place of what the arguments say.
    pub options: BTreeMap<String, Value>,
    /// How long the run lasts, in seconds; until it is stopped if `None`.
    pub run_time: Option<u64>,
    /// So much of a load shape is looked at, in seconds.
    pub seconds_max: u64,
    /// The most stages that it may have.
    pub stages_max: usize,
    /// Seconds after which Locust is not waited for any longer; without end if `None`.
    pub patience: Option<u64>,
}

/// Why nothing is known of a locustfile.
#[derive(Debug, thiserror::Error)]
pub enum OutlineError {
    /// There is no Python.
    #[error(
        "{file} needs Python with Locust, and there is no python3 here; \
         --python names a Python or a virtual environment"
    )]
    NoPython {
        /// The locustfile.
        file: String,
    },
    /// Python cannot be started.
    #[error("{python} cannot be started: {reason}")]
    NotStarted {
        /// The Python.
        python: String,
        /// Why.
        reason: std::io::Error,
    },
    /// Python has no Locust.
    #[error(
        "{python} (Python {version}) has no Locust, which {file} needs; install it with '{python} -m pip install \
         locust', or name a Python or virtual environment that has it with --python"
    )]
    NoLocust {
        /// The locustfile.
        file: String,
        /// The Python.
        python: String,
        /// Its version.
        version: String,
    },
    /// The file is wrong.
    #[error("{file} cannot be loaded by Locust:\n{reason}")]
    Broken {
        /// The locustfile.
        file: String,
        /// What Python says.
        reason: String,
    },
}

/// What the script answers.
#[derive(Deserialize)]
#[serde(untagged)]
enum Answer {
    NoLocust { python_without_locust: String },
    Broken { error: String },
    Outline(Box<Outline>),
}

/// Has Locust read a locustfile, which may take a few seconds.
///
/// # Errors
/// If there is no Python with Locust, or the file is wrong.
pub fn read(python: Option<PathBuf>, file: &Path, request: &OutlineRequest) -> Result<Outline, OutlineError> {
    let name = file.display().to_string();
    let Some(python) = python else { return Err(OutlineError::NoPython { file: name }) };
    let mut command = Command::new(&python);
    let request = serde_json::to_string(request).expect("texts and finite numbers can be written");
    command.args(["-c", OUTLINE]).arg(file).arg(request).stdin(Stdio::null());
    let python = python.display().to_string();
    match last_words::output(without_settings(&mut command)) {
        Ok(output) => understood(&output, name, python),
        Err(reason) => Err(OutlineError::NotStarted { python, reason }),
    }
}

fn understood(output: &Output, file: String, python: String) -> Result<Outline, OutlineError> {
    let printed = || String::from_utf8_lossy(&output.stderr).trim().to_owned();
    match serde_json::from_slice(&output.stdout) {
        Ok(Answer::Outline(outline)) => Ok(*outline),
        Ok(Answer::NoLocust { python_without_locust: version }) => {
            Err(OutlineError::NoLocust { file, python, version })
        }
        // Locust has said why it gives up.
        Ok(Answer::Broken { error }) if error.starts_with("SystemExit") && !printed().is_empty() => {
            Err(OutlineError::Broken { file, reason: last_words(&printed()).to_owned() })
        }
        Ok(Answer::Broken { error }) => Err(OutlineError::Broken { file, reason: error }),
        Err(_) => Err(OutlineError::Broken { file, reason: format!("{} ({})", printed(), output.status) }),
    }
}

/// Why Locust gives up: what its command line calls an error, or the last line.
fn last_words(printed: &str) -> &str {
    let error = printed.rfind("error: ").map(|at| &printed[at..]);
    error.or(printed.lines().last()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::ExitStatusExt;
    use std::process::ExitStatus;

    use super::*;

    fn answered(stdout: &str, stderr: &str) -> Result<Outline, String> {
        let output = Output { status: ExitStatus::from_raw(0), stdout: stdout.into(), stderr: stderr.into() };
        understood(&output, "l.py".into(), "/p".into()).map_err(|error| error.to_string())
    }

    #[test]
    fn an_outline_has_classes_with_their_tasks() {
        let outline = answered(
            r#"{"version": "2.47.0", "classes": [{"name": "A", "weight": 1.5, "fixed_count": 0, "host": null,
                "tasks": [{"name": "Sub", "weight": 2, "tasks": [{"name": "a", "weight": 1}]}]}],
                "shapes": [{"name": "Steps", "stages": [{"users": 10, "spawn_rate": 2.5, "seconds": 60, "classes": ["A"]},
                {"users": 5, "spawn_rate": 1, "seconds": null}]}], "options": {"my_option": 5}}"#,
            "printed by the file",
        );
        let outline = outline.expect("an outline");
        assert_eq!(outline.classes[0].tasks[0].tasks.as_ref().map(Vec::len), Some(1));
        assert_eq!(outline.options["my_option"], 5);
        let stages = &outline.shapes[0].stages;
        assert_eq!((stages.len(), stages[0].seconds, stages[1].seconds), (2, Some(60), None));
        assert!(stages[0].classes == ["A"] && stages[1].classes.is_empty());
    }

    #[test]
    fn each_failure_says_what_to_do() {
        let missing = answered(r#"{"python_without_locust": "3.11.7"}"#, "");
        assert!(missing.expect_err("no Locust").contains("/p -m pip install locust"));
        let broken = answered(r#"{"error": "NameError: x"}"#, "noise");
        assert_eq!(broken.expect_err("broken"), "l.py cannot be loaded by Locust:\nNameError: x");
        let told = answered(r#"{"error": "SystemExit: 1"}"#, "printed by the file\nCould not find 'l.py'");
        assert!(told.expect_err("gave up").ends_with("Locust:\nCould not find 'l.py'"));
        let unknown =
            answered(r#"{"error": "SystemExit: 2"}"#, "usage\nlocust: error: unknown: --a\nDid you mean '--b'?");
        assert!(unknown.expect_err("unknown").ends_with("\nerror: unknown: --a\nDid you mean '--b'?"));
        assert!(answered("", "Segmentation fault").expect_err("died").contains("Segmentation fault"));
    }
}
