//! Executes one handshake over a connection.

use akrida_wire::frame::{Frame, FrameKind};
use akrida_wire::handshake::acceptor::{self, Acceptor};
use akrida_wire::handshake::initiator::{self, Initiator};
use akrida_wire::handshake::refusal::Refusal;
use akrida_wire::handshake::secret::Secret;
use akrida_wire::handshake::{Grant, HandshakeError, Hello, Nonce, PROTOCOL, Role};
use bytes::Bytes;

use crate::connection::Connection;
use crate::error::LinkError;

/// An unpredictable random value.
pub(super) fn nonce() -> Result<Nonce, LinkError> {
    let mut nonce = Nonce::default();
    let random = akrida_tls::crypto_provider().secure_random;
    random.fill(&mut nonce).map_err(|_| LinkError::NoRandom)?;
    Ok(nonce)
}

/// Runs the handshake with a master. If this side rejects it, also through `check`, the master is sent the reason.
pub(super) async fn call(
    mut connection: Connection,
    role: Role,
    secret: Option<&Secret>,
    check: impl FnOnce(&Grant) -> Result<(), Refusal>,
) -> Result<(Connection, Grant), LinkError> {
    let mut caller = Initiator::new(Hello { protocol: PROTOCOL, role, nonce: nonce()? }, secret);
    connection.write(&caller.hello()).await?;
    loop {
        let answer = connection.read().await?;
        let refusal = match caller.step(&answer) {
            Ok(initiator::Progress::Send(frame)) => {
                connection.write(&frame).await?;
                continue;
            }
            Ok(initiator::Progress::Accepted(grant)) => match check(&grant) {
                Ok(()) => {
                    connection.write(&ping(grant.protocol)).await?;
                    return Ok((connection, grant));
                }
                Err(refusal) => refusal,
            },
            Err(HandshakeError::Refuse(refusal)) => refusal,
            Err(refused) => return Err(refused.into()),
        };
        connection.close_with(&refusal.frame()).await;
        return Err(HandshakeError::Refuse(refusal).into());
    }
}

/// Runs the master's side of the handshake until the caller is verified. A rejected caller is sent the reason.
/// `claimed` is set to the identity that the caller claims.
pub(super) async fn receive(
    mut connection: Connection,
    mut master: Acceptor,
    claimed: &mut Option<String>,
) -> Result<(Connection, Acceptor, Role), LinkError> {
    loop {
        let received = connection.read().await?;
        let step = master.step(&received);
        *claimed = master.claimed();
        match step {
            Ok(acceptor::Progress::Send(frame)) => connection.write(&frame).await?,
            Ok(acceptor::Progress::Verified(role)) => return Ok((connection, master, role)),
            Err(HandshakeError::Refuse(refusal)) => return Err(refuse(connection, refusal).await),
            Err(refused) => return Err(refused.into()),
        }
    }
}

/// Lets a verified caller in, once it agrees. Gives the protocol version of all that follows.
pub(super) async fn let_in(mut connection: Connection, mut master: Acceptor) -> Result<(Connection, u8), LinkError> {
    let (accepted, version) = master.accept().expect("the caller is verified");
    connection.write(&accepted).await?;
    let answer = connection.read().await?;
    match answer.kind {
        FrameKind::Ping => Ok((connection, version)),
        FrameKind::Refused => Err(HandshakeError::Refused(Refusal::from_frame(&answer)).into()),
        other => Err(LinkError::NotAllowed(other)),
    }
}

fn ping(version: u8) -> Frame {
    Frame { kind: FrameKind::Ping, version, body: Bytes::new() }
}

/// Sends a caller its rejection and closes the connection.
pub(super) async fn refuse(connection: Connection, refusal: Refusal) -> LinkError {
    connection.close_with(&refusal.frame()).await;
    HandshakeError::Refuse(refusal).into()
}
