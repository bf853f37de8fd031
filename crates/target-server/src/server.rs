//! Starts and stops a target.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};
use std::rc::Rc;
use std::sync::atomic::AtomicU64;
use std::sync::mpsc;
use std::thread::{self, JoinHandle};
use std::time::Instant;

use actix_http::HttpService;
use actix_service::{
    IntoServiceFactory as _, Service as _, ServiceFactory as _, ServiceFactoryExt as _, fn_factory, fn_service,
    map_config,
};
use actix_web::dev::{AppConfig, Server, ServerHandle};
use actix_web::middleware::from_fn;
use actix_web::{App, web};
use tokio::net::{TcpSocket, TcpStream};

use crate::access_log::AccessLog;
use crate::behaviour::Behaviour;
use crate::counts::{Counter, Counts};
use crate::fixtures::Fixtures;
use crate::gate::{self, Gate};
use crate::limits::{
    BACKLOG, CONNECTIONS_PER_WORKER_MAX, DISCONNECT_TIMEOUT, KEEP_ALIVE, REQUEST_HEAD_TIMEOUT, STOP_GRACE,
};
use crate::options::TargetOptions;
use crate::queue::Queue;
use crate::shop::Shop;
use crate::{http2, routes};

/// A running target. It stops when it is dropped, without waiting for requests in flight.
#[derive(Debug)]
pub struct Target {
    address: SocketAddr,
    gate: web::Data<Gate>,
    handle: ServerHandle,
    thread: Option<JoinHandle<()>>,
}

/// Starts a target on its own threads and returns once it listens.
///
/// # Errors
/// [`io::ErrorKind::InvalidInput`] for options out of range; otherwise what opening the access log, binding the address
/// or starting the threads failed with.
pub fn start(options: TargetOptions) -> io::Result<Target> {
    options.check()?;
    let access_log = options.access_log.as_deref().map(AccessLog::open).transpose()?;
    let TargetOptions { latency, stall, error_rate, .. } = options;
    let gate = web::Data::new(Gate {
        counter: Counter::new(routes::PATHS),
        behaviour: Behaviour { latency, stall, error_rate },
        queue: options.capacity_per_s.map(Queue::new),
        started: Instant::now(),
        number: AtomicU64::new(0),
        access_log,
    });

    let (report, listening) = mpsc::channel();
    let thread = thread::Builder::new().name("target".to_owned()).spawn({
        let gate = gate.clone();
        move || serve(&options, gate, &report)
    })?;
    let ended = |_| Err(io::Error::other("the target's thread ended before it listened"));
    let (handle, address) = listening.recv().unwrap_or_else(ended)?;
    Ok(Target { address, gate, handle, thread: Some(thread) })
}

/// Serves until it is stopped; reports once whether it listens.
fn serve(
    options: &TargetOptions,
    gate: web::Data<Gate>,
    report: &mpsc::Sender<io::Result<(ServerHandle, SocketAddr)>>,
) {
    actix_rt::System::new().block_on(async move {
        // Sending the report fails only if `start` is gone, in which case the server stops too.
        match listen(options, gate) {
            Err(problem) => drop(report.send(Err(problem))),
            Ok((server, address)) => {
                if report.send(Ok((server.handle(), address))).is_ok()
                    && let Err(problem) = server.await
                {
                    tracing::error!(%problem, "the target ended");
                }
            }
        }
    });
}

