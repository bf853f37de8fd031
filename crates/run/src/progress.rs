//! The tables that are printed during a run. They use their own threads: the process that reads them may stall, and the
//! run must still respond to a request to stop.

use std::sync::Arc;
use std::thread::{self, JoinHandle};

use akrida_report::percentiles::Columns;
use akrida_results::view::RunView;

use crate::outputs;

/// Prints such tables.
#[derive(Debug)]
pub(crate) struct Progress {
    columns: Columns,
    last: Option<JoinHandle<()>>,
}

impl Progress {
    pub(crate) fn new(columns: Columns) -> Self {
        Self { columns, last: None }
    }

    /// Prints the table of this moment, unless the last one is still to be read.
    pub(crate) fn print(&mut self, view: Arc<RunView>) {
        if self.last.as_ref().is_none_or(JoinHandle::is_finished) {
            let columns = self.columns.clone();
            let print = move || outputs::print_progress(&view, &columns);
            // Without a thread there is a table less.
            self.last = thread::Builder::new().name("table".to_owned()).spawn(print).ok();
        }
    }

    /// Waits until the last one is read, so that what is printed next comes after it.
    pub(crate) fn finish(self) {
        if let Some(last) = self.last {
            let _ = last.join();
        }
    }
}
