//! HEAD, which is GET without the body, and methods that a path does not have.

use std::io::{Read, Write};
use std::time::Duration;

use super::served_master::Master;
use crate::support::raw_http::{connect, get, request, send};

/// All that comes in answer to HEAD.
pub(crate) fn head(url: &str, path: &str) -> String {
    let mut stream = connect(url).unwrap();
    stream.write_all(&request("HEAD", path, &[], b"")).unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    answer
}

#[test]
fn head_is_answered_as_get_without_the_body() {
    let (leader, follower) = (Master::leader(), Master::start("follower", Duration::from_secs(20)));
    follower.fake.follows(Some(leader.port));
    leader.start_run();
    for path in ["/", "/stats/requests", "/exceptions", "/worker-count", "/api/v1/runs", "/api/v1/openapi.json", "/x"] {
        for master in [&leader, &follower] {
            let (whole, head) = (get(&master.url, path), head(&master.url, path));
            assert!(head.starts_with(&format!("HTTP/1.1 {} ", whole.status)), "{path}: {head}");
            assert!(head.contains(&format!("\r\ncontent-length: {}\r\n", whole.body.len())), "{path}: {head}");
            assert!(head.ends_with("\r\n\r\n"), "{path}: {head}");
        }
    }
}

#[test]
fn who_asks_for_a_head_changes_nothing() {
    let leader = Master::leader();
    leader.start_run();
    for path in ["/stop", "/stats/reset"] {
        let head = head(&leader.url, path);
        assert!(head.starts_with("HTTP/1.1 405 ") && head.contains("\r\nallow: GET, POST\r\n"), "{path}: {head}");
    }
    assert_eq!(leader.orders(), ["Start"]);
}

#[test]
fn a_refused_method_is_answered_with_those_that_are_not() {
    let leader = Master::leader();
    for (method, path, allowed) in [
        ("GET", "/swarm", "POST"),
        ("POST", "/stats/requests", "GET, HEAD"),
        ("DELETE", "/api/v1/runs", "POST, GET, HEAD"),
        ("DELETE", "/stop", "GET, POST"),
        ("POST", "/ready", "GET, OPTIONS, HEAD"),
    ] {
        let refused = send(&leader.url, method, path, &[], b"").unwrap();
        assert_eq!((refused.status, refused.header("allow")), (405, Some(allowed)), "{method} {path}");
        assert_eq!(refused.json()["error"], "method_not_allowed", "{method} {path}");
    }
}
