//! Scenario files as a kind of test.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

use akrida_access_log::spec::LogSpec;
use akrida_document::limits::SCENARIO_BYTES_MAX;
use akrida_kind::bundle_file::{Files, Packed, ReadLarge, environment, file_in, in_directory_of, read_data};
use akrida_kind::options::RunOptions;
use akrida_kind::prepared_log::{LocalLog, open_sent};
use akrida_kind::{Checked, FileKind, Test, TestKind, UserSource};
use akrida_model::bundle::{Bundle, BundleKind};
use akrida_os::file::read_up_to;
use akrida_scenario::model::Scenario;
use akrida_scenario::problem::Problem;
use akrida_scenario::select::select;
use akrida_scenario::{Format, OpenLog, ReadFile, Source, load_with_steps, no_logs};
use akrida_text::text_file::{self, EncodingError};
use akrida_users::session::functions;
use akrida_users::steps::program::Program;
use akrida_users::steps::step_kinds::STEP_KINDS;
use anyhow::{anyhow, bail, ensure};

pub(super) struct ScenarioKind;

/// Keeps the log that it replays, since preparing one takes long, and a pipe can be read only once.
#[derive(Default)]
struct ScenarioTest(Mutex<Option<LocalLog>>);

impl TestKind for ScenarioKind {
    fn unpack(&self, bundle: &Bundle, read_large: &ReadLarge) -> anyhow::Result<Arc<Scenario>> {
        let BundleKind::Scenario(format) = bundle.kind else { bail!("{} is no scenario file", bundle.name) };
        ensure!(bundle.text.len() <= SCENARIO_BYTES_MAX, "the scenario is too large");
        let text = ScenarioText { name: bundle.name.to_string(), format, text: bundle.text.to_string() };
        select_classes(
            bundle,
            &*text
                .compile_with(&|name| file_in(bundle, name, read_large), &|spec| open_sent(bundle, spec, read_large))?,
        )
    }
}

impl FileKind for ScenarioKind {
    fn create_test(&self) -> Arc<dyn Test> {
        Arc::new(ScenarioTest::default())
    }

    fn check(&self, file: &Path, _: Option<&Path>) -> anyhow::Result<Checked> {
        let scenario = read(file)?;
        let problems = Program::problems_with_any_host(&scenario);
        let lines: Vec<_> = problems.iter().map(|problem| format!("{}: {problem}", file.display())).collect();
        ensure!(lines.is_empty(), lines.join("\n"));
        Ok(Checked { scenario, loaded_by: None })
    }
}

impl ScenarioTest {
    fn compile(&self, options: &RunOptions, read_file: &ReadFile<'_>) -> anyhow::Result<(ScenarioText, Arc<Scenario>)> {
        let open_log = |spec: &LogSpec| {
            let mut kept = self.0.lock().unwrap_or_else(PoisonError::into_inner);
            let known = kept.take().filter(|known| known.prepared.index.spec == *spec);
            let log = known.map_or_else(|| LocalLog::read(spec, &in_directory_of(&options.scenario, "")), Ok)?;
            Ok(Arc::clone(&kept.insert(log).prepared))
        };
        let Some(text) = options.scenario_text.clone() else {
            let text = text_of(&options.scenario)?;
            return Ok(text.compile_with(read_file, &open_log).map(|scenario| (text, scenario))?);
        };
        let text = ScenarioText { name: options.scenario.display().to_string(), format: Format::Json, text };
        match text.compile_with(read_file, &open_log) {
            // Nobody has seen this text, so its lines mean nothing.
            Err(ScenarioFileError::Problems(all)) => {
                bail!(Vec::from_iter(all.iter().map(|one| &*one.message)).join("\n"))
            }
            compiled => Ok((text, compiled?)),
        }
    }
}

impl UserSource for ScenarioTest {}

impl Test for ScenarioTest {
    fn read(&self, options: &RunOptions) -> anyhow::Result<Arc<Scenario>> {
        Ok(self.compile(options, &|name| read_named(&options.scenario, name))?.1)
    }

    /// It is compiled on the way, so that its errors are reported here, with their lines.
    fn pack(&self, options: &RunOptions) -> anyhow::Result<Packed> {
        let files = Files::default();
        let (text, all) = self.compile(options, &|name| files.read(&options.scenario, name))?;
        let log = self.0.lock().unwrap_or_else(PoisonError::into_inner).clone().filter(|_| all.find_replay().is_some());
        log.iter().try_for_each(|log| log.pack(&files))?;
        let bundle = Bundle {
            name: text.name.into(),
            kind: BundleKind::Scenario(text.format),
            text: text.text.into(),
            files: BTreeMap::new(),
            selection: options.selection(),
            large_files: BTreeMap::new(),
        };
        let scenario = select_classes(&bundle, &all)?;
        let mut packed = files.packed_with(bundle, scenario);
        packed.listing.lines.extend(log.iter().flat_map(|log| log.prepared.index.summary.clone()));
        Ok(packed)
    }
}

