//! Projects from the sender's directory to the worker's, without a cluster between them.
#![allow(clippy::unwrap_used, reason = "tests")]

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, Permissions};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use akrida_kind::bundle_file::{LargeFile, ReadLarge, no_large_files};
use akrida_model::bundle::{Bundle, BundleKind, BundleSelection, FileContent};
use akrida_model::limits::CHUNK_BYTES;
use tar::{Builder, EntryType, Header};
use tempfile::TempDir;

use super::archive::{self, ARCHIVE};
use super::manifest::{MANIFEST, Manifest};
use super::own_copy::OwnCopy;
use super::pack::{Request, Selection, select};
use super::receive::Workspace;
use super::requirements::Requirements;
use super::walk::Entry;
use crate::limits::PROJECT_BYTES_MAX;

/// A directory with `locustfile.py` in it.
struct Directory {
    path: PathBuf,
    _temporary: TempDir,
}

impl Directory {
    /// Each file holds its own name.
    fn with(files: &[&str]) -> Self {
        let temporary = tempfile::tempdir().unwrap();
        let directory = Self { path: temporary.path().canonicalize().unwrap().join("shop"), _temporary: temporary };
        ["locustfile.py"].iter().chain(files).for_each(|name| directory.write(name, name));
        directory
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        let path = self.path.join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }

    fn link(&self, name: &str, target: impl AsRef<Path>) {
        symlink(target, self.path.join(name)).unwrap();
    }

    /// `-f locustfile.py --project .`
    fn request(&self) -> Request {
        let (named, project) = ("locustfile.py".into(), Some(".".into()));
        Request { named, project, current_dir: self.path.clone(), ..Request::default() }
    }

    fn importing(&self, modules: &[&str]) -> Request {
        let modules = modules.iter().map(|name| self.path.join(name).canonicalize().unwrap()).collect();
        Request { modules, ..self.request() }
    }
}

fn files_of(request: &Request) -> Vec<String> {
    let entries = select(request).unwrap().entries.into_iter();
    entries.filter(|(_, entry)| *entry != Entry::Directory).map(|(path, _)| path.display().to_string()).collect()
}

fn error_of(request: &Request) -> String {
    format!("{:#}", select(request).unwrap_err())
}

fn bundle_of(files: BTreeMap<Arc<str>, LargeFile>) -> (Bundle, ReadLarge) {
    let bundle = Bundle {
        name: "locustfile.py".into(),
        kind: BundleKind::Locustfile,
        text: "{}".into(),
        files: BTreeMap::new(),
        selection: BundleSelection::default(),
        large_files: files.iter().map(|(name, file)| (Arc::clone(name), file.chunked.clone())).collect(),
    };
    let read_large: ReadLarge = Arc::new(move |wanted| {
        let file = files.values().find(|file| file.chunked == *wanted).unwrap();
        Ok((0..wanted.chunks.len()).flat_map(|at| file.read(at).unwrap()).collect())
    });
    (bundle, read_large)
}

fn sent(request: &Request) -> (Bundle, ReadLarge) {
    bundle_of(select(request).and_then(|selection| Selection::pack(&selection)).unwrap())
}

fn unpacked(request: &Request) -> TempDir {
    let ((bundle, read_large), into) = (sent(request), tempfile::tempdir().unwrap());
    archive::unpack(&bundle, &read_large, into.path()).unwrap();
    into
}

#[test]
fn ignore_files_mean_what_they_mean_to_git() {
    let project = Directory::with(&[
        "a.log",
        "keep.log",
        "build/x",
        "deep/build/x",
        "deep/b.log",
        "deep/c.tmp",
        "c.tmp",
        "out/keep.txt",
        "data/a.csv",
        "data/small/b.csv",
        "{a,b}",
        "b",
        "#hash",
        "größe.txt",
        "Upper.LOG",
    ]);
    project.write(
        ".gitignore",
        "\u{feff}*.log\r\n!keep.log\n/build/\nout/\n!out/keep.txt\ndata/*\n!data/small/\n{a,b}\n\\#hash\ngrö*",
    );
    project.write("deep/.gitignore", "!b.log\n*.tmp \n");
    let without_repository = files_of(&project.request());
    let git = |arguments: &[&str]| {
        let mut command = Command::new("git");
        command.args(["-c", "core.excludesFile=/dev/null"]).args(arguments).current_dir(&project.path);
        String::from_utf8(command.env_remove("GIT_DIR").output().unwrap().stdout).unwrap()
    };
    git(&["init", "--quiet"]);
    let of_git = git(&["ls-files", "--others", "--exclude-standard"]);
    assert_eq!(without_repository.iter().map(String::as_str).collect::<BTreeSet<_>>(), of_git.lines().collect());
    assert_eq!(files_of(&project.request()), without_repository);
}

