//! gRPC and h2c against the built-in target. `scenarios/grpc.yml` has the four kinds of calls.

use std::net::TcpListener;
use std::rc::Rc;
use std::sync::{Arc, LazyLock};
use std::time::Instant;

use akrida::prelude::*;
use akrida::target::{Target, TargetOptions, start};
use akrida_http::HttpOptions;
use akrida_model::stats::metrics::builtin::HTTP_EXCHANGES;
use akrida_scenario::native::{Settings, scenario};
use akrida_users::clock::PlanClock;
use akrida_users::lifecycle::watched;
use akrida_users::native::registry::NativeUsers;
use akrida_users::session::functions;
use akrida_users::shared::context::ArbiterContext;
use serde_json::{Value, json};

use crate::support::akrida::{Akrida, Ended, program};
use crate::support::cluster::Cluster;
use crate::support::cluster::run::{Run, await_requests};
use crate::support::target::Target as TargetProcess;

const SHOP_PROTO: &str = include_str!("../../scenarios/shop.proto");

fn target() -> Target {
    start(TargetOptions { workers: 1, ..TargetOptions::default() }).expect("the target starts")
}

/// Runs each task once.
fn debug(scenario: &str, url: &str, arguments: &[&str]) -> Ended {
    let akrida = Akrida::with_scenario(scenario);
    std::fs::write(akrida.directory().join("shop.proto"), SHOP_PROTO).expect("a file");
    akrida.run(&[&["-H", url, "--debug-user", "A"], arguments].concat())
}

fn assert_shows(ended: &Ended, parts: &[&str]) {
    let mut rest = ended.stdout.as_str();
    for part in parts {
        let found = rest.split_once(part);
        rest = found.unwrap_or_else(|| panic!("no {part:?} in its place in\n{}\n{}", ended.stdout, ended.stderr)).1;
    }
}

#[test]
fn a_debugged_user_shows_calls_and_why_they_fail() {
    let target = target();
    let scenario = "
auth: { bearer: secret-token }
users: { A: { tasks: {
  good: [ { grpc: shop.Cart/Add, message: { id: 7, quantity: 1 }, metadata: { x-trace-bin: 'AP8=' }, extract: { n: $.totalCents } } ],
  status: [ { grpc: shop.Cart/Add } ],
  check: [ { grpc: shop.Cart/Add, message: { id: 1 }, check: { json: { $.items: 1 } } } ],
  value: [ { grpc: shop.Cart/Add, message: { id: 'x{{ n }}' } } ],
  field: [ { grpc: shop.Cart/Add, message: { idd: 1 } } ],
  method: [ { grpc: shop.Cart/Ad } ],
  service: [ { grpc: shop.Card/Add } ],
  endless: [ { grpc: shop.Cart/Watch, message: { id: 1, interval_ms: 60000 }, timeout: 300ms } ],
  timed: [ { grpc: shop.Cart/AddAll, message: { id: 1 }, rounds: forever, interval: 1h, for: 50ms } ],
  silent: [ { grpc: shop.Cart/Quote, messages: [], check: { json: { '$[0]': { exists: true } } } } ] } } }";
    let ended = debug(scenario, &target.url(), &[]);
    assert_shows(
        &ended,
        &[
            "> POST /shop.Cart/Add HTTP/2",
            "> grpc-timeout: 60000m",
            "> x-trace-bin: AP8\n",
            "> authorization: Bearer ***",
            r#"> {"id":7,"quantity":1}"#,
            r#"< {"items":1,"totalCents":107}"#,
            "< OK\n",
            "extract n = 107",
            "passed in",
            "status was NOT_FOUND (no such product)",
            "$.items was 0, expected 1",
            "message.id: found \"x107\", expected an unsigned 32-bit integer",
            "message.idd: unknown field `idd`, did you mean `id`? (allowed: id, quantity)",
            "unknown method `Ad`, did you mean `Add`? (allowed: Add, AddAll, Watch, Quote)",
            "server reflection: unknown service `shop.Card`, did you mean `shop.Cart`?",
            "status was DEADLINE_EXCEEDED (timed out after 300ms)",
            "== timed",
            "passed in",
            "== silent",
            "$[0] found nothing",
        ],
    );
    assert_eq!((ended.code, target.counts().received), (Some(1), 6));
}

