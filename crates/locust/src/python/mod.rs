//! Python with Locust: where it is, and the processes that run a locustfile. Their code is in `python/` of this crate.
//!
//! - [`interpreter`]: finds it
//! - [`process`]: starts and watches a process; `frames`: the socket to it; `output`: its log lines
//! - [`controller`]: the process with a `LocalRunner` or a `MasterRunner`; [`worker`]: one with a `WorkerRunner`
//! - [`outline`]: what is in a locustfile; [`custom_options`]: the options that it adds; [`load_shape`]: its load shapes
//! - [`debug`]: runs one user, and reports what it does

pub mod controller;
pub mod custom_options;
pub mod debug;
pub(crate) mod frames;
pub mod interpreter;

pub mod load_shape;
pub mod outline;
mod output;
pub mod process;
mod sources;
pub(crate) mod traceback;
pub mod worker;
