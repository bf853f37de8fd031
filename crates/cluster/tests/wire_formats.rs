//! Frames, handshakes and the messages between masters keep their bytes.

use akrida_model::chunks::ChunkHash;
use akrida_model::ids::{ClusterId, Incarnation, RaftId, WorkerId};
use akrida_replica::bootstrap::BootstrapMessage;
use akrida_replica::stored::{NamedMember, Stored};
use akrida_wire::chunks::{ChunkContent, ChunkMessage};
use akrida_wire::frame::{Frame, FrameKind};
use akrida_wire::handshake::acceptor::{self, Acceptor, Policy};
use akrida_wire::handshake::initiator::{self, Initiator};
use akrida_wire::handshake::refusal::Refusal;
use akrida_wire::handshake::secret::{Secret, Secrets};
use akrida_wire::handshake::{Hello, PeerHello, ProtocolRange, Role, WorkerHello};
use akrida_wire::{Leadership, MasterEndpoint};
use bytes::{Bytes, BytesMut};
use serde_bytes::ByteBuf;

use crate::golden::variants::{assert_complete, name_of, sample_of, samples_of};
use crate::golden::{Sample, assert_same, compare};

const PROTOCOL_1: ProtocolRange = ProtocolRange { min: 1, max: 1 };

fn encode(name: String, frame: &Frame) -> Sample {
    let mut bytes = BytesMut::new();
    frame.encode(&mut bytes).unwrap();
    (name, bytes.to_vec())
}

#[test]
fn frames_keep_their_header_and_their_kinds() {
    let kinds = [
        ("hello", FrameKind::Hello),
        ("challenge", FrameKind::Challenge),
        ("proof", FrameKind::Proof),
        ("accepted", FrameKind::Accepted),
        ("refused", FrameKind::Refused),
        ("to-worker", FrameKind::ToWorker),
        ("from-worker", FrameKind::FromWorker),
        ("leadership", FrameKind::Leadership),
        ("ping", FrameKind::Ping),
        ("pong", FrameKind::Pong),
        ("raft", FrameKind::Raft),
        ("formation", FrameKind::Bootstrap),
        ("masters", FrameKind::Masters),
        ("part", FrameKind::Part),
        ("chunks", FrameKind::Chunks),
        ("master-side", FrameKind::MasterSide),
        ("clock", FrameKind::Clock),
        ("readiness", FrameKind::Readiness),
    ];
    assert_eq!(kinds.map(|(_, kind)| kind), FrameKind::ALL);
    let frame = |kind| Frame { kind, version: 1, body: Bytes::from_static(b"body") };
    compare("frames", &kinds.map(|(name, kind)| encode(name.to_owned(), &frame(kind))));
}

fn peer(name: &str) -> PeerHello {
    PeerHello {
        name: name.into(),
        raft_id: RaftId(7),
        host: "10.0.1.10".into(),
        port: 5557,
        cluster: Some(11),
        incarnation: Incarnation(2),
        newest_version: 1,
        command: Some(5),
    }
}

/// The frames of a handshake that succeeds.
fn shake_hands(name: &str, role: Role, secret: Option<&str>) -> Vec<Sample> {
    let secret = secret.map(|text| Secret::new(text).unwrap());
    let mut caller = Initiator::new(Hello { protocol: PROTOCOL_1, role, nonce: [1; 32] }, secret.as_ref());
    let secrets = Secrets::new(secret, None).unwrap();
    let policy = Policy { master: peer("a"), protocol: PROTOCOL_1, secrets, peers: ["b".into()].into() };
    let mut master = Acceptor::new(policy, [2; 32]);

    let mut frames = vec![("hello", caller.hello())];
    let mut progress = master.step(&caller.hello()).unwrap();
    // Without a secret there is no challenge.
    if let acceptor::Progress::Send(challenge) = &progress {
        let Ok(initiator::Progress::Send(proof)) = caller.step(challenge) else { panic!("{name}: no proof") };
        frames.extend([("challenge", challenge.clone()), ("proof", proof.clone())]);
        progress = master.step(&proof).unwrap();
    }
    assert!(matches!(progress, acceptor::Progress::Verified(_)), "{name}");
    let (accepted, _) = master.accept().unwrap();
    assert!(matches!(caller.step(&accepted), Ok(initiator::Progress::Accepted(_))), "{name}");
    frames.push(("accepted", accepted));
    frames.iter().map(|(step, frame)| encode(format!("{name}.{step}"), frame)).collect()
}

