//! Options that a locustfile or a plugin adds to the command line and to files. Only Locust knows them: they are set aside
//! for it.
//!
//! An option that Akrida gained after 0.1.0 is *contested*: a locustfile that defines the same name must keep working. It is
//! set aside at first, and the arguments are parsed again once the loaded file has claimed the names that it defines.
//! So is an abbreviation of one of Locust's options.

use std::ffi::OsString;
use std::iter::Peekable;
use std::path::Path;

use akrida_kind::option_problem::Problem;
use akrida_locustfile::{SENT_LOCUSTFILE, is_locustfile};
use akrida_notice::{Code, Notice};

use super::layers::{self, IsLeft, Reading, Setting, SettingValue};
use super::scenario_source::{DEFAULT_LOCUSTFILE, find_default};
use super::{CliError, Environment, abbreviations, option_table};

/// Beside a locustfile it is never ours, so it may be short for the file's `--environment`.
const ONLY_FOR_SCRIPTS: &str = "--env";

/// Minimum similarity, from 0 to 1, between a worker's option and one of ours for it to count as a typo.
const TYPO_LIKENESS_MIN: f64 = 0.93;

/// Which of our options the locustfile defines, too.
#[derive(Clone, Copy, Debug)]
pub(super) enum Claims<'a> {
    /// It has not been loaded yet.
    Unknown,
    /// These, named as they are typed.
    Known(&'a [String]),
}

/// What only a locustfile may know.
#[derive(Default)]
pub(super) struct OfLocustfile {
    /// As arguments for Locust, from the weakest layer to the strongest.
    pub(super) arguments: Vec<String>,
    /// Options that are ours unless it defines them, each with its words, in the same order.
    pub(super) contested: Vec<Vec<String>>,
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
    claims: Claims,
) -> Result<(Reading, Option<OfLocustfile>), CliError> {
    let is_left = |name: &str| match claims {
        Claims::Unknown => !option_table::is_from_first_release(name),
        Claims::Known(claimed) => name == ONLY_FOR_SCRIPTS || claimed.iter().any(|claimed| claimed == name),
    };
    let (ours, typed) = set_aside(arguments.clone(), &is_left);
    let (named, is_complete) = (named_by(&ours), ours == arguments);
    let mut reading = layers::read(ours, environment, &is_left)?;
    if !runs_locustfile(named, &reading.settings, environment) {
        // Parse with all arguments, so that unknown ones are reported.
        let is_complete = is_complete && reading.left.is_empty();
        return Ok((if is_complete { reading } else { layers::read(arguments, environment, &|_| false)? }, None));
    }
    let unknown = std::mem::take(&mut reading.unknown);
    reading.problems.retain(|problem| unknown.iter().all(|key| key.problem != *problem));
    let mut of_locustfile = OfLocustfile::default();
    let left = [std::mem::take(&mut reading.left), typed.contested].concat();
    match claims {
        Claims::Unknown => of_locustfile.contested = left,
        Claims::Known(_) => of_locustfile.arguments.extend(left.into_iter().flatten()),
    }
    for key in unknown {
        of_locustfile.arguments.extend(key.arguments);
        of_locustfile.unknown_keys.push(key.problem);
    }
    of_locustfile.arguments.extend(typed.arguments);
    Ok((reading, Some(of_locustfile)))
}

impl OfLocustfile {
    /// The notices that a worker prints about these options. Only its Locust processes can reject an option, and with a
    /// mistyped `--master-host` it never starts any.
    pub(super) fn notices_of_worker(&self, starts_locust: bool) -> impl Iterator<Item = Notice> {
        self.arguments.iter().filter_map(|argument| name_of(argument)).filter_map(move |name| {
            let unknown = name.strip_prefix("--").filter(|_| !option_table::is_known(name));
            let meant = unknown.and_then(|key| layers::most_like(key, TYPO_LIKENESS_MIN));
            let hint = meant.map(|meant| format!("; did you mean --{meant}?"));
            if starts_locust {
                hint.map(|hint| {
                    Notice::new(Code::OptionIgnored, format!("{name} is passed to the locustfile{hint}")).about(name)
                })
            } else {
                let when = format!("on a worker that starts no Locust process{}", hint.unwrap_or_default());
                Some(Notice::new(Code::OptionIgnored, format!("{name} has no effect {when}")).about(name))
            }
        })
    }
}

/// Takes out the options that are unknown or left to the locustfile, each with the words up to the next option: which of
/// these are user classes, Locust knows. What follows a `--` is never an option of ours, whatever its name.
fn set_aside(arguments: Vec<OsString>, is_left: IsLeft) -> (Vec<OsString>, OfLocustfile) {
    let (mut ours, mut aside) = (Vec::new(), OfLocustfile::default());
    let mut rest = arguments.into_iter().peekable();
    ours.extend(rest.next());
    while let Some(argument) = rest.next() {
        let text = argument.to_string_lossy().into_owned();
        let name = name_of(&text);
        let expanded = name.filter(|name| !option_table::is_known(name)).and_then(abbreviations::expand);
        // No file can be asked before it is named.
        if let Some((name, full)) =
            name.zip(expanded).filter(|(name, _)| !is_left(name) || name.starts_with("--locustf"))
        {
            ours.push(text.replacen(name, full, 1).into());
            continue;
        }
        match name {
            Some("--") if text == "--" => {
                ours.push(argument);
                ours.extend(words(&mut rest));
                aside.arguments.extend(rest.by_ref().map(text_of));
            }
            Some(name) if !option_table::is_known(name) || is_left(name) => {
                let mut option = vec![text.clone()];
                if !(text.starts_with("--") && text.contains('=')) {
                    option.extend(words(&mut rest).map(text_of));
                }
                if name != ONLY_FOR_SCRIPTS && (option_table::is_known(name) || expanded.is_some()) {
                    aside.contested.push(option)
                } else {
                    aside.arguments.extend(option)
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

/// Whether a word is an option, and neither a negative number nor a lone dash.
fn is_option(word: &str) -> bool {
    word.strip_prefix('-').is_some_and(|rest| rest.starts_with(|first: char| !first.is_ascii_digit() && first != '.'))
}

/// The name of the option that a word starts with: `--model` of `--model=small`, and `-m` of `-msmall`.
pub(super) fn name_of(word: &str) -> Option<&str> {
    let end = if word.starts_with("--") { word.find('=') } else { word.char_indices().nth(2).map(|(at, _)| at) };
    is_option(word).then(|| &word[..end.unwrap_or(word.len())])
}

pub(super) fn text_of(argument: OsString) -> String {
    argument.to_string_lossy().into_owned()
}

/// The scenario that the command line names, also where something else is wrong with it.
pub(super) fn named_by(arguments: &[OsString]) -> Option<OsString> {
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

    match typed.or(set) {
        Some(named) => named == SENT_LOCUSTFILE || is_locustfile(Path::new(&named), &environment.current_dir),
        None => find_default(environment) == Some(DEFAULT_LOCUSTFILE),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_option_that_is_left_to_the_file_keeps_its_words_in_every_spelling() {
        let typed = "akrida --users 5 Visitor -u7 --users=8 Buyer -t 3 -m small -- --users 9";
        let (ours, aside) =
            set_aside(typed.split(' ').map(OsString::from).collect(), &|name| ["--users", "-u"].contains(&name));
        assert_eq!(ours, ["akrida", "Buyer", "-t", "3", "--"]);
        assert_eq!(aside.contested, [vec!["--users", "5", "Visitor"], vec!["-u7"], vec!["--users=8"]]);
        assert_eq!(aside.arguments, ["-m", "small", "--users", "9"]);
    }
}
