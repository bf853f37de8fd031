//! Load tests written in Rust.

use std::ffi::OsString;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use akrida_kind::Test;
use akrida_model::hooks::{Hook, HookPlan, TIMEOUT_DEFAULT};
use akrida_run::kinds::program_users::{ProgramOutline, ProgramUsers};
use akrida_scenario::native::NativeClass;
use akrida_users::native::error::TaskResult;
use akrida_users::native::registry::NativeUsers;
use akrida_users::native::{User, UserContext};

use crate::cli::{self, Environment};
use crate::program::{concluded_by, refused};

/// A load test whose users are code of the program. It has the command line, the reports and the exit codes of
/// `akrida`, except for `-f`, which is refused, and for the subcommands, of which it has `run` alone.
///
/// ```no_run
/// use akrida::prelude::*;
///
/// struct Visitor;
///
/// impl User for Visitor {
///     fn describe() -> UserDescription<Self> {
///         UserDescription::new("Visitor").task("home", 1, Self::home)
///     }
///
///     async fn start(_: &mut UserContext) -> TaskResult<Self> {
///         Ok(Self)
///     }
/// }
///
/// impl Visitor {
///     async fn home(&mut self, context: &mut UserContext) -> TaskResult {
///         context.http().get("/").send().await?;
///         Ok(())
///     }
/// }
///
/// fn main() -> std::process::ExitCode {
///     akrida::App::new()
///         .user::<Visitor>()
///         .host("http://127.0.0.1:8000")
///         .settings("load: { arrival_rate: 100/s }\nthresholds: [ 'p95 < 300ms for 10s' ]")
///         .main()
/// }
/// ```
#[derive(Debug, Default)]
#[must_use = "`main` runs it"]
pub struct App {
    classes: Vec<NativeClass>,
    natives: NativeUsers,
    host: Option<String>,
    settings: Option<String>,
    refresh_every: Option<Duration>,
    hook_timeout: Option<Duration>,
}

impl App {
    /// A load test without users.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a kind of user.
    pub fn user<U: User>(mut self) -> Self {
        self.classes.push(self.natives.add::<U>());
        self
    }

    /// The target of users that name none: a URL of any protocol. `-H` overrides it.
    pub fn host(mut self, host: impl Into<String>) -> Self {
        self.host = Some(host.into());
        self
    }

    /// Sets the run-wide settings of a scenario file: YAML with keys such as `host`, `connection`, `load`, `data`,
    /// `metrics`, `thresholds`, `strict` and `validity`, and `users: { NAME: { load: … } }` for classes with their own
    /// load. Paths of data files are relative to the working directory.
    pub fn settings(mut self, yaml: impl Into<String>) -> Self {
        self.settings = Some(yaml.into());
        self
    }

    /// Runs once, on one worker, before any user and outside the statistics. It shares values with
    /// [`UserContext::set_setup_value`]. An error fails the run before any load.
    pub fn setup(mut self, code: impl AsyncFn(&mut UserContext) -> TaskResult + Send + Sync + 'static) -> Self {
        self.natives.set_hook(Hook::Setup, code);
        self
    }

    /// Renews values of the setup at an interval of 1 s to 24 h. After an error, users keep the previous values.
    pub fn refresh(
        mut self,
        every: Duration,
        code: impl AsyncFn(&mut UserContext) -> TaskResult + Send + Sync + 'static,
    ) -> Self {
        self.refresh_every = Some(every);
        self.natives.set_hook(Hook::Refresh, code);
        self
    }

    /// Runs once, on one worker, after the last user; also after a stop or a failed setup. An error fails the run.
    pub fn teardown(mut self, code: impl AsyncFn(&mut UserContext) -> TaskResult + Send + Sync + 'static) -> Self {
        self.natives.set_hook(Hook::Teardown, code);
        self
    }

    /// The time that the setup, each refresh and the teardown may take; 60 s by default.
    pub fn hook_timeout(mut self, timeout: Duration) -> Self {
        self.hook_timeout = Some(timeout);
        self
    }

    /// Runs the command given by the process's arguments, and returns the exit code.
    #[must_use = "it is the exit code of `main`"]
    pub fn main(self) -> ExitCode {
        self.run(std::env::args_os())
    }

    /// Does what these arguments ask for, of which the first is the program's name.
    #[must_use = "it says how it ended"]
    pub fn run(self, arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
        let Self { classes, natives, host, settings, refresh_every, hook_timeout } = self;
        let millis = |duration: Duration| u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
        let timeout_ms = |hook| natives.has_hook(hook).then(|| millis(hook_timeout.unwrap_or(TIMEOUT_DEFAULT)));
        let hooks = HookPlan {
            setup_timeout_ms: timeout_ms(Hook::Setup),
            refresh_every_ms: refresh_every.map(millis),
            teardown_timeout_ms: timeout_ms(Hook::Teardown),
        };
        let outline = ProgramOutline { classes, host, settings, hooks };
        let test: Arc<dyn Test> = Arc::new(ProgramUsers { outline, natives: Arc::new(natives) });
        let arguments: Vec<_> = arguments.into_iter().collect();
        match cli::parse_for_program(arguments.clone(), &Environment::of_process()) {
            Ok(invocation) => concluded_by(invocation, &test),
            Err(error) => refused(&error, &arguments),
        }
    }
}
