//! A delta whose endpoints stay serialized until the leader adds them up. They are nearly all of its bytes, and decoding
//! them costs several allocations each.

mod cursor;
mod endpoints;
#[cfg(test)]
mod tests;

use akrida_model::stats::delta::Delta;
use bytes::Bytes;

use super::FromWorker;
use super::body::{BodyError, pack, unpack};
use cursor::Cursor;
pub use endpoints::{Endpoints, PackedEndpoints, PackedRow, add_up, sort_into_rows};

const EMPTY_MAP: &[u8] = &[0x80];

/// A delta in two parts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PackedDelta {
    /// Everything but `endpoints`.
    pub delta: Box<Delta>,
    pub endpoints: PackedEndpoints,
}

impl From<Box<Delta>> for PackedDelta {
    fn from(mut delta: Box<Delta>) -> Self {
        let decoded = &mut delta.interval.measurements.endpoints;
        let endpoints = PackedEndpoints::pack(decoded).inspect(|_| decoded.clear()).unwrap_or_default();
        Self { delta, endpoints }
    }
}

impl FromWorker {
    /// Reads the body of a frame. A delta with endpoints becomes [`Self::PackedDelta`].
    ///
    /// # Errors
    /// When the bytes are no such message.
    pub fn from_body(body: &Bytes) -> Result<Self, BodyError> {
        let start = endpoints_offset(body).filter(|start| !body[*start..].starts_with(EMPTY_MAP));
        let packed = start.and_then(|start| Some((start, PackedEndpoints::parse(&body.slice(start..))?)));
        let Some((start, endpoints)) = packed else { return unpack(body) };
        let rest = [&body[..start], EMPTY_MAP, &body[start + endpoints.bytes().len()..]].concat();
        Ok(match unpack(&rest)? {
            Self::Delta(delta) => Self::PackedDelta(PackedDelta { delta, endpoints }),
            other => other,
        })
    }

    /// Writes the body of a frame.
    #[must_use]
    pub fn into_body(self) -> Bytes {
        let Self::PackedDelta(PackedDelta { delta, endpoints }) = self else { return pack(&self) };
        let rest = pack(&Self::Delta(delta));
        match endpoints_offset(&rest).filter(|start| rest[*start..].starts_with(EMPTY_MAP)) {
            Some(start) => [&rest[..start], endpoints.bytes(), &rest[start + EMPTY_MAP.len()..]].concat().into(),
            None => rest,
        }
    }
}

/// Where `interval.measurements.endpoints` begins, if the body is that of a delta.
fn endpoints_offset(body: &[u8]) -> Option<usize> {
    let mut cursor = Cursor(body);
    if cursor.map()? != 1 || cursor.text()? != b"Delta" {
        return None;
    }
    // The delta: run, worker, incarnation, number.
    cursor.array().filter(|fields| *fields > 4)?;
    cursor.uint()?;
    cursor.text()?;
    cursor.skip_uints(2)?;
    // Its interval: start, end, segment, users, CPU.
    cursor.array().filter(|fields| *fields > 5)?;
    cursor.skip_uints(3)?;
    let classes = cursor.array()?;
    cursor.skip_uints(classes + 1)?;
    // Its measurements, as a list or as a map. The endpoints are at position 0.
    let mut as_map = cursor;
    if as_map.map().is_some_and(|fields| fields > 0) {
        cursor = as_map;
        cursor.uint().filter(|position| *position == 0)?;
    } else {
        cursor.array().filter(|fields| *fields > 0)?;
    }
    Some(body.len() - cursor.0.len())
}