#[test]
fn akridaignore_overrides_gitignore_but_not_the_built_in_exclusions() {
    let project = Directory::with(&[
        "docs/a.md",
        "gen/shop_pb2.py",
        ".env",
        ".env.local",
        ".envrc",
        "deep/staging.env",
        ".environment.txt",
        "deep/.git",
        "any-name/pyvenv.cfg",
        "any-name/lib/a.py",
        "conda/conda-meta/history",
        "venv/not_an_environment.py",
        "__pycache__/a.pyc",
        "report.html",
    ]);
    project.write("gen/.gitignore", "*");
    project.write(".akridaignore", "docs\n!*_pb2.py\n!.env\nlocustfile.py\n.akridaignore");
    project.link("linked-environment", Directory::with(&[]).path.join("gone"));
    project.write(".gitignore", "linked-environment\n.gitignore");
    let request = Request { outputs: vec!["report.html".into()], ..project.request() };
    assert_eq!(
        files_of(&request),
        [".environment.txt", "gen/shop_pb2.py", "locustfile.py", "venv/not_an_environment.py"]
    );
}

#[test]
fn ignore_files_above_the_project_count_within_its_repository() {
    let project = Directory::with(&["key.pem"]);
    project.write("../.gitignore", "*.pem");
    assert_eq!(files_of(&project.request()), ["key.pem", "locustfile.py"], "no repository");
    project.write("../.git/HEAD", "");
    assert_eq!(files_of(&project.request()), ["locustfile.py"]);
    project.write("../.gitignore", "*");
    assert_eq!(files_of(&project.request()), ["key.pem", "locustfile.py"], "a repository that ignores the project");
}

#[test]
fn a_project_arrives_as_it_is() {
    let long = format!("{0}/{0}/données 日本.csv", "d".repeat(200));
    let project = Directory::with(&["tool.sh", "data/items.csv", ".env", &long]);
    let large: Vec<u8> = (0..2 * CHUNK_BYTES + 5).map(|at| (at % 251) as u8).collect();
    project.write("data/large.bin", &large);
    fs::create_dir(project.path.join("empty")).unwrap();
    for name in ["tool.sh", "data/large.bin"] {
        fs::set_permissions(project.path.join(name), Permissions::from_mode(0o4750)).unwrap();
    }
    project.link("data/absolute", project.path.join("tool.sh"));
    project.link("rows", "../shop/data");
    project.link("secret", ".env");
    project.link("loop", "loop");
    project.link("long", &long);

    let there = unpacked(&project.request());
    let read = |name: &str| fs::read(there.path().join(name)).ok();
    let mode = |name: &str| fs::metadata(there.path().join(name)).unwrap().permissions().mode() & 0o7100;
    assert_eq!(read("long"), Some(long.clone().into_bytes()));
    assert_eq!(read("rows/large.bin"), Some(large));
    assert_eq!(fs::read_link(there.path().join("data/absolute")).unwrap(), Path::new("../tool.sh"));
    assert_eq!([read("secret"), read(".env")], [None, None]);
    assert_eq!(["tool.sh", "data/large.bin", "data/items.csv"].map(mode), [0o100, 0o100, 0]);
    assert!(there.path().join("empty").is_dir());
}

#[test]
fn equal_files_make_equal_bundles_and_an_edit_leaves_large_files_alone() {
    let [one, other] = [["a.py", "b/c.py"], ["b/c.py", "a.py"]].map(|files| Directory::with(&files));
    [&one, &other].iter().for_each(|project| project.write("rows.csv", vec![7; CHUNK_BYTES]));
    File::open(other.path.join("a.py")).unwrap().set_modified(std::time::UNIX_EPOCH).unwrap();
    fs::set_permissions(other.path.join("a.py"), Permissions::from_mode(0o600)).unwrap();
    let before = sent(&one.importing(&["a.py"])).0;
    assert_eq!(before, sent(&other.importing(&["a.py"])).0);
    one.write("a.py", "a longer text");
    let after = sent(&one.importing(&["a.py"])).0;
    assert_ne!(before.large_files[ARCHIVE], after.large_files[ARCHIVE]);
    assert_eq!(before.large_files["project/rows.csv"], after.large_files["project/rows.csv"]);
}

