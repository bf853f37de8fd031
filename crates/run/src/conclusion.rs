//! The end of a run for the process that has followed it: the verdict, the reports and the exit code.

use akrida_cluster::exit::Exit;
use akrida_kind::host::Host;
use akrida_kind::option_scope::ignore;
use akrida_kind::options::{RunOptions, StartMode};
use akrida_notice::Notice;
use akrida_results::notices::ListedNotice;
use akrida_results::view::RunView;
use akrida_scenario::model::Scenario;
use akrida_state::cluster_version::RELEASE_0_5;

use crate::outputs::{self, Outputs};
use crate::{changed_entries, locust_log, outcome, run_spec, start_notices};

/// A run that has ended.
pub struct Conclusion<'a> {
    pub view: &'a RunView,
    pub scenario: &'a Scenario,
    /// Whether this program stopped the run, if it was stopped.
    pub is_stopped_from_here: bool,
    pub host: Option<&'a dyn Host>,
    pub outputs: &'a mut Outputs,
    pub options: &'a RunOptions,
}

impl std::fmt::Debug for Conclusion<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Conclusion").field("run", &self.view.run.id).finish_non_exhaustive()
    }
}

impl Conclusion<'_> {
    /// Lets the host's code give the run an exit code, by `judging`, and then reports the result.
    pub async fn conclude(self, judging: impl Future<Output = Option<u8>>) -> anyhow::Result<Exit> {
        locust_log::log_run_end(self.options, self.view, self.is_stopped_from_here);
        if self.host.is_some() {
            let view = self.add_verdict(None);
            self.outputs.write_for_listeners(&view, self.scenario, self.options);
        }
        self.report(judging.await)
    }

    /// Prints, writes and evaluates the result, given the exit code that a locustfile has chosen.
    pub fn report(self, chosen_code: Option<u8>) -> anyhow::Result<Exit> {
        let view = self.add_verdict(chosen_code);
        // With `--autostart` the process outlasts the run.
        if !matches!(self.options.mode, StartMode::Autostart { .. }) {
            locust_log::log_shutdown(self.options.locust.is_drop_in, view.verdict.exit_code.unwrap_or(1).into());
        }
        let entries = self.host.and_then(|host| host.find_changed_entries(view.run.id));
        let changed = entries.map(|entries| changed_entries::apply(&entries, &view));
        let tables = changed.as_ref().unwrap_or(&view);
        outputs::print_summary(tables, &self.outputs.columns);
        self.outputs.finish(&view, tables, self.scenario, self.options)?;
        Ok(outcome::announce(&view.verdict))
    }

    fn add_verdict(&self, chosen_code: Option<u8>) -> RunView {
        let mut gate = run_spec::gate(self.scenario, &self.options.params);
        gate.may_be_stopped |= self.is_stopped_from_here;
        gate.scenario_gaps.extend(start_notices::find_unchecked(self.scenario).map(|notice| notice.text));
        let mut view = self.view.clone();
        if view.evidence.as_ref().is_none_or(|evidence| evidence.rules_version() < RELEASE_0_5) {
            view.raised_notices.extend(self.list_unstored().map(|notice| ListedNotice::from(&notice)));
            view.verdict.notices = None;
        }
        RunView { verdict: outcome::complete_verdict(&view, &gate, chosen_code), ..view }
    }

    /// The notices of this process, for a cluster that is too old to store them.
    fn list_unstored(&self) -> impl Iterator<Item = Notice> {
        let is_seed_lost = self.options.params.seed.is_some() && self.view.seed.is_none();
        let of_seed = is_seed_lost.then(|| ignore("seed", "on masters before 0.3.0"));
        self.options.notices.iter().chain(self.scenario.notices.iter()).cloned().chain(of_seed)
    }
}
