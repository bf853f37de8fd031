//! The names of tasks, of which no two are the same.

#![allow(clippy::disallowed_types, reason = "only looked up, so their order never shows")]

use std::collections::HashMap;

/// The names that are taken, and the number that was last put behind each.
#[derive(Debug, Default)]
pub struct TaskNames(HashMap<String, u64>);

impl TaskNames {
    /// Takes a name, with a number behind it if a task has it already. Recordings may have thousands of one name.
    pub fn take(&mut self, name: &str) -> String {
        let mut number = self.0.get(name).copied().unwrap_or(1);
        let mut free = name.to_owned();
        while self.0.contains_key(&free) {
            number += 1;
            free = format!("{name} {number}");
        }
        self.0.insert(name.to_owned(), number);
        self.0.entry(free.clone()).or_insert(1);
        free
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tasks_of_one_name_are_numbered() {
        let mut names = TaskNames::default();
        let taken = ["buy", "buy", "buy 4", "buy 2", "buy", "buy", "pay"].map(|name| names.take(name));
        assert_eq!(taken, ["buy", "buy 2", "buy 4", "buy 2 2", "buy 3", "buy 5", "pay"]);
    }
}
