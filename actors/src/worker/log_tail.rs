//! Sends the last lines of the worker's log to the leader.

use std::sync::Arc;

use akrida_cluster::limits::{WORKER_LOG_LINE_BYTES_MAX, WORKER_LOG_LINES_MAX};
use akrida_wire::FromWorker;

/// Gives the last lines of the log of this process, oldest first.
pub type ReadLog = fn() -> Vec<String>;

/// The log tail that was sent last, and the term of the leader that received it.
#[derive(Debug, Default)]
pub(super) struct LogTail {
    read: Option<ReadLog>,
    told: Option<(u64, Vec<Arc<str>>)>,
}

impl LogTail {
    pub(super) fn new(read: ReadLog) -> Self {
        Self { read: Some(read), told: None }
    }

    /// The message for the leader of this term; `None` if that leader has the current tail.
    pub(super) fn news_for(&mut self, term: u64) -> Option<FromWorker> {
        let all = self.read?();
        let last = &all[all.len().saturating_sub(WORKER_LOG_LINES_MAX)..];
        let lines: Vec<Arc<str>> = last.iter().map(|line| cut(line).into()).collect();
        let news = Some((term, lines.clone()));
        if self.told == news {
            return None;
        }
        self.told = news;
        Some(FromWorker::Log { lines })
    }
}

fn cut(line: &str) -> &str {
    &line[..line.floor_char_boundary(WORKER_LOG_LINE_BYTES_MAX)]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_leader_is_told_once_and_a_new_one_again() {
        let mut tail = LogTail::new(|| (0..500).map(|number| format!("line {number}")).collect());
        let told = |news: Option<FromWorker>| match news {
            Some(FromWorker::Log { lines }) => Some((lines.len(), lines.last().map(ToString::to_string))),
            _ => None,
        };
        let all = Some((WORKER_LOG_LINES_MAX, Some("line 499".to_owned())));
        assert_eq!(told(tail.news_for(3)), all);
        assert_eq!(told(tail.news_for(3)), None);
        assert_eq!(told(tail.news_for(4)), all);
        assert_eq!(LogTail::default().news_for(1), None);
    }
}
