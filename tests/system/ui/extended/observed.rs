//! Charts of Prometheus queries.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};

use serde_json::json;

use super::accessibility::assert_usable;
use super::charts::{DRAG, ZOOMED};
use super::drill_down::assert_inert;
use crate::support::browser::Browser;
use crate::support::cluster::Options;
use crate::system::ui::{Site, await_growth, shows_status};

const MARKUP: &str = "<img src=x onerror=document.title='owned'>";

const POINTS: &str = "Number(document.querySelector('.observed [data-points]')?.dataset.points)";

/// Whether the third plot is below the second, which has the latencies, and as wide.
const IS_UNDER_LATENCIES: &str = "(() => {
    const [, above, below] = [...document.querySelectorAll('.u-over')].map(plot => plot.getBoundingClientRect());
    return above.left === below.left && above.right === below.right && above.bottom < below.top;
})()";

/// Starts a stand-in for Prometheus, and returns its URL.
fn start_query_api() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let url = format!("http://{}", listener.local_addr().expect("an address"));
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            std::thread::spawn(move || respond(&stream));
        }
    });
    url
}

/// Rejects the query `broken`, and gives any other one a negative series.
fn respond(mut stream: &TcpStream) -> std::io::Result<()> {
    let mut reader = BufReader::new(stream);
    let head: Vec<_> = (&mut reader).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let length = head.iter().find_map(|line| line.to_lowercase().strip_prefix("content-length: ")?.parse::<u64>().ok());
    let mut request = head.concat();
    reader.take(length.unwrap_or(0)).read_to_string(&mut request)?;
    let (status, body) = if request.contains("broken") {
        (400, json!({"status": "error", "errorType": "bad_data", "error": MARKUP}))
    } else {
        let series = json!({"metric": {"pod": MARKUP}, "value": [0, "-2500000"]});
        (200, json!({"status": "success", "data": {"resultType": "vector", "result": [series]}}))
    };
    let body = body.to_string();
    write!(stream, "HTTP/1.1 {status} X\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}", body.len())
}

#[test]
fn observed_series_grow_under_the_latencies_and_share_their_zoom() {
    let site = Site::start_as(&[], Options { masters: 1, ..Options::default() });
    site.await_sharing();
    let observe = json!({"prometheus": start_query_api(), "queries": {"balance": "balance", "broken": "broken"}});
    site.start_by_api(&json!({"text": format!("{}observe: {observe}\n", site.text), "users": 1}).to_string());

    let browser = Browser::open(&format!("{}/#charts", site.cluster.url(0)));
    browser.await_that(&format!("{POINTS} > 0"));
    await_growth(&browser, POINTS, 3);
    browser.press("Stop");
    browser.await_that(&shows_status("STOPPED"));
    browser.await_that("document.querySelector('figure + .observed .u-legend').innerText.includes('-2.5M')");
    assert!(browser.text(".observed .u-legend").contains(MARKUP));
    browser.await_that("document.querySelector('.observed + .observed .notice') !== null");
    assert_inert(&browser);
    assert_usable(&browser, "observed queries");

    browser.resize(2_000, 1_000);
    browser.await_that(IS_UNDER_LATENCIES);
    browser.run(DRAG);
    browser.await_that(&format!("{ZOOMED} === 5"));
}
