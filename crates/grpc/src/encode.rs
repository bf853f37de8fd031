//! From the JSON form of a message to its bytes.
//!
//! It follows the JSON mapping of Protocol Buffers, and is lenient where templates and data files lose types: a number
//! fits a string field, and the text `true` a boolean one.

use std::borrow::Cow;
use std::fmt;

use akrida_template::value::json;
use akrida_text::excerpt::shown;
use base64::engine::DecodePaddingMode;
use base64::engine::general_purpose::{GeneralPurpose, GeneralPurposeConfig};
use base64::{Engine as _, alphabet};
use bytes::Bytes;
use minijinja::Value;
use minijinja::value::{Object, ValueKind};
use prost_reflect::{DynamicMessage, EnumDescriptor, FieldDescriptor, Kind, MessageDescriptor, Value as Field};

use crate::framing::frame;
use crate::protos::unknown;

/// Stands for a template while a message is checked before the run. It fits any field.
#[derive(Debug)]
pub(crate) struct Placeholder;

impl Object for Placeholder {}

/// What does not fit the type of a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldError {
    /// The keys and indexes that lead there, the innermost first.
    pub(crate) path: Vec<String>,
    pub(crate) reason: String,
}

impl fmt::Display for FieldError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("message")?;
        self.path.iter().rev().try_for_each(|part| write!(f, ".{part}"))?;
        write!(f, ": {}", self.reason)
    }
}

impl From<String> for FieldError {
    fn from(reason: String) -> Self {
        Self { path: Vec::new(), reason }
    }
}

impl FieldError {
    fn within(mut self, part: &dyn fmt::Display) -> Self {
        self.path.push(part.to_string());
        self
    }
}

/// A message with its prefix, ready to be sent.
///
/// # Errors
/// The first field that is unknown or has a value of another type.
pub fn encode(descriptor: &MessageDescriptor, value: &Value) -> Result<Bytes, FieldError> {
    message(descriptor, value).map(|message| frame(&message))
}

/// Whether a type has a JSON form of its own, as a timestamp has.
pub(crate) fn is_well_known(descriptor: &MessageDescriptor) -> bool {
    descriptor.full_name().strip_prefix("google.protobuf.").is_some_and(|name| {
        let is_wrapper = name.ends_with("Value") && name != "EnumValue";
        is_wrapper || matches!(name, "Any" | "Duration" | "FieldMask" | "Struct" | "Timestamp")
    })
}

fn message(descriptor: &MessageDescriptor, value: &Value) -> Result<DynamicMessage, FieldError> {
    let mut message = DynamicMessage::new(descriptor.clone());
    if is_placeholder(value) {
        return Ok(message);
    }
    if is_well_known(descriptor) {
        return well_known(descriptor, value);
    }
    for (key, member) in
        entries(value).ok_or_else(|| mismatch(value, &format!("an object ({})", descriptor.full_name())))?
    {
        set_field(&mut message, descriptor, &key, &member).map_err(|error| error.within(&key))?;
    }
    Ok(message)
}

fn set_field(
    message: &mut DynamicMessage,
    descriptor: &MessageDescriptor,
    key: &Value,
    value: &Value,
) -> Result<(), FieldError> {
    let name = text(key).unwrap_or_default();
    let field = descriptor.get_field_by_name(&name).or_else(|| descriptor.get_field_by_json_name(&name));
    let names = || descriptor.fields().map(|field| field.name().to_owned()).collect::<Vec<_>>();
    let field = field.ok_or_else(|| unknown("field", &name, &names()))?;
    let takes_null = || {
        !field.is_list() && field.kind().as_message().is_some_and(|kind| kind.full_name() == "google.protobuf.Value")
    };
    // A template may give null, so it does not occupy a `oneof` yet.
    if is_placeholder(value) || (value.is_none() && !takes_null()) {
        return Ok(());
    }
    if let Some(oneof) = field.containing_oneof()
        && let Some(other) = oneof.fields().find(|other| *other != field && message.has_field(other))
    {
        return Err(
            format!("`{}` is set already, and `{}` takes only one of its fields", other.name(), oneof.name()).into()
        );
    }
    let converted = field_value(&field, value)?;
    message.try_set_field(&field, converted).map_err(|error| error.to_string().into())
}

