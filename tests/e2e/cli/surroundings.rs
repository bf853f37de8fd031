//! A home directory, a current directory and variables for one test.

use std::ffi::OsString;
use std::num::NonZeroUsize;

use akrida::cli::{
    CliError, Environment, Exit, Invocation, MasterRole, RunOptions, WorkerRole, parse, parse_for_program,
    parse_with_claims,
};

/// The surroundings of one parse, in a directory of their own.
pub(crate) struct Surroundings {
    directory: tempfile::TempDir,
    environment: Environment,
}

impl Surroundings {
    /// Two cores, and nothing else: not even a scenario.
    pub(crate) fn empty() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let (home, current_dir) = (directory.path().join("home"), directory.path().join("here"));
        std::fs::create_dir(&home).unwrap();
        std::fs::create_dir(&current_dir).unwrap();
        let environment = Environment {
            variables: [].into(),
            home: Some(home),
            current_dir,
            cores: NonZeroUsize::new(2).unwrap(),
            host_name: "machine".to_owned(),
            process_id: 7,
            data_root: "data".into(),
            is_named_locust: false,
        };
        Self { directory, environment }
    }

    /// With an `akrida.yml`, so that a run needs no options.
    pub(crate) fn with_scenario() -> Self {
        Self::empty().file("here/akrida.yml", "")
    }

    /// With a file more; `path` starts with `home/` or `here/`.
    pub(crate) fn file(self, path: &str, content: impl AsRef<[u8]>) -> Self {
        std::fs::write(self.directory.path().join(path), content).unwrap();
        self
    }

    /// With a home directory that nobody can enter, not even root: a link to itself.
    pub(crate) fn closed_home(self) -> Self {
        let home = self.directory.path().join("home");
        std::fs::remove_dir(&home).unwrap();
        std::os::unix::fs::symlink(&home, &home).unwrap();
        self
    }

    pub(crate) fn named_locust(mut self) -> Self {
        self.environment.is_named_locust = true;
        self
    }

    /// With a variable more.
    pub(crate) fn variable(mut self, name: &str, value: impl Into<OsString>) -> Self {
        self.environment.variables.insert(name.into(), value.into());
        self
    }

    pub(crate) fn parse<A: Into<OsString> + Clone>(&self, arguments: &[A]) -> Result<Invocation, CliError> {
        let arguments = std::iter::once("akrida".into()).chain(arguments.iter().cloned().map(Into::into));
        parse(arguments, &self.environment)
    }

    /// The same after a locustfile has claimed options.
    pub(crate) fn parse_with_claims(&self, arguments: &[&str], claimed: &[&str]) -> Result<Invocation, CliError> {
        let arguments = std::iter::once("akrida").chain(arguments.iter().copied()).map(OsString::from);
        parse_with_claims(arguments, &self.environment, &claimed.iter().map(ToString::to_string).collect::<Vec<_>>())
    }

    /// The same of a program that brings its own users.
    pub(crate) fn parse_for_program(&self, arguments: &[&str]) -> Result<Invocation, CliError> {
        let arguments = std::iter::once("shop").chain(arguments.iter().copied()).map(OsString::from);
        parse_for_program(arguments, &self.environment)
    }

    /// The options of the run on this machine that the arguments ask for.
    pub(crate) fn run(&self, arguments: &[&str]) -> RunOptions {
        match self.parse(arguments) {
            Ok(Invocation::Run(options)) => *options,
            Ok(Invocation::Master(role)) if role.runs_users => role.options,
            other => panic!("{arguments:?} is no run: {other:?}"),
        }
    }

    /// The master that the arguments ask for.
    pub(crate) fn master(&self, arguments: &[&str]) -> MasterRole {
        match self.parse(arguments) {
            Ok(Invocation::Master(role)) => *role,
            other => panic!("{arguments:?} is no master: {other:?}"),
        }
    }

    /// The worker that the arguments ask for.
    pub(crate) fn worker(&self, arguments: &[&str]) -> WorkerRole {
        match self.parse(arguments) {
            Ok(Invocation::Worker(role)) => *role,
            other => panic!("{arguments:?} is no worker: {other:?}"),
        }
    }

    /// The problems of the arguments, which must be a usage error.
    pub(crate) fn problems(&self, arguments: &[&str]) -> Vec<String> {
        let error = self.parse(arguments).expect_err("accepted");
        assert_eq!(error.exit(), Exit::Usage, "{error}");
        let block = error.text().split("\n\n").next().unwrap();
        match block.split_once(" problems\n") {
            Some((_, lines)) => lines.lines().map(|line| line.trim().to_owned()).collect(),
            None => vec![block.strip_prefix("error: ").unwrap().trim_end().to_owned()],
        }
    }
}
