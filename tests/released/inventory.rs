//! Inventories: sorted lists of the names that the release has, one on each line.

use std::collections::BTreeSet;
use std::fs;

use super::file_of;

/// The releases that have inventories. What 0.2.0 added is in those of 0.3.0.
const RELEASES: [&str; 3] = ["0.1.0", "0.3.0", "0.4.0"];

/// The lines of an inventory.
pub(super) type Names = BTreeSet<String>;

/// Fails if this build lacks a line of an inventory of any release.
///
/// `UPDATE_GOLDEN=1` writes an inventory that does not exist, but only in a build of the released version.
pub(super) fn assert_kept(file: &str, current: &Names) {
    RELEASES.into_iter().for_each(|release| assert_kept_of(release, file, current));
}

fn assert_kept_of(release: &str, file: &str, current: &Names) {
    let path = file_of(release, file);
    if !path.exists() && env!("CARGO_PKG_VERSION").starts_with(release) && std::env::var_os("UPDATE_GOLDEN").is_some() {
        fs::write(&path, current.iter().fold(String::new(), |text, name| text + name + "\n")).expect("a new file");
    }
    let released = fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    assert!(!released.is_empty(), "{file} is empty");
    let removed = find_removed(&released, current);
    assert!(
        removed.is_empty(),
        "this build lacks what {release} has (tests/released/{release}/{file}); a released name must stay:\n  {}",
        removed.join("\n  ")
    );
}

fn find_removed<'a>(released: &'a str, current: &Names) -> Vec<&'a str> {
    released.lines().filter(|name| !current.contains(*name)).collect()
}

#[test]
fn a_removal_is_found_and_an_addition_is_not() {
    let current = Names::from(["--host", "--new"].map(str::to_owned));
    assert_eq!(find_removed("--host\n--users\n", &current), ["--users"]);
}
