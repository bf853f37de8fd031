//! Asks the coordinator, and translates its answers for the web port.

use std::time::Duration;

use akrida_cluster::limits;
use akrida_coordinator::CommandError;
use akrida_web::ControlError;
use tokio::time::timeout;

/// Waits for an answer of the coordinator, but not without end. It fails when the coordinator has ended.
pub(crate) async fn answered<T, E>(asked: impl Future<Output = Result<T, E>>) -> Result<T, ControlError> {
    match timeout(limits::PROPOSAL_WAIT + Duration::from_secs(1), asked).await {
        Ok(Ok(answer)) => Ok(answer),
        Ok(Err(_)) => Err(ControlError::Unavailable),
        Err(_) => Err(ControlError::TimedOut),
    }
}

pub(crate) fn control_error(error: CommandError) -> ControlError {
    match error {
        CommandError::Refused(refusal) => ControlError::Refused(refusal),
        CommandError::NotLeading => ControlError::NotLeader,
        CommandError::Unknown => ControlError::Unavailable,
    }
}
