//! Describes what is sent, in few enough lines to be read.

use std::collections::BTreeMap;
use std::path::PathBuf;

use super::walk::{Entries, Entry};

/// Lines of a listing. Beyond that, directories stand for their files.
const LINES_MAX: usize = 50;

/// Directories that an error names as the largest.
const LARGEST_MAX: usize = 3;

/// A number of files and their size together.
#[derive(Clone, Copy, Debug, Default)]
struct Total {
    files: usize,
    bytes: u64,
}

impl Total {
    fn text(self) -> String {
        format!("{} {}, {}", self.files, if self.files == 1 { "file" } else { "files" }, size(self.bytes))
    }
}

/// A size in the largest unit that it has one of.
pub(super) fn size(bytes: u64) -> String {
    let unit = [("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10)].into_iter().find(|(_, unit)| bytes >= *unit);
    match unit {
        Some((name, unit)) if bytes.is_multiple_of(unit) => format!("{} {name}", bytes / unit),
        Some((name, unit)) => format!("{:.1} {name}", bytes as f64 / unit as f64),
        None => format!("{bytes} B"),
    }
}

/// Such as `3 files, 1.2 KiB`.
pub(super) fn total(entries: &Entries) -> String {
    grouped(entries, 0).into_values().next().unwrap_or_default().text()
}

/// A line for each file, or else for each directory down to a depth that fits.
pub(super) fn lines(entries: &Entries) -> Vec<String> {
    let deepest = entries.keys().map(|path| path.components().count()).max().unwrap_or(1);
    let fitting = (2..=deepest).map(|depth| grouped(entries, depth)).take_while(|groups| groups.len() <= LINES_MAX);
    let groups = fitting.last().unwrap_or_else(|| grouped(entries, 1));
    let mut lines: Vec<_> = groups.iter().take(LINES_MAX).map(|group| line(entries, group)).collect();
    if groups.len() > LINES_MAX {
        lines.push(format!("and {} more; -L DEBUG lists all", groups.len() - LINES_MAX));
    }
    lines
}

/// The largest files, or the directories that hold them.
pub(super) fn largest(entries: &Entries) -> String {
    let groups = grouped(entries, 2);
    let mut groups: Vec<_> = groups.iter().collect();
    groups.sort_by_key(|(_, total)| std::cmp::Reverse(total.bytes));
    groups.into_iter().take(LARGEST_MAX).map(|group| line(entries, group)).collect::<Vec<_>>().join(", ")
}

fn line(entries: &Entries, (path, total): (&PathBuf, &Total)) -> String {
    let printable = |path: &PathBuf| path.to_string_lossy().replace(char::is_control, "?");
    match entries.get(path) {
        Some(Entry::File { bytes, .. }) => format!("{} ({})", printable(path), size(*bytes)),
        Some(Entry::Link(target)) => format!("{} -> {}", printable(path), printable(target)),
        Some(Entry::Directory) | None => format!("{}/ ({})", printable(path), total.text()),
    }
}

/// Files and links by the first components of their paths.
fn grouped(entries: &Entries, depth: usize) -> BTreeMap<PathBuf, Total> {
    let mut groups = BTreeMap::<PathBuf, Total>::new();
    for (path, entry) in entries.iter().filter(|(_, entry)| **entry != Entry::Directory) {
        let total = groups.entry(path.components().take(depth).collect()).or_default();
        *total = Total { files: total.files + 1, bytes: total.bytes.saturating_add(entry.bytes()) };
    }
    groups
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_files_are_listed_by_their_directory() {
        let file = |path: String| (PathBuf::from(path), Entry::File { bytes: 512, is_executable: false });
        let mut entries: Entries = ["a.py", "flows/b.py"].map(str::to_owned).map(file).into();
        assert_eq!(lines(&entries), ["a.py (512 B)", "flows/b.py (512 B)"]);
        entries.extend((0..99).map(|number| file(format!("data/rows/{number}.csv"))));
        assert_eq!(lines(&entries), ["a.py (512 B)", "data/rows/ (99 files, 49.5 KiB)", "flows/b.py (512 B)"]);
        assert_eq!(total(&entries), "101 files, 50.5 KiB");
        assert!(largest(&entries).starts_with("data/rows/ (99 files"));
    }
}
