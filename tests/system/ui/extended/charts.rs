//! Charts under a mouse, and under a keyboard.

use crate::support::browser::{ARROW_RIGHT, Browser};
use crate::system::ui::{Site, shows_status, start_run};

/// Whether all five charts are there.
const ALL_DRAWN: &str = "document.querySelectorAll('figure canvas').length === 5";

/// Drags the mouse over a part of the first chart.
pub(super) const DRAG: &str = "
    const over = document.querySelector('.u-over');
    const { left, top, width } = over.getBoundingClientRect();
    const mouse = (type, part) => over.dispatchEvent(
        new MouseEvent(type, { bubbles: true, movementX: 9, clientX: left + width * part, clientY: top + 50 })
    );
    [['mousemove', 0.3], ['mousedown', 0.3], ['mousemove', 0.6], ['mouseup', 0.6]].forEach(step => mouse(...step));
";

/// How many charts show a period.
pub(super) const ZOOMED: &str = "document.querySelectorAll('figure[data-period]').length";

/// Tells which time the heat map names when the mouse is at this part of its width.
const TIME_AT: &str = "
    window.timeAt = part => {
        const over = document.querySelectorAll('.u-over')[3];
        const { left, top, width } = over.getBoundingClientRect();
        const place = { clientX: left + width * part, clientY: top + 50 };
        over.dispatchEvent(new MouseEvent('mousemove', { bubbles: true, movementX: 9, ...place }));
        return document.querySelectorAll('figure')[3].querySelector('.u-value').innerText;
    };
";

/// From now on the page hears that the run has lost sixty workers.
const SIXTY_LOST: &str = "
    const Socket = window.WebSocket;
    window.WebSocket = function (url) {
        const socket = new Socket(url);
        const pass = take => ({ data }) => {
            const event = JSON.parse(data);
            const lost = [...Array(60).keys()].map(place => ({ name: `worker-${place}`, at_s: place }));
            if (event.kind === 'state') { event.run.incidents.lost_workers = lost; }
            take({ data: JSON.stringify(event) });
        };
        Object.defineProperty(socket, 'onmessage', { set: take => socket.addEventListener('message', pass(take)) });
        return socket;
    };
    dispatchEvent(new Event('online'));
";

/// The charts of a run of three seconds that is over.
fn browse_charts(site: &Site) -> Browser {
    site.start_by_api(r#"{"users": 2, "run_time_ms": 3000}"#);
    site.summary(0);
    let browser = site.browse(0);
    browser.await_that(&shows_status("STOPPED"));
    browser.visit("Charts");
    browser.await_that(ALL_DRAWN);
    browser
}

#[test]
fn charts_say_that_they_show_a_part_and_leave_it_together() {
    let site = Site::start();
    let browser = browse_charts(&site);
    assert_eq!(browser.value(ZOOMED), 0);
    browser.run(DRAG);
    browser.await_that(&format!("{ZOOMED} === 4"));
    browser.press("Show the whole run");
    browser.await_that(&format!("{ZOOMED} === 0"));
}

#[test]
fn charts_show_the_same_part_and_endpoint_after_a_look_at_another_page() {
    let site = Site::start();
    let browser = browse_charts(&site);
    browser.run(DRAG);
    browser.await_that(&format!("{ZOOMED} === 4"));
    browser.run(
        "const choice = document.querySelector('figure select'); choice.value = 'GET /';
         choice.dispatchEvent(new Event('change', { bubbles: true }));",
    );
    browser.visit("Failures");
    browser.await_that("document.querySelector('figure') === null");
    browser.visit("Charts");
    browser.await_that(ALL_DRAWN);
    browser.await_that(&format!("{ZOOMED} === 4"));
    assert_eq!(browser.value("document.querySelector('figure select').value"), "GET /");
}

#[test]
fn the_heat_map_tells_of_the_column_under_the_mouse() {
    let site = Site::start();
    let browser = browse_charts(&site);
    browser.run(TIME_AT);
    // The chart has fewer points than columns if the worker started late, so the widths are found with the mouse.
    let times = browser.value("Array.from({ length: 200 }, (_, at) => timeAt((at + 0.5) / 200))");
    let widths: Vec<_> = times.as_array().expect("a list").chunk_by(|one, next| one == next).map(<[_]>::len).collect();
    assert!(widths.len() >= 2 && widths[0].abs_diff(widths[1]) <= 2, "a column is over before its end: {times}");
}

#[test]
fn charts_are_read_and_enlarged_with_the_keyboard() {
    let site = Site::start();
    let browser = browse_charts(&site);
    let summary = site.summary(0);
    let path = format!("/api/v1/runs/{}/latencies", summary["run"]["id"].as_str().expect("an id"));
    let latencies = site.cluster.try_get(0, &path).expect("an answer").json();
    // Both charts are read at the start of the first point. Its rate equals the count of the heat map's column only if it
    // is a whole second, which it is not if the worker started late. That second may even have no requests.
    let first = &summary["series"][0];
    let shown = |chart: usize| {
        format!("document.querySelectorAll('figure')[{chart}].querySelectorAll('.u-value')[1].innerText")
    };
    let in_column = format!(
        "{}.find(column => column.unix_ms <= {at} && {at} < column.unix_ms + 1000)\
         ?.requests.reduce((sum, requests) => sum + requests).toLocaleString('en-US') ?? '–'",
        latencies["heat"]["columns"],
        at = first["unix_ms"],
    );
    browser.run("document.querySelector('.plot').focus();");
    browser.type_keys(ARROW_RIGHT);
    browser.await_that(&format!("{} === ({in_column})", shown(3)));
    browser.await_that(&format!("Math.abs({}.replaceAll(',', '') - {}) < 0.051", shown(0), first["rps"]));
    browser.type_keys("+");
    browser.await_that(&format!("{ZOOMED} === 4"));
}

/// Saves the chart of latencies, and keeps what is written into the image in place of the file.
const SAVE: &str = "
    window.written = [];
    const write = CanvasRenderingContext2D.prototype.fillText;
    CanvasRenderingContext2D.prototype.fillText = function (text, ...at) {
        if (!this.canvas.isConnected) { window.written.push(text); }
        write.call(this, text, ...at);
    };
    HTMLAnchorElement.prototype.click = () => {};
    document.querySelectorAll('.save')[1].click();
";

#[test]
fn a_saved_chart_says_what_its_curves_stand_for() {
    let site = Site::start();
    let browser = browse_charts(&site);
    browser.run(SAVE);
    let written = ["Response times (ms)", "Median", "p95", "p99"];
    assert_eq!(browser.value("window.written"), serde_json::json!(written));
}

#[test]
fn charts_are_in_sight_although_many_workers_were_lost() {
    let site = Site::start();
    let browser = site.browse(0);
    start_run(&browser, 2);
    browser.visit("Charts");
    browser.await_that("document.querySelector('figure') !== null");
    browser.run(SIXTY_LOST);
    browser.await_that("document.querySelectorAll('.marks .loss').length === 60");
    browser.await_that("document.querySelector('figure').getBoundingClientRect().bottom < innerHeight");
}
