//! Starts k6 for the engine of a worker.

use std::env;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use akrida_actors::engine::user_pool::{Acknowledgement, ExternalRunner, UserPool};
use akrida_actors::engine::{EngineServices, RunLinks};
use akrida_actors::worker::{NoticeSender, log_notice};
use akrida_kind::option_scope::{Kind, find_unsupported, ignore};
use akrida_kind::options::{NetworkOptions, RunOptions};
use akrida_kind::runtime::RuntimeError;
use akrida_model::assignment::{Assignment, ProcessNumbers};
use akrida_model::hooks::{Hook, HookOutcome, HookValues};
use akrida_notice::{Notice, Notices};
use akrida_scenario::model::Scenario;
use akrida_users::shared::exhausted::ExhaustedNotice;
use anyhow::ensure;
use futures_util::future::LocalBoxFuture;

use crate::collector::{Collector, PROCESS_GAUGES};
use crate::outline::strip_tags;
use crate::process::Process;
use crate::script::Script;
use crate::segment::Segment;
use crate::user_outputs::{UserOutputs, WORKER_TAG};

#[derive(Clone)]
pub(crate) struct Runner {
    pub(crate) script: Arc<Script>,
    is_insecure: bool,
    /// Of the options of this process.
    notices: Notices,
    /// That of its run, once that is prepared.
    sender: Arc<OnceLock<NoticeSender>>,
}

/// Refuses the options without which load could reach another server.
pub(crate) fn check_network(network: &NetworkOptions) -> anyhow::Result<()> {
    ensure!(network.allowed_hosts.is_empty(), "--allow-host cannot be enforced for a k6 script");
    ensure!(network.pinned_addresses.is_empty(), "--resolve is not supported for a k6 script; use its option hosts");
    ensure!(network.unix_socket.is_none(), "--unix-socket is not supported for a k6 script");
    Ok(())
}

/// k6 trusts every file in the directories of this variable, which it inherits.
fn is_trusted_by_k6(ca: &Path) -> bool {
    env::var_os("SSL_CERT_DIR").is_some_and(|all| env::split_paths(&all).any(|one| ca.parent() == Some(&one)))
}

impl Runner {
    pub(crate) fn new(script: Arc<Script>, options: &RunOptions) -> anyhow::Result<Self> {
        check_network(&options.network)?;
        let tls = &options.network.tls;
        let mut notices = find_unsupported(&options.given, Kind::K6);
        let is_ca_ignored = tls.ca.as_deref().is_some_and(|ca| !is_trusted_by_k6(ca));
        notices.extend(is_ca_ignored.then(|| ignore("cacert", "on a k6 script")));
        Ok(Self { script, is_insecure: tls.insecure, notices, sender: Arc::default() })
    }

    /// A teardown comes after the end of its run, which takes no further notices then.
    pub(crate) fn raise_in_hook(&self, hook: Hook, notice: Notice) {
        match self.sender.get().filter(|_| hook != Hook::Teardown) {
            Some(sender) => sender.raise(notice),
            None => log_notice(notice.code(), &notice.text),
        }
    }

    /// Starts a paused process for one of `total` equal segments.
    pub(crate) async fn start(
        &self,
        ProcessNumbers { first, total }: ProcessNumbers,
        max_names: Option<u32>,
        outputs: &[String],
    ) -> Result<Process, RuntimeError> {
        let mut metadata = self.script.metadata();
        let options = &mut metadata["options"];
        options["executionSegment"] = format!("{first}/{total}:{}/{total}", first + 1).into();
        options["executionSegmentSequence"] =
            Vec::from_iter((0..=total).map(|at| format!("{at}/{total}"))).join(",").into();
        // A segment without a preallocated VU would drop iterations until it has initialised one.
        for scenario in options["scenarios"].as_object_mut().into_iter().flat_map(|all| all.values_mut()) {
            if let (Some(ready), Some(most)) = (scenario["preAllocatedVUs"].as_u64(), scenario["maxVUs"].as_u64()) {
                scenario["preAllocatedVUs"] = ready.max(most.min(total as u64)).into();
            }
        }
        // These tags identify failed requests and the VUs whose iterations were interrupted.
        if let Some(tags) = options["systemTags"].as_array_mut() {
            tags.extend(["expected_response", "vu"].map(Into::into));
        }
        if total > 1 && !outputs.is_empty() {
            options["tags"][WORKER_TAG] = first.to_string().into();
        }
        let Self { script, is_insecure, .. } = self.clone();
        let outputs = Vec::from_iter(outputs.iter().map(|output| format!("--out={output}")));
        let command = tokio::task::spawn_blocking(move || {
            let mut command = script.program.command_on("run", &script.archive, &metadata)?;
            command.args(["--no-setup", "--no-teardown", "--no-thresholds", script.program.no_summary_flag()]);
            command.args(outputs).envs(script.list_output_variables()).args(script.per_process.list_secret_flags());
            command.args(is_insecure.then_some("--insecure-skip-tls-verify"));
            Ok(command)
        });
        let mut collector = Collector::new(&self.script.outline, self.script.create_masker(), max_names);
        collector.is_alone = total == 1;
        Process::start(command.await.map_err(RuntimeError::from_cause)?, collector).await
    }
}

impl ExternalRunner for Runner {
    fn run_hook(
        &self,
        hook: Hook,
        values: HookValues,
        cancelled: Acknowledgement,
    ) -> LocalBoxFuture<'static, HookOutcome> {
        Box::pin(crate::hooks::run(self.clone(), hook, values, cancelled))
    }

    fn prepare(
        &self,
        _: &Scenario,
        assignment: &Assignment,
        links: &RunLinks,
        services: EngineServices,
    ) -> LocalBoxFuture<'static, Result<Box<dyn UserPool>, Arc<str>>> {
        let (runner, &Assignment { run, processes, max_names, .. }) = (self.clone(), assignment);
        // A request to the masters may have set them.
        let of_run = [
            (assignment.stop_timeout_ms > 0).then_some("stop-timeout"),
            links.capture.trace_sampled_ppm().map(|_| "trace-context"),
        ];
        let mut notices = self.notices.clone();
        notices.extend(find_unsupported(&of_run.into_iter().flatten().collect(), Kind::K6));
        // Once, and only if there is a second segment.
        if processes.is_some_and(|numbers| numbers.first == 1) {
            notices.extend(self.script.find_segment_caveats());
        }
        let sender = links.notices.clone();
        self.sender.get_or_init(|| sender.clone());
        notices.into_iter().for_each(|notice| sender.raise(notice));
        let ended = ExhaustedNotice { run, to: links.exhausted.clone() };
        Box::pin(async move {
            let (numbers, outline) = (processes.ok_or("the masters have assigned no segment")?, &runner.script.outline);
            if numbers.total > 1
                && outline.thresholds.iter().any(|one| PROCESS_GAUGES.contains(&strip_tags(&one.metric)))
            {
                return Err("a threshold on vus or vus_max needs --workers 1: k6 counts them for each process".into());
            }
            let outputs = &runner.script.per_process.outputs;
            let process = runner.start(numbers, max_names, outputs).await.map_err(|error| error.message)?;
            let (control, collector) = (process.control.clone(), process.collector.clone());
            let outputs = (!outputs.is_empty()).then_some(UserOutputs { control, collector });
            let values = services.setup_values();
            Ok(Box::new(Segment::new(process, numbers.first, outline.duration_max, values, outputs, sender, ended))
                as _)
        })
    }
}

impl std::fmt::Debug for Runner {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Runner")
    }
}
