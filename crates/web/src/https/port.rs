//! An HTTPS port that directs plain HTTP clients to HTTPS.

use std::fmt::Debug;
use std::io;
use std::net::TcpListener;
use std::sync::Arc;

use actix_http::{HttpService, Request, Response};
use actix_rt::net::TcpStream;
use actix_service::{IntoServiceFactory, ServiceFactory, ServiceFactoryExt, fn_service, map_config};
use actix_tls::accept::rustls_0_23::TlsStream;
use actix_web::body::MessageBody;
use actix_web::dev::{AppConfig, Server};
use actix_web::http::Uri;
use akrida_api::{ApiError, JSON, NOT_LEADER};
use akrida_config::limits::WEB_HEAD_WAIT;
use rustls::ServerConfig;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::timeout;

use super::Https;
use crate::connections::Connections;
use crate::limits;

/// What a connection of TLS begins with: the type of its first record.
const HANDSHAKE: u8 = 22;

/// The most bytes of a request's head that are read.
const HEAD_BYTES_MAX: usize = 8_192;

/// Serves an application on a port that is open. HTTP/1.1 only, so that the bounds of slow and large requests are those of
/// a port without TLS.
///
/// # Errors
/// When the port cannot be used.
pub(crate) fn listen<F, I, S, B>(
    listener: TcpListener,
    app: F,
    https: &Https,
    connections: Connections,
) -> io::Result<Server>
where
    F: Fn() -> I + Send + Clone + 'static,
    I: IntoServiceFactory<S, Request>,
    S: ServiceFactory<Request, Config = AppConfig> + 'static,
    S::Error: Into<actix_web::Error>,
    S::InitError: Debug,
    S::Response: Into<Response<B>>,
    S::Service: 'static,
    B: MessageBody + 'static,
{
    let provider = Arc::new(akrida_tls::crypto_provider());
    let config = ServerConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let config = config.map_err(io::Error::other)?;
    let mut config = config.with_no_client_auth().with_cert_resolver(Arc::clone(&https.identity) as _);
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    let builder = Server::build();
    let ending = builder.graceful_shutdown_signal();
    let builder = builder
        .workers(limits::WEB_THREADS)
        .max_concurrent_connections(limits::WEB_CONNECTIONS_MAX)
        .shutdown_timeout(limits::WEB_STOP_GRACE.as_secs())
        .disable_signals()
        .listen("https", listener, move || {
            let app = app().into_factory().map_err(|error| error.into().error_response());
            let (ending, connections) = (ending.clone(), connections.clone());
            let speaks_tls = HttpService::build()
                .keep_alive(limits::WEB_KEEP_ALIVE)
                .client_request_timeout(limits::WEB_HEAD_TIMEOUT)
                .on_connect_ext(move |stream: &TlsStream<TcpStream>, data| {
                    connections.count(Some(stream.get_ref().0), data)
                })
                // As in a server of actix-web: idle connections end when it does.
                .graceful_shutdown_signal(move || {
                    let ending = ending.clone();
                    async move { ending.notified().await }
                })
                .h1(map_config(app, |()| AppConfig::default()))
                .rustls_0_23(config.clone());
            fn_service(let_tls_in).and_then(speaks_tls.map_err(drop))
        })?;
    Ok(builder.run())
}

/// Lets a connection through that begins with TLS. Another one is answered here.
async fn let_tls_in(connection: TcpStream) -> Result<TcpStream, ()> {
    let mut first = [0];
    match timeout(WEB_HEAD_WAIT, connection.peek(&mut first)).await {
        Ok(Ok(1)) if first == [HANDSHAKE] => Ok(connection),
        Ok(Ok(1)) => {
            // A client that is too slow, or has disconnected, gets no response.
            let _ = timeout(WEB_HEAD_WAIT, send_away(connection)).await;
            Err(())
        }
        Ok(_) | Err(_) => Err(()),
    }
}

async fn send_away(mut connection: TcpStream) -> io::Result<()> {
    let mut head = Vec::new();
    while head.len() < HEAD_BYTES_MAX && !head.windows(4).any(|end| end == b"\r\n\r\n") {
        if connection.read_buf(&mut head).await? == 0 {
            return Ok(());
        }
    }
    connection.write_all(answer_to(&head).as_bytes()).await?;
    connection.shutdown().await?;
    // What is not read would reset the connection, and the answer with it.
    tokio::io::copy(&mut connection.take(limits::WEB_BODY_BYTES_MAX as u64), &mut tokio::io::sink()).await?;
    Ok(())
}

/// The response to a request without TLS: GET and HEAD are redirected to the same URL over HTTPS, and other requests
/// get an error. A master that does not use TLS yet holds the request it forwarded, as if this one were not the leader.
fn answer_to(head: &[u8]) -> String {
    let reason = "this port speaks HTTPS: put https:// before its address".to_owned();
    let body = serde_json::to_string(&ApiError { error: "https".to_owned(), reason }).unwrap_or_default();
    let (status, location) = match same_with_tls(head) {
        Some(location) => ("307 Temporary Redirect", format!("location: {location}\r\n")),
        None => ("400 Bad Request", String::new()),
    };
    let length = body.len();
    format!(
        "HTTP/1.1 {status}\r\n{location}{NOT_LEADER}: 1\r\ncontent-type: {JSON}\r\ncontent-length: {length}\r\n\
         connection: close\r\n\r\n{body}"
    )
}

/// Where a request that only reads gets its answer.
fn same_with_tls(head: &[u8]) -> Option<Uri> {
    let mut headers = [httparse::EMPTY_HEADER; 100];
    let mut request = httparse::Request::new(&mut headers);
    request.parse(head).ok()?;
    let (method, path) = (request.method?, request.path?);
    let host = request.headers.iter().find(|header| header.name.eq_ignore_ascii_case("host"))?;
    let host = std::str::from_utf8(host.value).ok()?;
    let url = format!("https://{host}{path}").parse::<Uri>().ok()?;
    // A host that holds more than a name and a port would lead elsewhere.
    let is_whole = url.authority().is_some_and(|authority| authority == host) && !host.contains('@');
    (matches!(method, "GET" | "HEAD") && path.starts_with('/') && is_whole).then_some(url)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn location(head: &str) -> Option<String> {
        let answer = answer_to(head.as_bytes());
        assert!(answer.ends_with("before its address\"}"), "{answer}");
        assert!(answer.contains("\r\nx-akrida-not-leader: 1\r\n"), "whoever passed it on holds it: {answer}");
        answer.lines().find_map(|line| line.strip_prefix("location: ").map(str::to_owned))
    }

    #[test]
    fn who_reads_without_tls_is_sent_to_the_same_page_with_it() {
        let get = "GET /charts?run=1 HTTP/1.1\r\naccept: x\r\nHost: m1:8089\r\n\r\n";
        assert_eq!(location(get).as_deref(), Some("https://m1:8089/charts?run=1"));
        for bad in [
            "POST /stop HTTP/1.1\r\nhost: m1\r\n\r\n",
            "GET / HTTP/1.0\r\n\r\n",
            "GET / HTTP/1.1\r\nhost: a@b\r\n\r\n",
            "GET / HTTP/1.1\r\nhost: a/b?\r\n\r\n",
            "GET http://x/ HTTP/1.1\r\nhost: m1\r\n\r\n",
            "SSH-2.0-x\r\n\r\n",
        ] {
            assert_eq!(location(bad), None, "{bad}");
        }
    }
}
