//! The task sets of a locustfile as tables of ratios show them. What users do in them is up to Locust.

use akrida_locust::python::outline;
use akrida_scenario::model::{Iterations, Task, TaskBody, TaskOrder, TaskSet, UserClass};

/// Gives the task sets of a class the tasks that Locust has found in them.
pub(super) fn fill(class: &mut UserClass, known: &outline::Class) {
    for (place, task) in class.tasks.tasks.iter_mut().enumerate() {
        if let Some(known) = known.tasks.iter().find(|known| *known.name == *task.name) {
            task.body = body(place, known);
        }
    }
}

fn body(place: usize, known: &outline::Task) -> TaskBody {
    let within = known.tasks.as_deref().unwrap_or_default();
    if within.is_empty() {
        return TaskBody::Native(place);
    }
    let tasks = within.iter().enumerate().map(|(place, task)| Task {
        name: task.name.as_str().into(),
        weight: task.weight,
        tags: Vec::new(),
        body: body(place, task),
    });
    TaskBody::Set(TaskSet {
        order: TaskOrder::Random,
        wait_time: None,
        iterations: Iterations::Forever,
        tasks: tasks.collect(),
    })
}

#[cfg(test)]
mod tests {
    use akrida_locust::python::outline::Outline;
    use akrida_model::bundle::BundleSelection;
    use akrida_scenario::ratio::{Ratios, shares_by_weight};
    use serde_json::json;

    use super::*;
    use crate::select_classes;

    #[test]
    fn ratios_show_what_is_in_a_task_set_as_locust_does() {
        let set = |name: &str| {
            let within = json!([{"name": "look", "weight": 3}, {"name": "buy", "weight": 1}]);
            json!({"name": name, "weight": 1, "tasks": within})
        };
        let tasks = json!([set("Buying"), {"name": "home", "weight": 1}]);
        let classes =
            json!([{"name": "A", "weight": 1, "tasks": tasks}, {"name": "B", "weight": 1, "tasks": [set("C")]}]);
        let outline: Outline = serde_json::from_value(json!({"version": "2.47.0", "classes": classes})).expect("one");
        let scenario = select_classes(&outline, "l.py", &BundleSelection::default()).expect("a scenario");
        assert!(scenario.classes.iter().all(UserClass::is_native));
        let ratios = Ratios::compute(&scenario, &shares_by_weight(&scenario)).to_json();
        let within = |look: f64, buy: f64| json!({"look": {"ratio": look}, "buy": {"ratio": buy}});
        let of_a = |tree: &str| ratios[tree]["A"]["tasks"].clone();
        let per_class = json!({"Buying": {"ratio": 0.5, "tasks": within(0.75, 0.25)}, "home": {"ratio": 0.5}});
        assert_eq!(of_a("per_class"), per_class);
        let total = json!({"Buying": {"ratio": 0.25, "tasks": within(0.1875, 0.0625)}, "home": {"ratio": 0.25}});
        assert_eq!(of_a("total"), total);
    }
}
