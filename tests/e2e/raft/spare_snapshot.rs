//! The snapshot before the newest takes its place if it is damaged. For that, the log on the disk must reach back to it.

#![allow(clippy::unwrap_used, reason = "tests")]

use std::fs;
use std::path::{Path, PathBuf};

use akrida::raft::store::{LogStore, RedbStore, Stored};
use akrida_model::ids::{LogIndex, ProposalId, RaftId};
use akrida_replica::event::LogEvent;
use akrida_replica::output::Write;
use akrida_replica::stored::NamedMember;
use akrida_replica::{Output, Replica, ReplicaConfig};

#[test]
fn a_master_goes_on_from_the_snapshot_before_if_the_newest_is_damaged() {
    let directory = tempfile::tempdir().unwrap();
    let mut master = Master::start(directory.path());
    (0..170).for_each(|number| master.commit(number));
    let state = master.state.clone();
    assert_eq!(state.len(), 170 * 8);
    drop(master);
    let snapshots = snapshots(directory.path());
    assert_eq!(snapshots.len(), 2);
    let (_, newest) = snapshots.last().unwrap();
    fs::write(newest, b"damaged").unwrap();
    assert_eq!(Master::start(directory.path()).state, state);
}

/// The snapshots in a directory by the index of their last entry.
fn snapshots(directory: &Path) -> Vec<(u64, PathBuf)> {
    let paths = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    let mut found: Vec<(u64, PathBuf)> = paths.filter_map(|path| Some((index_of(&path)?, path))).collect();
    found.sort_unstable();
    found
}

fn index_of(snapshot: &Path) -> Option<u64> {
    snapshot.file_name()?.to_str()?.strip_prefix("snapshot-")?.split('-').next()?.parse().ok()
}

/// A master alone, whose disk answers at once. It takes a snapshot after every 50 entries.
struct Master {
    store: RedbStore,
    replica: Replica,
    applied: LogIndex,
    /// All records, one after the other.
    state: Vec<u8>,
}

impl Master {
    /// One that leads.
    fn start(directory: &Path) -> Self {
        let mut store = RedbStore::open(directory).unwrap();
        let mut stored = store.load().unwrap();
        if stored.is_empty() {
            stored = Stored::founded(&[NamedMember { id: RaftId(1), name: "a".into() }]);
            store.append(&stored.entries, Some(stored.hard_state.clone())).unwrap();
        }
        let mut config = ReplicaConfig::new(RaftId(1), 10, 2, 0, 1);
        (config.snapshot_entries, config.tail_entries) = (50, 10);
        let replica = Replica::new(config, stored).unwrap();
        let mut master = Self { store, replica, applied: LogIndex(0), state: Vec::new() };
        master.execute();
        for _ in 0..100 {
            master.replica.tick();
            master.execute();
        }
        assert!(master.replica.leads());
        master
    }

    fn commit(&mut self, number: u64) {
        self.replica.propose(ProposalId(number), number.to_be_bytes().to_vec().into());
        self.execute();
    }

    fn execute(&mut self) {
        loop {
            let due = self.replica.take();
            if due.is_empty() {
                return;
            }
            due.into_iter().for_each(|output| self.execute_one(output));
        }
    }

    fn execute_one(&mut self, output: Output) {
        match output {
            Output::Write(write) => self.write(write),
            Output::Tell(LogEvent::Committed(entries)) => {
                for entry in entries {
                    self.state.extend_from_slice(&entry.record);
                    self.applied = entry.index;
                }
                self.replica.applied(self.applied);
            }
            Output::Tell(LogEvent::Restored { index, state }) => {
                (self.applied, self.state) = (index, state.to_vec());
                self.replica.applied(index);
            }
            Output::Tell(LogEvent::SnapshotWanted) => self.replica.snapshot(self.applied, &self.state),
            Output::Tell(_) | Output::Send(_) | Output::Transferring { .. } | Output::Removed => {}
        }
    }

    fn write(&mut self, write: Write) {
        match write {
            Write::Log(persist) => {
                self.store.append(&persist.entries, persist.hard_state).unwrap();
                self.replica.persisted(persist.number);
            }
            Write::Snapshot(snapshot) => self.store.save_snapshot(&snapshot).unwrap(),
            Write::Compact(up_to) => self.store.compact(up_to).unwrap(),
        }
    }
}
