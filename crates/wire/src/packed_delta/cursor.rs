//! Steps through MessagePack in place. It knows only the forms that workers write; for others it returns `None`.

/// The bytes that are left to read.
#[derive(Clone, Copy, Debug)]
pub(super) struct Cursor<'a>(pub(super) &'a [u8]);

impl<'a> Cursor<'a> {
    /// The length of an array, whose elements follow.
    #[inline]
    pub(super) fn array(&mut self) -> Option<u64> {
        match self.marker()? {
            marker @ 0x90..=0x9f => Some(u64::from(marker & 0x0f)),
            0xdc => self.big_endian::<2>(),
            0xdd => self.big_endian::<4>(),
            _ => None,
        }
    }

    /// The length of a map, whose keys and values follow.
    pub(super) fn map(&mut self) -> Option<u64> {
        match self.marker()? {
            marker @ 0x80..=0x8f => Some(u64::from(marker & 0x0f)),
            0xde => self.big_endian::<2>(),
            0xdf => self.big_endian::<4>(),
            _ => None,
        }
    }

    #[inline]
    pub(super) fn uint(&mut self) -> Option<u64> {
        match self.marker()? {
            marker @ 0..=0x7f => Some(marker.into()),
            0xcc => self.big_endian::<1>(),
            0xcd => self.big_endian::<2>(),
            0xce => self.big_endian::<4>(),
            0xcf => self.big_endian::<8>(),
            _ => None,
        }
    }

    pub(super) fn skip_uints(&mut self, count: u64) -> Option<()> {
        (0..count).try_for_each(|_| self.uint().map(drop))
    }

    /// The bytes of a string, which may not be UTF-8.
    #[inline]
    pub(super) fn text(&mut self) -> Option<&'a [u8]> {
        let length = match self.marker()? {
            marker @ 0xa0..=0xbf => u64::from(marker & 0x1f),
            0xd9 => self.big_endian::<1>()?,
            0xda => self.big_endian::<2>()?,
            0xdb => self.big_endian::<4>()?,
            _ => return None,
        };
        self.0.split_off(..length as usize)
    }

    #[inline]
    pub(super) fn binary(&mut self) -> Option<&'a [u8]> {
        let length = match self.marker()? {
            0xc4 => self.big_endian::<1>()?,
            0xc5 => self.big_endian::<2>()?,
            0xc6 => self.big_endian::<4>()?,
            _ => return None,
        };
        self.0.split_off(..length as usize)
    }

    #[inline]
    fn marker(&mut self) -> Option<u8> {
        Some(*self.0.split_off_first()?)
    }

    #[inline]
    fn big_endian<const BYTES: usize>(&mut self) -> Option<u64> {
        let (bytes, rest) = self.0.split_first_chunk::<BYTES>()?;
        self.0 = rest;
        Some(bytes.iter().fold(0, |value, byte| (value << 8) | u64::from(*byte)))
    }
}
