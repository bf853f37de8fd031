//! Finds the Python that has Locust.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{BufRead, BufReader, Read};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// How much of a script's first line is read. The system's own limit is lower.
const FIRST_LINE_BYTES_MAX: u64 = 4_096;

/// Exits with 0 if Locust is installed, without the second that importing it takes.
const HAS_LOCUST: &str = "import importlib.util, sys; sys.exit(importlib.util.find_spec('locust') is None)";

/// Where to search for Python, according to this process's environment.
#[derive(Clone, Debug, Default)]
pub struct SearchPaths {
    /// What was asked for: a program, or the directory of a virtual environment.
    pub asked: Option<PathBuf>,
    /// The virtual environment that is active.
    pub active: Option<PathBuf>,
    /// This program's file, or a link to it.
    pub program: Option<PathBuf>,
    /// Directories with programs.
    pub directories: Vec<PathBuf>,
}

impl SearchPaths {
    #[must_use]
    pub fn of_process(asked: Option<PathBuf>) -> Self {
        let directories = std::env::var_os("PATH").map(|path| std::env::split_paths(&path).collect());
        Self {
            asked,
            active: std::env::var_os("VIRTUAL_ENV").map(PathBuf::from),
            program: std::env::current_exe().ok(),
            directories: directories.unwrap_or_default(),
        }
    }

    /// The Python to use: the one asked for, that of the active virtual environment, the one that runs the command
    /// `locust`, or any.
    ///
    /// If this program was installed from a wheel, the Python of that environment comes after the active one, and a
    /// Python without Locust is used only if none has it.
    #[must_use]
    pub fn python(&self) -> Option<PathBuf> {
        self.python_by(has_locust)
    }

    fn python_by(&self, has_locust: impl Fn(&Path) -> bool) -> Option<PathBuf> {
        if let Some(asked) = &self.asked {
            return Some(if asked.is_dir() { in_environment(asked) } else { asked.clone() });
        }
        let active = self.active.as_deref().map(in_environment).filter(|python| python.is_file());
        let own = self.program.as_deref().and_then(python_of_installation);
        let is_from_wheel = own.is_some();
        let of_locust = self.find("locust").and_then(|locust| interpreter_of(&locust));
        let candidates: Vec<_> =
            [active, own, of_locust, self.find("python3"), self.find("python")].into_iter().flatten().collect();
        let with_locust = candidates.iter().find(|python| is_from_wheel && has_locust(python));
        with_locust.or(candidates.first()).cloned()
    }

    /// Skips links to this program, which may be named `locust`.
    fn find(&self, name: &str) -> Option<PathBuf> {
        let own = self.program.as_ref().and_then(|program| program.canonicalize().ok());
        self.directories
            .iter()
            .map(|directory| directory.join(name))
            .find(|path| path.is_file() && path.canonicalize().ok() != own)
    }
}

fn in_environment(directory: &Path) -> PathBuf {
    directory.join("bin/python")
}

/// The Python of the environment into which `program` was installed from a wheel. pipx and uv link to it from elsewhere.
fn python_of_installation(program: &Path) -> Option<PathBuf> {
    let program = program.canonicalize().ok()?;
    let bin = program.parent()?;
    // After `pip install --user`, only the scripts in this directory identify the Python that it belongs to.
    let of_locust = || interpreter_of(&bin.join("locust"));
    let beside = || ["python", "python3"].into_iter().map(|name| bin.join(name)).find(|python| python.is_file());
    has_wheel(bin.parent()?).then(|| of_locust().or_else(beside))?
}

/// Whether Akrida's wheel is installed under a prefix. A Python beside the program does not prove that: /usr/bin has one.
fn has_wheel(prefix: &Path) -> bool {
    let entries = |directory: PathBuf| fs::read_dir(directory).into_iter().flatten().flatten();
    let starts = |entry: &fs::DirEntry, start: &str| entry.file_name().to_string_lossy().starts_with(start);
    (["lib", "lib64"].into_iter().flat_map(|lib| entries(prefix.join(lib))))
        .filter(|entry| starts(entry, "python"))
        .flat_map(|python| ["site-packages", "dist-packages"].map(|name| python.path().join(name)))
        .flat_map(entries)
        .any(|entry| starts(&entry, "akrida-") && entry.path().extension().is_some_and(|end| end == "dist-info"))
}

fn has_locust(python: &Path) -> bool {
    let Ok(python) = std::path::absolute(python) else { return false };
    let mut command = Command::new(python);
    // In the working directory, a directory named `locust` would pass for the package.
    command.args(["-c", HAS_LOCUST]).current_dir("/");
    let status = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).status();
    status.is_ok_and(|status| status.success())
}

