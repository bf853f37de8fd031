//! Compares what a process uses with what it may use.

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use nix::time::{ClockId, clock_gettime};

/// How long CPU use is measured before it is judged: a moment of work is no overload.
const CPU_WINDOW: Duration = Duration::from_secs(10);

/// The part of a limit from which on there is a warning.
const NEAR: f64 = 0.9;

/// A bound on something that a process uses.
#[derive(Clone, Debug, PartialEq)]
pub struct Limit {
    /// What a process does with it, where `{}` stands for how much: `uses {} MB of memory`.
    pub says: &'static str,
    /// The unit, with a blank before it if there is one.
    pub unit: &'static str,
    /// What set the bound, such as a key of the configuration.
    pub name: &'static str,
    /// What the process does beyond it.
    pub beyond: &'static str,
    /// The bound.
    pub most: f64,
}

/// What is used of something that is bounded.
#[derive(Clone, Debug, PartialEq)]
pub struct Use {
    /// The bound.
    pub limit: Limit,
    pub used: f64,
}

impl Limit {
    /// A bound on memory.
    #[must_use]
    pub fn memory(bytes: u64, name: &'static str, beyond: &'static str) -> Self {
        Self { says: "uses {} MB of memory", unit: " MB", name, beyond, most: bytes as f64 / 1e6 }
    }
}

impl Use {
    /// A worker's CPU use, if it is clearly above its limit. To use all of it is normal.
    #[must_use]
    pub fn above_cpu_limit(used_millis: u32, limit_millis: u32) -> Option<Self> {
        let beyond = "give it less load, or raise the limit";
        let limit = Limit { says: "uses {}m of CPU", unit: "m", name: "cpu_limit", beyond, most: limit_millis.into() };
        Some(Self { limit, used: used_millis.into() }).filter(|one| one.used * NEAR > one.limit.most)
    }

    /// Whether it is more than there may be.
    #[must_use]
    pub fn is_beyond(&self) -> bool {
        self.used > self.limit.most
    }

    /// What an operator should know of it; nothing while there is room.
    #[must_use]
    pub fn warning(&self, who: &str) -> Option<String> {
        let Limit { says, unit, name, beyond, most } = &self.limit;
        if self.used < most * NEAR {
            return None;
        }
        let says = says.replace("{}", &format!("{:.0}", self.used.floor()));
        Some(if self.is_beyond() {
            format!("{who} {says}, more than {name} ({most:.0}{unit}): {beyond}")
        } else {
            format!("{who} {says}, near {name} ({most:.0}{unit}); beyond it, {beyond}")
        })
    }
}

/// Share of the processors that this process uses, on average over some seconds.
#[derive(Debug)]
pub struct CpuMeter {
    cores: f64,
    seen: Mutex<Observation>,
}

#[derive(Debug)]
struct Observation {
    since: Instant,
    cpu: Duration,
    /// In the last window.
    percent: Option<f64>,
}

impl CpuMeter {
    /// Of a process that may use so many cores.
    #[must_use]
    pub fn new(cores: f64) -> Self {
        let seen = Observation { since: Instant::now(), cpu: process_cpu(), percent: None };
        Self { cores, seen: Mutex::new(seen) }
    }

    /// In percent of all cores; `None` until it was measured for long enough. To be called every second or so.
    pub fn percent(&self) -> Option<f64> {
        let mut seen = self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        let elapsed = seen.since.elapsed();
        if elapsed >= CPU_WINDOW {
            let cpu = process_cpu();
            let percent = percent_of(cpu.saturating_sub(seen.cpu), elapsed, self.cores);
            *seen = Observation { since: Instant::now(), cpu, percent: Some(percent) };
        }
        seen.percent
    }
}

/// Logs a warning when it begins, and not for as long as it holds.
#[derive(Debug, Default)]
pub struct Warned(Mutex<Vec<&'static str>>);

impl Warned {
    /// Takes note of what is used now.
    pub fn check(&self, who: &str, uses: &[Use]) {
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let near: Vec<_> = uses.iter().filter_map(|one| Some((one.limit.name, one.warning(who)?))).collect();
        near.iter().filter(|(name, _)| !known.contains(name)).for_each(|(_, warning)| tracing::warn!("{warning}"));
        *known = near.into_iter().map(|(name, _)| name).collect();
    }
}

fn percent_of(cpu: Duration, elapsed: Duration, cores: f64) -> f64 {
    let could = elapsed.as_secs_f64() * cores;
    if could > 0.0 { cpu.as_secs_f64() / could * 100.0 } else { 0.0 }
}

/// CPU time of this process so far.
pub(super) fn process_cpu() -> Duration {
    clock_gettime(ClockId::CLOCK_PROCESS_CPUTIME_ID).map_or(Duration::ZERO, Duration::from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn near_a_limit_and_beyond_it_there_is_a_warning() {
        let limit = Limit::memory(4_000_000, "max_memory_usage", "it starts no runs");
        let of = |used| Use { limit: limit.clone(), used };
        assert_eq!(of(3.5).warning("master-1"), None);
        let near = of(3.9).warning("master-1").expect("near");
        assert!(near.contains("near max_memory_usage (4 MB); beyond it, it starts no runs"), "{near}");
        assert!(!of(4.0).is_beyond() && of(4.1).is_beyond());
        let beyond = of(5.2).warning("master-1").expect("beyond");
        assert_eq!(beyond, "master-1 uses 5 MB of memory, more than max_memory_usage (4 MB): it starts no runs");
    }

    #[test]
    fn counts_have_no_unit() {
        let (says, name, beyond) = ("has {} connections", "max_connections", "it lets nobody in");
        let warning = Use { limit: Limit { says, unit: "", name, beyond, most: 10.0 }, used: 10.0 }.warning("m");
        let expected = "m has 10 connections, near max_connections (10); beyond it, it lets nobody in";
        assert_eq!(warning.as_deref(), Some(expected));
    }

    #[test]
    fn a_share_is_of_all_cores() {
        let seconds = Duration::from_secs;
        assert_eq!([percent_of(seconds(5), seconds(10), 2.0), percent_of(seconds(1), seconds(0), 2.0)], [25.0, 0.0]);
        assert_eq!(CpuMeter::new(1.0).percent(), None, "not before it was measured for a while");
    }
}
