//! What a project needs to have installed, and which of its files that depends on.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, bail};
use toml_edit::{DocumentMut, Item};

use super::layout::{absolute, parent, relative};
use super::manifest::Manifest;

const REQUIREMENTS: &str = "requirements.txt";
const PYPROJECT: &str = "pyproject.toml";

/// The file of an unpacked project that lists its requirements.
#[derive(Clone, Debug)]
pub(super) struct Requirements {
    /// The project directory.
    pub(super) root: PathBuf,
    file: PathBuf,
}

/// What pip is asked to install. Paths are relative to the project directory.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Installation {
    /// The arguments of `pip install`; none if there is nothing to install.
    pub(super) arguments: Vec<String>,
    /// The working directory of pip.
    pub(super) directory: PathBuf,
    /// The files that pip reads.
    pub(super) inputs: BTreeSet<PathBuf>,
}

impl Requirements {
    /// The nearest file from the first locustfile up to the project directory.
    pub(super) fn find(unpacked: &Path, manifest: &Manifest) -> Option<Self> {
        let root = unpacked.join(manifest.project.as_ref()?);
        let start = unpacked.join(manifest.named.first()?);
        let directories = || start.ancestors().take_while(|directory| directory.starts_with(&root));
        let mut files = directories().flat_map(|directory| [REQUIREMENTS, PYPROJECT].map(|name| directory.join(name)));
        // A pyproject.toml may hold nothing but the settings of tools.
        let has_some = |file: &Path| Self { root: root.clone(), file: file.to_owned() }.installation().ok();
        let is_it = |file: &PathBuf| file.is_file() && has_some(file).is_none_or(|found| !found.arguments.is_empty());
        let file = files.find(is_it)?;
        Some(Self { root, file })
    }

    /// Its path in the project.
    pub(super) fn name(&self) -> String {
        relative(&self.root, &self.file).display().to_string()
    }

    pub(super) fn installation(&self) -> anyhow::Result<Installation> {
        let directory = parent(&self.file);
        let mut inputs = Inputs { root: &self.root, directory, files: BTreeSet::new() };
        let arguments = if self.file.ends_with(REQUIREMENTS) {
            inputs.add_requirements_file(&self.file)?;
            vec!["--requirement".to_owned(), REQUIREMENTS.to_owned()]
        } else {
            let requirements = dependencies(&fs::read_to_string(&self.file)?)?;
            requirements.iter().try_for_each(|requirement| inputs.add_named_by(requirement, directory))?;
            let separator = (!requirements.is_empty()).then(|| "--".to_owned());
            separator.into_iter().chain(requirements).collect()
        };
        let inputs = inputs.files.iter().map(|file| relative(&self.root, file)).collect();
        Ok(Installation { arguments, directory: relative(&self.root, directory), inputs })
    }
}

/// The requirements of a `pyproject.toml`. If only its build backend knows them, the project itself is the requirement.
fn dependencies(text: &str) -> anyhow::Result<Vec<String>> {
    let document: DocumentMut = text.parse()?;
    let get = |keys: &[&str]| keys.iter().try_fold(document.as_item(), |item, key| item.get(key));
    if let Some(listed) = get(&["project", "dependencies"]) {
        let strings = |array: &toml_edit::Array| array.iter().map(|one| one.as_str().map(str::to_owned)).collect();
        return listed.as_array().and_then(strings).context("project.dependencies must be an array of strings");
    }
    let dynamic = get(&["project", "dynamic"]).and_then(Item::as_array);
    let is_dynamic = dynamic.is_some_and(|keys| keys.iter().any(|key| key.as_str() == Some("dependencies")));
    let is_of_backend = is_dynamic || get(&["tool", "poetry", "dependencies"]).is_some();
    Ok(is_of_backend.then(|| ".".to_owned()).into_iter().collect())
}

/// Collects the files of the project that requirements refer to: other lists, wheels, and directories of either.
struct Inputs<'a> {
    root: &'a Path,
    /// The working directory of pip.
    directory: &'a Path,
    files: BTreeSet<PathBuf>,
}