fn listen(options: &TargetOptions, gate: web::Data<Gate>) -> io::Result<(Server, SocketAddr)> {
    let shop = web::Data::new(Shop::default());
    let fixtures = web::Data::new(Fixtures::default());
    let events = web::Data::new(options.events);
    let gate_of_calls = gate.clone();
    let app = move || {
        App::new()
            .app_data(gate.clone())
            .app_data(shop.clone())
            .app_data(fixtures.clone())
            .app_data(events.clone())
            .configure(routes::configure)
            .wrap(from_fn(gate::pass))
    };
    let workers = match options.workers {
        0 => thread::available_parallelism().map_or(1, usize::from),
        workers => workers,
    };
    let named = |problem: io::Error| io::Error::new(problem.kind(), format!("{}: {problem}", options.address));
    let listener = bind(options.address).map_err(named)?;
    let address = listener.local_addr()?;
    let builder = Server::build()
        .workers(workers)
        .max_concurrent_connections(CONNECTIONS_PER_WORKER_MAX)
        .shutdown_timeout(STOP_GRACE.as_secs())
        .disable_signals();
    let stop = builder.graceful_shutdown_signal();
    let stop = move || {
        let stop = stop.clone();
        async move { stop.notified().await }
    };
    // For each worker thread.
    let start_worker = move || {
        let (gate, stop, routes) = (gate_of_calls.clone(), stop.clone(), app().into_factory());
        let http1 = HttpService::build()
            .keep_alive(KEEP_ALIVE)
            .client_request_timeout(REQUEST_HEAD_TIMEOUT)
            .client_disconnect_timeout(DISCONNECT_TIMEOUT)
            // A client that closes has gone: its request ends at once and counts as abandoned.
            .h1_allow_half_closed(false)
            .graceful_shutdown_signal(stop.clone())
            .local_addr(address)
            .h1(map_config(app().into_factory().map_err(|error| error.error_response()), move |()| {
                AppConfig::new(address)
            }))
            .tcp();
        async move {
            let (http1, routes) =
                (Rc::new(http1.new_service(()).await?), routes.new_service(AppConfig::new(address)).await?);
            let routes: http2::Routes = Rc::new(move |request| {
                let answer = routes.call(request);
                Box::pin(async move { answer.await.map_or_else(|error| error.error_response().into(), Into::into) })
            });
            Ok::<_, ()>(fn_service(move |stream: TcpStream| {
                let (http1, gate, routes, stop) = (Rc::clone(&http1), gate.clone(), Rc::clone(&routes), stop());
                async move {
                    // An event of a stream must not wait for the acknowledgement of the one before.
                    let _ = stream.set_nodelay(true);
                    match http2::has_preface(&stream).await {
                        Some(true) => Box::pin(http2::serve(stream, gate, routes, stop)).await.ok_or(()),
                        Some(false) => http1.call(stream).await.map_err(drop),
                        None => Err(()),
                    }
                }
            }))
        }
    };
    let server = builder.listen("target", listener, move || fn_factory(start_worker.clone()))?;
    Ok((server.run(), address))
}

fn bind(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)?.into_std()
}

impl Target {
    /// Where it listens.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Its base address without a slash at the end, for example `http://127.0.0.1:8000`. A target on every interface is
    /// addressed by the loopback one.
    pub fn url(&self) -> String {
        let ip = match self.address.ip() {
            IpAddr::V4(ip) if ip.is_unspecified() => IpAddr::V4(Ipv4Addr::LOCALHOST),
            IpAddr::V6(ip) if ip.is_unspecified() => IpAddr::V6(Ipv6Addr::LOCALHOST),
            ip => ip,
        };
        format!("http://{}", SocketAddr::new(ip, self.address.port()))
    }

    /// What it received so far.
    pub fn counts(&self) -> Counts {
        self.gate.counter.counts()
    }

    /// Returns a function that reports the number of requests received so far, and may outlive the target.
    pub fn counter(&self) -> impl Fn() -> u64 + use<> {
        let gate = self.gate.clone();
        move || gate.counter.counts().received
    }

    /// Stops it: no new connections, up to a second for requests in flight. Returns the final counts.
    pub async fn stop(mut self) -> Counts {
        self.handle.stop(true).await;
        self.join();
        self.counts()
    }

    fn join(&mut self) {
        if let Some(thread) = self.thread.take()
            && thread.join().is_err()
        {
            tracing::error!("the target's thread panicked");
        }
    }
}

impl Drop for Target {
    fn drop(&mut self) {
        // The order to stop is sent by the call; the future only waits for its end, as `join` does.
        drop(self.handle.stop(false));
        self.join();
    }
}
