//! A run with `client: awc` against a real nginx: nothing fails, and the counts are its own.

use crate::support::akrida::Akrida;
use crate::support::nginx::Nginx;

#[test]
fn awc_sends_the_load_and_its_requests_are_counted() {
    let mut nginx = Nginx::start();
    let scenario = "connection: { client: awc }\nusers: { Visitor: { wait_time: 2ms, tasks: { read: / } } }";
    let ended = Akrida::with_scenario(scenario).run(&["-H", &nginx.url(), "-u", "4", "-r", "100", "-t", "2s"]);
    assert_eq!((ended.code, ended.total("failures")), (Some(0), 0), "{:?}\n{}", ended.errors(), ended.stderr);
    let (exchanges, interrupted) = (ended.total("http_exchanges"), ended.total("interrupted"));
    let logged = nginx.log_lines().len() as u64;
    assert!(exchanges > 4, "{}", ended.stderr);
    assert!((exchanges..=exchanges + interrupted).contains(&logged), "{exchanges} {interrupted} {logged}");
}
