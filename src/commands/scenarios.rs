//! `akrida scenarios`: lists, shows, starts and deletes the named scenarios of a cluster. `run` saves them.

use std::fmt::Write as _;
use std::rc::Rc;

use akrida_api::scenarios::{ScenarioDetails, ScenarioListed};
use akrida_api::{MasterUrl, RunParams};
use akrida_client::{ClusterClient, RetryPolicy};
use akrida_cluster::exit::Exit;
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_report::fit::{Fit, Layout};
use akrida_state::provenance::short_version;
use akrida_text::one_line::one_line;
use anyhow::bail;
use serde_json::{Map, Value, json};

use super::attend::{attend, require_gate};
use super::compare::require_analysis;
use super::runs_text::utc;
use super::{ask, local_user};
use crate::cli::{ScenariosCommand, StartChanges, TurnArgs};

/// Does what was asked of the named scenarios.
pub(super) fn execute(masters: Vec<MasterUrl>, command: &ScenariosCommand) -> anyhow::Result<Exit> {
    ask(masters, RetryPolicy::default(), async |client| send(client, command).await)
}

async fn send(client: &Rc<ClusterClient>, command: &ScenariosCommand) -> anyhow::Result<Exit> {
    match command {
        ScenariosCommand::Save { .. } => bail!("the name comes first: akrida scenarios save NAME -f FILE"),
        ScenariosCommand::List { json: true } => print_all(format!("{:#}\n", json!(client.scenarios().await?)))?,
        ScenariosCommand::List { json: false } => print_all(table(&client.scenarios().await?))?,
        ScenariosCommand::Show { name, json: true } => {
            print_all(format!("{:#}\n", json!(client.scenario(name).await?)))?
        }
        ScenariosCommand::Show { name, json: false } => print_all(details(&client.scenario(name).await?))?,
        ScenariosCommand::Start { name, changes, turn } => {
            if changes.baseline.is_some() {
                require_analysis(client).await?;
            }
            client.require_paired_runs(changes.against.is_some()).await?;
            require_gate(client, &turn.gate).await?;
            let mut keys = Value::from(load_keys(changes, turn));
            (keys["name"], keys["user"], keys["detach"]) = (json!(name), json!(local_user()), turn.detach.into());
            return attend(client, client.start_scenario(&keys), turn).await;
        }
        ScenariosCommand::Delete { name } => {
            client.delete_scenario(name).await?;
            print_to_stderr(&format!("deleted scenario {name}\n"));
        }
    }
    Ok(Exit::Passed)
}

/// The keys of a start by name: only those that were given, since the others are as saved.
pub(super) fn load_keys(changes: &StartChanges, turn: &TurnArgs) -> Map<String, Value> {
    let gate = turn.gate.add_to(RunParams::default());
    let [accept_gaps, fail_on] =
        [gate.accept_gaps, gate.fail_on].map(|codes| Some(codes).filter(|codes| !codes.is_empty()));
    let keys = json!({
        "users": changes.users,
        "spawn_rate_per_s": changes.spawn_rate,
        "run_time_ms": changes.run_time.map(|time| time.as_millis() as u64),
        "host": changes.host,
        "against": changes.against,
        "baseline": changes.baseline,
        "tolerance": changes.tolerance,
        "profile": changes.profile,
        "workers": changes.workers,
        "select_tags": changes.select_workers,
        "wait_for_turn_ms": turn.wait_for_turn.map(|time| time.as_millis() as u64),
        "fail_on_invalid": gate.fail_on_invalid.then_some(true),
        "strict": gate.strict.then_some(true),
        "exit_code_on_error": gate.exit_code_on_error,
        "accept_gaps": accept_gaps,
        "fail_on": fail_on,
    });
    keys.as_object().cloned().into_iter().flatten().filter(|(_, value)| !value.is_null()).collect()
}

fn table(scenarios: &[ScenarioListed]) -> String {
    let row = |scenario: &ScenarioListed| {
        vec![
            scenario.name.clone(),
            short_version(&scenario.version).to_owned(),
            scenario.file.clone(),
            scenario.owner.clone(),
            utc(scenario.saved_unix_ms),
            scenario.baseline.clone().unwrap_or_else(|| "-".to_owned()),
        ]
    };
    let headers = ["NAME", "VERSION", "FILE", "OWNER", "SAVED", "BASELINE"];
    let fit = Fit { dropped: &["FILE", "BASELINE", "OWNER"], shortened: &["FILE", "OWNER"], wrapped: &[] };
    fit.render_with_headers(&headers, &scenarios.iter().map(row).collect::<Vec<_>>(), Layout::of_stdout())
}

fn details(ScenarioDetails { listed, outline }: &ScenarioDetails) -> String {
    let list = |key: &str| {
        let names = outline[key].as_array().into_iter().flatten().filter_map(Value::as_str);
        names.collect::<Vec<_>>().join(", ")
    };
    let load = serde_json::from_value(outline["load"].clone()).ok().filter(|_| outline["says_load"] != true);
    let facts = [
        ("Name", listed.name.clone()),
        ("Version", listed.version.clone()),
        ("File", format!("{} ({}, {} bytes in all)", listed.file, listed.format, listed.bytes)),
        ("Other files", list("files")),
        ("Owner", listed.owner.clone()),
        ("Saved", format!("{} by {}", utc(listed.saved_unix_ms), listed.saved_by)),
        ("Baseline", listed.baseline.clone().unwrap_or_default()),
        ("Host", outline["host"].as_str().unwrap_or_default().to_owned()),
        ("Classes", list("classes")),
        ("Load", load.as_ref().map(load_text).unwrap_or_default()),
    ];
    let mut text = String::new();
    for (label, fact) in facts.iter().filter(|(_, fact)| !fact.is_empty()) {
        let _ = writeln!(text, "{label:<13}{}", one_line(fact));
    }
    if let Some(source) = outline["text"].as_str() {
        // Another user's text must not control this terminal.
        let source = source.replace(|c: char| c.is_control() && c != '\n' && c != '\t', "");
        let _ = writeln!(text, "\n{}", source.trim_end());
    }
    text
}

fn load_text(load: &RunParams) -> String {
    let size = match load.arrival_rate_per_s {
        Some(rate) => format!("{rate} arrivals/s"),
        None => format!("{} users at {}/s", load.users, load.spawn_rate_per_s),
    };
    load.run_time.map_or_else(|| format!("{size}, until stopped"), |time| format!("{size}, for {time:?}"))
}
