//! The step `submit`: which page it takes, how it fails, and where credentials go. `tests/system/forms.rs` has what it sends.

use std::fs;

use crate::support::akrida::{Akrida, Ended};
use crate::support::site::{Arrival, Site, page, response};

fn respond(arrival: &Arrival) -> Vec<u8> {
    let form = |action: &str| {
        page(&format!(
            "<form method=post action='{action}'><input type=hidden name=token value=hush><input name=user>\
            <input type=password name=password></form>"
        ))
    };
    let path = arrival.line.split(' ').nth(1).unwrap_or_default();
    match path.split_once('?').unwrap_or((path, "")) {
        ("/form" | "/app/form" | "/deep/form", action) => form(action),
        ("/moved", place) => response(302, &format!("Location: {place}\r\n"), ""),
        ("/json", _) => response(200, "Content-Type: application/json\r\n", "{}"),
        ("/json-error", _) => response(500, "Content-Type: application/json\r\n", "{}"),
        ("/down", _) => response(502, "Content-Type: text/plain\r\n", "down"),
        ("/closed", _) => Vec::new(),
        ("/private", _) if arrival.values("authorization") != ["Bearer new"] => response(401, "", ""),
        _ => page("<p>No form"),
    }
}

/// Runs one user. `class` has further keys of its class, each with a comma.
fn run(host: &str, class: &str, steps: &str, arguments: &[&str]) -> Ended {
    let scenario =
        format!("load: {{ users: 1, iterations: 1 }}\nusers: {{ A: {{ {class} tasks: {{ t: [ {steps} ] }} }} }}");
    Akrida::with_scenario(&scenario).run(&[&["-H", host], arguments].concat())
}

/// The notice about requests that could not be built.
fn unsent(ended: &Ended) -> &str {
    let mut notices = ended.summary["notices"].as_array().expect("notices").iter();
    notices
        .find(|notice| notice["code"] == "requests_unsent")
        .and_then(|notice| notice["message"].as_str())
        .unwrap_or_default()
}

fn posts(site: &Site) -> Vec<Arrival> {
    site.take().into_iter().filter(|arrival| arrival.line.starts_with("POST")).collect()
}

#[test]
fn a_form_that_cannot_be_sent_is_a_failure_that_ends_the_task() {
    let site = Site::start(respond);
    for (steps, reason) in [
        ("/json", "no page to take a form from"),
        ("/form, /plain", "on /plain, the page has no form"),
        ("/form, /down", "the last request failed, so there is no page"),
        ("/form, /closed", "the last request failed, so there is no page"),
        ("/form", "the form has no field \"name\"; the page has form (fields: token, user, password; buttons: none)"),
    ] {
        let ended =
            run(&site.url, "", &format!("{steps}, {{ submit: form, fields: {{ name: ann }} }}, POST /after"), &[]);
        assert!(
            unsent(&ended).contains(reason) && unsent(&ended).contains("POST submit form (1: "),
            "{}",
            ended.stdout
        );
        assert_eq!((ended.code, posts(&site).len()), (Some(1), 0), "{steps}");
        assert!(!unsent(&ended).contains("hush"), "{steps}");
    }
}

#[test]
fn a_threshold_names_the_action_below_the_host() {
    let site = Site::start(respond);
    let akrida = Akrida::with_scenario(
        "load: { users: 1, iterations: 3 }\nthresholds: ['requests(POST /login) >= 3']\n\
        users: { A: { tasks: { t: ['/form?login;jsessionid=1?next=2', { submit: form }] } } }",
    );
    let ended = akrida.run(&["-H", &format!("{}/app", site.url)]);
    assert_eq!(ended.code, Some(0), "{}{}", ended.stdout, ended.stderr);
    assert!(!ended.summary.to_string().contains("threshold_name_unknown"), "{}", ended.summary);
    assert_eq!(posts(&site)[0].line, "POST /app/login;jsessionid=1?next=2");
}

#[test]
fn a_threshold_counts_a_missing_form_as_a_failure() {
    let site = Site::start(respond);
    for (allowed, code) in [(3, 0), (2, 1)] {
        let akrida = Akrida::with_scenario(&format!(
            "load: {{ users: 1, iterations: 3 }}\nthresholds: ['failures(login) <= {allowed}']\n\
            users: {{ A: {{ tasks: {{ t: [/plain, {{ submit: form, name: login }}] }} }} }}"
        ));
        let ended = akrida.run(&["-H", &site.url]);
        assert_eq!(ended.code.map(|code| code.min(1)), Some(code), "{}{}", ended.stdout, ended.stderr);
    }
}

#[test]
fn credentials_go_to_no_origin_that_only_a_page_names() {
    let (site, other) = (Site::start(respond), Site::start(respond));
    let class = "auth: { bearer: hush }, headers: { X-Api-Key: hush, Cookie: a=hush, X-Plain: 1 },";
    let leaks = |arrival: &Arrival| arrival.headers.iter().filter(|line| line.contains("hush")).count();
    run(&site.url, class, "/form?/own, { submit: form }", &[]);
    assert_eq!(leaks(&posts(&site)[0]), 3);

    // Nor to that of a page which such a form, or a redirect, has led to.
    let ended = run(
        &site.url,
        class,
        &format!("'/form?{}/form?/again', {{ submit: form }}, {{ submit: form }}", other.url),
        &[],
    );
    assert!(ended.summary.to_string().contains("credentials_withheld"), "{}", ended.summary);
    run(&site.url, class, &format!("'/moved?{}/form?/there', {{ submit: form }}", other.url), &[]);
    let sent = posts(&other);
    assert_eq!(sent.iter().map(|post| (leaks(post), post.values("x-plain").len())).collect::<Vec<_>>(), [(0, 1); 3]);

    let to_other = format!("'/form?{}/there'", other.url);
    let ended = run(&site.url, "", &format!("{to_other}, {{ submit: form, auth: {{ bearer: hush }} }}"), &[]);
    assert!(unsent(&ended).contains("the step's credentials are not sent to another origin"), "{}", ended.stdout);
    let allowed = site.url.trim_start_matches("http://");
    let ended = run(&site.url, "", &format!("{to_other}, {{ submit: form }}"), &["--allow-host", allowed]);
    assert_eq!((ended.total("failures"), other.take().len()), (1, 0), "{:?}", ended.errors());
}

