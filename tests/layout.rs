//! What Cargo and clippy cannot check of the workspace's shape.

use std::fs;
use std::path::{Path, PathBuf};

/// The most lines that a file may have, its tests included.
const FILE_LINES_MAX: usize = 500;

/// The most lines that a crate may have, without its tests.
const CRATE_LINES_MAX: usize = 12_000;

/// The crates without clock, socket or disk. Their `clippy.toml` bans those of the standard library.
const PURE: [&str; 14] = [
    "analysis",
    "cluster",
    "criteria",
    "draft",
    "import",
    "import-locust",
    "markup",
    "model",
    "replica",
    "results",
    "scenario",
    "state",
    "template",
    "wire",
];

/// What only shells may depend on.
const SHELL_DEPENDENCIES: [&str; 6] = ["actix", "awc", "clap", "nix", "socket2", "tokio"];

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn entries_of(directory: &Path) -> Vec<PathBuf> {
    fs::read_dir(directory).into_iter().flatten().map(|entry| entry.expect("an entry").path()).collect()
}

fn crates() -> Vec<PathBuf> {
    let crates = [entries_of(&root().join("crates")), vec![root().join("actors"), root().to_owned()]].concat();
    assert!(crates.len() > PURE.len() + 2, "{crates:?}");
    crates
}

/// The Rust files under a directory, with their text.
fn sources_under(directory: &Path) -> Vec<(PathBuf, String)> {
    let read = |path: PathBuf| match path.extension() {
        Some(extension) if extension == "rs" => vec![(path.clone(), fs::read_to_string(path).expect("UTF-8"))],
        _ => sources_under(&path),
    };
    entries_of(directory).into_iter().flat_map(read).collect()
}

#[test]
fn files_stay_short() {
    let directories = crates().into_iter().flat_map(|directory| [directory.join("src"), directory.join("tests")]);
    let lines =
        directories.flat_map(|directory| sources_under(&directory)).map(|(file, text)| (file, text.lines().count()));
    let long: Vec<_> = lines.filter(|(file, lines)| *lines > FILE_LINES_MAX && !file.ends_with("tests.rs")).collect();
    assert!(long.is_empty(), "more than {FILE_LINES_MAX} lines: {long:#?}");
}

#[test]
fn crates_stay_small() {
    for directory in crates() {
        let is_test =
            |file: &Path| file.strip_prefix(&directory).expect("its file").to_string_lossy().contains("tests");
        let sources = sources_under(&directory.join("src")).into_iter().filter(|(file, _)| !is_test(file));
        let lines: usize =
            sources.map(|(_, text)| text.lines().take_while(|line| *line != "mod tests {").count()).sum();
        assert!((1..=CRATE_LINES_MAX).contains(&lines), "{} has {lines} lines", directory.display());
    }
}

#[test]
fn pure_crates_depend_on_no_shell() {
    let bans = fs::read_to_string(root().join("crates/model/clippy.toml")).expect("the bans");
    for name in PURE {
        let directory = root().join("crates").join(name);
        assert_eq!(fs::read_to_string(directory.join("clippy.toml")).ok().as_ref(), Some(&bans), "{name}");
        let manifest = fs::read_to_string(directory.join("Cargo.toml")).expect("a manifest");
        let shell = manifest.lines().find(|line| match line.strip_prefix("akrida-") {
            Some(own) => !PURE.iter().any(|pure| own.starts_with(&format!("{pure}."))),
            None => SHELL_DEPENDENCIES.iter().any(|shell| line.starts_with(shell)),
        });
        assert_eq!(shell, None, "{name}");
    }
}
