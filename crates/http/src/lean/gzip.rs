//! Undoes gzip as urllib3 does, and with it Locust: one member after the other, and what follows them and is none is padding.

use std::io::{self, Write};
use std::mem;

use flate2::write::GzDecoder;

/// A body in gzip that is being decoded into `W`.
pub(crate) struct Gzip<W: Write + Default> {
    member: GzDecoder<W>,
    place: BodyPosition,
}

/// Where in a body its next byte is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum BodyPosition {
    FirstMember,
    /// After a complete member: in another one, or in padding that is not known as such yet.
    Behind,
    Padding,
}

impl<W: Write + Default> Gzip<W> {
    pub(crate) fn new(into: W) -> Self {
        Self { member: GzDecoder::new(into), place: BodyPosition::FirstMember }
    }

    /// Decodes the next piece.
    ///
    /// # Errors
    /// When it is not gzip, or a member is damaged.
    pub(crate) fn push(&mut self, mut piece: &[u8]) -> io::Result<()> {
        while !piece.is_empty() && self.place != BodyPosition::Padding {
            match self.member.write(piece) {
                Ok(0) => self.end_member()?,
                Ok(taken) => piece = &piece[taken..],
                Err(_) if self.is_behind_members() => self.place = BodyPosition::Padding,
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Ends the body.
    ///
    /// # Errors
    /// When a member is not complete, or damaged.
    pub(crate) fn finish(mut self) -> io::Result<W> {
        if self.is_behind_members() { Ok(mem::take(self.member.get_mut())) } else { self.member.finish() }
    }

    fn end_member(&mut self) -> io::Result<()> {
        self.member.try_finish()?;
        let decoded = mem::take(self.member.get_mut());
        (self.member, self.place) = (GzDecoder::new(decoded), BodyPosition::Behind);
        Ok(())
    }

    /// Whether all that has begun is complete: padding does not begin as a member does.
    fn is_behind_members(&self) -> bool {
        self.place != BodyPosition::FirstMember && self.member.header().is_none()
    }
}
