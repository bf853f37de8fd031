//! The engine in an open model: arrivals that wait for a user.

use std::time::{Duration, Instant};

use akrida_actors::engine::user_pool::UserPool;
use akrida_actors::engine::{EngineOptions, RowOrigin};
use akrida_http::HttpOptions;
use akrida_model::assignment::Assignment;
use akrida_model::plan::Plan;
use akrida_model::plan::arrivals::{Arrival, ArrivalPlan, ArrivalRate, Distribution, LatePolicy, RateStage};
use akrida_model::plan::classes::ClassShare;
use akrida_model::plan::slots::SlotSet;
use akrida_model::stats::measurements::Arrivals;
use akrida_users::clock::PlanClock;
use akrida_users::lifecycle::actor::Stop;
use akrida_users::session::functions;
use akrida_users::shared::context::ArbiterContext;
use akrida_users::shared::user_spec::StopMode;

use crate::engine::{DRAWING, Prepared, launched, options, prepared};
use crate::support::{Reply, Served, Users, assignment, in_time, response, scenario_with_data, until};

/// A new visitor for each arrival.
const VISIT: &str = "host: HOST\nusers: { Visitor: { tasks: { only: [ GET /, stop_user ] } } }\n";

/// So many arrivals within a moment, and none after them, for two users at a time.
fn rush(arrivals: u64) -> Assignment {
    let [rate, none] = [500_000.0, 0.0].map(|per_s| ArrivalRate::per_second(per_s).unwrap());
    let stages = vec![
        RateStage { from: rate, to: rate, length_us: Some(2 * arrivals - 1) },
        RateStage { from: none, to: none, length_us: None },
    ];
    let arrivals = ArrivalPlan::new(stages, Distribution::Uniform, 2, LatePolicy::Queue).unwrap();
    Assignment { plan: Plan::open(arrivals, None), ..assignment() }
}

async fn server() -> Served {
    Served::with(|_, _| -> Reply { response("200 OK", "", "") }).await
}

#[actix_rt::test]
async fn arrivals_that_wait_get_new_users_when_others_end_with_their_task() {
    let server = server().await;
    let Prepared { users, .. } = &prepared(&VISIT.replace("HOST", &server.url()), "", 1, &rush(200)).await;
    server.has_read(200).await;
    users.stop_all(StopMode::Now).await;
    let Arrivals { due, started, dropped, .. } = users.drain(0).await.measurements.arrivals();
    assert_eq!((due, started, dropped), (200, 200, 0));
}

#[actix_rt::test]
async fn arrivals_that_came_while_there_was_no_memory_for_users_get_them_once_there_is() {
    let server = server().await;
    let scenario = scenario_with_data(&VISIT.replace("HOST", &server.url()), functions::register, "");
    let Prepared { users, permit, .. } = &launched(options(Some(scenario), 1), &rush(200), false).await;
    let mut late = 0;
    in_time(async {
        while late < 200 {
            late += users.drain(0).await.measurements.arrivals().late;
        }
    })
    .await;
    assert_eq!(server.lines().len(), 0);
    permit.set_may_start(true);
    server.has_read(200).await;
    users.stop_all(StopMode::Now).await;
}

#[actix_rt::test]
async fn no_more_than_one_user_starts_for_an_arrival_if_all_of_them_end_in_on_start() {
    let server = server().await;
    let scenario = "\
host: HOST
users: { Visitor: { on_start: [ GET /login, stop_user ], tasks: { only: GET / } } }
";
    let Prepared { users, .. } = &prepared(&scenario.replace("HOST", &server.url()), "", 1, &rush(200)).await;
    server.has_read(200).await;
    users.stop_all(StopMode::Now).await;
    let Arrivals { due, started, dropped, .. } = users.drain(0).await.measurements.arrivals();
    assert_eq!((due, started, dropped), (200, 200, 0));
    assert_eq!(server.lines().len(), 200);
}

#[actix_rt::test]
async fn users_that_a_move_of_slots_leaves_no_room_for_end_after_their_task_although_arrivals_wait() {
    let server = server().await;
    let scenario = "host: HOST\nusers: { User: { tasks: { only: [ GET /, { wait: 100ms } ] } } }\n";
    let Prepared { users, .. } = &mut prepared(&scenario.replace("HOST", &server.url()), "", 1, &rush(100)).await;
    server.has_read(4).await;
    users.move_slots(SlotSet::from_fn(|_| false), 0, StopMode::AfterTask(Duration::from_secs(3_600))).await;
    let served = server.lines().len() as u64;
    assert!(served < 50, "{served} were served before the users were gone");
    users.stop_all(StopMode::Now).await;
    let Arrivals { due, started, dropped, .. } = users.drain(0).await.measurements.arrivals();
    assert_eq!((due, started, dropped), (100, served, 100 - served));
}

