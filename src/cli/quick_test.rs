//! `akrida URL`: the scenario and the load of a quick test.

use std::time::Duration;

use akrida_api::RunParams;
use akrida_kind::given_options::GivenOptions;
use akrida_kind::option_problem::{Origin, Problem};
use akrida_model::limits::{ENDPOINT_NAME_CHARS_MAX, SPAWN_RATE_MAX_PER_S};
use akrida_text::numbers::count_of;
use akrida_text::url_credentials::without_login;
use serde_json::json;
use url::{Position, Url};

use super::layers::{Reading, Setting, SettingValue};
use super::{CliError, Invocation, command};

/// A rate limits the requests however fast the target is, which a number of users would not.
const RATE_PER_S: f64 = 10.0;
const RUN_TIME: Duration = Duration::from_secs(10);

/// So that the last requests get their responses.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);

/// The options that describe this machine, and not a test. Among them is `--allow-host`, which must always hold.
const HEADINGS_OF_MACHINE: [&str; 2] = ["Connection", "Logging"];

pub(super) fn is_url(word: &str) -> bool {
    word.split_once("://").is_some_and(|(scheme, _)| ["http", "https"].contains(&&*scheme.to_ascii_lowercase()))
}

/// Leaves out what files and variables set for another test: its 1000 users must not reach this URL.
pub(super) fn keep_own_settings(mut reading: Reading) -> Reading {
    let command = command();
    let config = reading.settings.iter().find(|setting| setting.option.key == "config").map(|one| one.value.clone());
    let is_own = |Setting { option, origin, .. }: &Setting| {
        let heading =
            command.get_arguments().find(|one| *one.get_id() == option.id).and_then(clap::Arg::get_help_heading);
        heading.is_some_and(|heading| HEADINGS_OF_MACHINE.contains(&heading))
            || match origin {
                Origin::File { name, .. } => config == Some(SettingValue::Texts(vec![name.into()])),
                other => *other == Origin::CommandLine,
            }
    };
    reading.settings.retain(is_own);
    // They may be options of the locustfile here.
    reading.problems.retain(|problem| reading.unknown.iter().all(|key| key.problem != *problem));
    reading
}

/// Makes the invocation a test of this URL.
pub(super) fn apply(text: &str, invocation: &mut Invocation) -> Result<(), CliError> {
    let refuse = |message: String| CliError::of_problems(&[Problem::on_command_line(message)]);
    let url = Url::parse(text).map_err(|error| refuse(format!("invalid URL {:?}: {error}", without_login(text))))?;
    let is_debugging = matches!(invocation, Invocation::DebugUser { .. });
    let options = invocation.options_mut().ok_or_else(|| refuse("a worker gets its test from the masters".into()))?;
    let base = &url[..Position::BeforePath];
    if options.host.replace(base.to_owned()).is_some() {
        return Err(refuse("-H conflicts with the URL of a quick test; give only one".to_owned()));
    }
    // With a port, the name never ends as that of a locustfile or script does.
    let (host, port) = (url.host_str().unwrap_or_default(), url.port_or_known_default().unwrap_or_default());
    options.scenario = format!("quick test of {host}:{port}").into();
    // A query may hold a secret, and names are not masked.
    let name: String = url.path().chars().take(ENDPOINT_NAME_CHARS_MAX).collect();
    // Every mark of a template has this brace. A server reads its encoded form alike.
    let path = url[Position::BeforePath..Position::AfterQuery].replace('{', "%7B");
    let request = json!({ "get": path, "name": name });
    options.scenario_text =
        Some(format!("{:#}", json!({ "users": { "QuickTest": { "tasks": { "get": [request] } } } })));
    if !is_debugging {
        add_defaults(&mut options.params, &options.given);
        options.introduction.push(format!(
            "quick test: GET {}{name}, {}",
            without_login(base),
            describe(&options.params)
        ));
    }
    Ok(())
}

fn add_defaults(params: &mut RunParams, given: &GivenOptions) {
    params.run_time.get_or_insert(RUN_TIME);
    if !given.has("stop-timeout") {
        params.stop_timeout = STOP_TIMEOUT;
    }
    if !given.has("users") {
        params.arrival_rate_per_s.get_or_insert(RATE_PER_S);
    } else if !given.has("spawn-rate") {
        params.spawn_rate_per_s = (params.users as f64).min(SPAWN_RATE_MAX_PER_S);
    }
}

fn describe(params: &RunParams) -> String {
    let load = match params.arrival_rate_per_s {
        Some(per_s) => format!("at {}/s", (per_s * 1e4).round() / 1e4),
        None => format!("by {} without waits", count_of(params.users, "user")),
    };
    let seconds = params.run_time.unwrap_or_default().as_secs_f64();
    format!("{load} for {seconds} s; --arrival-rate, -u and -t change that")
}
