//! `?run=ID`, by which Locust's routes and the feed name one of several runs.

use std::sync::Arc;

use actix_web::web::Query;
use akrida_api::run_id;
use akrida_cluster::coordinator::OperatorCommand;
use akrida_model::ids::RunId;
use akrida_results::view::RunView;
use serde::Deserialize;

use crate::app_state::AppState;
use crate::cluster_handle::{ClusterHandle, ControlError};
use crate::failure::Failure;
use crate::relayed::Relayed;
use crate::to_leader::LeaderFailure;

#[derive(Debug, Deserialize)]
struct RunQuery {
    run: Option<String>,
}

impl Relayed {
    /// The run that its query names, if any.
    pub(super) fn named_run(&self) -> Result<Option<RunId>, Failure> {
        let query = self.path_and_query.split_once('?').map_or("", |(_, query)| query);
        let query = Query::<RunQuery>::from_query(query).map_err(|error| Failure::bad_request(error.to_string()))?;
        // An empty one may be an unset variable of a script, which must not act on another run then.
        let invalid = |id| Failure::bad_request(format!("invalid run {id:?}: expected an id of 16 hexadecimal digits"));
        query.run.as_deref().map(|id| run_id(id).ok_or_else(|| invalid(id))).transpose()
    }
}

/// An order to the named run, or else to the only active one.
pub(super) fn address(order: OperatorCommand, run: Option<RunId>) -> OperatorCommand {
    match run {
        Some(run) => OperatorCommand::To(run, Box::new(order)),
        None => order,
    }
}

impl ClusterHandle {
    /// The view of a run, which is final if this master knows that the run has ended; `None` if there is no such run.
    pub async fn latest_view(&self, run: RunId) -> Result<Option<Arc<RunView>>, ControlError> {
        self.catch_up().await?;
        // That of the default run exists already.
        let default = self.views().borrow().clone().filter(|view| view.run.id == run);
        if default.is_some() { Ok(default) } else { self.run_view(run).await }
    }
}

impl AppState {
    /// The view of the named run, which must exist, or else of the default run, if there is one.
    pub(super) async fn view_of(&self, run: Option<RunId>) -> Result<Option<Arc<RunView>>, LeaderFailure> {
        match run {
            Some(run) => Ok(Some(self.cluster().latest_view(run).await?.ok_or_else(Failure::no_such_run)?)),
            None => Ok(self.cluster().views().borrow().clone()),
        }
    }
}
