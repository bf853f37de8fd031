//! Refused requests: the reason is given in JSON, and nothing that comes over a socket does harm.

use std::io::{ErrorKind, Read, Write};
use std::time::Instant;

use akrida::api::StartRun;
use akrida::web::{ControlError, MemberChange};
use akrida_api::RunParams;
use akrida_config::limits::WEB_HEAD_WAIT;
use akrida_model::bundle::Bundle;
use akrida_state::command::Refusal;
use akrida_web::limits;

use super::fake_scenario::bundle;
use super::served_master::Master;
use crate::support::raw_http::{connect, get, send};

#[test]
fn refusals_have_a_status_and_a_word() {
    let leader = Master::leader();
    for (failure, status, word) in [
        (ControlError::Refused(Refusal::RunIsActive), 409, "run_is_active"),
        (ControlError::Refused(Refusal::NoWorkers), 503, "no_workers"),
        (ControlError::Impossible("no".to_owned()), 409, "impossible"),
    ] {
        leader.fake.behind().failures.push_back(failure.clone());
        let refused = leader.post("/api/v1/runs", &[], b"{}");
        assert_eq!((refused.status, refused.json()["error"].as_str().unwrap()), (status, word));
        assert_eq!(refused.json()["reason"], failure.to_string());
        assert_eq!(refused.header("retry-after").is_some(), status == 503);
    }
}

#[test]
fn whoever_cleans_up_may_stop_a_run_that_is_over() {
    let leader = Master::leader();
    let run = leader.start_run();
    let stop = |run: &str| leader.post(&format!("/api/v1/runs/{run}/stop"), &[], b"").status;
    assert_eq!(stop(&run), 200);
    leader.fake.behind().failures.push_back(ControlError::Refused(Refusal::RunIsStopping));
    assert_eq!(stop(&run), 200, "it is about to be over");
    leader.fake.end_run();
    assert_eq!([stop(&run), stop("0000000000000001")], [200, 404]);
}