fn field_value(field: &FieldDescriptor, value: &Value) -> Result<Field, FieldError> {
    let kind = field.kind();
    if field.is_list() {
        let items = value.try_iter().ok().filter(|_| matches!(value.kind(), ValueKind::Seq | ValueKind::Iterable));
        let items = items.ok_or_else(|| mismatch(value, "a list"))?.enumerate();
        let items = items.map(|(index, item)| single(&kind, &item).map_err(|error| error.within(&index)));
        return items.collect::<Result<_, _>>().map(Field::List);
    }
    let Some(entry) = kind.as_message().filter(|_| field.is_map()) else { return single(&kind, value) };
    let (key_kind, value_kind) = (entry.map_entry_key_field().kind(), entry.map_entry_value_field().kind());
    let convert = |key: &Value, member: &Value| {
        let key = single(&key_kind, key)?.into_map_key().ok_or_else(|| mismatch(key, "a key"))?;
        Ok::<_, FieldError>((key, single(&value_kind, member)?))
    };
    let members = entries(value).ok_or_else(|| mismatch(value, "an object"))?;
    let members = members.map(|(key, member)| convert(&key, &member).map_err(|error| error.within(&key)));
    members.collect::<Result<_, _>>().map(Field::Map)
}

/// A value that is neither a list nor a map.
fn single(kind: &Kind, value: &Value) -> Result<Field, FieldError> {
    if is_placeholder(value) {
        return Ok(Field::default_value(kind));
    }
    let (converted, expected) = match kind {
        Kind::Message(descriptor) => return message(descriptor, value).map(Field::Message),
        Kind::Enum(descriptor) => return enum_number(descriptor, value).map(Field::EnumNumber),
        Kind::Int32 | Kind::Sint32 | Kind::Sfixed32 => (integer(value).map(Field::I32), "a 32-bit integer"),
        Kind::Int64 | Kind::Sint64 | Kind::Sfixed64 => (integer(value).map(Field::I64), "a 64-bit integer"),
        Kind::Uint32 | Kind::Fixed32 => (integer(value).map(Field::U32), "an unsigned 32-bit integer"),
        Kind::Uint64 | Kind::Fixed64 => (integer(value).map(Field::U64), "an unsigned 64-bit integer"),
        Kind::Double => (float(value).map(Field::F64), "a number"),
        Kind::Float => {
            let fits = |number: &f64| !number.is_finite() || (*number as f32).is_finite();
            (float(value).filter(fits).map(|number| Field::F32(number as f32)), "a 32-bit floating-point number")
        }
        Kind::Bool => {
            let parsed = text(value).and_then(|text| text.trim().to_ascii_lowercase().parse().ok());
            (parsed.map(Field::Bool), "true or false")
        }
        Kind::String => (text(value).map(|text| Field::String(text.into_owned())), "a string"),
        Kind::Bytes => {
            let bytes = value.as_str().and_then(|text| decode_base64(text.as_bytes()));
            (bytes.map(|bytes| Field::Bytes(bytes.into())), "bytes in Base64")
        }
    };
    converted.ok_or_else(|| mismatch(value, expected))
}

fn enum_number(descriptor: &EnumDescriptor, value: &Value) -> Result<i32, FieldError> {
    let name = text(value).ok_or_else(|| mismatch(value, &format!("a value of {}", descriptor.full_name())))?;
    let number = descriptor.get_value_by_name(&name).map(|known| known.number()).or_else(|| integer(value));
    let names = || descriptor.values().map(|known| known.name().to_owned()).collect::<Vec<_>>();
    number.ok_or_else(|| unknown("enum value", &name, &names()).into())
}

