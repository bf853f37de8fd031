//! The restore drill: restores a backup into a scratch cluster, and compares that with the backup and its source.
//!
//! The scratch cluster is one master on loopback, behind a login. It has no workers and no webhooks, and knows no other master.

use std::path::Path;

use akrida_api::RunListed;
use akrida_api::scenarios::ScenarioListed;
use akrida_api::schedules::ScheduleListed;
use akrida_client::{ClusterClient, Detail, RetryPolicy};
use akrida_drill::restore::{Inventory, RestoreOutcome};
use akrida_os::stdio::print_to_stderr;
use akrida_os::wall_clock::now_unix_ms;
use akrida_results::view::line::RunLine;
use akrida_state::ClusterState;
use akrida_storage::store::backup;
use anyhow::{Context, ensure};
use tokio::time::Instant;

use crate::local::cluster::{Layout, LocalCluster, create_private_directory};

const SCRATCH: Layout = Layout { masters: 1, workers: 0, master: "", worker: "", has_login: true };

/// Restores this file, or else a new backup of the source. Fails only if the source cannot be read.
pub(crate) async fn drill(
    file: Option<&Path>,
    source: Option<&ClusterClient>,
    round: u32,
) -> anyhow::Result<RestoreOutcome> {
    ensure!(file.is_none_or(|file| file != backup::STANDARD_STREAM), "--backup is read twice, so it must be a file");
    let mut outcome = RestoreOutcome { round, began_unix_ms: now_unix_ms(), ..RestoreOutcome::default() };
    let name = file.map_or_else(|| "a new backup".to_owned(), |file| file.display().to_string());
    print_to_stderr(&format!("restore: {name}, into a scratch cluster on this machine\n"));
    let directory = create_private_directory()?;
    let new_file = directory.path().join("cluster.backup");
    if let (None, Some(source)) = (file, source) {
        akrida_node::master::backup::write(source, &new_file).await?;
    }
    let source = match source {
        Some(client) => Some((client.status().await?.cluster_id, fetch_inventory(client).await?)),
        None => None,
    };
    if let Err(error) = restore_and_compare(file.unwrap_or(&new_file), source, &mut outcome).await {
        outcome.reasons.push(format!("{error:#}"));
    }
    Ok(outcome)
}

async fn restore_and_compare(
    file: &Path,
    source: Option<(String, Inventory)>,
    outcome: &mut RestoreOutcome,
) -> anyhow::Result<()> {
    let (snapshot, origin, _) = backup::open(file)?;
    let state =
        ClusterState::from_bytes(&snapshot.data).with_context(|| format!("{} cannot be used", file.display()))?;
    let saved = take_inventory(&state);
    outcome.backup_unix_ms = Some(origin.made_unix_ms);

    let since = Instant::now();
    let scratch = LocalCluster::restore(SCRATCH, &std::path::absolute(file)?).await?;
    outcome.duration = Some(since.elapsed());
    let client = ClusterClient::new(scratch.masters(), RetryPolicy::default());
    let restored = fetch_inventory(&client).await?;
    outcome.restored = Some(restored.count());
    outcome.reasons = restored.compare_with_backup(&saved);
    for run in state.runs().map(|run| run.id()) {
        client.view(run, Detail::Brief).await.with_context(|| format!("the restored run {run} cannot be read"))?;
    }
    for (name, bundle) in state.stored_scenarios() {
        let chunks = Vec::from_iter(bundle.chunks());
        if !chunks.is_empty() && !client.lacking_chunks(chunks).await?.is_empty() {
            outcome.reasons.push(format!("the backup lacks large files of {}", name.as_ref().unwrap_or(&bundle.name)));
        }
    }

    let Some((cluster_id, source)) = source else { return Ok(()) };
    ensure!(
        origin.cluster.to_string() == cluster_id,
        "the backup is of cluster {}, not of {cluster_id}",
        origin.cluster
    );
    outcome.newer = Some(source.count_newer(&Inventory { evicted: restored.evicted.clone(), ..saved.clone() }));
    outcome.reasons.extend(restored.compare_with_source(&source, &saved, origin.made_unix_ms));
    Ok(())
}

async fn fetch_inventory(client: &ClusterClient) -> anyhow::Result<Inventory> {
    let (runs, scenarios) = (client.runs().await?, client.scenarios().await?);
    let mut inventory = Inventory { runs, schedules: client.schedules().await?, ..Inventory::default() };
    for scenario in &scenarios {
        let evicted = client.trend(&scenario.name, None).await?.evicted;
        inventory.evicted.extend(evicted.into_iter().map(|run| run.listed.id));
    }
    // A run may have been evicted meanwhile.
    inventory.runs.iter().for_each(|run| _ = inventory.evicted.remove(&run.id));
    Ok(Inventory { scenarios, ..inventory })
}

fn take_inventory(state: &ClusterState) -> Inventory {
    Inventory {
        runs: state.runs().map(|run| RunListed::from_line(&RunLine::from_run(run))).collect(),
        scenarios: state.library().scenarios().map(|(name, named)| ScenarioListed::new(name, named, None)).collect(),
        schedules: state.schedules().iter().map(|(name, schedule)| ScheduleListed::new(name, schedule, None)).collect(),
        ..Inventory::default()
    }
}
