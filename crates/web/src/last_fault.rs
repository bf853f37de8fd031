//! Keeps two drills from injecting their faults at the same time, which may take away a majority.

use std::time::{Duration, Instant};

use akrida_api::{Fault, FaultKind};

/// After this long, the other drill sees for itself that the cluster is not whole.
const NOTICED_AFTER: Duration = Duration::from_secs(2);

/// The last fault that this master has ordered as the leader, and when.
#[derive(Debug, Default)]
pub(super) struct LastFault(Option<(Fault, Instant)>);

impl LastFault {
    /// Records a fault, unless it is that of another drill; then returns why it is refused.
    pub(super) fn admit(&mut self, fault: &Fault, now: Instant) -> Result<(), String> {
        // A loss of the quorum and a rolling restart consist of several.
        let is_series =
            |last: &Fault| last.kind == fault.kind && matches!(fault.kind, FaultKind::CutOff | FaultKind::Restart);
        match &self.0 {
            Some((last, at)) if now < *at + NOTICED_AFTER && !is_series(last) => {
                Err(format!("another drill has just begun with a fault of {}", last.node))
            }
            _ => {
                self.0 = Some((fault.clone(), now));
                Ok(())
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_faults_of_one_drill_may_coincide() {
        let fault = |node: &str, kind| Fault { node: node.to_owned(), kind, lasts_ms: 0, is_question: false };
        let (mut last, now) = (LastFault::default(), Instant::now());
        assert_eq!(last.admit(&fault("a", FaultKind::CutOff), now), Ok(()));
        assert_eq!(last.admit(&fault("b", FaultKind::CutOff), now), Ok(()));
        assert!(last.admit(&fault("c", FaultKind::Die), now).is_err_and(|reason| reason.ends_with("of b")));
        assert_eq!(last.admit(&fault("c", FaultKind::Die), now + NOTICED_AFTER), Ok(()));
        assert!(last.admit(&fault("a", FaultKind::Die), now + NOTICED_AFTER).is_err());
    }
}
