//! The web pages of the demo, for an operator who watches it on a terminal.

use std::io::{self, IsTerminal};

use akrida_os::shutdown::Signals;
use akrida_report::live::LiveView;

use crate::local_cluster::LocalCluster;

/// The pages of a master that is not killed, and what ends them.
#[derive(Debug)]
pub(super) struct Pages {
    master: String,
    address: String,
    signals: Signals,
}

impl Pages {
    /// Those of this cluster; `None` if nobody watches a terminal, as in continuous integration, or if the program has no
    /// pages.
    ///
    /// # Errors
    /// When signals cannot be listened for.
    pub(super) async fn from_cluster(cluster: &LocalCluster) -> io::Result<Option<Self>> {
        if !cfg!(feature = "ui") || !io::stderr().is_terminal() || !LiveView::is_possible() {
            return Ok(None);
        }
        let Some((master, address)) = cluster.pages().await else { return Ok(None) };
        let mut signals = Signals::listen()?;
        // The terminal may be closed instead: the live view has left this signal without any effect of its own.
        signals.heed_hangup()?;
        Ok(Some(Self { master, address, signals }))
    }

    /// Where to look, while the load goes on.
    pub(super) fn invitation(&self) -> String {
        format!("watch it in a browser at {}, the web UI of {}, which is not killed\n", self.address, self.master)
    }

    /// Where to look on when all is over.
    pub(super) fn farewell(&self) -> String {
        format!("\nthe web UI stays at {} until Ctrl-C\n", self.address)
    }

    /// Waits until the demo is to end. A signal that came while the load went on has said so already.
    pub(super) async fn stay(mut self) {
        self.signals.next().await;
    }
}