#[test]
fn what_leads_out_of_the_project_or_exceeds_its_size_is_refused() {
    let project = Directory::with(&["../outside.py", "data/a.csv"]);
    let outside = error_of(&Request { named: "../outside.py".into(), ..project.request() });
    assert!(outside.starts_with("--project .: the locustfile ../outside.py is outside the project"), "{outside}");
    assert!(error_of(&Request { project: Some("gone".into()), ..project.request() }).starts_with("--project gone: "));
    for target in ["../../outside.py", "/no/such/file"] {
        project.link("data/link", target);
        assert!(error_of(&project.request()).contains("the link data/link leads out of the project"));
        fs::remove_file(project.path.join("data/link")).unwrap();
    }
    File::create(project.path.join("data/huge.bin")).unwrap().set_len(PROJECT_BYTES_MAX).unwrap();
    let large = error_of(&project.request());
    assert!(large.contains("the limit is 1 GiB") && large.contains("the largest are data/huge.bin (1 GiB)"), "{large}");
}

#[test]
fn an_imported_module_that_is_not_sent_is_warned_of() {
    let project = Directory::with(&["../common.py", "local/settings.py", "flows.py"]);
    project.write(".gitignore", "local");
    let selection = select(&project.importing(&["../common.py", "flows.py", "local/settings.py"])).unwrap();
    let expected = [
        "../common.py is imported, but not sent (outside the project)",
        "local/settings.py is imported, but not sent (.gitignore)",
    ];
    assert_eq!(selection.notices.to_texts(), expected);
}

#[test]
fn without_a_project_imported_modules_keep_their_relative_paths() {
    let project = Directory::with(&["../common/auth.py", "src/lib/a.py", "pyproject.toml", "unused.py"]);
    let request = Request { project: None, ..project.importing(&["../common/auth.py", "src/lib/a.py"]) };
    assert_eq!(files_of(&request), ["common/auth.py", "shop/locustfile.py", "shop/src/lib/a.py"]);
    let manifest = select(&request).unwrap().manifest;
    assert_eq!((manifest.directory, manifest.import_paths), ("shop".into(), vec!["shop/src".into()]));
}

#[test]
fn without_a_project_the_data_files_of_the_worker_stay_visible() {
    let (project, worker) = (Directory::with(&["flows.py"]), Directory::with(&["flows.py", "users.csv"]));
    let (bundle, read_large) = sent(&Request { project: None, ..project.importing(&["flows.py"]) });
    let unpack = || Workspace::unpack(&bundle, &read_large, &worker.path).unwrap();
    assert_eq!(unpack().directory, None, "the worker has the same modules");
    worker.write("flows.py", "older");
    let workspace = unpack();
    let directory = workspace.directory.clone().unwrap();
    let read = |name| fs::read_to_string(directory.join(name)).unwrap();
    assert_eq!(["flows.py", "users.csv"].map(read), ["flows.py", "users.csv"]);
    drop(workspace);
    assert!(!directory.exists() && worker.path.join("users.csv").exists());
}

#[test]
fn a_worker_with_a_read_only_directory_gives_a_single_file_a_writable_one_with_the_same_entries() {
    let project = Directory::with(&[]);
    let (bundle, read_large) = sent(&Request { project: None, ..project.importing(&[]) });
    // Not even root can create a file there.
    let workspace = Workspace::unpack(&bundle, &read_large, Path::new("/proc/sys")).unwrap();
    let directory = workspace.directory.clone().unwrap();
    assert!(fs::write(directory.join("orders.txt"), "1").is_ok() && directory.join("kernel/ostype").is_file());
}

/// A bundle with an archive that no sender makes: entries with their type, path and link target.
fn forged(entries: &[(EntryType, &str, &str)]) -> (Bundle, ReadLarge) {
    let mut builder = Builder::new(Vec::new());
    for (kind, path, target) in entries {
        let mut header = Header::new_old();
        header.as_old_mut().name[..path.len()].copy_from_slice(path.as_bytes());
        header.as_old_mut().linkname[..target.len()].copy_from_slice(target.as_bytes());
        header.set_entry_type(*kind);
        header.set_mode(0o644);
        header.set_size(0);
        header.set_cksum();
        builder.append(&header, std::io::empty()).unwrap();
    }
    bundle_of([(ARCHIVE.into(), LargeFile::of_bytes(builder.into_inner().unwrap()))].into())
}