#[test]
fn the_page_is_not_revealed_to_the_origin_of_a_redirect() {
    let (site, other) = (Site::start(respond), Site::start(respond));
    run(&site.url, "", &format!("'/form?/moved?{}/there', {{ submit: form }}", other.url), &[]);
    let arrival = &other.take()[0];
    assert_eq!((arrival.values("origin"), arrival.values("referer")), (vec![], vec![]));
}

#[test]
fn origin_and_referer_follow_the_headers_of_the_scenario() {
    let site = Site::start(respond);
    let class = "headers: { Host: shop.test, Content-Type: application/json },";
    let steps = "'/form?http://shop.test/a', { submit: form }, /form, { submit: form, headers: { Origin: own, Referer: null } }";
    run(&site.url, class, steps, &[]);
    let sent = posts(&site);
    let headers =
        |post: &Arrival| ["host", "origin", "referer", "content-type"].map(|name| post.values(name).join("|"));
    let form = "application/x-www-form-urlencoded";
    assert_eq!(headers(&sent[0]), ["shop.test", "http://shop.test", "http://shop.test/form?http://shop.test/a", form]);
    assert_eq!(headers(&sent[1]), ["shop.test", "own", "", form]);
}

#[test]
fn the_same_form_is_sent_again_after_logging_in() {
    let site = Site::start(respond);
    let class =
        "variables: { key: old }, auth: { bearer: '{{ key }}' }, on_unauthorized: [/plain, { set: { key: new } }],";
    let ended = run(&site.url, class, "/form?/private, { submit: form }", &[]);
    let sent: Vec<_> = posts(&site).iter().map(Arrival::summary).collect();
    assert_eq!((ended.code, sent), (Some(0), vec!["POST /private token=hush&user=&password=".to_owned(); 2]));
}

#[test]
fn a_typed_password_is_masked() {
    let site = Site::start(respond);
    let steps = "/form?/down, { submit: form, fields: { password: '{{ word }}' } }, { log: 'typed {{ word }}' }";
    let ended = run(&site.url, "variables: { word: opensesame },", steps, &[]);
    assert!(posts(&site)[0].summary().ends_with("password=opensesame") && ended.stderr.contains("typed ***"));
    assert!(![ended.summary.to_string(), ended.stdout, ended.stderr].concat().contains("opensesame"));
}

#[test]
fn a_long_file_arrives_between_its_fields_with_each_client() {
    let site = Site::start(|_| {
        page(
            "<form method=post enctype=multipart/form-data><input name=a><input type=file name=f><input name=z></form>",
        )
    });
    let content: String = (0..100_000).map(|number| format!("{number} ")).collect();
    let fields = "{ a: '{{ user.index }}', f: { file: long.bin }, z: end }";
    for client in ["builtin", "awc"] {
        let akrida = Akrida::with_scenario(&format!(
            "load: {{ users: 1, iterations: 1 }}\nconnection: {{ client: {client} }}\n\
            users: {{ A: {{ tasks: {{ t: [ {{ post: /, multipart: {fields} }}, {{ submit: form, fields: {fields} }} ] }} }} }}"
        ));
        fs::write(akrida.directory().join("long.bin"), &content).expect("a file");
        assert_eq!(akrida.run(&["-H", &site.url]).code, Some(0));
        let part = |head: &str, text: &str| {
            format!("--akrida-part-5e1b7c0f9d2a4863\r\nContent-Disposition: form-data; name={head}\r\n\r\n{text}\r\n")
        };
        let file = part("\"f\"; filename=\"long.bin\"\r\nContent-Type: application/octet-stream", &content);
        let expected =
            [&*part("\"a\"", "0"), &file, &part("\"z\"", "end"), "--akrida-part-5e1b7c0f9d2a4863--\r\n"].concat();
        let sent = posts(&site);
        assert!(sent.len() == 2 && sent.iter().all(|post| post.body == expected.as_bytes()), "{client}");
    }
}

mod extended {
    use super::*;

    #[test]
    fn the_form_is_that_of_the_last_page() {
        let site = Site::start(respond);
        for (class, steps, action) in [
            ("", "/form?/a, /form?/b", "/b"),
            ("", "/moved?/deep/form?next", "/deep/next"),
            ("", "/form?/a, /json, /json-error, HEAD /plain, { parallel: [/plain, /form?/b] }", "/a"),
            ("on_start: [/form?/a],", "/json", "/a"),
            ("", "/form?/form?/second, { submit: form }", "/second"),
        ] {
            run(&site.url, class, &format!("{steps}, {{ submit: form, fields: {{ user: ann }} }}"), &[]);
            let last = posts(&site).pop().map(|post| post.summary());
            assert_eq!(last, Some(format!("POST {action} token=hush&user=ann&password=")), "{steps}");
        }
    }
}
