//! What is wrong with a step or its `.proto` files is found before the run.

use std::io;
use std::sync::Arc;

use akrida_scenario::step_kind::{Object, RegisteredStep, StepReader, StepRegistration};
use akrida_scenario::{Format, Source, load_with_steps};

use super::PROTO;
use crate::step::{GrpcStep, KEYS, SCHEMA};

fn decode<'n>(reader: &mut StepReader<'_, 'n>, step: &Object<'n>) -> Option<RegisteredStep> {
    let definition = Arc::new(GrpcStep::decode(reader, step)?);
    Some(RegisteredStep { sample_names: Vec::new(), variables: Vec::new(), opening: reader.take_opening(), definition })
}

const KINDS: &[StepRegistration] = &[StepRegistration::new(KEYS, SCHEMA, decode)];

/// The problems of steps that begin on line 2, one a line.
fn problems(steps: &str, files: &[(&str, &[u8])]) -> String {
    let text = format!("{{ users: {{ A: {{ tasks: {{ t: [\n{steps} ] }} }} }} }}");
    let read =
        |name: &str| Ok(files.iter().find(|(known, _)| *known == name).ok_or(io::ErrorKind::NotFound)?.1.to_vec());
    let problems = load_with_steps(
        &Source { name: "f", text: &text, format: Format::Yaml },
        |_| (),
        KINDS,
        &read,
        &akrida_scenario::no_logs,
    )
    .err();
    let lines: Vec<_> =
        problems.iter().flatten().map(|problem| problem.to_string().replace("users.A.tasks.t[0].", "")).collect();
    lines.join("\n")
}

#[test]
fn a_step_is_checked_against_its_method() {
    for (keys, start) in [
        ("grpc: t.S/Onn", "f:3:7: grpc: unknown method `Onn`, did you mean `One`? (allowed: One, Down, Up)"),
        ("grpc: S/One", "f:3:7: grpc: unknown service `S`, did you mean `t.S`? (allowed: t.S)"),
        (
            "grpc: t.S/One, message: {\nidd: '{{ user.index }}' }",
            "f:4:6: message.idd: unknown field `idd`, did you mean `id`?",
        ),
        ("grpc: t.S/Up, messages: [ {},\n{ id: x } ]", "f:4:7: messages[1].id: found \"x\", expected a 32-bit integer"),
        ("grpc: t.S/One, messages: []", "f:3:26: messages: `messages` needs a stream of requests"),
        ("grpc: t.S/Up, max_replies: 1", "f:3:28: max_replies: `max_replies` needs a stream of replies"),
        ("grpc: t.S/Up, rounds: forever", "f:3:23: rounds: `rounds: forever` needs `for` or `max_replies`"),
        ("grpc: t.S/Down, for: 2s, timeout: 1s", "f:3:35: timeout: the deadline must be later than `for`"),
        ("grpc: t.S/One, check: { status: 404 }", "f:3:33: check.status: unknown gRPC status `404` (allowed: OK, CANC"),
        (
            "grpc: t.S/One, extract: { n: $.user_name }",
            "f:3:30: extract.n: in t.M: unknown field `user_name`, did you mean `userName`?",
        ),
        ("grpc: t.S/Down, check: { json: { $.id: 1 } }", "f:3:40: check.json.$.id: `id` is asked of a list"),
        (
            "grpc: t.S/One, extract: { n: { cookie: a } }",
            "f:3:30: extract.n: a gRPC call has neither markup nor cookies",
        ),
        ("grpc: t.S/One, metadata: { k-bin: '?' }", "f:3:35: metadata.k-bin: metadata k-bin: expected bytes in Base64"),
        ("grpc: t.S/One, metadata: { TE: x }", "f:3:32: metadata.TE: `te` is reserved"),
    ] {
        let found = problems(&format!("{{ proto: t.proto,\n{keys} }}"), &[("t.proto", PROTO.as_bytes())]);
        assert!(found.starts_with(start) && !found.contains('\n'), "{keys}: {found}");
    }
    let valid = "{ grpc: t.S/Down, proto: t.proto, extract: { n: '$[-1].children[0].extra.any', m: '$[*].scores.x' },
        message: { id: '{{ n }}', user_name: 007, children: [ '{{ n }}' ], extra: { a: '{{ n }}' }, at: 'x{{ n }}' } }";
    assert_eq!(problems(valid, &[("t.proto", PROTO.as_bytes())]), "");
}

#[test]
fn imports_are_found_in_import_paths_and_above_the_file() {
    let service =
        "syntax = 'proto3';\r\nimport 'a/v1/m.proto';\r\nimport 'n.proto';\r\nservice S { rpc One(M) returns (N); }";
    let utf16: Vec<u8> = "\u{feff}syntax = 'proto3'; message M {}".encode_utf16().flat_map(u16::to_le_bytes).collect();
    let files: [(&str, &[u8]); 3] = [
        ("api/a/v1/s.proto", service.as_bytes()),
        ("api/a/v1/m.proto", &utf16),
        ("../lib/n.proto", "\u{feff}syntax = 'proto3'; message N {}".as_bytes()),
    ];
    let step = "{ grpc: S/One, proto: [ api/a/v1/m.proto, api/a/v1/s.proto ], import_paths: ../lib }";
    assert_eq!(problems(step, &files), "");
    let missing = "api/a/v1/s.proto:3:1: import 'n.proto' not found; add its directory to `import_paths`";
    let twice = "{ grpc: S/One, proto: api/a/v1/s.proto }, ".repeat(2);
    assert_eq!(problems(&twice, &files), missing);
}

#[test]
fn an_error_in_a_proto_file_has_its_file_and_line() {
    for (imported, start) in [
        (&b"syntax = 'proto3';\nmessage M {\n  int32 id 1;\n}"[..], "p/m.proto:3:12: expected '='"),
        (b"syntax = 'proto3';\nmessage M {\n  Missing id = 1;\n}", "p/m.proto:3:3: name 'Missing' is not defined"),
        (b"syntax = 'proto3';\n// caf\xe9", "p/m.proto:2:7: not valid UTF-8"),
    ] {
        let files: [(&str, &[u8]); 2] =
            [("p/s.proto", b"syntax = 'proto3'; import 'm.proto';"), ("p/m.proto", imported)];
        let found = problems("{ grpc: S/One, proto: p/s.proto }", &files);
        assert!(found.starts_with(start), "{found}");
    }
    let found = problems("{ grpc: S/One, proto: none.proto }", &[]);
    assert!(found.starts_with("f:2:23: proto: cannot read \"none.proto\""), "{found}");
}
