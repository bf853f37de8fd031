//! The layers of the configuration files, in Locust's order.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use akrida_config::limits::CONFIG_BYTES_MAX;
use akrida_kind::option_problem::{Origin, Problem};
use akrida_os::file::read_up_to;
use akrida_text::text_file;

use super::{IsLeft, Reading, Setting, SettingValue, entry, key_value_file, toml_file};
use crate::cli::Environment;

/// A place where a configuration file may lie.
struct SearchPath {
    /// The name in messages.
    name: String,
    path: PathBuf,
    /// Where it was asked for by `--config`; it must exist then, and set something.
    asked_for: Option<Origin>,
}

/// Reads the files that exist, and the one that the command line names.
pub(super) fn read(typed: &[Setting], environment: &Environment, is_left: IsLeft) -> Reading {
    let mut reading = Reading::default();
    for place in places(typed, environment) {
        match content(&place) {
            Ok(Some(text)) => reading.add(parse(&place, &text, is_left)),
            Ok(None) => {}
            Err(problem) => reading.problems.push(problem),
        }
    }
    reading
}

/// The places, from the weakest to the strongest.
fn places(typed: &[Setting], environment: &Environment) -> Vec<SearchPath> {
    let mut places = Vec::new();
    if let Some(home) = &environment.home {
        let path = home.join(".locust.conf");
        places.push(SearchPath { name: "~/.locust.conf".to_owned(), path, asked_for: None });
    }
    // As Locust documents it; its program has these two the other way round.
    for name in ["pyproject.toml", "locust.conf"] {
        places.push(SearchPath { name: name.to_owned(), path: environment.current_dir.join(name), asked_for: None });
    }
    if let Some((name, origin)) = config_option(typed)
        && !is_cluster_file(Path::new(name))
    {
        let path = environment.current_dir.join(name);
        places.push(SearchPath { name: name.to_string_lossy().into_owned(), path, asked_for: Some(origin.clone()) });
    }
    places
}

/// Whether a file that `--config` names configures masters or workers, and so is no layer of options.
pub(in crate::cli) fn is_cluster_file(path: &Path) -> bool {
    has_extension(path, &["yml", "yaml"])
}

fn config_option(typed: &[Setting]) -> Option<(&OsString, &Origin)> {
    let setting = typed.iter().find(|setting| setting.option.key == "config")?;
    match &setting.value {
        SettingValue::Texts(texts) => texts.first().filter(|name| !name.is_empty()).map(|name| (name, &setting.origin)),
        SettingValue::Flag(_) => None,
    }
}

/// The text of the file; `None` if it does not exist and need not.
fn content(place: &SearchPath) -> Result<Option<String>, Problem> {
    let problem = |what: String| match &place.asked_for {
        Some(origin) => Problem::new(origin.clone(), "config", format!("{}: {what}", place.name)),
        None => Problem::in_file(&place.name, 1, what),
    };
    match read_up_to(&place.path, CONFIG_BYTES_MAX) {
        Ok(bytes) => text_of(&place.name, &bytes).map(Some),
        // One in a directory that we may not enter is not ours either: services often run with the home directory of
        // root.
        Err(_) if place.asked_for.is_none() && !place.path.exists() => Ok(None),
        Err(error) => Err(problem(format!("cannot be read: {error}"))),
    }
}

/// The text of a file that was read.
fn text_of(name: &str, bytes: &[u8]) -> Result<String, Problem> {
    let text = text_file::decode(bytes).map_err(|error| Problem::in_file(name, error.line, error.to_string()))?;
    Ok(text_file::normalize_line_ends(&text).into_owned())
}

fn parse(place: &SearchPath, text: &str, is_left: IsLeft) -> Reading {
    let (entries, mut problems) = if has_extension(&place.path, &["toml"]) {
        match toml_file::entries(&place.name, text) {
            Ok(Some(entries)) => (entries, Vec::new()),
            Ok(None) if place.asked_for.is_some() => {
                (Vec::new(), vec![Problem::in_file(&place.name, 1, "has no section [tool.locust]")])
            }
            Ok(None) => (Vec::new(), Vec::new()),
            Err(problem) => (Vec::new(), vec![problem]),
        }
    } else {
        key_value_file::entries(&place.name, text)
    };
    let mut reading = entry::settings(&place.name, entries, is_left);
    problems.append(&mut reading.problems);
    Reading { problems, ..reading }
}

fn has_extension(path: &Path, extensions: &[&str]) -> bool {
    path.extension().is_some_and(|extension| extensions.iter().any(|known| extension.eq_ignore_ascii_case(known)))
}
