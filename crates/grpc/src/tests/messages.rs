//! Messages, their framing and statuses, without sockets.

use std::time::Duration;

use bytes::Bytes;
use minijinja::value::{Serde, Value};
use serde_json::json;

use super::method;
use crate::encode::encode;
use crate::framing::{Deframer, PREFIX_BYTES, frame_bytes};
use crate::head::{metadata_value, timeout_value};
use crate::json;
use crate::protos::MethodName;
use crate::status::Code;

fn round_trip(message: &serde_json::Value) -> Result<serde_json::Value, String> {
    let descriptor = method("t.S/One").input();
    let encoded = encode(&descriptor, &Value::from(Serde(message))).map_err(|error| error.to_string())?;
    Ok(serde_json::from_slice(&json::of_message(&descriptor, &encoded.slice(PREFIX_BYTES..))?).expect("JSON"))
}

#[test]
fn values_are_converted_to_the_types_of_their_fields() {
    let message = json!({
        "id": " -7", "user_name": 42, "big": 18_446_744_073_709_551_615u64, "on": "TRUE", "raw": "-_8", "color": "RED",
        "scores": {"3": "1.5"}, "a": null, "b": "", "at": "2026-01-02T03:04:05Z", "extra": {"k": [null]}, "note": 7,
    });
    let expected = json!({
        "id": -7, "userName": "42", "big": "18446744073709551615", "on": true, "raw": "+/8=", "color": "RED",
        "children": [], "scores": {"3": 1.5}, "b": "", "at": "2026-01-02T03:04:05Z", "extra": {"k": [null]}, "note": "7",
    });
    assert_eq!(round_trip(&message), Ok(expected.clone()));
    assert_eq!(round_trip(&expected), Ok(expected.clone()), "a reply can be sent again");
    let encoded = encode(&method("t.S/One").input(), &Value::from(Serde(json!({"id": 150.0}))));
    assert_eq!(encoded, Ok(Bytes::from_static(&[0, 0, 0, 0, 3, 0x08, 0x96, 0x01])));
}

#[test]
fn what_does_not_fit_is_named_with_its_path() {
    for (message, start) in [
        (json!([]), "message: found a list, expected an object (t.M)"),
        (json!({"id": 1.5}), "message.id: found 1.5, expected a 32-bit integer"),
        (json!({"id": 2_147_483_648u32}), "message.id: found 2147483648, expected a 32-bit integer"),
        (json!({"id": true}), "message.id: found true, expected a 32-bit integer"),
        (json!({"big": -1}), "message.big: found -1, expected an unsigned 64-bit integer"),
        (json!({"children": "ab"}), "message.children: found \"ab\", expected a list"),
        (json!({"children": [{}, {"idd": 1}]}), "message.children.1.idd: unknown field `idd`, did you mean `id`?"),
        (json!({"color": "BLUE"}), "message.color: unknown enum value `BLUE` (allowed: NONE, RED)"),
        (json!({"raw": "?"}), "message.raw: found \"?\", expected bytes in Base64"),
        (json!({"a": "", "b": ""}), "message.b: `a` is set already, and `choice` takes only one"),
        (json!({"at": "noon"}), "message.at: invalid google.protobuf.Timestamp"),
    ] {
        let error = round_trip(&message).expect_err(start);
        assert!(error.starts_with(start), "{error}");
    }
}

#[test]
fn messages_are_found_whatever_the_pieces() {
    let messages: [&[u8]; 4] = [b"", b"first", b"", &[7; 300]];
    let stream: Bytes = messages.iter().flat_map(|message| frame_bytes(message)).collect();
    for (size, keeps) in (1..=stream.len()).flat_map(|size| [(size, true), (size, false)]) {
        let (mut deframer, mut found) = (Deframer::new(keeps), Vec::new());
        for piece in stream.chunks(size) {
            deframer.feed(Bytes::copy_from_slice(piece));
            while let Some(frame) = deframer.next_frame().expect("valid") {
                found.push(frame.payload);
            }
        }
        assert_eq!(found, messages.map(|message| if keeps { message } else { &[] }), "{size}");
        assert!(!deframer.is_within_message());
    }
}

#[test]
fn names_codes_and_headers_have_the_forms_that_people_write() {
    for (text, url) in [
        ("a.b.S/M", "/a.b.S/M"),
        ("/S/M", "/S/M"),
        ("a.S.M", "/a.S/M"),
        ("https://h:1/a.S/M", "https://h:1/a.S/M"),
        ("{{ base }}/a.S/M", "{{ base }}/a.S/M"),
    ] {
        assert_eq!(MethodName::parse(text).map(|(_, url)| url).as_deref(), Ok(url));
    }
    for text in ["", "M", "a.S/", "h:1/a.S/M", "a.S/{{ m }}", "http://h:1/M"] {
        assert!(MethodName::parse(text).is_err(), "{text}");
    }
    assert_eq!(["5", "NOT_FOUND", "NotFound"].map(Code::parse), [Some(Code::NotFound); 3]);
    assert_eq!(["16", "17", "404"].map(Code::parse), [Some(Code::Unauthenticated), None, None]);
    assert_eq!(timeout_value(Duration::from_micros(1_500)), "2m");
    assert_eq!(timeout_value(Duration::from_secs(100_000)), "100000S");
    assert_eq!(metadata_value("k-bin", b"-_8=").expect("Base64"), "+/8");
    assert!(metadata_value("k", "é".as_bytes()).is_err() && metadata_value("k-bin", b"?").is_err());
}
