//! The interface of a kind of test, for k6 scripts.

use std::path::Path;
use std::sync::{Arc, OnceLock};

use akrida_actors::engine::user_pool::ExternalRunner;
use akrida_api::StartRun;
use akrida_kind::bundle_file::{Packed, ReadLarge};
use akrida_kind::options::{RunOptions, ScriptOptions};
use akrida_kind::{Checked, Features, FileKind, Loaded, Purpose, Test, TestKind, UserSource, Users, WorkerRun};
use akrida_model::bundle::{Bundle, BundleKind};
use akrida_notice::{Code, Notice, Notices};
use akrida_results::view::RunView;
use akrida_scenario::model::Scenario;
use akrida_state::requirements::Support;
use anyhow::{Context, bail, ensure};
use serde_json::Value;

use crate::caveats::ON_A_CLUSTER;
use crate::outline::Outline;
use crate::program::Program;
use crate::runner::{Runner, check_network};
use crate::script::Script;
use crate::summary;

const NO_HOST: &str = "a k6 script names its own hosts; pass one with --env, and read it from __ENV";
const NO_SPAWN_RATE: &str = "--spawn-rate is not supported for a k6 script; give it stages";

/// Whether a file is a k6 script or archive, by its extension.
#[must_use]
pub fn is_script(file: &Path) -> bool {
    matches!(file.extension().and_then(|extension| extension.to_str()), Some("js" | "mjs" | "cjs" | "ts" | "tar"))
}

/// k6 scripts.
#[derive(Debug)]
pub struct K6Kind;

const NO_PAIRS: &str = "--against is not supported for a k6 script, which chooses its own hosts and load; \
    run it once for each build, and compare with --baseline";

fn features() -> Features {
    Features { runtime: Some("k6"), heeds_load: true, ..Features::default() }
}

impl TestKind for K6Kind {
    fn unpack(&self, bundle: &Bundle, _: &ReadLarge) -> anyhow::Result<Arc<Scenario>> {
        ensure!(bundle.selection.against.is_none(), NO_PAIRS);
        ensure!(bundle.selection.host.is_none(), NO_HOST);
        Outline::from_bundle(bundle)?.to_scenario(&bundle.name)
    }

    fn check_plain_worker(&self, bundle: &Bundle) -> anyhow::Result<()> {
        bail!("{} is a k6 script, which only workers with '-f -' run", bundle.name)
    }

    fn features(&self, _: &Bundle) -> Features {
        features()
    }

    fn advise_run(&self, bundle: &Bundle, _: &Scenario) -> anyhow::Result<Notices> {
        Ok(Outline::from_bundle(bundle)?.notices.iter().map(Notice::to_bounded).collect())
    }

    fn apply_request(&self, bundle: Arc<Bundle>, start: &StartRun, _: bool) -> anyhow::Result<Arc<Bundle>> {
        let (Outline { flags: (vus, duration), vus_max, .. }, params) = (Outline::from_bundle(&bundle)?, &start.params);
        let is_changed = |key: &str| start.basis.changed_keys.iter().any(|changed| changed == key);
        ensure!(!is_changed("spawn_rate_per_s"), NO_SPAWN_RATE);
        let is_unchanged = (params.users == vus_max || !is_changed("users") && [1, vus].contains(&params.users))
            && [None, duration].contains(&params.run_time)
            && start.options.is_empty();
        ensure!(
            is_unchanged,
            "the VUs, duration and variables of {} were fixed when it was sent; send it again with other ones",
            bundle.name
        );
        Ok(bundle)
    }
}

impl FileKind for K6Kind {
    fn create_test(&self) -> Arc<dyn Test> {
        Arc::new(ScriptFile::default())
    }

    fn check(&self, file: &Path, _: Option<&Path>) -> anyhow::Result<Checked> {
        let options =
            ScriptOptions { program: std::env::var_os("AKRIDA_K6").map(Into::into), ..ScriptOptions::default() };
        let script = Script::from_file(file, &options, None, None)?;
        let mut scenario = script.outline.to_scenario(&file.display().to_string())?;
        Arc::make_mut(&mut scenario).notices = script.find_cluster_caveats();
        Ok(Checked { scenario, loaded_by: Some(format!("k6 {}", script.program.version)) })
    }
}

/// The script that `-f` names, packed once.
#[derive(Default)]
struct ScriptFile {
    script: OnceLock<Arc<Script>>,
}

