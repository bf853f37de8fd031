//! The thread that writes the log.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender};
use std::time::Instant;

use akrida_replica::output::Write;

use crate::inbox::{Inbox, Shared, offer};
use crate::local_snapshot::LocalSnapshot;
use crate::process_end::end_process;
use crate::store::{HardState, LogStore, StoreError, StoredEntry, StoredSnapshot};
use crate::{counters, limits};

/// Writes until all senders of jobs are dropped.
pub(super) fn write_all(
    store: Box<dyn LogStore>,
    jobs: &Receiver<Write>,
    shared: &Arc<Shared>,
    inbox: &SyncSender<Inbox>,
) {
    let note_done = |number: Option<u64>, count: u64| {
        shared.persisted.fetch_max(number.unwrap_or(0), Ordering::AcqRel);
        shared.writes_done.fetch_add(count, Ordering::AcqRel);
        let _ = offer(inbox, Inbox::Wake);
    };
    if let Err(error) = Writer::new(store).work(jobs, note_done) {
        end_process(&error.to_string());
    }
}

/// The log of a master, and the snapshot that is written beside it.
struct Writer {
    store: Box<dyn LogStore>,
    own: Option<LocalSnapshot>,
    /// Whether the latest snapshot could not be written: the entries that it covers must stay.
    lacks_latest: bool,
    /// Whether the one before it could not: the spare one on the disk is older, and needs the entries since.
    lacks_spare: bool,
}

impl Writer {
    fn new(store: Box<dyn LogStore>) -> Self {
        Self { store, own: None, lacks_latest: false, lacks_spare: false }
    }

    /// Writes the jobs that queued up while the disk was busy as one batch, then calls `note_done` with the number of
    /// the last write and the size of the batch.
    fn work(&mut self, jobs: &Receiver<Write>, note_done: impl Fn(Option<u64>, u64)) -> Result<(), StoreError> {
        loop {
            match self.next(jobs) {
                Ok(first) => {
                    let batch: Vec<Write> = std::iter::once(first).chain(jobs.try_iter()).collect();
                    let count = batch.len() as u64;
                    note_done(self.write(batch)?, count);
                }
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return self.save_own(true),
            }
            self.save_own(false)?;
        }
    }

    fn next(&self, jobs: &Receiver<Write>) -> Result<Write, RecvTimeoutError> {
        match self.own {
            Some(_) => jobs.recv_timeout(limits::SNAPSHOT_POLL_INTERVAL),
            None => Ok(jobs.recv()?),
        }
    }

    /// Writes a batch in order, and returns the number of its last write.
    fn write(&mut self, batch: Vec<Write>) -> Result<Option<u64>, StoreError> {
        let mut gathered = Gathered::default();
        let mut last = None;
        for job in batch {
            match job {
                Write::Log(persist) => {
                    last = Some(persist.number);
                    if let Some(snapshot) = persist.snapshot {
                        // The log behind it and the commit index mean nothing to a store without the snapshot.
                        gathered.flush(self.store.as_mut())?;
                        self.store.save_snapshot(&snapshot)?;
                        (self.lacks_latest, self.lacks_spare) = (false, false);
                        counters::snapshot_received();
                    }
                    gathered.add(persist.entries, persist.hard_state);
                }
                Write::Snapshot(snapshot) => {
                    gathered.flush(self.store.as_mut())?;
                    self.begin_own(&snapshot)?;
                }
                Write::Compact(_) if self.lacks_latest || self.lacks_spare => {}
                Write::Compact(up_to) => match &mut self.own {
                    Some(own) => own.compact_then(up_to),
                    None => {
                        gathered.flush(self.store.as_mut())?;
                        self.store.compact(up_to)?;
                    }
                },
            }
        }
        gathered.flush(self.store.as_mut())?;
        Ok(last)
    }

    /// Has a snapshot of the own state written while the log goes on. Two at a time are rare: the second one waits, and
    /// the log with it.
    fn begin_own(&mut self, snapshot: &StoredSnapshot) -> Result<(), StoreError> {
        self.save_own(true)?;
        self.lacks_spare = std::mem::take(&mut self.lacks_latest);
        self.own = LocalSnapshot::begin(self.store.snapshot_preparation(), snapshot);
        if self.own.is_none() {
            self.store.save_snapshot(snapshot)?;
            counters::snapshot_made();
        }
        Ok(())
    }

    /// Saves the own snapshot if it is written, or waits until it is.
    fn save_own(&mut self, waits: bool) -> Result<(), StoreError> {
        if let Some(own) = self.own.take_if(|own| waits || own.is_written()) {
            self.lacks_latest = !own.save(self.store.as_mut())?;
        }
        Ok(())
    }
}

/// Entries of several writes, to be made durable together.
#[derive(Debug, Default)]
struct Gathered {
    entries: Vec<StoredEntry>,
    hard_state: Option<HardState>,
}

impl Gathered {
    fn add(&mut self, entries: Vec<StoredEntry>, hard_state: Option<HardState>) {
        if let Some(first) = entries.first() {
            self.entries.retain(|entry| entry.index < first.index);
        }
        self.entries.extend(entries);
        self.hard_state = hard_state.or(self.hard_state.take());
    }

