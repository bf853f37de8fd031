//! Keeps the chunks on this master's disk that the state names, and no others for long.

use std::sync::Arc;

use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

use super::control::Control;
use crate::limits;

/// Looks after the large files of a master until it is dropped.
#[derive(Debug)]
pub(super) struct FilesReconciler(JoinHandle<()>);

impl FilesReconciler {
    /// Starts on the calling thread's runtime.
    pub(super) fn start(control: Arc<Control>) -> Self {
        Self(actix_rt::spawn(look_after(control)))
    }
}

impl Drop for FilesReconciler {
    fn drop(&mut self) {
        self.0.abort();
    }
}

async fn look_after(control: Arc<Control>) {
    // What was found to be here, and how many damaged chunks were gone by then. The others stay as long as they are needed.
    let mut here = (Vec::new(), 0);
    let mut tidied = Instant::now();
    loop {
        sleep(limits::CHUNKS_LOOK_EVERY).await;
        let Ok(needed) = control.look(|sight| sight.state.chunks()).await else { continue };
        // Counted before anything is looked for: whatever goes meanwhile is looked for the next time.
        let wanted = (needed.iter().copied().collect::<Vec<_>>(), control.files().damaged());
        if wanted != here {
            match control.files().gather(&wanted.0).await {
                Ok(()) => here = wanted,
                Err(error) => tracing::debug!(%error, "data files are fetched again later"),
            }
        }
        if tidied.elapsed() >= limits::CHUNKS_TIDY_EVERY {
            tidied = Instant::now();
            control.files().tidy(needed).await;
        }
    }
}
