use serde_json::json;

use super::*;
use crate::SourceFile;
use crate::node::Node;

#[test]
fn a_request_has_the_credentials_of_the_innermost_part_that_says_any() {
    let text = r#"{
        "info": { "name": "Shop" },
        "auth": { "type": "apikey", "apikey": { "key": "X-Key", "value": "{{key}}" } },
        "item": [
            { "name": "open", "request": { "auth": { "type": "noauth" }, "url": "http://a.test/open" } },
            { "name": "keyed", "request": "http://a.test/keyed" },
            {
                "name": "folder",
                "auth": { "type": "bearer", "bearer": { "token": "{{token}}" } },
                "item": [{ "name": "inner", "request": { "url": "http://a.test/inner" } }]
            }
        ]
    }"#;
    let made = imported("collection.json", text, &ImportOptions::default()).scenario;
    let (open, rest) = made.split_once("keyed:").expect("a task");
    let (keyed, inner) = rest.split_once("folder:").expect("another task");
    let (key, token) = ("X-Key: \"{{ key }}\"", "bearer: \"{{ token }}\"");
    let has = |part: &str| (part.contains(key), part.contains(token));
    assert_eq!([open, keyed, inner].map(has), [(false, false), (true, false), (false, true)]);
}

#[test]
fn each_password_that_is_left_out_has_a_variable_of_its_own() {
    let request = |url: &str, token: &str| {
        let auth = format!(r#"{{ "type": "bearer", "bearer": {{ "token": "{token}" }} }}"#);
        format!(r#"{{ "name": "{url}", "request": {{ "url": "http://a.test/{url}", "auth": {auth} }} }}"#)
    };
    let items = [request("a", "one"), request("b", "two"), request("c", "one")].join(",");
    let made =
        imported("collection.json", &format!(r#"{{ "info": {{}}, "item": [{items}] }}"#), &ImportOptions::default());
    let tokens = made.scenario.lines().filter_map(|line| line.trim().strip_prefix("bearer: "));
    assert_eq!(tokens.collect::<Vec<_>>(), [r#""{{ token }}""#, r#""{{ token_2 }}""#, r#""{{ token }}""#]);
}

#[test]
fn what_postman_makes_anew_at_each_use_is_no_variable() {
    let text = r#"{ "info": { "name": "a" }, "variable": [ { "key": "once-key", "value": "k-{{$guid}}" } ],
        "item": [ { "name": "buy", "request": { "method": "POST", "url": "http://a.test/buy",
                    "header": [ { "key": "X-Once", "value": "{{once-key}}" } ] } } ] }"#;
    let made = imported("a.json", text, &ImportOptions::default()).scenario;
    assert!(made.contains("X-Once: \"k-{{ uuid() }}\"") && !made.contains("variables:"), "{made}");
}

/// Imports a collection of one request with a script after it, and a second request that uses `{{value}}`.
fn with_script(lines: &[&str]) -> Imported {
    let first = json!({ "name": "a", "request": "http://a.test/", "event": [{ "listen": "test", "script": { "exec": lines } }] });
    let collection = json!({ "info": {}, "item": [first, { "name": "b", "request": "http://a.test/{{value}}" }] });
    imported("a.json", &format!("{collection:#}"), &ImportOptions::default())
}

/// The steps of the first task.
fn first_steps(made: &Imported) -> serde_json::Value {
    let scenario = crate::parse("made.yml", &made.scenario).expect("YAML");
    let tasks = scenario.path(&["users", "Visitor", "tasks"]).map_or(&[][..], Node::entries);
    tasks[0].node.json()["steps"].clone()
}

fn messages(made: &Imported) -> Vec<&str> {
    made.notes.iter().map(|note| &*note.message).collect()
}

/// Imports a collection of one request, and returns its step.
fn step_of(item: &serde_json::Value, variables: &serde_json::Value) -> serde_json::Value {
    let text = json!({ "info": {}, "item": [item], "variable": variables }).to_string();
    let made = imported("a.json", &text, &ImportOptions::default());
    assert_eq!(messages(&made), [""; 0]);
    let mut step = first_steps(&made)[0].take();
    step.as_object_mut().expect("a request").remove("name");
    step
}

#[test]
fn a_url_is_sent_as_it_is_written_in_its_parts() {
    let variables = json!([
        { "key": "a-b", "value": "1" },
        { "key": "a_b", "value": "x+y" },
        { "key": "a_b", "value": "off", "disabled": true },
        { "key": "server", "value": "a.test:81" },
    ]);
    let query =
        json!([{ "key": "q", "value": "a%20b&c" }, { "key": "flag" }, { "key": "v", "value": "{{a-b}}{{a_b}}" }]);
    let url = json!({ "host": ["{{server}}"], "path": ["b", ":id"], "query": query, "variable": [{ "key": "id", "value": "7" }] });
    let step = step_of(&json!({ "request": { "url": url } }), &variables);
    assert_eq!(step, json!({ "get": "/b/7?q=a%20b%26c&flag&v={{ a_b }}{{ a_b_2 | safe }}" }));
}

#[test]
fn bodies_and_their_types_are_those_of_postman() {
    let raw = |text: &str| json!({ "mode": "raw", "raw": text, "options": { "raw": { "language": "json" } } });
    let as_text = |text: &str| json!({ "post": "/", "headers": { "Content-Type": "application/json" }, "body": text });
    let graphql = json!({ "mode": "graphql", "graphql": { "query": "q", "variables": "{\"n\": {{n}}}" } });
    let multipart = json!({ "mode": "formdata", "formdata": [{ "key": "a", "value": "1" }] });
    for (method, body, expected) in [
        ("POST", raw("{\"a\": \"//\" // b\n}"), json!({ "post": "/", "json": { "a": "//" } })),
        ("POST", raw("[1.10]"), as_text("[1.10]")),
        ("POST", graphql, as_text("{\"query\":\"q\",\"variables\":{\"n\": {{ n }}}}")),
        ("POST", multipart, json!({ "post": "/", "multipart": { "a": "1" } })),
        ("GET", raw("{}"), json!({ "get": "/", "headers": { "Content-Type": "application/json" } })),
    ] {
        let header = json!([{ "key": "Content-Type", "value": "application/json" }]);
        let request = json!({ "method": method, "url": "http://a.test", "header": header, "body": body });
        assert_eq!(step_of(&json!({ "request": request }), &json!([{ "key": "n", "value": "5" }])), expected);
    }
}

#[test]
fn assertions_become_checks_and_comments_do_nothing() {
    let made = with_script(&[
        "/* pm.response.to.have.status(404);",
        "*/ const { user } = pm.response.json()",
        "pm.test('ok', () => { pm.response.to.be.success; pm.expect(pm.response.code).not.to.eql(201) })",
        "pm.expect(user).to.have.property('name', 'Ann'); pm.expect(user.age).to.be.above(17)",
        "tests['fast'] = responseTime < 200",
        "pm.globals.set('value', user.ids[0])",
    ]);
    assert_eq!(messages(&made), [""; 0]);
    let json = json!({ "$.user.name": { "equals": "Ann" }, "$[?$.user.age > 17]": { "exists": true } });
    let step = &first_steps(&made)[0];
    assert_eq!(step["check"], json!({ "status": [200, "202..299"], "json": json, "time": "200ms" }));
    assert_eq!(step["extract"], json!({ "value": "$.user.ids[0]" }));
}

#[test]
fn a_comparison_with_a_variable_becomes_a_check() {
    let made = with_script(&[
        "pm.expect(pm.response.json().total).to.be.within(1, pm.globals.get('value'))",
        "pm.globals.set('value', 5)",
    ]);
    let json = json!({ "$[?$.total >= 1]": { "exists": true }, "$.total": { "<=": "{{ value }}" } });
    assert_eq!(first_steps(&made)[0]["check"], json!({ "json": json }), "{}", made.scenario);
}

#[test]
fn a_repeated_header_keeps_its_lines() {
    let request = |values: &[(&str, &str)]| {
        let header: Vec<_> = values.iter().map(|(key, value)| json!({ "key": key, "value": value })).collect();
        json!({ "request": { "url": "http://a.test/", "header": header } })
    };
    let items = [request(&[("X-Tag", "a"), ("x-tag", "b")]), request(&[("X-Tag", "a")])];
    let made = imported("a.json", &json!({ "info": {}, "item": items }).to_string(), &ImportOptions::default());
    assert_eq!(first_steps(&made)[0]["headers"], json!({ "X-Tag": ["a", "b"] }), "{}", made.scenario);
}

#[test]
fn a_value_that_is_kept_under_a_condition_stays_otherwise() {
    let made =
        with_script(&["var r = pm.response.json()", "if (r && r.id)", "  pm.environment.set('value', 'v' + r.id)"]);
    let steps = first_steps(&made);
    assert_eq!(steps[0]["extract"], json!({ "response_id": { "json": "$.id", "default": null } }));
    assert_eq!(steps[1], json!({ "if": "response_id", "then": [{ "set": { "value": "v{{ response_id }}" } }] }));
}

#[test]
fn an_untranslated_statement_is_listed_with_its_variables_and_without_its_strings() {
    let made =
        with_script(&["for (const a of all)", "  pm.globals.set('value', sign(a, 'HIDE'))", "pm.response.to.be.ok"]);
    assert_eq!(
        messages(&made),
        [
            r#"a statement that sets `value` is not translated: for (const a of all) pm.globals.set("…", sign(a, "…"))"#,
            "`value` is set by the untranslated statement on line 12: write an `extract` or `set`",
        ]
    );
    assert_eq!(first_steps(&made), json!([{ "get": "/", "name": "a", "check": { "status": 200 } }]));
}

#[test]
fn scripts_that_nest_or_grow_without_end_are_listed() {
    let doubling = format!("let a = responseBody; {} pm.globals.set('value', a)", "a = a + a;".repeat(64));
    let chain = format!("a{}", ".b".repeat(10_000));
    for script in ["(".repeat(10_000), "if (a) ".repeat(200), "'\\".to_owned(), chain, doubling] {
        assert!(messages(&with_script(&[&script]))[0].contains("is not translated"), "{script:.40}");
    }
}

#[test]
fn an_environment_overrides_the_collection_which_overrides_globals() {
    let values = |value: &str, names: &[&str]| -> Vec<_> {
        names.iter().map(|key| json!({ "key": key, "value": value })).collect()
    };
    let item = json!({ "request": "http://a.test/{{a}}/{{b}}/{{c}}/{{d}}/{{e}}" });
    let collection = json!({ "info": {}, "item": [item], "variable": values("collection", &["a", "b"]) });
    let mut staging = values("staging", &["a"]);
    staging.push(json!({ "key": "b", "value": "off", "enabled": false }));
    staging.push(json!({ "key": "d", "value": "HIDE", "type": "secret" }));
    let file = |name: &str, content: serde_json::Value| SourceFile { name: name.into(), text: content.to_string() };
    let globals = json!({ "values": values("global", &["a", "b", "c"]), "_postman_variable_scope": "globals" });
    let environments = vec![file("staging.json", json!({ "values": staging })), file("globals.json", globals)];
    let made = imported("a.json", &collection.to_string(), &ImportOptions { environments, ..ImportOptions::default() });
    let scenario = crate::parse("made.yml", &made.scenario).expect("YAML").json();
    let expected =
        json!({ "a": "staging", "b": "collection", "c": "global", "d": "${IMPORT_D:-}", "e": "{{ '{{' }}e}}" });
    assert_eq!(scenario["variables"], expected);
    let notes: Vec<_> = made.notes.iter().map(|note| (note.file.as_deref(), &note.message[..14])).collect();
    assert_eq!(
        notes,
        [(None, "`e` has no val"), (Some("staging.json"), "`b` is disable"), (Some("staging.json"), "the secret `d`")]
    );

    let options = ImportOptions { environments: vec![file("b.json", collection.clone())], ..ImportOptions::default() };
    let error = import("a.json", &collection.to_string(), None, &options).expect_err("no environment");
    assert_eq!(error.to_string(), "b.json: not a Postman environment: expected a list under `values`");
}

#[test]
fn settings_and_fields_that_are_not_translated_are_listed() {
    let settings = json!({ "followRedirects": false, "maxRedirects": 2, "disableCookies": true, "strictSSL": true });
    let request = json!({ "url": "http://a.test/", "proxy": { "host": "p" }, "description": "text" });
    let collection = json!({ "info": {}, "protocolProfileBehavior": settings, "item": [{ "request": request }] });
    let made = imported("a.json", &collection.to_string(), &ImportOptions::default());
    let expected = [
        "`protocolProfileBehavior.maxRedirects` is not translated",
        "the setting `disableCookies` is not translated",
        "`request.proxy` is not translated",
    ];
    assert_eq!(messages(&made), expected);
    assert_eq!(first_steps(&made)[0]["redirects"], false);
}

#[test]
fn scripts_see_the_declared_type_of_a_variable_and_its_scopes() {
    let exec = ["pm.variables.set('next', pm.variables.get('count') + 1)", "pm.environment.unset('count')"];
    let item =
        json!({ "request": "http://a.test/", "event": [{ "listen": "prerequest", "script": { "exec": exec } }] });
    let collection = json!({ "info": {}, "item": [item], "variable": [{ "key": "count", "value": 5 }] });
    let made = imported("a.json", &collection.to_string(), &ImportOptions::default());
    assert_eq!(first_steps(&made)[0], json!({ "set": { "next": "{{ (count | int) + 1 }}" } }));
    assert_eq!(messages(&made), [r#"a statement is not translated: pm.environment.unset("…")"#]);
}

#[test]
fn what_newman_sends_in_another_way_is_listed() {
    let request = json!({ "url": "http://a.test/", "header": [{ "key": "X-Name", "value": "{{name}}" }] });
    let collection = json!({ "info": {}, "item": [{ "request": request }] });
    let values = json!([{ "key": "name", "value": "Zoë" }, { "key": "old", "value": "1", "enabled": false }]);
    let environments = vec![SourceFile { name: "e.json".into(), text: json!({ "values": values }).to_string() }];
    let made = imported("a.json", &collection.to_string(), &ImportOptions { environments, ..ImportOptions::default() });
    let expected = [
        "the header `X-Name` is sent in UTF-8, where Postman sends Latin-1",
        "`old` is disabled and left out, although newman would use it",
    ];
    assert_eq!(messages(&made), expected);
}
