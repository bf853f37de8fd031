//! The limits of this process's control group, which is what a container is.

use std::fs;
use std::path::{Path, PathBuf};

/// Where control groups are found.
const ROOT: &str = "/sys/fs/cgroup";

/// The share of its memory that a process may use before it takes on no more: at the whole of it the kernel kills it.
const USABLE_PERCENT: u64 = 90;

/// Memory that this process may use before the kernel is near to killing it; `None` if it is not limited.
#[must_use]
pub fn usable_memory_bytes() -> Option<u64> {
    let groups = fs::read_to_string("/proc/self/cgroup").ok()?;
    let limit = limit_files(Path::new(ROOT), &groups).iter().filter_map(|file| limit_in(file)).min()?;
    Some(limit / 100 * USABLE_PERCENT)
}

/// The files that limit the memory of a process in these groups: of its group and of all above it.
fn limit_files(root: &Path, groups: &str) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for line in groups.lines() {
        let mut parts = line.splitn(3, ':').skip(1);
        let (Some(controllers), Some(path)) = (parts.next(), parts.next()) else { continue };
        let (folder, name) = match controllers {
            "" => (root.to_owned(), "memory.max"),
            some if some.split(',').any(|one| one == "memory") => (root.join("memory"), "memory.limit_in_bytes"),
            _ => continue,
        };
        let group = folder.join(path.trim_start_matches('/'));
        let above = group.ancestors().take_while(|above| above.starts_with(&folder));
        files.extend(above.map(|above| above.join(name)));
    }
    files
}

/// The limit that a file says. Without one it says `max`, or a number that no machine has.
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
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("memory.max");
        for (text, limit) in [("max\n", None), ("2147483648\n", Some(1 << 31)), ("9223372036854771712\n", None)] {
            fs::write(&file, text).expect("a file");
            assert_eq!(limit_in(&file), limit, "{text}");
        }
        assert_eq!(limit_in(&folder.path().join("none")), None);
    }
}
