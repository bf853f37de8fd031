//! Clears the verdict files of an earlier run, which a pipeline would take for those of a run that wrote none.

use std::ffi::{OsStr, OsString};
use std::fs::{self, File};
use std::io::Read;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use akrida_os::stdio::print_to_stderr;

const FLAGS: [&str; 3] = ["--markdown", "--junit", "--summary-json"];

/// A JUnit file or a summary has one of these in its first bytes.
const MARKS: [&str; 3] = [akrida_report::markdown::MARKER, "<testsuites>", "\"akrida_version\""];
const HEAD_BYTES: u64 = 128;

/// The files that arguments name, even if others of them are invalid.
pub(crate) fn find_in(arguments: &[OsString]) -> Vec<PathBuf> {
    // In `compare --markdown a.json`, the name of the report was forgotten, and the file is an input.
    let find = |(flag, mark)| find_values(arguments, flag).into_iter().filter(move |file| has_mark(file, &[mark]));
    FLAGS.into_iter().zip(MARKS).flat_map(find).filter(|file| !is_baseline(file, arguments)).collect()
}

/// The values of one flag, likewise.
pub(crate) fn find_values(arguments: &[OsString], flag: &str) -> Vec<PathBuf> {
    let value_at = |at: usize| match arguments[at].as_bytes().strip_prefix(flag.as_bytes())? {
        [] => arguments.get(at + 1).map(PathBuf::from),
        [b'=', value @ ..] => Some(OsStr::from_bytes(value).into()),
        _ => None,
    };
    (0..arguments.len()).filter_map(value_at).collect()
}

/// Removes those that are reports: an invalid command line may name any file. A link or a mounted file is emptied.
pub(crate) fn clear<'a>(files: impl IntoIterator<Item = &'a PathBuf>) {
    // With a locustfile, this comes before the options are checked.
    let typed: Vec<_> = std::env::args_os().collect();
    for file in files.into_iter().filter(|file| has_mark(file, &MARKS) && !is_baseline(file, &typed)) {
        if (file.is_symlink() || fs::remove_file(file).is_err())
            && let Err(error) = File::options().write(true).truncate(true).open(file)
        {
            print_to_stderr(&format!(
                "akrida: {} is of an earlier run, and cannot be removed: {error}\n",
                file.display()
            ));
        }
    }
}

fn has_mark(file: &Path, marks: &[&str]) -> bool {
    let mut head = Vec::new();
    file.is_file()
        && File::open(file).and_then(|file| file.take(HEAD_BYTES).read_to_end(&mut head)).is_ok()
        && marks.iter().any(|mark| String::from_utf8_lossy(&head).contains(mark))
}

/// A run that would replace its baseline is refused, which must not cost that file.
fn is_baseline(file: &Path, arguments: &[OsString]) -> bool {
    find_values(arguments, "--baseline").iter().any(|baseline| baseline.canonicalize().ok() == file.canonicalize().ok())
}
