//! Bytes as released builds wrote them. Masters and workers of two versions work together during an upgrade, so this build
//! must read them, and must write the same for the same content.
//!
//! A file has a line for each sample: a name, and the bytes in base64. `UPDATE_GOLDEN=1` adds lines for new names. A line
//! never changes: that would be a broken upgrade. See CONTRIBUTING.md.

#![allow(clippy::unwrap_used, clippy::disallowed_methods, reason = "tests")]

pub(crate) mod named;
pub(crate) mod variants;

use std::fmt::Write as _;
use std::fs;
use std::path::PathBuf;

use base64::prelude::{BASE64_STANDARD_NO_PAD, Engine as _};

/// A name, and the bytes of what it stands for.
pub(crate) type Sample = (String, Vec<u8>);

/// What an earlier build wrote is read as it was meant. A field that came since has its default.
pub(crate) fn assert_same<T: PartialEq + std::fmt::Debug>(name: &str, read: &T, meant: &T) {
    assert!(read == meant, "{name} of an earlier build is read as {read:?}, not {meant:?}");
}

/// Compares what this build writes with a file, and returns the samples of the file, to be read.
pub(crate) fn compare(file: &str, written: &[Sample]) -> Vec<Sample> {
    let known = load(file, written);
    let problem = find_problem(&known, written);
    assert!(problem.is_none(), "{file}: {}", problem.unwrap_or_default());
    known
}

/// The samples of a file. With `UPDATE_GOLDEN=1` it first gets those of `written` whose names are new.
fn load(file: &str, written: &[Sample]) -> Vec<Sample> {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/golden").join(file);
    let mut known = samples_in(&fs::read_to_string(&path).unwrap_or_default());
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        known = append_new(known, written);
        fs::write(&path, text_of(&known)).unwrap();
    }
    assert!(!known.is_empty(), "{file} has no samples");
    known
}

fn samples_in(text: &str) -> Vec<Sample> {
    let lines = text.lines().map(|line| line.split_once(' ').unwrap());
    lines.map(|(name, bytes)| (name.to_owned(), BASE64_STANDARD_NO_PAD.decode(bytes).unwrap())).collect()
}

fn text_of(samples: &[Sample]) -> String {
    samples.iter().fold(String::new(), |mut text, (name, bytes)| {
        writeln!(text, "{name} {}", BASE64_STANDARD_NO_PAD.encode(bytes)).unwrap();
        text
    })
}

fn is_in(samples: &[Sample], name: &str) -> bool {
    samples.iter().any(|(known, _)| known == name)
}

/// The known samples as they are, and those with new names after them.
fn append_new(known: Vec<Sample>, written: &[Sample]) -> Vec<Sample> {
    let new = written.iter().filter(|(name, _)| !is_in(&known, name)).cloned().collect();
    [known, new].concat()
}

/// The first difference between a file and what this build writes.
fn find_problem(known: &[Sample], written: &[Sample]) -> Option<String> {
    if let Some((name, _)) = known.iter().find(|(name, _)| !is_in(written, name)) {
        return Some(format!("{name} is no longer written; a renamed variant keeps its name with #[serde(rename)]"));
    }
    let (name, _) = written.iter().find(|sample| !known.contains(sample))?;
    Some(if is_in(known, name) {
        format!("{name} is written in another way than before, which older builds may not read")
    } else {
        format!("{name} is new; UPDATE_GOLDEN=1 adds it")
    })
}

#[test]
fn samples_are_added_and_never_changed() {
    let sample = |name: &str, bytes: &[u8]| (name.to_owned(), bytes.to_vec());
    let known = vec![sample("a", &[1]), sample("b", &[2])];
    let written = [sample("c", &[3]), sample("b", &[9]), sample("a", &[1])];
    let kept = append_new(known.clone(), &written);
    assert_eq!(kept, [&known[..], &written[..1]].concat());
    assert_eq!(samples_in(&text_of(&kept)), kept);
    let problem = |known: &[Sample], written: &[Sample]| find_problem(known, written).unwrap_or_default();
    assert!(problem(&known, &written).starts_with("c is new"));
    assert!(problem(&kept, &written).starts_with("b is written in another way"));
    assert!(problem(&kept, &known).starts_with("c is no longer written"));
    assert_eq!(find_problem(&kept, &kept), None);
}
