//! Internal to Akrida: its interface may change in any release.
//!
//! What a worker keeps of single requests; `docs/internals/samples.md` has the design.
//!
//! - [`sampler`]: selects samples on one arbiter; [`exchange`]: what it reads them from
//! - [`capture`]: gathers the samples of a run, and is the only way out for them; `outbox` limits their rate
//! - [`mask`]: removes credentials; `fields` finds them in text
//! - [`excerpt`]: what the body of a failure says
//! - [`request_log`]: a line for each request, written by a thread of its own

pub mod capture;
pub mod excerpt;
pub mod exchange;
pub mod failure_texts;
mod fields;
pub mod limits;
pub mod mask;
mod outbox;
pub mod request_log;
pub mod sampler;
