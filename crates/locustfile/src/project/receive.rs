//! Makes the project of a run ready on a worker.

use std::ffi::OsString;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

use akrida_kind::bundle_file::{ReadLarge, list_small_files};
use akrida_kind::options::RunOptions;
use akrida_locust::python::interpreter::SearchPaths;
use akrida_locust::python::worker::Launch;
use akrida_model::bundle::Bundle;
use anyhow::{Context, ensure};
use tempfile::TempDir;

use super::layout::relative;
use super::manifest::{Manifest, Source, digest};
use super::requirements::Requirements;
use super::{archive, environment};
use crate::limits::{INSTALL_WAIT, PROJECT_ENTRIES_MAX};

/// An unpacked project. Its directory is removed when the last process that uses it is gone.
#[derive(Debug)]
pub(crate) struct Workspace {
    root: Arc<TempDir>,
    manifest: Manifest,
    /// The working directory of Locust processes; the worker's if `None`.
    pub(super) directory: Option<PathBuf>,
    /// The virtual environment with the project's requirements.
    environment: Option<PathBuf>,
}

/// Unpacks the files of a bundle, and installs their requirements if the options allow it.
pub(crate) fn receive(options: &RunOptions, bundle: &Bundle, read_large: &ReadLarge) -> anyhow::Result<Workspace> {
    let mut workspace = Workspace::unpack(bundle, read_large, Path::new("."))?;
    let Some(requirements) = Requirements::find(workspace.root.path(), &workspace.manifest) else {
        return Ok(workspace);
    };
    match options.project.data_dir.as_ref().filter(|_| options.project.installs_requirements) {
        Some(data_dir) => {
            let python =
                SearchPaths::of_process(options.locust.python.clone()).python().context("no Python was found")?;
            let (cache, deadline) =
                (std::path::absolute(data_dir)?.join("environments"), Instant::now() + INSTALL_WAIT);
            let name = requirements.name();
            let request = environment::Request {
                python: independent_of_directory(python),
                cache,
                requirements,
                project: Arc::clone(&workspace.root),
            };
            workspace.environment =
                Some(environment::provide(request, deadline).context(format!("cannot install {name}"))?);
        }
        None => tracing::info!("the project's {} is not installed without --install-requirements", requirements.name()),
    }
    Ok(workspace)
}

impl Workspace {
    /// `own_directory` is the worker's working directory.
    pub(super) fn unpack(bundle: &Bundle, read_large: &ReadLarge, own_directory: &Path) -> anyhow::Result<Self> {
        let root = tempfile::Builder::new().prefix("akrida-project-").permissions(owner_only()).tempdir();
        let root = Arc::new(root.context("cannot create a temporary directory for the locustfile")?);
        // Pods and services have a read-only one.
        let is_writable = tempfile::tempfile_in(own_directory).is_ok();
        let Some(manifest) = Manifest::read(bundle, read_large)? else {
            let manifest = Manifest { named: write_locustfiles(bundle, root.path())?, ..Manifest::default() };
            let directory = (!is_writable).then(|| root.path().to_owned());
            directory.iter().for_each(|directory| link_missing(own_directory, directory));
            return Ok(Self { root, manifest, directory, environment: None });
        };
        archive::unpack(bundle, read_large, root.path())?;
        let directory = root.path().join(&manifest.directory);
        fs::create_dir_all(&directory).context("cannot create the working directory")?;
        // Without --project, data files are those in the worker's directory, as they are for a locustfile that comes alone.
        let is_here = |module: &Source| {
            let code = fs::read(own_directory.join(relative(&manifest.directory, &module.path)));
            code.is_ok_and(|code| digest(&code) == module.digest)
        };
        let directory = match manifest.project {
            Some(_) => Some(directory),
            None if is_writable && manifest.modules.iter().all(is_here) => None,
            None => {
                link_missing(own_directory, &directory);
                Some(directory)
            }
        };
        Ok(Self { root, manifest, directory, environment: None })
    }

    /// Makes processes run this project.
    pub(crate) fn apply(&self, launch: &mut Launch) -> anyhow::Result<()> {
        let inside = |path: &PathBuf| self.root.path().join(path);
        let named: Vec<_> = self.manifest.named.iter().map(|path| inside(path).display().to_string()).collect();
        launch.file = named.join(",").into();
        launch.unpacked = Some(Arc::clone(&self.root));
        launch.directory.clone_from(&self.directory);
        launch.python = independent_of_directory(std::mem::take(&mut launch.python));
        launch.variables.extend(search_path("PYTHONPATH", self.manifest.import_paths.iter().map(inside).collect())?);
        if let Some(environment) = &self.environment {
            launch.python = environment.join("bin/python");
            launch.variables.extend(search_path("PATH", vec![environment.join("bin")])?);
            launch.variables.push(("VIRTUAL_ENV".into(), environment.into()));
        }
        Ok(())
    }
}

/// Writes the locustfiles of a bundle that has no project, and returns their names.
fn write_locustfiles(bundle: &Bundle, into: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let name = &bundle.name;
    let why = "was not sent, because it is too large, or two of its files have the same name";
    ensure!(list_small_files(bundle).next().is_some(), "{name} {why}: start this worker with -f {name}");
    let mut names = Vec::new();
    for (name, content) in list_small_files(bundle) {
        let name = Path::new(&**name).file_name().context("a file without a name")?;
        fs::write(into.join(name), &content.0).with_context(|| format!("cannot write {name:?}"))?;
        names.push(name.into());
    }
    Ok(names)
}

fn owner_only() -> fs::Permissions {
    std::os::unix::fs::PermissionsExt::from_mode(0o700)
}

/// Links what `from` has into a directory that has nothing of the same name.
fn link_missing(from: &Path, into: &Path) {
    let Ok(entries) = from.canonicalize().and_then(fs::read_dir) else { return };
    for entry in entries.flatten().take(PROJECT_ENTRIES_MAX).filter(|entry| entry.file_name() != "__pycache__") {
        // It fails for the names that were sent.
        let _ = symlink(entry.path(), into.join(entry.file_name()));
    }
}

/// A program as it is found from any working directory. Links stay: they make the Python of a virtual environment.
fn independent_of_directory(program: PathBuf) -> PathBuf {
    let is_searched = program.components().count() == 1;
    if is_searched { program } else { std::path::absolute(&program).unwrap_or(program) }
}

/// A variable with these directories before the worker's own ones, which become absolute; `None` if there are none.
fn search_path(name: &str, mut directories: Vec<PathBuf>) -> anyhow::Result<Option<(OsString, OsString)>> {
    let own = std::env::var_os(name).unwrap_or_default();
    directories.extend(std::env::split_paths(&own).filter_map(|directory| std::path::absolute(directory).ok()));
    if directories.is_empty() {
        return Ok(None);
    }
    Ok(Some((name.into(), std::env::join_paths(directories).with_context(|| format!("cannot set {name}"))?)))
}
