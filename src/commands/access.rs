//! `akrida cluster access`: the people of single sign-on, and whether its settings work.

use akrida_api::PersonListed;
use akrida_client::ClusterClient;
use akrida_cluster::exit::Exit;
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_text::one_line::one_line;

use super::cluster_setup::{format_time, print_table};
use crate::cli::{AccessCommand, read_text};

const TOKEN_BYTES_MAX: usize = 32 * 1024;

pub(super) async fn execute(client: &ClusterClient, command: AccessCommand) -> anyhow::Result<Exit> {
    match command {
        AccessCommand::People { json: true } => {
            print_all(format!("{:#}\n", serde_json::to_value(client.list_people().await?)?))?;
        }
        AccessCommand::People { json: false } => {
            let rows = client.list_people().await?.into_iter().map(to_row);
            print_table(["NAME", "ROLE", "SOURCE", "LAST SIGN-IN"], rows)?;
        }
        AccessCommand::Suspend { name } => {
            client.set_suspended(&name, true).await?;
            print_to_stderr(&format!("{name} is suspended, and their schedules are paused\n"));
        }
        AccessCommand::Resume { name } => {
            client.set_suspended(&name, false).await?;
            print_to_stderr(&format!("{name} can sign in again; their schedules stay paused\n"));
        }
        AccessCommand::Check { file } => {
            // The argument is not repeated, since it may be the token itself.
            let unreadable =
                |_| anyhow::anyhow!("expected a file that has a token of up to 32 KiB, or - for standard input");
            let token = file.map(|file| read_text(&file, TOKEN_BYTES_MAX).map_err(unreadable)).transpose()?;
            return check(client, token.map(|token| token.trim().trim_start_matches("Bearer ").to_owned())).await;
        }
    }
    Ok(Exit::Passed)
}

fn to_row(PersonListed { user, role, source, signed_in_unix_ms, is_suspended }: PersonListed) -> [String; 4] {
    let role = role.map_or_else(|| "none".to_owned(), |role| role.to_string());
    let role = if is_suspended { format!("{role}, suspended") } else { role };
    [user, role, source, signed_in_unix_ms.map_or_else(|| "-".to_owned(), format_time)]
}

async fn check(client: &ClusterClient, token: Option<String>) -> anyhow::Result<Exit> {
    let findings = client.check_access(token).await?;
    if findings.is_empty() {
        print_to_stderr("single sign-on is not configured: the masters have neither oidc nor pipelines\n");
    }
    for finding in &findings {
        let word = if finding.is_ok { "ok  " } else { "FAIL" };
        print_all(format!("{word} {}: {}\n", one_line(&finding.subject), one_line(&finding.text)))?;
    }
    let has_passed = !findings.is_empty() && findings.iter().all(|finding| finding.is_ok);
    Ok(if has_passed { Exit::Passed } else { Exit::Failed { code: 1 } })
}
