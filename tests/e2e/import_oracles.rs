//! What an imported scenario sends, as a server receives it: compared with the entries of a recording, and checked against
//! the schemas of a description by a validator that the import does not use.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::mpsc;

use serde_json::{Value, json};

use crate::support::akrida::program;

/// A request as it arrived.
#[derive(Debug)]
struct Received {
    /// Method and target.
    line: String,
    /// By their names in lower case.
    headers: BTreeMap<String, String>,
    body: Vec<u8>,
}

fn receive(stream: &TcpStream) -> Option<Received> {
    let mut reader = BufReader::new(stream);
    let mut head = reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty());
    let line = head.next()?.trim_end_matches(" HTTP/1.1").to_owned();
    let header = |line: String| line.split_once(": ").map(|(name, value)| (name.to_lowercase(), value.to_owned()));
    let headers: BTreeMap<String, String> = head.filter_map(header).collect();
    let mut body = vec![0; headers.get("content-length").map_or(0, |length| length.parse().expect("a number"))];
    reader.read_exact(&mut body).expect("the body");
    Some(Received { line, headers, body })
}

/// Imports the first file and runs one user against a server that answers with these responses of a HAR, then with empty
/// ones. `SERVER` in the files is its address; `edit` may change the scenario.
fn replay(files: &[(&str, String)], responses: Vec<Value>, edit: fn(String) -> String) -> Vec<Received> {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address");
    let (sender, received) = mpsc::channel();
    let server = std::thread::spawn(move || {
        let mut responses = responses.into_iter();
        for mut stream in listener.incoming().map_while(Result::ok) {
            let Some(request) = receive(&stream) else { return };
            sender.send(request).expect("the test listens");
            let response = responses.next().unwrap_or(json!({ "status": 200 }));
            let headers: String = pairs(&response).map(|(name, value)| format!("{name}: {value}\r\n")).collect();
            let (status, body) = (&response["status"], response["content"]["text"].as_str().unwrap_or_default());
            let head = format!("HTTP/1.1 {status} X\r\n{headers}Connection: close\r\nContent-Length: {}", body.len());
            write!(stream, "{head}\r\n\r\n{body}").expect("the client listens");
        }
    });
    let directory = tempfile::tempdir().expect("a directory");
    for (name, text) in files {
        std::fs::write(directory.path().join(name), text.replace("SERVER", &format!("http://{address}")))
            .expect("a file");
    }
    let imported = program().arg("import").arg(directory.path().join(files[0].0)).output().expect("it starts");
    assert!(imported.status.success(), "{imported:?}");
    let scenario = directory.path().join("scenario.yml");
    std::fs::write(&scenario, edit(String::from_utf8(imported.stdout).expect("text"))).expect("a file");
    let ran = program().arg("-f").arg(&scenario).arg("--debug-user").output().expect("it starts");
    assert!(ran.status.success(), "{}{}", String::from_utf8_lossy(&ran.stdout), String::from_utf8_lossy(&ran.stderr));
    // A connection without a request stops the server.
    drop(TcpStream::connect(address));
    server.join().expect("the server ends");
    received.into_iter().collect()
}

fn pairs(message: &Value) -> impl Iterator<Item = (&str, &str)> {
    let headers = message["headers"].as_array().into_iter().flatten();
    headers.filter_map(|header| Some((header["name"].as_str()?, header["value"].as_str()?)))
}

