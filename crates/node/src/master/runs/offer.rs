//! The scenario that a master brings along for runs that name none.

use std::sync::Arc;
use std::time::Duration;

use akrida_model::bundle::Bundle;
use akrida_state::command::Command;
use akrida_web::ControlError;
use tokio::time::sleep;

use crate::master::control::Control;

/// How often it is looked whether this master leads.
const LOOK_EVERY: Duration = Duration::from_millis(200);

/// Gives the cluster a scenario as soon as this master leads. A master that is alone has the last word; in a cluster of
/// several the first one has, so that a restart of one of them changes nothing.
pub(crate) async fn offer(bundle: Arc<Bundle>, is_alone: bool, control: Arc<Control>) {
    loop {
        let seen = control.look(|sight| (sight.core.is_some(), sight.state.scenario().cloned())).await;
        match seen {
            Ok((_, Some(known))) if control.keys.decrypt_bundle(&known) == bundle => return,
            Ok((_, Some(known))) if !is_alone => {
                let (given, known) = (&bundle.name, &known.name);
                tracing::warn!(
                    "the cluster keeps the scenario {known} that it was given before, and {given} differs from it: \
                     to use that, send it with 'akrida run --keep-scenario'"
                );
                return;
            }
            Ok((true, _)) => {
                if let Err(error) = give(&bundle, is_alone, &control).await {
                    tracing::debug!(%error, "retrying to store the scenario");
                }
            }
            Ok((false, _)) | Err(_) => {}
        }
        sleep(LOOK_EVERY).await;
    }
}

/// Gives the cluster a scenario, once a majority of the masters has its data files.
async fn give(bundle: &Arc<Bundle>, replaces: bool, control: &Control) -> Result<(), ControlError> {
    control.files().secure(&bundle.chunks().collect::<Vec<_>>()).await?;
    control
        .propose(Command::SetScenario { bundle: control.encrypt(Arc::clone(bundle)).await?, replaces })
        .await
        .map(|_| ())
}
