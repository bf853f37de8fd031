//! Which operations of a description are imported.

use akrida_access_log::spec::fits_path;
use akrida_text::likeness::closest;

use super::{METHODS, Operation};
use crate::ImportOptions;

/// The tag of operations that may change data.
pub(super) const WRITES: &str = "writes";

const SAFE_METHODS: [&str; 5] = ["get", "head", "options", "trace", "query"];

impl Operation<'_> {
    pub(super) fn writes(&self) -> bool {
        !SAFE_METHODS.contains(&&*self.entry.key)
    }
}

/// Keeps those that fit one value of each option that is given.
///
/// # Errors
/// If a value fits no operation, or nothing is left.
pub(super) fn select(operations: &mut Vec<Operation<'_>>, options: &ImportOptions) -> Result<(), String> {
    type Fits = fn(&Operation<'_>, &str) -> bool;
    let filters: [(&str, &[String], Fits); 3] = [
        ("--tag", &options.tags, |one, tag| one.tags().iter().any(|own| own == tag)),
        ("--path", &options.paths, |one, path| fits_path(path, one.path)),
        ("--methods", &options.methods, |one, method| one.entry.key.eq_ignore_ascii_case(method)),
    ];
    for (option, values, fits) in filters {
        let is_spelt_right = |value: &str| option == "--methods" && METHODS.contains(&&*value.to_lowercase());
        let fits_none = |value: &&String| !is_spelt_right(value) && !operations.iter().any(|one| fits(one, value));
        if let Some(value) = values.iter().find(fits_none) {
            let known = match option {
                "--tag" => Vec::from_iter(operations.iter().flat_map(Operation::tags)),
                "--path" => Vec::from_iter(operations.iter().map(|one| one.path.to_owned())),
                _ => Vec::from_iter(operations.iter().map(|one| one.entry.key.to_uppercase())),
            };
            let known = || known.iter().map(String::as_str);
            let hint = closest(value, known()).map(|one| format!("; did you mean {one:?}?"));
            let hint =
                hint.or_else(|| Some(format!("; write it as the description does, such as {:?}", known().next()?)));
            return Err(format!("no operation fits {option} {value}{}", hint.unwrap_or_default()));
        }
    }
    operations.retain(|one| {
        let is_kept =
            filters.iter().all(|(_, values, fits)| values.is_empty() || values.iter().any(|value| fits(one, value)));
        if !is_kept {
            one.entry.node.skip();
        }
        is_kept
    });
    if operations.is_empty() { Err("no operation fits all of --tag, --path and --methods".to_owned()) } else { Ok(()) }
}

pub(super) fn describe_writes(operations: &[Operation<'_>]) -> Option<String> {
    let writes = operations.iter().filter(|one| one.writes()).count();
    let deletes = operations.iter().filter(|one| one.entry.key == "delete").count();
    let deletes = if deletes > 0 { format!(", {deletes} of them by DELETE") } else { String::new() };
    (writes > 0).then(|| {
        format!(
            "{writes} of {} operations change data{deletes}; they have the tag `{WRITES}`, so \
             --exclude-tags {WRITES} runs only the others",
            operations.len()
        )
    })
}
