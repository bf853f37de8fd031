//! The flags for console and file output.

use std::path::PathBuf;

/// What is printed and written.
#[derive(clap::Args, Clone, Debug)]
#[command(next_help_heading = "Output")]
pub struct OutputFlags {
    /// Write the statistics to PREFIX_stats.csv, PREFIX_stats_history.csv, PREFIX_failures.csv,
    /// PREFIX_exceptions.csv, PREFIX_endpoint_series.csv and PREFIX_worker_series.csv
    #[arg(long, value_name = "PREFIX")]
    pub csv: Option<PathBuf>,
    /// With --csv: write the history of each endpoint, not only of the total
    #[arg(long)]
    pub csv_full_history: bool,
    /// Write an HTML report; {u}, {r} and {t} stand for users, spawn rate and run time in seconds
    #[arg(long, value_name = "FILE", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    pub html: Option<String>,
    /// Print the final statistics as JSON on standard output
    #[arg(long)]
    pub json: bool,
    /// Write the final statistics as JSON to NAME.json
    #[arg(long, value_name = "NAME")]
    pub json_file: Option<PathBuf>,
    /// Write a summary of the run as JSON
    #[arg(long, value_name = "FILE")]
    pub summary_json: Option<PathBuf>,
    /// Write thresholds and verdict as JUnit test cases, which CI servers show
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Write verdict, findings and main statistics as Markdown
    #[arg(long, value_name = "FILE")]
    pub markdown: Option<PathBuf>,
    /// Print the statistics at the end only
    #[arg(long)]
    pub only_summary: bool,
    /// Print statistics periodically, also for runs started in the web UI
    #[arg(long)]
    pub print_stats: bool,
    /// With a locustfile: have Locust send traces and metrics to OpenTelemetry, by its OTEL_* variables
    #[arg(long)]
    pub otel: bool,
    /// Export the run's metrics to an OpenTelemetry collector, configured by the OTEL_* variables
    #[arg(long)]
    pub otlp: bool,
    /// Label of the run in the reports
    #[arg(long, value_name = "NAME")]
    pub profile: Option<String>,
}
