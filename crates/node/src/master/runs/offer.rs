//! The scenario that a master brings along for runs that name none.

use std::sync::Arc;
use std::time::Duration;

use akrida_kind::bundle_file::Packed;
use akrida_model::bundle::Bundle;
use akrida_state::cluster_version::RELEASE_0_3;
use akrida_state::command::Command;
use akrida_state::library::{LibraryChange, hash_bundle};
use akrida_web::ControlError;
use tokio::time::sleep;

use crate::master::control::Control;

/// How often to check whether this master is the leader.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Gives the cluster a scenario as soon as this master leads. A master that is alone replaces the one from before its
/// start; in a cluster of several the first one stays, so that a restart of one of them changes nothing.
///
/// If the bundle's files are encrypted, a cluster that cannot read them has the `plain` ones until it is upgraded.
pub(crate) async fn offer(bundle: Arc<Bundle>, plain: Option<Packed>, is_alone: bool, control: Arc<Control>) {
    let is_plain =
        |known: &Arc<Bundle>| plain.as_ref().is_some_and(|plain| control.keys.decrypt_bundle(known) == plain.bundle);
    loop {
        let is_replaced = control.is_scenario_replaced.lock().await;
        if *is_replaced {
            return;
        }
        let seen = control.inspect(|snapshot| (snapshot.core.is_some(), snapshot.state.scenario().cloned())).await;
        match seen {
            Ok((_, Some(known))) if control.keys.decrypt_bundle(&known) == bundle => return,
            Ok((leads, Some(known))) if is_plain(&known) => {
                if leads && let Err(error) = replace_plain(&known, &bundle, &control).await {
                    tracing::debug!(%error, "retrying to store the scenario with encrypted files");
                }
            }
            Ok((_, Some(known))) if !is_alone => {
                let (given, known) = (&bundle.name, &known.name);
                tracing::warn!(
                    "the cluster keeps the scenario {known} that it was given before, and {given} differs from it: \
                     to use that, send it with 'akrida run --keep-scenario'"
                );
                return;
            }
            Ok((true, _)) => {
                if let Err(error) = give(&bundle, plain.as_ref(), is_alone, &control).await {
                    tracing::debug!(%error, "retrying to store the scenario");
                }
            }
            Ok((false, _)) | Err(_) => {}
        }
        drop(is_replaced);
        sleep(POLL_INTERVAL).await;
    }
}

/// Gives the cluster a scenario, once a majority of the masters has its data files.
async fn give(
    bundle: &Arc<Bundle>,
    plain: Option<&Packed>,
    replaces: bool,
    control: &Control,
) -> Result<(), ControlError> {
    let bundle = match plain {
        Some(plain) if control.falls_back_to(plain).await? => &plain.bundle,
        _ => bundle,
    };
    control.files().secure(&bundle.chunks().collect::<Vec<_>>()).await?;
    control
        .propose(Command::SetScenario { bundle: control.encrypt(Arc::clone(bundle)).await?, replaces })
        .await
        .map(|_| ())
}

/// Replaces the stored scenario by the same with encrypted files, once all masters can read them.
async fn replace_plain(stored: &Bundle, bundle: &Arc<Bundle>, control: &Control) -> Result<(), ControlError> {
    if control.inspect(|snapshot| snapshot.state.cluster_version() < RELEASE_0_3).await? {
        return Ok(());
    }
    control.files().secure(&bundle.chunks().collect::<Vec<_>>()).await?;
    let bundle = control.encrypt(Arc::clone(bundle)).await?;
    let change = LibraryChange::Reencrypt { name: None, seen: hash_bundle(stored), bundle };
    control.propose(Command::Library(change)).await.map(drop)
}
