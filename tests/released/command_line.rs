//! What a user types: flags, variables, and the keys of configuration and scenario files.

use std::fs;

use akrida::cli::option_table::{find, first_release, options};
use clap::{Arg, Command};
use serde_json::Value;

use super::inventory::{Names, assert_kept};
use super::json_keys::add_schema_keys;
use super::{released_file, run};
use crate::support::akrida::program;
use crate::support::cluster::free_ports;

#[test]
fn flags_and_subcommands_stay() {
    let mut command = akrida::cli::command();
    // Gives global flags to the subcommands, and numbers to positional arguments.
    command.build();
    let mut names = Names::new();
    add_command(&mut names, "akrida", &command);
    assert_kept("flags.txt", &names);
}

/// Every other option yields to one of the same name that a locustfile defines.
#[test]
fn the_option_table_knows_which_options_were_released() {
    let flags = fs::read_to_string(released_file("flags.txt")).expect("the inventory");
    let released_for = |command: &str| -> Names {
        let spellings =
            flags.lines().filter_map(|line| line.strip_prefix(command)).filter(|rest| rest.starts_with('-'));
        spellings.filter_map(|spelling| spelling.split([' ', '=']).next()).map(str::to_owned).collect()
    };
    assert_eq!(first_release().map(str::to_owned).collect::<Names>(), released_for("akrida "));

    // The options that only `run` has are taken out before a locustfile can claim them, unless they are contested.
    let (command, released) = (akrida::cli::command(), released_for("akrida run "));
    let of_run = command.find_subcommand("run").expect("the subcommand").get_arguments().filter_map(Arg::get_long);
    let unclaimable: Vec<_> =
        of_run.filter(|long| find(long).is_none() && !released.contains(&format!("--{long}"))).collect();
    assert_eq!(unclaimable, ["workers", "detach"], "a new option of `akrida run` belongs in `Flags` or `CONTESTED`");
}

#[test]
fn later_options_have_no_variable_that_a_locustfile_may_own() {
    let released = fs::read_to_string(released_file("variables.txt")).expect("the inventory");
    for variable in options().iter().filter_map(|option| option.locust_variable.as_ref()) {
        assert!(released.contains(&format!("{variable} sets ")), "{variable}");
    }
}

fn add_command(names: &mut Names, path: &str, command: &Command) {
    names.insert(path.to_owned());
    names.extend(command.get_arguments().flat_map(spellings).map(|spelling| format!("{path} {spelling}")));
    for subcommand in command.get_subcommands() {
        for name in subcommand.get_all_aliases().chain([subcommand.get_name()]) {
            if name == "help" {
                // Its subcommands only repeat the others.
                names.insert(format!("{path} help"));
            } else {
                add_command(names, &format!("{path} {name}"), subcommand);
            }
        }
    }
}

/// Each way to write an argument: `-u VALUE`, `--headless`, `--from=har`, or `<1>` for the first positional one.
fn spellings(argument: &Arg) -> Vec<String> {
    let longs = argument.get_long().into_iter().chain(argument.get_all_aliases().unwrap_or_default());
    let shorts = argument.get_short().into_iter().chain(argument.get_all_short_aliases().unwrap_or_default());
    let names = longs.map(|long| format!("--{long}")).chain(shorts.map(|short| format!("-{short}")));
    let names = names.chain(argument.get_index().map(|index| format!("<{index}>")));

    let count = argument.get_num_args().expect("the command is built");
    let mut endings = Vec::new();
    if count.min_values() == 0 {
        endings.push(String::new());
    }
    if count.takes_values() {
        endings.push(" VALUE".to_owned());
        let values = argument.get_possible_values();
        endings.extend(values.iter().flat_map(|value| value.get_name_and_aliases()).map(|value| format!("={value}")));
    }
    names.flat_map(|name| endings.iter().map(move |ending| format!("{name}{ending}"))).collect()
}

#[test]
fn variables_stay() {
    let mut names = probe_variables();
    for option in options() {
        let variables = option.akrida_variables.iter().chain(&option.locust_variable).map(String::as_str);
        names.extend(variables.chain(option.deployment_variable).map(|name| format!("{name} sets --{}", option.key)));
    }
    assert_kept("variables.txt", &names);
}

/// The variables that belong to no option of a run. One is read if the error about a bad value names it, or the value.
/// `AKRIDA_NODE` and `AKRIDA_DATA_DIR` of `cluster restore` are in the test of the backup.
fn probe_variables() -> Names {
    let directory = tempfile::tempdir().expect("a temporary directory");
    fs::write(directory.path().join("locustfile.py"), "").expect("a file");
    let master = format!("127.0.0.1:{}", free_ports(1)[0]);
    let https_master = format!("https://{master}");
    let probes: [(&str, &str, &[&str]); 7] = [
        ("LOCUST_MODE", "no-such-role", &["--list"]),
        ("AKRIDA_MODE", "no-such-role", &["--list"]),
        ("AKRIDA_MASTERS", "127.0.0.1:no-port", &["run"]),
        ("AKRIDA_MASTERS_CA", "missing.pem", &["runs", "list", "--masters", &https_master]),
        ("AKRIDA_TOKEN", "not\u{1}a token", &["runs", "list", "--masters", &master]),
        ("AKRIDA_WEB_AUTH", "no-colon", &["runs", "list", "--masters", &master]),
        ("AKRIDA_PYTHON", "./missing-python", &["check", "locustfile.py"]),
    ];
    let is_read = |(name, value, arguments): &(&str, &str, &[&str])| {
        let output = program().current_dir(directory.path()).env(name, value).args(*arguments).output();
        let output = output.expect("the program starts");
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        text.contains(&format!("{name}: ")) || text.contains(value)
    };
    probes
        .into_iter()
        .filter(is_read)
        .map(|(name, _, arguments)| format!("{name} is read by akrida {}", arguments[0]))
        .collect()
}

#[test]
fn keys_of_locust_conf_stay() {
    let in_files = options().iter().filter(|option| option.in_files);
    let keys = in_files.flat_map(|option| option.aliases.iter().chain([&option.key]));
    assert_kept("locust-conf-keys.txt", &keys.cloned().collect());
}

#[test]
fn configuration_keys_of_masters_and_workers_stay() {
    assert_kept("configuration-keys.txt", &akrida::config::keys::all().into_iter().collect());
}

/// Steps nest without end, so keys go by the definition that has them. The core's tests compare schema and decoder.
#[test]
fn scenario_keys_stay() {
    let schema: Value = serde_json::from_str(&run(program().arg("schema"))).expect("JSON");
    let mut names = Names::new();
    add_schema_keys(&mut names, "scenario", &schema, None);
    for (name, definition) in schema["$defs"].as_object().expect("definitions") {
        add_schema_keys(&mut names, name, definition, None);
    }
    assert_kept("scenario-keys.txt", &names);
}
