//! Compiled descriptors, from reflection or a descriptor set. The library knows no editions, so those are rewritten as proto3.

use prost::Message;
use prost_reflect::DescriptorPool;
use prost_reflect::prost_types::field_descriptor_proto::{Label, Type};
use prost_reflect::prost_types::{
    DescriptorProto, EnumDescriptorProto, EnumValueDescriptorProto, FileDescriptorProto, OneofDescriptorProto,
};
use protox::file::{FileResolver as _, GoogleFileResolver};

use crate::limits::{PROTO_BYTES_MAX, PROTO_FILES_MAX};
use crate::protos::Protos;
use crate::reflection::Files;

const IMPLICIT_PRESENCE: i32 = 2;
const EXPANDED: i32 = 2;
const DELIMITED: i32 = 2;

/// The parts of `descriptor.proto` that lead to features.
#[derive(Message)]
struct File {
    #[prost(message, repeated, tag = "4")]
    messages: Vec<MessageType>,
    #[prost(message, required, tag = "8")]
    options: FileOptions,
}

#[derive(Message)]
struct FileOptions {
    #[prost(message, required, tag = "50")]
    features: Features,
}

#[derive(Message)]
struct MessageType {
    #[prost(message, repeated, tag = "2")]
    fields: Vec<Field>,
    #[prost(message, repeated, tag = "3")]
    nested: Vec<MessageType>,
}

#[derive(Message)]
struct Field {
    #[prost(message, required, tag = "8")]
    options: FieldOptions,
}

#[derive(Message)]
struct FieldOptions {
    #[prost(message, required, tag = "21")]
    features: Features,
}

#[derive(Message)]
struct Features {
    #[prost(int32, optional, tag = "1")]
    presence: Option<i32>,
    #[prost(int32, optional, tag = "3")]
    repeated_encoding: Option<i32>,
    #[prost(int32, optional, tag = "5")]
    message_encoding: Option<i32>,
}

pub(crate) fn decode_file(encoded: &[u8]) -> Result<FileDescriptorProto, prost::DecodeError> {
    let mut file = FileDescriptorProto::decode(encoded)?;
    file.source_code_info = None;
    if file.syntax() == "editions" {
        let File { messages, options } = File::decode(encoded)?;
        file.syntax = Some("proto3".to_owned());
        file.enum_type.iter_mut().for_each(begin_with_zero);
        file.message_type
            .iter_mut()
            .zip(&messages)
            .for_each(|(message, own)| apply_features(message, own, &options.features));
    }
    Ok(file)
}

fn apply_features(message: &mut DescriptorProto, own: &MessageType, of_file: &Features) {
    let is_entry = |message: &DescriptorProto| message.options.as_ref().is_some_and(|options| options.map_entry());
    if is_entry(message) {
        return;
    }
    message.enum_type.iter_mut().for_each(begin_with_zero);
    message.nested_type.iter_mut().zip(&own.nested).for_each(|(nested, own)| apply_features(nested, own, of_file));
    for (field, Field { options: FieldOptions { features } }) in message.field.iter_mut().zip(&own.fields) {
        let is_map = message
            .nested_type
            .iter()
            .any(|nested| is_entry(nested) && field.type_name().rsplit('.').next() == Some(nested.name()));
        if field.r#type() == Type::Message
            && !is_map
            && features.message_encoding.or(of_file.message_encoding) == Some(DELIMITED)
        {
            field.set_type(Type::Group);
        }
        if field.label() == Label::Repeated {
            field.options.get_or_insert_default().packed =
                Some(features.repeated_encoding.or(of_file.repeated_encoding) != Some(EXPANDED));
        } else if field.oneof_index.is_none() && features.presence.or(of_file.presence) != Some(IMPLICIT_PRESENCE) {
            (field.proto3_optional, field.oneof_index) = (Some(true), i32::try_from(message.oneof_decl.len()).ok());
            message.oneof_decl.push(OneofDescriptorProto { name: Some(format!("_{}", field.name())), options: None });
        }
    }
}