fn select_classes(bundle: &Bundle, scenario: &Scenario) -> anyhow::Result<Arc<Scenario>> {
    let wanted = &bundle.selection;
    if let Some(host) = &wanted.host {
        let scheme = url::Url::parse(host).map(|url| url.scheme().to_owned()).unwrap_or_default();
        ensure!(["http", "https"].contains(&scheme.as_str()), "invalid host {host:?}: expected an HTTP base URL");
    }
    let selected = select(scenario, wanted).map_err(|error| anyhow!("{}: {error}", bundle.name))?;
    Ok(Arc::new(selected))
}

/// Why there is no scenario.
#[derive(Debug, thiserror::Error)]
pub enum ScenarioFileError {
    /// The file cannot be read.
    #[error("{file}: {reason}")]
    Unreadable { file: String, reason: io::Error },
    /// These are several, as locustfiles may be.
    #[error("{0}: a scenario is one file; what it includes is named in it, under `include`")]
    Several(String),
    /// It is no text.
    #[error("{}:{}:{}: {}", .0, .1.line, .1.column, .1)]
    NotText(String, EncodingError),
    /// The file's extension is not recognized.
    #[error("{0}: the extension of a scenario file is one of .yml, .yaml, .json, .toml")]
    UnknownExtension(String),
    /// It was understood, and is wrong.
    #[error("{}", lines(.0))]
    Problems(Vec<Problem>),
}

fn lines(problems: &[Problem]) -> String {
    problems.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
}

/// Reads and understands a file.
pub fn read(file: &Path) -> Result<Arc<Scenario>, ScenarioFileError> {
    let open_log = |spec: &LogSpec| Ok(LocalLog::read(spec, &in_directory_of(file, ""))?.prepared);
    text_of(file)?.compile_with(&|name| read_named(file, name), &open_log)
}

/// The same without the time that a log takes: a scenario that replays one is an error.
pub fn read_without_logs(file: &Path) -> Result<Arc<Scenario>, ScenarioFileError> {
    text_of(file)?.compile(&|name| read_named(file, name))
}

/// A data file or a variable that the scenario in `file` names.
fn read_named(file: &Path, name: &str) -> io::Result<Vec<u8>> {
    environment(name).unwrap_or_else(|| read_data(&in_directory_of(file, name)))
}

/// A scenario file that was read and not yet understood.
#[derive(Debug)]
pub struct ScenarioText {
    /// The file as it was named.
    pub name: String,
    /// How it is written.
    pub format: Format,
    /// Its content.
    pub text: String,
}

impl ScenarioText {
    /// Understands it, and the files that it names.
    pub fn compile(&self, read_file: &ReadFile<'_>) -> Result<Arc<Scenario>, ScenarioFileError> {
        self.compile_with(read_file, &no_logs)
    }

    fn compile_with(
        &self,
        read_file: &ReadFile<'_>,
        open_log: &OpenLog<'_>,
    ) -> Result<Arc<Scenario>, ScenarioFileError> {
        let source = Source { name: &self.name, text: &self.text, format: self.format };
        load_with_steps(&source, functions::register, STEP_KINDS, read_file, open_log)
            .map_err(ScenarioFileError::Problems)
    }
}

/// Reads a file without understanding it.
pub fn text_of(file: &Path) -> Result<ScenarioText, ScenarioFileError> {
    let name = file.display().to_string();
    if name.contains(',') && !file.exists() {
        return Err(ScenarioFileError::Several(name));
    }
    let format = Format::of_name(&name).ok_or_else(|| ScenarioFileError::UnknownExtension(name.clone()))?;
    let bytes = read_up_to(file, SCENARIO_BYTES_MAX)
        .map_err(|reason| ScenarioFileError::Unreadable { file: name.clone(), reason })?;
    let text = text_file::decode(&bytes).map_err(|error| ScenarioFileError::NotText(name.clone(), error))?.into_owned();
    Ok(ScenarioText { name, format, text })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn several_files_are_no_scenario() {
        let error = text_of(Path::new("shop.yml,search.yml")).unwrap_err();
        assert!(error.to_string().contains("a scenario is one file"), "{error}");
    }
}
