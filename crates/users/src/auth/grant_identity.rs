//! Decides which token requests ask for the same token. A signed assertion differs each time, and still does.

use akrida_template::{Parsed as _, Template, Templates};
use minijinja::Value;

use crate::session::functions::VOLATILE;

/// These name whose token it is, so another value always asks for another token.
const OF_THE_OWNER: [&str; 5] = ["client_id", "username", "password", "refresh_token", "scope"];

/// A form field that renders differently each time. It is known by its text and the variables that it reads.
pub(super) struct VolatileField {
    source: String,
    /// Such as `user.index`.
    paths: Vec<String>,
}

impl VolatileField {
    pub(super) fn find(name: &str, template: &Template, templates: &Templates) -> Option<Self> {
        let compiled = template.compiled().filter(|_| !OF_THE_OWNER.contains(&name))?;
        let is_volatile = templates.calls_any(compiled, &VOLATILE);
        is_volatile.then(|| Self { source: compiled.source().to_owned(), paths: templates.free_names(compiled) })
    }

    pub(super) fn identify(&self, variables: &Value) -> String {
        let read = |path: &String| {
            // A path may end in a method, which is no attribute.
            let step = |value: Value, key| value.get_attr(key).ok().filter(|found| !found.is_undefined()).ok_or(value);
            match path.split('.').try_fold(variables.clone(), step) {
                Ok(value) | Err(value) => value,
            }
        };
        self.paths.iter().map(read).fold(self.source.clone(), |text, value| format!("{text}\0{value}"))
    }
}