#[test]
fn a_stream_fails_if_the_server_ends_it_long_before_its_duration() {
    let target = target();
    for (call, fails) in [
        ("Watch, message: { id: 1, count: 2 }", true),
        ("Watch, message: { id: 1, count: 2 }, max_replies: 3", true),
        ("Watch, message: { id: 1, count: 2 }, max_replies: 2", false),
        ("Watch, check: { status: NOT_FOUND }", false),
        ("Quote, messages: []", true),
        ("Quote, message: { id: 1 }", false),
        ("AddAll, message: { id: 1 }", false),
    ] {
        let scenario = format!("users: {{ A: {{ tasks: {{ t: [ {{ grpc: shop.Cart/{call}, for: 1m }} ] }} }} }}");
        let ended = debug(&scenario, &target.url(), &[]);
        let found = (ended.code, ended.stdout.contains("the stream ended before 60s were over"));
        assert_eq!(found, (Some(i32::from(fails)), fails), "{call}: {}", ended.stdout);
    }
}

#[test]
fn check_refuses_what_a_run_refuses_with_any_host() {
    let check = |auth: &str| {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("s.yml");
        let users = "users: { A: { tasks: { t: [ { grpc: shop.Cart/Add }, GET / ] } } }";
        std::fs::write(&file, format!("auth: {{ {auth}: 'ann:pw' }}\n{users}")).unwrap();
        let output = program().arg("check").arg(file).output().unwrap();
        (output.status.code(), String::from_utf8(output.stderr).unwrap())
    };
    assert_eq!(check("basic"), (Some(0), String::new()));
    let (code, said) = check("digest");
    assert!(
        code == Some(2) && said.contains("s.yml: user class A: shop.Cart/Add: `aws` and `digest` do not"),
        "{said}"
    );
}

#[test]
fn a_call_goes_only_to_allowed_hosts() {
    let (target, other) = (target(), TcpListener::bind("127.0.0.1:0").expect("binds"));
    other.set_nonblocking(true).expect("a socket");
    let (allowed, address) = (target.address().to_string(), other.local_addr().expect("is bound"));
    for server in [format!("http://{address}"), "{{ other }}".to_owned()] {
        let scenario = format!(
            "variables: {{ other: 'http://{address}' }}
users: {{ A: {{ tasks: {{ t: [ {{ grpc: '{server}/shop.Cart/Add', proto: shop.proto }}, {{ grpc: '{server}/shop.Cart/Add' }} ] }} }} }}"
        );
        let ended = debug(&scenario, &target.url(), &["--allow-host", &allowed]);
        let output = format!("{}{}", ended.stdout, ended.stderr);
        assert!(ended.code != Some(0) && output.contains(&format!("host not allowed: {address}")), "{output}");
    }
    assert!(other.accept().is_err(), "nothing has connected");
}

#[test]
fn http2_sends_no_white_space_around_a_header_value() {
    let target = target();
    let scenario = r#"connection: { http2: always }
users: { A: { tasks: { t: [ { post: /echo, headers: { X-Own: ' a b ' }, check: { body: '"a b"' } } ] } } }"#;
    let ended = debug(scenario, &target.url(), &[]);
    assert_eq!(ended.code, Some(0), "{}", ended.stdout);
}

#[test]
fn http_requests_speak_h2c_when_they_are_told_to() {
    let target = target();
    let scenario = "connection: { http2: always }
users: { A: { tasks: { t: [ { get: /redirect/2 }, { head: / }, { get: /bytes/200000 },
  { post: /cart, json: { a: 1 }, check: { status: 201, json: { $.id: 1 } } } ] } } }";
    let ended = debug(scenario, &target.url(), &[]);
    assert_eq!((ended.code, target.counts().received), (Some(0), 6), "{}", ended.stdout);

    let old = TcpListener::bind("127.0.0.1:0").expect("binds");
    let url = format!("http://{}", old.local_addr().expect("is bound"));
    let server = std::thread::spawn(move || {
        let (mut socket, _) = old.accept().expect("a connection");
        std::io::Write::write_all(&mut socket, b"HTTP/1.1 400 Bad Request\r\n\r\n").expect("written");
        let mut received = Vec::new();
        let _ = std::io::Read::read_to_end(&mut socket, &mut received);
        received
    });
    let ended = debug("connection: { http2: always }\nusers: { A: { tasks: { t: / } } }", &url, &[]);
    assert_shows(&ended, &["HTTP/2: invalid frame; the server may speak only HTTP/1.1"]);
    assert!(server.join().expect("it ends").starts_with(b"PRI * HTTP/2.0\r\n"));
}