fn refusals() -> Vec<Sample> {
    let refusals = [
        Refusal::NoCommonProtocol { caller: PROTOCOL_1, master: ProtocolRange { min: 2, max: 3 } },
        Refusal::WrongSecret { role: "worker".into() },
        Refusal::MasterUnproven,
        Refusal::SecretMissing,
        Refusal::SecretUnused,
        Refusal::OtherCluster { caller: 11, master: 12 },
        Refusal::UnknownPeer { name: "c".into() },
        Refusal::OtherMaster { called: "a".into(), answered: "b".into() },
        Refusal::OtherCertificate { host: "10.0.1.10".into() },
        Refusal::BadName(100),
        Refusal::Full { connections_max: 10 },
        Refusal::Garbled("text".to_owned()),
        Refusal::OutOfTurn("Ping".to_owned()),
        Refusal::LinkedAlready { master: "a".into() },
        Refusal::Other("text".into()),
        Refusal::Removed { name: "w1".into() },
    ];
    assert_complete(&refusals);
    refusals.iter().map(|refusal| encode(format!("refusal.{}", name_of(refusal)), &refusal.frame())).collect()
}

#[test]
fn handshakes_keep_their_frames_and_proofs() {
    let worker =
        Role::Worker(WorkerHello { id: WorkerId("w1".into()), incarnation: Incarnation(3), cluster: Some(11) });
    let secret = Some("a-secret-of-the-tests");
    let samples = [
        shake_hands("worker", worker.clone(), secret),
        shake_hands("worker-without-secret", worker, None),
        shake_hands("peer", Role::Peer(peer("b")), secret),
        refusals(),
    ];
    compare("handshake", &samples.concat());
}

fn bootstrap(member: &NamedMember) -> Vec<Sample> {
    let (cluster, id) = (ClusterId(11), RaftId(7));
    let messages = [
        BootstrapMessage::Empty { id, masters: vec!["a".into(), "b".into()] },
        BootstrapMessage::Member { cluster, id },
        BootstrapMessage::Found { cluster, voters: vec![member.clone()] },
        BootstrapMessage::Join { cluster, id },
    ];
    assert_complete(&messages);
    let sample = |message: &BootstrapMessage| {
        let (name, bytes) = (format!("formation.{}", name_of(message)), message.to_bytes());
        assert_same(&name, &BootstrapMessage::from_bytes(&bytes).unwrap(), message);
        (name, bytes)
    };
    messages.iter().map(sample).collect()
}

fn chunks() -> Vec<Sample> {
    let (hash, content) = (ChunkHash::compute(b"rows"), ByteBuf::from(b"rows".to_vec()));
    let contents = [
        ChunkContent::Give(hash),
        ChunkContent::Compare(vec![hash]),
        ChunkContent::Keep(content.clone()),
        ChunkContent::Lacking(vec![hash]),
        ChunkContent::Found(content),
    ];
    assert_complete(&contents);
    let sample = |content| sample_of(&format!("chunks.{}", name_of(&content)), &ChunkMessage { question: 9, content });
    contents.map(sample).into()
}

#[test]
fn messages_of_masters_keep_their_bytes() {
    let member = NamedMember { id: RaftId(7), name: "a".into() };
    let snapshot = Stored::from_restored_state(&member, 5, 2, b"state").snapshot.unwrap();
    let masters = vec![MasterEndpoint { name: "a".into(), host: "10.0.1.10".into(), port: 5557 }];
    let samples = [
        samples_of("leadership", &[Leadership::Leads { term: 2 }, Leadership::Follows { term: 3 }]),
        vec![sample_of("masters", &masters), ("raft-snapshot".to_owned(), snapshot.data.to_vec())],
        bootstrap(&member),
        chunks(),
    ];
    compare("from-master", &samples.concat());
}
