//! Prints what a single user does, in full, so that one sees why a scenario does not do what it should.
//!
//! - [`DebugPrinter`]: an observer that writes each event to standard output as it happens
//! - [`ScenarioUsers`]: runs the users of a scenario under it
//! - `brief`: one line for each request that passes
//! - `reason`: what the response of a failed request says
//! - `locust`: the events of a locustfile's user

mod brief;
mod locust;
mod reason;
mod scenario_user;
mod text;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::io::{IsTerminal as _, Write as _};
use std::sync::Arc;

use akrida_http::observe::{Event, Observer};
use akrida_kind::debug::DebugEvent;
use akrida_samples::mask::Masker;
use akrida_scenario::secrets::SecretRules;
use akrida_users::lifecycle::watched::find_secrets;
use akrida_users::shared::setup_values::SetupValues;
use brief::{Brief, Part};
use reason::LastResponse;
pub use scenario_user::ScenarioUsers;
use text::DisplayOptions;

/// Output of one hook that is kept for printing; the rest is left out.
const WITHHELD_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Ends collected output that has reached its limit.
const CUT_MARK: &str = "\n(further output is left out)\n";

/// Writes what the observed user does to standard output, or collects it.
#[derive(Debug, Default)]
pub struct DebugPrinter {
    shown: DisplayOptions,
    /// The variables as they were shown last.
    variables: RefCell<BTreeMap<String, String>>,
    failures: Cell<u64>,
    /// The values of the setup, which are masked.
    setup_values: Arc<SetupValues>,
    /// The output of a hook that runs: a response shows a value before a step extracts it.
    withheld: RefCell<Option<String>>,
    masker: RefCell<Masker>,
    /// If secrets are extracted: responses whose extractions are not known yet.
    pending: RefCell<Option<String>>,
    /// Unless all details are shown.
    brief: Option<RefCell<Brief>>,
    last_response: RefCell<LastResponse>,
    /// In place of standard output: the text so far, and its limit in bytes.
    collected: Option<(RefCell<String>, usize)>,
}

impl DebugPrinter {
    /// A printer, which shows secrets or masks them, and so many bytes of each body, or 16 KiB. On a terminal it is brief,
    /// unless that size is given.
    #[must_use]
    pub fn new(shows_secrets: bool, body_bytes: Option<u64>) -> Self {
        let usual = DisplayOptions::default();
        let brief = (body_bytes.is_none() && std::io::stdout().is_terminal()).then(RefCell::default);
        let body_bytes = body_bytes.map_or(usual.body_bytes, |bytes| usize::try_from(bytes).unwrap_or(usize::MAX));
        Self {
            shown: DisplayOptions { secrets: shows_secrets, body_bytes, ..usual },
            masker: Masker::from_environment([]).into(),
            brief,
            ..Self::default()
        }
    }

    /// One that collects at most so many bytes, always masked. Without `shows_content` it leaves out bodies and the values
    /// of variables.
    #[must_use]
    pub fn collecting(bytes_max: usize, shows_content: bool) -> Self {
        Self {
            shown: DisplayOptions { content: shows_content, ..DisplayOptions::default() },
            masker: Masker::from_environment([]).into(),
            collected: Some((RefCell::default(), bytes_max)),
            ..Self::default()
        }
    }

    /// What it has collected.
    pub fn take_collected(&self) -> String {
        let Some((text, bytes_max)) = &self.collected else { return String::new() };
        let mut text = text.take();
        if text.len() > *bytes_max {
            text.truncate(text.floor_char_boundary(bytes_max.saturating_sub(CUT_MARK.len())));
            text.push_str(CUT_MARK);
        }
        text
    }

    /// Prints what is still held back, and how to see more.
    pub fn finish(&self) {
        if let Some(brief) = &self.brief {
            let rest = brief.borrow_mut().finish();
            self.write_masked(&format!("{rest}\n--debug-body 16KiB shows every request and response\n"), false);
        }
    }

    fn condense(&self, parts: Vec<Part>, lines: String) -> String {
        let Some(brief) = &self.brief else { return lines };
        let texts = std::iter::once(lines.as_str()).chain(std::iter::repeat(""));
        parts.into_iter().zip(texts).map(|(part, text)| brief.borrow_mut().take(part, text)).collect()
    }

