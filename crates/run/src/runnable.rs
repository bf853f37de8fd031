//! The scenario to run: from a file, or with the users that a program brings.

use std::io;
use std::path::Path;
use std::sync::Arc;

use akrida_locust::python::outline::Outline;
use akrida_model::bundle::{Bundle, BundleKind, BundleSelection};
use akrida_model::chunks::ChunkedFile;
use akrida_scenario::model::Scenario;
use akrida_scenario::select::{Selected, select};
use akrida_users::native::registry::NativeUsers;
use anyhow::{Context, bail};

use crate::bundle_file::{self, Packed};
use crate::options::RunOptions;
use crate::program_users::{self, ProgramUsers};
use crate::scenario_file::{self, read_data};
use crate::{locustfile, run_spec};

/// A scenario, and the code of its users if they are code.
#[derive(Clone, Debug)]
pub struct Runnable {
    /// The compiled scenario.
    pub scenario: Arc<Scenario>,
    /// The code of users in Rust.
    pub natives: Arc<NativeUsers>,
    /// What Locust says of the locustfile, if it is one.
    pub outline: Option<Outline>,
}

/// Where scenarios come from.
#[derive(Clone, Debug)]
pub enum Origin {
    /// The file that the options name.
    File,
    /// This program.
    Program(Arc<ProgramUsers>),
}

/// Reads a large data file of a scenario from where its chunks are. It may take long.
pub type ReadLarge = Arc<dyn Fn(&ChunkedFile) -> io::Result<Vec<u8>> + Send + Sync>;

/// Where no scenario has large data files.
pub fn no_large_files() -> ReadLarge {
    Arc::new(|_| Err(io::Error::new(io::ErrorKind::NotFound, "it was not sent with the scenario")))
}

impl Origin {
    /// Everything that there is.
    pub fn all(&self, options: &RunOptions) -> anyhow::Result<Runnable> {
        let scenario = match self {
            Self::File if locustfile::is_one(&options.scenario) => Arc::new(locustfile::all(options)?),
            Self::File => scenario_file::read(&options.scenario)?,
            Self::Program(users) => {
                let name = options.scenario.display().to_string();
                Arc::new(users.outline.scenario(&name, &|data| read_data(Path::new(data)))?)
            }
        };
        Ok(Runnable { scenario, natives: self.natives(), outline: None })
    }

    /// What the options ask for, and the classes that their tags left without tasks.
    pub fn selected(&self, options: &RunOptions) -> anyhow::Result<(Runnable, Vec<Arc<str>>)> {
        if matches!(self, Self::File) && locustfile::is_one(&options.scenario) {
            let outline = locustfile::read(options)?;
            let Selected { scenario, without_tasks } = locustfile::selected(&outline, options)?;
            let (scenario, natives, outline) = (Arc::new(scenario), Arc::default(), Some(outline));
            return Ok((Runnable { scenario, natives, outline }, without_tasks));
        }
        let all = self.all(options)?;
        let selection = selection(options);
        let selected = select(&all.scenario, &selection);
        let selected = selected.with_context(|| options.scenario.display().to_string())?;
        Ok((Runnable { scenario: Arc::new(selected.scenario), ..all }, selected.without_tasks))
    }
}

/// What of a scenario the options ask for.
pub fn selection(options: &RunOptions) -> BundleSelection {
    let mut selection = BundleSelection {
        classes: options.user_classes.clone(),
        tags: options.tags.clone(),
        exclude_tags: options.exclude_tags.clone(),
        equal_weights: options.equal_weights,
        host: options.host.clone(),
        changes: Vec::new(),
        host_was_shown: false,
    };
    options.class_changes.iter().for_each(|change| selection.change(change.clone()));
    selection
}

/// The scenario that a bundle holds, as it was selected. Masters need no code of its users.
pub fn bundled(bundle: &Bundle, read_large: &ReadLarge) -> anyhow::Result<Arc<Scenario>> {
    match bundle.kind {
        BundleKind::Scenario(format) => run_spec::bundled(bundle, format, read_large),
        BundleKind::Program => program_users::bundled(bundle, read_large),
        BundleKind::Locustfile => locustfile::bundled_with_data(bundle, read_large),
    }
}

/// What travels of a scenario.
impl Origin {
    /// The scenario that the options name, as it is sent to others; `None` if they name none.
    pub fn packed(&self, options: &RunOptions) -> anyhow::Result<Option<Packed>> {
        match self {
            Self::File if options.scenario.as_os_str().is_empty() => Ok(None),
            Self::File => Ok(Some(bundle_file::pack(options)?)),
            Self::Program(users) => users.packed(&options.scenario.display().to_string(), selection(options)).map(Some),
        }
    }

    /// The scenario that a bundle holds, on a worker: it needs the code of a program's users.
    pub fn runnable(&self, bundle: &Bundle, read_large: &ReadLarge) -> anyhow::Result<Arc<Scenario>> {
        if bundle.kind != BundleKind::Program {
            return bundled(bundle, read_large);
        }
        let Self::Program(users) = self else {
            let name = &bundle.name;
            bail!("the users of {name} are compiled into that program: start its workers with '{name} --worker'");
        };
        users.runnable(bundle, read_large)
    }

    /// The code of users.
    pub fn natives(&self) -> Arc<NativeUsers> {
        match self {
            Self::File => Arc::default(),
            Self::Program(users) => Arc::clone(&users.natives),
        }
    }
}
