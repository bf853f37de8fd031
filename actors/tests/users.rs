//! The incarnation of users: steps, stops, exceptions and panics.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::{Duration, Instant};

use akrida_http::HttpOptions;
use akrida_http::observe::{Event, Observer};
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::metrics::builtin::{HTTP_EXCHANGES, INTERRUPTED};
use akrida_users::clock::PlanClock;
use akrida_users::lifecycle::actor::Stop;
use akrida_users::session::functions;
use akrida_users::shared::context::ArbiterContext;
use akrida_users::shared::user_spec::StopMode;

use crate::support::{
    Reply, Served, Users, counts, failures, in_time, register_explosion, requests, response, run, run_steps,
    scenario_with_data, until,
};

async fn answering() -> Served {
    Served::with(|_, _| response("200 OK", "x-number: 7\r\n", "{\"id\": 5, \"names\": [\"a\"]}")).await
}

#[actix::test]
async fn steps_run_in_order_with_variables_from_responses() {
    let served = answering().await;
    let steps = "\
- get: /first
  extract: { id: $.id, number: { header: x-number }, nothing: { json: $.none, default: 9 } }
- set: { double: '{{ id * 2 }}' }
- repeat: '{{ double - 8 }}'
  steps:
  - get: /{{ user.class }}/{{ user.index }}/{{ id }}-{{ number }}-{{ nothing }}/{{ loop_index }}
    name: deep
- if: id == 5
  then:
  - post: /form
    form: { a: 'x y', b: '{{ id }}' }
    query: { q: 'ä&' }
  else:
  - get: /never";
    let measured = run_steps(steps, &served.url()).await;
    assert_eq!(failures(&measured), []);
    let lines = ["GET /first", "GET /User/0/5-7-9/0", "GET /User/0/5-7-9/1", "POST /form?q=%C3%A4%26"];
    assert_eq!(served.lines(), lines);
    assert!(served.log()[3].ends_with("\r\n\r\na=x+y&b=5"));
    assert_eq!(requests(&measured, "GET", "deep"), 2);
}

#[actix::test]
async fn files_are_sent_as_they_are() {
    let served = answering().await;
    let scenario = "\
host: HOST
users:
  User:
    tasks:
      only:
        - post: /parts
          multipart: { title: 'of user {{ user.index }}', photo: { file: photos/a.png, content_type: image/png } }
        - put: /whole
          body: { file: photos/a.png }
        - stop_user
";
    let users = Users::with_data(scenario, &served.url(), HttpOptions::default(), functions::register, "pi\r\nxels");
    let _user = users.start();
    assert_eq!(failures(&users.end().await), []);
    let log = served.log();
    let parts = log[0].split("--akrida-part-5e1b7c0f9d2a4863").collect::<Vec<_>>();
    assert!(parts[1].ends_with("name=\"title\"\r\n\r\nof user 0\r\n"), "{parts:?}");
    let photo = "name=\"photo\"; filename=\"a.png\"\r\nContent-Type: image/png\r\n\r\npi\r\nxels\r\n";
    assert!(parts[2].ends_with(photo), "{parts:?}");
    assert!(log[1].starts_with("PUT /whole ") && log[1].ends_with("\r\n\r\npi\r\nxels"), "{}", log[1]);
}

#[actix::test]
async fn a_body_keeps_the_content_type_that_it_needs() {
    let served = answering().await;
    let scenario = "\
host: HOST
headers: { Content-Type: application/vnd.api+json }
users:
  User:
    tasks:
      only:
        - { post: /, multipart: { a: b } }
        - { post: /, multipart: { a: b }, headers: { content-type: multipart/form-data } }
        - { post: /, multipart: { a: b }, headers: { Content-Type: 'multipart/{{ \"related\" }}; Boundary=x; start=a' } }
        - { post: /, form: { a: b } }
        - { post: /, json: { a: b } }
        - stop_user
";
    let users = Users::with_data(scenario, &served.url(), HttpOptions::default(), functions::register, "");
    let _user = users.start();
    assert_eq!(failures(&users.end().await), []);
    let log = served.log().join("\r\n").to_ascii_lowercase();
    assert_eq!(
        log.lines().filter_map(|line| line.strip_prefix("content-type: ")).collect::<Vec<_>>(),
        [
            "multipart/form-data; boundary=akrida-part-5e1b7c0f9d2a4863",
            "multipart/form-data; boundary=akrida-part-5e1b7c0f9d2a4863",
            "multipart/related; start=a; boundary=akrida-part-5e1b7c0f9d2a4863",
            "application/x-www-form-urlencoded",
            "application/vnd.api+json",
        ]
    );
}

