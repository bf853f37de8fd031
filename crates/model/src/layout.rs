//! How a struct that gains fields is stored and sent.
//!
//! Releases up to 0.2.0 write a list of fields, and reject a longer one. They also read a map, and skip its unknown keys.
//! So a value that they could hold is written as their list, which keeps its hash and its size. Any other is a map: their
//! fields under their positions, and later ones under their names.

use std::ops::Range;

use serde::ser::{Serialize, SerializeMap, SerializeStruct, Serializer};

/// A struct with fields that only later cluster versions have. [`layout!`](crate::layout!) implements it.
pub trait Versioned {
    /// The name of a field that is set, and that this version lacks.
    fn find_newer(&self, version: u32) -> Option<&'static str>;

    /// Resets the fields that this version lacks.
    fn downgrade(&mut self, version: u32);
}

/// Implements `Serialize` and [`Versioned`]. The first list and `optional` are frozen: they have the fields of 0.2.0, in
/// the order of their declaration. A new field is declared after them with `#[serde(default)]`, and listed under `since`.
#[macro_export]
macro_rules! layout {
    (
        $type:ident $(<$life:lifetime>)? { $($field:ident),+ }
        $(optional { $($optional:ident),+ })?
        $(since $version:literal { $($tagged:ident),+ })*
    ) => {
        impl serde::Serialize for $type$(<$life>)? {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                use $crate::layout::{FieldWriter, is_set};
                let Self { $($field,)+ $($($optional,)+)? $($($tagged,)+)* } = self;
                let required = [$(stringify!($field)),+].len();
                let (optional, tagged) = ([$($(is_set($optional)),+)?], [$($(is_set($tagged),)+)*]);
                let mut writer = FieldWriter::new(serializer, stringify!($type), required, &optional, &tagged)?;
                $(writer.write_positional(stringify!($field), $field)?;)+
                $($(writer.write_positional(stringify!($optional), $optional)?;)+)?
                $($(if is_set($tagged) {
                    writer.write_named(stringify!($tagged), $tagged)?;
                })+)*
                writer.end()
            }
        }

        impl $crate::layout::Versioned for $type$(<$life>)? {
            fn find_newer(&self, _version: u32) -> Option<&'static str> {
                $($(if _version < $version && $crate::layout::is_set(&self.$tagged) {
                    return Some(stringify!($tagged));
                })+)*
                None
            }

            fn downgrade(&mut self, _version: u32) {
                $(if _version < $version {
                    $(self.$tagged = Default::default();)+
                })*
            }
        }
    };
}

/// Whether a value differs from the default of its type.
#[must_use]
pub fn is_set<T: Default + PartialEq>(value: &T) -> bool {
    *value != T::default()
}

/// Writes the fields of one struct, for [`layout!`](crate::layout!).
#[allow(missing_debug_implementations, reason = "serializers have none")]
pub struct FieldWriter<S: Serializer> {
    form: Form<S>,
    /// Those that are left to write. Optional fields after the last one that is set have none.
    positions: Range<usize>,
}

enum Form<S: Serializer> {
    Struct(S::SerializeStruct),
    Map(S::SerializeMap),
}

#[allow(clippy::missing_errors_doc, reason = "they are the serializer's")]
impl<S: Serializer> FieldWriter<S> {
    /// Begins a struct. `optional` and `tagged` specify which of those fields are set.
    pub fn new(
        serializer: S,
        name: &'static str,
        required: usize,
        optional: &[bool],
        tagged: &[bool],
    ) -> Result<Self, S::Error> {
        let positional = required + optional.iter().rposition(|is_set| *is_set).map_or(0, |last| last + 1);
        let length = positional + tagged.iter().filter(|is_set| **is_set).count();
        let form = if length == positional || serializer.is_human_readable() {
            Form::Struct(serializer.serialize_struct(name, length)?)
        } else {
            Form::Map(serializer.serialize_map(Some(length))?)
        };
        Ok(Self { form, positions: 0..positional })
    }

    /// Writes the next field of 0.2.0.
    pub fn write_positional(&mut self, name: &'static str, value: &impl Serialize) -> Result<(), S::Error> {
        match (self.positions.next(), &mut self.form) {
            (None, _) => Ok(()),
            (Some(position), Form::Map(map)) => map.serialize_entry(&position, value),
            (Some(_), Form::Struct(fields)) => fields.serialize_field(name, value),
        }
    }

    /// Writes a later field.
    pub fn write_named(&mut self, name: &'static str, value: &impl Serialize) -> Result<(), S::Error> {
        match &mut self.form {
            Form::Map(map) => map.serialize_entry(name, value),
            Form::Struct(fields) => fields.serialize_field(name, value),
        }
    }

    /// Ends the struct.
    pub fn end(self) -> Result<S::Ok, S::Error> {
        match self.form {
            Form::Map(map) => map.end(),
            Form::Struct(fields) => fields.end(),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;

    use super::*;

    #[derive(Clone, Copy, Debug, Default, PartialEq, Deserialize)]
    #[serde(default)]
    struct Record {
        id: u8,
        first: u8,
        second: u8,
        sixth: u8,
        seventh: u8,
    }

    layout!(Record { id } optional { first, second } since 6 { sixth } since 7 { seventh });

    #[derive(Debug, PartialEq, Deserialize)]
    struct Released {
        id: u8,
        #[serde(default)]
        first: u8,
    }

    const NEWEST: Record = Record { id: 1, first: 2, second: 0, sixth: 3, seventh: 4 };

    #[test]
    fn a_released_value_is_a_list_that_ends_with_its_last_set_field() {
        let written = |first, second| rmp_serde::to_vec(&Record { id: 1, first, second, ..Record::default() }).unwrap();
        assert_eq!([written(0, 0), written(2, 0), written(0, 3)], [&[0x91, 1][..], &[0x92, 1, 2], &[0x93, 1, 0, 3]]);
    }

    #[test]
    fn later_fields_are_named_and_a_released_reader_skips_them() {
        let record = Record { sixth: 0, ..NEWEST };
        let bytes = rmp_serde::to_vec(&record).unwrap();
        assert_eq!(bytes, b"\x83\x00\x01\x01\x02\xa7seventh\x04");
        assert_eq!(rmp_serde::from_slice::<Record>(&bytes).unwrap(), record);
        assert_eq!(rmp_serde::from_slice::<Released>(&bytes).unwrap(), Released { id: 1, first: 2 });
        assert_eq!(serde_json::to_string(&record).unwrap(), r#"{"id":1,"first":2,"seventh":4}"#);
    }

    #[test]
    fn a_version_lacks_the_fields_of_later_ones() {
        assert_eq!([5, 6, 7].map(|version| NEWEST.find_newer(version)), [Some("sixth"), Some("seventh"), None]);
        let mut record = NEWEST;
        record.downgrade(6);
        assert_eq!(record, Record { seventh: 0, ..NEWEST });
    }
}