fn well_known(descriptor: &MessageDescriptor, value: &Value) -> Result<DynamicMessage, FieldError> {
    let mut message = DynamicMessage::new(descriptor.clone());
    // A wrapper is as lenient as the scalar in it.
    if let Some(field) = descriptor.get_field_by_name("value").filter(|_| descriptor.fields().len() == 1) {
        message.set_field(&field, single(&field.kind(), value)?);
        return Ok(message);
    }
    if has_placeholder(value) {
        return Ok(message);
    }
    let text = json::to_string(value);
    DynamicMessage::deserialize(descriptor.clone(), &mut serde_json::Deserializer::from_str(&text)).map_err(|error| {
        let reason = error.to_string();
        format!("invalid {}: {}", descriptor.full_name(), reason.split(" at line ").next().unwrap_or_default()).into()
    })
}

/// Either alphabet, with or without padding.
pub(crate) fn decode_base64(text: &[u8]) -> Option<Vec<u8>> {
    const CONFIG: GeneralPurposeConfig =
        GeneralPurposeConfig::new().with_decode_padding_mode(DecodePaddingMode::Indifferent);
    const STANDARD: GeneralPurpose = GeneralPurpose::new(&alphabet::STANDARD, CONFIG);
    const URL_SAFE: GeneralPurpose = GeneralPurpose::new(&alphabet::URL_SAFE, CONFIG);
    let digits: Vec<u8> = text.iter().copied().filter(|digit| !digit.is_ascii_whitespace()).collect();
    STANDARD.decode(&digits).or_else(|_| URL_SAFE.decode(&digits)).ok()
}

/// A scalar as it is written.
fn text(value: &Value) -> Option<Cow<'_, str>> {
    match value.kind() {
        ValueKind::String => value.as_str().map(Cow::Borrowed),
        ValueKind::Bool => Some(value.is_true().to_string().into()),
        // Numbers with a spelling of their own, such as 007, are plain objects.
        ValueKind::Number | ValueKind::Plain => Some(value.to_string().into()),
        _ => None,
    }
}

fn integer<T: TryFrom<i128>>(value: &Value) -> Option<T> {
    /// Beyond it a float may have been rounded.
    const EXACT_MAX: f64 = (1u64 << 53) as f64;
    let small = value.is_integer().then(|| value.as_i64()).flatten().map(i128::from);
    let whole_float = || float(value).filter(|number| number.fract() == 0.0 && number.abs() < EXACT_MAX);
    let number =
        small.or_else(|| text(value)?.trim().parse().ok()).or_else(|| whole_float().map(|number| number as i128));
    number?.try_into().ok()
}

fn float(value: &Value) -> Option<f64> {
    text(value)?.trim().parse().ok()
}

fn entries(value: &Value) -> Option<impl Iterator<Item = (Value, Value)>> {
    value.as_object().filter(|_| value.kind() == ValueKind::Map)?.try_iter_pairs()
}

fn is_placeholder(value: &Value) -> bool {
    value.downcast_object_ref::<Placeholder>().is_some()
}

fn has_placeholder(value: &Value) -> bool {
    is_placeholder(value)
        || match value.kind() {
            ValueKind::Seq => value.try_iter().is_ok_and(|mut items| items.any(|item| has_placeholder(&item))),
            _ => entries(value).is_some_and(|mut members| members.any(|(_, member)| has_placeholder(&member))),
        }
}

fn mismatch(value: &Value, expected: &str) -> FieldError {
    let found = match value.kind() {
        ValueKind::Map => "an object".to_owned(),
        ValueKind::Seq | ValueKind::Iterable => "a list".to_owned(),
        _ => shown(&json::to_string(value)),
    };
    format!("found {found}, expected {expected}").into()
}
