//! Where the files of a project lie relative to each other and to the working directory. Paths are only compared here.

use std::path::{Component, Path, PathBuf};

/// The part of the sender's file system that workers reproduce.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Layout {
    /// The directory that all sent paths are relative to.
    pub(super) base: PathBuf,
    /// The working directory, relative to `base`.
    pub(super) directory: PathBuf,
}

impl Layout {
    /// The layout for files below `root`. A working directory inside or above it keeps its position, so that relative
    /// paths and imports mean the same on workers; any other one is replaced by `root`.
    pub(super) fn new(root: &Path, current_dir: &Path) -> Self {
        if let Ok(directory) = current_dir.strip_prefix(root) {
            return Self { base: root.to_owned(), directory: directory.to_owned() };
        }
        // Services and containers start in `/`, from which every path would be absolute.
        let is_above = root.starts_with(current_dir) && current_dir.parent().is_some();
        Self { base: if is_above { current_dir } else { root }.to_owned(), directory: PathBuf::new() }
    }

    /// The sent path of an absolute one; `None` if it is outside.
    pub(super) fn place(&self, path: &Path) -> Option<PathBuf> {
        path.strip_prefix(&self.base).ok().map(Path::to_owned)
    }
}

/// An absolute path without `.` and `..`, as Python's `os.path.abspath` makes it.
pub(super) fn absolute(path: &Path, current_dir: &Path) -> PathBuf {
    let mut result = PathBuf::new();
    for component in current_dir.join(path).components() {
        match component {
            Component::ParentDir => drop(result.pop()),
            Component::CurDir => {}
            other => result.push(other),
        }
    }
    result
}

/// The longest path that both start with.
pub(super) fn common_ancestor(one: &Path, other: &Path) -> PathBuf {
    one.components().zip(other.components()).take_while(|(one, other)| one == other).map(|(both, _)| both).collect()
}

/// The path from a directory to `to`.
pub(super) fn relative(from: &Path, to: &Path) -> PathBuf {
    let shared = common_ancestor(from, to).components().count();
    from.components().skip(shared).map(|_| Component::ParentDir).chain(to.components().skip(shared)).collect()
}

/// The directory of a file.
pub(super) fn parent(path: &Path) -> &Path {
    path.parent().unwrap_or(path)
}

/// Whether a path stays below the directory that it is joined to.
pub(super) fn is_contained(path: &Path) -> bool {
    path.components().all(|component| matches!(component, Component::Normal(_)))
}

/// Whether a link at a contained path stays inside. `..` may only lead its target: after another link it could go anywhere.
pub(super) fn is_contained_link(link: &Path, target: &Path) -> bool {
    let components = || target.components().filter(|component| *component != Component::CurDir);
    let ups = components().take_while(|component| *component == Component::ParentDir).count();
    ups < link.components().count() && is_contained(&components().skip(ups).collect::<PathBuf>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_working_directory_keeps_its_position_inside_or_above_the_project() {
        let layout = |current_dir: &str| {
            let Layout { base, directory } = Layout::new(Path::new("/home/ann/shop"), Path::new(current_dir));
            format!("{} {}", base.display(), directory.display())
        };
        assert_eq!(layout("/home/ann/shop"), "/home/ann/shop ");
        assert_eq!(layout("/home/ann/shop/tests"), "/home/ann/shop tests");
        assert_eq!(layout("/home/ann"), "/home/ann ");
        assert_eq!(layout("/"), "/home/ann/shop ");
        assert_eq!(layout("/home/ann/shop2"), "/home/ann/shop ");
    }

    #[test]
    fn links_cannot_lead_out() {
        let is_inside = |link: &str, target: &str| is_contained_link(Path::new(link), Path::new(target));
        assert!(is_inside("a", "b/c") && is_inside("a/b", "../c") && is_inside("a/b", "..") && is_inside("a", "."));
        assert!(!is_inside("a", "..") && !is_inside("a/b", "../../c") && !is_inside("a", "/etc"));
        assert!(!is_inside("a/b", "link/../c"));
    }
}
