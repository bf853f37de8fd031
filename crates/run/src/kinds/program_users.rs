//! The users that are compiled into a program. Their description is sent with a run; their code is not.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use akrida_document::limits::SCENARIO_BYTES_MAX;
use akrida_kind::bundle_file::{Files, Packed, ReadLarge, file_in, read_data};
use akrida_kind::options::RunOptions;
use akrida_kind::requirements::{PROGRAM, SCENARIO, describe_worker};
use akrida_kind::{Test, TestKind, UserSource, Users, WorkerRun};
use akrida_model::bundle::{Bundle, BundleKind, BundleSelection};
use akrida_model::hooks::{Hook, HookPlan};
use akrida_scenario::hooks::Hooks;
use akrida_scenario::model::Scenario;
use akrida_scenario::native::{self, NativeClass, Settings};
use akrida_scenario::select::select;
use akrida_scenario::{Format, ReadFile, Source};
use akrida_state::requirements::Support;
use akrida_users::native::registry::NativeUsers;
use akrida_users::session::functions;
use anyhow::{Context, anyhow, bail, ensure};
use serde::{Deserialize, Serialize};

/// What a program brings.
#[derive(Debug, Default)]
pub struct ProgramUsers {
    /// What travels with a run.
    pub outline: ProgramOutline,
    /// Their code.
    pub natives: Arc<NativeUsers>,
}

/// A program's description of its users: all that masters need to know.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct ProgramOutline {
    /// The user classes.
    pub classes: Vec<NativeClass>,
    /// The target of users that name none.
    pub host: Option<String>,
    /// A part of a scenario file.
    pub settings: Option<String>,
    /// Its setup, refresh and teardown.
    #[serde(default, skip_serializing_if = "HookPlan::is_empty")]
    pub hooks: HookPlan,
}

pub(super) struct ProgramKind;

impl TestKind for ProgramKind {
    fn unpack(&self, bundle: &Bundle, read_large: &ReadLarge) -> anyhow::Result<Arc<Scenario>> {
        let name = &bundle.name;
        let all = outline_in(bundle)?.scenario(name, &|data| file_in(bundle, data, read_large))?;
        let selected = select(&all, &bundle.selection).with_context(|| name.to_string())?;
        Ok(Arc::new(selected))
    }

    fn check_plain_worker(&self, Bundle { name, .. }: &Bundle) -> anyhow::Result<()> {
        bail!("the users of {name} are compiled into that program: start its workers with '{name} --worker'")
    }
}

impl Test for ProgramUsers {
    fn read(&self, options: &RunOptions) -> anyhow::Result<Arc<Scenario>> {
        Ok(self.outline.scenario(&options.scenario.display().to_string(), &|data| read_data(Path::new(data)))?.into())
    }

    fn pack(&self, options: &RunOptions) -> anyhow::Result<Packed> {
        self.pack_selection(&options.scenario.display().to_string(), options.selection())
    }
}

impl UserSource for ProgramUsers {
    fn describe_support(&self, options: &RunOptions) -> Support {
        describe_worker(&[PROGRAM, SCENARIO], options)
    }

    fn natives(&self) -> Arc<NativeUsers> {
        Arc::clone(&self.natives)
    }

    fn prepare(&self, run: &WorkerRun<'_>) -> anyhow::Result<Users> {
        match run.bundle.kind {
            BundleKind::Program => Ok(self.unpack_with_code(run.bundle, run.read_large)?.into()),
            _ => run.prepare_plain(),
        }
    }
}

impl ProgramUsers {
    /// What of the program runs, with its data files: a process that runs it must have the code itself.
    fn pack_selection(&self, name: &str, selection: BundleSelection) -> anyhow::Result<Packed> {
        let files = Files::default();
        let all = self.outline.scenario(name, &|data| files.read(Path::new(""), data))?;
        let scenario = select(&all, &selection).with_context(|| name.to_owned())?;
        let bundle = Bundle {
            name: name.into(),
            kind: BundleKind::Program,
            text: serde_json::to_string(&self.outline)?.into(),
            files: BTreeMap::new(),
            selection,
            large_files: BTreeMap::new(),
        };
        Ok(files.packed_with(bundle, Arc::new(scenario)))
    }

    /// The scenario of a program, if its users can run here.
    ///
    /// # Errors
    /// If it is not understood, or the code of a class is not here or is other code, as far as that can be seen.
    fn unpack_with_code(&self, bundle: &Bundle, read_large: &ReadLarge) -> anyhow::Result<Arc<Scenario>> {
        let scenario = ProgramKind.unpack(bundle, read_large)?;
        let runs = |class: &NativeClass| scenario.classes.iter().any(|running| *running.name == *class.name);
        let wanted: Vec<_> = outline_in(bundle)?.classes.into_iter().filter(runs).collect();
        let own = |class: &NativeClass| self.outline.classes.iter().find(|own| own.name == class.name);
        let name = &bundle.name;
        let missing: Vec<_> = wanted.iter().filter(|class| own(class).is_none()).collect();
        ensure!(
            missing.is_empty(),
            "this program has no user class {}, as {name} has: workers have to be {name} itself",
            names(&missing)
        );
        for hook in Hook::ALL.into_iter().filter(|hook| scenario.hooks.plan.timeout(*hook).is_some()) {
            let kind = hook.as_str();
            ensure!(
                self.natives.has_hook(hook),
                "this program has no {kind}: workers have to be the same build of {name}"
            );
        }
        // Users know the code of a task by its place among all tasks of the class.
        let has_same_tasks = |class: &NativeClass| own(class).is_some_and(|own| task_names(own).eq(task_names(class)));
        let changed: Vec<_> = wanted.iter().filter(|class| !has_same_tasks(class)).collect();
        ensure!(
            changed.is_empty(),
            "the user class {} has other tasks here than in {name}: workers have to be the same build of it",
            names(&changed)
        );
        Ok(scenario)
    }
}

