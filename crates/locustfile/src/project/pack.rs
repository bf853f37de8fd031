//! Selects what is sent with a locustfile, and packs it.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use akrida_kind::bundle_file::{LargeFile, Listing};
use akrida_kind::options::RunOptions;
use akrida_model::bundle::Bundle;
use akrida_notice::{Code, Notice, Notices};
use anyhow::{Context, ensure};

use super::exclusions::own_outputs;
use super::layout::{Layout, absolute, common_ancestor, parent, relative};
use super::manifest::{MANIFEST, Manifest, Source, digest};
use super::walk::{Entries, Entry, Tree};
use super::{archive, listing};
use crate::files;
use crate::limits::{PROJECT_BYTES_MAX, PROJECT_ENTRIES_MAX};

/// What the sender is asked to send, and from where.
#[derive(Debug, Default)]
pub(super) struct Request {
    /// The value of `-f`.
    pub(super) named: PathBuf,
    /// The value of `--project`.
    pub(super) project: Option<PathBuf>,
    /// Absolute paths of the local modules that the locustfiles import.
    pub(super) modules: Vec<PathBuf>,
    /// Files and directories that this process writes.
    pub(super) outputs: Vec<PathBuf>,
    /// The directories of `PYTHONPATH`.
    pub(super) python_path: Vec<PathBuf>,
    /// A canonical path.
    pub(super) current_dir: PathBuf,
}

/// What is sent.
#[derive(Debug)]
pub(super) struct Selection {
    base: PathBuf,
    /// Relative to `base`.
    pub(super) entries: Entries,
    pub(super) manifest: Manifest,
    pub(super) notices: Notices,
    listing: Listing,
}

/// Absolute paths of what was chosen.
struct Chosen {
    /// The directory that holds all of it.
    root: PathBuf,
    entries: Entries,
    named: Vec<PathBuf>,
    locustfiles: Vec<PathBuf>,
    modules: Vec<PathBuf>,
    notices: Notices,
    listing: Listing,
}

/// The large files that carry the project of a bundle; none if the bundle itself holds everything.
pub(crate) fn pack(
    options: &RunOptions,
    modules: &[PathBuf],
    bundle: &Bundle,
) -> anyhow::Result<(BTreeMap<Arc<str>, LargeFile>, Listing, Notices)> {
    if options.project.stays_here {
        return Ok(Default::default());
    }
    let python_path = std::env::var_os("PYTHONPATH").map(|path| std::env::split_paths(&path).collect());
    let selection = select(&Request {
        named: options.scenario.clone(),
        project: options.project.directory.clone(),
        modules: modules.to_vec(),
        outputs: own_outputs(options),
        python_path: python_path.unwrap_or_default(),
        current_dir: std::env::current_dir().context("cannot determine the working directory")?,
    })?;
    let total = listing::total(&selection.entries);
    let heading = match &options.project.directory {
        Some(directory) => format!("sending the project {}: {total}", directory.display()),
        None if selection.manifest.modules.is_empty() && !bundle.files.is_empty() => return Ok(Default::default()),
        None => format!("sending {} with its local modules: {total}; --project DIR also sends data files", bundle.name),
    };
    let (files, Selection { entries, mut listing, notices, .. }) = (selection.pack()?, selection);
    listing.lines.push(heading);
    listing.lines.extend(listing::lines(&entries).iter().map(|line| format!("  {line}")));
    listing.details.extend(entries.keys().map(|path| format!("sent: {path:?}")));
    Ok((files, listing, notices))
}

impl Selection {
    pub(super) fn pack(&self) -> anyhow::Result<BTreeMap<Arc<str>, LargeFile>> {
        let mut files = archive::pack(&self.base, &self.entries)?;
        let manifest = serde_json::to_vec(&self.manifest).context("the path of a locustfile is not valid UTF-8")?;
        files.insert(MANIFEST.into(), LargeFile::of_bytes(manifest));
        Ok(files)
    }
}

/// Decides what is sent, and checks it against the limits before any data file is read.
pub(super) fn select(request: &Request) -> anyhow::Result<Selection> {
    let chosen = match &request.project {
        Some(project) => whole_project(request, project).with_context(|| format!("--project {}", project.display())),
        None => imported_modules(request),
    }?;
    let layout = Layout::new(&chosen.root, &request.current_dir);
    let import_paths = import_paths(request, &chosen);
    let place = |path: &PathBuf| layout.place(path);
    let entries: Entries =
        chosen.entries.into_iter().filter_map(|(path, entry)| Some((place(&path)?, entry))).collect();
    check_limits(&entries)?;
    let source = |path: PathBuf| -> anyhow::Result<Source> {
        let code = fs::read(layout.base.join(&path)).with_context(|| format!("cannot read {}", path.display()))?;
        Ok(Source { path, digest: digest(&code) })
    };
    let manifest = Manifest {
        project: request.project.as_ref().and_then(|_| place(&chosen.root)),
        directory: layout.directory.clone(),
        named: chosen.named.iter().filter_map(place).collect(),
        locustfiles: chosen.locustfiles.iter().filter_map(place).map(source).collect::<Result<_, _>>()?,
        modules: chosen.modules.iter().filter_map(place).map(source).collect::<Result<_, _>>()?,
        import_paths: import_paths.iter().filter_map(place).collect(),
    };
    Ok(Selection { base: layout.base, entries, manifest, notices: chosen.notices, listing: chosen.listing })
}

