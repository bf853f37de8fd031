//! The beginning and the end of the process.

use std::ffi::OsString;
use std::fs;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

use akrida_kind::runtime::RuntimeError;
use akrida_kind::{Purpose, Test};
use akrida_node::master;
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_os::transient_error::TransientError;
use akrida_run::{kinds, locust_log};

use crate::cli::{self, CliError, Environment, Exit, Invocation, RunsCommand};
use crate::{commands, stale_reports};

/// Runs the program: parses the arguments, executes the command, and returns the exit code.
pub fn main(arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    let arguments: Vec<_> = arguments.into_iter().collect();
    if let Err(error) = akrida_locustfile::connect_launcher() {
        return concluded(Err(anyhow::Error::new(error).context("cannot reach the program that has started Akrida")));
    }
    match invocation(arguments.clone(), &Environment::of_process()) {
        Ok((invocation, test)) => concluded_with_advice(execute(invocation, &test), &arguments),
        Err(error) => match error.downcast_ref::<CliError>() {
            Some(error) => refused(error, &arguments),
            None => concluded_with_advice(Err(error), &arguments),
        },
    }
}

/// What the arguments ask for. A command, file or URL yields to a user class of its name, if releases ran that.
fn invocation(arguments: Vec<OsString>, environment: &Environment) -> anyhow::Result<(Invocation, Arc<dyn Test>)> {
    match cli::as_user_class(&arguments) {
        Some((class, as_run)) => {
            let command = cli::parse(arguments, environment);
            // What the command does not take may be the options of a run.
            let has_options = cli::has_other_options(class, &as_run);
            match command {
                Err(error) if error.exit() == Exit::Passed => Err(error.into()),
                Err(_) if has_options => parse_with_test(as_run, environment),
                command => match find_class(class, as_run, environment) {
                    Some(run) => Ok(run),
                    None => Ok((command?, kinds::for_file(Path::new("")).create_test())),
                },
            }
        }
        None => cli::with_operand_as_class(&arguments, environment)
            .and_then(|(class, as_run)| find_class(&class, as_run, environment))
            .map_or_else(|| parse_with_test(arguments, environment), Ok),
    }
}

/// The run of user classes, if the test that files and variables name has them. A file that cannot have the first is not
/// loaded.
fn find_class(class: &str, as_run: Vec<OsString>, environment: &Environment) -> Option<(Invocation, Arc<dyn Test>)> {
    let file = cli::parse(as_run.clone(), environment).ok()?.options_mut()?.scenario.clone();
    let may_have_it = |text: String| text.contains(class) || text.contains("import *") || text.contains("include");
    // Only a scenario's classes have names other than identifiers.
    let is_possible = !class.contains(['.', '/']) || !(akrida_locustfile::is_one(&file) || kinds::is_script(&file));
    (is_possible && fs::read_to_string(&file).map_or(true, may_have_it)).then_some(())?;
    let (mut run, test) = parse_with_test(as_run.clone(), environment).ok()?;
    let mut options = run.options_mut()?.clone();
    let named = std::mem::take(&mut options.user_classes);
    let outline = test.read(&options).ok()?;
    let has_all = named.iter().all(|name| outline.classes.iter().any(|known| *known.name == **name));
    // With a new test, which has not been loaded for another purpose.
    has_all.then(|| parse_with_test(as_run, environment).ok()).flatten()
}

/// If an option may be Akrida's or the locustfile's, the file is loaded here, and not again.
fn parse_with_test(arguments: Vec<OsString>, environment: &Environment) -> anyhow::Result<(Invocation, Arc<dyn Test>)> {
    let mut first = cli::parse(arguments.clone(), environment)?;
    let kind = match &mut first {
        Invocation::Worker(role) => kinds::for_worker(&role.options.scenario),
        other => kinds::for_file(other.options_mut().map_or(Path::new(""), |options| &options.scenario)),
    };
    let test = kind.create_test();
    if first.options_mut().is_none_or(|options| options.locust.contested.is_empty()) {
        return Ok((first, test));
    }
    // Loading may fail.
    clear_reports(&first);
    // The process needs its role and its client from the start, before the file can claim the options as its own.
    let mut unclaimed = cli::parse_with_claims(arguments.clone(), environment, &[]).ok();
    let purpose = purpose_of(unclaimed.as_ref().unwrap_or(&first));
    let Some(options) = first.options_mut() else { return Ok((first, test)) };
    if let Some(unclaimed) = unclaimed.as_mut().and_then(Invocation::options_mut) {
        (options.locust.client, options.locust.processes) = (unclaimed.locust.client, unclaimed.locust.processes);
        options.mode = unclaimed.mode;
        options.network.pinned_addresses.clone_from(&unclaimed.network.pinned_addresses);
    }
    let claimed = test.claim_options(options, purpose)?;
    Ok((cli::parse_with_claims(arguments, environment, &claimed)?, test))
}