#[test]
fn proto_files_travel_to_workers_and_counts_survive_the_leader() {
    let target = TargetProcess::start(&[]);
    let mut cluster = Cluster::with_workers(&["worker-1", "worker-2"]);
    std::fs::create_dir(cluster.directory().join("api")).expect("a directory");
    std::fs::write(cluster.directory().join("api/shop.proto"), SHOP_PROTO).expect("a file");
    std::fs::write(cluster.directory().join("all.proto"), "syntax = 'proto3'; import 'shop.proto';").expect("a file");
    let scenario = "thresholds: [ 'requests(GRPC shop.Cart/Add) > 50', 'failures == 0' ]
setup: [ { grpc: shop.Cart/Add, message: { id: 1, quantity: 3 }, extract: { count: $.items } } ]
users: { A: { wait_time: 20ms, tasks: { t: [
  { grpc: shop.Cart/Add, proto: all.proto, import_paths: api, message: { id: 1 } },
  { grpc: shop.Cart/Watch, message: { id: 1, count: '{{ count }}' }, check: { json: { '$[2].id': 1 } } } ] } } }";
    let run = Run::start_by(&cluster.addresses(), &cluster, &target, scenario, &["-u", "8", "-r", "100", "-s", "1m"]);
    await_requests(&target, 100);
    let leader = cluster.leader();
    cluster.kill_master(leader);
    cluster.leader_other_than(Some(leader));
    await_requests(&target, 100);
    let ended = run.stop(&cluster);
    assert!(ended.passed(), "{}", ended.text());
    assert_eq!(ended.exchanges() + 1, target.received(), "with the setup's call: {}", ended.text());
}

static SHOP: LazyLock<Protos> = LazyLock::new(|| Protos::compile(&[("shop.proto", SHOP_PROTO)]).expect("it compiles"));

struct Buyer;

impl User for Buyer {
    fn describe() -> UserDescription<Self> {
        UserDescription::new("Buyer").task("buy", 1, Self::buy)
    }

    async fn start(_: &mut UserContext) -> TaskResult<Self> {
        Ok(Self)
    }
}

impl Buyer {
    async fn buy(&mut self, context: &mut UserContext) -> TaskResult {
        let total = context.grpc("shop.Cart/Add").protos(&SHOP).call(&json!({"id": 7, "quantity": 2})).await?;
        assert_eq!(total.json::<Value>()?, json!({"items": 2, "totalCents": 214}));
        let missing = context.grpc("shop.Cart/Add").expect_status(GrpcCode::NotFound).call(&json!({})).await?;
        assert_eq!(missing.status_message(), "no such product");
        let prices = context.grpc("shop.Cart/Watch").call(&json!({"id": 1, "count": 3})).await?;
        assert_eq!(prices.messages().len(), 3);

        let mut quotes = context.grpc("shop.Cart/Quote").open().await?;
        for id in 1..=2 {
            assert!(quotes.send(&json!({ "id": id })).await?);
            quotes.context().grpc("shop.Cart/Add").call(&json!({ "id": id })).await?;
            assert_eq!(quotes.receive().await?.expect("a price").json::<Value>()?["priceCents"], 100 + id);
        }
        assert_eq!(quotes.finish().await?.code(), GrpcCode::Ok);
        let mut dropped = context.grpc("shop.Cart/Watch").open().await?;
        dropped.send(&json!({"id": 1, "interval_ms": 60_000})).await?;
        dropped.receive().await?.expect("a price");
        drop(dropped);

        assert!(context.grpc("shop.Cart/Add").call(&json!({"idd": 1})).await.is_err());
        assert!(
            context.grpc("shop.Cart/Add").check(|_| Err("too dear".to_owned())).call(&json!({"id": 1})).await.is_err()
        );
        let mut failing = context.grpc("shop.Cart/Quote").open().await?;
        failing.send(&json!({})).await?;
        failing.receive().await.map(drop)
    }
}

#[actix_rt::test]
async fn users_in_rust_make_calls_and_hold_streams() {
    let target = target();
    let mut natives = NativeUsers::default();
    let (class, settings) =
        (natives.add::<Buyer>(), Settings { host: Some(target.url().into()), ..Settings::default() });
    let scenario = Arc::new(scenario("test", settings, &[class], functions::register).expect("within bounds"));
    let context = ArbiterContext::new(scenario, HttpOptions::default(), PlanClock::anchored_at(Instant::now()), 1);
    let context = Rc::new(context.with_natives(Arc::new(natives)));
    watched::live(&context, 0, None).await;
    let measured = context.recorder.borrow_mut().drain();
    let mut errors: Vec<_> = measured.errors.keys().map(|key| key.text.to_string()).collect();
    errors.sort();
    let unknown = "message.idd: unknown field `idd`, did you mean `id`? (allowed: id, quantity)";
    assert_eq!(errors, [unknown, "status was NOT_FOUND (no such product)", "too dear"]);
    let requests: u64 = measured.endpoints.values().map(|endpoint| endpoint.requests()).sum();
    assert_eq!((requests, measured.count(&HTTP_EXCHANGES), target.counts().received), (10, 9, 9));
}
