//! The records of one trend, kept in MessagePack. That takes half the memory, and a snapshot only copies them.

use rmp_serde::decode::Error;
use serde::{Deserialize, Serialize, Serializer};
use serde_bytes::ByteBuf;

use super::{RunId, TrendRecord};

/// Records, the oldest first. Only their bytes are stored.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(try_from = "ByteBuf")]
pub struct PackedRecords {
    runs: Vec<RunId>,
    bytes: Vec<u8>,
}

impl PackedRecords {
    pub fn iter(&self) -> impl Iterator<Item = TrendRecord> {
        let mut rest = &self.bytes[..];
        self.runs.iter().map(move |_| take_checked(&mut rest))
    }

    pub(super) fn runs(&self) -> &[RunId] {
        &self.runs
    }

    pub(super) fn push(&mut self, record: &TrendRecord) {
        self.runs.push(record.run);
        rmp_serde::encode::write(&mut self.bytes, record).expect("writing to memory does not fail");
    }

    pub(super) fn keep_newest(&mut self, count: usize) {
        let mut rest = &self.bytes[..];
        for _ in self.runs.drain(..self.runs.len().saturating_sub(count)) {
            take_checked(&mut rest);
        }
        self.bytes = rest.to_vec();
    }
}

fn take(rest: &mut &[u8]) -> Result<TrendRecord, Error> {
    rmp_serde::from_read(rest)
}

fn take_checked(rest: &mut &[u8]) -> TrendRecord {
    take(rest).expect("the bytes were checked when they were read, or written here")
}

impl FromIterator<TrendRecord> for PackedRecords {
    fn from_iter<I: IntoIterator<Item = TrendRecord>>(records: I) -> Self {
        let mut packed = Self::default();
        records.into_iter().for_each(|record| packed.push(&record));
        packed
    }
}

impl TryFrom<ByteBuf> for PackedRecords {
    type Error = Error;

    fn try_from(bytes: ByteBuf) -> Result<Self, Error> {
        let (mut runs, mut rest) = (Vec::new(), &bytes[..]);
        while !rest.is_empty() {
            runs.push(take(&mut rest)?.run);
        }
        Ok(Self { runs, bytes: bytes.into_vec() })
    }
}

impl Serialize for PackedRecords {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&self.bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_record_that_is_cut_off_is_refused() {
        let stored = rmp_serde::to_vec(&ByteBuf::from([0x9f, 1, 2])).unwrap();
        assert!(rmp_serde::from_slice::<PackedRecords>(&stored).is_err());
    }
}
