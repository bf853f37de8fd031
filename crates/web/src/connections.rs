//! Keeps room for new connections on the web port.
//!
//! The port takes a bounded number of them, and keeps idle ones for a while, as balancers like it. A single client could
//! hold them all that way, without having signed in. So once most of them are taken, each is closed after its next answer.

use std::cell::Cell;
use std::net::Shutdown;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use actix_web::Error;
use actix_web::body::MessageBody;
use actix_web::dev::{Extensions, ServiceRequest, ServiceResponse};
use actix_web::http::{ConnectionType, StatusCode};
use actix_web::middleware::Next;
use akrida_config::limits::WEB_HEAD_WAIT;
use socket2::{SockRef, Socket};
use tokio::net::TcpStream;
use tokio::time::sleep;

use crate::limits;

/// How many connections a port has. Clones count together.
#[derive(Clone, Debug, Default)]
pub(super) struct Connections(Arc<AtomicUsize>);

/// A connection, which counts as long as it is open.
struct Open {
    connections: Connections,
    /// A duplicate of its socket, until the first request.
    unused: Rc<Cell<Option<Socket>>>,
}

impl Connections {
    /// Counts a new connection until its data is dropped, which is when it ends.
    /// Closes it if no request comes in time. The server would answer 408, which a balancer that has just begun to use the
    /// connection passes on.
    pub(super) fn count(&self, stream: Option<&TcpStream>, data: &mut Extensions) {
        self.0.fetch_add(1, Ordering::Relaxed);
        let unused = Rc::new(Cell::new(stream.and_then(|stream| SockRef::from(stream).try_clone().ok())));
        let watched = Rc::downgrade(&unused);
        data.insert(Open { connections: self.clone(), unused });
        actix_rt::spawn(async move {
            sleep(WEB_HEAD_WAIT).await;
            watched.upgrade()?.take()?.shutdown(Shutdown::Both).ok()
        });
    }

    fn are_many(&self) -> bool {
        self.0.load(Ordering::Relaxed) > limits::WEB_CONNECTIONS_KEPT_MAX
    }
}

impl Drop for Open {
    fn drop(&mut self) {
        self.connections.0.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Closes the connection of a request after its answer, if there are many. A live feed goes on.
pub(super) async fn make_room(
    request: ServiceRequest,
    next: Next<impl MessageBody + 'static>,
) -> Result<ServiceResponse<impl MessageBody>, Error> {
    drop(request.conn_data::<Open>().and_then(|open| open.unused.take()));
    let mut response = next.call(request).await?;
    let are_many = response.request().conn_data::<Open>().is_some_and(|open| open.connections.are_many());
    if are_many && response.status() != StatusCode::SWITCHING_PROTOCOLS {
        response.response_mut().head_mut().set_connection_type(ConnectionType::Close);
    }
    Ok(response)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use actix_rt::net::TcpStream;
    use actix_rt::time::sleep;
    use actix_web::middleware::from_fn;
    use actix_web::{App, HttpResponse, HttpServer, web};
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    /// The answer of a port that has so many other connections.
    async fn answer_beside(others: usize) -> String {
        let connections = Connections(Arc::new(AtomicUsize::new(others)));
        let known = connections.clone();
        let app =
            || App::new().default_service(web::to(|| async { HttpResponse::Ok().finish() })).wrap(from_fn(make_room));
        let server = HttpServer::new(app).workers(1).disable_signals();
        let server = server.on_connect(move |_, data| connections.count(None, data));
        let server = server.bind(("127.0.0.1", 0)).expect("a free port");
        let address = server.addrs()[0];
        let server = server.run();
        let handle = server.handle();
        actix_rt::spawn(server);
        let mut stream = TcpStream::connect(address).await.expect("it listens");
        stream.write_all(b"GET / HTTP/1.1\r\nhost: a\r\n\r\n").await.expect("it reads");
        let mut answer = Vec::new();
        while !answer.ends_with(b"\r\n\r\n") {
            assert_ne!(stream.read_buf(&mut answer).await.expect("it answers"), 0, "it answers");
        }
        drop(stream);
        // One that has ended counts no more.
        while known.0.load(Ordering::Relaxed) != others {
            sleep(Duration::from_millis(1)).await;
        }
        handle.stop(false).await;
        String::from_utf8(answer).expect("a head").to_lowercase()
    }

    #[actix_rt::test]
    async fn idle_connections_are_kept_until_they_are_many() {
        assert!(!answer_beside(0).await.contains("connection: close"));
        assert!(answer_beside(limits::WEB_CONNECTIONS_KEPT_MAX).await.contains("connection: close"));
    }
}
