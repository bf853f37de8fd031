//! `akrida cluster`: shows a cluster, changes its masters, and readmits workers.

use akrida_api::{AddMember, MasterUrl};
use akrida_client::{ClusterClient, RetryPolicy, limits};
use akrida_cluster::exit::Exit;
use akrida_node::master::backup;
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_report::fit::Layout;

use super::{access, ask, ask_any, cluster_setup, restore, status_text};
use crate::cli::ClusterCommand;

/// Does what was asked of a cluster.
pub(super) fn execute(masters: Vec<MasterUrl>, command: ClusterCommand) -> anyhow::Result<Exit> {
    if matches!(command, ClusterCommand::Status { .. }) {
        let patience = RetryPolicy { total: limits::CLIENT_STATUS_PATIENCE, ..RetryPolicy::default() };
        return ask_any(masters, patience, async |client| done(client, command).await);
    }
    ask(masters, RetryPolicy::default(), async |client| done(client, command).await)
}

async fn done(client: &ClusterClient, command: ClusterCommand) -> anyhow::Result<Exit> {
    match command {
        ClusterCommand::Status { json } => {
            let mut status = client.status().await?;
            status.warnings.extend(client.check_balancer().await.err().map(|conflict| conflict.to_string()));
            let text = if json {
                format!("{:#}\n", serde_json::to_value(&status)?)
            } else {
                status_text::status(&status, Layout::of_stdout())
            };
            print_all(text)?;
        }
        ClusterCommand::Token(command) => cluster_setup::manage_tokens(client, command).await?,
        ClusterCommand::Nodes { json } => cluster_setup::list_nodes(client, json).await?,
        ClusterCommand::Config(command) => cluster_setup::manage_settings(client, command).await?,
        ClusterCommand::Access(command) => return access::execute(client, command).await,
        ClusterCommand::Init(_) | ClusterCommand::Balancer(_) => anyhow::bail!("this command asks no cluster"),
        ClusterCommand::Transfer { to } => {
            client.transfer(&to).await?;
            print_done(&format!("{to} leads"))
        }
        ClusterCommand::Add { name, host, port, web_port, priority } => {
            client.add(&AddMember { name: name.clone(), host, port, web_port, priority }).await?;
            print_done(&format!("{name} is a master"))
        }
        ClusterCommand::Remove { name } => {
            // Masters before 0.5.0 have no such list.
            let node = client.list_nodes().await.into_iter().flatten().find(|node| node.name == name);
            client.remove(&name).await?;
            print_done(&format!("{name} is no longer a {}", node.as_ref().map_or("master", |node| &node.role)))
        }
        ClusterCommand::Replace { name } => {
            client.replace(&name).await?;
            print_done(&format!("{name} has rejoined with its new data directory"))
        }
        ClusterCommand::Readmit { name } => {
            client.readmit(&name).await?;
            print_done(&format!("{name} is released from quarantine; start it if it is not running"))
        }
        ClusterCommand::Snapshot { file } => backup::write(client, &file).await?,
        ClusterCommand::Restore(arguments) => restore::restore(&arguments)?,
    }
    Ok(Exit::Passed)
}

fn print_done(done: &str) {
    print_to_stderr(&format!("{done}\n"));
}
