//! The summary of a run for the live feed: with the current rates, and without the time series, which the feed sends
//! bit by bit.

use akrida_results::view::{EndpointView, RunView};
use serde_json::{Value, json};

use crate::numbers::finite;
use crate::summary::Overview;

/// The run as it is now.
#[must_use]
pub fn live_run(view: &RunView) -> Value {
    let mut run = json!(Overview::new(view));
    let lines = [("endpoints", &view.endpoints), ("groups", &view.groups)];
    for (key, lines) in lines {
        let objects = run.get_mut(key).and_then(Value::as_array_mut).into_iter().flatten();
        objects.zip(lines).for_each(|(object, line)| add_current(object, line));
    }
    if let Some(totals) = run.get_mut("totals") {
        add_current(totals, &view.total);
    }
    run
}

fn add_current(object: &mut Value, line: &EndpointView) {
    let Some(object) = object.as_object_mut() else { return };
    object.insert("current_rps".to_owned(), finite(line.current_rps).into());
    object.insert("current_failures_per_s".to_owned(), finite(line.current_failures_per_s).into());
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::sample_view;

    #[test]
    fn each_line_has_its_own_current_rate() {
        let view = sample_view::small();
        let run = live_run(&view);
        assert_eq!(run["totals"]["current_rps"], json!(view.total.current_rps));
        for (object, line) in run["endpoints"].as_array().expect("lines").iter().zip(&view.endpoints) {
            assert_eq!((&object["name"], &object["current_rps"]), (&json!(&*line.name), &json!(line.current_rps)));
        }
        assert_eq!(run["series"], Value::Null, "the feed tells it bit by bit");
        assert_eq!(live_run(&sample_view::hostile())["totals"]["current_rps"], json!(0.0));
    }
}
