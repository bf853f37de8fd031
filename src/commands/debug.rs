//! `akrida --debug-user`: runs one user alone, and prints everything that it does.

use std::rc::Rc;
use std::time::Instant;

use akrida_actors::clock::PlanClock;
use akrida_actors::user::context::ArbiterContext;
use akrida_actors::user::watched;
use akrida_cluster::verdict::Exit;
use akrida_os::shutdown::Signals;
use akrida_os::stdio::print_all;
use akrida_run::options::RunOptions;
use akrida_run::runnable::{Origin, Runnable};
use akrida_run::{http_setup, logging};
use anyhow::bail;

use crate::debug_user::DebugPrinter;

/// Lives as one user of the class that the options name, the first one if they name none, and has all that it does printed.
pub(super) fn debug(origin: &Origin, options: &RunOptions, printer: DebugPrinter) -> anyhow::Result<Exit> {
    if options.user_classes.len() > 1 {
        bail!("--debug-user watches one user: name one user class, not {}", options.user_classes.join(", "));
    }
    let (Runnable { scenario, natives, outline }, _) = origin.selected(options)?;
    if outline.is_some() {
        bail!("--debug-user does not see what users of a locustfile do; Locust has run_single_user for that");
    }
    logging::start(&options.log, std::io::stderr())?;
    scenario.remarks.iter().for_each(|remark| tracing::warn!("{remark}"));
    print_all(format!("user class {}\n", scenario.classes[0].name))?;
    actix_rt::System::new().block_on(async {
        let http = http_setup::http_options(&scenario, options).await?;
        let printer = Rc::new(printer);
        let clock = PlanClock::anchored_at(Instant::now());
        let context = ArbiterContext::new(scenario, http, clock, fastrand::u64(..));
        let context = Rc::new(context.with_natives(natives).observed_by(Rc::clone(&printer) as _));
        let mut signals = Signals::listen()?;
        tokio::select! {
            () = watched::live(&context, 0, options.params.run_time) => {}
            () = signals.next() => print_all("\ninterrupted\n")?,
        }
        let failures = printer.failures();
        print_all(match failures {
            0 => "\nnothing failed\n".to_owned(),
            1 => "\n1 failure\n".to_owned(),
            more => format!("\n{more} failures\n"),
        })?;
        Ok(if failures == 0 { Exit::Passed } else { Exit::Failed { code: 1 } })
    })
}
