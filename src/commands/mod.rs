//! Executes what the command line asks for, with a file for each subcommand.

mod access;
mod attend;
mod check;
mod cluster;
mod cluster_setup;
mod compare;
mod config;
mod debug;
mod demo;
mod doctor;
mod dry_run;
mod explain;
mod follow;
mod import;
mod key_rotation;
mod listings;
mod login;
mod password;
mod queue;
mod restore;
mod run;
mod runs;
mod runs_text;
mod scenarios;
mod schedules;
mod setup;
mod status_text;
mod submission;
mod target;
mod trend_text;

use std::io::{ErrorKind, IsTerminal};
use std::net::TcpStream;
use std::rc::Rc;
use std::sync::Arc;

use akrida_api::MasterUrl;
use akrida_client::{ClientError, ClusterClient, RetryPolicy, describe_no_cluster};
use akrida_cluster::exit::Exit;
use akrida_kind::options::Log;
use akrida_kind::{Test, logging};
use akrida_node::{master, worker};
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_run::debug_user::DebugPrinter;
use akrida_run::local_run;
use anyhow::Context;

use self::run::exit_of;
use crate::cli::{self, Invocation};
use crate::init;

/// Does what the arguments of the program ask for.
pub(crate) fn execute(invocation: Invocation, test: &Arc<dyn Test>) -> anyhow::Result<Exit> {
    match invocation {
        Invocation::Run(options) => return local_run::run(test, &options),
        Invocation::Master(role) => return key_rotation::watch(&role, || master::run(test, &role)),
        Invocation::Worker(role) => return worker::run(test, &role),
        Invocation::DebugUser { secrets, body_bytes, options } => {
            return debug::debug(test, &options, DebugPrinter::new(secrets, body_bytes));
        }
        Invocation::List(options) => print_all(listings::list(&*test.read(&options)?))?,
        Invocation::DryRun(options) => dry_run::print(&**test, &options)?,
        Invocation::TaskRatio { json, options } => {
            print_all(listings::task_ratio(&test.select(&options)?, options.params.users, json))?;
        }
        Invocation::RunOnCluster { cluster, options } => return run::run(test, &cluster, &options),
        Invocation::Runs { masters, command } => return runs::execute(masters, &command),
        Invocation::Scenarios { masters, command } => return scenarios::execute(masters, &command),
        Invocation::Schedules { masters, command } => return schedules::execute(masters, &command),
        Invocation::Cluster { masters, command } => return cluster::execute(masters, command),
        Invocation::Login { masters, command } => return login::execute(masters, command),
        Invocation::Setup(setup) => return setup::execute(*setup),
        Invocation::Demo => return demo::run(),
        Invocation::Doctor(arguments) => return doctor::examine(&arguments),
        Invocation::Drill(command) => return akrida_drill_runner::run(command),
        Invocation::Init { file } => {
            init::write(&file).with_context(|| format!("{} was not written", file.display()))?;
            print_all(format!(
                "{} is written; try it with 'akrida -f {0} --debug-user', and run it with 'akrida run {0}'\n",
                file.display()
            ))?;
        }
        Invocation::Import(arguments) => return import::translate(&arguments),
        Invocation::Check { files, python } => return check::check(&files, python.as_deref()),
        Invocation::CheckConfig { files, node } => return config::check(&files, node.as_deref()),
        Invocation::HashPassword => password::print_hash()?,
        Invocation::Compare { paths, options } => return compare::compare_files(&paths, &options),
        Invocation::Explain(code) => print_all(code.map_or_else(explain::list, explain::describe))?,
        Invocation::Exec(command) => return akrida_locustfile::exec::run(&command).map(Exit::from_code),
        Invocation::Schema => print_all(akrida_scenario::schema::SCHEMA)?,
        Invocation::Target(arguments) => target::serve(&arguments)?,
        Invocation::Completions(shell) => print_all(cli::generate::completions(shell))?,
        Invocation::Complete(answer) => print_all(answer)?,
        Invocation::Man => print_all(cli::generate::man_page()?)?,
    }
    Ok(Exit::Passed)
}

/// The name that a cluster without authentication records as the owner of what this process starts or saves.
fn local_user() -> Option<String> {
    ["USER", "LOGNAME"].into_iter().find_map(|name| std::env::var(name).ok().filter(|user| !user.is_empty()))
}

/// A script may have just started the master that it asks, so only a person is spared the wait. An interactive shell
/// gives each command a process group of its own, which a script does not.
fn is_typed_at_prompt() -> bool {
    std::io::stderr().is_terminal() && nix::unistd::getpgrp() == nix::unistd::getpid()
}

/// Asks something of a cluster. A refusal is printed to standard error and decides the exit code.
fn ask(
    masters: Vec<MasterUrl>,
    patience: RetryPolicy,
    asked: impl AsyncFnOnce(&Rc<ClusterClient>) -> anyhow::Result<Exit>,
) -> anyhow::Result<Exit> {
    ask_any(masters, patience, async |client| {
        client.check_balancer().await?;
        asked(client).await
    })
}

/// The same even through a load balancer that reaches several clusters.
fn ask_any(
    masters: Vec<MasterUrl>,
    patience: RetryPolicy,
    asked: impl AsyncFnOnce(&Rc<ClusterClient>) -> anyhow::Result<Exit>,
) -> anyhow::Result<Exit> {
    if let [only] = &masters[..]
        && only.is_guessed()
        && is_typed_at_prompt()
        && TcpStream::connect(only.to_string()).is_err_and(|error| error.kind() == ErrorKind::ConnectionRefused)
    {
        print_to_stderr(&format!("akrida: {}\n", describe_no_cluster(&only.to_string())));
        return Ok(Exit::Failed { code: 1 });
    }
    logging::start(&Log::default(), std::io::stderr())?;
    actix_rt::System::new().block_on(async {
        let client = Rc::new(ClusterClient::new(masters, patience));
        match asked(&client).await {
            Err(error) => match error.downcast_ref::<ClientError>() {
                Some(refused) => {
                    print_to_stderr(&format!("akrida: {refused}\n"));
                    Ok(exit_of(refused))
                }
                None => Err(error),
            },
            done => done,
        }
    })
}
