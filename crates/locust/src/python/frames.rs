//! The frames on the socket to a Python process: length, address and body. `channel.py` is the other end.

use std::io::{self, Read};

use bytes::{Buf, BufMut, Bytes, BytesMut};
use serde::Serialize;

use crate::limits;

/// The body is a command or an event, in JSON.
pub(crate) const CONTROL: u32 = u32::MAX;

/// The body is a message of Locust's protocol about the process itself. Lower addresses are positions of workers.
pub(crate) const OWN_REPORT: u32 = u32::MAX - 1;

const HEADER_BYTES: usize = 8;

/// Appends a frame.
pub(crate) fn put(buffer: &mut BytesMut, address: u32, body: &[u8]) {
    buffer.put_u32(body.len() as u32);
    buffer.put_u32(address);
    buffer.put_slice(body);
}

/// Appends a control frame.
pub(crate) fn put_control(buffer: &mut BytesMut, value: &impl Serialize) {
    put(buffer, CONTROL, &serde_json::to_vec(value).expect("commands have text keys"));
}

/// Removes the first frame, if it is complete.
pub(crate) fn take(buffer: &mut BytesMut) -> io::Result<Option<(u32, Bytes)>> {
    let Some(mut header) = buffer.get(..HEADER_BYTES) else { return Ok(None) };
    let (length, address) = (header.get_u32() as usize, header.get_u32());
    if length > limits::MESSAGE_BYTES_MAX {
        return Err(io::Error::other(format!(
            "a frame has {length} bytes; the limit is {}",
            limits::MESSAGE_BYTES_MAX
        )));
    }
    let is_complete = buffer.len() >= HEADER_BYTES + length;
    Ok(is_complete.then(|| (address, buffer.split_to(HEADER_BYTES + length).split_off(HEADER_BYTES).freeze())))
}

/// Blocks until the next frame is complete; `None` at the end of the stream.
pub(crate) fn read(socket: &mut impl Read, buffer: &mut BytesMut) -> io::Result<Option<(u32, Bytes)>> {
    let mut part = [0; 8 * 1_024];
    loop {
        if let Some(frame) = take(buffer)? {
            return Ok(Some(frame));
        }
        match socket.read(&mut part) {
            Ok(0) => return Ok(None),
            Ok(length) => buffer.put_slice(&part[..length]),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_are_taken_whole_and_an_oversized_one_is_refused_by_its_header() {
        let mut written = BytesMut::new();
        put(&mut written, 3, b"item");
        let mut buffer = written.split_to(10);
        assert_eq!(take(&mut buffer).ok(), Some(None));
        buffer.unsplit(written);
        assert_eq!(take(&mut buffer).ok(), Some(Some((3, Bytes::from_static(b"item")))));
        buffer.put_u64(u64::MAX);
        assert!(take(&mut buffer).is_err());
    }
}