fn purpose_of(invocation: &Invocation) -> Purpose {
    match invocation {
        Invocation::Run(_) => Purpose::RunHere,
        Invocation::Master(role) => master::purpose(role),
        Invocation::RunOnCluster { cluster, .. } if !cluster.keeps_scenario && !cluster.detaches => Purpose::Host,
        Invocation::DebugUser { .. } => Purpose::Debug,
        _ => Purpose::Inspect,
    }
}

pub(crate) fn concluded_by(invocation: Invocation, test: &Arc<dyn Test>) -> ExitCode {
    concluded(execute(invocation, test))
}

fn execute(mut invocation: Invocation, test: &Arc<dyn Test>) -> anyhow::Result<Exit> {
    akrida_telemetry::monitoring::set_commit(env!("AKRIDA_BUILT_FROM"));
    clear_reports(&invocation);
    if matches!(invocation, Invocation::Worker(_)) || purpose_of(&invocation) != Purpose::Inspect {
        akrida_locustfile::exec::note_start();
    }
    let is_drop_in = invocation.options_mut().is_some_and(|options| options.locust.is_drop_in);
    let exit = commands::execute(invocation, test);
    exit.iter().for_each(|exit| locust_log::log_shutdown(is_drop_in, exit.code()));
    akrida_telemetry::logging::finish();
    exit
}

fn clear_reports(invocation: &Invocation) {
    let outputs = match invocation {
        Invocation::Run(options) | Invocation::RunOnCluster { options, .. } => &options.outputs,
        Invocation::Master(role) => &role.options.outputs,
        Invocation::Runs { command: RunsCommand::Export { to, .. }, .. } => {
            return stale_reports::clear(to.junit.iter().chain(&to.summary_json).chain(&to.markdown));
        }
        Invocation::Compare { options, .. }
        | Invocation::Runs { command: RunsCommand::Compare { options, .. }, .. } => {
            let reports = options.junit.iter().chain(&options.markdown);
            return stale_reports::clear(
                reports.filter(|file| file.extension().is_none_or(|extension| extension != "json")),
            );
        }
        _ => return,
    };
    stale_reports::clear(outputs.junit.iter().chain(&outputs.summary_json).chain(&outputs.markdown));
}

pub(crate) fn refused(error: &CliError, arguments: &[OsString]) -> ExitCode {
    if error.exit() == Exit::Passed {
        let printed = print_all(error.text()).map(|()| Exit::Passed);
        return concluded(printed);
    }
    stale_reports::clear(&stale_reports::find_in(&[&error.arguments, arguments].concat()));
    print_to_stderr(error.text());
    error.exit().into()
}

fn concluded_with_advice(exit: anyhow::Result<Exit>, arguments: &[OsString]) -> ExitCode {
    let advice = exit.as_ref().err().map(|error| cli::hints::for_error(arguments, &format!("{error:#}")));
    let code = concluded(exit);
    advice.iter().flatten().for_each(|advice| print_to_stderr(&format!("hint: {advice}\n")));
    code
}

fn concluded(exit: anyhow::Result<Exit>) -> ExitCode {
    let exit = exit.unwrap_or_else(|error| {
        print_to_stderr(&format!("akrida: {error:#}\n"));
        match error.downcast_ref() {
            Some(RuntimeError { exit_code, .. }) => Exit::from_code(*exit_code),
            None if error.is::<TransientError>() => Exit::Failed { code: 1 },
            None => Exit::Usage,
        }
    });
    exit.into()
}
