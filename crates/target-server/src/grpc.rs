//! The gRPC service of `shop.proto`, and server reflection for it.

use std::future::poll_fn;
use std::sync::LazyLock;
use std::sync::atomic::Ordering;
use std::time::Duration;

use akrida_grpc::framing::{Deframer, frame};
use akrida_grpc::protos::Protos;
use akrida_grpc::reflection::{self, Files, Service, Services};
use akrida_grpc::status::Code;
use bytes::Bytes;
use h2::server::SendResponse;
use h2::{RecvStream, SendStream};
use http::{HeaderMap, HeaderValue};
use prost::Message;

use crate::gate::Gate;
use crate::http2::send_all;
use crate::limits::DELAY_MAX;
use crate::shop::price_cents;

const SERVICE: &str = "shop.Cart";

static DESCRIPTORS: LazyLock<Vec<Vec<u8>>> = LazyLock::new(|| {
    Protos::compile(&[("shop.proto", include_str!("shop.proto"))]).expect("it compiles").file_descriptors()
});

/// `Item`, `Total` and `Price` alike: two numbers.
#[derive(Message)]
struct Pair(#[prost(uint32, tag = "1")] u32, #[prost(uint32, tag = "2")] u32);

#[derive(Message)]
struct PriceQuery {
    #[prost(uint32, tag = "1")]
    id: u32,
    #[prost(uint32, tag = "2")]
    count: u32,
    #[prost(uint32, tag = "3")]
    interval_ms: u32,
}

/// Why a call does not end with `OK`.
enum Failure {
    Status(Code, &'static str),
    ClientGone,
}

/// Answers a call. It is counted when its headers arrive, since a stream may have no end; reflection is not counted.
pub(super) async fn answer(gate: &Gate, request: http::Request<RecvStream>, respond: SendResponse<Bytes>) {
    let (head, body) = request.into_parts();
    let (path, mut call) = (head.uri.path(), Call { body, deframer: Deframer::new(true), respond, replies: None });
    if reflection::PATHS.contains(&path) {
        let result = call.reflect().await;
        call.finish(result);
        return;
    }
    let visit = gate.counter.received(Some(path));
    let arrival = gate.started.elapsed();
    let served = gate.queue.as_ref().map_or(Some(arrival), |queue| queue.admit(arrival));
    let verdict = gate.behaviour.decide(gate.number.fetch_add(1, Ordering::Relaxed), served.unwrap_or(arrival));
    let result = match call.pause(verdict.answer_at.saturating_sub(arrival)).await {
        Ok(()) if served.is_none() => Err(Failure::Status(Code::Unavailable, "the queue is full")),
        Ok(()) if verdict.fails => Err(Failure::Status(Code::Internal, "error on purpose")),
        Ok(()) => call.dispatch(path).await,
        gone => gone,
    };
    if !matches!(result, Err(Failure::ClientGone)) {
        visit.answered(200);
        if let Some(log) = &gate.access_log {
            log.write("POST", path, 200, gate.started.elapsed() - arrival);
        }
    }
    call.finish(result);
}

struct Call {
    body: RecvStream,
    deframer: Deframer,
    respond: SendResponse<Bytes>,
    /// Once the headers are sent.
    replies: Option<SendStream<Bytes>>,
}

impl Call {
    async fn dispatch(&mut self, path: &str) -> Result<(), Failure> {
        match path {
            "/shop.Cart/Add" | "/shop.Cart/AddAll" => {
                let mut total = Pair(0, 0);
                while let Some(Pair(id, quantity)) = self.receive().await? {
                    let cents = price(id)?.saturating_mul(quantity);
                    total = Pair(total.0.saturating_add(quantity), total.1.saturating_add(cents));
                }
                self.send(&total).await
            }
            "/shop.Cart/Quote" => {
                while let Some(Pair(id, _)) = self.receive().await? {
                    self.send(&Pair(id, price(id)?)).await?;
                }
                Ok(())
            }
            "/shop.Cart/Watch" => {
                let PriceQuery { id, count, interval_ms } = self.receive().await?.unwrap_or_default();
                for sent in 1u64.. {
                    self.send(&Pair(id, price(id)?)).await?;
                    if sent == u64::from(count) {
                        break;
                    }
                    self.pause(Duration::from_millis(interval_ms.into()).min(DELAY_MAX)).await?;
                    tokio::task::coop::consume_budget().await;
                }
                Ok(())
            }
            _ => Err(Failure::Status(Code::Unimplemented, "no such method")),
        }
    }

    async fn reflect(&mut self) -> Result<(), Failure> {
        while let Some(request) = self.receive::<reflection::Request>().await? {
            let mut response = reflection::Response::default();
            let is_known_symbol = request.file_containing_symbol.is_some_and(|symbol| symbol.starts_with(SERVICE));
            if request.list_services.is_some() {
                response.services = Some(Services { services: vec![Service { name: SERVICE.to_owned() }] });
            } else if is_known_symbol || request.file_by_filename.is_some_and(|name| name == "shop.proto") {
                response.files = Some(Files { descriptors: DESCRIPTORS.clone() });
            } else {
                response.error =
                    Some(reflection::Error { code: Code::NotFound as i32, message: "not found".to_owned() });
            }
            self.send(&response).await?;
        }
        Ok(())
    }

    async fn receive<M: Message + Default>(&mut self) -> Result<Option<M>, Failure> {
        const INVALID: Failure = Failure::Status(Code::Internal, "invalid or compressed message");
        loop {
            if let Some(frame) = self.deframer.next_frame().map_err(|_| INVALID)? {
                return M::decode(frame.payload).ok().filter(|_| !frame.is_compressed).map(Some).ok_or(INVALID);
            }
            let Some(piece) = self.body.data().await.transpose().map_err(|_| Failure::ClientGone)? else {
                return Ok(None);
            };
            let _ = self.body.flow_control().release_capacity(piece.len());
            self.deframer.feed(piece);
        }
    }

    async fn send(&mut self, message: &impl Message) -> Result<(), Failure> {
        let replies = match &mut self.replies {
            Some(replies) => replies,
            none => {
                none.insert(self.respond.send_response(head(HeaderMap::new()), false).map_err(|_| Failure::ClientGone)?)
            }
        };
        send_all(replies, frame(message)).await.ok_or(Failure::ClientGone)
    }

    /// Waits, unless the client cancels the call.
    async fn pause(&mut self, pause: Duration) -> Result<(), Failure> {
        if pause.is_zero() {
            return Ok(());
        }
        let reset = poll_fn(|cx| match &mut self.replies {
            Some(replies) => replies.poll_reset(cx),
            None => self.respond.poll_reset(cx),
        });
        tokio::time::timeout(pause, reset).await.map_or(Ok(()), |_| Err(Failure::ClientGone))
    }

    fn finish(mut self, result: Result<(), Failure>) {
        let mut status = HeaderMap::new();
        match result {
            Ok(()) => status.insert("grpc-status", HeaderValue::from_static("0")),
            Err(Failure::Status(code, message)) => {
                status.insert("grpc-status", (code as u16).into());
                status.insert("grpc-message", HeaderValue::from_static(message))
            }
            Err(Failure::ClientGone) => return,
        };
        // It fails only if the client has gone.
        let _ = match &mut self.replies {
            Some(replies) => replies.send_trailers(status),
            None => self.respond.send_response(head(status), true).map(drop),
        };
    }
}

fn head(mut headers: HeaderMap) -> http::Response<()> {
    headers.insert("content-type", HeaderValue::from_static("application/grpc"));
    let mut response = http::Response::new(());
    *response.headers_mut() = headers;
    response
}

fn price(id: u32) -> Result<u32, Failure> {
    if id == 0 { Err(Failure::Status(Code::NotFound, "no such product")) } else { Ok(price_cents(id.into()) as u32) }
}
