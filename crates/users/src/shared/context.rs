//! The context that the users of one arbiter share.

use std::borrow::Cow;
use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

use akrida_feeders::RunFeeders;
use akrida_http::HttpOptions;
use akrida_http::observe::{Event, Observer};
use akrida_model::hooks::Hook;
use akrida_model::side::Side;
use akrida_model::stats::recorder::Recorder;
use akrida_samples::capture::RunCapture;
use akrida_samples::failure_texts::FailureTexts;
use akrida_samples::sampler::Sampler;
use akrida_scenario::model::Scenario;

use super::dispatcher::ArrivalDispatcher;
use super::iterations::SharedIterations;
use super::ledger::Ledger;
use super::permit::SendPermit;
use super::remote::RemoteUsers;
use super::seeds::UserSeeds;
use super::setup_values::SetupValues;
use crate::auth::SharedTokens;
use crate::clock::{ArbiterClock, PlanClock};
use crate::native::registry::NativeUsers;

/// Shared by the users of one arbiter and the stats collector that drains the recorder. Single-threaded: no locks.
#[derive(Debug)]
pub struct ArbiterContext {
    /// What users do.
    pub scenario: Arc<Scenario>,
    /// The code of users that have any.
    pub natives: Arc<NativeUsers>,
    /// Where they record.
    pub recorder: RefCell<Recorder>,
    /// What the worker captures of single requests.
    pub capture: Arc<RunCapture>,
    /// Selects the samples for that.
    pub sampler: RefCell<Sampler>,
    /// Masks failures before they are counted.
    pub failure_texts: RefCell<FailureTexts>,
    /// Plan time.
    pub clock: ArbiterClock,
    /// Until when requests may be sent.
    pub permit: Arc<SendPermit>,
    /// How they connect.
    pub http: HttpOptions,
    /// The users that exist, and what they do with their time.
    pub ledger: RefCell<Ledger>,
    /// Where users wait for arrivals; `None` in the closed model.
    pub dispatcher: Option<ArrivalDispatcher>,
    /// Whether the run has arrivals, here or in another load. Then all samples go into the corrected latencies, since
    /// those stand for all requests of an endpoint.
    pub has_arrivals: bool,
    /// Where users take their iterations from, if their load counts them.
    pub iterations: Option<Arc<SharedIterations>>,
    /// Who runs the users of an open model, if other processes do.
    pub remote_users: Option<Arc<dyn RemoteUsers>>,
    /// The values of the run's setup; `None` in a run without hooks.
    pub setup_values: Option<Arc<SetupValues>>,
    /// The hook that its only user runs, if it is that of a hook.
    pub hook: Option<Hook>,
    /// Who watches the users; `None` but for a user that is debugged.
    pub observer: Option<Rc<dyn Observer>>,
    /// Where users draw rows from; shared with the other arbiters.
    pub feeders: Arc<RunFeeders>,
    /// The seeds of all random choices; shared with the other arbiters.
    pub seeds: Arc<UserSeeds>,
    /// The OAuth 2 tokens of the worker.
    pub tokens: Arc<SharedTokens>,
    /// Which side its users load, in a paired run.
    pub side: Option<Side>,
}

impl ArbiterContext {
    /// A context without users, whose feeders are its own.
    #[must_use]
    pub fn new(scenario: Arc<Scenario>, http: HttpOptions, clock: PlanClock, seed: u64) -> Self {
        let ledger = Ledger::new(scenario.classes.len()).into();
        let feeders = Arc::new(RunFeeders::local(&scenario.feeders, None));
        Self {
            scenario,
            natives: Arc::default(),
            recorder: RefCell::default(),
            capture: Arc::default(),
            sampler: RefCell::default(),
            failure_texts: RefCell::default(),
            clock: ArbiterClock::new(clock),
            permit: Arc::default(),
            http,
            ledger,
            dispatcher: None,
            has_arrivals: false,
            iterations: None,
            remote_users: None,
            setup_values: None,
            hook: None,
            tokens: Arc::default(),
            side: None,
            observer: None,
            feeders,
            seeds: Arc::new(UserSeeds::new(seed)),
        }
    }

    /// [`Recorder::advance_to`] for this context's recorder, which the sampler follows.
    pub fn advance_to(&self, recorder: &mut Recorder, at_us: u64) {
        if recorder.warm_up_end_us.is_some_and(|end_us| end_us <= at_us) {
            recorder.advance_to(at_us);
            self.sampler.borrow_mut().end_warm_up();
        }
    }

    /// The same with an end to the time in which requests may be sent.
    #[must_use]
    pub fn permitted_by(self, permit: Arc<SendPermit>) -> Self {
        Self { permit, ..self }
    }

    /// The same with samples, a request log or trace context.
    #[must_use]
    pub fn captured_by(self, capture: Arc<RunCapture>) -> Self {
        Self { sampler: Sampler::new(Arc::clone(&capture)).into(), capture, ..self }
    }

    /// The same with feeders that other arbiters draw from, too.
    #[must_use]
    pub fn sharing(self, feeders: Arc<RunFeeders>) -> Self {
        Self { feeders, ..self }
    }

    /// The same for classes that are code of the program.
    #[must_use]
    pub fn with_natives(self, natives: Arc<NativeUsers>) -> Self {
        Self { natives, ..self }
    }

    /// The same for an open model: users wait for arrivals.
    #[must_use]
    pub fn open(self) -> Self {
        let dispatcher = Some(ArrivalDispatcher::new(self.scenario.classes.len()));
        Self { dispatcher, has_arrivals: true, ..self }
    }

    /// The same with an observer that watches its users.
    #[must_use]
    pub fn observed_by(self, observer: Rc<dyn Observer>) -> Self {
        Self { observer: Some(observer), ..self }
    }

    /// The text with `***` in place of the setup's values.
    pub fn mask<'t>(&self, text: &'t str) -> Cow<'t, str> {
        self.setup_values.as_ref().map_or(Cow::Borrowed(text), |values| values.mask(text))
    }

    /// Shows an event to the observer, if there is one.
    pub(crate) fn show(&self, event: &Event<'_>) {
        if let Some(observer) = &self.observer {
            observer.see(event);
        }
    }
}

/// A handle to the context.
pub type SharedContext = Rc<ArbiterContext>;
