//! Access control: who is admitted, to what, and how they prove who they are.

use std::collections::BTreeSet;
use std::thread;

use akrida::config::credentials::{Proof, WebUser};
use akrida::config::secret::Secret;
use akrida_state::access::{AccessChange, Role, SecretHash};
use akrida_state::audit::Author;
use akrida_web::limits;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use sha2::{Digest, Sha256};

use super::fake_scenario::SCENARIO;
use super::served_master::Master;
use crate::support::feed::Feed;
use crate::support::raw_http::{Reply, send};

/// One of each role.
pub(super) fn users() -> [WebUser; 2] {
    let user = |name: &str, role| {
        let proof = Proof::Password(Secret::new(format!("{name}'s password")));
        WebUser { name: name.to_owned(), proof, role }
    };
    [user("ann", Role::Operator), user("bob", Role::Viewer)]
}

fn leader() -> Master {
    let leader = Master::asking("leader", &users());
    leader.fake.leads();
    leader
}

fn login(master: &Master, user: &str, password: &str) -> Reply {
    let body = serde_json::json!({"user": user, "password": password}).to_string();
    master.post("/api/v1/login", &[], body.as_bytes())
}

/// The cookie of a new session.
pub(super) fn cookie(master: &Master, user: &str) -> String {
    let reply = login(master, user, &format!("{user}'s password"));
    assert_eq!((reply.status, &reply.json()["name"]), (200, &user.into()), "{}", reply.text());
    reply.header("set-cookie").expect("a cookie").split(';').next().unwrap().to_owned()
}

pub(super) fn basic(user: &str, password: &str) -> String {
    format!("Basic {}", BASE64_STANDARD.encode(format!("{user}:{password}")))
}

/// Every path that the web port knows, taken from where they are registered.
fn paths() -> BTreeSet<String> {
    let sources = [
        include_str!("../../../crates/web/src/routes.rs"),
        include_str!("../../../crates/web/src/documents.rs"),
        include_str!("../../../crates/api/src/paths.rs"),
    ];
    let literals = sources.iter().flat_map(|text| text.split('"').skip(1).step_by(2));
    let paths = literals.filter(|text| text.starts_with('/') && !text.contains(char::is_whitespace));
    paths.map(|path| path.replace("{id}", "0000000000000001").replace("{name}", "x.js")).collect()
}

/// What everybody may see.
const OPEN: [&str; 10] = [
    "/api/v1/login/methods",
    "/health",
    "/health/live",
    "/ready",
    "/health/ready",
    "/leader",
    "/health/leader",
    "/login",
    "/icon.svg",
    "/assets/x.js",
];

/// What brings its own proof: a password, an issuer's answer, a confirmed code, a join token or a node's signature.
const LOGINS: [&str; 6] = [
    "/api/v1/login",
    "/api/v1/login/device",
    "/api/v1/login/sso",
    "/api/v1/login/sso/finish",
    "/api/v1/cluster/join",
    "/api/v1/cluster/renew",
];

/// With these, any user manages their own credentials.
const OWN: [&str; 5] = [
    "/api/v1/logout",
    "/api/v1/tokens",
    "/api/v1/tokens/revoke",
    "/api/v1/login/device/show",
    "/api/v1/login/device/confirm",
];

#[test]
fn without_a_login_every_path_is_closed() {
    let leader = leader();
    let paths = paths();
    assert!(paths.len() > 35 && paths.contains("/swarm") && paths.contains("/stats/requests/csv"), "{paths:?}");
    for path in &paths {
        for method in ["GET", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"] {
            let is_open = OPEN.contains(&path.as_str()) && ["GET", "OPTIONS"].contains(&method);
            if is_open || (LOGINS.contains(&path.as_str()) && method == "POST") {
                continue;
            }
            let reply = send(&leader.url, method, path, &[], b"").unwrap();
            assert_eq!(reply.status, 401, "{method} {path}");
            assert_eq!(reply.json()["error"], "not_let_in");
            assert!(reply.header("www-authenticate").is_some() && reply.header("cache-control") == Some("no-store"));
        }
    }
    assert!(leader.orders().is_empty());
}

