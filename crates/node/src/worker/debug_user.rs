//! Runs one user for the web UI, with the connections and the limits that a run has on this worker.

use std::rc::Rc;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use akrida_actors::engine::{Compile, EngineOptions};
use akrida_actors::worker::RunDebugUser;
use akrida_model::samples::CaptureSettings;
use akrida_run::debug_user::{DebugPrinter, ScenarioUsers};
use akrida_users::native::registry::NativeUsers;
use akrida_wire::debug_user::{DebugOrder, DebugReport, OUTPUT_BYTES_MAX};
use tokio::sync::oneshot;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

/// For the user, and for each hook.
const TIME_MAX: Duration = Duration::from_secs(30);

/// Runs each user on a thread of its own.
pub(super) fn create_runner(engine: &EngineOptions) -> RunDebugUser {
    let (compile, natives, no_samples) =
        (engine.compile.clone(), Arc::clone(&engine.natives), engine.capture.no_samples);
    Arc::new(move |order| {
        let (id, compile, natives) = (order.id, compile.clone(), Arc::clone(&natives));
        let order = DebugOrder { no_samples: order.no_samples || no_samples, ..order };
        let (sender, ended) = oneshot::channel();
        // If it does not start, the sender is dropped.
        drop(thread::Builder::new().name("debug-user".to_owned()).spawn(move || {
            _ = sender.send(actix_rt::System::new().block_on(run(order, compile, natives)));
        }));
        Box::pin(async move {
            let report = ended.await.unwrap_or_else(|_| Err("the user's thread has failed".to_owned()));
            report.unwrap_or_else(|error| DebugReport::from_error(id, &error))
        })
    })
}

async fn run(order: DebugOrder, compile: Option<Compile>, natives: Arc<NativeUsers>) -> Result<DebugReport, String> {
    let DebugOrder { id, bundle, no_samples } = order;
    let Compile(compile) = compile.ok_or("this worker takes no scenarios")?;
    let prepared = spawn_blocking(move || compile(&bundle)).await.map_err(|error| error.to_string())??;
    if prepared.external_runner.is_some() {
        return Err("this worker runs its users in another process".to_owned());
    }
    let printer = Rc::new(DebugPrinter::collecting(OUTPUT_BYTES_MAX, !no_samples));
    let users = ScenarioUsers {
        scenario: prepared.scenario,
        classes: 1,
        natives,
        http: prepared.http,
        seed: fastrand::u64(..),
        capture: CaptureSettings::default(),
        run_time: None,
    };
    let is_complete = users.run(&printer, async || sleep(TIME_MAX).await).await;
    let error = (!is_complete).then(|| format!("interrupted after {} s", TIME_MAX.as_secs()).into());
    Ok(DebugReport { id, output: printer.take_collected().into(), failures: printer.failures(), error })
}
