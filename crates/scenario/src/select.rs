//! The part of a scenario that a run uses: chosen classes and tags, equal weights, another host.

use std::sync::Arc;

use akrida_model::bundle::BundleSelection;
use akrida_model::class_change::ClassChange;
use akrida_notice::{Code, Notice, Notices};
use akrida_text::likeness::closest;
use akrida_text::url_credentials::is_shown_as;

use crate::decode::scalars::{check_address, check_host};
use crate::model::{Scenario, Task, TaskBody, TaskSet, UserClass};

/// Why nothing can be run.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SelectError {
    /// A class that the scenario does not have.
    #[error("no user class {name:?} in the scenario{} (there are {})", did_you_mean(.meant.as_deref()), .known.join(", "))]
    UnknownClass {
        /// The name that was asked for.
        name: String,
        /// The known name most like it.
        meant: Option<String>,
        /// The classes of the scenario.
        known: Vec<String>,
    },
    /// The tags leave no class any task.
    #[error("no task is left with these tags; the scenario has {}", tag_list(.known))]
    NoTasksLeft {
        /// The tags of the scenario.
        known: Vec<String>,
    },
    /// All the chosen classes have weight 0 and no fixed count.
    #[error("every chosen class has weight 0 and no fixed_count, so there is no user to spawn")]
    NoUsers,
    /// The host is no base URL.
    #[error("host: {0}")]
    Host(String),
    /// A class cannot be changed so.
    #[error("user class {class}: {reason}")]
    Change {
        class: String,
        /// What is wrong.
        reason: String,
    },
}

fn did_you_mean(meant: Option<&str>) -> String {
    meant.map(|meant| format!(", did you mean {meant:?}?")).unwrap_or_default()
}

fn tag_list(known: &[String]) -> String {
    if known.is_empty() { "no tags".to_owned() } else { format!("the tags {}", known.join(", ")) }
}

/// Applies a selection. Tags are those of a task and of all sets and the class around it.
///
/// # Errors
/// When a name is unknown, the host is no URL or nothing is left to run.
pub fn select(scenario: &Scenario, selection: &BundleSelection) -> Result<Scenario, SelectError> {
    let mut chosen = scenario.clone();
    choose_classes(&mut chosen, &selection.classes)?;
    let without_tasks = choose_tags(&mut chosen, &selection.tags, &selection.exclude_tags)?;
    chosen.notices.extend(unknown_tags(scenario, selection));
    chosen.notices.extend(without_tasks.iter().map(|class| describe_idle_class(class)));
    if selection.equal_weights {
        equalise(&mut chosen);
    }
    if let Some(host) = &selection.host {
        // Code of the program may speak any protocol.
        let check = if chosen.classes.iter().all(UserClass::is_native) { check_address } else { check_host };
        check(host).map_err(SelectError::Host)?;
        let of_all = chosen.host.replace(host.trim_end_matches('/').into());
        chosen.hooks.host = of_all.clone().filter(|own| selection.host_was_shown && is_shown_as(own, host));
        for class in &mut chosen.classes {
            let own = class.host.take().or_else(|| of_all.clone());
            class.host = own.filter(|own| selection.host_was_shown && is_shown_as(own, host));
        }
    }
    change_classes(&mut chosen, scenario, &selection.changes)?;
    if chosen.classes.iter().all(|class| class.weight_milli == 0 && class.fixed_count == 0) {
        return Err(SelectError::NoUsers);
    }
    Ok(chosen)
}

fn choose_classes(scenario: &mut Scenario, names: &[String]) -> Result<(), SelectError> {
    names.iter().try_for_each(|name| check_class(scenario, name))?;
    if !names.is_empty() {
        scenario.classes.retain(|class| names.iter().any(|name| *name == *class.name));
    }
    Ok(())
}

fn check_class(scenario: &Scenario, name: &str) -> Result<(), SelectError> {
    if scenario.classes.iter().any(|class| *class.name == *name) {
        return Ok(());
    }
    let known: Vec<String> = scenario.classes.iter().map(|class| class.name.to_string()).collect();
    let meant = closest(name, known.iter().map(String::as_str)).map(str::to_owned);
    Err(SelectError::UnknownClass { name: name.to_owned(), meant, known })
}

