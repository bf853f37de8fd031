//! Python with Locust: where it is, what it says of a locustfile, and the processes that run users.
//!
//! - [`interpreter`]: finds it
//! - [`outline`]: what is in a locustfile; [`custom_options`]: the options that it adds; [`load_shape`]: its load shapes
//! - [`process`]: a Locust worker that is started and watched; `last_words`: what a process has said when it ends;
//!   [`judgement`]: what its code says of the run

pub mod custom_options;
pub mod interpreter;
pub mod judgement;
mod last_words;
pub mod load_shape;
pub mod outline;
pub mod process;
