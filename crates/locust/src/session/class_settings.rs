//! The host and tasks of each user class, and which of these settings to send to a Locust process. The process keeps
//! them across runs.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::Value;

use super::Run;
use crate::message::to_worker::ClassChange;

/// A user class, as a run has it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClassSettings {
    /// Its name.
    pub class: String,
    /// The base URL of its target; `None` if at most the code of the locustfile knows it.
    pub host: Option<String>,
    /// Whether the operator asked for that host, be it that of the locustfile.
    pub is_host_asked_for: bool,
    /// The names of its tasks that run, without those in sets.
    pub tasks: Vec<String>,
    /// Whether the operator chose them, other than by tags.
    pub are_tasks_chosen: bool,
    /// Whether there are sets of tasks among them.
    pub has_sets: bool,
    /// Attributes that the operator gave it.
    pub attributes: BTreeMap<String, Value>,
}

/// The host that all these classes share, if the operator specified one. Locust exposes only such a host to the
/// locustfile's code, and assigns it to every class.
#[must_use]
pub fn common_host(classes: &[ClassSettings]) -> Option<Arc<str>> {
    let first = classes.first()?.host.as_deref()?;
    let is_common = classes.iter().all(|class| class.host.as_deref() == Some(first));
    (is_common && classes.iter().any(|class| class.is_host_asked_for)).then(|| first.into())
}

/// What a process has kept of the runs that it served.
#[derive(Clone, Debug, Default)]
pub(super) struct Past {
    /// Whether it served some behind another bridge.
    pub(super) is_unknown: bool,
    /// Whether hosts were sent to the process.
    has_hosts: bool,
    /// Whether it may lack tasks at its classes.
    lacks_tasks: bool,
    /// The tags by which it has chosen tasks. It does so once, at its first run.
    tags: Option<[Option<Value>; 2]>,
}

impl Past {
    /// The class changes to send before a run's first users: every setting that may differ in the process.
    pub(super) fn changes(&mut self, run: &Run) -> Vec<ClassChange> {
        let tags = tags_of(run);
        let is_tagged = tags.iter().any(Option::is_some);
        let renews_tasks = self.is_unknown || self.lacks_tasks || (is_tagged && self.tags.is_some());
        let change = |class: &ClassSettings| {
            let may_have_another = self.has_hosts || (self.is_unknown && class.host.is_some());
            // That of all classes comes with the users.
            let is_told_host = run.host.is_none() && (class.is_host_asked_for || may_have_another);
            let is_told_tasks = class.are_tasks_chosen || renews_tasks;
            (is_told_host || is_told_tasks || !class.attributes.is_empty()).then(|| ClassChange {
                class: class.class.clone(),
                host: is_told_host.then(|| class.host.clone()),
                tasks: is_told_tasks.then(|| class.tasks.clone()),
                attributes: class.attributes.clone(),
            })
        };
        let changes = run.settings.iter().filter_map(change).collect();
        self.has_hosts |= run.host.is_some() || run.settings.iter().any(|class| class.is_host_asked_for);
        self.lacks_tasks |= is_tagged || run.settings.iter().any(|class| class.are_tasks_chosen);
        self.tags.get_or_insert_with(|| tags.map(|tag| tag.cloned()));
        changes
    }

    /// Whether the process may lack tasks that cannot be restored: tags filter the tasks in sets permanently, and
    /// another bridge may have sent it tags.
    pub(super) fn may_lack_tasks_in_sets(&self, run: &Run) -> bool {
        self.is_unknown && run.settings.iter().any(|class| class.has_sets)
    }

    /// Whether it cannot serve a run any more, because it has chosen tasks by other tags: in sets that is for good.
    pub(super) fn rules_out(&self, run: &Run) -> bool {
        let has_others = self.tags.as_ref().is_some_and(|tags| tags.each_ref().map(Option::as_ref) != tags_of(run));
        has_others && run.settings.iter().any(|class| class.has_sets)
    }
}

