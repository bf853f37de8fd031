//! The crates as they would be published.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

use super::{sources, succeed};

/// The crates that are published, and their folders.
const CRATES: [(&str, &str); 5] = [
    ("akrida-core", "core"),
    ("akrida-actors", "actors"),
    ("akrida-import", "import"),
    ("akrida-locust", "locust"),
    ("akrida", ""),
];

/// The files that a source file has built in, as it names them.
fn included(source: &str) -> impl Iterator<Item = &str> {
    let macros = ["include_str!(\"", "include_bytes!(\""];
    macros.into_iter().flat_map(|name| source.split(name).skip(1)).filter_map(|rest| rest.split('"').next())
}

/// Without one of them the sources build, and the crate does not.
#[test]
fn a_crate_has_every_file_that_its_code_includes() {
    for (name, folder) in CRATES {
        let mut list = Command::new(env!("CARGO"));
        list.args(["package", "--list", "--allow-dirty", "--offline", "--package", name]).current_dir(sources());
        let list = succeed(&mut list);
        let listed: BTreeSet<&Path> = list.lines().map(Path::new).collect();
        let code =
            listed.iter().filter(|file| file.starts_with("src") && file.extension().is_some_and(|kind| kind == "rs"));
        let mut count = 0;
        for file in code {
            let folder = sources().join(folder).canonicalize().unwrap();
            let source = fs::read_to_string(folder.join(file)).unwrap();
            for wanted in included(&source) {
                let path = folder.join(file).with_file_name(wanted).canonicalize().unwrap();
                let path = path.strip_prefix(&folder).expect("a file of the crate");
                assert!(listed.contains(path), "{name} lacks {}, which {} includes", path.display(), file.display());
            }
            count += 1;
        }
        assert!(count > 10, "{name} has {count} source files");
    }
}
