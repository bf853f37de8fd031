//! The `parallel` step.

use super::Decoder;
use super::cursor::Object;
use crate::limits::{CONCURRENCY_DEFAULT, CONCURRENCY_MAX};
use crate::model::{Parallel, Step};

impl<'n> Decoder<'n> {
    /// Requests that are sent at once.
    pub(super) fn parallel(&mut self, object: &Object<'n>) -> Option<Parallel> {
        let concurrency =
            self.optional(object, "concurrency", |decoder, at| decoder.whole(at, 1, CONCURRENCY_MAX as u64));
        let list = object.get("parallel")?;
        let Some(items) = list.items().filter(|items| !items.is_empty()) else {
            self.problem(&list, "expected a list of at least one request, such as `[ GET /a, GET /b ]`");
            return None;
        };
        let requests = self.all(items, |decoder, item| match decoder.step(&item)? {
            Step::Request(request) => Some(*request),
            _ => {
                decoder.problem(&item, "`parallel` takes only plain HTTP requests; put this step before or after it");
                None
            }
        });
        Some(Parallel {
            requests: requests?,
            concurrency: concurrency?.map_or(CONCURRENCY_DEFAULT, |max| max as usize),
        })
    }
}
