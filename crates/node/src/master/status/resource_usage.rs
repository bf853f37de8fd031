//! The limits of a master, from its configuration and its container, and what it does when it exceeds them.

use akrida_config::MasterConfig;
use akrida_config::master::ResourceLimits;
use akrida_os::container;
use akrida_os::memory;
use akrida_telemetry::monitoring::resources::{CpuMeter, Limit, Use, Warned};
use akrida_transport::connection_permits::ConnectionPermits;

/// Who a warning is about: the operator who reads it asks this master.
const WHO: &str = "this master";

/// What happens beyond most limits. A run that goes on is never touched.
const NO_RUNS: &str = "it starts no runs";

/// What a master may use, and what it uses.
#[derive(Debug)]
pub(crate) struct ResourceUsage {
    for_runs: ForRuns,
    meter: CpuMeter,
    places: ConnectionPermits,
    warned: Warned,
}

impl ResourceUsage {
    pub(crate) fn new(config: &MasterConfig, places: ConnectionPermits) -> Self {
        Self {
            for_runs: ForRuns::new(config.resources, container::usable_memory_bytes()),
            meter: CpuMeter::new(container::cpu::usable_cores()),
            places,
            warned: Warned::default(),
        }
    }

    /// The memory that the process may use.
    pub(crate) fn memory_bytes(&self) -> Option<u64> {
        self.for_runs.memory.as_ref().map(|limit| (limit.most * 1e6) as u64)
    }

    /// Connections of workers.
    pub(crate) fn places(&self) -> &ConnectionPermits {
        &self.places
    }

    /// Limits that it is near or beyond.
    pub(crate) fn near(&self) -> usize {
        self.warnings().len()
    }

    /// Why the master should take no new work.
    pub(crate) fn shortage(&self) -> Option<String> {
        shortage(&self.of_runs())
    }

    /// Warnings about limits that need an operator's attention.
    pub(crate) fn warnings(&self) -> Vec<String> {
        self.uses().iter().filter_map(|one| one.warning(WHO)).collect()
    }

    /// Measures, and logs a warning when it begins. To be called every second or so.
    pub(crate) fn check(&self) {
        self.warned.check(WHO, &self.uses());
    }

    fn of_runs(&self) -> Vec<Use> {
        self.for_runs.uses(memory::resident_bytes(), self.meter.percent())
    }

    fn uses(&self) -> Vec<Use> {
        let connections = Limit {
            says: "has {} connections of workers",
            unit: "",
            name: "max_connections",
            beyond: "it rejects further workers",
            most: self.places.connections_max() as f64,
        };
        let connections = Use { limit: connections, used: self.places.taken() as f64 };
        self.of_runs().into_iter().chain([connections]).collect()
    }
}

/// The limits that decide whether a master starts runs.
#[derive(Debug)]
struct ForRuns {
    memory: Option<Limit>,
    cpu: Option<Limit>,
}

impl ForRuns {
    /// What is configured, and what the container allows.
    fn new(configured: ResourceLimits, container_bytes: Option<u64>) -> Self {
        let memory = configured.max_memory_bytes.map(|bytes| (bytes, "max_memory_usage"));
        let of_container = container_bytes.map(|bytes| (bytes, "the limit of its container"));
        let memory = memory.into_iter().chain(of_container).min_by_key(|(bytes, _)| *bytes);
        let cpu = |percent: u8| Limit {
            says: "uses {} % of the CPU",
            unit: " %",
            name: "max_cpu_usage",
            beyond: NO_RUNS,
            most: percent.into(),
        };
        Self {
            memory: memory.map(|(bytes, name)| Limit::memory(bytes, name, NO_RUNS)),
            cpu: configured.max_cpu_percent.map(cpu),
        }
    }

    fn uses(&self, memory_bytes: u64, cpu_percent: Option<f64>) -> Vec<Use> {
        let memory = self.memory.clone().map(|limit| Use { limit, used: memory_bytes as f64 / 1e6 });
        let cpu = self.cpu.clone().zip(cpu_percent).map(|(limit, used)| Use { limit, used });
        memory.into_iter().chain(cpu).collect()
    }
}

/// Why no run is started, if that is so.
fn shortage(uses: &[Use]) -> Option<String> {
    uses.iter().filter(|one| one.is_beyond()).find_map(|one| one.warning(WHO))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_master_that_uses_more_than_it_may_starts_no_runs() {
        let configured =
            ResourceLimits { max_memory_bytes: Some(9_000_000), max_cpu_percent: Some(80), max_connections: 100 };
        let limits = ForRuns::new(configured, Some(5_000_000));
        let refusal = |memory_bytes, cpu_percent| shortage(&limits.uses(memory_bytes, cpu_percent)).unwrap_or_default();
        assert_eq!([refusal(5_000_000, None), refusal(0, Some(80.0))], [""; 2], "that much it may use");
        let busy = "this master uses 81 % of the CPU, more than max_cpu_usage (80 %): it starts no runs";
        assert_eq!(refusal(0, Some(81.5)), busy);
        let large = "this master uses 6 MB of memory, more than the limit of its container (5 MB): it starts no runs";
        assert_eq!(refusal(6_000_000, Some(10.0)), large);
    }
}