#[actix::test]
async fn values_arrive_in_the_url_as_they_are() {
    let served = answering().await;
    let steps = "\
- set: { word: 'C# & C++ 100%', pin: 0042, sim: 89000000001234567891 }
- get: /{{ sim }}?q={{ word }}&pin={{ pin }}
  query: { page: 2 }";
    assert_eq!(failures(&run_steps(steps, &served.url()).await), []);
    assert_eq!(served.lines(), ["GET /89000000001234567891?q=C%23%20%26%20C%2B%2B%20100%25&pin=0042&page=2"]);
}

#[actix::test]
async fn a_loop_ends_after_the_round_in_which_its_condition_holds() {
    let served = Served::with(|request, _| {
        let state = if request.starts_with("GET /2 ") { "done" } else { "running" };
        response("200 OK", "", &format!("{{\"state\": \"{state}\"}}"))
    })
    .await;
    let steps = "\
- repeat: 9
  until: state == 'done'
  steps:
  - get: /{{ loop_index }}
    extract: { state: $.state }
- get: /after";
    let measured = run_steps(steps, &served.url()).await;
    assert_eq!(failures(&measured), []);
    assert_eq!(served.lines(), ["GET /0", "GET /1", "GET /2", "GET /after"]);
}

#[actix::test]
async fn a_step_that_fails_ends_the_task_and_fails_the_group_around_it() {
    let served = answering().await;
    let scenario = "\
host: HOST
users:
  User:
    order: sequential
    tasks:
      export:
        - group: export
          steps:
            - repeat: 2
              until: state == 'done'
              steps:
                - get: /job
                  extract: { state: { json: $.state, default: running } }
            - if: state != 'done'
              then: [ fail: 'the export is still {{ state }}' ]
        - get: /never
      last: [ stop_user ]
";
    let measured = run(scenario, &served.url()).await;
    assert_eq!(served.lines(), ["GET /job", "GET /job"]);
    assert_eq!(measured.endpoints[&EndpointKey::group("export")].failures(), 1);
    let exceptions: Vec<_> = measured.exceptions.iter().map(|(key, found)| (&*key.message, found.count)).collect();
    assert_eq!(exceptions, [("the export is still running", 1)]);
}

#[actix::test]
async fn a_failed_check_goes_on_and_a_missing_extract_ends_the_task() {
    let served = answering().await;
    let scenario = "\
host: HOST
users:
  User:
    tasks:
      failing:
        steps:
          - get: /check
            check: { json: { $.id: 6 } }
          - get: /extract
            extract: { missing: $.missing }
          - get: /never
      last:
        steps: [ stop_user ]
    order: sequential
";
    let measured = run(scenario, &served.url()).await;
    assert_eq!(served.lines(), ["GET /check", "GET /extract"]);
    let texts: Vec<String> = failures(&measured).into_iter().map(|(text, _)| text).collect();
    assert_eq!(texts, ["$.id was 5, expected 6", "cannot extract missing: $.missing found nothing"]);
}

#[actix::test]
async fn a_broken_template_is_a_failed_request_or_an_exception_and_the_user_goes_on() {
    let served = answering().await;
    let scenario = "\
host: HOST
users:
  User:
    order: sequential
    on_start:
      - log: '{{ [].pop.x }}'
    tasks:
      request:
        steps:
          - get: /{{ random_int(2, 1) }}
            name: broken
          - get: /never
      outside:
        steps:
          - set: { x: '{{ random_choice([]) }}' }
          - get: /never
      last:
        steps: [ get: /last, stop_user ]
";
    let measured = run(scenario, &served.url()).await;
    assert_eq!(served.lines(), ["GET /last"]);
    assert_eq!((requests(&measured, "GET", "broken"), measured.count(&HTTP_EXCHANGES)), (1, 1));
    assert!(failures(&measured)[0].0.contains("random_int"), "{:?}", failures(&measured));
    assert_eq!(measured.exceptions.values().map(|exception| exception.count).sum::<u64>(), 2);
}

