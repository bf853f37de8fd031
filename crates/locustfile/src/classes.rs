//! The user class settings that a run sends to Locust. Locust does not decide how many users each class has.

use akrida_locust::python::outline::{Class, Outline};
use akrida_locust::session::class_settings::ClassSettings;
use akrida_model::bundle::BundleSelection;
use akrida_text::url_credentials::is_shown_as;

/// The user classes of a locustfile, as what is selected has them.
pub(super) fn settings(outline: &Outline, selection: &BundleSelection) -> Vec<ClassSettings> {
    outline.classes.iter().map(|class| settings_of(class, selection)).collect()
}

fn settings_of(class: &Class, selection: &BundleSelection) -> ClassSettings {
    let change = selection.changes.iter().find(|change| change.class == class.name);
    let of_all = selection.host.as_deref().map(|host| (host, selection.host_was_shown));
    let of_class = change.and_then(|change| Some((change.host.as_deref()?, change.host_was_shown)));
    let asked_for = of_all.into_iter().chain(of_class);
    // Pages send a host as it was shown, without its login: then that stays.
    let host = asked_for.fold(class.host.as_deref(), |before, (host, was_shown)| {
        before.filter(|before| was_shown && is_shown_as(before, host)).or(Some(host))
    });
    let chosen = change.and_then(|change| change.tasks.as_ref());
    let runs = |name: &String| chosen.is_none_or(|chosen| chosen.contains(name));
    let tasks: Vec<_> = class.tasks.iter().filter(|task| runs(&task.name)).collect();
    ClassSettings {
        class: class.name.clone(),
        host: host.map(str::to_owned),
        is_host_asked_for: of_all.or(of_class).is_some(),
        tasks: tasks.iter().map(|task| task.name.clone()).collect(),
        are_tasks_chosen: chosen.is_some(),
        has_sets: tasks.iter().any(|task| task.tasks.is_some()),
        attributes: change.map(|change| change.attributes.clone()).unwrap_or_default(),
    }
}

#[cfg(test)]
mod tests {
    use akrida_model::class_change::ClassChange;
    use serde_json::json;

    use super::*;

    #[test]
    fn the_host_of_a_class_goes_before_that_of_all() {
        let class = |name: &str, host: &str| {
            let tasks = json!([{"name": "a", "weight": 1}, {"name": "Set", "weight": 1, "tasks": []}]);
            json!({"name": name, "weight": 1.0, "host": host, "tasks": tasks})
        };
        let classes = [class("Visitor", "http://own"), class("Buyer", "http://ann:pw@own")];
        let outline = serde_json::from_value(json!({"version": "2.47.0", "classes": classes})).expect("an outline");
        let hosts = |host: Option<&str>, was_shown, of_buyer: Option<&str>| {
            let change = ClassChange {
                class: "Buyer".to_owned(),
                host: of_buyer.map(str::to_owned),
                tasks: Some(vec!["a".to_owned()]),
                host_was_shown: was_shown,
                ..ClassChange::default()
            };
            let (host, changes) = (host.map(str::to_owned), vec![change]);
            let selection = BundleSelection { host, host_was_shown: was_shown, changes, ..BundleSelection::default() };
            let told = settings(&outline, &selection);
            let [visitor, buyer] = &told[..] else { panic!("two classes") };
            assert!(visitor.tasks == ["a", "Set"] && visitor.has_sets && buyer.tasks == ["a"] && !buyer.has_sets);
            [visitor, buyer].map(|class| class.host.clone().expect("a host"))
        };
        assert_eq!(hosts(None, false, None), ["http://own", "http://ann:pw@own"]);
        assert_eq!(hosts(Some("http://all"), false, None), ["http://all", "http://all"]);
        assert_eq!(hosts(Some("http://all"), false, Some("http://other")), ["http://all", "http://other"]);
        assert_eq!(hosts(Some("http://own"), false, None), ["http://own", "http://own"]);
        assert_eq!(hosts(Some("http://own"), true, None), ["http://own", "http://ann:pw@own"]);
        assert_eq!(hosts(None, false, Some("http://own")), ["http://own", "http://own"]);
        assert_eq!(hosts(None, true, Some("http://own")), ["http://own", "http://ann:pw@own"]);
    }
}
