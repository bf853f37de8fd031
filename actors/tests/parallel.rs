//! Requests that one user sends at once.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Instant;

use akrida_http::HttpOptions;
use akrida_model::plan::arrivals::Arrival;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::metrics::builtin::INTERRUPTED;
use akrida_users::clock::PlanClock;
use akrida_users::lifecycle::actor::Stop;
use akrida_users::native::description::UserDescription;
use akrida_users::native::error::{TaskError, TaskResult};
use akrida_users::native::http::HttpRequest;
use akrida_users::native::{User, UserContext};
use akrida_users::session::functions;
use akrida_users::shared::context::ArbiterContext;
use akrida_users::shared::permit::SendPermit;
use akrida_users::shared::user_spec::StopMode;

use crate::support::{
    Reply, Served, Users, counts, failures, header, once, requests, response, run, run_steps, scenario_with_data, until,
};

fn path(request: &str) -> &str {
    request.split(' ').nth(1).unwrap()
}

/// Answers with the path as JSON; `/late` only after redirects.
async fn server() -> Served {
    Served::with(|request, _| match path(request) {
        "/silent" => Reply::Silence,
        "/missing" => response("404 Not Found", "", ""),
        "/cookie" => response("200 OK", "set-cookie: id=7\r\n", ""),
        "/late" => response("302 Found", "location: /later\r\n", ""),
        "/later" => response("302 Found", "location: /last\r\n", ""),
        other => response("200 OK", "", &format!("{other:?}")),
    })
    .await
}

fn context(steps: &str, served: &Served) -> ArbiterContext {
    let scenario = scenario_with_data(&once(steps).replace("HOST", &served.url()), functions::register, "");
    ArbiterContext::new(scenario, HttpOptions::default(), PlanClock::anchored_at(Instant::now()), 1)
}

#[actix::test]
async fn connections_are_bounded_and_kept_and_share_the_cookies() {
    let served = server().await;
    let steps = "\
- parallel: [ /a, /cookie ]
- { repeat: 4, steps: [ { parallel: [ /a, /b, /missing, /c, /d ], concurrency: 3 }, /e ] }";
    let measured = run_steps(steps, &served.url()).await;
    assert_eq!((counts(&measured), served.log().len(), served.connections()), ((26, 4, 26), 26, 3));
    assert_eq!(requests(&measured, "GET", "/d"), 4);
    assert!(served.log()[2..].iter().all(|request| header(request, "cookie") == Some("id=7")));
}

#[actix::test]
async fn extractions_apply_at_the_end_in_the_written_order() {
    let served = server().await;
    let steps = "\
- set: { v: /old }
- concurrency: 2
  parallel:
    - { get: /late, extract: { v: $, w: $ } }
    - { get: /early, extract: { v: $ } }
    - { get: '/sees{{ v }}', check: { json: { $: '/sees{{ v }}' } } }
- get: '/after{{ v }}{{ w }}'
- parallel: [ { get: /missing, extract: { v: $ } }, /sent, '/{{ v.a.b }}' ]
- get: /never";
    let scenario =
        once(steps).replace("    tasks:", "    order: sequential\n    tasks:") + "      end: [ stop_user ]\n";
    let measured = run(&scenario, &served.url()).await;
    let lines = served.lines();
    for line in ["GET /sees/old", "GET /after/early/last", "GET /sent"] {
        assert!(lines.iter().any(|sent| sent == line), "{line} in {lines:?}");
    }
    assert_eq!((counts(&measured), requests(&measured, "GET", "/never")), ((7, 2, 8), 0));
}

#[actix::test]
async fn a_stop_keeps_what_has_ended_interrupts_what_is_in_flight_and_starts_nothing() {
    let served = server().await;
    let steps = "- { parallel: [ /silent, /a, /silent, /silent, /never ], concurrency: 3 }";
    let users = Users::in_context(context(steps, &served));
    let user = users.start();
    served.has_read(4).await;
    user.send(Stop(StopMode::Now)).await.unwrap();
    let measured = users.end().await;
    assert_eq!((counts(&measured), measured.count(&INTERRUPTED), served.log().len()), ((1, 0, 1), 3, 4));
}

