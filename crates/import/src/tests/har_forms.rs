use serde_json::{Value, json};

use super::har_requests::{entry, redirect, succeeds, translate};
use super::*;

const FORM: &str = "application/x-www-form-urlencoded";

pub(super) fn page(path: &str, html: &str) -> Value {
    entry(&format!("GET {path}"), json!({ "response.content": { "mimeType": "text/html", "text": html } }))
}

pub(super) fn send(path: &str, text: &str) -> Value {
    entry(&format!("POST {path}"), json!({ "request.postData": { "mimeType": FORM, "text": text } }))
}

/// The step for a request after a page, without its check.
fn step_after(html: &str, request: Value) -> Value {
    let mut step = translate(&[page("/a/", html), request]).0[1].take();
    step.as_object_mut().expect("a step").retain(|key, _| !["check", "redirects"].contains(&&**key));
    step
}

#[test]
fn a_login_names_only_what_was_typed_and_keeps_its_password_secret() {
    let html = "<form id=login method=post action=in><input type=hidden name=csrf value=a1b2c3d4e5f60718293a>\
                <input name=who><input type=password name=word></form>";
    let mut login = redirect("POST /in", 302, "/home");
    login["request"]["postData"] = json!({ "mimeType": FORM, "text": "csrf=a1b2c3d4e5f60718293a&who=ann&word=sesame" });
    let headers = [("Origin", "http://a.test"), ("Referer", "http://a.test/"), ("Content-Type", FORM), ("X-A", "b")];
    login["request"]["headers"] = headers.iter().map(|(name, value)| json!({ "name": name, "value": value })).collect();
    let (steps, notes) = translate(&[page("/", html), login, page("/home", "")]);
    let expected = json!([
        { "get": "/", "redirects": false, "check": succeeds() },
        {
            "submit": "form#login",
            "headers": { "X-A": "b" },
            "fields": { "who": "ann", "word": "{{ word }}" },
            "check": { "url": { "equals": "/home", "not_contains": "?" } },
        },
    ]);
    assert_eq!((steps, &*notes), (expected, "the secret `word` is left out: set IMPORT_WORD, or use --with-secrets\n"));
}

#[test]
fn each_kind_of_control_is_named_if_it_differs_from_its_default() {
    let html = "<form method=post><input name=kept value=1><input name=emptied value=x><textarea name=text></textarea>\
                <input type=checkbox name=off checked><input type=hidden name=on value=0><input type=checkbox name=on value=1>\
                <select name=tags multiple><option>a<option selected>b<option>c</select>\
                <button name=do value=save></button><button name=do value=more></button></form>";
    let sent = send("/a/", "kept=1&emptied=&text=%7B%7B%0D%0Ab&on=0&on=1&tags=a&tags=c&do=more");
    let fields = json!({ "emptied": "", "text": "{{ '{{' }}\nb", "on": ["0", "1"], "tags": ["a", "c"], "off": [] });
    assert_eq!(step_after(html, sent), json!({ "submit": "form", "fields": fields, "button": "more" }));
}

#[test]
fn a_search_and_an_upload_are_submitted() {
    let search = step_after("<form action=/find><input name=q></form>", entry("GET /find?q=red+shoes", json!({})));
    assert_eq!(search, json!({ "submit": "form", "fields": { "q": "red shoes" } }));
    let html = "<form method=post enctype=multipart/form-data><input type=file name=a><input type=file name=b></form>";
    let part = |name: &str, file: &str, kind: &str, content: &str| {
        let head =
            format!("Content-Disposition: form-data; name=\"{name}\"; filename=\"{file}\"\r\nContent-Type: {kind}");
        format!("--x\r\n{head}\r\n\r\n{content}\r\n")
    };
    let text = part("a", "", "application/octet-stream", "") + &part("b", "b.csv", "text/csv", "1\r\n2") + "--x--\r\n";
    let upload = entry("POST /a/", json!({ "request.postData": { "mimeType": "multipart/form-data", "text": text } }));
    let file = json!({ "content": "1\r\n2", "file_name": "b.csv", "content_type": "text/csv" });
    assert_eq!(step_after(html, upload), json!({ "submit": "form", "fields": { "b": file } }));
}

#[test]
fn a_request_that_no_form_reproduces_stays_a_request() {
    let form = |attributes: &str| format!("<form {attributes}><input name=a><input name=b></form>");
    assert_eq!(step_after(&form("method=post"), send("/a/", "a=1&b=2"))["submit"], "form");
    for (html, text) in [
        (form("method=post"), "a=1&b=2&added=3"),
        (form("method=post"), "b=2&a=1"),
        (form("method=post"), "a=1&a=2&b=2"),
        (form("method=post"), "a=1%0A&b=2"),
        (form("method=get"), "a=1&b=2"),
        (form("method=post action=/other"), "a=1&b=2"),
        (form("method=post action=?c=1"), "a=1&b=2"),
        (form("method=post enctype=multipart/form-data"), "a=1&b=2"),
        (format!("<base href=/b/>{}", form("method=post action=.")), "a=1&b=2"),
        (form("method=post").repeat(2), "a=1&b=2"),
        ("<form method=post><input name=a><button name=go></button></form>".to_owned(), "a=1"),
    ] {
        assert_eq!(step_after(&html, send("/a/", text))["post"], "/a/", "{html} {text}");
    }
}

