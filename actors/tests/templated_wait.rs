//! A `wait` whose time comes from a template.

use akrida_model::stats::endpoint::EndpointKey;

use crate::support::{Served, response, run};

const SCENARIO: &str = r#"
host: HOST
users:
  User:
    order: sequential
    tasks:
      good:
        - { get: /, extract: { seconds: { header: retry-after } } }
        - group: waits
          steps: [ wait: "{{ seconds }}", wait: "{{ 100 / 3 }}ms", wait: "{{ 10 }}ms..{{ 20 }}ms" ]
      negative: [ wait: "{{ -1 }}", /never ]
      paced: [ wait: "pacing {{ 1 }}s", /never ]
      end: [ stop_user ]
"#;

#[actix::test]
async fn it_lasts_as_rendered_and_anything_but_a_wait_time_ends_the_task() {
    let served = Served::with(|_, _| response("200 OK", "retry-after: 0.05\r\n", "")).await;
    let measured = run(SCENARIO, &served.url()).await;
    assert!(measured.endpoints[&EndpointKey::group("waits")].latency().min_us().unwrap() >= 93_000);
    let exceptions: Vec<_> = measured.exceptions.keys().map(|key| key.message.to_string()).collect();
    let expected = [
        r#"wait: "-1" is negative, expected `2s`, `1s..5s` or `poisson 2/s`"#,
        "wait: a step cannot be paced: `wait` takes `2s`, `1s..5s` or `poisson 2/s`",
    ];
    assert_eq!((exceptions, served.lines().len()), (expected.map(str::to_owned).to_vec(), 1));
}
