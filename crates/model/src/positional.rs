//! Serializes a type that later versions extend. Fields are written by position, and an older build rejects a longer list.

/// Implements `Serialize` for a struct. An `optional` field is left out if it and all after it have their default value,
/// which serde's `skip_serializing_if` can do for the last field alone. Each needs `#[serde(default)]`, and the fields
/// must be listed in the order of their declaration.
#[macro_export]
macro_rules! serialize_by_position {
    ($type:ident { $($field:ident),* $(,)? } optional { $($optional:ident),+ $(,)? }) => {
        impl serde::Serialize for $type {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                use serde::ser::SerializeStruct;
                let Self { $($field,)* $($optional,)+ } = self;
                let are_set = [$($crate::positional::is_set($optional)),+];
                let written = are_set.iter().rposition(|is_set| *is_set).map_or(0, |last| last + 1);
                let length = <[&str]>::len(&[$(stringify!($field)),*]) + written;
                let mut fields = serializer.serialize_struct(stringify!($type), length)?;
                $(fields.serialize_field(stringify!($field), $field)?;)*
                let mut left = 0..written;
                $(if left.next().is_some() {
                    fields.serialize_field(stringify!($optional), $optional)?;
                })+
                fields.end()
            }
        }
    };
}

/// Whether a value differs from the default of its type.
#[must_use]
pub fn is_set<T: Default + PartialEq>(value: &T) -> bool {
    *value != T::default()
}

#[cfg(test)]
mod tests {
    struct Record {
        id: u8,
        first: u8,
        second: Option<u8>,
    }

    serialize_by_position!(Record { id } optional { first, second });

    #[test]
    fn only_trailing_defaults_are_left_out() {
        let written = |first, second| serde_json::to_string(&Record { id: 0, first, second }).expect("JSON");
        assert_eq!(written(0, None), r#"{"id":0}"#);
        assert_eq!(written(1, None), r#"{"id":0,"first":1}"#);
        assert_eq!(written(0, Some(2)), r#"{"id":0,"first":0,"second":2}"#);
    }
}