    fn flush(&mut self, store: &mut dyn LogStore) -> Result<(), StoreError> {
        let Self { entries, hard_state } = std::mem::take(self);
        if entries.is_empty() && hard_state.is_none() {
            return Ok(());
        }
        let began = Instant::now();
        store.append(&entries, hard_state)?;
        counters::written(began);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::channel;

    use akrida_replica::output::Persist;

    use super::*;
    use crate::store::{MemoryStore, PrepareSnapshot, RedbStore};

    fn writer() -> Writer {
        Writer::new(Box::new(MemoryStore::default()))
    }

    fn entry(index: u64, term: u64) -> StoredEntry {
        StoredEntry { index, term, ..StoredEntry::default() }
    }

    fn persist(number: u64, entries: &[(u64, u64)], commit: u64) -> Write {
        let entries = entries.iter().map(|(index, term)| entry(*index, *term)).collect();
        let hard_state = Some(HardState { term: 1, commit, ..HardState::default() });
        Write::Log(Persist { number, snapshot: None, entries, hard_state })
    }

    fn snapshot(index: u64) -> StoredSnapshot {
        StoredSnapshot { index, term: 1, conf_state: Default::default(), data: Default::default() }
    }

    /// A snapshot for which the disk has no room.
    fn without_room(index: u64) -> Option<LocalSnapshot> {
        let full: PrepareSnapshot = Box::new(|_| {
            let reason = std::io::Error::from_raw_os_error(28);
            Err(StoreError::Io { action: "write", path: "snapshot".into(), reason })
        });
        LocalSnapshot::begin(full, &snapshot(index))
    }

    #[test]
    fn writes_that_come_together_leave_what_they_would_leave_alone() {
        let jobs = || {
            vec![
                persist(1, &[(1, 1), (2, 1), (3, 1)], 0),
                persist(2, &[(2, 2), (3, 2)], 1),
                Write::Compact(1),
                persist(4, &[(4, 2)], 2),
            ]
        };
        let mut together = writer();
        assert_eq!(together.write(jobs()).unwrap(), Some(4));
        let mut alone = writer();
        for job in jobs() {
            alone.write(vec![job]).unwrap();
        }
        let stored = together.store.load().unwrap();
        assert_eq!(stored, alone.store.load().unwrap());
        let entries: Vec<(u64, u64)> = stored.entries.iter().map(|entry| (entry.index, entry.term)).collect();
        assert_eq!(entries, [(2, 2), (3, 2), (4, 2)]);
        assert_eq!(stored.hard_state.commit, 2);
    }

    #[test]
    fn the_log_does_not_wait_for_a_snapshot_of_the_own_state() {
        let snapshot = snapshot(2);
        let (disk, answer) = channel::<()>();
        let mut writer = writer();
        writer.write(vec![persist(1, &[(1, 1), (2, 1), (3, 1)], 2)]).unwrap();
        let slow: PrepareSnapshot = Box::new(move |_| {
            answer.recv().unwrap();
            Ok(())
        });
        writer.own = LocalSnapshot::begin(slow, &snapshot);
        assert_eq!(writer.write(vec![Write::Compact(1), persist(2, &[(4, 1)], 3)]).unwrap(), Some(2));
        writer.save_own(false).unwrap();
        let stored = writer.store.load().unwrap();
        assert_eq!((stored.snapshot, stored.entries.len()), (None, 4), "no entry goes before the snapshot is there");
        disk.send(()).unwrap();
        writer.save_own(true).unwrap();
        let stored = writer.store.load().unwrap();
        assert_eq!((stored.snapshot, stored.entries.len()), (Some(snapshot), 3));
    }

    #[test]
    fn a_snapshot_that_the_disk_has_no_room_for_costs_no_entry_and_not_the_process() {
        let mut writer = writer();
        writer.write(vec![persist(1, &[(1, 1), (2, 1), (3, 1)], 3)]).unwrap();
        writer.own = without_room(3);
        // One order to drop entries comes before it has failed, and one after.
        writer.write(vec![Write::Compact(1), persist(2, &[(4, 1)], 4)]).unwrap();
        writer.save_own(true).unwrap();
        writer.write(vec![Write::Compact(2), persist(3, &[(5, 1)], 5)]).unwrap();
        let stored = writer.store.load().unwrap();
        assert_eq!((stored.snapshot, stored.entries.len()), (None, 5));
        for (newest, entries, why) in [(4, 5, "the one before is not there"), (5, 1, "there is room again")] {
            writer.write(vec![Write::Snapshot(snapshot(newest)), Write::Compact(newest - 1)]).unwrap();
            writer.save_own(true).unwrap();
            let stored = writer.store.load().unwrap();
            assert_eq!((stored.snapshot, stored.entries.len()), (Some(snapshot(newest)), entries), "{why}");
        }
    }

    #[test]
    fn the_spare_snapshot_serves_although_one_after_it_had_no_room() {
        let directory = tempfile::tempdir().unwrap();
        let mut writer = Writer::new(Box::new(RedbStore::open(directory.path()).unwrap()));
        writer.write(vec![persist(1, &[(1, 1), (2, 1), (3, 1)], 3), Write::Snapshot(snapshot(1))]).unwrap();
        writer.save_own(true).unwrap();
        writer.own = without_room(2);
        writer.write(vec![Write::Compact(1)]).unwrap();
        writer.save_own(true).unwrap();
        writer.write(vec![Write::Snapshot(snapshot(3)), Write::Compact(2)]).unwrap();
        writer.save_own(true).unwrap();
        drop(writer);
        std::fs::write(directory.path().join("snapshot-3-1.akrida"), "damaged").unwrap();
        let stored = RedbStore::open(directory.path()).unwrap().load().unwrap();
        assert_eq!((stored.snapshot, stored.entries.len()), (Some(snapshot(1)), 3));
    }
}
