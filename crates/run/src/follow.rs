//! Follows a run from its start to its end: prints, writes, and passes on what the operator wants.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use akrida_actors::worker::log_notice;
use akrida_cluster::coordinator::OperatorCommand;
use akrida_coordinator::ViewReceiver;
use akrida_model::plan::rate::SpawnRate;
use akrida_notice::Code;
use akrida_os::shutdown::{Signals, note_first_request};
use akrida_report::live::{KeyAction, LiveView, edit_of};
use akrida_report::percentiles::Columns;
use akrida_results::notices::ListedNotice;
use akrida_results::view::{RunView, Status};
use anyhow::Context;
use tokio::sync::mpsc;
use tokio::time::{Interval, MissedTickBehavior, interval};

use crate::outputs::{Outputs, TABLE_EVERY};
use crate::progress::Progress;
use crate::run_group::RunGroup;

/// How often a run is exported, and checked for new notices.
const CHECK_EVERY: Duration = Duration::from_secs(1);

/// How a run is shown while it lasts.
#[derive(Debug)]
pub enum Display {
    /// A live view on the terminal.
    Live {
        view: LiveView,
        /// What the operator asks for in it.
        keys: mpsc::Receiver<KeyAction>,
        /// The load shape that the run follows.
        shape: Option<String>,
    },
    /// A table every two seconds.
    Tables,
    Nothing,
}

/// What an operator wants.
enum OperatorRequest {
    Stop,
    LeaveAtOnce,
    AddUsers(i64),
}

/// Follows the active run until it has ended, or until the operator leaves at once (`None`). Signals are requests of
/// the operator.
pub async fn follow(
    group: &impl RunGroup,
    mut signals: Signals,
    outputs: &mut Outputs,
    mut display: Display,
) -> anyhow::Result<Option<Arc<RunView>>> {
    let mut views = group.views();
    let [mut table, mut files, mut checks] = [outputs.table_every, outputs.csv_every, CHECK_EVERY].map(create_ticker);
    let (mut progress, mut stopping) = (Progress::new(outputs.columns.clone()), false);
    let mut logged = BTreeSet::new();
    let ended = loop {
        tokio::select! {
            view = ended(&mut views) => break Some(view?),
            _ = files.tick() => latest(&views).iter().for_each(|view| outputs.update(view)),
            _ = checks.tick() => if let Some(view) = latest(&views) {
                outputs.export(&view, group);
                log_new_notices(&view, &mut logged);
            },
            _ = table.tick(), if matches!(display, Display::Tables) => {
                latest(&views).into_iter().for_each(|view| progress.print(view));
            }
            request = next_request(&mut signals, &mut display) => match request {
                OperatorRequest::LeaveAtOnce => break None,
                OperatorRequest::Stop if stopping => break None,
                OperatorRequest::Stop => {
                    stopping = true;
                    note_first_request();
                    tracing::info!("stopping the run; interrupt again to exit immediately");
                    give(group, OperatorCommand::Interrupt).await?;
                }
                OperatorRequest::AddUsers(delta) => add_users(group, &views, &display, delta).await?,
            },
        }
    };
    if let Display::Live { view, .. } = display {
        view.finish();
    }
    if let Some(view) = &ended {
        outputs.export(view, group);
        progress.finish();
    }
    Ok(ended)
}

/// Prints the tables of a run until it has ended, and gives no orders: a signal ends this process, and not the run.
pub async fn watch(mut views: ViewReceiver, prints_tables: bool) -> anyhow::Result<Arc<RunView>> {
    let (mut table, mut progress) = (create_ticker(TABLE_EVERY), Progress::new(Columns::default()));
    let view = loop {
        tokio::select! {
            view = ended(&mut views) => break view?,
            _ = table.tick(), if prints_tables => latest(&views).into_iter().for_each(|view| progress.print(view)),
        }
    };
    progress.finish();
    Ok(view)
}

fn create_ticker(period: Duration) -> Interval {
    let mut ticker = interval(period);
    ticker.set_missed_tick_behavior(MissedTickBehavior::Skip);
    ticker
}

/// A run that lasts hours must not keep to its end what happens on its workers. Other notices are logged where they arise.
fn log_new_notices(view: &RunView, known: &mut BTreeSet<(Code, Option<String>)>) {
    let is_remote = |notice: &&ListedNotice| !notice.workers.is_empty() || notice.code == Code::RefreshFailed;
    for notice in view.raised_notices.iter().filter(is_remote).filter(|_| view.status != Status::Stopped) {
        if known.insert((notice.code, notice.subject.clone())) {
            log_notice(notice.code, &notice.message);
        }
    }
}

async fn ended(views: &mut ViewReceiver) -> anyhow::Result<Arc<RunView>> {
    let is_over = |view: &Option<Arc<RunView>>| view.as_ref().is_some_and(|view| view.status == Status::Stopped);
    let view = views.wait_for(is_over).await.context("lost contact with the run")?;
    view.clone().context("a run that has ended has a view")
}

fn latest(views: &ViewReceiver) -> Option<Arc<RunView>> {
    views.borrow().clone()
}

/// The next request. A live view listens to signals itself and passes them on as keys; without one they come from here.
async fn next_request(signals: &mut Signals, display: &mut Display) -> OperatorRequest {
    if let Display::Live { keys, .. } = display {
        match keys.recv().await {
            Some(KeyAction::AddUsers(delta)) => return OperatorRequest::AddUsers(delta),
            Some(KeyAction::Stop) => return OperatorRequest::Stop,
            Some(KeyAction::Quit) => return OperatorRequest::LeaveAtOnce,
            None => tracing::warn!("the live view has ended; the run continues without it"),
        }
        *display = Display::Nothing;
    }
    signals.next().await;
    OperatorRequest::Stop
}

/// Submits a command. A rejected command changes nothing, and is logged for the operator.
async fn give(group: &impl RunGroup, order: OperatorCommand) -> anyhow::Result<()> {
    if let Err(refusal) = group.order(order).await? {
        tracing::warn!("{refusal}");
    }
    Ok(())
}

/// Changes the users of a run, unless it follows a load shape: that would cut off the rest of it.
async fn add_users(group: &impl RunGroup, views: &ViewReceiver, display: &Display, delta: i64) -> anyhow::Result<()> {
    if let Display::Live { shape: Some(shape), .. } = display {
        tracing::warn!("the run follows the load shape {shape}, and its load cannot be edited");
        return Ok(());
    }
    let Some(view) = latest(views) else { return Ok(()) };
    match edit_of(&view, delta) {
        Ok(edit) => {
            let rate = SpawnRate::per_second(edit.spawn_rate_per_s).context("the rate of an edit is valid")?;
            give(group, OperatorCommand::Edit { users: edit.users, rate }).await
        }
        Err(refused) => {
            tracing::warn!("{refused}");
            Ok(())
        }
    }
}
