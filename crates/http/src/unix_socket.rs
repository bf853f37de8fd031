//! Connections to a Unix socket.

use std::io;
use std::os::fd::OwnedFd;
use std::time::Duration;

use tokio::net::{TcpStream, UnixStream};

use crate::error::{GeneratorFault, HttpError};

/// How long a connection waits before it tries a listener with a full backlog again.
const BACKLOG_PAUSE: Duration = Duration::from_millis(5);

/// Connects. The result has the type of a TCP stream: reads and writes are the same system calls, and so the path of a
/// request needs no case for it. Its addresses and TCP options are errors.
pub(super) async fn connect(path: &str) -> Result<TcpStream, HttpError> {
    let connected = loop {
        match UnixStream::connect(path).await {
            // TCP would wait here, too. The timeout of the request ends it.
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => tokio::time::sleep(BACKLOG_PAUSE).await,
            other => break other,
        }
    };
    let stream = connected.and_then(|stream| TcpStream::from_std(OwnedFd::from(stream.into_std()?).into()));
    stream.map_err(|error| match error.kind() {
        io::ErrorKind::ConnectionRefused => HttpError::ConnectionRefused,
        kind => GeneratorFault::from_error(&error)
            .map_or_else(|| HttpError::Io(format!("Unix socket {path}: {kind}").into()), HttpError::Generator),
    })
}