#[test]
fn an_order_for_another_run_does_not_reach_the_active_one() {
    let leader = Master::leader();
    let run = leader.start_run();
    for path in ["0000000000000001/stop", "0000000000000001/reset", "x/stop", "%00/stop", "0000000000000001/edit"] {
        let body = br#"{"users":1,"spawn_rate_per_s":1.0}"#;
        assert_eq!(leader.post(&format!("/api/v1/runs/{path}"), &[], body).status, 404, "{path}");
    }
    let edit = |body: &str| leader.post(&format!("/api/v1/runs/{run}/edit"), &[], body.as_bytes()).status;
    assert_eq!(edit(r#"{"users":3,"spawn_rate_per_s":1.5}"#), 200);
    for bad in [r#"{"users":3}"#, r#"{"users":3,"spawn_rate_per_s":0}"#, r#"{"users":1e12,"spawn_rate_per_s":1}"#] {
        assert_eq!(edit(bad), 400, "{bad}");
    }
    assert_eq!(leader.orders(), ["Start", "Edit"]);
}

#[test]
fn who_asks_for_an_impossible_rate_is_told_what_is_allowed() {
    let leader = Master::leader();
    let run = leader.start_run();
    let body = br#"{"users":1,"spawn_rate_per_s":1e9}"#;
    let refused = leader.post(&format!("/api/v1/runs/{run}/edit"), &[], body);
    assert_eq!(refused.json()["reason"], "the rate is out of range; allowed: more than 0, up to 1000000 a second");
}

#[test]
fn a_list_is_no_body() {
    let leader = Master::leader();
    for body in ["[]", " \n[1]", "null"] {
        assert_eq!(leader.post("/api/v1/runs", &[], body.as_bytes()).status, 400, "{body}");
    }
    assert!(leader.orders().is_empty());
}

#[test]
fn bodies_are_bounded() {
    let leader = Master::leader();
    let run = leader.start_run();
    let large = vec![b' '; limits::WEB_BODY_BYTES_MAX + 1];
    for path in [&format!("/api/v1/runs/{run}/edit"), "/swarm", "/api/v1/cluster/add"] {
        let refused = leader.post(path, &[], &large);
        assert_eq!((refused.status, &refused.json()["error"]), (413, &"too_large".into()), "{path}");
    }
    let started = leader.post("/api/v1/runs", &[], &large);
    assert_eq!(started.status, 400, "a start may be larger: {}", started.text());
}

#[test]
fn a_master_that_nobody_can_reach_is_not_added() {
    let leader = Master::leader();
    for bad in [
        r#"{"name":"","host":"m4","port":1,"web_port":2}"#,
        r#"{"name":"../m4","host":"m4","port":1,"web_port":2}"#,
        r#"{"name":"m4","host":"","port":1,"web_port":2}"#,
        r#"{"name":"m4","host":"m4","port":0,"web_port":2}"#,
        r#"{"name":"m4","host":"m4","port":1,"web_port":0}"#,
    ] {
        assert_eq!(leader.post("/api/v1/cluster/add", &[], bad.as_bytes()).status, 400, "{bad}");
    }
    assert!(leader.fake.behind().changes.is_empty());
}

#[test]
fn what_is_no_start_is_refused() {
    let leader = Master::leader();
    let msgpack = |body: &[u8]| {
        let headers = [("content-type", "application/msgpack")];
        send(&leader.url, "POST", "/api/v1/runs", &headers, body).unwrap().status
    };
    let deep = [vec![0x91; 100_000], vec![0xc0]].concat();
    for body in [&b"\xff\xff\xff\xff\xff"[..], b"\xdf\xff\xff\xff\xff", b"\xc6\xff\xff\xff\xff", b"\x91", &deep] {
        assert_eq!(msgpack(body), 400);
    }
    for body in ["", "{", "null", r#"{"users":-1}"#, r#"{"bundle":{}}"#, r#"{"spawn_rate_per_s":-1}"#] {
        assert_eq!(leader.post("/api/v1/runs", &[], body.as_bytes()).status, 400, "{body}");
    }
    let form = send(&leader.url, "POST", "/api/v1/runs", &[("content-type", "text/plain")], b"x").unwrap();
    assert_eq!(form.status, 415);
    assert!(leader.orders().is_empty());
    let start = akrida::api::StartRun { bundle: Some(bundle().into()), ..serde_json::from_str("{}").unwrap() };
    assert_eq!(msgpack(&rmp_serde::to_vec_named(&start).unwrap()), 201);
}

#[test]
fn paths_and_methods_that_are_none_are_said_to_be() {
    let leader = Master::leader();
    for (method, path, status) in [
        ("GET", "/nothing", 404),
        ("GET", "/api/v1/runs/x", 404),
        ("GET", "/api/v1/runs/0000000000000001/view", 404),
        ("GET", "/api/v1/runs/current/view", 404),
        ("GET", "/api/v1/runs/current/view?wait_ms=-1", 400),
        ("GET", "/api/v1/runs/%ff%fe", 404),
        ("DELETE", "/api/v1/runs", 405),
        ("GET", "/swarm", 405),
        ("POST", "/ready", 405),
    ] {
        let reply = send(&leader.url, method, path, &[], b"").unwrap();
        assert_eq!(reply.status, status, "{method} {path}");
        assert_eq!(reply.header("cache-control"), Some("no-store"), "{method} {path}");
    }
}

#[test]
fn pages_of_other_sites_change_nothing() {
    let leader = Master::leader();
    let run = leader.start_run();
    // The host of all requests here is `localhost`.
    for elsewhere in [
        ("sec-fetch-site", "cross-site"),
        ("sec-fetch-site", "same-site"),
        ("origin", "https://evil.test"),
        ("origin", "http://localhost:1"),
        ("origin", "http://localhost.evil.test"),
        ("origin", "null"),
        ("origin", ""),
    ] {
        let elsewhere = [elsewhere];
        for path in ["/stop", "/swarm", "/api/v1/cluster/remove", &format!("/api/v1/runs/{run}/stop")] {
            assert_eq!(leader.post(path, &elsewhere, b"").status, 403, "{elsewhere:?} {path}");
        }
        for path in ["/stop", "/stats/reset"] {
            assert_eq!(send(&leader.url, "GET", path, &elsewhere, b"").unwrap().status, 403, "{elsewhere:?} {path}");
        }
        assert_eq!(send(&leader.url, "GET", "/api/v1/cluster", &elsewhere, b"").unwrap().status, 200);
    }
    // Encoded, it is the same path; and over plain HTTP browsers say nothing of the site of a page that shows an image.
    let encoded = send(&leader.url, "GET", "/st%6Fp", &[("sec-fetch-site", "cross-site")], b"").unwrap();
    assert_eq!(encoded.status, 403);
    let browser = ("user-agent", "Mozilla/5.0 (X11; Linux x86_64)");
    for image in [&[browser][..], &[browser, ("referer", "http://evil.test/stop?http://localhost/")]] {
        assert_eq!(send(&leader.url, "GET", "/stop", image, b"").unwrap().status, 403, "{image:?}");
    }
    // A link to the form to sign in can have it lead a browser anywhere here.
    let led = |from: &str| {
        let headers = [("sec-fetch-mode", "navigate"), ("sec-fetch-site", from)];
        send(&leader.url, "GET", "/stats/reset", &headers, b"").unwrap().status
    };
    assert_eq!([led("same-origin"), led("same-site"), led("cross-site")], [403; 3]);
    assert_eq!(leader.orders(), ["Start"]);
    assert_eq!(led("none"), 200, "somebody typed the address");
    for own in [("referer", "http://localhost/"), ("referer", "http://localhost")] {
        assert_eq!(send(&leader.url, "GET", "/stats/reset", &[browser, own], b"").unwrap().status, 200, "{own:?}");
    }
    for own in [("sec-fetch-site", "same-origin"), ("sec-fetch-site", "none"), ("origin", "https://localhost")] {
        assert_eq!(leader.post("/stats/reset", &[own], b"").status, 200, "{own:?}");
    }
}

#[test]
fn what_a_client_says_never_becomes_a_header() {
    let evil = "a\r\nx-evil: 1\r\n\r\n<script>";
    let leader = Master::leader();
    let bundle = Bundle { name: evil.into(), ..bundle() };
    let params = RunParams { profile: Some(evil.to_owned()), ..RunParams::default() };
    let start = StartRun { bundle: Some(bundle.into()), params, ..StartRun::default() };
    let started = leader.post("/api/v1/runs", &[], &serde_json::to_vec(&start).unwrap());
    assert_eq!(started.status, 201, "{}", started.text());
    for path in ["/stats/requests/csv", "/stats/failures/csv", "/stats/report?download=1"] {
        let reply = get(&leader.url, path);
        assert_eq!((reply.status, reply.header("x-evil")), (200, None), "{path}");
        assert!(reply.header("content-disposition").is_some_and(|name| name.contains("x-evil")), "{path}");
    }
}

#[test]
fn whoever_sends_too_slowly_is_cut_off_and_holds_nobody_up() {
    let leader = Master::leader();
    let began = Instant::now();
    let mut slow: Vec<_> = (0..50).map(|_| connect(&leader.url).unwrap()).collect();
    // The timeout holds for each request of a connection, not only for its first.
    slow[0].write_all(b"HEAD /health HTTP/1.1\r\nhost: a\r\n\r\n").unwrap();
    slow[0].read_exact(&mut [0; 12]).unwrap();
    slow.iter_mut().for_each(|stream| stream.write_all(b"POST /stop HTTP/1.1\r\nhost: a\r\nx-slow: ").unwrap());
    assert_eq!(get(&leader.url, "/api/v1/runs").status, 200);
    assert!(began.elapsed() < WEB_HEAD_WAIT, "others are served meanwhile");
    for mut stream in slow {
        // With an answer or without, but before the test itself is tired of waiting.
        let ended = stream.read_to_end(&mut Vec::new()).map_err(|error| error.kind());
        assert_ne!(ended, Err(ErrorKind::WouldBlock), "it is not cut off");
    }
    assert_eq!(leader.orders(), [""; 0]);
}

#[test]
fn members_are_changed_by_name() {
    let leader = Master::leader();
    for (path, body) in
        [("transfer", r#"{"to":"m2"}"#), ("remove", r#"{"name":"m3"}"#), ("replace", r#"{"name":"m1"}"#)]
    {
        assert_eq!(leader.post(&format!("/api/v1/cluster/{path}"), &[], body.as_bytes()).status, 200);
    }
    let refused = leader.post("/api/v1/cluster/remove", &[], br#"{"name":"unknown"}"#);
    assert_eq!((refused.status, &refused.json()["reason"]), (409, &"there is no master unknown".into()));
    let expected = [
        MemberChange::Transfer("m2".to_owned()),
        MemberChange::Remove("m3".to_owned()),
        MemberChange::Replace("m1".to_owned()),
    ];
    assert_eq!(leader.fake.behind().changes, expected);
}

#[test]
fn a_worker_is_let_in_again_by_name_and_the_audit_hears_of_it() {
    let leader = Master::leader();
    let readmit = |body: &[u8]| leader.post("/api/v1/workers/readmit", &[], body);
    assert_eq!(readmit(br#"{"name":"w"}"#).status, 200);
    let refused = readmit(br#"{"name":"unknown"}"#);
    assert_eq!((refused.status, &refused.json()["error"]), (404, &"no_such_worker".into()));
    let ordered = leader.fake.behind().orders[0].clone();
    let author = ordered.1.and_then(|request| request.author).unwrap();
    assert_eq!((&*ordered.0, &*author.what), ("Readmit", "POST /api/v1/workers/readmit"));
}

#[test]
fn garbage_on_the_wire_ends_its_connection_and_nothing_else() {
    let leader = Master::leader();
    for garbage in [
        &b"\x16\x03\x01\x02\x00"[..],
        b"GET / HTTP/1.1\r\ncontent-length: x\r\n\r\n",
        b"POST /swarm HTTP/1.1\r\nhost: a\r\ntransfer-encoding: chunked\r\n\r\nzz\r\n",
        b"GET \x00 HTTP/9.9\r\n\r\n",
    ] {
        let mut stream = connect(&leader.url).unwrap();
        stream.write_all(garbage).unwrap();
        stream.shutdown(std::net::Shutdown::Write).unwrap();
        let mut answer = Vec::new();
        // The server may reset the connection, or answer first.
        let _ = stream.read_to_end(&mut answer);
    }
    assert_eq!(get(&leader.url, "/health").status, 200);
}
