//! `akrida import`: makes a scenario from a file of another tool.

use std::io::{ErrorKind, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use akrida_access_log::spec::{Field, LogSpec, Pattern};
use akrida_cluster::exit::Exit;
use akrida_import::limits::{IMPORT_BYTES_MAX, REFERENCED_BYTES_MAX};
use akrida_import::{
    ImportError, ImportOptions, Imported, SourceFile, Tool, decoded, format_notes, import_log, import_with, locust,
};
use akrida_kind::prepared_log::{self, LocalLog};
use akrida_locust::python::interpreter::SearchPaths;
use akrida_os::file::read_up_to;
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_scenario::{Format, Source, load};
use akrida_users::session::functions;
use anyhow::{Context, anyhow, bail, ensure};

use crate::cli::{ImportArgs, ImportFrom};
use crate::init;

/// Writes the scenario, and reports on standard error what was not translated.
pub(super) fn translate(arguments: &ImportArgs) -> anyhow::Result<Exit> {
    let name = arguments.file.display().to_string();
    if let Some(reason) = refusal(&arguments.file).filter(|_| arguments.from.is_none()) {
        bail!("{name}: {reason}");
    }
    let imported = match tool(arguments) {
        Some(Tool::AccessLog) => import_log(&name, &read_log(&name, arguments)?.prepared.index),
        tool => import_document(&name, tool, arguments)?,
    };
    let imported = match imported {
        Ok(imported) => imported,
        Err(error) => {
            print_to_stderr(&format!("{error}\n"));
            return Ok(Exit::Usage);
        }
    };
    match &arguments.output {
        Some(output) => init::write_new(output, &imported.scenario)?,
        None => print_all(&imported.scenario)?,
    }
    print_notes(&name, &imported);
    Ok(check(arguments.output.as_deref(), &imported))
}

fn import_document(
    name: &str,
    tool: Option<Tool>,
    arguments: &ImportArgs,
) -> anyhow::Result<Result<Imported, ImportError>> {
    if let Some(option) = arguments.log_format.find_given() {
        bail!("{option} needs an access log");
    }
    let bytes = read_up_to(&arguments.file, IMPORT_BYTES_MAX).with_context(|| format!("{name} cannot be read"))?;
    let text = match tool {
        Some(Tool::Locust) => parsed_by_python(arguments.python.clone(), &bytes)?,
        _ => decoded(bytes).map_err(|line| anyhow!("{name}:{line}: not UTF-8 text"))?,
    };
    let options = ImportOptions {
        secrets: arguments.with_secrets,
        static_files: arguments.with_static,
        hosts: arguments.include_host.clone(),
        environments: arguments.environment.iter().map(|path| read_text(path)).collect::<anyhow::Result<_>>()?,
        tags: arguments.tag.clone(),
        paths: arguments.path.clone(),
        methods: arguments.methods.clone(),
    };
    Ok(import_with(name, &text, tool, &options, &|path| read_referenced(&arguments.file.with_file_name(path))))
}

fn read_log(name: &str, arguments: &ImportArgs) -> anyhow::Result<LocalLog> {
    let has_others = [&arguments.tag, &arguments.include_host].iter().any(|given| !given.is_empty());
    ensure!(
        !(has_others || arguments.with_secrets || arguments.with_static || !arguments.environment.is_empty()),
        "an access log takes only --path, --methods and the options of its format"
    );
    let only = arguments
        .path
        .iter()
        .map(|path| Pattern::new(Field::Path, path).map_err(|allowed| anyhow!("--path: expected {allowed}")));
    let (files, only) = (vec![name.to_owned()], only.collect::<Result<_, _>>()?);
    let mut spec = LogSpec { files, only, ..arguments.log_format.to_spec() };
    if !arguments.methods.is_empty() {
        spec.methods = arguments.methods.iter().map(|method| method.to_ascii_uppercase()).collect();
    }
    LocalLog::read(&spec, Path::new("")).map_err(anyhow::Error::msg)
}

/// By its name, or by its first lines. A pipe is not looked into, since it can be read only once.
fn is_log(file: &Path) -> bool {
    let mut start = Vec::new();
    if file.is_file() {
        // An error is reported when the file is read.
        _ = prepared_log::open(file).and_then(|text| text.take(16 * 1024).read_to_end(&mut start));
    }
    let is_named_so =
        file.file_name().is_some_and(|name| name.to_string_lossy().split(['.', '_', '-']).next_back() == Some("log"));
    is_named_so || akrida_access_log::is_log(&start)
}

/// The text of a file that a description refers to.
fn read_referenced(path: &Path) -> Result<String, String> {
    let bytes = read_up_to(path, REFERENCED_BYTES_MAX).map_err(|error| error.to_string())?;
    decoded(bytes).map_err(|line| format!("line {line} is not UTF-8 text"))
}

fn read_text(path: &Path) -> anyhow::Result<SourceFile> {
    let name = path.display().to_string();
    let bytes = read_up_to(path, IMPORT_BYTES_MAX).with_context(|| format!("{name} cannot be read"))?;
    let text = decoded(bytes).map_err(|line| anyhow!("{name}:{line}: not UTF-8 text"))?;
    Ok(SourceFile { name, text })
}

/// The tool from `--from`, or else that of a file that is no document.
fn tool(arguments: &ImportArgs) -> Option<Tool> {
    match arguments.from {
        Some(ImportFrom::Har) => Some(Tool::Har),
        Some(ImportFrom::OpenApi) => Some(Tool::OpenApi),
        Some(ImportFrom::Postman) => Some(Tool::Postman),
        Some(ImportFrom::Locust) => Some(Tool::Locust),
        Some(ImportFrom::Log) => Some(Tool::AccessLog),
        None if arguments.file.extension().is_some_and(|ending| ending.eq_ignore_ascii_case("py")) => {
            Some(Tool::Locust)
        }
        None => (arguments.log_format.find_given().is_some() || is_log(&arguments.file)).then_some(Tool::AccessLog),
    }
}

/// Why a file is not read that is no document by its name, but the script of another tool.
fn refusal(file: &Path) -> Option<String> {
    let tool = match file.extension()?.to_str()? {
        "js" | "ts" => "k6",
        "scala" | "java" | "kt" => "Gatling",
        "jmx" => "JMeter",
        _ => return None,
    };
    Some(format!(
        "scripts of {tool} cannot be imported; record what they do as a HAR, or write it as the manual shows under \
         'Moving from other tools'"
    ))
}

/// The syntax tree of a locustfile, by Python's own parser. Nothing of the file is run, and no site packages are loaded.
fn parsed_by_python(asked: Option<PathBuf>, source: &[u8]) -> anyhow::Result<String> {
    let python = SearchPaths::of_process(asked).python();
    let python = python.context("a locustfile is read by Python 3, and there is none here (--python names one)")?;
    let program = python.display();
    let mut command = Command::new(&python);
    command.args(["-I", "-S", "-c", locust::PARSER]).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut child = command.spawn().with_context(|| {
        format!("a locustfile is read by Python 3, and {program:?} cannot be started (--python names another)")
    })?;
    if let Some(mut stdin) = child.stdin.take() {
        // The parser reads all input before it responds. If it exits early, its exit status is more informative than a
        // broken pipe.
        if let Err(error) = stdin.write_all(source).map_err(|error| error.kind()) {
            ensure!(error == ErrorKind::BrokenPipe, "{program} does not read the locustfile: {error}");
        }
    }
    let output = child.wait_with_output().with_context(|| format!("{program} returned no output"))?;
    if !output.status.success() {
        bail!("{program} failed with {}; Python 3.8 or later is needed", output.status);
    }
    String::from_utf8(output.stdout).with_context(|| format!("{program} returned invalid UTF-8"))
}

fn print_notes(name: &str, imported: &Imported) {
    print_to_stderr(&String::from_iter(format_notes(name, &imported.notes).into_iter().map(|line| line + "\n")));
}

/// Validates the scenario as `akrida check` does. A source may contain what a scenario cannot express, which the user
/// then has to fix.
fn check(output: Option<&Path>, imported: &Imported) -> Exit {
    let name = output.map_or_else(|| "the scenario".to_owned(), |path| path.display().to_string());
    let source = Source { name: &name, text: &imported.scenario, format: Format::Yaml };
    match load(&source, functions::register) {
        Ok(_) => Exit::Passed,
        Err(problems) => {
            let lines: String = problems.iter().map(|problem| format!("{problem}\n")).collect();
            print_to_stderr(&format!("the scenario must be fixed before it runs:\n{lines}"));
            Exit::Usage
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_script_is_not_called_broken_yaml() {
        let reason = refusal(Path::new("load/test.js")).expect("a script");
        assert!(reason.starts_with("scripts of k6 cannot be imported"), "{reason}");
        assert_eq!(refusal(Path::new("openapi.json")), None);
    }
}
