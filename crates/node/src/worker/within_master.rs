//! A worker in the process of its only master: a run on one machine.

use std::num::NonZero;
use std::sync::Arc;

use actix::{Actor, Addr, Arbiter};
use akrida_actors::engine::user_pool::ExternalRunner;
use akrida_actors::engine::{Compile, EngineOptions, RowOrigin};
use akrida_actors::worker::WorkerActor;
use akrida_http::{HttpOptions, KeptMax};
use akrida_kind::Test;
use akrida_kind::bundle_file::ReadLarge;
use akrida_kind::options::RunOptions;
use akrida_model::bundle::Bundle;
use akrida_model::ids::{Incarnation, WorkerId};
use akrida_os::container;
use akrida_state::worker::WorkerProfile;
use akrida_transport::chunks::replicated::ReplicatedChunks;

use super::{debug_user, prepare};

/// Starts it on an arbiter of its own. Every run brings its scenario, and data files are read where the master has them.
/// `local` is the process of the test's host, if that runs all users.
pub(crate) fn start(
    id: WorkerId,
    incarnation: Incarnation,
    test: &Arc<dyn Test>,
    options: &RunOptions,
    local: Option<Arc<dyn ExternalRunner>>,
    read_large: ReadLarge,
    chunks: Arc<dyn ReplicatedChunks>,
) -> anyhow::Result<Addr<WorkerActor>> {
    let (natives, test, compile_options) = (test.natives(), test.clone(), options.clone());
    let compile = move |bundle: &Bundle| {
        let prepared = prepare(&*test, (bundle, &read_large), &compile_options, KeptMax::default(), local.clone());
        prepared.map_err(|error| format!("{error:#}"))
    };
    let engine = EngineOptions {
        scenario: None,
        external_runner: None,
        old_side: None,
        natives,
        http: HttpOptions::default(),
        arbiters: options.processes.get(),
        compile: Some(Compile(Arc::new(compile))),
        row_origin: RowOrigin::Leader,
        capture: options.open_capture()?,
        observer: options.network.to_observer(),
    };
    let cores = std::thread::available_parallelism().map_or(1, NonZero::get);
    let profile = WorkerProfile {
        cpu_millis: cores as u32 * 1_000,
        version: env!("CARGO_PKG_VERSION").into(),
        ..WorkerProfile::default()
    };
    Ok(WorkerActor::start_in_arbiter(&Arbiter::new().handle(), move |_| {
        let debug_user = debug_user::create_runner(&engine);
        let worker = WorkerActor::new(id, incarnation, engine)
            .with_debug_user(debug_user)
            .with_profile(profile)
            .with_chunks(chunks);
        worker.with_memory_limit(container::usable_memory_bytes())
    }))
}
