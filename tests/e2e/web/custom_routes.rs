//! Routes that a locustfile adds: who may call them, where they run, and what they see.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use akrida::config::credentials::WebUser;
use akrida_model::http::route::{RouteRequest, RouteResponse};
use akrida_web::limits;

use super::login::{basic, cookie, users};
use super::served_master::Master;
use crate::support::cluster::free_ports;
use crate::support::raw_http::{get, send};

type Seen = Arc<Mutex<Vec<RouteRequest>>>;

/// A master whose routes answer with its name, unless the path says `missing`.
fn master(name: &'static str, users: &[WebUser]) -> (Master, Seen) {
    let seen = Seen::default();
    let noted = Arc::clone(&seen);
    let headers = [("x-own", "1"), ("keep-alive", "timeout=1"), ("set-cookie", "akrida_session=x"), ("bad name", "1")];
    let headers: Vec<_> = headers.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
    let response = RouteResponse { status: 201, headers, body: name.into() };
    let master = Master::with_routes(
        name,
        users,
        Arc::new(move |request| {
            let response = (!request.path.contains("missing")).then(|| response.clone());
            noted.lock().unwrap().push(request);
            Box::pin(async { response })
        }),
    );
    (master, seen)
}

fn header<'a>(request: &'a RouteRequest, name: &str) -> Option<&'a str> {
    request.headers.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
}

#[test]
fn a_route_sees_the_request_without_our_credentials_also_through_a_follower() {
    let ((leader, seen), (follower, _)) = (master("leader", &users()), master("follower", &users()));
    leader.fake.leads();
    follower.fake.follows(Some(leader.port));
    let (cookies, password) = (format!("a=1; {}; b=2", cookie(&leader, "ann")), basic("ann", "ann's password"));
    let by_password = [("authorization", password.as_str()), ("cookie", "a=1; b=2")];
    for (asked, credentials) in [
        (&leader, &[("cookie", cookies.as_str())][..]),
        (&follower, &by_password),
        (&follower, &[("cookie", &cookies)]),
    ] {
        let headers = [credentials, &[("x-asked", "yes"), ("keep-alive", "timeout=1")]].concat();
        let reply = send(&asked.url, "PUT", "/own/a%20b?x=1", &headers, b"body").unwrap();
        assert_eq!((reply.status, reply.text(), reply.header("x-own")), (201, "leader", Some("1")));
        assert_eq!((reply.header("keep-alive"), reply.header("set-cookie")), (None, None));
        assert_eq!(reply.header("content-security-policy"), Some("frame-ancestors 'none'"), "scripts may run");
        let request = seen.lock().unwrap().pop().unwrap();
        assert_eq!([&request.method, &request.path, &request.query], ["PUT", "/own/a%20b", "x=1"]);
        assert_eq!((&request.body[..], header(&request, "x-asked")), (&b"body"[..], Some("yes")));
        assert_eq!(header(&request, "cookie"), Some("a=1; b=2"));
        for name in ["authorization", "keep-alive", "x-akrida-client", "x-akrida-forwarded"] {
            assert_eq!(header(&request, name), None, "{name}");
        }
    }
}

#[test]
fn routes_are_behind_the_login_also_where_our_own_files_are_open() {
    let (leader, seen) = master("leader", &users());
    leader.fake.leads();
    let (ann, bob) = (cookie(&leader, "ann"), cookie(&leader, "bob"));
    let status = |method, path, headers: &[(&str, &str)]| send(&leader.url, method, path, headers, b"").unwrap().status;
    assert_eq!(status("GET", "/own", &[]), 401);
    assert_eq!(status("POST", "/own", &[("cookie", &bob)]), 403);
    assert_eq!(status("POST", "/own", &[("cookie", &ann), ("sec-fetch-site", "cross-site")]), 403);
    let open = ["/assets/own.js", "/assets/deep/own.js", "/favicon.ico"];
    for path in open {
        assert!([404, 503].contains(&status("GET", path, &[])), "{path}");
    }
    for path in ["//stop", "/stats%2Freset"] {
        assert_eq!(status("GET", path, &[("cookie", &bob)]), 404, "{path}");
    }
    assert_eq!(*seen.lock().unwrap(), []);
    for path in open.into_iter().chain(["/own"]) {
        assert_eq!(status("GET", path, &[("cookie", &bob)]), 201, "{path}");
    }
}

#[test]
fn routes_run_on_the_host_of_the_run_while_it_can_be_reached() {
    let ((leader, _), (host, _)) = (master("leader", &[]), master("host", &[]));
    let without_python = Master::start("plain", Duration::from_secs(5));
    leader.fake.leads();
    [&host, &without_python].iter().for_each(|master| master.fake.follows(Some(leader.port)));
    assert_eq!((get(&host.url, "/own").text(), get(&without_python.url, "/own").status), ("leader", 404));
    for master in [&leader, &host, &without_python] {
        master.fake.start_run_hosted_by("host", host.port);
    }
    for master in [&leader, &host, &without_python] {
        assert_eq!(get(&master.url, "/own").text(), "host");
        assert_eq!(get(&master.url, "/missing").json()["error"], "not_found");
    }
    let (survivor, _) = master("survivor", &[]);
    survivor.fake.start_run_hosted_by("gone", free_ports(1)[0]);
    assert_eq!(get(&survivor.url, "/own").text(), "survivor");
}

#[test]
fn a_change_is_not_repeated_and_a_large_body_is_refused() {
    let (master, seen) = master("a", &[]);
    let status = |method| send(&master.url, method, "/own", &[("idempotency-key", "k")], b"").unwrap().status;
    assert_eq!(["POST", "POST", "GET", "GET"].map(status), [201, 409, 201, 201]);
    let mut connection = crate::support::raw_http::connect(&master.url).unwrap();
    let length = limits::WEB_CUSTOM_BODY_BYTES_MAX + 1;
    let head = format!("POST /own HTTP/1.1\r\nhost: a\r\ncontent-length: {length}\r\n\r\n");
    std::io::Write::write_all(&mut connection, head.as_bytes()).unwrap();
    let mut line = [0; 12];
    std::io::Read::read_exact(&mut connection, &mut line).unwrap();
    assert_eq!((&line, seen.lock().unwrap().len()), (b"HTTP/1.1 413", 3));
}
