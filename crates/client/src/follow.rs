//! Follows a run on a cluster, whatever happens to its masters.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;

use akrida_api::EditRun;
use akrida_cluster::coordinator::OperatorCommand;
use akrida_model::ids::RunId;
use akrida_results::view::{RunView, Status};
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, MissedTickBehavior, interval};

use crate::cluster_client::{ClusterClient, Detail};
use crate::error::ClientError;
use crate::limits;

/// A run that is followed. Following ends when this is dropped; the run does not.
#[derive(Debug)]
pub struct FollowedRun {
    client: Rc<ClusterClient>,
    views: watch::Receiver<Option<Arc<RunView>>>,
    orders: mpsc::Sender<OperatorCommand>,
    is_stopped_from_here: Cell<bool>,
    lost: Rc<RefCell<Option<String>>>,
}

/// Follows a run: its views come once a second. Needs a running actix system.
#[must_use]
pub fn follow(client: Rc<ClusterClient>, run: RunId, detail: Detail) -> FollowedRun {
    let (sender, views) = watch::channel(None);
    let (orders, waiting) = mpsc::channel(limits::CLIENT_ORDERS_WAITING_MAX);
    let lost = Rc::new(RefCell::new(None));
    actix_rt::spawn(give_orders(Rc::clone(&client), run, waiting));
    actix_rt::spawn({
        let (client, lost) = (Rc::clone(&client), Rc::clone(&lost));
        async move {
            if let Err(reason) = publish(&client, run, detail, &sender).await {
                *lost.borrow_mut() = Some(reason);
            }
            // A caller that waits for the next view learns from the end of the sender that there is none.
        }
    });
    FollowedRun { client, views, orders, is_stopped_from_here: Cell::new(false), lost }
}

impl FollowedRun {
    /// Where the views appear. No more come when the run has ended or is lost.
    #[must_use]
    pub fn views(&self) -> watch::Receiver<Option<Arc<RunView>>> {
        self.views.clone()
    }

    #[must_use]
    pub fn client(&self) -> Rc<ClusterClient> {
        Rc::clone(&self.client)
    }

    /// Passes an order on. What the cluster has against it is logged.
    ///
    /// # Errors
    /// When too many orders wait.
    pub fn order(&self, order: OperatorCommand) -> Result<(), String> {
        let is_stop = matches!(order, OperatorCommand::Interrupt);
        self.orders.try_send(order).map_err(|_| "too many commands are pending".to_owned())?;
        self.is_stopped_from_here.set(is_stop || self.is_stopped_from_here.get());
        Ok(())
    }

    /// Whether the client that follows it has ordered its end.
    #[must_use]
    pub fn is_stopped_from_here(&self) -> bool {
        self.is_stopped_from_here.get()
    }

    /// Why the run could not be followed to its end.
    #[must_use]
    pub fn lost(&self) -> Option<String> {
        self.lost.borrow().clone()
    }
}

/// Publishes views until the run has ended or all receivers are dropped.
async fn publish(
    client: &ClusterClient,
    run: RunId,
    detail: Detail,
    views: &watch::Sender<Option<Arc<RunView>>>,
) -> Result<(), String> {
    let mut due = interval(limits::CLIENT_VIEW_EVERY);
    due.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut heard = Instant::now();
    while !views.is_closed() {
        due.tick().await;
        match client.view(run, detail).await {
            Ok(view) => {
                heard = Instant::now();
                let has_ended = view.status == Status::Stopped;
                views.send_replace(Some(Arc::new(view)));
                if has_ended {
                    return Ok(());
                }
            }
            Err(ClientError::Unreachable { last, .. }) if heard.elapsed() < limits::CLIENT_RUN_LOST_AFTER => {
                tracing::warn!("no master reports on the run ({last}); the load continues, retrying");
            }
            Err(error) if error.is_no_such_run() => return Err(format!("the cluster no longer knows run {run}")),
            Err(error) => {
                return Err(format!(
                    "{error}\nThe run goes on. Follow it with 'akrida runs follow {run}', or stop it with 'akrida runs stop {run}'."
                ));
            }
        }
    }
    Ok(())
}

/// Passes orders on. A stop overtakes the others, which are retried for as long as a new leader reaches no worker.
async fn give_orders(client: Rc<ClusterClient>, run: RunId, mut orders: mpsc::Receiver<OperatorCommand>) {
    let (stops, waiting_stops) = mpsc::channel(limits::CLIENT_ORDERS_WAITING_MAX);
    let (others, waiting_others) = mpsc::channel(limits::CLIENT_ORDERS_WAITING_MAX);
    let route = async move {
        while let Some(order) = orders.recv().await {
            let queue =
                if matches!(order, OperatorCommand::Stop | OperatorCommand::Interrupt) { &stops } else { &others };
            if queue.try_send(order).is_err() {
                tracing::warn!("a command was dropped: too many are waiting for the cluster");
            }
        }
    };
    tokio::join!(route, send_in_order(&client, run, waiting_stops), send_in_order(&client, run, waiting_others));
}

async fn send_in_order(client: &ClusterClient, run: RunId, mut orders: mpsc::Receiver<OperatorCommand>) {
    while let Some(order) = orders.recv().await {
        let done = match order {
            OperatorCommand::Stop => client.stop(run).await,
            OperatorCommand::Interrupt => client.interrupt(run).await,
            OperatorCommand::Reset => client.reset(run).await,
            OperatorCommand::Edit { users, rate } => {
                client.edit(run, &EditRun { users, spawn_rate_per_s: rate.as_per_second() }).await
            }
            OperatorCommand::Start(..)
            | OperatorCommand::Cancel(_)
            | OperatorCommand::SetScenario(_)
            | OperatorCommand::Describe(..)
            | OperatorCommand::Readmit(_)
            | OperatorCommand::To(..) => Ok(()),
        };
        if let Err(error) = done {
            tracing::warn!("{error}");
        }
    }
}
