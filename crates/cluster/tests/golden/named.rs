//! Samples whose fields go by name. Older builds skip fields that they do not know, so such a type may gain some.

use std::collections::BTreeMap;

use akrida_wire::body::{pack_named, unpack};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

/// Any MessagePack.
#[derive(Debug, PartialEq, Deserialize)]
#[serde(untagged)]
enum Tree {
    Nil,
    Boolean(bool),
    Unsigned(u64),
    Float(f64),
    Text(String),
    List(Vec<Tree>),
    Bytes(ByteBuf),
    Fields(BTreeMap<String, Tree>),
    Numbered(BTreeMap<u64, Tree>),
    /// A `layout!` with later fields.
    Mixed(BTreeMap<Key, Tree>),
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(untagged)]
enum Key {
    Position(u64),
    Name(String),
}

/// Checks that this build reads each sample of a file, and writes all its fields again with the same names and values.
/// The values are only for samples that the file does not have yet.
pub(crate) fn assert_fields_kept<T: Serialize + DeserializeOwned>(file: &str, values: &[(&str, T)]) {
    let written: Vec<_> = values.iter().map(|(name, value)| ((*name).to_owned(), pack_named(value).to_vec())).collect();
    let known = super::load(file, &written);
    for (name, _) in values {
        assert!(super::is_in(&known, name), "{file}: {name} is new; UPDATE_GOLDEN=1 adds it");
    }
    for (name, bytes) in known {
        let read: T = unpack(&bytes).unwrap_or_else(|error| panic!("{file}: {name} of an earlier build: {error}"));
        assert_contains(&unpack(&pack_named(&read)).unwrap(), &unpack(&bytes).unwrap(), &format!("{file}: {name}"));
    }
}

fn assert_contains(current: &Tree, released: &Tree, path: &str) {
    match (current, released) {
        (Tree::Fields(current), Tree::Fields(released)) => {
            for (key, value) in released {
                let path = format!("{path}.{key}");
                assert_contains(
                    current.get(key).unwrap_or_else(|| panic!("{path} is no longer written")),
                    value,
                    &path,
                );
            }
        }
        (Tree::List(current), Tree::List(released)) if current.len() == released.len() => {
            current.iter().zip(released).for_each(|(current, released)| assert_contains(current, released, path));
        }
        _ => assert_eq!(current, released, "{path} is written in another way than before"),
    }
}