/// Changes classes of `all` that are among the chosen ones.
fn change_classes(chosen: &mut Scenario, all: &Scenario, changes: &[ClassChange]) -> Result<(), SelectError> {
    let Scenario { classes, host, .. } = chosen;
    for change in changes {
        check_class(all, &change.class)?;
        if let Some(class) = classes.iter_mut().find(|class| *class.name == *change.class) {
            let refused = |reason| SelectError::Change { class: change.class.clone(), reason };
            crate::class_change::apply(change, class, host.as_ref()).map_err(refused)?;
        }
    }
    Ok(())
}

/// Removes the tasks that the tags rule out, and the classes that have none left.
fn choose_tags(scenario: &mut Scenario, tags: &[String], exclude: &[String]) -> Result<Vec<Arc<str>>, SelectError> {
    if tags.is_empty() && exclude.is_empty() {
        return Ok(Vec::new());
    }
    let known = tags_of(scenario);
    let mut without_tasks = Vec::new();
    scenario.classes.retain_mut(|class| {
        let left = filter_set(&mut class.tasks, &[], tags, exclude);
        if !left {
            without_tasks.push(class.name.clone());
        }
        left
    });
    if scenario.classes.is_empty() {
        return Err(SelectError::NoTasksLeft { known });
    }
    Ok(without_tasks)
}

/// The tags that were asked for and that no task has. With a misspelt one, what was to be left out would run in silence.
/// What becomes of a user class that has no tasks.
#[must_use]
pub fn describe_idle_class(class: &str) -> Notice {
    let text = format!("the user class {class} has no tasks, or none with these tags: it gets no users");
    Notice::new(Code::ClassWithoutTasks, text).about(class)
}

fn unknown_tags(scenario: &Scenario, selection: &BundleSelection) -> Notices {
    let known = tags_of(scenario);
    let unknown = selection.tags.iter().chain(&selection.exclude_tags).filter(|tag| !known.contains(tag));
    let remark = |tag: &String| {
        let meant = did_you_mean(closest(tag, known.iter().map(String::as_str)));
        let text = format!("no task has the tag {tag:?}{meant} (the scenario has {})", tag_list(&known));
        Notice::new(Code::TagUnknown, text).about(tag)
    };
    unknown.map(remark).collect()
}

fn tags_of(scenario: &Scenario) -> Vec<String> {
    let mut tags = Vec::new();
    scenario.classes.iter().for_each(|class| collect_tags(&class.tasks, &mut tags));
    tags.sort_unstable();
    tags.dedup();
    tags
}

fn collect_tags(set: &TaskSet, known: &mut Vec<String>) {
    for task in &set.tasks {
        known.extend(task.tags.iter().map(ToString::to_string));
        if let TaskBody::Set(set) = &task.body {
            collect_tags(set, known);
        }
    }
}

/// Keeps the tasks of a set that the tags allow; whether one that can run is left.
fn filter_set(set: &mut TaskSet, around: &[Arc<str>], tags: &[String], exclude: &[String]) -> bool {
    set.tasks.retain_mut(|task| {
        let all: Vec<Arc<str>> = around.iter().chain(&task.tags).cloned().collect();
        match &mut task.body {
            TaskBody::Set(set) => filter_set(set, &all, tags, exclude),
            TaskBody::Steps(_) | TaskBody::Native(_) => {
                let has_one_of = |wanted: &[String]| wanted.iter().any(|tag| all.iter().any(|own| **own == **tag));
                (tags.is_empty() || has_one_of(tags)) && !has_one_of(exclude)
            }
        }
    });
    set.tasks.iter().any(|task| task.weight > 0)
}

fn equalise(scenario: &mut Scenario) {
    for class in &mut scenario.classes {
        class.weight_milli = 1_000;
        equalise_tasks(&mut class.tasks.tasks);
    }
}

fn equalise_tasks(tasks: &mut [Task]) {
    for task in tasks {
        task.weight = 1;
        if let TaskBody::Set(set) = &mut task.body {
            equalise_tasks(&mut set.tasks);
        }
    }
}
