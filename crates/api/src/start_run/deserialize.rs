//! Reads a [`StartRun`], whose keys stand beside those of its [`RunParams`].
//!
//! `serde(flatten)` would hold every unknown value in memory, at up to 32 times its size, and report errors at the end
//! of the body. Here each value goes straight to its field, and unknown ones are skipped.

use std::collections::BTreeSet;
use std::{fmt, slice};

use serde::de::value::MapAccessDeserializer;
use serde::de::{DeserializeSeed, Error, IntoDeserializer, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

use super::StartRun;
use crate::RunParams;

/// The positions by which MessagePack may give the fields of 0.1.0, in an array or as integer keys. Later fields have
/// names only.
static POSITIONS: [&str; 16] = [
    "bundle",
    "text",
    "host",
    "classes",
    "users",
    "spawn_rate_per_s",
    "run_time_ms",
    "stop_timeout_ms",
    "reset_stats",
    "profile",
    "thresholds",
    "select_tags",
    "on_loss",
    "strategy",
    "options",
    "shape",
];

impl<'de> Deserialize<'de> for StartRun {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_struct("StartRun", &POSITIONS, StartVisitor)
    }
}

struct StartVisitor;

impl<'de> Visitor<'de> for StartVisitor {
    type Value = StartRun;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("struct StartRun")
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<StartRun, A::Error> {
        let mut start = StartRun::default();
        let entries = ParamEntries { map, start: &mut start, seen: BTreeSet::new() };
        start.params = RunParams::deserialize(MapAccessDeserializer::new(entries))?;
        Ok(start)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, values: A) -> Result<StartRun, A::Error> {
        let length = values.size_hint().unwrap_or(0).min(POSITIONS.len());
        self.visit_map(ArrayEntries { keys: POSITIONS[..length].iter(), values })
    }
}

/// The entries of a map, without those that it reads into the other fields of a start.
struct ParamEntries<'s, A> {
    map: A,
    start: &'s mut StartRun,
    seen: BTreeSet<String>,
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for ParamEntries<'_, A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, A::Error> {
        // Without `..`, so that a new field of `StartRun` cannot be forgotten.
        let StartRun {
            bundle,
            text,
            host,
            against,
            classes,
            params: _,
            user,
            basis: _,
            select_tags,
            on_loss,
            strategy,
            options,
            shape,
            hosts_master_side,
            workers,
            wait_for_turn_ms,
            detach,
            notices,
        } = self.start;
        while let Some(key) = self.map.next_key_seed(KeyVisitor)? {
            if self.seen.contains(&key) {
                return Err(Error::custom(format_args!("duplicate field `{key}`")));
            }
            match key.as_str() {
                "bundle" => *bundle = self.map.next_value()?,
                "text" => *text = self.map.next_value()?,
                "host" => *host = self.map.next_value()?,
                "against" => *against = self.map.next_value()?,
                "classes" => *classes = self.map.next_value()?,
                "user" => *user = self.map.next_value()?,
                "select_tags" => *select_tags = self.map.next_value()?,
                "on_loss" => *on_loss = self.map.next_value()?,
                "strategy" => *strategy = self.map.next_value()?,
                "options" => *options = self.map.next_value()?,
                "shape" => *shape = self.map.next_value()?,
                "hosts_master_side" => *hosts_master_side = self.map.next_value()?,
                "workers" => *workers = self.map.next_value()?,
                "wait_for_turn_ms" => *wait_for_turn_ms = self.map.next_value()?,
                "detach" => *detach = self.map.next_value()?,
                "notices" => *notices = self.map.next_value()?,
                _ => return seed.deserialize(key.into_deserializer()).map(Some),
            }
            self.seen.insert(key);
        }
        Ok(None)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        self.map.next_value_seed(seed)
    }
}

/// The values of an array, under the keys of their positions.
struct ArrayEntries<A> {
    keys: slice::Iter<'static, &'static str>,
    values: A,
}

impl<'de, A: SeqAccess<'de>> MapAccess<'de> for ArrayEntries<A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, A::Error> {
        self.keys.next().map(|&key| seed.deserialize(key.into_deserializer())).transpose()
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        self.values.next_element_seed(seed)?.ok_or_else(|| Error::custom("the array is shorter than announced"))
    }
}

/// Reads a key that is a string, bytes or a position. One that cannot be a name is empty, and so unknown.
struct KeyVisitor;

impl<'de> DeserializeSeed<'de> for KeyVisitor {
    type Value = String;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<String, D::Error> {
        deserializer.deserialize_identifier(self)
    }
}

impl Visitor<'_> for KeyVisitor {
    type Value = String;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("field identifier")
    }

    fn visit_str<E: Error>(self, key: &str) -> Result<String, E> {
        Ok(key.to_owned())
    }

    fn visit_bytes<E: Error>(self, key: &[u8]) -> Result<String, E> {
        self.visit_str(str::from_utf8(key).unwrap_or_default())
    }

    fn visit_u64<E: Error>(self, position: u64) -> Result<String, E> {
        let key = usize::try_from(position).ok().and_then(|position| POSITIONS.get(position));
        self.visit_str(key.copied().unwrap_or_default())
    }
}