/// The run's `tags` and `exclude_tags` options.
fn tags_of(run: &Run) -> [Option<&Value>; 2] {
    ["tags", "exclude_tags"].map(|name| run.options.get(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn class(name: &str, host: Option<&str>) -> ClassSettings {
        let tasks = vec!["a".to_owned(), "b".to_owned()];
        ClassSettings { class: name.to_owned(), host: host.map(str::to_owned), tasks, ..ClassSettings::default() }
    }

    fn run(settings: Vec<ClassSettings>, tag: Option<&str>) -> Run {
        let options = tag.map(|tag| ("tags".to_owned(), Value::from(vec![tag]))).into_iter().collect();
        Run { host: common_host(&settings), settings, options, ..Run::default() }
    }

    #[test]
    fn a_host_is_for_all_only_if_all_have_it_and_somebody_asked() {
        let asked = |host| ClassSettings { is_host_asked_for: true, ..class("A", Some(host)) };
        assert_eq!(common_host(&[class("A", Some("http://a")), class("B", Some("http://a"))]), None);
        assert_eq!(common_host(&[asked("http://a"), class("B", Some("http://a"))]).as_deref(), Some("http://a"));
        assert_eq!(common_host(&[asked("http://a"), class("B", Some("http://b"))]), None);
        assert_eq!(common_host(&[asked("http://a"), class("B", None)]), None);
    }

    #[test]
    fn hosts_and_tasks_of_one_run_are_gone_in_the_next() {
        let mut past = Past::default();
        let asked = ClassSettings { is_host_asked_for: true, ..class("A", Some("http://a")) };
        let chosen = ClassSettings { tasks: vec!["a".to_owned()], are_tasks_chosen: true, ..asked };
        let fewer = Some(chosen.tasks.clone());
        let first = past.changes(&run(vec![chosen], None));
        assert_eq!(
            first,
            [ClassChange { class: "A".to_owned(), tasks: fewer, ..ClassChange::default() }],
            "the host is for all"
        );
        let all = Some(vec!["a".to_owned(), "b".to_owned()]);
        let second = past.changes(&run(vec![class("A", None)], None));
        assert_eq!(
            second,
            [ClassChange { class: "A".to_owned(), host: Some(None), tasks: all, ..ClassChange::default() }]
        );
    }

    #[test]
    fn what_the_locustfile_says_is_left_to_it_until_it_was_changed() {
        let mut past = Past::default();
        for _ in 0..2 {
            assert!(past.changes(&run(vec![class("A", None), class("B", Some("http://b"))], None)).is_empty());
        }
    }

    #[test]
    fn who_served_another_bridge_may_have_any_host_and_any_tasks() {
        let mut past = Past { is_unknown: true, ..Past::default() };
        let with_sets = ClassSettings { has_sets: true, ..class("B", Some("http://b")) };
        let plain = run(vec![class("A", None), class("C", None)], None);
        let with_sets = run(vec![class("A", None), with_sets], None);
        assert!(past.may_lack_tasks_in_sets(&with_sets) && !past.may_lack_tasks_in_sets(&plain));
        assert!(!Past::default().may_lack_tasks_in_sets(&with_sets));
        let all = Some(vec!["a".to_owned(), "b".to_owned()]);
        let change = |class: &str, host| ClassChange {
            class: class.to_owned(),
            host,
            tasks: all.clone(),
            ..ClassChange::default()
        };
        let host = Some(Some("http://b".to_owned()));
        assert_eq!(
            past.changes(&with_sets),
            [change("A", None), change("B", host)],
            "its code may know the other host"
        );
    }

    #[test]
    fn attributes_are_told_in_every_run_that_has_them() {
        let mut past = Past::default();
        let attributes: BTreeMap<_, _> = [("plan".to_owned(), Value::from("big"))].into();
        let planned = ClassSettings { attributes: attributes.clone(), ..class("A", None) };
        for _ in 0..2 {
            let told = past.changes(&run(vec![planned.clone(), class("B", None)], None));
            let attributes = attributes.clone();
            assert_eq!(told, [ClassChange { class: "A".to_owned(), attributes, ..ClassChange::default() }]);
        }
    }

    #[test]
    fn other_tags_choose_anew_but_for_tasks_in_sets() {
        let (mut past, plain) = (Past::default(), class("A", None));
        let with_sets = ClassSettings { has_sets: true, ..plain.clone() };
        assert!(!past.rules_out(&run(vec![with_sets.clone()], Some("smoke"))));
        assert!(past.changes(&run(vec![plain.clone()], Some("smoke"))).is_empty(), "it chooses by itself");
        assert_eq!(past.changes(&run(vec![plain.clone()], None)).len(), 1);
        assert!(!past.rules_out(&run(vec![plain], None)));
        assert!(past.rules_out(&run(vec![with_sets.clone()], None)));
        assert!(!past.rules_out(&run(vec![with_sets], Some("smoke"))));
    }
}