fn names(classes: &[&NativeClass]) -> String {
    classes.iter().map(|class| class.name.as_str()).collect::<Vec<_>>().join(", ")
}

fn task_names(class: &NativeClass) -> impl Iterator<Item = &str> {
    class.tasks.iter().map(|task| task.name.as_str())
}

fn outline_in(bundle: &Bundle) -> anyhow::Result<ProgramOutline> {
    let Bundle { name, text, .. } = bundle;
    ensure!(text.len() <= SCENARIO_BYTES_MAX, "{name} describes its users in too many bytes");
    serde_json::from_str(text).with_context(|| format!("{name}: invalid description"))
}

impl ProgramOutline {
    pub fn scenario(&self, name: &str, read_file: &ReadFile<'_>) -> anyhow::Result<Scenario> {
        let settings = self.settings.as_deref().map(|text| settings(text, read_file)).transpose()?.unwrap_or_default();
        let host = self.host.as_deref().map(|host| host.trim_end_matches('/').into());
        let settings = Settings { host: host.or(settings.host), ..settings };
        let hooks = Hooks::native(self.hooks, settings.connection.clone()).map_err(anyhow::Error::msg)?;
        let scenario = native::scenario(name, settings, &self.classes, functions::register);
        Ok(Scenario { hooks, ..scenario.map_err(|problems| anyhow!(problems.join("\n")))? })
    }
}

fn settings(text: &str, read_file: &ReadFile<'_>) -> anyhow::Result<Settings> {
    let source = Source { name: "settings", text, format: Format::Yaml };
    let read = native::settings(&source, functions::register, read_file);
    read.map_err(|problems| anyhow!(problems.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use akrida_kind::bundle_file::no_large_files;
    use akrida_scenario::model::{TaskOrder, WaitTime};
    use akrida_scenario::native::NativeTask;

    use super::*;

    fn class(name: &str, tasks: &[&str]) -> NativeClass {
        let task = |name: &&str| NativeTask { name: (*name).to_owned(), weight: 1, tags: vec![(*name).to_owned()] };
        NativeClass {
            name: name.to_owned(),
            weight: 2.5,
            fixed_count: 0,
            host: None,
            wait_time: WaitTime::Between(Duration::ZERO, Duration::from_millis(1_500)),
            order: TaskOrder::Sequential,
            tags: Vec::new(),
            tasks: tasks.iter().map(task).collect(),
        }
    }

    fn program(classes: Vec<NativeClass>) -> ProgramUsers {
        let outline = ProgramOutline { classes, host: Some("tcp://a.test:7".to_owned()), ..ProgramOutline::default() };
        ProgramUsers { outline, natives: Arc::default() }
    }

    #[test]
    fn a_program_brings_its_data_files_to_the_cluster() {
        let directory = tempfile::tempdir().expect("a folder");
        let file = directory.path().join("rows.csv");
        std::fs::write(&file, "id\n1\n2\n").expect("a file");
        let settings = Some(format!("data: {{ rows: {} }}", file.display()));
        let outline = ProgramOutline { classes: vec![class("A", &["a"])], settings, ..ProgramOutline::default() };
        let users = ProgramUsers { outline, natives: Arc::default() };
        let packed = users.pack_selection("program", BundleSelection::default()).expect("the file is here");
        directory.close().expect("removed");
        let there = ProgramKind.unpack(&packed.bundle, &no_large_files()).expect("the file came along");
        assert_eq!((there.feeders[0].table.rows(), packed.scenario.feeders.len()), (2, 1));
        assert!(users.pack_selection("program", BundleSelection::default()).is_err(), "it is gone here");
    }

    #[test]
    fn masters_know_what_a_program_says_without_its_code() {
        let shop = program(vec![class("A", &["a", "b"]), class("B", &["c"])]);
        let selection = BundleSelection { tags: vec!["b".to_owned()], ..BundleSelection::default() };
        let packed = shop.pack_selection("shop", selection).expect("within bounds");
        let there = ProgramKind.unpack(&packed.bundle, &no_large_files()).expect("understood");
        assert_eq!(format!("{:?}", there.classes), format!("{:?}", packed.scenario.classes));
        assert_eq!((there.classes.len(), there.host.as_deref()), (1, Some("tcp://a.test:7")));
    }

    #[test]
    fn workers_need_the_code_of_the_classes_that_run() {
        let shop = program(vec![class("A", &["a", "b"]), class("B", &["c"])]);
        let of_b = BundleSelection { classes: vec!["B".to_owned()], ..BundleSelection::default() };
        let [all, only_b] = [BundleSelection::default(), of_b].map(|selection| shop.pack_selection("shop", selection));
        let (all, only_b) = (all.expect("within bounds").bundle, only_b.expect("within bounds").bundle);
        let refused = |classes, bundle: &Bundle| {
            let prepared = program(classes).unpack_with_code(bundle, &no_large_files());
            prepared.err().map(|error| error.to_string()).unwrap_or_default()
        };
        assert_eq!(refused(vec![class("B", &["c"]), class("A", &["a", "b"])], &all), "");
        assert_eq!(refused(vec![class("B", &["c"])], &only_b), "");
        assert!(refused(vec![class("B", &["c"])], &all).contains("no user class A, as shop has"));
        assert!(refused(vec![class("A", &["b", "a"]), class("B", &["c"])], &all).contains("class A has other tasks"));
        let without_code = ProgramKind.check_plain_worker(&all).expect_err("there is no code");
        assert!(without_code.to_string().contains("'shop --worker'"), "{without_code}");
    }
}
