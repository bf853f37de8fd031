//! HTTP/2 with prior knowledge (h2c). actix-web cannot send trailers, which gRPC needs, so such connections are served
//! here, and their other requests are passed on to its routes.

use std::future::{Future, poll_fn};
use std::io;
use std::pin::pin;
use std::rc::Rc;

use actix_http::error::PayloadError;
use actix_http::{Payload, Request, Response};
use actix_rt::net::TcpStream;
use actix_web::body::{BodySize, BoxBody, MessageBody as _};
use actix_web::web::Data;
use bytes::Bytes;
use futures_util::future::LocalBoxFuture;
use h2::server::{Builder, SendResponse};
use h2::{RecvStream, SendStream};

use crate::gate::Gate;
use crate::grpc;
use crate::limits::{REQUEST_HEAD_TIMEOUT, SMALL_FRAMES_BUDGET_BYTES, STREAMS_PER_CONNECTION_MAX};

/// The routes of actix-web.
pub(super) type Routes = Rc<dyn Fn(Request) -> LocalBoxFuture<'static, Response<BoxBody>>>;

/// Whether a connection begins with the preface of HTTP/2; `None` if it sends nothing.
pub(super) async fn has_preface(stream: &TcpStream) -> Option<bool> {
    let mut start = [0; 4];
    tokio::time::timeout(REQUEST_HEAD_TIMEOUT, stream.peek(&mut start)).await.ok()?.ok()?;
    Some(start == *b"PRI ")
}

/// Serves a connection until it ends, or until the target stops and its streams have ended.
pub(super) async fn serve(
    stream: TcpStream,
    gate: Data<Gate>,
    routes: Routes,
    stop: impl Future<Output = ()>,
) -> Option<()> {
    let mut builder = Builder::new();
    builder.max_concurrent_streams(STREAMS_PER_CONNECTION_MAX).data_frame_budget(SMALL_FRAMES_BUDGET_BYTES);
    let mut connection = tokio::time::timeout(REQUEST_HEAD_TIMEOUT, builder.handshake(stream)).await.ok()?.ok()?;
    let (mut stop, mut is_stopping) = (pin!(stop), false);
    loop {
        let (request, respond) = tokio::select! {
            accepted = connection.accept() => accepted?.ok()?,
            () = &mut stop, if !is_stopping => {
                is_stopping = true;
                connection.graceful_shutdown();
                continue;
            }
        };
        if request.headers().get("content-type").is_some_and(|kind| kind.as_bytes().starts_with(b"application/grpc")) {
            let gate = gate.clone();
            actix_rt::spawn(async move { grpc::answer(&gate, request, respond).await });
        } else {
            actix_rt::spawn(pass_on(request, respond, Rc::clone(&routes)));
        }
    }
}

/// Answers a request by the routes. Ends when the client goes away.
async fn pass_on(request: http::Request<RecvStream>, mut respond: SendResponse<Bytes>, routes: Routes) -> Option<()> {
    let is_head = request.method() == http::Method::HEAD;
    let (response, body) = tokio::select! {
        response = routes(convert(request)?) => response.into_parts(),
        _ = poll_fn(|cx| respond.poll_reset(cx)) => return None,
    };
    let mut head = http::Response::builder().status(response.status().as_u16());
    for (name, value) in
        response.headers().iter().filter(|(name, _)| !matches!(name.as_str(), "connection" | "content-length"))
    {
        head = head.header(name.as_str(), value.as_bytes());
    }
    if let (BodySize::Sized(length @ 1..), false) = (body.size(), is_head) {
        head = head.header("content-length", length);
    }
    let mut stream = respond.send_response(head.body(()).ok()?, false).ok()?;
    let mut body = pin!(body);
    while !is_head && let Some(piece) = poll_fn(|cx| body.as_mut().poll_next(cx)).await {
        send_all(&mut stream, piece.ok()?).await?;
    }
    stream.send_data(Bytes::new(), true).ok()
}

/// The same request in the types of actix-web.
fn convert(request: http::Request<RecvStream>) -> Option<Request> {
    let (head, mut body) = request.into_parts();
    let pieces = futures_util::stream::poll_fn(move |cx| {
        let piece = std::task::ready!(body.poll_data(cx));
        if let Some(Ok(piece)) = &piece {
            let _ = body.flow_control().release_capacity(piece.len());
        }
        piece.map(|piece| piece.map_err(|error| PayloadError::Io(io::Error::other(error)))).into()
    });
    let payload: actix_http::BoxedPayloadStream = Box::pin(pieces);
    let mut request = Request::with_payload(Payload::from(payload));
    let converted = request.head_mut();
    converted.method = head.method.as_str().parse().ok()?;
    converted.uri = head.uri.to_string().parse().ok()?;
    converted.version = actix_http::Version::HTTP_2;
    for (name, value) in &head.headers {
        converted.headers.append(name.as_str().parse().ok()?, value.as_bytes().try_into().ok()?);
    }
    Some(request)
}

/// Sends data as flow control allows; `None` if the client has gone.
pub(super) async fn send_all(stream: &mut SendStream<Bytes>, mut data: Bytes) -> Option<()> {
    while !data.is_empty() {
        stream.reserve_capacity(data.len());
        while stream.capacity() == 0 {
            poll_fn(|cx| stream.poll_capacity(cx)).await?.ok()?;
        }
        stream.send_data(data.split_to(stream.capacity().min(data.len())), false).ok()?;
    }
    Some(())
}