/// proto3 requires that. Other enums have explicit presence, so their default is never used.
fn begin_with_zero(enumeration: &mut EnumDescriptorProto) {
    let zero = match enumeration.value.iter().position(|value| value.number() == 0) {
        Some(at) => enumeration.value.remove(at),
        None => EnumValueDescriptorProto {
            name: Some(format!("_{}_0", enumeration.name())),
            number: Some(0),
            options: None,
        },
    };
    enumeration.value.insert(0, zero);
}

/// Reads what `protoc --descriptor_set_out` writes.
pub(crate) fn decode_set(bytes: &[u8]) -> Result<Protos, String> {
    const INVALID: &str =
        "it is damaged or no descriptor set; write one with `protoc --include_imports --descriptor_set_out`";
    if bytes.len() > PROTO_BYTES_MAX {
        return Err(format!("it exceeds the limit of {} MiB", PROTO_BYTES_MAX >> 20));
    }
    let encoded =
        Files::decode(bytes).ok().map(|set| set.descriptors).filter(|files| !files.is_empty()).ok_or(INVALID)?;
    if encoded.len() > PROTO_FILES_MAX {
        return Err(format!("it exceeds the limit of {PROTO_FILES_MAX} files"));
    }
    let mut files = encoded.iter().map(|file| decode_file(file)).collect::<Result<Vec<_>, _>>().map_err(|_| INVALID)?;
    while let Some(missing) =
        files.iter().flat_map(|file| &file.dependency).find(|import| files.iter().all(|file| file.name() != *import))
    {
        let built_in = GoogleFileResolver::new()
            .open_file(missing)
            .map_err(|_| format!("it lacks the import {missing:?}; add `--include_imports`"))?;
        files.push(built_in.file_descriptor_proto().clone());
    }
    link(files)
}

/// Resolves the names in files, and checks what the library only assumes.
pub(crate) fn link(files: impl IntoIterator<Item = FileDescriptorProto>) -> Result<Protos, String> {
    let files = Vec::from_iter(files);
    if let Some(file) =
        files.iter().find(|file| !["proto2", "proto3"].contains(&file.syntax.as_deref().unwrap_or("proto2")))
    {
        return Err(format!("{:?} has an unknown syntax", file.name()));
    }
    let mut pool = DescriptorPool::new();
    pool.add_file_descriptor_protos(files).map_err(|error| error.to_string())?;
    for entry in pool.all_messages().filter(|message| message.is_map_entry()) {
        let key = entry.get_field(1).and_then(|key| prost_reflect::Value::default_value_for_field(&key).into_map_key());
        if key.is_none() || entry.get_field(2).is_none_or(|value| value.is_list() || value.is_map()) {
            return Err(format!("the map {} is damaged", entry.full_name()));
        }
    }
    Ok(Protos(pool))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protos::MethodName;

    #[test]
    fn a_damaged_set_is_refused_or_usable() {
        let text = r#"syntax = "proto3"; enum E { A = 0; } message M { map<string, E> m = 1; optional M n = 2; }
            service S { rpc G(M) returns (M); }"#;
        let file = decode_file(&Protos::compile(&[("a.proto", text)]).unwrap().file_descriptors()[0]).unwrap();
        let set = Files { descriptors: vec![file.encode_to_vec()] }.encode_to_vec();
        let convert = |set: &[u8]| {
            let method = decode_set(set)?.method(&MethodName::parse("S/G")?.0)?;
            crate::json::of_message(&method.output(), &b"\x0a\x03\x0a\x01k"[..].into())
        };
        assert_eq!(convert(&set).unwrap(), br#"{"m":{"k":"A"}}"#);
        for at in 0..set.len() {
            assert!(convert(&set[..at]).is_err());
            for bit in 0..8 {
                let mut damaged = set.clone();
                damaged[at] ^= 1 << bit;
                assert!(!convert(&damaged).is_ok_and(|json| json.is_empty()));
            }
        }
    }
}
