//! `akrida target`: starts the built-in server to run load against.

use std::net::SocketAddr;
use std::str::FromStr;

use akrida_kind::logging;
use akrida_kind::options::Log;
use akrida_os::stdio::print_all;
use akrida_os::{preflight, shutdown};
use akrida_target_server::{EventTiming, Latency, Stall, TargetOptions, start};
use anyhow::Context;

use crate::cli::TargetArgs;

/// Serves until it receives a stop signal, then prints the counts.
pub(super) fn serve(arguments: &TargetArgs) -> anyhow::Result<()> {
    let options = options(arguments)?;
    logging::start(&Log::default(), std::io::stderr())?;
    preflight::allow_many_descriptors();
    actix_rt::System::new().block_on(async {
        let target = start(options).context("cannot start the target (--port names another port)")?;
        // Before the address is printed: whoever reads it may send a signal at once.
        let mut signals = shutdown::Signals::listen()?;
        print_all(format!("target listens on {}\n", target.url()))?;
        signals.next().await;
        let counts = target.stop().await;
        print_all(format!("{}\n", serde_json::to_string(&counts)?))
    })
}

fn options(arguments: &TargetArgs) -> anyhow::Result<TargetOptions> {
    let latency = arguments.latency.as_deref().map(Latency::from_str).transpose().context("--latency")?;
    let stall = arguments.stall.as_deref().map(Stall::from_str).transpose().context("--stall")?;
    let usual = EventTiming::default();
    Ok(TargetOptions {
        address: SocketAddr::new(arguments.host, arguments.port),
        latency: latency.unwrap_or_default(),
        stall,
        error_rate: arguments.error_rate,
        capacity_per_s: arguments.capacity,
        events: EventTiming {
            first: arguments.first_token.unwrap_or(usual.first),
            gap: arguments.token_gap.unwrap_or(usual.gap),
        },
        workers: arguments.workers.get(),
        access_log: arguments.access_log.clone(),
    })
}
