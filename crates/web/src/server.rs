//! Starts and stops the web port.

use std::io;
use std::net::{SocketAddr, TcpListener};
use std::sync::{Arc, mpsc};
use std::thread::{self, JoinHandle};

use actix_web::dev::{Server, ServerHandle};
use actix_web::middleware::from_fn;
use actix_web::web::Data;
use actix_web::{App, HttpServer};
use socket2::SockRef;

use crate::app_state::{AppState, ConcurrencyLimits};
use crate::connections::{self, Connections};
use crate::feed::{self, Broadcaster};
use crate::security::{Security, guard};
use crate::setup::WebSetup;
use crate::{base_path, gate, https, limits, methods, metrics, routes};

/// An open web port. It closes when it is dropped, without waiting for requests in flight.
#[derive(Debug)]
pub struct WebServer {
    address: SocketAddr,
    handle: ServerHandle,
    thread: Option<JoinHandle<()>>,
}

/// Serves a web port that is open, on its own threads, and returns once it does.
///
/// # Errors
/// When the port cannot be used, or the threads cannot be started.
pub fn start(listener: TcpListener, setup: WebSetup) -> io::Result<WebServer> {
    let (report, listening) = mpsc::channel();
    let thread = thread::Builder::new().name("web".to_owned()).spawn(move || serve(listener, setup, &report))?;
    let ended = |_| Err(io::Error::other("the web thread ended before it listened"));
    let (handle, address) = listening.recv().unwrap_or_else(ended)?;
    Ok(WebServer { address, handle, thread: Some(thread) })
}

/// Serves until it is stopped; reports once whether it listens.
fn serve(listener: TcpListener, setup: WebSetup, report: &mpsc::Sender<io::Result<(ServerHandle, SocketAddr)>>) {
    actix_rt::System::new().block_on(async move {
        // Sending the report fails only if `start` is gone, and then the server stops too.
        match listen(listener, setup) {
            Err(problem) => drop(report.send(Err(problem))),
            Ok((server, address)) => {
                if report.send(Ok((server.handle(), address))).is_ok()
                    && let Err(problem) = server.await
                {
                    tracing::error!(%problem, "the web port is closed");
                }
            }
        }
    });
}

fn listen(listener: TcpListener, setup: WebSetup) -> io::Result<(Server, SocketAddr)> {
    let address = listener.local_addr()?;
    SockRef::from(&listener).listen(limits::WEB_BACKLOG.cast_signed())?;
    // Connections inherit it. The socket of a host carries many small messages, none of which may wait for the last.
    SockRef::from(&listener).set_tcp_nodelay(true)?;
    metrics::register();
    let turns = ConcurrencyLimits::new();
    let https = setup.https.clone();
    let (specs, statistics) = (Arc::default(), Arc::default());
    let security = Arc::new(Security::new(setup.access.clone()));
    actix_rt::spawn(setup.access.clone().follow_keys());
    let broadcaster = Arc::new(Broadcaster::new(&setup));
    actix_rt::spawn(feed::follow(Arc::downgrade(&broadcaster), setup.cluster.placed_views(), setup.cluster.clone()));
    let app = move || {
        let front_end = setup.front_end.clone();
        let (specs, statistics) = (Arc::clone(&specs), Arc::clone(&statistics));
        let (broadcaster, security) = (Arc::clone(&broadcaster), Arc::clone(&security));
        let state = AppState::new(setup.clone(), turns.clone(), specs, broadcaster, security, statistics);
        App::new()
            .app_data(Data::new(state))
            .configure(|config| routes::configure(config, front_end.as_deref()))
            .wrap(from_fn(guard::admit))
            .wrap(from_fn(methods::answer))
            .wrap(from_fn(gate::pass))
            .wrap(from_fn(base_path::strip))
            .wrap(from_fn(metrics::count))
            .wrap(from_fn(connections::make_room))
    };
    let connections = Connections::default();
    if let Some(https) = https {
        return Ok((https::listen(listener, app, &https, connections)?, address));
    }
    let server = HttpServer::new(app)
        .on_connect(move |stream, data| connections.count(stream.downcast_ref(), data))
        .workers(limits::WEB_THREADS)
        .max_connections(limits::WEB_CONNECTIONS_MAX)
        .keep_alive(limits::WEB_KEEP_ALIVE)
        .client_request_timeout(limits::WEB_HEAD_TIMEOUT)
        .shutdown_timeout(limits::WEB_STOP_GRACE.as_secs())
        .disable_signals()
        .listen(listener)?;
    Ok((server.run(), address))
}

impl WebServer {
    /// Where it listens.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Closes it: no new connections, and a few seconds for requests in flight.
    pub async fn stop(mut self) {
        self.handle.stop(true).await;
        self.join();
    }

    fn join(&mut self) {
        if let Some(thread) = self.thread.take()
            && thread.join().is_err()
        {
            tracing::error!("the web thread panicked");
        }
    }
}

impl Drop for WebServer {
    fn drop(&mut self) {
        // The order to stop is sent by the call; the future only waits for its end, as `join` does.
        drop(self.handle.stop(false));
        self.join();
    }
}