#[test]
fn other_ways_to_write_a_path_lead_nowhere() {
    let master = Master::leading_below_asking("/locust", &users());
    for path in [
        "/%61pi/v1/runs",
        "/api%2Fv1/runs",
        "/locust/api/v1/runs",
        "/locust/%73top",
        "/locust//stop",
        "//stop",
        "/./stop",
        "/assets/../stop",
        "/assets/..%2fstop",
        "/assets/%2e%2e/stop",
        "/health/../api/v1/runs",
        "/health/../stop",
        "/login/../stop",
        "/login/stop",
        "/stop/",
        "/stop?x=/health",
        "/stop;/health",
        "/STOP",
        "/",
    ] {
        for method in ["GET", "POST"] {
            let reply = send(&master.url, method, path, &[], b"").unwrap();
            // Something below the files of the pages is answered with what is there: nothing.
            let is_file = path.starts_with("/assets/") && method == "GET" && [404, 503].contains(&reply.status);
            assert!(reply.status == 401 || is_file, "{method} {path}: {}", reply.status);
        }
    }
    for target in ["http://localhost/stop", "http://x/health/../stop", "*", "stop"] {
        let reply = send(&master.url, "GET", target, &[], b"");
        assert!(reply.is_err() || [400, 401, 404].contains(&reply.unwrap().status), "{target}");
    }
    assert!(master.orders().is_empty());
}

#[test]
fn a_viewer_changes_nothing() {
    let leader = leader();
    let viewer = cookie(&leader, "bob");
    let viewer = [("cookie", viewer.as_str())];
    for path in &paths() {
        let own = LOGINS.contains(&path.as_str()) || OWN.contains(&path.as_str());
        for method in ["POST", "PUT", "PATCH", "DELETE"].into_iter().filter(|method| !(own && *method == "POST")) {
            let reply = send(&leader.url, method, path, &viewer, b"").unwrap();
            assert_eq!((reply.status, &reply.json()["error"]), (403, &"role".into()), "{method} {path}");
        }
    }
    for path in [
        "/stop",
        "/stats/reset",
        "/st%6fp",
        "/api/v1/cluster/snapshot",
        "/api/v1/cluster/digest",
        "/api/v1/cluster/config",
        "/api/v1/cluster/tokens",
        "/api/v1/audit",
        "/api/v1/people",
    ] {
        assert_eq!(send(&leader.url, "GET", path, &viewer, b"").unwrap().status, 403, "{path}");
    }
    for path in ["/api/v1/runs", "/api/v1/cluster", "/stats/requests", "/exceptions", "/worker-count"] {
        assert_eq!(send(&leader.url, "GET", path, &viewer, b"").unwrap().status, 200, "{path}");
    }
    assert!(leader.orders().is_empty());
    let operator = cookie(&leader, "ann");
    assert_eq!(leader.post("/api/v1/runs", &[("cookie", &operator)], b"{}").status, 201);
}

#[test]
fn a_viewer_does_not_read_the_text_of_the_scenario() {
    let leader = leader();
    for (user, text) in [("ann", serde_json::json!(SCENARIO)), ("bob", serde_json::Value::Null)] {
        let authorization = basic(user, &format!("{user}'s password"));
        let headers = [("authorization", authorization.as_str())];
        let shown = send(&leader.url, "GET", "/api/v1/scenario", &headers, b"").unwrap().json();
        assert_eq!((&shown["text"], &shown["name"]), (&text, &"own.yml".into()), "{user}");
    }
}

#[test]
fn a_session_begins_with_a_password_and_ends_on_all_masters() {
    let (leader, follower) = (leader(), Master::asking("follower", &users()));
    follower.fake.follows(Some(leader.port));
    // Signed in through the one that has not applied it.
    let reply = login(&follower, "ann", "ann's password");
    assert!(!reply.text().contains("secret"), "{}", reply.text());
    let set = reply.header("set-cookie").expect("a cookie").to_owned();
    assert!(set.contains("HttpOnly") && set.contains("SameSite=Strict") && set.contains("Path=/"), "{set}");
    let cookie = set.split(';').next().unwrap();
    let session = |master: &Master| send(&master.url, "GET", "/api/v1/session", &[("cookie", cookie)], b"").unwrap();
    for master in [&follower, &leader] {
        let known = session(master);
        assert_eq!(known.json(), serde_json::json!({"name": "ann", "role": "operator", "may_sign_out": true}));
    }
    assert_eq!(follower.post("/api/v1/runs", &[("cookie", cookie)], b"{}").status, 201);
    let mut feed = Feed::try_open(&leader.url, None, &[("cookie", cookie)]).expect("a feed");
    assert!(feed.next().is_some());
    let left = follower.post("/api/v1/logout", &[("cookie", cookie)], b"");
    assert_eq!(left.status, 204);
    assert!(left.header("set-cookie").expect("a cookie").contains("Max-Age=0"));
    assert_eq!([session(&leader).status, session(&follower).status], [401, 401]);
    while feed.next().is_some() {}
    assert_eq!(Feed::try_open(&leader.url, None, &[("cookie", cookie)]).err(), Some(401));
    let log = leader.fake.audit_text();
    assert_eq!(log, ["ann sign out", "ann sign in"]);
}

