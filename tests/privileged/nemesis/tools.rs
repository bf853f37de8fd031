//! Faults of processes and disks, each undone when it is dropped.

use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use nix::sched::{CloneFlags, unshare};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tempfile::TempDir;

/// Enough for the logs of three masters.
pub(crate) const DISK_BYTES: u64 = 64 * 1024 * 1024;

/// strace, which has system calls of a process fail or take longer.
pub(crate) struct Tool(Child);

impl Tool {
    /// Does this to everything that the process has written to its disk for good.
    pub(crate) fn on_disk_writes(process: u32, fault: &str) -> Self {
        let calls = "fsync,fdatasync";
        let mut strace = Command::new("strace");
        strace.args(["-f", "-qq", "-o", "/dev/null", "-e", &format!("trace={calls}")]);
        strace.args(["-e", &format!("inject={calls}:{fault}"), "-p", &process.to_string()]);
        Self(
            strace
                .stdin(Stdio::null())
                .spawn()
                .expect("strace is missing: run scripts/test.sh --full, which installs it"),
        )
    }
}

impl Drop for Tool {
    fn drop(&mut self) {
        // It lets go of a process that lives.
        let _ = kill(Pid::from_raw(self.0.id().cast_signed()), Signal::SIGTERM);
        let _ = self.0.wait();
    }
}

/// Files and connections are refused to a process as long as this lives.
pub(crate) struct WithoutDescriptors(u32);

pub(crate) fn without_descriptors(process: u32) -> WithoutDescriptors {
    let open = fs::read_dir(format!("/proc/{process}/fd")).expect("a process of ours").count();
    assert!(limit_descriptors(process, open), "the limit of open files of another process needs the rights of root");
    WithoutDescriptors(process)
}

fn limit_descriptors(process: u32, most: usize) -> bool {
    let arguments = ["--pid", &process.to_string(), &format!("--nofile={most}:")];
    let status =
        Command::new("prlimit").args(arguments).status().expect("prlimit is missing: it is part of util-linux");
    status.success()
}

impl Drop for WithoutDescriptors {
    fn drop(&mut self) {
        // It may have ended meanwhile.
        let _ = limit_descriptors(self.0, 4_096);
    }
}

/// A disk that is soon full, seen by this test and what it starts alone.
pub(crate) struct SmallDisk(TempDir);

impl SmallDisk {
    pub(crate) fn enter() -> Self {
        unshare(CloneFlags::CLONE_NEWNS).expect("a disk of its own needs the rights of root (CAP_SYS_ADMIN)");
        let directory = tempfile::Builder::new().prefix("akrida-disk-").tempdir().expect("a temporary folder");
        mount(&["--make-rprivate", "/"]);
        let place = directory.path().display().to_string();
        mount(&["-t", "tmpfs", "-o", &format!("size={DISK_BYTES}"), "akrida", &place]);
        Self(directory)
    }

    pub(crate) fn directory(&self) -> PathBuf {
        self.0.path().to_owned()
    }

    /// Takes all room that is left, until the result is dropped.
    pub(crate) fn fill(&self) -> Ballast {
        let path = self.0.path().join("ballast");
        let mut file = File::create(&path).expect("a file");
        loop {
            match file.write_all(&[1; 4_096]) {
                Ok(()) => {}
                Err(error) if error.kind() == ErrorKind::StorageFull => return Ballast(path),
                Err(error) => panic!("{error}"),
            }
        }
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("--lazy").arg(self.0.path()).status();
    }
}

/// What fills a disk.
pub(crate) struct Ballast(PathBuf);

impl Drop for Ballast {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.0);
    }
}

fn mount(arguments: &[&str]) {
    let status = Command::new("mount").args(arguments).status().expect("mount is missing: it is part of util-linux");
    assert!(status.success(), "mount {arguments:?} needs the rights of root");
}
