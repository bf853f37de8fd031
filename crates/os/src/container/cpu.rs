//! The CPU quota of this process's control groups, and how much of it is used.
//!
//! A thread that is throttled to a quarter of a core looks three quarters idle. The group's own accounting shows the
//! truth, and includes every process that shares the quota, such as those of a locustfile.

use std::fs;
use std::num::NonZero;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use super::{ROOT, UNIFIED, group_and_ancestors, read_own_groups};

/// The kernel enforces a quota per period, usually 100 ms. A measurement has to span several.
const WINDOW_MIN: Duration = Duration::from_millis(500);

/// The cores that this process may use, which under a quota may be a fraction.
#[must_use]
pub fn usable_cores() -> f64 {
    let whole = std::thread::available_parallelism().map_or(1, NonZero::get) as f64;
    let quota = QuotaMeter::start().groups.iter().map(|(_, sample)| sample.cores()).reduce(f64::min);
    // The standard library rounds a quota to whole cores. Beyond that, the machine is the limit.
    quota.filter(|cores| *cores < whole + 1.0).unwrap_or(whole)
}

/// Measures the use of the quotas that apply to this process.
#[derive(Debug)]
pub struct QuotaMeter {
    /// Those with a quota, as they were at `since`.
    groups: Vec<(Group, Sample)>,
    since: Instant,
    permille: u16,
}

#[derive(Debug)]
enum Group {
    /// Usage is in a hierarchy of its own, which need not have the same groups.
    V1 {
        cpu: PathBuf,
        cpuacct: Option<PathBuf>,
    },
    V2(PathBuf),
}

#[derive(Clone, Copy, Debug)]
struct Sample {
    quota_us: NonZero<u64>,
    period_us: NonZero<u64>,
    used_us: u64,
    throttled_periods: u64,
}

impl QuotaMeter {
    /// Finds the quotas and starts measuring. Without any, measuring reads no files.
    #[must_use]
    pub fn start() -> Self {
        Self::start_in(Path::new(ROOT), &read_own_groups(), Instant::now())
    }

    fn start_in(root: &Path, own: &str, now: Instant) -> Self {
        let is_accounted = group_and_ancestors(own, "cpu").eq(group_and_ancestors(own, "cpuacct"));
        let v1 = group_and_ancestors(own, "cpu").map(|path| Group::V1 {
            cpu: root.join("cpu").join(path),
            cpuacct: is_accounted.then(|| root.join("cpuacct").join(path)),
        });
        let v2 = group_and_ancestors(own, UNIFIED).map(|path| Group::V2(root.join(path)));
        let groups = v1.chain(v2).filter_map(|group| group.read().map(|sample| (group, sample))).collect();
        Self { groups, since: now, permille: 0 }
    }

    /// The highest use of any quota since the last measurement, in thousandths; 0 without a quota.
    pub fn measure_permille(&mut self, now: Instant) -> u16 {
        let elapsed = now.saturating_duration_since(self.since);
        if elapsed >= WINDOW_MIN {
            let shares = self.groups.iter_mut().filter_map(|(group, last)| {
                let before = std::mem::replace(last, group.read()?);
                Some(last.share_since(before, elapsed))
            });
            self.permille = (shares.fold(0.0, f64::max).min(1.0) * 1_000.0).round() as u16;
            self.since = now;
        }
        self.permille
    }
}

impl Group {
    /// `None` without a quota, which v1 writes as `-1` and v2 as `max`.
    fn read(&self) -> Option<Sample> {
        let (Self::V1 { cpu: directory, .. } | Self::V2(directory)) = self;
        let text = |name| fs::read_to_string(directory.join(name)).ok();
        let stat = text("cpu.stat")?;
        let counter = |key: &str| stat.lines().find_map(|line| line.strip_prefix(key)?.trim().parse().ok());
        let (limit, used_us) = match self {
            Self::V1 { cpuacct, .. } => {
                let limit = format!("{} {}", text("cpu.cfs_quota_us")?, text("cpu.cfs_period_us")?);
                (limit, cpuacct.as_deref().and_then(read_v1_usage_us))
            }
            Self::V2(_) => (text("cpu.max")?, counter("usage_usec")),
        };
        let (quota, period) = limit.split_once(' ')?;
        Some(Sample {
            quota_us: quota.trim().parse().ok()?,
            period_us: period.trim().parse().ok()?,
            used_us: used_us.unwrap_or(0),
            throttled_periods: counter("nr_throttled").unwrap_or(0),
        })
    }
}

