//! Inventories: sorted lists of the names that the release has, one on each line.

use std::collections::BTreeSet;
use std::fs;

use super::{VERSION, released_file};

/// The lines of an inventory.
pub(super) type Names = BTreeSet<String>;

/// Fails if this build lacks a line of an inventory.
///
/// `UPDATE_GOLDEN=1` writes an inventory that does not exist, but only in a build of the released version.
pub(super) fn assert_kept(file: &str, current: &Names) {
    let path = released_file(file);
    if !path.exists() && env!("CARGO_PKG_VERSION") == VERSION && std::env::var_os("UPDATE_GOLDEN").is_some() {
        fs::write(&path, current.iter().fold(String::new(), |text, name| text + name + "\n")).expect("a new file");
    }
    let released = fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    assert!(!released.is_empty(), "{file} is empty");
    let removed = find_removed(&released, current);
    assert!(
        removed.is_empty(),
        "this build lacks what {VERSION} has (tests/released/{VERSION}/{file}); a released name must stay:\n  {}",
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