#[test]
fn a_clock_that_has_jumped_ends_no_session_and_no_token() {
    let leader = leader();
    let cookie = cookie(&leader, "ann");
    let made = leader.post("/api/v1/tokens", &[("cookie", &cookie)], br#"{"name":"ci","role":"viewer","days":1}"#);
    let token = format!("Bearer {}", made.json()["token"].as_str().expect("a token"));
    let status = |who: (&str, &str)| send(&leader.url, "GET", "/api/v1/runs", &[who], b"").unwrap().status;
    let statuses = || [status(("cookie", &cookie)), status(("authorization", &token))];
    assert_eq!(statuses(), [200, 200]);
    leader.fake.behind().has_clock_jumped = false;
    assert_eq!(statuses(), [401, 401], "by a clock that can be trusted their time is over");
}

#[test]
fn whoever_is_wrong_learns_nothing_and_has_to_wait() {
    let leader = leader();
    let wrong: Vec<(u16, String)> =
        [("ann", "x"), ("nobody", "ann's password"), ("ann", ""), ("", ""), ("bob", "ann's password")]
            .into_iter()
            .map(|(user, password)| {
                let reply = login(&leader, user, password);
                assert_eq!(reply.header("set-cookie"), None);
                (reply.status, reply.text().to_owned())
            })
            .collect();
    assert!(wrong.iter().all(|reply| *reply == wrong[0]) && wrong[0].0 == 401, "{wrong:?}");
    let mut tried = wrong.len() as u32;
    let refused = loop {
        let reply = login(&leader, "ann", "x");
        if reply.status != 401 {
            break reply;
        }
        tried += 1;
        assert!(tried <= 2 * limits::WRONG_PASSWORDS_OF_ADDRESS_MAX, "there is no end");
    };
    assert_eq!((refused.status, &refused.json()["error"]), (429, &"too_many_attempts".into()));
    assert!(refused.header("retry-after").is_some());
    assert!(tried >= limits::WRONG_PASSWORDS_OF_ADDRESS_MAX);
    assert!(leader.fake.audit_text().iter().all(|line| !line.contains("password")));
    // What a client says of its address is worth nothing.
    for header in ["x-forwarded-for", "x-akrida-client", "forwarded", "x-real-ip"] {
        let headers = [(header, "1.2.3.4 http 00"), ("authorization", &basic("ann", "x"))];
        // One may have been forgiven meanwhile.
        let status = || send(&leader.url, "GET", "/api/v1/runs", &headers, b"").unwrap().status;
        assert!((0..limits::WRONG_PASSWORDS_OF_ADDRESS_MAX).any(|_| status() == 429), "{header}");
    }
}

#[test]
fn programs_send_name_and_password_with_each_request() {
    let (leader, follower) = (leader(), Master::asking("follower", &users()));
    follower.fake.follows(Some(leader.port));
    let (ann, bob) = (basic("ann", "ann's password"), basic("bob", "bob's password"));
    for master in [&leader, &follower] {
        let run = master.post("/api/v1/runs", &[("authorization", &ann), ("idempotency-key", "k")], b"{}");
        assert_eq!(run.status, 201, "{}", run.text());
        assert_eq!(master.post("/stop", &[("authorization", &bob)], b"").status, 403);
    }
    assert_eq!(leader.orders(), ["Start", "Start"], "the second is known by its key");
    for bad in [basic("ann", "bob's password"), "Bearer akrida_x".to_owned(), "Basic x".to_owned(), "x".to_owned()] {
        let headers = [("authorization", bad.as_str())];
        assert_eq!(send(&follower.url, "GET", "/api/v1/runs", &headers, b"").unwrap().status, 401, "{bad}");
    }
}

#[test]
fn many_programs_behind_one_address_are_let_in_at_once() {
    let leader = leader();
    let ann = basic("ann", "ann's password");
    let headers = [("authorization", ann.as_str())];
    let ask = || send(&leader.url, "GET", "/api/v1/runs", &headers, b"").unwrap().status;
    let statuses = thread::scope(|scope| {
        let asked: Vec<_> = (0..20).map(|_| scope.spawn(ask)).collect();
        asked.into_iter().map(|asked| asked.join().unwrap()).collect::<Vec<_>>()
    });
    assert_eq!(statuses, [200; 20]);
}

#[test]
fn a_key_is_bound_to_whoever_used_it() {
    let leader = Master::asking(
        "leader",
        &[users(), users().map(|user| WebUser { name: format!("{}2", user.name), ..user })].concat(),
    );
    leader.fake.leads();
    let start = |user: &str, password: &str| {
        leader
            .post("/api/v1/runs", &[("authorization", &basic(user, password)), ("idempotency-key", "k")], b"{}")
            .status
    };
    assert_eq!(start("ann", "ann's password"), 201);
    assert_eq!(start("ann2", "ann's password"), 422);
}

#[test]
fn a_repeated_revocation_is_answered_as_the_first_one() {
    let leader = leader();
    let ann = basic("ann", "ann's password");
    let post = |path: &str, key: &str, body: &str| {
        leader.post(path, &[("authorization", &ann), ("idempotency-key", key)], body.as_bytes())
    };
    let token = r#"{"name":"ci","role":"viewer"}"#;
    assert_eq!(post("/api/v1/tokens", "a", token).status, 201);
    // It is shown once, so a repeat can only say how to get another one.
    let taken = post("/api/v1/tokens", "a", token);
    assert_eq!((taken.status, &taken.json()["error"]), (409, &"token_exists".into()));
    assert!(taken.text().contains("revoke the token and create it again"), "{}", taken.text());
    let revoke = |key: &str| post("/api/v1/tokens/revoke", key, r#"{"name":"ci"}"#).status;
    assert_eq!([revoke("b"), revoke("b"), revoke("c")], [200, 200, 404]);
    let log = ["ann revoke token", "ann revoke token", "ann make token", "ann make token"];
    assert_eq!(leader.fake.audit_text(), log, "the repeat did nothing");
}

#[test]
fn a_header_of_masters_opens_nothing() {
    let leader = leader();
    for headers in [
        &[("x-akrida-forwarded", "follower")][..],
        &[("x-akrida-forwarded", "follower"), ("x-akrida-client", "127.0.0.1 https 00")],
        &[("x-forwarded-for", "127.0.0.1"), ("x-forwarded-user", "ann")],
    ] {
        assert_eq!(send(&leader.url, "POST", "/stop", headers, b"").unwrap().status, 401, "{headers:?}");
    }
}

#[test]
fn whoever_is_not_named_any_more_or_has_another_password_is_out() {
    let leader = leader();
    let cookie = cookie(&leader, "bob");
    let hash = SecretHash(Sha256::digest(cookie.split('=').nth(1).unwrap()).into());
    let [ann, bob] = users();
    let changed = WebUser { proof: Proof::Password(Secret::new("another")), ..bob.clone() };
    // As after a start with another configuration.
    for (users, status) in [(vec![ann.clone()], 401), (vec![ann.clone(), changed], 401), (vec![ann, bob], 200)] {
        let other = Master::asking("other", &users);
        other.fake.leads();
        let author = Author { who: "bob".into(), ..Author::default() };
        other.fake.change_access_now(AccessChange::OpenSession { hash }, author);
        let reply = send(&other.url, "GET", "/api/v1/runs", &[("cookie", &cookie)], b"").unwrap();
        assert_eq!(reply.status, status, "{users:?}");
    }
}

#[cfg(feature = "ui")]
#[test]
fn a_browser_is_shown_the_form_and_comes_back() {
    let leader = leader();
    let html = [("accept", "text/html,application/xhtml+xml")];
    for (path, location) in [
        ("/", "login"),
        ("/?a=b", "login?next=%3Fa%3Db"),
        ("/stats/report?theme=dark", "../login?next=stats%2Freport%3Ftheme%3Ddark"),
        ("//evil.test/x", "../../login?next=evil.test%2Fx"),
        ("/a%0D%0Ax-evil:%201", "login?next=a%250D%250Ax-evil%3A%25201"),
    ] {
        let reply = send(&leader.url, "GET", path, &html, b"").unwrap();
        assert_eq!((reply.status, reply.header("location")), (302, Some(location)), "{path}");
    }
    assert_eq!(send(&leader.url, "GET", "/api/v1/runs", &html, b"").unwrap().status, 401);
    assert_eq!(send(&leader.url, "GET", "/login", &html, b"").unwrap().status, 200);
}
