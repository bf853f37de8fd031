//! The JSON form of replies: names in lowerCamelCase, 64-bit integers as strings, fields with default values included.

use std::io;

use bytes::Bytes;
use prost_reflect::{DynamicMessage, Kind, MessageDescriptor, MethodDescriptor, SerializeOptions};

use crate::encode::is_well_known;
use crate::limits::JSON_BYTES_MAX;
use crate::protos::unknown;
use crate::unknown_any;

/// The JSON of one message.
///
/// # Errors
/// When the bytes are no such message.
pub fn of_message(descriptor: &MessageDescriptor, message: &Bytes) -> Result<Vec<u8>, String> {
    let mut json = Vec::with_capacity(128);
    append(descriptor, message, &mut json)?;
    Ok(json)
}

/// What checks see of a call: its reply, or the list of them if the server streams. Empty without a reply.
///
/// # Errors
/// As [`of_message`].
pub fn of_replies(method: &MethodDescriptor, replies: &[Bytes]) -> Result<Vec<u8>, String> {
    let descriptor = method.output();
    if !method.is_server_streaming() {
        return replies.first().map_or(Ok(Vec::new()), |reply| of_message(&descriptor, reply));
    }
    let mut json = vec![b'['];
    for (index, reply) in replies.iter().enumerate() {
        if index > 0 {
            json.push(b',');
        }
        append(&descriptor, reply, &mut json)?;
    }
    json.push(b']');
    Ok(json)
}

fn append(descriptor: &MessageDescriptor, message: &Bytes, json: &mut Vec<u8>) -> Result<(), String> {
    const OPTIONS: SerializeOptions = SerializeOptions::new().skip_default_fields(false);
    let (name, start) = (descriptor.full_name(), json.len());
    loop {
        let decoded = DynamicMessage::decode(unknown_any::resolve(descriptor), message.clone());
        let decoded = decoded.map_err(|_| format!("the reply is not a valid {name}"))?;
        let Err(error) = decoded.serialize_with_options(&mut serde_json::Serializer::new(Bounded(json)), &OPTIONS)
        else {
            return Ok(());
        };
        unknown_any::declare(descriptor, &error.to_string())
            .ok_or_else(|| format!("cannot convert {name} to JSON: {error}"))?;
        json.truncate(start);
    }
}

/// Two bytes of a message can be an object with all its default values.
struct Bounded<'a>(&'a mut Vec<u8>);

impl io::Write for Bounded<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.0.len() + bytes.len() > JSON_BYTES_MAX {
            return Err(io::Error::other(format!("it exceeds the limit of {} MiB", JSON_BYTES_MAX >> 20)));
        }
        self.0.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Checks the fields that a JSONPath names in the replies of a method, as far as it has only names and indexes.
pub(crate) fn check_path(method: &MethodDescriptor, path: &str) -> Result<(), String> {
    let mut rest = path.trim().trim_start_matches('$');
    let (mut kind, mut is_list) = (Kind::Message(method.output()), method.is_server_streaming());
    loop {
        if let Some((index, after)) = rest.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
            if !is_list || !index.chars().all(|character| matches!(character, '0'..='9' | '-' | ':' | '*')) {
                return Ok(());
            }
            (rest, is_list) = (after, false);
            continue;
        }
        let Some(after_dot) = rest.strip_prefix('.') else { return Ok(()) };
        let end = after_dot.find(|character: char| !character.is_alphanumeric() && character != '_');
        let (name, after) = after_dot.split_at(end.unwrap_or(after_dot.len()));
        let Some(message) = kind.as_message().filter(|message| !name.is_empty() && !is_well_known(message)) else {
            return Ok(());
        };
        if is_list {
            return Err(format!("`{name}` is asked of a list: write `[0].{name}`, `[-1].{name}` or `[*].{name}`"));
        }
        let Some(field) = message.get_field_by_json_name(name) else {
            let names: Vec<_> = message.fields().map(|field| field.json_name().to_owned()).collect();
            return Err(format!("in {}: {}", message.full_name(), unknown("field", name, &names)));
        };
        if field.is_map() {
            return Ok(());
        }
        (rest, kind, is_list) = (after, field.kind(), field.is_list());
    }
}