#[test]
fn a_worker_writes_nothing_outside_its_directory() {
    use EntryType::{Fifo, Link, Regular, Symlink};
    let outer = tempfile::tempdir().unwrap();
    let absolute = outer.path().join("escaped").display().to_string();
    for (entries, expected) in [
        (&[(Regular, "../escaped", "")][..], "the path \"../escaped\" leads out"),
        (&[(Regular, &absolute, "")], "leads out"),
        (&[(Symlink, "up", ".."), (Regular, "up/escaped", "")], "the link \"up\" leads out"),
        (&[(Symlink, "a/here", ".."), (Symlink, "up", "a/here/..")], "the link \"up\" leads out"),
        (&[(Symlink, "a", "."), (Symlink, "a/up", "..")], "cannot unpack \"a\""),
        (&[(Link, "hard", "../escaped")], "not a file, a directory or a symbolic link"),
        (&[(Fifo, "pipe", "")], "not a file, a directory or a symbolic link"),
    ] {
        let ((bundle, read_large), into) = (forged(entries), tempfile::tempdir_in(outer.path()).unwrap());
        let error = format!("{:#}", archive::unpack(&bundle, &read_large, into.path()).unwrap_err());
        assert!(error.contains(expected), "{entries:?}: {error}");
        assert_eq!(fs::read_dir(outer.path()).unwrap().count(), 1, "{entries:?}");
    }
    let manifest = LargeFile::of_bytes(br#"{"named": ["../other.py"]}"#.to_vec());
    let (bundle, read_large) = bundle_of([(MANIFEST.into(), manifest)].into());
    assert!(Manifest::read(&bundle, &read_large).unwrap_err().to_string().contains("leads out of the project"));
}

#[test]
fn a_worker_names_the_files_of_its_copy_that_differ() {
    let (project, worker) = (Directory::with(&["flows/items.py"]), Directory::with(&["flows/items.py"]));
    project.write("locustfile.py", "a\nb\n");
    worker.write("locustfile.py", "a\r\nb\r\n");
    let (bundle, read_large) = sent(&Request { project: None, ..project.importing(&["flows/items.py"]) });
    let own = worker.path.join("locustfile.py");
    assert_eq!(OwnCopy::read(&own).differences(&bundle, &read_large), None);
    worker.write("flows/items.py", "older");
    assert!(OwnCopy::read(&own).differences(&bundle, &read_large).unwrap().contains("copy of flows/items.py differs"));

    let file = |name: &str, code: &str| (name.into(), FileContent(code.as_bytes().into()));
    let of_plain =
        |files| OwnCopy::read(&own).differences(&Bundle { files, ..bundle_of(BTreeMap::new()).0 }, &no_large_files());
    assert_eq!(of_plain([file("renamed.py", "a\nb\n")].into()), None);
    assert!(of_plain([file("locustfile.py", "a\nc\n")].into()).unwrap().contains("locustfile.py differs"));
    let two = [file("locustfile.py", "a\nb\n"), file("admin.py", "c")];
    assert!(of_plain(two.into()).unwrap().contains("admin.py (missing)"));
}

#[test]
fn an_environment_depends_on_the_files_that_requirements_refer_to() {
    let project = Directory::with(&["wheels/a.whl", "pins/all.txt", "locust/a.py"]);
    project.write("requirements.txt", "locust\n-r pins/base.txt # shared\n--find-links wheels\n");
    project.write("pins/base.txt", "-c all.txt\n-r ../requirements.txt\n");
    let manifest = select(&project.request()).unwrap().manifest;
    let installation = || Requirements::find(&project.path, &manifest).unwrap().installation();
    let expected = ["pins/all.txt", "pins/base.txt", "requirements.txt", "wheels/a.whl"];
    assert_eq!(installation().unwrap().inputs, expected.map(PathBuf::from).into());
    project.write("requirements.txt", "-e ../library");
    assert_eq!(installation().unwrap_err().to_string(), "the path ../library leads out of the project");
}
