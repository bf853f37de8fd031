//! Logs which workers are left out, lost or readmitted, for operators.

use akrida_state::command::Command;
use akrida_state::worker::LossReason;
use akrida_text::excerpt::summary;

/// Logs an executed command, if it matters to operators.
pub(super) fn log(command: &Command) {
    match command {
        Command::ExcludeWorker { run, worker, reason } => {
            tracing::warn!(%run, %worker, "a worker is excluded from the run: {}", summary(reason));
        }
        Command::LoseWorker { worker, reason, .. } => match reason {
            LossReason::Goodbye => tracing::debug!(%worker, "a worker has deregistered"),
            LossReason::Silence => tracing::warn!(%worker, "a worker is lost: heartbeat timeout"),
            LossReason::Died => tracing::warn!(%worker, "a worker is lost: its process is gone"),
        },
        Command::Dequeue { run, reason } => tracing::info!(%run, "a queued run will not start: {reason}"),
        Command::ReadmitWorker { worker } => tracing::info!(%worker, "a worker is released from quarantine"),
        Command::ClaimHost { run, host, after_epoch: 1.., .. } => {
            tracing::info!(%run, host = %host.name, "another host has taken over the master-side code");
        }
        Command::LoseHost { run, epoch, .. } => {
            tracing::warn!(%run, epoch, "the host of the master-side code is lost: heartbeat timeout");
        }
        _ => {}
    }
}
