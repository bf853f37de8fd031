//! The limits of this process's control group, which is what a container is.

pub mod cpu;

use std::fs;
use std::path::{Path, PathBuf};

/// Where control groups are found.
const ROOT: &str = "/sys/fs/cgroup";

/// The one hierarchy of cgroup v2 has no controller name, and no directory of its own.
const UNIFIED: &str = "";

/// The share of its memory that a process may use before it takes on no more: at the whole of it the kernel kills it.
const USABLE_PERCENT: u64 = 90;

/// Memory that this process may use before the kernel is near to killing it; `None` if it is not limited.
#[must_use]
pub fn usable_memory_bytes() -> Option<u64> {
    let limit = limit_files(Path::new(ROOT), &read_own_groups()).iter().filter_map(|file| limit_in(file)).min()?;
    Some(limit / 100 * USABLE_PERCENT)
}

/// The files that limit the memory of a process in these groups: of its group and of all above it.
fn limit_files(root: &Path, groups: &str) -> Vec<PathBuf> {
    let files = |controller, name| {
        group_and_ancestors(groups, controller).map(move |group| root.join(controller).join(group).join(name))
    };
    files(UNIFIED, "memory.max").chain(files("memory", "memory.limit_in_bytes")).collect()
}

fn read_own_groups() -> String {
    fs::read_to_string("/proc/self/cgroup").unwrap_or_default()
}

/// Paths within a controller's hierarchy. The last is its root, where a container may find its own group mounted.
fn group_and_ancestors<'a>(groups: &'a str, controller: &str) -> impl Iterator<Item = &'a Path> {
    let own = groups.lines().find_map(|line| {
        let (controllers, path) = line.split_once(':')?.1.split_once(':')?;
        controllers.split(',').any(|name| name == controller).then(|| Path::new(path.trim_start_matches('/')))
    });
    own.into_iter().flat_map(Path::ancestors)
}

/// The limit in a cgroup file. Without a limit the file contains `max`, or a number larger than any machine's memory.
fn limit_in(file: &Path) -> Option<u64> {
    let bytes: u64 = fs::read_to_string(file).ok()?.trim().parse().ok()?;
    (bytes < 1 << 50).then_some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn groups_of_both_versions_are_known_with_all_above_them() {
        let root = Path::new("/cg");
        let found = limit_files(root, "0::/a/b\n4:cpu,cpuacct:/x\n9:memory:/pod\n");
        let expected = [
            "/cg/a/b/memory.max",
            "/cg/a/memory.max",
            "/cg/memory.max",
            "/cg/memory/pod/memory.limit_in_bytes",
            "/cg/memory/memory.limit_in_bytes",
        ];
        assert_eq!(found, expected.map(PathBuf::from));
    }

    #[test]
    fn only_numbers_that_a_machine_can_have_are_limits() {
        let directory = tempfile::tempdir().expect("a folder");
        let file = directory.path().join("memory.max");
        for (text, limit) in [("max\n", None), ("2147483648\n", Some(1 << 31)), ("9223372036854771712\n", None)] {
            fs::write(&file, text).expect("a file");
            assert_eq!(limit_in(&file), limit, "{text}");
        }
        assert_eq!(limit_in(&directory.path().join("none")), None);
    }
}