#[test]
fn the_form_is_taken_from_the_page_that_a_user_has_last() {
    let between = |changes: Value| {
        let entries =
            [page("/", "<form method=post><input name=a></form>"), entry("GET /b", changes), send("/", "a=1")];
        translate(&entries).0[2].get("submit").is_some()
    };
    assert!(between(json!({ "response.content.mimeType": "application/json" })));
    assert!(!between(json!({ "response.content": { "mimeType": "text/html", "text": "<li>" } })));
    for status in [0, 304, 500] {
        assert!(!between(json!({ "response.status": status })), "{status}");
    }
}

#[test]
fn neither_the_selector_nor_the_name_has_a_recorded_id() {
    let html = "<form id=close_19 method=post action=/tickets/19/close></form><form method=post action=/out></form>";
    let expected = json!({ "submit": "form[action$='/close']", "name": "/tickets/[number]/close" });
    assert_eq!(step_after(html, send("/tickets/19/close", "")), expected);
    let html = "<form method=post action=/out></form><form method=post><input type=hidden name=sure value=yes></form>";
    assert_eq!(step_after(html, send("/a/", "sure=yes")), json!({ "submit": "form:has([name='sure'])" }));
}

#[test]
fn a_token_that_a_script_puts_into_a_form_is_extracted() {
    let html = "<meta name=csrf content=a1b2c3d4e5f60718293a><form method=post><input type=hidden name=t></form>";
    let (steps, _) = translate(&[page("/", html), send("/", "t=a1b2c3d4e5f60718293a")]);
    assert!(steps[0]["extract"]["t"].is_object() && steps[1]["fields"] == json!({ "t": "{{ t }}" }), "{steps}");
}

#[test]
fn notes_name_their_step_without_its_secrets() {
    let upload = entry("POST /up/sesame-4711x?a=1", json!({ "request.bodySize": 9 }));
    let entries = [entry("GET /a.css", json!({})), send("/in", "password=sesame-4711x"), upload];
    let made = imported("a.har", &json!({ "log": { "entries": entries } }).to_string(), &ImportOptions::default());
    let expected = [
        "a request left out: images, styles, scripts and fonts (--with-static takes them)",
        "POST /in: the secret `password` is left out: set IMPORT_PASSWORD, or use --with-secrets",
        "POST /up/***: the recording does not have the body that was sent",
    ];
    assert_eq!(Vec::from_iter(made.notes.iter().map(crate::Note::text)), expected);
    assert!(expected.iter().all(|note| made.scenario.contains(&format!("# {note}\n"))), "{}", made.scenario);
}

#[test]
fn the_note_on_an_upload_without_a_body_gives_the_step_to_write() {
    let html = "<form id=up method=post enctype=multipart/form-data><input type=file name=photo></form>";
    let headers = json!({ "Content-Type": "multipart/form-data; boundary=x", "Content-Length": "900" });
    let (steps, notes) = translate(&[page("/", html), entry("POST /", json!({ "request.headers": headers }))]);
    assert_eq!(steps[1]["post"], "/");
    assert!(notes.contains("`submit: form#up` and `fields: { \"photo\": { file: NAME } }`"), "{notes}");
}

#[test]
fn a_form_that_leads_to_its_own_address_must_be_redirected() {
    let html = "<form method=post><input name=a></form>";
    let save = |location: &str| {
        let mut save = redirect("POST /notes/c9jsrp", 302, location);
        save["request"] = send("/notes/c9jsrp", "a=1")["request"].take();
        let (form, saved) = (page("/notes/c9jsrp", html), page("/notes/c9jsrp?saved", html));
        translate(&[form, save, saved, send("/notes/c9jsrp?saved", "a=2")]).0
    };
    let steps = save("http://a.test/notes/c9jsrp?saved#top");
    assert_eq!((&steps[1]["redirects"], &steps[1]["check"]["status"]), (&json!(false), &json!("3xx")));
    let regex = steps[1]["extract"]["redirected_to"]["regex"].as_str().expect("a pattern");
    let regex = regex::Regex::new(regex).expect("valid");
    for location in ["https://b.test:8443/notes/x1?saved#top", "/notes/x1?saved"] {
        assert_eq!(&regex.captures(location).expect("a path")[1], "notes/x1?saved");
    }
    assert_eq!(
        [&steps[2]["get"], &steps[2]["name"], &steps[3]["submit"]],
        ["/{{ redirected_to }}", "/notes/*", "form"]
    );
    let steps = save("?saved");
    assert_eq!([&steps[1]["check"]["status"], &steps[2]["get"]], ["3xx", "/notes/c9jsrp?saved"]);
}

#[test]
fn a_button_with_a_name_is_kept_although_it_is_the_default() {
    let step = |name: &str| {
        let html = format!("<form method=post><input name=email><button name={name}></button></form>");
        step_after(&html, send("/a/", &format!("email=a&{name}=")))
    };
    assert_eq!(step("add"), json!({ "submit": "form", "fields": { "email": "a" }, "button": "add" }));
    assert_eq!(step("save_19"), json!({ "submit": "form", "fields": { "email": "a" } }));
}
