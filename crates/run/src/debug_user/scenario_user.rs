//! Runs the hooks of a scenario, and between them one user after the other.

use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use akrida_http::HttpOptions;
use akrida_http::observe::{Event, Observer as _};
use akrida_model::hooks::{Hook, HookEnd};
use akrida_model::ids::RunId;
use akrida_model::samples::CaptureSettings;
use akrida_samples::capture::{CaptureOptions, RunCapture};
use akrida_samples::mask::Masker;
use akrida_scenario::model::Scenario;
use akrida_users::clock::PlanClock;
use akrida_users::lifecycle::hook::HookRunner;
use akrida_users::lifecycle::watched;
use akrida_users::native::registry::NativeUsers;
use akrida_users::shared::context::ArbiterContext;

use super::DebugPrinter;

/// One user of each of the first classes of a scenario.
pub struct ScenarioUsers {
    pub scenario: Arc<Scenario>,
    /// How many classes are tried.
    pub classes: usize,
    pub natives: Arc<NativeUsers>,
    pub http: HttpOptions,
    pub seed: u64,
    /// For the trace context; everything else is printed.
    pub capture: CaptureSettings,
    /// Without it, a user runs each task once.
    pub run_time: Option<Duration>,
}

impl ScenarioUsers {
    /// `interrupt` is awaited beside each hook and user, and ends it. Returns whether none was ended so. Needs a running
    /// actix system.
    pub async fn run(self, printer: &Rc<DebugPrinter>, mut interrupt: impl AsyncFnMut()) -> bool {
        let Self { scenario, classes, natives, http, seed, capture, run_time } = self;
        printer.apply(&scenario.secrets);
        let unkept = CaptureOptions { no_samples: true, request_log: None };
        let context =
            ArbiterContext::new(Arc::clone(&scenario), http.clone(), PlanClock::anchored_at(Instant::now()), seed)
                .with_natives(Arc::clone(&natives))
                .observed_by(Rc::clone(printer) as _)
                .captured_by(Arc::new(RunCapture::new(&unkept, &capture, (RunId(0), "", 1), Masker::default())));
        let context = Rc::new(ArbiterContext { setup_values: Some(printer.setup_values()), ..context });
        let hooks = HookRunner { scenario, natives, http, permit: Arc::default(), values: printer.setup_values() };
        let mut ends = vec![run_hook(&hooks, Hook::Setup, printer, interrupt()).await];
        if ends[0] == HookEnd::Succeeded {
            ends.push(run_hook(&hooks, Hook::Refresh, printer, interrupt()).await);
            for (position, class) in hooks.scenario.classes.iter().take(classes).enumerate() {
                if position > 0 {
                    printer.release();
                    printer.write(format!("\nuser class {}\n", class.name).as_bytes(), false);
                }
                tokio::select! {
                    () = watched::live(&context, position, run_time) => {}
                    () = interrupt() => {
                        printer.write(b"\ninterrupted\n", false);
                        ends.push(HookEnd::Interrupted);
                        break;
                    }
                }
            }
        }
        ends.push(run_hook(&hooks, Hook::Teardown, printer, interrupt()).await);
        !ends.contains(&HookEnd::Interrupted)
    }
}

/// A hook that the scenario lacks has succeeded.
async fn run_hook(
    hooks: &HookRunner,
    hook: Hook,
    printer: &Rc<DebugPrinter>,
    interrupt: impl Future<Output = ()>,
) -> HookEnd {
    if hooks.scenario.hooks.plan.timeout(hook).is_none() {
        return HookEnd::Succeeded;
    }
    let failures = printer.failures();
    printer.release();
    printer.withhold();
    let outcome = hooks.run(hook, Some(Rc::clone(printer) as _), interrupt).await;
    printer.release();
    match &outcome.end {
        // A timeout, or an error of code, has had no event.
        HookEnd::Failed(reason) if printer.failures() == failures => printer.see(&Event::Raises(reason)),
        HookEnd::Interrupted => printer.see(&Event::Logs("interrupted")),
        _ => {}
    }
    outcome.end
}

impl std::fmt::Debug for ScenarioUsers {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ScenarioUsers").field("scenario", &self.scenario.name).finish_non_exhaustive()
    }
}