fn check_limits(entries: &Entries) -> anyhow::Result<()> {
    let bytes = entries.values().map(Entry::bytes).fold(0, u64::saturating_add);
    ensure!(
        bytes <= PROJECT_BYTES_MAX && entries.len() <= PROJECT_ENTRIES_MAX,
        "the project is too large: {}, and the limit is {} in {PROJECT_ENTRIES_MAX} files; list what workers do not need \
         in .akridaignore; the largest are {}",
        listing::total(entries),
        listing::size(PROJECT_BYTES_MAX),
        listing::largest(entries)
    );
    Ok(())
}

/// What `-f` names, and the locustfiles that this stands for.
fn named_files(request: &Request) -> anyhow::Result<(Vec<PathBuf>, Vec<PathBuf>)> {
    let named: Vec<_> = files::names(&request.named).iter().map(|name| absolute(name, &request.current_dir)).collect();
    let locustfiles = files::paths(&named)?;
    Ok((named, locustfiles))
}

fn file_entry(path: &PathBuf) -> anyhow::Result<(PathBuf, Entry)> {
    let metadata = fs::metadata(path).with_context(|| format!("cannot read {}", path.display()))?;
    Ok((path.clone(), Entry::file(&metadata)))
}

fn imported_modules(request: &Request) -> anyhow::Result<Chosen> {
    let (named, locustfiles) = named_files(request)?;
    let directories = named.iter().map(|path| if path.is_dir() { path } else { parent(path) }.to_owned());
    let home = directories.reduce(|one, other| common_ancestor(&one, &other)).unwrap_or_default();
    // What shares only `/` with the locustfiles belongs to the machine, except in a container's `/app`.
    let is_near = |module: &&PathBuf| {
        let shares_more_than_root = common_ancestor(&home, module).parent().is_some();
        shares_more_than_root || home.components().count() <= 2 || is_below_current_dir(module, request)
    };
    let modules: Vec<_> = request.modules.iter().filter(is_near).cloned().collect();
    let root = modules.iter().fold(home.clone(), |root, module| common_ancestor(&root, parent(module)));
    let entries = locustfiles.iter().chain(&modules).map(file_entry).collect::<Result<_, _>>()?;
    Ok(Chosen { root, entries, named, locustfiles, modules, notices: Notices::default(), listing: Listing::default() })
}

fn is_below_current_dir(path: &Path, request: &Request) -> bool {
    request.current_dir.parent().is_some() && path.starts_with(&request.current_dir)
}

fn whole_project(request: &Request, project: &Path) -> anyhow::Result<Chosen> {
    let root = request.current_dir.join(project).canonicalize().context("cannot read the directory")?;
    ensure!(root.is_dir(), "not a directory");
    let shown = |path: &Path| relative(&request.current_dir, path).display().to_string();
    let (named, locustfiles) = named_files(request)?;
    for path in named.iter().chain(&locustfiles) {
        ensure!(
            path.canonicalize().is_ok_and(|path| path.starts_with(&root)) && resolved(path).starts_with(&root),
            "the locustfile {} is outside the project; name a directory that contains it",
            shown(path)
        );
    }
    let [named, locustfiles]: [Vec<_>; 2] =
        [named, locustfiles].map(|paths| paths.iter().map(|path| resolved(path)).collect());
    let outputs: Vec<_> = request.outputs.iter().map(|path| resolved(&request.current_dir.join(path))).collect();
    let mut tree = Tree::read(&root, &outputs)?;
    let details = tree.excluded.iter().map(|(path, reason)| format!("not sent: {:?} ({reason})", shown(path)));
    let listing = Listing { details: details.collect(), ..Listing::default() };
    let mut texts = std::mem::take(&mut tree.warnings);
    let mut modules = Vec::new();
    for module in request.modules.iter().map(|module| resolved(module)) {
        match if module.starts_with(&root) { tree.exclusion(&module) } else { Some("outside the project") } {
            Some(reason) => texts.push(format!("{} is imported, but not sent ({reason})", shown(&module))),
            None => modules.push(module),
        }
    }
    // Ignore files do not apply to an explicitly named locustfile, nor to its target if it is a symlink.
    for path in &locustfiles {
        for path in [path.clone(), path.canonicalize()?] {
            if !tree.entries.contains_key(&path) {
                tree.entries.extend([file_entry(&path)?]);
            }
        }
    }
    let notices = texts.into_iter().map(|text| Notice::new(Code::FileNotSent, text)).collect();
    Ok(Chosen { root, entries: tree.entries, named, locustfiles, modules, notices, listing })
}

/// The path under which a walk of the directory finds a file: links to directories are resolved, one to a file is not.
fn resolved(path: &Path) -> PathBuf {
    let resolved = match path.file_name() {
        Some(name) if !path.is_dir() => parent(path).canonicalize().map(|directory| directory.join(name)),
        _ => path.canonicalize(),
    };
    resolved.unwrap_or_else(|_| path.to_owned())
}

/// The directories in which modules were found without the locustfile's or Locust's doing: those of `PYTHONPATH`, and
/// the `src` of a package that is installed for development.
fn import_paths(request: &Request, chosen: &Chosen) -> Vec<PathBuf> {
    let is_src = |directory: &&Path| {
        let has_package = ["pyproject.toml", "setup.py"].iter().any(|name| parent(directory).join(name).is_file());
        directory.ends_with("src") && has_package && !directory.join("__init__.py").exists()
    };
    let of_packages = chosen.modules.iter().filter_map(|module| module.ancestors().find(is_src)).map(Path::to_owned);
    let of_variable = request.python_path.iter().map(|directory| absolute(directory, &request.current_dir));
    let mut paths = Vec::new();
    for directory in of_variable.chain(of_packages) {
        if chosen.modules.iter().any(|module| module.starts_with(&directory)) && !paths.contains(&directory) {
            paths.push(directory);
        }
    }
    paths
}
