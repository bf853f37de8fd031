//! Builds the web UI into the build directory, for the feature `ui`.

use std::path::Path;
use std::process::{Command, ExitCode};
use std::{env, fs, io};

/// The source files and directories of the web UI, which has the manual and completes scenarios.
const SOURCES: [&str; 12] = [
    "../docs",
    "../book.toml",
    "../crates/scenario/src/schema.json",
    "manual_plugin.ts",
    "src",
    "public",
    "index.html",
    "login.html",
    "package.json",
    "package-lock.json",
    "tsconfig.json",
    "vite.config.ts",
];

/// The prebuilt web UI in a published crate: a user who installs the crate may not have Node.
const BUILT: &str = "pages";

/// The sources of the web UI in the repository.
const UI: &str = "../../ui";

const WITHOUT_NODE: &str = "the web UI is built with Node 20.19, or 22.12 or later, and its npm, which must be in the \
     search path; or build without it: cargo build --no-default-features";

fn main() -> ExitCode {
    println!("cargo::rerun-if-changed=build.rs");
    if env::var_os("CARGO_FEATURE_UI").is_none() {
        return ExitCode::SUCCESS;
    }
    match pages() {
        Ok(()) => ExitCode::SUCCESS,
        Err(problem) => {
            eprintln!("{problem}");
            ExitCode::FAILURE
        }
    }
}

fn pages() -> Result<(), String> {
    let out = env::var("OUT_DIR").map_err(|error| format!("OUT_DIR: {error}"))?;
    let out = Path::new(&out).join("ui");
    if !Path::new(UI).join("package.json").exists() {
        println!("cargo::rerun-if-changed={BUILT}");
        return copy(Path::new(BUILT), &out).map_err(|error| format!("{BUILT} cannot be copied: {error}"));
    }
    for source in SOURCES {
        println!("cargo::rerun-if-changed={UI}/{source}");
    }
    build(&out)
}

fn copy(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy(&entry.path(), &target)?;
        } else {
            fs::copy(entry.path(), target)?;
        }
    }
    Ok(())
}

fn build(out: &Path) -> Result<(), String> {
    let directory = Path::new(UI);
    if !are_packages_installed(directory) {
        npm(directory, &["ci", "--include=dev", "--ignore-scripts", "--no-audit", "--no-fund"])?;
    }
    let out = out.to_str().ok_or("the path of the build directory is not in UTF-8")?;
    npm(directory, &["run", "build", "--", "--outDir", out, "--emptyOutDir"])
}

/// Whether npm has installed what the lock file names: it notes that in a file of its own.
fn are_packages_installed(directory: &Path) -> bool {
    let changed = |path: &str| fs::metadata(directory.join(path)).and_then(|meta| meta.modified()).ok();
    let installed = changed("node_modules/.package-lock.json");
    installed.is_some() && installed >= changed("package-lock.json")
}

fn npm(directory: &Path, arguments: &[&str]) -> Result<(), String> {
    let output = Command::new("npm").current_dir(directory).args(arguments).output();
    let output = output.map_err(|error| format!("npm does not start: {error}\n{WITHOUT_NODE}"))?;
    if output.status.success() {
        return Ok(());
    }
    let said = [output.stdout, output.stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).concat();
    Err(format!("npm {} failed\n{said}\n{WITHOUT_NODE}", arguments.join(" ")))
}
