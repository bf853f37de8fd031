//! Applies a [`ClassChange`] to a user class.

use std::sync::Arc;

use akrida_model::class_change::ClassChange;
use akrida_model::limits;
use akrida_text::url_credentials::is_shown_as;

use crate::decode::scalars::{check_address, check_host};
use crate::model::UserClass;

/// Changes the class. `of_all` is the host of classes that have none of their own.
///
/// # Errors
/// What is wrong with it.
pub(crate) fn apply(change: &ClassChange, class: &mut UserClass, of_all: Option<&Arc<str>>) -> Result<(), String> {
    if let Some(name) = change.attributes.keys().next() {
        let allowed = "weight, fixed_count, host and tasks";
        return Err(format!("{name:?} cannot be changed; allowed: {allowed}, and attributes in a locustfile"));
    }
    let is_other_share = change.weight_milli.is_some_and(|weight| weight != class.weight_milli)
        || change.fixed_count.is_some_and(|count| count != class.fixed_count);
    if class.load.is_some() && is_other_share {
        return Err(crate::loads::SHARE_CONFLICT.to_owned());
    }
    class.weight_milli = change.weight_milli.unwrap_or(class.weight_milli);
    class.fixed_count = change.fixed_count.unwrap_or(class.fixed_count);
    if class.fixed_count > limits::USERS_MAX {
        return Err(format!("a run has at most {} users", limits::USERS_MAX));
    }
    if let Some(host) = &change.host {
        // Code of the program may speak any protocol.
        let check = if class.is_native() { check_address } else { check_host };
        check(host)?;
        // Pages know no logins: a host that differs only by its login stays.
        let own = class.host.take().or_else(|| of_all.cloned());
        let own = own.filter(|own| change.host_was_shown && is_shown_as(own, host));
        class.host = own.or_else(|| Some(host.trim_end_matches('/').into()));
    }
    if let Some(names) = &change.tasks {
        class.tasks.tasks.retain(|task| names.iter().any(|name| **name == *task.name));
        if class.tasks.tasks.iter().all(|task| task.weight == 0) {
            return Err("no task is left that runs".to_owned());
        }
    }
    Ok(())
}