#[actix::test]
async fn a_group_is_timed_and_fails_with_its_steps() {
    let served = answering().await;
    let steps = "\
- group: good
  steps: [ get: /a, get: /b ]
- group: bad
  steps:
  - group: inner
    steps:
    - get: /c
      check: { status: 201 }
  - get: /d";
    let measured = run_steps(steps, &served.url()).await;
    let group = |name: &str| {
        let group = &measured.endpoints[&EndpointKey::group(name)];
        (group.requests(), group.failures())
    };
    assert_eq!((group("good"), group("inner"), group("bad")), ((1, 0), (1, 1), (1, 1)));
    assert_eq!(served.lines().len(), 4);
    let requests: u64 = ["/a", "/b", "/c", "/d"].iter().map(|name| requests(&measured, "GET", name)).sum();
    assert_eq!(requests, 4);
}

#[actix::test]
async fn a_group_whose_request_could_not_be_sent_has_failed() {
    let served = answering().await;
    let scenario = "\
host: HOST
connection: { source: 192.0.2.1 }
users:
  User:
    tasks:
      unsent:
        steps:
          - group: buy
            steps: [ get: / ]
      last:
        steps: [ stop_user ]
    order: sequential
";
    let measured = run(scenario, &served.url()).await;
    assert_eq!(counts(&measured), (1, 1, 0), "the group alone: {:?}", measured.generator_errors);
    assert_eq!(measured.endpoints[&EndpointKey::group("buy")].failures(), 1);
}

#[actix::test]
async fn nested_sets_end_after_their_iterations_or_by_an_interrupt() {
    let served = answering().await;
    let scenario = "\
host: HOST
users:
  User:
    order: sequential
    tasks:
      counted:
        iterations: 2
        order: sequential
        tasks:
          a: { weight: 2, steps: [ get: /a ] }
          b: /b
      forever:
        tasks:
          inner:
            steps: [ get: /in, interrupt, get: /never ]
      outer:
        order: sequential
        tasks:
          inner: { iterations: forever, tasks: { leave: [ interrupt ] } }
          next: /outer
      last:
        steps: [ get: /last, stop_user ]
";
    run(scenario, &served.url()).await;
    let lines = ["GET /a", "GET /a", "GET /b", "GET /a", "GET /a", "GET /b", "GET /in", "GET /outer", "GET /last"];
    assert_eq!(served.lines(), lines);
}

#[derive(Debug, Default)]
struct Pauses(RefCell<Vec<Duration>>);

impl Observer for Pauses {
    fn see(&self, event: &Event<'_>) {
        if let Event::Waits(pause) = event {
            self.0.borrow_mut().push(*pause);
        }
    }
}

#[actix::test]
async fn a_pacing_is_measured_from_the_start_of_a_nested_set_that_has_pauses_of_its_own() {
    let scenario = "\
users:
  User:
    wait_time: pacing 1h
    tasks:
      visit:
        wait_time: 20ms
        iterations: 3
        tasks:
          page: [ set: { seen: true } ]
";
    let scenario = scenario_with_data(scenario, functions::register, "");
    let pauses = Rc::new(Pauses::default());
    let context = ArbiterContext::new(scenario, HttpOptions::default(), PlanClock::anchored_at(Instant::now()), 1);
    let users = Users::in_context(context.observed_by(Rc::<Pauses>::clone(&pauses)));
    let user = users.start();
    until(|| pauses.0.borrow().len() == 3).await;
    user.do_send(Stop(StopMode::Now));
    users.end().await;
    let (within, hour) = (Duration::from_millis(20), Duration::from_secs(3_600));
    let pauses = pauses.0.take();
    assert_eq!(pauses[..2], [within; 2]);
    assert!(pauses[2] <= hour - 2 * within, "{pauses:?}");
}

const WITH_STOP: &str = "\
host: HOST
users:
  User:
    wait_time: 1h
    on_stop:
      - get: /bye
    tasks:
      only:
        steps:
          - get: /first
          - get: /second
";