/// The Python that runs a script, by its first line. That of a launcher for several versions is of no use.
fn interpreter_of(script: &Path) -> Option<PathBuf> {
    let mut line = Vec::new();
    let start = File::open(script).ok()?.take(FIRST_LINE_BYTES_MAX);
    BufReader::new(start).read_until(b'\n', &mut line).ok()?;
    let line = String::from_utf8(line).ok()?;
    let python = PathBuf::from(line.strip_prefix("#!")?.trim());
    let is_python = python.file_name().and_then(OsStr::to_str).is_some_and(|name| name.starts_with("python"));
    (is_python && python.is_file()).then_some(python)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    /// Empty files under a temporary directory.
    fn files(names: &[&str]) -> (tempfile::TempDir, PathBuf) {
        let directory = tempfile::tempdir().expect("a directory");
        let root = directory.path().canonicalize().expect("it exists");
        for file in names.iter().map(|name| root.join(name)) {
            fs::create_dir_all(file.parent().expect("a parent")).expect("a directory");
            fs::write(file, "").expect("a file");
        }
        (directory, root)
    }

    const WHEEL: &str = "own/lib/python3.11/site-packages/akrida-0.2.0.dist-info/RECORD";

    #[test]
    fn the_environment_of_the_wheel_comes_after_an_active_one_that_has_locust() {
        let (_kept, root) = files(&["own/bin/akrida", "own/bin/python", WHEEL, "active/bin/python", "path/python3"]);
        symlink(root.join("own/bin/akrida"), root.join("path/akrida")).expect("a link");
        let [own, active, any] = ["own/bin/python", "active/bin/python", "path/python3"].map(|name| root.join(name));
        let inactive = SearchPaths {
            program: Some(root.join("path/akrida")),
            directories: vec![root.join("path")],
            ..SearchPaths::default()
        };
        let activated = SearchPaths { active: Some(root.join("active")), ..inactive.clone() };
        let asked = SearchPaths { asked: Some(any.clone()), ..activated.clone() };
        for (paths, with_locust, expected) in [
            (&inactive, vec![&own, &any], &own),
            (&inactive, vec![&any], &any),
            (&inactive, vec![], &own),
            (&activated, vec![&own, &active], &active),
            (&activated, vec![&own, &any], &own),
            (&activated, vec![], &active),
            (&asked, vec![&own, &active], &any),
        ] {
            let found = paths.python_by(|python| with_locust.iter().any(|with| *with == python));
            assert_eq!(found.as_ref(), Some(expected), "{paths:?} with Locust in {with_locust:?}");
        }
    }

    #[test]
    fn a_link_named_locust_does_not_hide_the_python_of_the_real_command() {
        let (_kept, root) = files(&["links/akrida", "links/python3", "real/python"]);
        symlink(root.join("links/akrida"), root.join("links/locust")).expect("a link");
        fs::write(root.join("real/locust"), format!("#!{}/real/python\n", root.display())).expect("a script");
        let (program, directories) = (Some(root.join("links/akrida")), vec![root.join("links"), root.join("real")]);
        assert_eq!(
            SearchPaths { program, directories, ..SearchPaths::default() }.python(),
            Some(root.join("real/python"))
        );
    }

    #[test]
    fn a_python_beside_a_program_that_is_from_no_wheel_is_not_preferred() {
        let (_kept, root) = files(&["usr/bin/akrida", "usr/bin/python3", "path/python3"]);
        let program = Some(root.join("usr/bin/akrida"));
        let paths = SearchPaths { program, directories: vec![root.join("path")], ..SearchPaths::default() };
        assert_eq!(paths.python_by(|_| panic!("no Python is started")), Some(root.join("path/python3")));
    }

    #[test]
    fn an_installation_for_one_user_has_the_python_of_its_locust() {
        let (_kept, root) = files(&["own/bin/akrida", WHEEL, "usr/bin/python3.11"]);
        let python = root.join("usr/bin/python3.11");
        fs::write(root.join("own/bin/locust"), format!("#!{}\n", python.display())).expect("a file");
        assert_eq!(python_of_installation(&root.join("own/bin/akrida")), Some(python));
    }

    #[test]
    fn the_python_of_the_command_locust_comes_before_any_other() {
        let directory = std::env::temp_dir().join(format!("akrida-python-{}", std::process::id()));
        let [programs, own] = ["programs", "own/bin"].map(|name| directory.join(name));
        for directory in [&programs, &own] {
            fs::create_dir_all(directory).expect("a folder");
        }
        let (python, any) = (own.join("python"), programs.join("python3"));
        fs::write(&python, "").expect("a file");
        fs::write(&any, "").expect("a file");
        let places = |active: Option<PathBuf>| SearchPaths {
            active,
            directories: vec![programs.clone()],
            ..SearchPaths::default()
        };
        assert_eq!(places(None).python(), Some(any.clone()));
        fs::write(programs.join("locust"), "#!/bin/sh\n").expect("a file");
        assert_eq!(places(None).python(), Some(any));
        fs::write(programs.join("locust"), format!("#!{}\nimport locust\n", python.display())).expect("a file");
        assert_eq!(places(None).python(), Some(python.clone()));
        let other = directory.join("elsewhere");
        assert_eq!(places(Some(other)).python(), Some(python.clone()), "an environment that is gone");
        let asked = SearchPaths { asked: Some(directory.join("own")), ..SearchPaths::default() };
        assert_eq!(asked.python(), Some(python));
        fs::remove_dir_all(&directory).expect("it can be removed");
    }
}
