//! The variants of enums by their stored names, which a rename in Rust leaves alone.

use std::fmt::Debug;

use akrida_wire::body::{pack, unpack};
use serde::de::value::Error;
use serde::de::{DeserializeOwned, Error as _, Visitor};
use serde::{Deserializer, Serialize};

use super::Sample;

/// The stored name of a value's variant.
pub(crate) fn name_of(value: &impl Serialize) -> String {
    // MessagePack has a variant as its name, or as a map from its name to its content.
    const MAP_OF_ONE: u8 = 0x81;
    let bytes = rmp_serde::to_vec(value).unwrap();
    rmp_serde::from_slice(bytes.strip_prefix(&[MAP_OF_ONE]).unwrap_or(&bytes)).unwrap()
}

/// Fails unless there is a value of each variant.
pub(crate) fn assert_complete<T: Serialize + DeserializeOwned>(values: &[T]) {
    let mut variants: &[&str] = &[];
    assert!(T::deserialize(VariantProbe(&mut variants)).is_err() && !variants.is_empty());
    let names: Vec<String> = values.iter().map(name_of).collect();
    let missing: Vec<_> = variants.iter().filter(|variant| !names.iter().any(|name| name == *variant)).collect();
    assert!(missing.is_empty(), "{} has no sample of {missing:?}", std::any::type_name::<T>());
}

/// Samples named `PREFIX.Variant`, from one value of each variant.
pub(crate) fn samples_of<T: Debug + PartialEq + Serialize + DeserializeOwned>(
    prefix: &str,
    values: &[T],
) -> Vec<Sample> {
    assert_complete(values);
    values.iter().map(|value| sample_of(&format!("{prefix}.{}", name_of(value)), value)).collect()
}

/// The sample of a value that is read back as it was written.
pub(crate) fn sample_of<T: Debug + PartialEq + Serialize + DeserializeOwned>(name: &str, value: &T) -> Sample {
    let bytes = pack(value);
    super::assert_same(name, &unpack(&bytes).unwrap(), value);
    (name.to_owned(), bytes.to_vec())
}

/// Reads nothing, but learns from an enum which variants it has.
struct VariantProbe<'a>(&'a mut &'static [&'static str]);

impl<'de> Deserializer<'de> for VariantProbe<'_> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
        Err(Error::custom("not an enum"))
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        variants: &'static [&'static str],
        _: V,
    ) -> Result<V::Value, Error> {
        *self.0 = variants;
        Err(Error::custom("only a probe"))
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit unit_struct newtype_struct
        seq tuple tuple_struct map struct identifier ignored_any
    }
}