#[actix::test]
async fn a_user_that_pauses_between_tasks_stops_at_once_and_says_goodbye() {
    for mode in [StopMode::Now, StopMode::AfterTask(Duration::from_secs(3_600))] {
        let served = answering().await;
        let users = Users::of(WITH_STOP, &served.url());
        let user = users.start();
        assert_eq!(users.context.ledger.borrow().count_live().sum::<u64>(), 1);
        served.has_read(2).await;
        in_time(async {
            while served.lines().len() == 2 {
                user.send(Stop(mode)).await.ok();
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        })
        .await;
        let measured = users.end().await;
        assert_eq!(served.lines(), ["GET /first", "GET /second", "GET /bye"]);
        assert_eq!((counts(&measured), measured.count(&INTERRUPTED)), ((3, 0, 3), 0));
    }
}

#[actix::test]
async fn a_stop_now_interrupts_a_request_that_does_not_end_within_the_grace() {
    let served = Served::with(|request, _| {
        if request.starts_with("GET /redirect") {
            return response("302 Found", "location: /silent\r\n", "");
        }
        Reply::Silence
    })
    .await;
    let users = Users::of(&crate::support::once("- get: /redirect\n- get: /never"), &served.url());
    let user = users.start();
    served.has_read(2).await;
    user.send(Stop(StopMode::Now)).await.unwrap();
    let measured = users.end().await;
    assert_eq!(counts(&measured), (0, 0, 1), "the hop that was over is an exchange");
    assert_eq!(measured.count(&INTERRUPTED), 1);
    assert_eq!(served.lines().len(), 2);
}

#[actix::test]
async fn a_stop_after_the_task_lets_it_end() {
    let served = Served::with(|_, _| response("200 OK", "", "")).await;
    let scenario = "\
host: HOST
users:
  User:
    tasks:
      only:
        steps:
          - get: /first
          - wait: 100ms
          - get: /second
";
    let users = Users::of(scenario, &served.url());
    let user = users.start();
    served.has_read(1).await;
    user.send(Stop(StopMode::AfterTask(Duration::from_secs(3_600)))).await.unwrap();
    let measured = users.end().await;
    assert_eq!(counts(&measured), (served.lines().len() as u64, 0, served.lines().len() as u64));
    assert_eq!(served.lines().last().unwrap(), "GET /second");
    assert_eq!(measured.count(&INTERRUPTED), 0);
}

#[actix::test]
async fn a_second_order_hastens_the_first() {
    let served = answering().await;
    let users = Users::of(&crate::support::once("- get: /first\n- wait: 1h\n- get: /never"), &served.url());
    let user = users.start();
    served.has_read(1).await;
    user.send(Stop(StopMode::AfterTask(Duration::from_secs(3_600)))).await.unwrap();
    user.send(Stop(StopMode::Now)).await.unwrap();
    let measured = users.end().await;
    assert_eq!(served.lines(), ["GET /first"]);
    assert_eq!(measured.count(&INTERRUPTED), 0);
}

#[actix::test]
async fn users_that_wait_for_nothing_let_others_run() {
    let served = answering().await;
    let busy = Users::of(
        "host: HOST\nusers:\n  User:\n    tasks:\n      spin:\n        steps:\n          - set: { x: 1 }\n",
        "http://a.invalid",
    );
    let loops = Users::of(
        "host: HOST\nusers:\n  User:\n    tasks:\n      spin:\n        steps:\n          - repeat: 1000000\n            steps: [ set: { x: 1 } ]\n",
        "http://a.invalid",
    );
    let (first, second) = (busy.start(), loops.start());
    let measured = run_steps("- get: /", &served.url()).await;
    assert_eq!(counts(&measured), (1, 0, 1));
    first.send(Stop(StopMode::Now)).await.unwrap();
    second.send(Stop(StopMode::Now)).await.unwrap();
    busy.end().await;
    loops.end().await;
}

#[actix::test]
async fn a_panic_is_an_exception_and_the_user_starts_again() {
    let served = answering().await;
    let scenario = crate::support::once("- get: /before\n- get: /{{ explode() }}\n  name: after");
    let users = Users::with(&scenario, &served.url(), HttpOptions::default(), register_explosion);
    let _user = users.start();
    let measured = users.end().await;
    assert_eq!(served.lines(), ["GET /before", "GET /before", "GET /again"]);
    let exceptions: Vec<_> = measured.exceptions.iter().map(|(key, found)| (&*key.message, found.count)).collect();
    assert_eq!(exceptions, [("panic: boom", 1)]);
    assert_eq!((counts(&measured), measured.count(&INTERRUPTED)), ((3, 0, 3), 0));
}
