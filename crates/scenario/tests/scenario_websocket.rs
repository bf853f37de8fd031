//! WebSocket steps of a scenario.

use akrida_scenario::model::{Step, TaskBody};
use akrida_scenario::websocket::{WebSocket, WebSocketStep};
use akrida_scenario::{Format, Source, load};

fn loaded(step: &str) -> Result<WebSocket, Vec<String>> {
    let text = format!("users: {{ A: {{ variables: {{ v: 1 }}, tasks: {{ t: [ {{ {step} }} ] }} }} }}");
    let scenario = load(&Source { name: "f", text: &text, format: Format::Yaml }, |_| ()).map_err(|problems| {
        problems.iter().map(|problem| format!("{}: {}", problem.path, problem.message)).collect::<Vec<_>>()
    })?;
    match &scenario.classes[0].tasks.tasks[0].body {
        TaskBody::Steps(steps) => match &steps[0] {
            Step::WebSocket(socket) => Ok((**socket).clone()),
            other => panic!("{other:?}"),
        },
        _ => panic!("steps"),
    }
}

#[test]
fn names_are_those_of_the_conversation_unless_they_are_given() {
    let steps = "steps: [ { send: 'a {{ v }}' }, { expect: b }, { expect: [c, d], name: own }, { wait: 1s } ]";
    for (head, name) in
        [("websocket: '/x/{{ v }}'", "/x/{{ v }}"), ("websocket: 'wss://x.test/y', name: 'n-{{ v }}'", "n-{{ v }}")]
    {
        let socket = loaded(&format!("{head}, {steps}")).unwrap();
        assert_eq!(socket.opening.name.source(), format!("connect {name}"));
        let names: Vec<_> = socket
            .steps
            .iter()
            .filter_map(|step| match step {
                WebSocketStep::Expect(expected) => Some((expected.name.source(), expected.checks.len())),
                _ => None,
            })
            .collect();
        assert_eq!(names, [(name, 1), ("own", 2)]);
        assert_eq!(socket.steps.len(), 4);
    }
    assert!(loaded("websocket: /x").unwrap().steps.is_empty(), "it is opened and closed");
}

#[test]
fn a_conversation_branches_repeats_and_does_what_tasks_do() {
    let socket = loaded(
        "websocket: /x, steps: [ { repeat: '{{ v }}', until: v == 2, steps: [ { if: v > 0, then: [ { expect: a } ], else: [\
         { group: g, steps: [ { send_binary: aGVsbG8= }, { expect: b, name: own } ] } ] } ] },\
         GET /y, { post: /z }, { wait: 1s }, { log: hi }, { set: { w: 2 } }, { websocket: /inner }, stop_user ]",
    )
    .unwrap();
    let [WebSocketStep::Repeat { times, until: Some(_), steps }, others @ ..] = socket.steps.as_slice() else {
        panic!("{socket:?}");
    };
    assert_eq!(times.source(), "{{ v }}");
    let [WebSocketStep::If { then, otherwise, .. }] = steps.as_slice() else { panic!("{steps:?}") };
    let [WebSocketStep::Expect(first)] = then.as_slice() else { panic!("{then:?}") };
    let [WebSocketStep::Group { name, steps }] = otherwise.as_slice() else { panic!("{otherwise:?}") };
    let [WebSocketStep::SendBinary(bytes), WebSocketStep::Expect(second)] = steps.as_slice() else {
        panic!("{steps:?}");
    };
    assert_eq!((first.name.source(), &**name, bytes.source()), ("/x", "g", "aGVsbG8="));
    assert_eq!(second.name.source(), "own");
    assert!(others.len() == 7 && others.iter().all(|step| matches!(step, WebSocketStep::Other(_))), "{others:?}");
}

#[test]
fn a_conversation_that_sets_variables_is_known() {
    for (steps, sets) in [
        ("{ send: a }, { expect: b }, { post: /x }, { log: hi }", false),
        (
            "{ repeat: 2, steps: [ { if: '1', then: [ { send: a } ], else: [ { expect: b, extract: { c: $.c } } ] } ] }",
            true,
        ),
        ("{ group: g, steps: [ { set: { c: 1 } } ] }", true),
        ("{ get: /x, extract: { c: $.c } }", true),
        ("{ websocket: /y, steps: [ { set: { c: 1 } } ] }", true),
    ] {
        assert_eq!(loaded(&format!("websocket: /x, steps: [ {steps} ]")).unwrap().sets_variables(), sets, "{steps}");
    }
}

#[test]
fn what_is_wrong_is_said_where_it_is() {
    let at = "users.A.tasks.t[0]";
    for (step, path, message) in [
        ("websocket: ftp://x/", ".websocket", "\"ftp://x/\" is neither a path"),
        ("websocket: /x, check: {}", ".check", "unknown key `check`"),
        ("websocket: /x, steps: {}", ".steps", "found an object, expected a list of steps such as `{ send: hello }`"),
        (
            "websocket: /x, steps: [ hello ]",
            ".steps[0]",
            "found the string \"hello\", expected a step: an object such as",
        ),
        (
            "websocket: /x, steps: [ { timeout: 1s } ]",
            ".steps[0]",
            "the step does nothing, expected one of send, send_binary, expect, if, repeat, group, get, post,",
        ),
        ("websocket: /x, steps: [ { snd: a } ]", ".steps[0].snd", "unknown key `snd`, did you mean `send`? (allowed:"),
        (
            "websocket: /x, steps: [ { send: a, expect: b } ]",
            ".steps[0]",
            "a step does one thing, found `send` and `expect`",
        ),
        ("websocket: /x, steps: [ { send: a, name: b } ]", ".steps[0].name", "unknown key `name`"),
        (
            "websocket: /x, steps: [ { send_binary: hello } ]",
            ".steps[0].send_binary",
            "\"hello\" is no base64, expected",
        ),
        ("websocket: /x, steps: [ { repeat: 2 } ]", ".steps[0]", "expected the key `steps`"),
        (
            "websocket: /x, steps: [ { repeat: 2, steps: [ { if: '1', then: [] } ] } ]",
            ".steps[0].steps[0].then",
            "found an empty list, expected at least one step",
        ),
        ("websocket: /x, steps: [ interrupt ]", ".steps[0]", "`interrupt` leaves a nested task set"),
        ("send: hello", ".send", "unknown key `send`"),
        ("websocket: /x, steps: [ { expect: { status: 1 } } ]", ".steps[0].expect.status", "unknown key `status`"),
        (
            "websocket: /x, steps: [ { expect: { regex: '(' } } ]",
            ".steps[0].expect.regex",
            "invalid regular expression \"(\"",
        ),
        (
            "websocket: /x, steps: [ { expect: a, extract: { b: { header: c } } } ]",
            ".steps[0]",
            "a message has no status, headers and cookies",
        ),
        ("websocket: /x, steps: [ { send: '{{ nowhere }}' } ]", ".steps[0].send", "no variable or function `nowhere`"),
    ] {
        let problems = loaded(step).unwrap_err();
        let expected = format!("{at}{path}: {message}");
        assert!(problems.len() == 1 && problems[0].starts_with(&expected), "{step}: {problems:?}");
    }
}
