//! Opens tunnels through a proxy, and names the failures that are the proxy's own.

use actix_rt::net::TcpStream;
use akrida_model::http::connection::Proxy;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use crate::error::HttpError;
use crate::lean::head;

/// The status with which a proxy asks for credentials (RFC 9110, section 15.5.8).
pub(super) const CREDENTIALS_WANTED: u16 = 407;

/// More than the usual answer to CONNECT.
const PEEKED_BYTES: usize = 1_024;

/// The proxy itself could not be reached.
pub(super) fn unreachable(error: HttpError) -> HttpError {
    if error.is_generator_fault() { error } else { HttpError::Proxy(error.to_string().into()) }
}

/// The proxy answered and gave no tunnel.
pub(super) fn refusal(status: u16) -> HttpError {
    HttpError::Proxy(match status {
        CREDENTIALS_WANTED => "credentials are missing or wrong (status 407)".into(),
        other => format!("no tunnel, status was {other}").into(),
    })
}

/// Makes a connection to a proxy one to a server (RFC 9110, section 9.3.6). `host` has brackets around an IPv6 address.
/// If `server_may_begin`, as one of h2c does, what follows the proxy's answer is left in the socket.
pub(super) async fn open_tunnel(
    stream: &mut TcpStream,
    proxy: &Proxy,
    (host, port): (&str, u16),
    server_may_begin: bool,
) -> Result<(), HttpError> {
    let authorization = proxy.authorization.as_ref().map(|value| format!("Proxy-Authorization: {value}\r\n"));
    let request = format!(
        "CONNECT {host}:{port} HTTP/1.1\r\nHost: {host}:{port}\r\n{}\r\n",
        authorization.as_deref().unwrap_or_default()
    );
    let broken = |error: std::io::Error| unreachable(HttpError::from_io(&error));
    stream.write_all(request.as_bytes()).await.map_err(broken)?;
    let mut answer = Vec::new();
    loop {
        let known = head::parse(&answer, true).map_err(|_| no_http())?;
        match known.map(|head| (head.status, head.bytes)) {
            Some((100..=199, bytes)) => drop(answer.drain(..bytes)),
            // Otherwise the client sends first, so a new tunnel must not contain any bytes yet.
            Some((200..=299, bytes)) => return if answer.len() == bytes { Ok(()) } else { Err(no_http()) },
            Some((status, _)) => return Err(refusal(status)),
            None if read_more(stream, &mut answer, server_may_begin).await.map_err(broken)? == 0 => {
                return Err(HttpError::Proxy("it closed the connection".into()));
            }
            None => {}
        }
    }
}

/// Appends to an incomplete answer; 0 at the end of the stream.
async fn read_more(stream: &mut TcpStream, answer: &mut Vec<u8>, stops_at_end: bool) -> std::io::Result<usize> {
    if !stops_at_end {
        return stream.read_buf(answer).await;
    }
    let known = answer.len();
    answer.resize(known + PEEKED_BYTES, 0);
    let peeked = stream.peek(&mut answer[known..]).await?;
    answer.truncate(known + peeked);
    let end = head::parse(answer, true).ok().flatten().map_or(answer.len(), |head| head.bytes);
    answer.truncate(end);
    stream.read_exact(&mut answer[known..]).await
}

fn no_http() -> HttpError {
    HttpError::Proxy("it does not speak HTTP".into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[actix_rt::test]
    async fn what_a_server_sends_first_stays_in_the_tunnel() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("binds");
        let address = listener.local_addr().expect("is bound");
        let proxy = Proxy::parse(&format!("http://{address}")).expect("valid");
        let mut stream = TcpStream::connect(address).await.expect("connects");
        let (mut peer, _) = listener.accept().await.expect("accepts");
        let answer =
            format!("HTTP/1.1 100 Go on\r\n\r\nHTTP/1.1 200 OK\r\nVia: {}\r\n\r\nfirst", "x".repeat(PEEKED_BYTES));
        peer.write_all(answer.as_bytes()).await.expect("written");
        assert_eq!(open_tunnel(&mut stream, &proxy, ("server.test", 80), true).await, Ok(()));
        let mut first = [0; 5];
        stream.read_exact(&mut first).await.expect("it is there");
        assert_eq!(&first, b"first");
    }
}
