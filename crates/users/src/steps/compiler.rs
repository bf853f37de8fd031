//! What the steps of one class are compiled with.

use std::rc::Rc;
use std::sync::Arc;

use akrida_http::target::Target;
use akrida_model::stats::recorder::Recorder;
use akrida_scenario::model::RequestDefaults;
use akrida_template::Templates;

/// Compiles the steps of one class.
pub(crate) struct Compiler<'a> {
    pub(crate) templates: &'a Templates,
    pub(crate) recorder: &'a mut Recorder,
    /// The host as it is written.
    pub(crate) host: Option<&'a Arc<str>>,
    /// The host that paths are appended to, or why there is none.
    pub(crate) base: Option<Result<Rc<Target>, String>>,
    pub(crate) defaults: &'a RequestDefaults,
    /// Whether a `submit` may run after the step that is being compiled.
    pub(crate) keeps_pages: bool,
    pub(crate) problems: Vec<String>,
    /// The URLs that are written without templates.
    pub(crate) targets: Vec<Rc<Target>>,
}
