//! The ports for metrics and health checks of a master or worker.

/// What is served beside the web UI, on all addresses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MonitoringConfig {
    /// Whether `/metrics` is served on its port.
    pub metrics_enabled: bool,
    /// The port of `/metrics`.
    pub metrics_port: u16,
    /// Whether the process starts without that port, with a warning, if it is busy.
    pub is_metrics_port_optional: bool,
    /// The port of `/health` and `/ready`; they are not served if `None`.
    pub health_check_port: Option<u16>,
}

/// Monitoring ports from the command line and the environment. Specifying a port enables it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ObservedPorts {
    /// The port of `/metrics`.
    pub metrics: Option<u16>,
    /// The port of `/health` and `/ready`.
    pub health_checks: Option<u16>,
}
