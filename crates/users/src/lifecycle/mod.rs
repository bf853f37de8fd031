//! A user or a hook from its start to its end.

pub mod actor;
pub mod hook;
mod task_loop;
pub mod watched;
