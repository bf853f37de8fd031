//! The fields that every JSON line has about its process: node, run and term.

use std::sync::{Mutex, PoisonError};

use serde_json::{Map, Value};

/// There is one log in a process.
static CONTEXT: Mutex<Context> = Mutex::new(Context { node: None, run: None, term: None });

/// What a process is and does.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Context {
    /// The name of the master or worker.
    pub node: Option<String>,
    /// The run that goes on.
    pub run: Option<String>,
    /// The Raft term that a master knows.
    pub term: Option<u64>,
}

/// Changes the context of all subsequent log lines.
pub fn change_context(change: impl FnOnce(&mut Context)) {
    change(&mut CONTEXT.lock().unwrap_or_else(PoisonError::into_inner));
}

/// The current context of log lines.
pub(super) fn context() -> Context {
    CONTEXT.lock().unwrap_or_else(PoisonError::into_inner).clone()
}

impl Context {
    /// Adds the context to the labels of a line, except for labels that the line sets itself.
    pub(super) fn complete(&self, labels: &mut Map<String, Value>) {
        let known = [("run", self.run.clone().map(Value::from)), ("term", self.term.map(Value::from))];
        for (name, value) in known {
            if let (Some(value), false) = (value, labels.contains_key(name)) {
                labels.insert(name.to_owned(), value);
            }
        }
    }
}
