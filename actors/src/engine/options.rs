//! The options of an engine: what it runs, and on how many arbiters.

use std::fmt;
use std::sync::Arc;

use akrida_http::HttpOptions;
use akrida_model::bundle::Bundle;
use akrida_notice::Notices;
use akrida_samples::capture::CaptureOptions;
use akrida_scenario::model::Scenario;
use akrida_users::native::registry::NativeUsers;

use super::user_pool::ExternalRunner;
use crate::observer::ObserverOptions;

/// What an engine runs, and on how many arbiters.
#[derive(Clone, Debug)]
pub struct EngineOptions {
    /// What users do in a run that brings no scenario; `None` if every run brings one.
    pub scenario: Option<Arc<Scenario>>,
    /// The code of users that have any.
    pub natives: Arc<NativeUsers>,
    /// How the users of `scenario` connect.
    pub http: HttpOptions,
    /// Runs the users of `scenario`, if the engine does not.
    pub external_runner: Option<Arc<dyn ExternalRunner>>,
    /// The old side of `scenario`, if its runs are paired.
    pub old_side: Option<Box<OldSide>>,
    /// Arbiters, each with a thread of its own; at least 1.
    pub arbiters: usize,
    /// Makes a scenario of what a run brings; `None` if `scenario` is the only one.
    pub compile: Option<Compile>,
    /// Where rows come from that only one user may have.
    pub row_origin: RowOrigin,
    /// Samples and the request log, as far as this worker decides on them.
    pub capture: CaptureOptions,
    /// How it queries the server that observes the target.
    pub observer: ObserverOptions,
}

/// A scenario that users can run, and how they connect.
#[derive(Clone, Debug)]
pub struct Prepared {
    /// What users do.
    pub scenario: Arc<Scenario>,
    /// How they connect.
    pub http: HttpOptions,
    /// Runs the users, if the engine does not.
    pub external_runner: Option<Arc<dyn ExternalRunner>>,
    pub notices: Notices,
    /// In a paired run.
    pub old_side: Option<Box<OldSide>>,
}

/// The users of a paired run's old side.
#[derive(Clone, Debug)]
pub struct OldSide {
    pub prepared: Prepared,
    /// The error that keeps a run from starting. A teardown runs all the same.
    pub unreachable: Option<Arc<str>>,
}

/// Makes a scenario of what a run brings. It may take its time, and gives the reason if it cannot.
#[derive(Clone)]
pub struct Compile(pub Arc<CompileFn>);

/// The function of a [`Compile`].
pub type CompileFn = dyn Fn(&Bundle) -> Result<Prepared, String> + Send + Sync;

/// Where the rows of `unique` feeders come from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RowOrigin {
    /// This process owns all rows: no other process takes part in its runs.
    #[default]
    Own,
    /// The leader leases them.
    Leader,
}

impl fmt::Debug for Compile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Compile")
    }
}

impl EngineOptions {
    /// What the users of a run do: what it brings, or what the engine has anyway.
    ///
    /// # Errors
    /// Why there is nothing that they could do.
    pub(super) async fn prepared(&self, bundle: Option<&Arc<Bundle>>) -> Result<Prepared, Arc<str>> {
        bundle.map_or(Ok(()), |bundle| bundle.check_decrypted())?;
        if let (Some(bundle), Some(Compile(compile))) = (bundle, &self.compile) {
            let (bundle, compile) = (Arc::clone(bundle), Arc::clone(compile));
            let compiled = tokio::task::spawn_blocking(move || compile(&bundle)).await;
            return match compiled {
                Ok(compiled) => compiled.map_err(Arc::from),
                Err(error) => Err(format!("the scenario could not be compiled: {error}").into()),
            };
        }
        let (http, external_runner) = (self.http.clone(), self.external_runner.clone());
        let scenario = self.scenario.clone().ok_or("the run has no scenario that this worker can run")?;
        Ok(Prepared { scenario, http, external_runner, notices: Notices::default(), old_side: self.old_side.clone() })
    }
}
