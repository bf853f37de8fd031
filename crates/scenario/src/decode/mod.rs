//! Decoding: from located nodes to the compiled model, with every problem of the file collected on the way.
//!
//! A function that decodes something returns `None` when it has reported a problem, so that its caller goes on with
//! the rest of the file.

mod auth;
mod body;
mod check;
pub(super) mod class;
mod class_load;
mod connection;
mod cursor;
mod data;
mod default_steps;
mod extract;
mod headers;
mod hints;
mod hooks;
pub(crate) mod keys;
pub(crate) mod load;
mod metrics;
mod names;
mod observe;
mod parallel;
pub(crate) mod registered;
mod replay;
mod request;
pub(super) mod scalars;
mod search;
mod secrets;
mod steps;
mod stream;
mod submit;
mod tasks;
mod thresholds;
mod validity;
mod values;
pub(crate) mod wait_time;
mod websocket;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use akrida_access_log::PreparedLog;
use akrida_document::node::Node;
use akrida_model::bundle::FileContent;
use akrida_model::stats::metrics::MetricKinds;
use akrida_notice::{Code, Notice};
use akrida_template::Templates;
use cursor::Cursor;
use data::Tables;
use default_steps::DefaultSteps;
use names::Names;
use tasks::NamedSets;

use crate::data::Feeder;
use crate::limits::SCENARIO_REUSED_BYTES_MAX;
use crate::model::Scenario;
use crate::native::Settings;
use crate::problem::{Problem, Problems};
use crate::step_kind::{SharedByType, StepRegistration};
use crate::{OpenLog, ReadFile};

/// What decoding needs at hand.
struct Decoder<'n> {
    problems: Problems,
    notices: BTreeSet<(Problem, Code)>,
    templates: Templates,
    /// The kinds of steps beside the built-in ones, and what their steps share.
    step_kinds: &'static [StepRegistration],
    shared: SharedByType,
    /// The variables that are set and used.
    names: Names<'n>,
    secrets: secrets::SecretNotes<'n>,
    header_places: headers::HeaderPlaces<'n>,
    /// The sets under `task_sets`.
    sets: NamedSets<'n>,
    /// What all classes do beside their tasks.
    default_steps: DefaultSteps<'n>,
    /// Reads data files.
    read_file: &'n ReadFile<'n>,
    open_log: &'n OpenLog<'n>,
    /// The log that is replayed, once its `load` is decoded.
    prepared: Option<Arc<PreparedLog>>,
    /// The data feeders found so far.
    feeders: Vec<Feeder>,
    /// The custom metrics.
    metrics: MetricKinds,
    /// Whether their declaration has a problem, which is not reported again where they are used.
    has_invalid_metrics: bool,
    /// The path of the first `record` step since this was cleared.
    first_record: Option<String>,
    /// The tables of data files read so far.
    tables: Tables<'n>,
    /// The files that requests send, as far as they were read; `None` for one with a problem.
    sent_files: BTreeMap<&'n str, Option<FileContent>>,
    /// How many task sets are around what is being decoded: 0 in `on_start` and `on_stop`, 1 in the tasks of a class.
    set_depth: usize,
    /// How many regular expressions were compiled.
    patterns: usize,
    /// Size of all that was copied: named sets for each `use`, defaults for each class.
    copied_bytes: usize,
}

impl<'n> Decoder<'n> {
    fn new(document: &'n Node, outside: DecodeContext<'n>, problems: Problems) -> Self {
        Self {
            problems,
            notices: BTreeSet::new(),
            templates: outside.templates.with_hints(hints::collect(document)),
            step_kinds: outside.step_kinds,
            shared: SharedByType::default(),
            read_file: outside.read_file,
            open_log: outside.open_log,
            prepared: None,
            names: Names::from_document(document),
            header_places: BTreeMap::new(),
            sets: NamedSets::default(),
            secrets: secrets::SecretNotes::default(),
            default_steps: DefaultSteps::new(),
            feeders: Vec::new(),
            metrics: MetricKinds::new(),
            has_invalid_metrics: false,
            first_record: None,
            tables: Tables::new(),
            sent_files: BTreeMap::new(),
            set_depth: 0,
            patterns: 0,
            copied_bytes: 0,
        }
    }

    /// Counts what is copied for the sake of a node.
    fn copied(&mut self, cursor: &Cursor<'_>, bytes: usize) -> Option<()> {
        self.copied_bytes = self.copied_bytes.saturating_add(bytes);
        if self.copied_bytes <= SCENARIO_REUSED_BYTES_MAX {
            return Some(());
        }
        self.problem(cursor, format!("more than {SCENARIO_REUSED_BYTES_MAX} bytes of sets and defaults are repeated"));
        None
    }
}

/// What decoding takes beside the document.
pub(super) struct DecodeContext<'a> {
    /// The name of the scenario file.
    pub(super) file: &'a str,
    /// The templates, with their functions and without any text.
    pub(super) templates: Templates,
    /// The kinds of steps beside the built-in ones.
    pub(super) step_kinds: &'static [StepRegistration],
    /// Reads data files.
    pub(super) read_file: &'a ReadFile<'a>,
    pub(super) open_log: &'a OpenLog<'a>,
}

/// Decodes a document. Its problems are added to those of the reading; `None` when there are any.
pub(super) fn decode<'n>(
    document: &'n Node,
    outside: DecodeContext<'n>,
    problems: Problems,
) -> (Option<Scenario>, Problems) {
    let file = outside.file;
    let mut decoder = Decoder::new(document, outside, problems);
    let cursor = Cursor { node: document, path: String::new() };
    let decoded = decoder.document(&cursor);
    decoder.check_names();
    let secrets = decoder.finish_secrets();
    let Decoder { problems, notices, templates, feeders, metrics, prepared, .. } = decoder;
    let of_log = prepared.iter().flat_map(|prepared| &prepared.index.warnings);
    let of_log = of_log.map(|text| Notice::new(Code::LogIrregular, text));
    let scenario = decoded.filter(|_| problems.is_empty()).map(|decoded| Scenario {
        name: file.into(),
        host: decoded.host,
        classes: decoded.classes,
        load: decoded.load,
        thresholds: decoded.thresholds,
        validity: decoded.validity,
        is_strict: decoded.is_strict,
        accepted_gaps: decoded.accepted_gaps,
        fail_on: decoded.fail_on,
        observe: decoded.observe,
        hooks: decoded.hooks,
        secrets,
        notices: notices.iter().map(|(place, code)| Notice::new(*code, place.to_string())).chain(of_log).collect(),
        feeders,
        metrics,
        templates: Arc::new(templates),
    });
    (scenario, problems)
}

/// Decodes the settings of users that are code. Problems as in [`decode`].
pub(super) fn settings<'n>(
    document: &'n Node,
    outside: DecodeContext<'n>,
    problems: Problems,
) -> (Option<Settings>, Problems) {
    let mut decoder = Decoder::new(document, outside, problems);
    let settings = decoder.settings(&Cursor { node: document, path: String::new() });
    let secrets = decoder.finish_secrets();
    let Decoder { problems, feeders, .. } = decoder;
    let settings = settings.filter(|_| problems.is_empty()).map(|settings| Settings { feeders, secrets, ..settings });
    (settings, problems)
}
