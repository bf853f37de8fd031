use serde_json::{Value, json};

use super::har_forms::{page, send};
use super::har_requests::{entry, post, redirect, translate};

/// The steps after the creation of page 19, and the notes.
fn after_creation(html: &str, later: &[Value]) -> (Vec<Value>, String) {
    let creation = [redirect("POST /pages/add/", 302, "/pages/19/edit/"), page("/pages/19/edit/", html)];
    let (steps, notes) = translate(&[&creation[..], later].concat());
    (steps.as_array().expect("steps").clone(), notes)
}

#[test]
fn a_created_id_is_used_wherever_its_noun_names_it() {
    let referred = entry("GET /", json!({ "request.headers": { "Referer": "http://a.test/pages/19/edit/?a" } }));
    let (steps, notes) = after_creation(
        "",
        &[
            referred,
            entry("POST /sessions/page/19/ping", json!({})),
            post("application/json", r#"{"pageId": 19, "next": "http://a.test/pages/19/?b"}"#),
            send("/pages/move", "id=19"),
            entry("GET /in?raw&next=%2Fpages%2F19%2F", json!({})),
        ],
    );
    assert_eq!(steps[0]["extract"].as_object().map(serde_json::Map::len), Some(1));
    assert_eq!(steps[2]["headers"]["Referer"], "{{ user.origin }}/pages/{{ id }}/edit/?a");
    assert_eq!(steps[3]["post"], "/sessions/page/{{ id }}/ping");
    assert_eq!(steps[4]["json"], json!({ "pageId": "{{ id | int }}", "next": "{{ user.origin }}/pages/{{ id }}/?b" }));
    assert_eq!(steps[5]["form"], json!({ "id": "{{ id }}" }));
    assert_eq!((&steps[6]["get"], &*notes), (&json!("/in?raw&next=%2Fpages%2F{{ id | urlencode }}%2F"), ""));
}

#[test]
fn the_same_number_under_another_noun_stays_and_its_note_names_the_variable() {
    let note = |field| {
        let stale = "is sent as recorded, but came in the response to POST /pages/add/";
        format!("19 in `{field}` {stale}: if it is that id, write `{{{{ id }}}}`\n")
    };
    for (target, field) in [("/users/19", "url"), ("/a?page=19", "page"), ("/a?pages=19", "pages"), ("/a?id=19", "id")]
    {
        let later = [entry("GET /pages/19/", json!({})), entry(&format!("GET {target}"), json!({}))];
        let (steps, notes) = after_creation("", &later);
        assert!(!steps[3].to_string().contains("{{"), "{}", steps[3]);
        assert_eq!(notes, note(field));
    }
}

#[test]
fn a_path_that_was_sent_before_the_creation_names_something_else() {
    let old = entry("GET /archive/pages/19", json!({}));
    let created = redirect("POST /pages/add/", 302, "/pages/19/edit/");
    assert_eq!(translate(&[old.clone(), created, old]).0[2]["get"], "/archive/pages/19");
}

#[test]
fn an_id_that_only_a_link_shows_is_extracted_from_it() {
    let html = r#"<script>poll("\/drafts\/7\/state")</script>"#;
    let (steps, notes) = after_creation(html, &[entry("POST /drafts/7/publish", json!({}))]);
    assert_eq!(steps[0]["extract"], json!({ "id": { "regex": r"\\?/drafts\\?/(\d+)\b" } }));
    assert_eq!((&steps[1]["post"], &*notes), (&json!("/drafts/{{ id }}/publish"), ""));
}

#[test]
fn of_several_links_only_the_first_and_highest_after_a_write_is_taken() {
    let visit = |first: Value, numbers: [u32; 2]| {
        let list = page("/notes/", &numbers.map(|number| format!("<a href=/notes/{number}/>")).concat());
        let (steps, notes) = translate(&[first, list, entry("GET /notes/20/", json!({}))]);
        (steps.to_string().contains("/notes/{{ id }}/"), notes)
    };
    let saved = || redirect("POST /notes/add/", 302, "/notes/");
    let (is_extracted, notes) = visit(saved(), [20, 9]);
    assert!(is_extracted && notes.contains("taken from the first such link"), "{notes}");
    for numbers in [[9, 20], [20, 21]] {
        let (is_extracted, notes) = visit(saved(), numbers);
        assert!(!is_extracted && notes.contains("20 in `/notes/20` is sent as recorded"), "{notes}");
    }
    assert!(!visit(entry("GET /", json!({})), [20, 9]).0);
}

#[test]
fn the_id_in_the_only_hidden_input_of_a_name_is_extracted_for_that_name() {
    let (input, sent) = ("<input type=hidden name=revision_id value=4>", send("/save", "revision_id=4&user_id=4"));
    let (steps, _) = translate(&[page("/", input), sent.clone()]);
    let from = json!({ "css": "input[name=\"revision_id\"]", "attribute": "value" });
    assert_eq!(steps[0]["extract"], json!({ "revision_id": from }));
    assert_eq!(steps[1]["form"], json!({ "revision_id": "{{ revision_id }}", "user_id": "4" }));
    let (steps, notes) = translate(&[page("/", &input.repeat(2)), sent]);
    assert!(steps[1]["form"]["revision_id"] == "4" && notes.contains("4 in `revision_id` is sent"), "{notes}");
}
