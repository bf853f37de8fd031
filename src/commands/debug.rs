//! `akrida --debug-user`: runs one user alone, and prints everything that it does.

use std::rc::Rc;
use std::sync::Arc;
use std::thread;
use std::time::Instant;

use akrida_cluster::exit::Exit;
use akrida_http::observe::{Event, Observer as _};
use akrida_kind::host::HostProcess;
use akrida_kind::options::RunOptions;
use akrida_kind::{Loaded, Purpose, Test, http_setup, logging};
use akrida_model::hooks::{Hook, HookEnd};
use akrida_model::ids::RunId;
use akrida_os::shutdown::Signals;
use akrida_os::stdio::print_all;
use akrida_samples::capture::{CaptureOptions, RunCapture};
use akrida_samples::mask::Masker;
use akrida_users::clock::PlanClock;
use akrida_users::lifecycle::hook::HookRunner;
use akrida_users::lifecycle::watched;
use akrida_users::shared::context::ArbiterContext;
use anyhow::bail;
use tokio::sync::mpsc;

use crate::debug_user::DebugPrinter;

/// Runs one user of the class that the options name (by default the first), and prints everything that it does.
pub(super) fn debug(test: &Arc<dyn Test>, options: &RunOptions, printer: DebugPrinter) -> anyhow::Result<Exit> {
    if options.user_classes.len() > 1 {
        bail!("--debug-user watches one user: name one user class, not {}", options.user_classes.join(", "));
    }
    if let Loaded { options, process: Some(process) } = test.load(options, Purpose::Debug, &[])? {
        logging::log_notices(&options.notices);
        return debug_in_process(test, options, process, &printer);
    }
    let (scenario, natives) = (Arc::new(test.select(options)?), test.natives());
    logging::start(&options.log, std::io::stderr())?;
    logging::log_notices(&scenario.notices);
    print_all(format!("user class {}\n", scenario.classes[0].name))?;
    actix_rt::System::new().block_on(async {
        let http = http_setup::http_options(&scenario, &options.network).await?;
        logging::log_notices(&akrida_kind::unused_pins::find([&*scenario], true, &options.network.pinned_addresses));
        printer.apply(&scenario.secrets);
        let printer = Rc::new(printer);
        let clock = PlanClock::anchored_at(Instant::now());
        let context = ArbiterContext::new(
            Arc::clone(&scenario),
            http.clone(),
            clock,
            options.params.seed.unwrap_or_else(|| fastrand::u64(..)),
        );
        let context = context.with_natives(Arc::clone(&natives)).observed_by(Rc::clone(&printer) as _);
        // For the trace context; everything else is printed.
        let settings = options.params.parse_capture().map_err(anyhow::Error::msg)?;
        let unkept = CaptureOptions { no_samples: true, request_log: None };
        let context =
            context.captured_by(Arc::new(RunCapture::new(&unkept, &settings, (RunId(0), "", 1), Masker::default())));
        let context = Rc::new(ArbiterContext { setup_values: Some(printer.setup_values()), ..context });
        let hooks = HookRunner { scenario, natives, http, permit: Arc::default(), values: printer.setup_values() };
        let mut signals = Signals::listen()?;
        if debug_hook(&hooks, Hook::Setup, &printer, &mut signals).await {
            debug_hook(&hooks, Hook::Refresh, &printer, &mut signals).await;
            tokio::select! {
                () = watched::live(&context, 0, options.params.run_time) => {}
                () = signals.next() => print_all("\ninterrupted\n")?,
            }
        }
        debug_hook(&hooks, Hook::Teardown, &printer, &mut signals).await;
        conclude(&printer)
    })
}

/// Runs a hook if the scenario has it. Whether it did not fail and was not interrupted.
async fn debug_hook(hooks: &HookRunner, hook: Hook, printer: &Rc<DebugPrinter>, signals: &mut Signals) -> bool {
    if hooks.scenario.hooks.plan.timeout(hook).is_none() {
        return true;
    }
    let failures = printer.failures();
    printer.release();
    printer.withhold();
    let outcome = hooks.run(hook, Some(Rc::clone(printer) as _), signals.next()).await;
    printer.release();
    match &outcome.end {
        // A timeout, or an error of code, has had no event.
        HookEnd::Failed(reason) if printer.failures() == failures => printer.see(&Event::Raises(reason)),
        HookEnd::Interrupted => printer.see(&Event::Logs("interrupted")),
        _ => {}
    }
    outcome.end == HookEnd::Succeeded
}

fn debug_in_process(
    test: &Arc<dyn Test>,
    mut options: RunOptions,
    process: Box<dyn HostProcess>,
    printer: &DebugPrinter,
) -> anyhow::Result<Exit> {
    let class = Arc::clone(&test.select(&options)?.classes[0].name);
    options.user_classes = vec![class.to_string()];
    let run_user = process.debug(&options, test.select(&options)?.into())?;
    print_all(format!("user class {class}\n"))?;
    actix_rt::System::new().block_on(async {
        let mut signals = Signals::listen()?;
        let (sender, mut events) = mpsc::channel(1);
        // Not joined: after an interrupt, that process exits with this one.
        thread::Builder::new().spawn(move || run_user(&|event| drop(sender.blocking_send(event))))?;
        let show_all = async {
            while let Some(event) = events.recv().await {
                printer.show(event);
            }
        };
        tokio::select! {
            () = show_all => {}
            () = signals.next() => print_all("\ninterrupted\n")?,
        }
        conclude(printer)
    })
}

fn conclude(printer: &DebugPrinter) -> anyhow::Result<Exit> {
    printer.finish();
    let failures = printer.failures();
    print_all(match failures {
        0 => "\nnothing failed\n".to_owned(),
        1 => "\n1 failure\n".to_owned(),
        more => format!("\n{more} failures\n"),
    })?;
    Ok(if failures == 0 { Exit::Passed } else { Exit::Failed { code: 1 } })
}
