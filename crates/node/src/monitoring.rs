//! Opens the configured ports for metrics and health checks.

use std::sync::Arc;

use akrida_config::monitoring::MonitoringConfig;
use akrida_os::transient_error::TransientError;
use akrida_telemetry::logging;
use akrida_telemetry::monitoring::metrics::ProcessMetrics;
use akrida_telemetry::monitoring::{self, Endpoint, MonitoringServer, ServiceReports, Watched};
use anyhow::Context;

/// What a process is watched by. It ends when this is dropped.
#[derive(Debug)]
pub(crate) struct Monitoring {
    _ports: Vec<MonitoringServer>,
    _reports: ServiceReports,
}

/// Begins with the process of this name. There are no ports if none is configured.
///
/// # Errors
/// When one that is not optional cannot be listened on.
pub(crate) fn start(name: &str, config: &MonitoringConfig, watched: &Arc<dyn Watched>) -> anyhow::Result<Monitoring> {
    let metrics = config.metrics_enabled.then_some((Endpoint::Metrics, config.metrics_port));
    let health = config.health_check_port.map(|port| (Endpoint::Health, port));
    let mut ports = Vec::new();
    // Health checks first: they win if metrics have the same port by default.
    for (endpoint, port) in health.into_iter().chain(metrics) {
        match monitoring::start(name, endpoint, port, watched) {
            Ok(server) => ports.push(server),
            Err(error) if endpoint == Endpoint::Metrics && config.is_metrics_port_optional => tracing::warn!(
                "{error}; this process serves no metrics there: set monitoring.metrics_port to a free port, or \
                 monitoring.metrics_enabled to false"
            ),
            Err(error) => return Err(error).context(TransientError::new("cannot start monitoring")),
        }
    }
    Ok(Monitoring { _ports: ports, _reports: ServiceReports::start(Arc::clone(watched)) })
}

/// The metrics of this process: how near it is to its limits, its log counters, and when the first of its certificates
/// expires.
pub(crate) fn process_figures(
    memory_limit_bytes: Option<u64>,
    limits_near: usize,
    certificate_expires_unix_s: Option<i64>,
) -> ProcessMetrics {
    ProcessMetrics {
        memory_limit_bytes,
        limits_near: limits_near as u64,
        log_lines: logging::lines_written(),
        log_lines_lost: logging::lines_lost(),
        certificate_expires_unix_s,
    }
}
