//! Reduces the output to one line for each request that passes.

use std::fmt::Write as _;

use akrida_http::observe::Event;

/// Of the details of requests that have not ended; a long stream has more.
const DETAILS_BYTES_MAX: usize = 1024 * 1024;

/// What some lines of the full output are about.
#[derive(Debug)]
pub(super) enum Part {
    /// A request goes out; with its method and path.
    Request(String),
    Status(u16),
    Detail,
    Passed,
    Failed,
    /// It is always shown.
    Other,
}

impl Part {
    pub(super) fn from_event(event: &Event<'_>) -> Self {
        match event {
            Event::Sends(sent) => Self::from_head(&sent.head),
            Event::Receives(response, _) => Self::Status(response.status),
            Event::Samples { failure: None, .. } => Self::Passed,
            Event::Samples { .. } | Event::Raises(_) | Event::Limited(_) => Self::Failed,
            Event::Begins(_) | Event::Records { .. } | Event::Waits(_) | Event::Logs(_) => Self::Other,
            Event::StopsUser | Event::Secrets(_) | Event::Variables(_) => Self::Other,
            _ => Self::Detail,
        }
    }

    pub(super) fn from_head(head: &str) -> Self {
        Self::Request(Vec::from_iter(head.split_whitespace().take(2)).join(" "))
    }
}

/// Holds back the details of requests until they have passed or failed.
#[derive(Debug, Default)]
pub(super) struct Brief {
    details: String,
    /// Such as `POST /login 303, GET /home 200`.
    exchanges: String,
}

impl Brief {
    /// The details of a request that has not ended.
    pub(super) fn finish(&mut self) -> String {
        std::mem::take(self).details
    }

    /// What to print now.
    pub(super) fn take(&mut self, part: Part, lines: &str) -> String {
        match part {
            Part::Other => return lines.to_owned(),
            Part::Failed => return self.finish() + lines,
            Part::Passed => return format!("{}  {}\n", lines.trim_end(), std::mem::take(self).exchanges.trim_start()),
            Part::Request(label) => self.exchanges.extend([if self.exchanges.is_empty() { "" } else { ", " }, &label]),
            Part::Status(status) => drop(write!(self.exchanges, " {status}")),
            Part::Detail => {}
        }
        self.details.push_str(if self.details.len() < DETAILS_BYTES_MAX { lines } else { "" });
        String::new()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_failed_request_shows_its_details() {
        let mut brief = Brief::default();
        let parts = [
            (Part::from_head("POST /login HTTP/1.1\r\nHost: a"), "> login\n"),
            (Part::Status(303), "< 303\n"),
            (Part::from_head("GET /home HTTP/1.1"), "> home\n"),
            (Part::Status(200), "< 200\n"),
            (Part::Passed, "  passed in 2.0 ms\n"),
            (Part::Other, "  log     a\n"),
            (Part::from_head("GET /cart HTTP/1.1"), "> cart\n"),
            (Part::Detail, "< empty\n"),
            (Part::Failed, "  FAILED\n"),
        ];
        assert_eq!(
            String::from_iter(parts.map(|(part, lines)| brief.take(part, lines))),
            "  passed in 2.0 ms  POST /login 303, GET /home 200\n  log     a\n> cart\n< empty\n  FAILED\n"
        );
    }
}