    /// Failed samples, errors of the scenario and limits of this machine so far.
    #[must_use]
    pub fn failures(&self) -> u64 {
        self.failures.get()
    }

    /// The values that it masks.
    fn setup_values(&self) -> Arc<SetupValues> {
        Arc::clone(&self.setup_values)
    }

    /// Masks the secrets of a scenario.
    fn apply(&self, rules: &SecretRules) {
        rules.values.iter().for_each(|value| self.masker.borrow_mut().add(value));
        self.pending.replace((rules.has_extracted && !self.shown.secrets).then(String::new));
    }

    /// Prints nothing until [`Self::release`], when the values of a hook are known.
    fn withhold(&self) {
        self.withheld.replace(Some(String::new()));
    }

    /// Prints what was withheld. The next user starts without variables.
    fn release(&self) {
        self.variables.take();
        self.write_masked(&self.withheld.take().unwrap_or_default(), false);
    }

    fn write_masked(&self, text: &str, failed: bool) {
        let shown = match self.withheld.borrow_mut().as_mut() {
            _ if self.shown.secrets => text.into(),
            Some(withheld) => {
                withheld.push_str(if withheld.len() < WITHHELD_BYTES_MAX { text } else { "" });
                "".into()
            }
            None => self.mask(text),
        };
        self.write(shown.as_bytes(), failed);
    }

    fn mask(&self, text: &str) -> String {
        self.masker.borrow().mask_values(&self.setup_values.mask(text))
    }

    /// Writes what the user of a locustfile has done.
    pub fn show(&self, event: DebugEvent) {
        let failed = matches!(event, DebugEvent::Sample { failure: Some(_), .. } | DebugEvent::Exception(_));
        self.masker.borrow_mut().learn(&locust::find_secrets(&event));
        let parts = locust::list_parts(&event);
        let reason = self.last_response.borrow_mut().follow_locust(&event, &|text| self.mask(text));
        match String::from_utf8(locust::output(event, self.shown)) {
            Ok(text) => self.write_masked(&self.condense(parts, text + &reason), failed),
            Err(binary) => self.write(binary.as_bytes(), failed),
        }
    }

    fn write(&self, output: &[u8], failed: bool) {
        self.failures.set(self.failures.get() + u64::from(failed));
        if let Some((text, bytes_max)) = &self.collected {
            if text.borrow().len() <= *bytes_max {
                text.borrow_mut().push_str(&String::from_utf8_lossy(output));
            }
            return;
        }
        let mut stdout = std::io::stdout().lock();
        if let Err(error) = stdout.write_all(output).and_then(|()| stdout.flush()) {
            tracing::debug!(%error, "standard output is closed");
        }
    }

    /// The lines for an event; none if it contains nothing new.
    fn lines(&self, event: &Event<'_>) -> String {
        match event {
            other if !self.shown.content => text::format_event(other, self.shown),
            Event::Variables(variables) => text::changes(&mut self.variables.borrow_mut(), variables),
            other => {
                let reason = self.last_response.borrow_mut().follow(other, &|text| self.mask(text));
                text::format_event(other, self.shown) + &reason
            }
        }
    }
}

impl Observer for DebugPrinter {
    fn see(&self, event: &Event<'_>) {
        let failed = match event {
            Event::Samples { failure, .. } => failure.is_some(),
            Event::Raises(_) | Event::Limited(_) => true,
            _ => false,
        };
        self.masker.borrow_mut().learn(&find_secrets(event));
        let precedes_extraction = matches!(
            event,
            Event::Receives(..)
                | Event::ReceivesMessage(_)
                | Event::ReceivesEvent(_)
                | Event::SkipsEvent
                | Event::CallEnds(..)
                | Event::Checks { .. }
                | Event::Extracts { .. }
        );
        let mut lines = self.condense(vec![Part::from_event(event)], self.lines(event));
        if let Some(pending) = self.pending.borrow_mut().as_mut() {
            pending.push_str(&lines);
            if precedes_extraction && pending.len() < WITHHELD_BYTES_MAX {
                return;
            }
            lines = std::mem::take(pending);
        }
        self.write_masked(&lines, failed);
    }
}