fn read_v1_usage_us(directory: &Path) -> Option<u64> {
    let used_ns: u64 = fs::read_to_string(directory.join("cpuacct.usage")).ok()?.trim().parse().ok()?;
    Some(used_ns / 1_000)
}

impl Sample {
    fn cores(self) -> f64 {
        self.quota_us.get() as f64 / self.period_us.get() as f64
    }

    /// A throttled period has used all of its quota, which gives a lower bound where usage is not accounted.
    fn share_since(self, before: Self, elapsed: Duration) -> f64 {
        let throttled = self.throttled_periods.saturating_sub(before.throttled_periods);
        let used_us = self.used_us.saturating_sub(before.used_us).max(throttled.saturating_mul(self.quota_us.get()));
        used_us as f64 / (self.cores() * elapsed.as_micros() as f64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The use in a second in which each file changes from its first text to its second.
    fn measure(own: &str, files: &[(&str, [&str; 2])]) -> u16 {
        let root = tempfile::tempdir().expect("a directory");
        let write = |version: usize| {
            for (name, texts) in files {
                let file = root.path().join(name);
                fs::create_dir_all(file.parent().expect("a parent")).expect("a directory");
                fs::write(file, format!("{}\n", texts[version])).expect("a file");
            }
        };
        write(0);
        let start = Instant::now();
        let mut meter = QuotaMeter::start_in(root.path(), own, start);
        write(1);
        let [early, used, idle] =
            [10, 1_000, 2_000].map(|ms| meter.measure_permille(start + Duration::from_millis(ms)));
        assert_eq!((early, idle), (0, 0));
        used
    }

    #[test]
    fn in_v2_the_fullest_quota_of_a_group_and_its_ancestors_counts() {
        for (of_pod, own, permille) in [
            ("max 100000", "25000 100000", 800),
            ("25000 50000", "25000 100000", 900),
            ("max 100000", "10000 100000", 1_000),
            ("max 100000", "max 100000", 0),
            ("0 0", "", 0),
        ] {
            let files = [
                ("pod/cpu.max", [of_pod; 2]),
                ("pod/cpu.stat", ["usage_usec 50000", "usage_usec 500000"]),
                ("pod/a/cpu.max", [own; 2]),
                ("pod/a/cpu.stat", ["usage_usec 7\nnr_throttled 1", "usage_usec 200007\nnr_throttled 2"]),
            ];
            assert_eq!(measure("0::/pod/a\n", &files), permille, "{of_pod}, {own}");
        }
    }

    #[test]
    fn in_v1_throttling_stands_in_for_usage_that_is_accounted_in_another_group() {
        for (own, quota, permille) in [
            ("4:cpu,cpuacct:/docker/a\n0::/\n", "150000", 900),
            ("3:cpuset:/\n2:cpuacct:/\n1:cpu:/docker/a\n", "150000", 600),
            ("4:cpu,cpuacct:/docker/a\n", "-1", 0),
        ] {
            let files = [
                ("cpu/cpu.cfs_quota_us", [quota; 2]),
                ("cpu/cpu.cfs_period_us", ["100000"; 2]),
                ("cpu/cpu.stat", ["nr_periods 1\nnr_throttled 1", "nr_periods 11\nnr_throttled 7"]),
                ("cpuacct/cpuacct.usage", ["0", "1350000000"]),
            ];
            assert_eq!(measure(own, &files), permille, "{own}");
        }
    }
}
