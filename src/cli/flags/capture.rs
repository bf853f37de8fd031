//! The flags for samples, the request log and trace context.

use std::path::PathBuf;

use akrida_api::RunParams;
use akrida_model::samples::{PPM, check_trace_url};
use akrida_samples::request_log::LogSelection;

/// What is captured of single requests.
#[derive(clap::Args, Clone, Debug)]
#[command(next_help_heading = "Samples and traces")]
pub struct CaptureFlags {
    /// Keep no samples of failed and slow requests
    #[arg(long)]
    pub no_samples: bool,
    /// Append a JSON line for each request to this file; on a cluster, an option of each worker
    #[arg(long, value_name = "FILE")]
    pub request_log: Option<PathBuf>,
    /// With --request-log: all, failures, or a random share such as 1% [default: all]
    #[arg(long, value_name = "WHICH", value_parser = log_selection)]
    pub request_log_lines: Option<LogSelection>,
    /// Send a W3C traceparent header with each request
    #[arg(long)]
    pub trace_context: bool,
    /// With --trace-context: the share of traces that are marked as sampled [default: 100%]
    #[arg(long, value_name = "PERCENT", value_parser = share_ppm)]
    pub trace_sampled: Option<u32>,
    /// Link samples to their traces, such as 'http://jaeger:16686/trace/{trace_id}'
    #[arg(long, value_name = "TEMPLATE", value_parser = trace_url)]
    pub trace_url: Option<String>,
}

impl CaptureFlags {
    /// The parameters of a run, with these flags.
    pub(crate) fn add_to(&self, params: RunParams) -> RunParams {
        RunParams {
            no_samples: self.no_samples,
            trace_context: self.trace_context,
            trace_sampled: self.trace_sampled.map(|ppm| f64::from(ppm) / f64::from(PPM)),
            trace_url: self.trace_url.clone(),
            ..params
        }
    }

    pub(crate) fn request_log(&self) -> Option<(PathBuf, LogSelection)> {
        self.request_log.clone().map(|path| (path, self.request_log_lines.unwrap_or(LogSelection::ALL)))
    }
}

/// A percentage, in parts per million.
fn share_ppm(text: &str) -> Result<u32, String> {
    let percent = text.strip_suffix('%').and_then(|number| number.trim().parse::<f64>().ok());
    let percent = percent.filter(|percent| *percent == 0.0 || (0.0001..=100.0).contains(percent));
    let percent = percent.ok_or("expected a percentage: 0%, or from 0.0001% to 100%")?;
    Ok((percent * f64::from(PPM / 100)).round() as u32)
}

fn log_selection(text: &str) -> Result<LogSelection, String> {
    match text {
        "all" => Ok(LogSelection::ALL),
        "failures" => Ok(LogSelection::Failures),
        _ => share_ppm(text)
            .ok()
            .filter(|ppm| *ppm > 0)
            .map(LogSelection::Share)
            .ok_or_else(|| "expected all, failures, or a percentage from 0.0001% to 100%".to_owned()),
    }
}

fn trace_url(text: &str) -> Result<String, String> {
    check_trace_url(text).map(|()| text.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_share_is_a_percentage() {
        assert_eq!(["0%", "0.0001%", "2.5 %", "100%"].map(share_ppm), [0, 1, 25_000, PPM].map(Ok));
        for invalid in ["0.5", "101%", "-1%", "NaN%", "0.00001%", "%", "some"] {
            assert!(share_ppm(invalid).is_err() && log_selection(invalid).is_err(), "{invalid}");
        }
    }
}
