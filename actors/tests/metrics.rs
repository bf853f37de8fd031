//! Custom metrics, recorded by steps and by users in Rust.

use akrida_model::stats::measurements::Measurements;
use akrida_scenario::{Format, Source, native};
use akrida_users::native::description::UserDescription;
use akrida_users::native::error::{TaskError, TaskResult};
use akrida_users::native::{User, UserContext};
use akrida_users::session::functions;

use crate::support::{Served, Users, native_context_of, once, response, run};

const METRICS: &str = "metrics: { orders: counter, in_stock: rate, queue: gauge, price: trend }\n";

/// Name, count and sum of each metric, and the messages of the exceptions.
fn recorded(measured: &Measurements) -> (Vec<String>, Vec<&str>) {
    let sums = measured.metrics.0.iter().map(|(name, values)| format!("{name} {} {}", values.count(), values.sum()));
    (sums.collect(), measured.exceptions.keys().map(|key| &*key.message).collect())
}

#[actix_rt::test]
async fn a_step_records_numbers_and_counts_what_is_none() {
    let body = r#"{"price": 19.90, "none": null, "tiny": 1e-3}"#;
    let served = Served::with(move |_, _| response("200 OK", "x-queue: -4\r\n", body)).await;
    let steps = r#"- { get: /, extract: { price: $.price, nothing: $.none, tiny: $.tiny, queue: { header: x-queue } } }
- record: { price: "{{ price }}", queue: "{{ queue }}", in_stock: "{{ price > 100 }}", orders: 1 }
- record: { price: "{{ nothing }}", orders: "{{ queue }}", queue: "{{ price * 1e12 }}", in_stock: 7 }
- record: { price: "{{ tiny }}" }"#;
    let measured = run(&format!("{METRICS}{}", once(steps)), &served.url()).await;
    let (sums, exceptions) = recorded(&measured);
    assert_eq!(sums, ["in_stock 2 1", "orders 1 1", "price 2 19.901", "queue 1 -4"]);
    let expected = [
        "metric orders: the value (string) is negative, and a counter only grows; a trend has a sum, too",
        "metric price: the value (none) is not a number",
        "metric queue: the value (number) is out of range; allowed: -9000000000000 to 9000000000000",
    ];
    assert_eq!(exceptions, expected);
}

struct Buyer;

impl User for Buyer {
    fn describe() -> UserDescription<Self> {
        UserDescription::new("Buyer").task("buy", 1, async |_: &mut Self, context: &mut UserContext| {
            context.record_metric("orders", 2);
            context.record_metric("in_stock", true);
            context.record_metric("price", 1999.99_f32);
            context.record_metric("price", 0.01);
            context.record_metric("queue", f64::NAN);
            context.record_metric("order", 1);
            Err(TaskError::stop_user())
        })
    }

    async fn start(_: &mut UserContext) -> TaskResult<Self> {
        Ok(Self)
    }
}

#[actix_rt::test]
async fn code_records_the_metrics_of_its_settings() {
    let source = Source { name: "settings", text: METRICS, format: Format::Yaml };
    let settings = native::settings(&source, functions::register, &|_| Ok(Vec::new())).unwrap();
    let users = Users::in_context(native_context_of::<Buyer>(settings));
    let _user = users.start();
    let measured = users.end().await;
    let (sums, exceptions) = recorded(&measured);
    assert_eq!(sums, ["in_stock 1 1", "orders 1 2", "price 2 2000"]);
    let expected =
        ["metric queue: the value (number) is not a number", "undeclared metric `order` (did you mean `orders`?)"];
    assert_eq!(exceptions, expected);
}
