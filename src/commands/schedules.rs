//! `akrida schedules`: adds, lists, pauses, resumes and deletes the schedules of a cluster.

use akrida_api::schedules::{AddSchedule, OccurrenceListed, ScheduleListed};
use akrida_api::{MasterUrl, paths};
use akrida_client::{ClusterClient, RetryPolicy};
use akrida_cluster::exit::Exit;
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_report::fit::{Fit, Layout};
use serde_json::json;

use super::runs_text::utc;
use super::scenarios::load_keys;
use super::{ask, local_user};
use crate::cli::{AddScheduleArgs, SchedulesCommand, TurnArgs};

pub(super) fn execute(masters: Vec<MasterUrl>, command: &SchedulesCommand) -> anyhow::Result<Exit> {
    ask(masters, RetryPolicy::default(), async |client| send(client, command).await.map(|()| Exit::Passed))
}

async fn send(client: &ClusterClient, command: &SchedulesCommand) -> anyhow::Result<()> {
    let name = match command {
        SchedulesCommand::List { json: true } => return print_all(format!("{:#}\n", json!(client.schedules().await?))),
        SchedulesCommand::List { json: false } => return print_all(table(&client.schedules().await?)),
        SchedulesCommand::Add(added) => {
            super::attend::require_gate(client, &added.gate).await?;
            client.add_schedule(&request(added)).await.map(|()| &added.name)
        }
        SchedulesCommand::Pause { name } => client.change_schedule(paths::SCHEDULES_PAUSE, name).await.map(|()| name),
        SchedulesCommand::Resume { name } => client.change_schedule(paths::SCHEDULES_RESUME, name).await.map(|()| name),
        SchedulesCommand::Delete { name } => client.change_schedule(paths::SCHEDULES_DELETE, name).await.map(|()| name),
    }?;
    let status = match client.schedules().await?.into_iter().find(|schedule| schedule.name == *name) {
        Some(ScheduleListed { next_unix_ms: Some(next), .. }) => format!("next due at {}", utc(next)),
        Some(_) => "paused".to_owned(),
        None => "deleted".to_owned(),
    };
    print_to_stderr(&format!("schedule {name} is {status}\n"));
    Ok(())
}

fn request(added: &AddScheduleArgs) -> AddSchedule {
    let AddScheduleArgs { name, scenario, cron, timezone, changes, wait_for_turn, gate } = added.clone();
    let load = load_keys(&changes, &TurnArgs { wait_for_turn, gate, ..TurnArgs::default() });
    AddSchedule { name, scenario, cron, timezone, load, user: local_user() }
}

fn table(schedules: &[ScheduleListed]) -> String {
    let row = |schedule: &ScheduleListed| {
        let last = |text: fn(&OccurrenceListed) -> Option<&String>| {
            let mut all = schedule.occurrences.iter();
            all.find_map(|one| Some(format!("{} {}", utc(one.due_unix_ms), text(one)?))).unwrap_or_default()
        };
        vec![
            schedule.name.clone(),
            schedule.scenario.clone(),
            schedule.cron.clone(),
            schedule.timezone.clone(),
            schedule.owner.clone(),
            schedule.next_unix_ms.map_or_else(|| "paused".to_owned(), utc),
            schedule.missed.to_string(),
            last(|one| one.run.as_ref()),
            last(|one| one.reason.as_ref()),
        ]
    };
    let headers = ["NAME", "SCENARIO", "CRON", "TIME ZONE", "OWNER", "NEXT", "MISSED", "LAST RUN", "LAST MISSED"];
    let fit = Fit {
        dropped: &["OWNER", "LAST RUN", "LAST MISSED", "TIME ZONE", "CRON"],
        shortened: &["SCENARIO", "OWNER"],
        wrapped: &["LAST RUN", "LAST MISSED"],
    };
    fit.render_with_headers(&headers, &schedules.iter().map(row).collect::<Vec<_>>(), Layout::of_stdout())
}