impl Inputs<'_> {
    fn add_requirements_file(&mut self, file: &Path) -> anyhow::Result<()> {
        if self.files.insert(file.to_owned()) {
            let text = decode(&fs::read(file)?).replace("\\\r\n", "").replace("\\\n", "");
            text.lines().try_for_each(|line| self.add_named_by(line, parent(file)))?;
        }
        Ok(())
    }

    fn add_named_by(&mut self, line: &str, beside: &Path) -> anyhow::Result<()> {
        let line = line.split(" #").next().unwrap_or_default().trim();
        let Some((named, is_list)) = named_path(line) else { return Ok(()) };
        // pip resolves some paths relative to the requirements file, and others relative to its working directory.
        let candidates = [beside, self.directory].map(|directory| absolute(Path::new(named), directory));
        if !candidates.iter().any(|path| path.starts_with(self.root)) {
            bail!("the path {named} leads out of the project");
        }
        for path in candidates.iter().filter(|path| path.starts_with(self.root)).collect::<Vec<_>>() {
            if is_list && path.is_file() { self.add_requirements_file(path)? } else { self.add_all(path)? }
        }
        Ok(())
    }

    fn add_all(&mut self, path: &Path) -> anyhow::Result<()> {
        if path.is_file() {
            self.files.insert(path.to_owned());
        } else if path.is_dir() {
            for entry in fs::read_dir(path)? {
                let path = entry?.path();
                // Links to directories may form a cycle.
                if !(path.is_symlink() && path.is_dir()) {
                    self.add_all(&path)?;
                }
            }
        }
        Ok(())
    }
}

/// The relative path that a line of requirements names, and whether that is another list.
fn named_path(line: &str) -> Option<(&str, bool)> {
    let value = |options: &[&str]| {
        options
            .iter()
            .find_map(|option| line.strip_prefix(option))
            .map(|rest| rest.trim_start_matches(['=', ' ', '\t']))
    };
    let list = value(&["--requirement", "--constraint", "-r", "-c"]);
    let path = list.or_else(|| value(&["--find-links", "--editable", "-f", "-e"])).or_else(|| {
        let location = line.split_once('@').map_or(line, |(_, location)| location.trim());
        let location = location.split([';', ' ']).next()?;
        let is_archive = [".whl", ".tar.gz", ".zip"].iter().any(|ending| location.ends_with(ending));
        let is_path = location.starts_with('.') || location.contains('/') || is_archive;
        (is_path && !line.starts_with(['#', '-']) && !line.contains("://")).then_some(location)
    })?;
    let path = path.trim_matches(['"', '\'']);
    let path = path.strip_prefix("file:").unwrap_or(path).split(['[', '#']).next()?;
    // An absolute path is one of the worker.
    (!path.starts_with('/') && !path.contains("://")).then_some((path, list.is_some()))
}

/// `pip freeze > requirements.txt` writes UTF-16 in PowerShell.
fn decode(bytes: &[u8]) -> String {
    let Some(units) = bytes.strip_prefix(b"\xff\xfe") else {
        return String::from_utf8_lossy(bytes).trim_start_matches('\u{feff}').to_owned();
    };
    String::from_utf16_lossy(&units.as_chunks().0.iter().copied().map(u16::from_le_bytes).collect::<Vec<_>>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_in_requirements_are_recognised() {
        for (line, path) in [
            ("-r base.txt", Some(("base.txt", true))),
            ("--constraint=../pins.txt", Some(("../pins.txt", true))),
            ("--find-links wheels", Some(("wheels", false))),
            ("-e .[test]", Some((".", false))),
            ("./libs/shop ; python_version > '3'", Some(("./libs/shop", false))),
            ("shop-1.0-py3-none-any.whl", Some(("shop-1.0-py3-none-any.whl", false))),
            ("shop @ file:libs/shop", Some(("libs/shop", false))),
            ("locust>=2.15", None),
            ("# see docs/install", None),
            ("--find-links /srv/wheels", None),
            ("--index-url https://pypi.example/simple", None),
            ("shop @ git+ssh://git@example.test/shop.git", None),
            ("git+ssh://git@example.test/shop.git", None),
        ] {
            assert_eq!(named_path(line), path, "{line}");
        }
    }

    #[test]
    fn a_pyproject_lists_its_dependencies_or_leaves_them_to_its_backend() {
        let of = |text: &str| dependencies(text).map_err(|error| error.to_string());
        assert_eq!(of("[project]\ndependencies = ['a>1', 'b']"), Ok(vec!["a>1".to_owned(), "b".to_owned()]));
        assert_eq!(of("[project]\ndynamic = ['dependencies']"), Ok(vec![".".to_owned()]));
        assert_eq!(of("[tool.poetry.dependencies]\na = '1'"), Ok(vec![".".to_owned()]));
        assert_eq!(of("[tool.locust]\nusers = 5"), Ok(Vec::new()));
        assert!(of("[project]\ndependencies = 'a'").is_err_and(|error| error.contains("array of strings")));
    }
}
