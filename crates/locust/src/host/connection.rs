//! The non-blocking socket to a controller process.

use std::io;

use bytes::{Buf, Bytes, BytesMut};
use tokio::io::Interest;
use tokio::net::UnixStream;
use tokio::sync::oneshot;

use super::protocol::Command;
use crate::python::controller::Controller;
use crate::python::frames;
use crate::python::process::{Exited, Process};

const READ_BYTES: usize = 64 * 1_024;

/// A controller process. It is killed when this is dropped.
#[derive(Debug)]
pub(super) struct Connection {
    socket: UnixStream,
    unread: BytesMut,
    unwritten: BytesMut,
    is_closed: bool,
    exited: oneshot::Receiver<Exited>,
    _process: Process,
}

/// What comes from the process.
#[derive(Debug)]
pub(super) enum Incoming {
    Frame(u32, Bytes),
    /// The last thing that comes.
    Exited(Exited),
}

impl Connection {
    pub(super) fn open(controller: Controller) -> io::Result<Self> {
        let Controller { process, exited, unread, .. } = controller;
        process.release_output();
        let socket = process.socket.try_clone()?;
        socket.set_nonblocking(true)?;
        let socket = UnixStream::from_std(socket)?;
        Ok(Self { socket, unread, unwritten: BytesMut::new(), is_closed: false, exited, _process: process })
    }

    pub(super) fn command(&mut self, command: &Command) {
        frames::put_control(&mut self.unwritten, command);
    }

    pub(super) fn send(&mut self, position: usize, message: &[u8]) {
        frames::put(&mut self.unwritten, position as u32, message);
    }

    /// What the process has not read yet.
    pub(super) fn backlog_bytes(&self) -> usize {
        self.unwritten.len()
    }

    /// A frame that has been read already.
    pub(super) fn buffered_frame(&mut self) -> Option<(u32, Bytes)> {
        frames::take(&mut self.unread).ok().flatten()
    }

    /// Writes what is queued until something comes. May be cancelled.
    pub(super) async fn next(&mut self) -> Incoming {
        loop {
            match frames::take(&mut self.unread) {
                Ok(Some((address, body))) => return Incoming::Frame(address, body),
                Ok(None) => {}
                Err(error) => return Incoming::Exited(Exited { status: Err(error), last_lines: Vec::new() }),
            }
            let interest =
                if self.unwritten.is_empty() { Interest::READABLE } else { Interest::READABLE | Interest::WRITABLE };
            tokio::select! {
                // Its last frames come before its exit. Programs that it has forked may keep the socket open after that.
                biased;
                _ = self.socket.ready(interest), if !self.is_closed => self.transfer(),
                exited = &mut self.exited => {
                    let unknown = |error| Exited { status: Err(io::Error::other(error)), last_lines: Vec::new() };
                    return Incoming::Exited(exited.unwrap_or_else(unknown));
                }
            }
        }
    }

    fn transfer(&mut self) {
        if !self.unwritten.is_empty() {
            match self.socket.try_write(&self.unwritten) {
                Ok(written) => self.unwritten.advance(written),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                Err(_) => self.unwritten.clear(),
            }
        }
        self.unread.reserve(READ_BYTES);
        self.is_closed = match self.socket.try_read_buf(&mut self.unread) {
            Ok(read) => read == 0,
            Err(error) => error.kind() != io::ErrorKind::WouldBlock,
        };
    }
}
