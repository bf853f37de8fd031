//! The options of `akrida target`.

use std::net::IpAddr;
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::time::Duration;

use super::{duration, values};

/// What `akrida target` was asked for. The texts of `latency` and `stall` are read by the target itself.
#[derive(clap::Args, Clone, Debug, PartialEq)]
pub struct TargetArgs {
    /// IP address to listen on
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1")]
    pub host: IpAddr,
    /// Port to listen on; 0 picks a free one and prints it
    #[arg(long, value_name = "PORT", default_value_t = 8000)]
    pub port: u16,
    /// Latency of each response: `5ms`, `5ms..20ms`, `normal 20ms 5ms` or `exponential 10ms`
    #[arg(long, value_name = "SPEC")]
    pub latency: Option<String>,
    /// Stall periodically: `1s every 10s`
    #[arg(long, value_name = "SPEC")]
    pub stall: Option<String>,
    /// Share of the requests answered with status 500, from 0 to 1
    #[arg(long, value_name = "SHARE", default_value = "0", value_parser = values::probability, allow_negative_numbers = true)]
    pub error_rate: f64,
    /// Serve at most this many requests, such as `300/s`; further ones queue, and get status 503 beyond 10s
    #[arg(long, value_name = "RATE", value_parser = values::arrival_rate, allow_negative_numbers = true)]
    pub capacity: Option<f64>,
    /// Time to the first token of a chat completion, or the first event of a stream; 200ms by default
    #[arg(long, value_name = "TIME", value_parser = duration::parse)]
    pub first_token: Option<Duration>,
    /// Time from one token or event to the next; 20ms by default
    #[arg(long, value_name = "TIME", value_parser = duration::parse)]
    pub token_gap: Option<Duration>,
    /// Threads that serve
    #[arg(long, value_name = "N", default_value = "1", value_parser = values::threads, allow_negative_numbers = true)]
    pub workers: NonZeroUsize,
    /// Write one line for each request to this file
    #[arg(long, value_name = "FILE")]
    pub access_log: Option<PathBuf>,
}
