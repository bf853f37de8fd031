//! What bash offers at a place of a command line. Its script asks the program, since only that can read a test's classes.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use akrida_notice::Code;
use akrida_run::kinds::{is_script, scenario_file};
use clap::{Arg, Command};

use super::locustfile_options::{name_of, named_by};
use super::operand::{self, count_values_max, find_option};
use super::{Environment, cluster_run, generate, scenario_source};

/// Words that only a file's name can complete, by the name of the value in the help.
const PATH_VALUES: [&str; 6] = ["FILE", "PATH", "DIR", "FOLDER", "PREFIX", "JSON"];

/// The first line of the answer says whether bash is to offer files instead.
pub(super) const BASH_SCRIPT: &str = r#"_akrida() {
    local kind
    {
        read -r kind
        mapfile -t COMPREPLY
    } < <("${1/#\~\//$HOME/}" completions bash -- "${COMP_WORDS[@]:1:COMP_CWORD-1}" "$2" 2>/dev/null)
    if [[ $kind == files ]]; then
        compopt -o default 2>/dev/null
    fi
}
complete -F _akrida akrida
"#;

enum Offer {
    Files,
    Words(Vec<String>),
}

/// The answer to the script. The last of `words` is the one that is being typed.
pub(super) fn answer(words: &[String], environment: &Environment) -> String {
    let Some((typed, before)) = words.split_last() else { return String::new() };
    match find_offer(&join_split_words(before), typed, environment) {
        Offer::Files => "files\n".to_owned(),
        Offer::Words(words) => {
            // Bash inserts them without quotes, and a class can have any name.
            let is_plain = |word: &str| word.chars().all(|c| c.is_alphanumeric() || "-_.".contains(c));
            let fitting = words.into_iter().filter(|word| word.starts_with(typed) && is_plain(word));
            ["words".to_owned()].into_iter().chain(fitting).map(|line| line + "\n").collect()
        }
    }
}

/// Bash splits words at `=` and `:`. An option with its `=` becomes the option alone, as if a blank followed.
fn join_split_words(words: &[String]) -> Vec<String> {
    let (mut joined, mut is_continued) = (Vec::<String>::new(), false);
    for word in words {
        let is_separator = !word.is_empty() && word.chars().all(|c| c == '=' || c == ':');
        match joined.last_mut() {
            Some(last) if word == "=" && last.starts_with("--") => continue,
            Some(last) if is_separator || is_continued => last.push_str(word),
            _ => joined.push(word.clone()),
        }
        is_continued = is_separator;
    }
    joined
}

fn find_offer(before: &[String], typed: &str, environment: &Environment) -> Offer {
    let mut akrida = generate::with_options_of_roles();
    akrida.build();
    let (mut command, mut awaiting, mut positionals) = (&akrida, None::<&Arg>, 0);
    for (at, word) in before.iter().enumerate() {
        if let Some(name) = name_of(word) {
            awaiting = find_option(command, name).filter(|option| name == word && count_values_max(option) > 0);
        } else if awaiting.take().is_none() {
            // A command of `akrida` itself comes first.
            let is_possible = positionals == 0 && (at == 0 || command.get_name() != akrida.get_name());
            match command.find_subcommand(word).filter(|_| is_possible) {
                Some(subcommand) => command = subcommand,
                None => positionals += 1,
            }
        }
    }
    if before.last().is_some_and(|word| word.ends_with(['=', ':'])) {
        return Offer::Words(Vec::new());
    }
    if let Some(option) = awaiting {
        return offer_values(option);
    }
    if typed.starts_with('-') {
        let options = command.get_arguments().filter(|option| !option.is_hide_set());
        return Offer::Words(options.filter_map(|option| Some(format!("--{}", option.get_long()?))).collect());
    }
    let has_commands = positionals == 0 && (before.is_empty() || command.get_name() != akrida.get_name());
    let commands = command.get_subcommands().filter(|_| has_commands).map(|one| one.get_name().to_owned());
    let positional = command.get_positionals().take(positionals + 1).last();
    match positional.filter(|one| one.get_index() > Some(positionals) || count_values_max(one) > 1) {
        _ if command.get_name() == "replay" => Offer::Files,
        Some(one) if one.get_id() == "user_classes" => match find_test(before, environment) {
            None if command.get_name() == cluster_run::NAME => Offer::Files,
            file => {
                let file = file.or_else(|| scenario_source::find_implied(environment).ok());
                let classes = file.map(|file| list_classes(&environment.current_dir.join(file))).unwrap_or_default();
                Offer::Words(commands.chain(classes).collect())
            }
        },
        Some(one) => offer_values(one),
        None => Offer::Words(commands.collect()),
    }
}

fn offer_values(argument: &Arg) -> Offer {
    let value_name = argument.get_value_names().and_then(<[_]>::first).map_or("", |name| name.as_str());
    if PATH_VALUES.contains(&value_name) {
        return Offer::Files;
    }
    let possible = argument.get_possible_values().into_iter().map(|value| value.get_name().to_owned());
    Offer::Words(possible.chain(list_codes(argument).into_iter().map(str::to_owned)).collect())
}

/// The codes of notices that an argument takes.
pub(super) fn list_codes(argument: &Arg) -> Vec<&'static str> {
    let takes = |code: &&Code| match argument.get_id().as_str() {
        "accept_gap" => code.can_be_accepted(),
        id => id == "fail_on" || id == "code",
    };
    Code::ALL.iter().filter(takes).map(|code| code.as_str()).collect()
}

fn find_test(words: &[String], environment: &Environment) -> Option<PathBuf> {
    let arguments = Vec::from_iter(["akrida"].into_iter().chain(words.iter().map(String::as_str)).map(OsString::from));
    named_by(&arguments).or_else(|| Some(arguments[operand::find(&arguments, environment)?].clone())).map(PathBuf::from)
}

/// A key press must not run code, so a locustfile is only searched.
fn list_classes(file: &Path) -> Vec<String> {
    if !file.is_file() || is_script(file) {
        Vec::new()
    } else if akrida_locustfile::is_one(file) {
        search_python(&std::fs::read_to_string(file).unwrap_or_default())
    } else {
        let scenario = scenario_file::read_without_logs(file);
        scenario.iter().flat_map(|scenario| &scenario.classes).map(|class| class.name.to_string()).collect()
    }
}

/// The top-level classes that derive from a class named like Locust's, or from an earlier one of them.
fn search_python(code: &str) -> Vec<String> {
    let (mut users, mut offered) = (Vec::new(), Vec::new());
    for block in format!("\n{code}").split("\nclass ").skip(1) {
        let Some((name, rest)) = block.split_once('(') else { continue };
        let (bases, body) = rest.split_once(')').unwrap_or_default();
        if bases.split(',').map(str::trim).any(|base| base.ends_with("User") || users.iter().any(|user| user == base)) {
            users.push(name.to_owned());
            offered.extend((!body.contains("abstract = True")).then(|| name.to_owned()));
        }
    }
    offered
}

/// For shells whose scripts have all words in them.
pub(super) fn with_codes(command: Command) -> Command {
    command.mut_subcommands(with_codes).mut_args(|argument| match list_codes(&argument) {
        codes if codes.is_empty() => argument,
        codes => argument.value_parser(codes),
    })
}
