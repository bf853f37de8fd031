//! Finds the Python that has Locust.

use std::ffi::OsStr;
use std::fs::File;
use std::io::{BufRead, BufReader, Read};
use std::path::{Path, PathBuf};

/// Longest first line of a script that is looked at; the system takes less.
const FIRST_LINE_BYTES_MAX: u64 = 4_096;

/// Where Python may be, as the environment of this process tells.
#[derive(Clone, Debug, Default)]
pub struct SearchPaths {
    /// What was asked for: a program, or the folder of a virtual environment.
    pub asked: Option<PathBuf>,
    /// The virtual environment that is active.
    pub active: Option<PathBuf>,
    /// Folders with programs.
    pub folders: Vec<PathBuf>,
}

impl SearchPaths {
    /// Those of this process.
    #[must_use]
    pub fn of_process(asked: Option<PathBuf>) -> Self {
        let folders = std::env::var_os("PATH").map(|path| std::env::split_paths(&path).collect());
        Self { asked, active: std::env::var_os("VIRTUAL_ENV").map(PathBuf::from), folders: folders.unwrap_or_default() }
    }

    /// The Python to use: the one asked for, that of the active virtual environment, the one that runs the command
    /// `locust`, or any.
    #[must_use]
    pub fn python(&self) -> Option<PathBuf> {
        if let Some(asked) = &self.asked {
            return Some(if asked.is_dir() { in_environment(asked) } else { asked.clone() });
        }
        let active = self.active.as_deref().map(in_environment).filter(|python| python.is_file());
        let of_locust = || self.find("locust").and_then(|locust| interpreter_of(&locust));
        active.or_else(of_locust).or_else(|| self.find("python3")).or_else(|| self.find("python"))
    }

    fn find(&self, program: &str) -> Option<PathBuf> {
        self.folders.iter().map(|folder| folder.join(program)).find(|path| path.is_file())
    }
}

fn in_environment(folder: &Path) -> PathBuf {
    folder.join("bin/python")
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
    use std::fs;

    use super::*;

    #[test]
    fn the_python_of_the_command_locust_comes_before_any_other() {
        let folder = std::env::temp_dir().join(format!("akrida-python-{}", std::process::id()));
        let [programs, own] = ["programs", "own/bin"].map(|name| folder.join(name));
        for folder in [&programs, &own] {
            fs::create_dir_all(folder).expect("a folder");
        }
        let (python, any) = (own.join("python"), programs.join("python3"));
        fs::write(&python, "").expect("a file");
        fs::write(&any, "").expect("a file");
        let places = |active: Option<PathBuf>| SearchPaths { asked: None, active, folders: vec![programs.clone()] };
        assert_eq!(places(None).python(), Some(any.clone()));
        fs::write(programs.join("locust"), "#!/bin/sh\n").expect("a file");
        assert_eq!(places(None).python(), Some(any));
        fs::write(programs.join("locust"), format!("#!{}\nimport locust\n", python.display())).expect("a file");
        assert_eq!(places(None).python(), Some(python.clone()));
        let other = folder.join("elsewhere");
        assert_eq!(places(Some(other)).python(), Some(python.clone()), "an environment that is gone");
        let asked = SearchPaths { asked: Some(folder.join("own")), ..SearchPaths::default() };
        assert_eq!(asked.python(), Some(python));
        fs::remove_dir_all(&folder).expect("it can be removed");
    }
}