/// The entries of a visit, for which the server has made values that contain `seed`.
fn visit(seed: u32) -> Vec<Value> {
    let entry = |line: &str, headers: Value, body: &str, (status, response_headers, text): (u16, Value, &str)| {
        let list = |headers: Value| -> Value {
            let headers = headers.as_object().into_iter().flatten();
            headers.map(|(name, value)| json!({ "name": name, "value": value })).collect()
        };
        let (method, target) = line.split_once(' ').expect("a method");
        let url = format!("SERVER{target}");
        json!({
            "request": { "method": method, "url": url, "headers": list(headers), "postData": { "text": body } },
            "response": { "status": status, "headers": list(response_headers), "content": { "text": text } },
        })
    };
    let token = |kind: &str| format!("{kind}0a1b2c3d4e5f6a7b{seed}");
    let (csrf, xsrf, code) = (token("csrf"), token("xsrf"), token("code"));
    let ok = || (200, json!({}), "");
    let page = format!("<input name=q><input value=\"{csrf}&#43;x\" name=csrf>");
    let cookie = format!("XSRF-TOKEN={xsrf}%3D");
    let form = json!({ "Content-Type": "application/x-www-form-urlencoded", "Origin": "http://shop.test" });
    let of_json = json!({ "Content-Type": "application/json;charset=UTF-8", "X-XSRF-TOKEN": format!("{xsrf}="), "Cookie": cookie });
    let order = format!("{{\"code\":\"{code}\",\"price\":1.10}}");
    vec![
        entry("GET /", json!({ "Accept-Language": "el" }), "", (200, json!({ "Set-Cookie": cookie }), &page)),
        entry(
            "POST /in",
            form,
            &format!("csrf={csrf}%2Bx"),
            (302, json!({ "Location": format!("/back?code={code}") }), ""),
        ),
        entry(&format!("GET /back?code={code}"), json!({ "Cookie": cookie }), "", ok()),
        entry("POST /orders", of_json.clone(), &order, (307, json!({ "Location": "/orders/" }), "")),
        entry("POST /orders/", of_json, &order, (201, json!({}), &format!("{{\"id\":{seed}}}"))),
        entry(&format!("GET /orders/{seed}?raw&by=a,b"), json!({ "Range": "bytes=0-9" }), "", (404, json!({}), "")),
        entry("PUT /photo", json!({ "Content-Type": "image/jpeg" }), "\u{ff}\u{d8}\0\u{e0}", ok()),
    ]
}

#[test]
fn origin_and_referer_follow_the_host() {
    let headers = json!([{ "name": "Origin", "value": "SERVER" }, { "name": "Referer", "value": "SERVER/a?b" }]);
    let request = json!({ "method": "POST", "url": "SERVER/in", "headers": headers });
    let files = [("visit.har", json!({ "log": { "entries": [{ "request": request }] } }).to_string())];
    let received = replay(&files, vec![json!({ "status": 200 })], |text| {
        text.replace("host: http://127.0.0.1", "host: http://localhost")
    });
    let headers = &received[0].headers;
    let origin = format!("http://localhost:{}", headers["host"].rsplit(':').next().expect("a port"));
    assert_eq!((&headers["origin"], &headers["referer"]), (&origin, &format!("{origin}/a?b")));
}

#[test]
fn a_recording_is_replayed_entry_by_entry_with_the_values_of_each_visit() {
    // The server sets its cookie once.
    let without_cookie = |mut entries: Vec<Value>| {
        entries[0]["response"]["headers"] = json!([]);
        entries
    };
    let expected = [visit(2222), without_cookie(visit(2222))].concat();
    let recording = json!({ "log": { "entries": visit(1111) } }).to_string();
    let responses = expected.iter().map(|entry| entry["response"].clone()).collect();
    let twice = |text: String| {
        let keeping_cookies = text.replace("          - clear_cookies: true\n", "");
        keeping_cookies.replace("        steps:\n", "        steps:\n        - repeat: 2\n          steps:\n")
    };
    let received = replay(&[("visit.har", recording)], responses, twice);
    assert_eq!(received.len(), expected.len(), "{received:#?}");
    for (received, entry) in received.iter().zip(&expected) {
        let request = &entry["request"];
        let text = |value: &Value| value.as_str().expect("text").replace("SERVER", "");
        assert_eq!(received.line, format!("{} {}", text(&request["method"]), text(&request["url"])));
        for (name, value) in pairs(request) {
            assert_eq!(received.headers.get(&name.to_lowercase()).map(|value| &**value), Some(value), "{received:?}");
        }
        assert_eq!(
            received.body.iter().copied().map(char::from).collect::<String>(),
            text(&request["postData"]["text"])
        );
    }
}

/// A visit that creates a note with this id, edits it by its form, and locks it by a script.
fn edit_note(id: u32) -> Vec<Value> {
    let form = |action: &str, title: &str| {
        let token = format!("<input type=hidden name=csrf value=a1b2c3d4e5f6a7b8c{id}>");
        format!("<form method=post action={action}>{token}<input name=title value='{title}'><input name=text></form>")
    };
    let entry = |line: &str, fields: &str, status: u16, (header, value): (&str, &str), text: &str| {
        let (method, target) = line.split_once(' ').expect("a method");
        let body = if fields.is_empty() { String::new() } else { format!("csrf=a1b2c3d4e5f6a7b8c{id}&{fields}") };
        let data = json!({ "mimeType": "application/x-www-form-urlencoded", "text": body });
        let headers = json!([{ "name": header, "value": value }]);
        json!({
            "request": { "method": method, "url": format!("SERVER{target}"), "postData": data },
            "response": { "status": status, "headers": headers, "content": { "text": text } },
        })
    };
    let (html, path) = (("Content-Type", "text/html"), format!("/notes/{id}/edit"));
    vec![
        entry("GET /notes/new", "", 200, html, &form("/notes", "")),
        entry("POST /notes", "title=a+b&text=", 303, ("Location", &path), ""),
        entry(&format!("GET {path}"), "", 200, html, &form(&path, &format!("n{id}"))),
        entry(&format!("POST {path}"), &format!("title=n{id}&text=c"), 200, html, &format!("<a href=/drafts/{id}0>")),
        entry(&format!("PUT /locks/note/{id}"), "", 200, html, ""),
        entry(&format!("DELETE /drafts/{id}0"), "", 200, html, ""),
    ]
}

