//! The addresses of names that have several, as reports show them.

use std::sync::Arc;

use akrida_results::view::RunView;
use akrida_text::numbers::{count_of, grouped};
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema)]
pub(crate) struct ServerAddress {
    /// The IP address and port.
    address: Arc<str>,
    /// Requests whose last hop went there, failed ones included.
    requests: u64,
    failures: u64,
    /// Connection attempts that failed, after which users went on to another address.
    failed_connects: u64,
    /// Why one of them failed; null without any.
    connect_error: Option<Arc<str>>,
}

pub(crate) fn rows(view: &RunView) -> Vec<ServerAddress> {
    let rows = view.servers.0.iter().map(|(address, counts)| ServerAddress {
        address: Arc::clone(address),
        requests: counts.requests,
        failures: counts.failures,
        failed_connects: counts.failed_connects,
        connect_error: (!counts.connect_error.is_empty()).then(|| Arc::clone(&counts.connect_error)),
    });
    rows.collect()
}

/// A line for each address, those with trouble first; none for a single one.
pub(crate) fn lines(view: &RunView) -> Vec<String> {
    let mut rows = rows(view);
    if rows.len() == 1 {
        return Vec::new();
    }
    rows.sort_by_key(|row| (row.connect_error.is_none(), row.failures == 0));
    let describe = |ServerAddress { address, requests, failures, failed_connects, connect_error }| {
        let left = connect_error.map(|error| match failed_connects {
            0 => format!("; left before the statistics began: {error}"),
            _ => format!("; left after {failed_connects} failed connects: {error}"),
        });
        format!(
            "{address}: {}, {} failed{}",
            count_of(requests, "request"),
            grouped(failures),
            left.unwrap_or_default()
        )
    };
    rows.into_iter().map(describe).collect()
}
