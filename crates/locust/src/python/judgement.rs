//! What the code of a locustfile says of a run whose users are all in one process.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The exit code that it chooses in the end, shared between whoever runs the process and whoever reports the run.
#[derive(Clone, Debug, Default)]
pub struct Judgement(Arc<Mutex<Progress>>);

/// What has come of the process so far.
#[derive(Clone, Copy, Debug, Default)]
enum Progress {
    #[default]
    Nothing,
    /// It has chosen an exit code, or none.
    Said(Option<u8>),
    /// It has died with all that it had measured. One that took its place would judge a part of the run.
    Died,
}

impl Judgement {
    /// Takes in what a process has said at its end, which is nothing if something else has ended it.
    pub(super) fn hear(&self, answer: &[u8]) {
        let mut heard = self.heard();
        *heard = match (*heard, serde_json::from_slice(answer)) {
            (Progress::Died, _) | (_, Err(_)) => Progress::Died,
            (Progress::Nothing | Progress::Said(_), Ok(code)) => Progress::Said(code),
        };
    }

    /// The exit code, or that the code has chosen none; `None` if nobody has judged the whole run.
    #[must_use]
    pub fn given(&self) -> Option<Option<u8>> {
        match *self.heard() {
            Progress::Said(code) => Some(code),
            Progress::Nothing | Progress::Died => None,
        }
    }

    fn heard(&self) -> MutexGuard<'_, Progress> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_exit_code_is_another_judgement_than_none() {
        let judgement = Judgement::default();
        assert_eq!(judgement.given(), None);
        for (answer, expected) in [("null", Some(None)), ("7", Some(Some(7)))] {
            judgement.hear(answer.as_bytes());
            assert_eq!(judgement.given(), expected, "{answer:?}");
        }
    }

    #[test]
    fn a_process_that_took_the_place_of_a_dead_one_judges_nothing() {
        let judgement = Judgement::default();
        judgement.hear(b"");
        judgement.hear(b"0");
        assert_eq!(judgement.given(), None);
    }
}
