//! Sends a worker's messages on one connection to a master.

use actix::{Actor, ActorContext, ActorFutureExt, Addr, AtomicResponse, Context, Handler, Message, WrapFuture};
use akrida_wire::FromWorker;
use akrida_wire::body::pack;
use akrida_wire::frame::FrameKind;

use crate::queue::FrameSender;
use crate::{SendToMaster, limits};

/// Queues the worker's messages for one connection. A message for a closed connection is dropped: important ones are
/// resent on the next connection.
pub(super) struct Uplinker {
    queue: FrameSender,
    protocol: u8,
}

/// Answered when all earlier messages are queued.
#[derive(Clone, Copy, Debug, Message)]
#[rtype(result = "()")]
pub(super) struct Flush;

impl Uplinker {
    /// Starts one for the connection whose frames are queued there.
    pub(super) fn open(queue: FrameSender, protocol: u8) -> Addr<Self> {
        Self::create(|context| {
            context.set_mailbox_capacity(limits::UPLINK_MAILBOX);
            Self { queue, protocol }
        })
    }
}

impl Actor for Uplinker {
    type Context = Context<Self>;
}

impl Handler<SendToMaster> for Uplinker {
    type Result = AtomicResponse<Self, ()>;

    /// Answers when there is place for the message, and takes no other one before. A segment is dropped instead.
    fn handle(&mut self, SendToMaster(message): SendToMaster, _: &mut Self::Context) -> Self::Result {
        let (queue, message) = (self.queue.clone(), message.into_protocol(self.protocol));
        let pushed = async move {
            match message {
                Some(segment @ FromWorker::MasterSide { .. }) => _ = queue.offer(FrameKind::FromWorker, pack(&segment)),
                Some(message) => return queue.push(FrameKind::FromWorker, message.into_body()).await,
                None => {}
            }
            true
        };
        AtomicResponse::new(Box::pin(pushed.into_actor(self).map(|is_open, _, context| {
            if !is_open {
                context.stop();
            }
        })))
    }
}

impl Handler<Flush> for Uplinker {
    type Result = ();

    /// Messages are taken one after the other, so nothing is left to do.
    fn handle(&mut self, _: Flush, _: &mut Self::Context) {}
}
