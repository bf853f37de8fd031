//! What Cargo and clippy cannot check of the workspace's shape.

mod imports;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use toml_edit::DocumentMut;

use self::imports::Modules;

/// The most lines that a file may have, its tests included.
const FILE_LINES_MAX: usize = 500;

/// The most lines that a crate may have, without its tests.
const CRATE_LINES_MAX: usize = 12_000;

/// The most files that may import each other, directly or through others.
const CYCLE_FILES_MAX: usize = 15;

/// The crates without clock, socket or disk. Their `clippy.toml` bans those of the standard library.
const PURE: [&str; 18] = [
    "access-log",
    "analysis",
    "cluster",
    "criteria",
    "document",
    "draft",
    "import",
    "import-locust",
    "markup",
    "model",
    "notice",
    "replica",
    "results",
    "scenario",
    "state",
    "template",
    "text",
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

/// The files of a crate that are not only tests: their paths under `src`, without the extension, and their text.
fn sources_of(directory: &Path) -> Vec<(String, String)> {
    let src = directory.join("src");
    let name = |file: PathBuf| file.strip_prefix(&src).expect("its file").with_extension("").display().to_string();
    let sources = sources_under(&src).into_iter().map(|(file, text)| (name(file), text));
    sources.filter(|(name, _)| !name.contains("tests")).collect()
}

#[test]
fn crates_stay_small() {
    for directory in crates() {
        let sources = sources_of(&directory).into_iter();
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
            Some(own) => !own.split(['.', ' ']).next().is_some_and(|own| PURE.contains(&own)),
            None => SHELL_DEPENDENCIES.iter().any(|shell| line.starts_with(shell)),
        });
        assert_eq!(shell, None, "{name}");
    }
}

#[test]
fn cycles_of_files_stay_small() {
    for directory in crates() {
        let module =
            |name: &str| if name == "lib" { String::new() } else { name.trim_end_matches("/mod").replace('/', "::") };
        // A program is a root of its own, which nothing imports.
        let sources = sources_of(&directory).into_iter().filter(|(name, _)| name != "main");
        let sources: Vec<_> = sources.map(|(name, text)| (module(&name), text)).collect();
        let cycle = Modules::parse(sources.iter().map(|(path, text)| (&**path, &**text))).find_largest_cycle();
        assert!(cycle.len() <= CYCLE_FILES_MAX, "in {}, these import each other: {cycle:?}", directory.display());
    }
}

/// The crates of the workspace that one needs to be built, directly or not.
fn dependencies_of(name: &str) -> Vec<String> {
    let manifest = fs::read_to_string(root().join("crates").join(name).join("Cargo.toml")).expect("a manifest");
    let lines = manifest.lines().take_while(|line| *line != "[dev-dependencies]");
    let direct = lines.filter_map(|line| line.strip_prefix("akrida-")?.split(['.', ' ']).next());
    direct.flat_map(|name| [vec![name.to_owned()], dependencies_of(name)].concat()).collect()
}

#[test]
fn the_generator_does_not_know_the_cluster() {
    for name in ["users", "feeders"] {
        let known = dependencies_of(name);
        assert!(known.iter().any(|one| one == "model"), "{name}: {known:?}");
        assert_eq!(known.iter().find(|one| ["state", "wire", "cluster"].contains(&one.as_str())), None, "{name}");
    }
}

#[test]
fn results_are_derived_above_the_state() {
    assert!(dependencies_of("results").iter().any(|one| one == "state"));
    assert_eq!(dependencies_of("cluster").iter().find(|one| *one == "results"), None, "no decision reads a view");
}

#[test]
fn packages_optimise_every_crate() {
    let manifest: DocumentMut = fs::read_to_string(root().join("Cargo.toml")).expect("text").parse().expect("TOML");
    let (release, dist) = (&manifest["profile"]["release"]["package"], &manifest["profile"]["dist"]["package"]);
    for (name, inherited) in release.as_table().expect("crates with their own level") {
        let level = &dist.get(name).unwrap_or(inherited)["opt-level"];
        assert_ne!(level.as_integer(), Some(0), "{name}");
    }
}

/// A dependency of the tests can enable a feature that a release then lacks.
#[test]
fn a_release_reads_json_as_the_tests_do() {
    let [released, tested] = [&["--edges=normal"][..], &["--workspace"]].map(|selection| {
        let tree = ["tree", "--locked", "--invert=serde_json", "--depth=0", "--format={f}"];
        let output = Command::new(env!("CARGO")).current_dir(root()).args(tree).args(selection).output().unwrap();
        assert!(output.status.success() && !output.stdout.is_empty(), "{output:?}");
        String::from_utf8(output.stdout).unwrap().lines().next().map(str::to_owned)
    });
    assert_eq!(released, tested);
}
