//! The content of a snapshot: the state of the caller, and the names of the members.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::members::MemberNames;
use crate::stored::NamedMember;

/// The data of a snapshot.
#[derive(Debug, Serialize, Deserialize)]
struct Body<'a> {
    members: Vec<NamedMember>,
    #[serde(borrow, with = "serde_bytes")]
    state: &'a [u8],
}

/// The data of a snapshot from its parts.
pub(super) fn encode(names: &MemberNames, state: &[u8]) -> Bytes {
    let body = Body { members: names.list(), state };
    rmp_serde::to_vec(&body).expect("bytes and names can be written").into()
}

/// The parts of a snapshot's data; `None` if it is none. The state shares the memory of the data.
pub(super) fn decode(data: &Bytes) -> Option<(MemberNames, Bytes)> {
    let body: Body<'_> = rmp_serde::from_slice(data).ok()?;
    Some((MemberNames::new(body.members), data.slice_ref(body.state)))
}