impl ScriptFile {
    fn open(&self, options: &RunOptions) -> anyhow::Result<&Arc<Script>> {
        if let Some(script) = self.script.get() {
            return Ok(script);
        }
        ensure!(options.against.is_none(), NO_PAIRS);
        ensure!(options.host.is_none(), "--host: {NO_HOST}");
        ensure!(options.selection() == Default::default(), "a k6 script has no user classes or task tags to select");
        ensure!(!options.given.has("spawn-rate"), NO_SPAWN_RATE);
        let script = Script::from_options(options)?;
        Ok(self.script.get_or_init(|| script.into()))
    }
}

impl Test for ScriptFile {
    fn load(&self, options: &RunOptions, purpose: Purpose, _: &[(&str, Value)]) -> anyhow::Result<Loaded> {
        ensure!(purpose != Purpose::Debug, "--debug-user is not supported for a k6 script; use 'k6 run --http-debug'");
        if let Some(file) = &self.open(options)?.summary_export {
            ensure!(purpose != Purpose::Inspect, "--summary-export needs a command that waits for the run");
            // A pipeline must not find that of an earlier run.
            std::fs::write(file, "").with_context(|| format!("--summary-export: cannot write {}", file.display()))?;
        }
        let of_stream = summary::describe_stream(self.open(options)?, options).filter(|_| purpose != Purpose::Inspect);
        let mut options = options.clone();
        options.notices.extend(of_stream.map(|text| Notice::new(Code::K6Difference, text)));
        Ok(Loaded { options, process: None })
    }

    fn read(&self, options: &RunOptions) -> anyhow::Result<Arc<Scenario>> {
        self.open(options)?.outline.to_scenario(&options.scenario.display().to_string())
    }

    fn features(&self, _: &RunOptions) -> anyhow::Result<Features> {
        Ok(features())
    }

    fn advise(&self, options: &RunOptions, _: &Scenario) -> anyhow::Result<Notices> {
        Ok(self.open(options)?.find_caveats(false))
    }

    fn create_runner(
        &self,
        options: &RunOptions,
        _: &Scenario,
        _: Option<Arc<dyn ExternalRunner>>,
    ) -> anyhow::Result<Option<Arc<dyn ExternalRunner>>> {
        Ok(Some(Arc::new(Runner::new(Arc::clone(self.open(options)?), options)?)))
    }

    fn pack(&self, options: &RunOptions) -> anyhow::Result<Packed> {
        let script = self.open(options)?;
        let name = options.scenario.display().to_string();
        if options.project.stays_here {
            let notices = script.find_caveats(false).into_iter().chain(script.find_setup_data_caveat());
            return script.pack(&name, notices.collect());
        }
        let mut packed = script.pack(&name, script.find_cluster_caveats())?;
        packed.listing.lines.extend(ON_A_CLUSTER.map(str::to_owned));
        Ok(packed)
    }

    fn write_reports(&self, view: &RunView, options: &RunOptions) -> anyhow::Result<()> {
        // A master may have run other tests than its own.
        if view.script.is_none() || *view.run.scenario != options.scenario.display().to_string() {
            return Ok(());
        }
        summary::write(self.open(options)?, view, options)
    }
}

impl UserSource for ScriptFile {
    fn prepare(&self, run: &WorkerRun<'_>) -> anyhow::Result<Users> {
        if run.bundle.kind == BundleKind::K6 { prepare(run) } else { run.prepare_plain() }
    }
}

/// A worker's source of users, and k6 scripts beside it.
pub struct WithK6(pub Arc<dyn UserSource>);

impl UserSource for WithK6 {
    fn describe_support(&self, options: &RunOptions) -> Support {
        let mut support = self.0.describe_support(options);
        match Program::find(options.script.program.as_deref()).and_then(|_| check_network(&options.network)) {
            Ok(()) => support.kinds.push(BundleKind::K6.name().into()),
            Err(error) if options.script.program.is_none() && error.is::<std::io::Error>() => {}
            Err(error) => tracing::warn!("this worker declines k6 scripts: {error:#}"),
        }
        support
    }

    fn cores_max(&self, options: &RunOptions) -> Option<u32> {
        self.0.cores_max(options)
    }

    fn count_processes(&self, options: &RunOptions) -> Option<u32> {
        self.0.count_processes(options)
    }

    fn prepare(&self, run: &WorkerRun<'_>) -> anyhow::Result<Users> {
        if run.bundle.kind == BundleKind::K6 { prepare(run) } else { self.0.prepare(run) }
    }
}

fn prepare(run: &WorkerRun<'_>) -> anyhow::Result<Users> {
    let runner = Runner::new(Script::from_run(run)?.into(), run.options)?;
    Ok(Users { external_runner: Some(Arc::new(runner)), ..run.kind.unpack(run.bundle, run.read_large)?.into() })
}
