//! The help of `akrida` and the short one of `akrida run`. `-h` fits a screen of 80 by 24, and `--help` has everything.

use std::ffi::OsString;

use super::command;

const EXAMPLES: &str = "\
Load testing with Locust's workflow. Examples:
  akrida http://127.0.0.1:8000   Quick test of one URL: 100 requests in 10 s
  akrida init                    Write a first scenario, akrida.yml
  akrida -f FILE --debug-user    Run one user, and show its requests
  akrida run FILE -u 50 -t 5m    Run a scenario, locustfile or k6 script
  akrida -f FILE                 Start runs from the web UI
";

const COMMON_OPTIONS: &str = "\
Common options:
  -H, --host <URL>         Base URL of the target
  -u, --users <N>          Peak number of concurrent users
  -r, --spawn-rate <RATE>  Users to start per second
  -t, --run-time <SPAN>    How long to run, such as 300s, 20m, 1h30m
      --threshold <LIMIT>  Pass/fail criterion, such as 'p95 < 300ms'
      --strict             Also fail if load is missing or the run is INVALID
      --html <FILE>        Write an HTML report
";

/// The commands by what they are for. `--help` has the first group before the options, and the others after them.
const GROUPS: [(&str, &str); 4] = [
    ("Test", "demo init import check run replay target explain compare"),
    ("Use a cluster", "runs scenarios schedules login logout whoami"),
    ("Run a cluster", "cluster join master worker bridge doctor drill check-config"),
    ("Other", "exec hash-password schema completions man"),
];

const USAGE: &str = "\
Usage: akrida URL [OPTIONS]
       akrida run FILE [OPTIONS] [USER_CLASS]...
       akrida [OPTIONS] [USER_CLASS]...
       akrida COMMAND ...
";

const OF_RUN: &str = "\
Run a scenario, locustfile or k6 script, and exit with its verdict

Usage: akrida run FILE [OPTIONS]                  on this machine
       akrida run FILE --masters HOST [OPTIONS]   on a cluster

Common options:
  -H, --host <URL>            Base URL of the target
  -u, --users <N>             Peak number of concurrent users
  -r, --spawn-rate <RATE>     Users to start per second
      --arrival-rate <RATE>   Start tasks at a fixed rate, such as 200/s
  -t, --run-time <SPAN>       How long to run, such as 300s, 20m, 1h30m
      --threshold <LIMIT>     Pass/fail criterion, such as 'p95 < 300ms'
      --strict                Also fail if load is missing or the run is INVALID
      --debug-user            Run one user, and show its requests
      --html <FILE>           Write an HTML report
      --masters <HOST,...>    Masters of the cluster [default: AKRIDA_MASTERS]
      --token <TOKEN>         API token [default: AKRIDA_TOKEN]
      --workers <N>           Use only this many workers
      --wait-for-turn <SPAN>  How long to wait in the queue for busy workers
      --detach                Exit once the run is started or queued

'akrida run --help' lists all options.
";

/// The short help, if `-h` asks for one. Under the name `locust` it does not: Locust's `-h` lists all options.
pub(super) fn find_short(arguments: &[OsString], is_named_locust: bool) -> Option<String> {
    let has = |option: &str| arguments.iter().skip(1).take_while(|word| *word != "--").any(|word| word == option);
    if !has("-h") || has("--help") || is_named_locust {
        None
    } else if arguments[1] == "run" {
        Some(OF_RUN.to_owned())
    } else {
        (arguments[1] != "help" && command().find_subcommand(&arguments[1]).is_none()).then(render_short)
    }
}

fn render_short() -> String {
    let groups = GROUPS.map(|(title, names)| format!("  {:<15} {names}\n", format!("{title}:"))).concat();
    let more = "'akrida --help' lists all options; 'akrida COMMAND --help' explains a command.";
    format!("{EXAMPLES}\n{COMMON_OPTIONS}\nCommands:\n{groups}\n{more}\n")
}

/// The text of `akrida --help`.
pub(super) fn render_full() -> String {
    let akrida = command();
    let list = |(title, names): &(&str, &str)| {
        let about = |name| akrida.find_subcommand(name).and_then(clap::Command::get_about).cloned().unwrap_or_default();
        let lines: String = names.split(' ').map(|name| format!("  {name:<14} {}\n", about(name))).collect();
        format!("Commands ({}):\n{lines}\n", title.to_lowercase())
    };
    let (first, others) = (list(&GROUPS[0]), GROUPS[1..].iter().map(list).collect::<String>());
    let render = |template| {
        let without_commands = akrida.clone().disable_help_subcommand(true).mut_subcommands(|one| one.hide(true));
        without_commands.help_template(template).render_help().to_string()
    };
    let (options, notes) = (render("{all-args}"), render("{after-help}"));
    format!("{EXAMPLES}\n{USAGE}\n{first}{}\n\n{others}{}\n", options.trim(), notes.trim())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_fits_a_screen_and_has_only_options_that_exist() {
        let akrida = command();
        for (text, command) in
            [(&*render_short(), &akrida), (OF_RUN, akrida.find_subcommand("run").expect("a command"))]
        {
            assert!(text.lines().count() < 24 && text.lines().all(|line| line.len() <= 80), "{text}");
            for line in text.lines().map(str::trim_start).filter(|line| line.starts_with('-')) {
                let mut names = command.get_arguments().filter_map(|option| {
                    let short = option.get_short().map(|short| format!("-{short}, ")).unwrap_or_default();
                    Some(format!("{short}--{} ", option.get_long()?))
                });
                assert!(names.any(|name| line.starts_with(&name)), "{line}");
            }
        }
    }

    #[test]
    fn it_has_every_command() {
        let mut listed: Vec<_> = GROUPS.iter().flat_map(|(_, names)| names.split(' ')).collect();
        let akrida = command();
        let mut all: Vec<_> = akrida.get_subcommands().map(clap::Command::get_name).collect();
        listed.sort_unstable();
        all.sort_unstable();
        assert_eq!(listed, all);
    }

    #[test]
    fn only_h_of_akrida_and_of_run_asks_for_it() {
        for (line, expected) in [
            ("akrida -h", Some(&*render_short())),
            ("akrida -f locustfile.py --own-option 3 -h", Some(&render_short())),
            ("akrida run -u 5 -h", Some(OF_RUN)),
            ("akrida -h --help", None),
            ("akrida runs -h", None),
            ("akrida -f locustfile.py -- -h", None),
            ("locust -h", None),
        ] {
            let arguments: Vec<_> = line.split(' ').map(OsString::from).collect();
            assert_eq!(find_short(&arguments, arguments[0] == "locust").as_deref(), expected, "{line}");
        }
    }
}
