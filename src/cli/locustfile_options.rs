//! Options that a locustfile adds to the command line and to files. Only Locust knows them: they are set aside for it.

use std::ffi::OsString;
use std::iter::Peekable;
use std::path::Path;

use akrida_run::locustfile::is_locustfile;
use akrida_run::option_problem::Problem;

use super::layers::{self, Reading, Setting, SettingValue};
use super::scenario_source::{DEFAULT_LOCUSTFILE, DEFAULT_SCENARIO};
use super::{CliError, Environment, option_table};

/// What only a locustfile may know.
#[derive(Default)]
pub(super) struct OfLocustfile {
    /// As arguments for Locust, from the weakest layer to the strongest.
    pub(super) arguments: Vec<String>,
    /// What is wrong with the keys of files among it if the locustfile does not know them either.
    pub(super) unknown_keys: Vec<Problem>,
}

/// Reads all layers of options. If a locustfile is run, what Akrida does not know comes apart, and is no problem here;
/// `None` if none is run.
///
/// # Errors
/// Help and version, if they were asked for.
pub(super) fn read(
    arguments: Vec<OsString>,
    environment: &Environment,
) -> Result<(Reading, Option<OfLocustfile>), CliError> {
    let (ours, aside) = set_aside(arguments.clone());
    let named = named_by(&ours);
    let mut reading = layers::read(ours, environment)?;
    if runs_locustfile(named, &reading.settings, environment) {
        let unknown = std::mem::take(&mut reading.unknown);
        reading.problems.retain(|problem| unknown.iter().all(|key| key.problem != *problem));
        let mut of_locustfile = OfLocustfile::default();
        for key in unknown {
            of_locustfile.arguments.extend(key.arguments);
            of_locustfile.unknown_keys.push(key.problem);
        }
        of_locustfile.arguments.extend(aside);
        return Ok((reading, Some(of_locustfile)));
    }
    // With everything that was typed, so that what is unknown is told.
    let reading = if aside.is_empty() { reading } else { layers::read(arguments, environment)? };
    Ok((reading, None))
}

impl OfLocustfile {
    /// What a worker is told of it. A mistyped option of its own looks the same.
    pub(super) fn notices_of_worker(&self) -> impl Iterator<Item = String> {
        let names = self.arguments.iter().filter_map(|argument| argument.split('=').next());
        let options = names.filter(|name| name.starts_with("--"));
        options.map(|name| format!("{name} has no effect on a worker: options of a locustfile come with the run"))
    }
}

/// Takes out unknown long options, each with the words up to the next option: which of these are user classes, Locust
/// knows. What follows a `--` is never an option of ours, whatever its name.
fn set_aside(arguments: Vec<OsString>) -> (Vec<OsString>, Vec<String>) {
    let is_known = |name: &str| option_table::find(name).is_some() || ["help", "version"].contains(&name);
    let (mut ours, mut aside) = (Vec::new(), Vec::new());
    let mut rest = arguments.into_iter().peekable();
    while let Some(argument) = rest.next() {
        let text = argument.to_string_lossy().into_owned();
        let name = text.strip_prefix("--").map(|name| name.split('=').next().unwrap_or(name));
        match name {
            Some("") if text == "--" => {
                ours.push(argument);
                ours.extend(words(&mut rest));
                aside.extend(rest.by_ref().map(text_of));
            }
            Some(name) if !is_known(name) => {
                let has_value = text.contains('=');
                aside.push(text);
                if !has_value {
                    aside.extend(words(&mut rest).map(text_of));
                }
            }
            _ => ours.push(argument),
        }
    }
    (ours, aside)
}

/// The words up to the next option.
fn words(rest: &mut Peekable<impl Iterator<Item = OsString>>) -> impl Iterator<Item = OsString> {
    std::iter::from_fn(move || rest.next_if(|next| !is_option(&next.to_string_lossy())))
}

/// Whether a word is an option, and no negative number.
fn is_option(word: &str) -> bool {
    word.strip_prefix('-').is_some_and(|rest| !rest.starts_with(|first: char| first.is_ascii_digit() || first == '.'))
}

fn text_of(argument: OsString) -> String {
    argument.to_string_lossy().into_owned()
}

/// The scenario that the command line names, also where something else is wrong with it.
fn named_by(arguments: &[OsString]) -> Option<OsString> {
    let texts: Vec<_> = arguments.iter().map(|argument| argument.to_string_lossy()).collect();
    let mut named = texts.iter().enumerate().filter_map(|(at, text)| match &**text {
        "-f" | "--locustfile" | "--scenario" => texts.get(at + 1).map(|next| next.to_string()),
        _ => {
            let joined = ["--locustfile=", "--scenario=", "-f"].iter().find_map(|option| text.strip_prefix(option));
            joined.map(str::to_owned)
        }
    });
    named.next_back().map(OsString::from)
}

/// Whether a locustfile is run: because the command line names it, or else the strongest of the other layers that names
/// anything, or because it is the only one here.
fn runs_locustfile(typed: Option<OsString>, settings: &[Setting], environment: &Environment) -> bool {
    let set = settings.iter().rev().find(|setting| setting.option.key == "locustfile");
    let set = set.and_then(|setting| match &setting.value {
        SettingValue::Texts(texts) => texts.last().cloned(),
        SettingValue::Flag(_) => None,
    });
    let is_here = |name: &str| environment.current_dir.join(name).is_file();
    match typed.or(set) {
        Some(named) => is_locustfile(Path::new(&named), &environment.current_dir),
        None => !is_here(DEFAULT_SCENARIO) && is_here(DEFAULT_LOCUSTFILE),
    }
}