#[actix::test]
async fn no_request_starts_after_the_lease() {
    let permit = Arc::new(SendPermit::default());
    let lease = Arc::clone(&permit);
    let served = Served::with(move |_, _| {
        lease.set_until_us(0);
        response("200 OK", "", "")
    })
    .await;
    let steps = "- { parallel: [ /a, /b, /never ], concurrency: 2 }";
    let users = Users::in_context(context(steps, &served).permitted_by(permit));
    let user = users.start();
    served.has_read(2).await;
    user.send(Stop(StopMode::AfterTask(std::time::Duration::from_millis(100)))).await.unwrap();
    assert_eq!((counts(&users.end().await), served.log().len()), ((2, 0, 2), 2));
}

#[actix::test]
async fn in_an_open_model_the_requests_that_start_at_once_have_the_lag() {
    let served = server().await;
    let users =
        Users::in_context(context("- { parallel: [ /late, /b, /queued ], concurrency: 2 }\n- /next", &served).open());
    assert!(users.context.dispatcher.as_ref().unwrap().enqueue(0, Arrival { index: 0, due_us: 0, stagger_us: 0 }));
    let context = Rc::clone(&users.context);
    until(|| context.clock.now_us() >= 20_000).await;
    let _user = users.start();
    let measured = users.end().await;
    let [late, b, queued, next] = ["/late", "/b", "/queued", "/next"].map(|name| {
        let endpoint = &measured.endpoints[&EndpointKey::request("GET", name)];
        endpoint.latency().min_us().unwrap() - endpoint.service_latency().min_us().unwrap()
    });
    assert!(late >= 20_000, "{late}");
    assert_eq!((b, queued, next), (late, 0, 0));
}

#[actix::test]
async fn refused_requests_share_one_login_and_are_sent_once_more() {
    let served = Served::with(|request, _| match (path(request), header(request, "x-token")) {
        ("/login" | "/public", _) | ("/a", Some("good")) => response("200 OK", "", "\"good\""),
        _ => response("401 Unauthorized", "", ""),
    })
    .await;
    let defaults = "\
variables: { token: none }
headers: { X-Token: '{{ token }}' }
on_unauthorized: [ { post: /login, extract: { token: $ } } ]
";
    let measured = run(&(defaults.to_owned() + &once("- parallel: [ /a, /public, /b ]")), &served.url()).await;
    assert_eq!((counts(&measured), requests(&measured, "POST", "/login")), ((4, 1, 6), 1));
    assert_eq!(failures(&measured), [("status was 401".to_owned(), 1)]);
}

struct Page;

impl User for Page {
    fn describe() -> UserDescription<Self> {
        UserDescription::new("Page").task("load", 1, Self::load)
    }

    async fn start(_: &mut UserContext) -> TaskResult<Self> {
        Ok(Self)
    }
}

impl Page {
    async fn load(&mut self, context: &mut UserContext) -> TaskResult {
        let missing = String::from("/missing");
        let requests = [
            HttpRequest::get("/late"),
            HttpRequest::get(missing.as_str()),
            HttpRequest::get("/unsent").header("a b", ""),
            HttpRequest::new("PUT", "/b").header("X-Tag", "1").header("X-Tag", "2").without_header("accept"),
        ];
        let results = context.parallel(2, requests).await;
        let texts: Vec<_> = results.iter().map(|result| result.as_ref().ok()?.json::<String>().ok()).collect();
        assert_eq!(texts, [Some("/last".to_owned()), None, None, Some("/b".to_owned())]);
        // The first one ends while the others are in flight.
        context.parallel(3, ["/a", "/silent", "/silent"].map(HttpRequest::get)).await;
        Err(TaskError::new("it was stopped before"))
    }
}

#[actix::test]
async fn code_gets_its_results_in_order_and_is_stopped_like_a_step() {
    let served = server().await;
    let users = Users::native::<Page>(&served.url());
    let user = users.start();
    served.has_read(8).await;
    user.send(Stop(StopMode::Now)).await.unwrap();
    let measured = users.end().await;
    assert_eq!((counts(&measured), measured.count(&INTERRUPTED), measured.exceptions.len()), ((5, 2, 6), 2, 0));
    let put = served.log().into_iter().find(|request| request.starts_with("PUT")).unwrap();
    assert!(put.contains("X-Tag: 1\r\nX-Tag: 2\r\n") && header(&put, "accept").is_none(), "{put}");
}
