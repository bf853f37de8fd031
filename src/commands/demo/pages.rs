//! The web pages of the demo, for an operator who watches it on a terminal.

use std::io::{self, IsTerminal};

use akrida_drill_runner::local::cluster::LocalCluster;
use akrida_os::shutdown::Signals;
use akrida_report::live::LiveView;

/// The web UI of a master that is not killed, and the signals that stop it.
#[derive(Debug)]
pub(super) struct Pages {
    master: String,
    address: String,
    signals: Signals,
}

impl Pages {
    /// The web UI of this cluster; `None` without an interactive terminal, as in CI, or if the program was built
    /// without the web UI.
    ///
    /// # Errors
    /// If the signal handlers cannot be installed.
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

    /// The message with the web UI's address while the load runs.
    pub(super) fn invitation(&self) -> String {
        format!("watch it in a browser at {}, the web UI of {}, which is not killed\n", self.address, self.master)
    }

    /// The message with the web UI's address after the run.
    pub(super) fn describe_exit(&self) -> String {
        format!("\nthe web UI stays at {} until Ctrl-C\n", self.address)
    }

    /// Waits for a signal to end the demo. A signal received during the run counts too.
    pub(super) async fn stay(mut self) {
        self.signals.next().await;
    }
}