#[actix_rt::test]
async fn users_that_wait_for_a_row_do_not_hold_a_move_of_slots_up() {
    let scenario = DRAWING.replace("HOST", "http://localhost:1").replace("ON", "stop_user");
    let options = options(Some(scenario_with_data(&scenario, functions::register, "id\n1\n")), 1);
    let options = EngineOptions { row_origin: RowOrigin::Leader, ..options };
    let Prepared { users, asked, .. } = &mut launched(options, &rush(2), true).await;
    until(|| !asked.borrow().is_empty()).await;
    // Nobody answers.
    in_time(users.move_slots(SlotSet::from_fn(|_| false), 0, StopMode::AfterTask(Duration::from_secs(3_600)))).await;
    stops_with_all_arrivals_counted(users).await;
}

#[actix_rt::test]
async fn an_arrival_that_a_user_gets_as_it_is_told_to_stop_is_left_to_others() {
    let scenario = scenario_with_data(&VISIT.replace("HOST", "http://localhost:1"), functions::register, "");
    let context = ArbiterContext::new(scenario, HttpOptions::default(), PlanClock::anchored_at(Instant::now()), 1);
    let users = Users::in_context(context.open());
    let (dispatcher, user) = (users.context.dispatcher.as_ref().unwrap(), users.start());
    until(|| dispatcher.offer(0, Arrival { index: 0, due_us: 0, stagger_us: 0 })).await;
    user.do_send(Stop(StopMode::Now));
    assert_eq!((users.end().await.arrivals().started, dispatcher.has_waiting()), (0, true));
}

const SLOW_AND_FAST: &str = "\
host: HOST
users:
  Slow: { on_stop: [ GET /bye ], tasks: { only: [ GET /slow, { wait: 50ms } ] } }
  Fast: { tasks: { only: GET /fast } }
";

/// Arrivals of two classes for one user, who could not even serve the slow ones.
async fn overloaded(server: &Served) -> Prepared {
    for_one_user(SLOW_AND_FAST, server).await
}

/// A hundred arrivals per second of two classes, for one user.
async fn for_one_user(scenario: &str, server: &Served) -> Prepared {
    let rate = ArrivalRate::per_second(100.0).unwrap();
    let stage = RateStage { from: rate, to: rate, length_us: None };
    let arrivals = ArrivalPlan::new(vec![stage], Distribution::Uniform, 1, LatePolicy::Queue).unwrap();
    let shares = vec![ClassShare { fixed_count: 0, weight_milli: 1_000 }; 2];
    let assignment = Assignment { plan: Plan::open(arrivals, None), shares, ..assignment() };
    prepared(&scenario.replace("HOST", &server.url()), "", 1, &assignment).await
}

fn times_read(server: &Served, line: &str) -> usize {
    server.lines().iter().filter(|read| *read == line).count()
}

async fn stops_with_all_arrivals_counted(users: &impl AsRef<dyn UserPool>) {
    users.as_ref().stop_all(StopMode::Now).await;
    let Arrivals { due, started, dropped, .. } = users.as_ref().drain(0).await.measurements.arrivals();
    assert_eq!(due, started + dropped, "{started} started, {dropped} dropped");
}

#[actix_rt::test]
async fn a_slow_class_that_keeps_all_users_busy_leaves_a_fast_one_its_share() {
    let server = server().await;
    let Prepared { users, .. } = &overloaded(&server).await;
    until(|| times_read(&server, "GET /slow") >= 50 && times_read(&server, "GET /fast") >= 50).await;
    stops_with_all_arrivals_counted(users).await;
}

#[actix_rt::test]
async fn a_move_of_slots_does_not_wait_for_users_that_others_have_replaced() {
    let server = Served::with(|request, _| -> Reply {
        if request.starts_with("GET /bye") { Reply::Silence } else { response("200 OK", "", "") }
    })
    .await;
    let scenario = "\
host: HOST
users:
  One: { on_stop: [ GET /bye ], tasks: { only: GET /one } }
  Other: { on_stop: [ GET /bye ], tasks: { only: GET /other } }
";
    let Prepared { users, .. } = &mut for_one_user(scenario, &server).await;
    // Each class takes the place of the other again and again, and who leaves takes its time.
    until(|| times_read(&server, "GET /bye") >= 3).await;
    in_time(users.move_slots(SlotSet::all(), 0, StopMode::Now)).await;
    users.stop_all(StopMode::Now).await;
}

#[actix_rt::test]
async fn a_suspension_while_a_user_leaves_its_place_to_another_class_holds_nothing_up() {
    let server = Served::with(|request, _| -> Reply {
        if request.starts_with("GET /bye") { Reply::Silence } else { response("200 OK", "", "") }
    })
    .await;
    let Prepared { users, .. } = &overloaded(&server).await;
    until(|| times_read(&server, "GET /bye") > 0).await;
    users.suspend(StopMode::Now).await;
    let fast = times_read(&server, "GET /fast");
    users.resume(0).await;
    until(|| times_read(&server, "GET /fast") >= fast + 20).await;
    stops_with_all_arrivals_counted(users).await;
}
