//! A large request body that may be sent many times.

use std::cell::{Cell, OnceCell};
use std::fs::File;
use std::io;
use std::num::NonZeroUsize;

use actix_rt::net::TcpStream;
use bytes::Bytes;
use socket2::SockRef;
use tokio::io::{AsyncWriteExt as _, Interest};

use crate::stream::Stream;

/// Making the file costs about as much as copying the body to a socket this often.
const COPIES_MAX: u8 = 3;

/// Once it is sent often, the kernel sends it from a file in memory, without a copy. That halves its work.
#[derive(Debug, Default)]
pub struct LargeBody {
    bytes: Bytes,
    copies: Cell<u8>,
    /// `None` inside where the system has no such file to give.
    file: OnceCell<Option<File>>,
}

impl LargeBody {
    /// One that has not been sent yet.
    #[must_use]
    pub fn new(bytes: Bytes) -> Self {
        Self { bytes, ..Self::default() }
    }

    pub(super) async fn write_to(&self, stream: &mut Stream) -> io::Result<()> {
        if let Stream::Plain(socket) = stream
            && let Some(file) = self.choose_file()
        {
            return send_file(socket, file, self.bytes.len()).await;
        }
        stream.write_all(&self.bytes).await
    }

    fn choose_file(&self) -> Option<&File> {
        if self.copies.get() < COPIES_MAX {
            self.copies.set(self.copies.get() + 1);
            return None;
        }
        self.file.get_or_init(|| akrida_os::create_memory_file(&self.bytes).ok()).as_ref()
    }
}

impl PartialEq for LargeBody {
    fn eq(&self, other: &Self) -> bool {
        self.bytes == other.bytes
    }
}

async fn send_file(socket: &TcpStream, file: &File, length: usize) -> io::Result<()> {
    let mut offset = 0;
    while let Some(left) = NonZeroUsize::new(length - offset) {
        match socket.async_io(Interest::WRITABLE, || SockRef::from(socket).sendfile(file, offset, Some(left))).await? {
            0 => return Err(io::ErrorKind::WriteZero.into()),
            sent => offset += sent,
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncReadExt as _;
    use tokio::net::TcpListener;

    use super::*;

    /// A stream whose buffer takes only a part of the body, and its other end.
    async fn connect() -> (Stream, TcpStream) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let socket = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        SockRef::from(&socket).set_send_buffer_size(128 * 1024).unwrap();
        (Stream::Plain(socket), listener.accept().await.unwrap().0)
    }

    fn varied_body() -> LargeBody {
        LargeBody::new((0..1_000_001_u32).flat_map(u32::to_le_bytes).collect())
    }

    #[actix_rt::test]
    async fn the_same_bytes_arrive_before_and_after_the_file_is_made() {
        let (body, (mut stream, mut server)) = (varied_body(), connect().await);
        for sends in 1..=COPIES_MAX + 2 {
            let mut received = vec![0; body.bytes.len()];
            let (written, read) = tokio::join!(body.write_to(&mut stream), server.read_exact(&mut received));
            assert!(written.is_ok() && read.is_ok() && received == body.bytes, "{sends}: {written:?}, {read:?}");
            assert_eq!(matches!(body.file.get(), Some(Some(_))), sends > COPIES_MAX && cfg!(target_os = "linux"));
        }
        drop(stream);
        assert_eq!(server.read(&mut [0]).await.unwrap(), 0);
    }

    #[actix_rt::test]
    async fn a_server_that_closes_is_a_hang_up_before_and_after_the_file_is_made() {
        let body = varied_body();
        for _ in 0..COPIES_MAX + 2 {
            let (mut stream, mut server) = connect().await;
            let (written, _) = tokio::join!(body.write_to(&mut stream), async move { server.read_u8().await });
            assert!(written.unwrap_err().raw_os_error().is_some_and(crate::raw::is_hang_up));
        }
    }
}
