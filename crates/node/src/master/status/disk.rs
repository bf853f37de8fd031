//! The disk under the data directory of a master.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use akrida_os::disk::{Space, read_space};
use akrida_telemetry::monitoring::metrics::DiskMetrics;
use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

/// How long a disk may take to respond. The caller has other metrics to report, and little time.
const PATIENCE: Duration = Duration::from_secs(2);

/// The disk under a directory.
pub(crate) struct Disk {
    directory: PathBuf,
    wait_max: Duration,
    /// One thread waits for it at a time. If it does not answer, each question would keep another one.
    turn: Arc<Semaphore>,
}

impl Disk {
    pub(crate) fn under(directory: &Path) -> Self {
        Self { directory: directory.to_owned(), wait_max: PATIENCE, turn: Arc::new(Semaphore::new(1)) }
    }

    /// The directory's size and free space; `None` if the system does not report them, or not in time. It does not
    /// block the calling thread: there may be many files, or the disk may be unresponsive.
    pub(crate) async fn figures(&self) -> Option<DiskMetrics> {
        self.read_usage(measured).await
    }

    async fn read_usage(
        &self,
        measure: impl FnOnce(&Path) -> Option<DiskMetrics> + Send + 'static,
    ) -> Option<DiskMetrics> {
        let (directory, turn) = (self.directory.clone(), Arc::clone(&self.turn));
        let told = async {
            let turn = turn.acquire_owned().await.ok()?;
            let measuring = spawn_blocking(move || {
                let _turn = turn;
                measure(&directory)
            });
            measuring.await.ok()?
        };
        timeout(self.wait_max, told).await.ok()?
    }
}

fn measured(directory: &Path) -> Option<DiskMetrics> {
    let Space { free_bytes, size_bytes } = read_space(directory)?;
    Some(DiskMetrics { data_bytes: size_of(directory), free_bytes, size_bytes })
}

/// The files of a directory and of those in it. What goes away meanwhile does not count.
fn size_of(directory: &Path) -> u64 {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let size = |entry: fs::DirEntry| match entry.metadata() {
        Ok(data) if data.is_dir() => size_of(&entry.path()),
        Ok(data) => data.len(),
        Err(_) => 0,
    };
    entries.map(size).sum()
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::channel;

    use super::*;

    #[test]
    fn files_of_all_folders_count() {
        let directory = tempfile::tempdir().expect("a folder");
        fs::create_dir(directory.path().join("inside")).expect("a folder");
        fs::write(directory.path().join("a"), [0; 10]).expect("a file");
        fs::write(directory.path().join("inside/b"), [0; 5]).expect("a file");
        let disk = measured(directory.path()).expect("a disk");
        assert_eq!(disk.data_bytes, 15);
        assert!(disk.free_bytes <= disk.size_bytes && disk.size_bytes > 0);
        assert_eq!(measured(&directory.path().join("none")), None);
    }

    #[actix_rt::test]
    async fn a_disk_that_does_not_answer_keeps_one_thread_and_nobody_who_asks() {
        let directory = tempfile::tempdir().expect("a folder");
        let mut disk = Disk { wait_max: Duration::ZERO, ..Disk::under(directory.path()) };
        let (answer, answered) = channel::<()>();
        let silent = move |_: &Path| {
            // Until the test lets go of the other end.
            let _ = answered.recv();
            None
        };
        assert_eq!(disk.read_usage(silent).await, None);
        let (ask, asked) = channel();
        assert_eq!(disk.read_usage(move |directory| ask.send(()).ok().and(measured(directory))).await, None);
        assert!(asked.recv().is_err(), "another thread waits for the disk");
        drop(answer);
        disk.wait_max = Duration::from_secs(60);
        assert!(disk.figures().await.is_some());
    }
}
