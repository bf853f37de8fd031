//! `akrida --debug-user`: runs one user alone, and prints everything that it does.

use std::rc::Rc;
use std::sync::Arc;
use std::thread;

use akrida_cluster::exit::Exit;
use akrida_kind::host::HostProcess;
use akrida_kind::options::RunOptions;
use akrida_kind::{Loaded, Purpose, Test, http_setup, logging};
use akrida_os::shutdown::Signals;
use akrida_os::stdio::print_all;
use akrida_run::debug_user::{DebugPrinter, ScenarioUsers};
use akrida_scenario::model::Scenario;
use anyhow::Context;
use tokio::sync::mpsc;

/// Runs one user of each class that the options name (by default the first class), and prints everything that they do.
pub(super) fn debug(test: &Arc<dyn Test>, options: &RunOptions, printer: DebugPrinter) -> anyhow::Result<Exit> {
    if let Loaded { options: loaded, process: Some(process) } = test.load(options, Purpose::Debug, &[])? {
        logging::log_notices(&loaded.notices);
        let classes = ChosenClasses::new(&test.select(&loaded)?, &loaded);
        let mut first = Some(process);
        for class in &classes.tried {
            // A process runs one user.
            let process = first.take().map_or_else(
                || Ok(test.load(options, Purpose::Debug, &[])?.process),
                |first| anyhow::Ok(Some(first)),
            )?;
            let options = RunOptions { user_classes: vec![class.to_string()], ..loaded.clone() };
            if !debug_in_process(test, &options, process.context("the test has no process")?, &printer)? {
                break;
            }
        }
        return conclude(&printer, &classes);
    }
    let (scenario, natives) = (Arc::new(test.select(options)?), test.natives());
    logging::start(&options.log, std::io::stderr())?;
    logging::log_notices(&scenario.notices);
    let classes = ChosenClasses::new(&scenario, options);
    print_all(format!("user class {}\n", classes.tried[0]))?;
    actix_rt::System::new().block_on(async {
        let http = http_setup::http_options(&scenario, &options.network).await?;
        logging::log_notices(&akrida_kind::unused_pins::find([&*scenario], true, &options.network.pinned_addresses));
        let users = ScenarioUsers {
            scenario,
            classes: classes.tried.len(),
            natives,
            http,
            seed: options.params.seed.unwrap_or_else(|| fastrand::u64(..)),
            capture: options.params.parse_capture().map_err(anyhow::Error::msg)?,
            run_time: options.params.run_time,
        };
        let (printer, mut signals) = (Rc::new(printer), Signals::listen()?);
        users.run(&printer, async || signals.next().await).await;
        conclude(&printer, &classes)
    })
}

/// Runs a user of the one class that the options name. Whether it was not interrupted.
fn debug_in_process(
    test: &Arc<dyn Test>,
    options: &RunOptions,
    process: Box<dyn HostProcess>,
    printer: &DebugPrinter,
) -> anyhow::Result<bool> {
    let run_user = process.debug(options, test.select(options)?.into())?;
    print_all(format!("user class {}\n", options.user_classes.concat()))?;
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
            () = show_all => Ok(true),
            () = signals.next() => print_all("\ninterrupted\n").map(|()| false),
        }
    })
}

/// The selected classes of a scenario, in its order.
struct ChosenClasses {
    tried: Vec<Arc<str>>,
    /// All but the first, if the options name none.
    left_out: Vec<Arc<str>>,
}

impl ChosenClasses {
    fn new(scenario: &Scenario, options: &RunOptions) -> Self {
        let mut tried = Vec::from_iter(scenario.classes.iter().map(|class| Arc::clone(&class.name)));
        let left_out = if options.user_classes.is_empty() { tried.split_off(1) } else { Vec::new() };
        Self { tried, left_out }
    }
}

fn conclude(printer: &DebugPrinter, classes: &ChosenClasses) -> anyhow::Result<Exit> {
    printer.finish();
    if !classes.left_out.is_empty() {
        let (left_out, all) = (classes.left_out.join(", "), [&classes.tried[..], &classes.left_out].concat().join(" "));
        print_all(format!("\nnot tried: {left_out}; to try all classes: --debug-user {all}\n"))?;
    }
    let failures = printer.failures();
    print_all(match failures {
        0 => "\nnothing failed\n".to_owned(),
        1 => "\n1 failure\n".to_owned(),
        more => format!("\n{more} failures\n"),
    })?;
    Ok(if failures == 0 { Exit::Passed } else { Exit::Failed { code: 1 } })
}
