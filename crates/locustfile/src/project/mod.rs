//! Python projects: the directory of `--project`, or the local modules of a locustfile, on their way to workers.
//!
//! A project is a few entries of `Bundle::large_files`, which workers of version 0.1.0 ignore.
//!
//! - the sender: `pack` selects files (`walk`, `exclusions`, `layout`), archives them (`archive`, `manifest`) and logs them
//!   (`listing`)
//! - a worker with `-f -`: `receive` unpacks them, and installs their `requirements` into an `environment`
//! - a worker with a locustfile of its own: `own_copy` compares it with that of the run

mod archive;
mod environment;
mod exclusions;
mod layout;
mod listing;
mod manifest;
mod own_copy;
mod pack;
mod receive;
mod requirements;
#[cfg(test)]
mod tests;
mod walk;

pub(crate) use self::own_copy::OwnCopy;
pub(crate) use self::pack::pack;
pub(crate) use self::receive::Workspace;
pub(super) use self::receive::receive;