#[test]
fn recorded_forms_and_ids_follow_what_each_visit_creates() {
    let (recording, expected) = (json!({ "log": { "entries": edit_note(3) } }).to_string(), edit_note(48));
    let responses = expected.iter().map(|entry| entry["response"].clone()).collect();
    let received = replay(&[("visit.har", recording)], responses, |text| {
        assert_eq!(text.matches("- submit: ").count(), 2, "{text}");
        text.replace("host: http://127.0.0.1", "host: http://localhost")
    });
    let text = |value: &Value| value.as_str().expect("text").replace("SERVER", "");
    let expected = expected.iter().map(|entry| &entry["request"]).map(|request| {
        (format!("{} {}", text(&request["method"]), text(&request["url"])), text(&request["postData"]["text"]))
    });
    let sent = received.iter().map(|request| (request.line.clone(), String::from_utf8_lossy(&request.body).into()));
    assert_eq!(Vec::from_iter(sent), Vec::from_iter(expected));
    let (headers, origin) = (&received[3].headers, format!("http://{}", received[3].headers["host"]));
    assert!(origin.starts_with("http://localhost:"));
    assert_eq!((&headers["origin"], &headers["referer"]), (&origin, &format!("{origin}/notes/48/edit")));
}

#[test]
fn a_recorded_upload_arrives_with_its_bytes() {
    let head = "Content-Disposition: form-data; name=\"a\"; filename=\"a.jpg\"\r\nContent-Type: image/jpeg";
    let part = format!("{head}\r\n\r\n\u{ff}\u{d8}\r\n\u{e0}\r\n--");
    let data = json!({ "mimeType": "multipart/form-data; boundary=b", "text": format!("--b\r\n{part}b--\r\n") });
    let entries = json!([{ "request": { "method": "POST", "url": "SERVER/", "postData": data } }]);
    let received = replay(&[("a.har", json!({ "log": { "entries": entries } }).to_string())], Vec::new(), |text| text);
    assert!(received[0].body.iter().copied().map(char::from).collect::<String>().contains(&part), "{received:?}");
}

#[test]
fn the_request_for_a_description_in_several_files_satisfies_its_schemas() {
    let isbn = json!({ "type": "string", "pattern": "^97[89]-[0-9]{10}$" });
    let ids =
        json!({ "type": "array", "minItems": 2, "uniqueItems": true, "items": { "type": "integer", "minimum": 9 } });
    let book = json!({
        "required": ["due", "fee"],
        "properties": { "due": { "type": "string", "format": "date" }, "fee": { "exclusiveMinimum": 3 }, "a": {}, "b": {} },
        "oneOf": [{ "required": ["a"] }, { "required": ["b"] }],
    });
    let operation = json!({
        "parameters": [
            { "name": "isbn", "in": "path", "required": true, "schema": isbn },
            { "name": "ids", "in": "query", "required": true, "explode": false, "schema": ids },
        ],
        "requestBody": { "content": { "application/json": { "schema": { "$ref": "book.json" } } } },
    });
    let main = "openapi: 3.1.0\nservers: [{ url: SERVER }]\npaths: { '/{isbn}': { put: { $ref: put.json } } }";
    let files = [("api.yml", main.to_owned()), ("put.json", operation.to_string()), ("book.json", book.to_string())];
    let received = replay(&files, Vec::new(), |text| text);
    let (path, query) = received[0].line.trim_start_matches("PUT /").split_once("?ids=").expect("a query");
    let parse = |json: &[u8]| serde_json::from_slice::<Value>(json).expect("JSON");
    for (schema, value) in
        [(isbn, path.into()), (ids, parse(format!("[{query}]").as_bytes())), (book, parse(&received[0].body))]
    {
        let validator = jsonschema::options().should_validate_formats(true).build(&schema).expect("a schema");
        assert!(validator.is_valid(&value), "{value} violates {schema}");
    }
}
