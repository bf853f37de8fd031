//! The same suite over TLS.

use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use actix_service::{Service as _, ServiceFactory};
use actix_tls::accept::rustls_0_23::Acceptor;
use akrida_http::client::Client;
use akrida_http::network::Network;
use akrida_http::request::{BodyUse, Outgoing};
use akrida_http::target::Target;
use akrida_http::{HttpOptions, Method};
use akrida_model::ids::UserIndex;
use akrida_tls::client::{self, TlsOptions};
use bytes::Bytes;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

use super::bodies::{LONG_LENGTHS, long_response};
use super::play::{BOTH, OK, client_with, line_of, request};
use super::server::{Server, Step};
use crate::certificates::server_config;

/// A server over TLS that counts its connections.
async fn tls_server(connections: Arc<AtomicUsize>) -> (SocketAddr, actix_web::dev::ServerHandle) {
    use actix_web::{App, HttpRequest, HttpServer, web};
    let echo = |request: HttpRequest, body: Bytes| async move { format!("{} {}", request.path(), body.len()) };
    let server = HttpServer::new(move || {
        App::new().app_data(web::PayloadConfig::new(10_000_000)).default_service(web::to(echo))
    })
    .workers(1)
    .disable_signals()
    .on_connect(move |_, _| {
        connections.fetch_add(1, Ordering::SeqCst);
    })
    .bind_rustls_0_23("127.0.0.1:0", server_config())
    .unwrap();
    let address = server.addrs()[0];
    let server = server.run();
    let handle = server.handle();
    actix_rt::spawn(server);
    (address, handle)
}

#[actix_rt::test]
async fn https_is_spoken_on_a_connection_that_is_kept() {
    for transport in BOTH {
        let connections = Arc::new(AtomicUsize::new(0));
        let (address, server) = tls_server(Arc::clone(&connections)).await;
        let tls = client::build(&TlsOptions { insecure: true, ..TlsOptions::default() }).unwrap();
        let options = HttpOptions { tls: Some(tls), ..HttpOptions::default() };
        let mut client = client_with(transport, &options);
        for (body, expected) in
            [(None, "200 /x 0 4B x1"), (Some(3_000_000), "200 /x 3000000 10B x1"), (None, "200 /x 0 4B x1")]
        {
            let request = Outgoing {
                target: Rc::new(Target::parse(&format!("https://{address}/x")).unwrap()),
                body: body.map(|length| vec![b'x'; length].into()),
                ..request(address, Method::POST)
            };
            let outcome = client.send(&request).await;
            assert_eq!(line_of(&outcome), expected, "{transport:?}");
            assert!(outcome.phases.first_byte_us.is_some(), "{transport:?}");
        }
        assert_eq!(connections.load(Ordering::SeqCst), 1, "{transport:?}");
        // A peer that does not know TLS.
        let plain = Server::start(vec![vec![Step::Send(b"220 ready\r\n".to_vec()), Step::Hold]]).await;
        let target = Rc::new(Target::parse(&format!("https://{}/", plain.address)).unwrap());
        let outcome = client.send(&Outgoing { target, ..request(plain.address, Method::GET) }).await;
        assert_eq!(line_of(&outcome), "TLS handshake failed: peer does not speak TLS x0", "{transport:?}");
        server.stop(false).await;
    }
}

/// Answers the requests of each connection with these pieces, and then closes it unannounced. Returns a client and its request.
async fn serve_pieces(connections: Vec<Vec<Vec<Vec<u8>>>>) -> (Client, Outgoing) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    actix_rt::spawn(async move {
        let acceptor = ServiceFactory::<TcpStream>::new_service(&Acceptor::new(server_config()), ()).await.unwrap();
        for responses in connections {
            let socket = listener.accept().await.unwrap().0;
            socket.set_nodelay(true).unwrap();
            let mut stream = acceptor.call(socket).await.unwrap();
            for pieces in responses {
                let mut request = Vec::new();
                while !request.ends_with(b"\r\n\r\n") {
                    assert!(stream.read_buf(&mut request).await.unwrap() > 0);
                }
                for piece in pieces {
                    stream.write_all(&piece).await.unwrap();
                    stream.flush().await.unwrap();
                    // Lets the client read this piece before the next one follows.
                    tokio::task::yield_now().await;
                }
            }
        }
    });
    let tls = client::build(&TlsOptions { insecure: true, ..TlsOptions::default() }).unwrap();
    let network = Network::new(&HttpOptions { tls: Some(tls), ..HttpOptions::default() });
    let target = Rc::new(Target::parse(&format!("https://{address}/")).unwrap());
    (Client::new(Rc::new(network), UserIndex(0)), Outgoing { target, ..request(address, Method::GET) })
}

#[actix_rt::test]
async fn a_body_may_end_with_a_connection_whose_end_was_not_announced() {
    let responses = ["HTTP/1.1 200 OK\r\n\r\nhello", "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhello"];
    let (mut client, request) = serve_pieces(responses.map(|response| vec![vec![response.into()]]).into()).await;
    for expected in ["200 hello 5B x1", "response ended early x1"] {
        assert_eq!(line_of(&client.send(&request).await), expected);
    }
}

#[actix_rt::test]
async fn a_long_body_ends_with_its_last_record() {
    let mut responses = Vec::from(LONG_LENGTHS.map(long_response));
    responses.push(vec![OK.into()]);
    let (mut client, request) = serve_pieces(vec![responses]).await;
    let request = Outgoing { body_use: BodyUse::default(), ..request };
    for length in LONG_LENGTHS.into_iter().chain([2]) {
        assert_eq!(line_of(&client.send(&request).await), format!("200 {length}B x1"));
    }
}
