//! `akrida cluster token`, `nodes` and `config`: who may join, who has, and the settings that masters share.

use std::path::Path;

use akrida_api::enrollment::{CreateJoinToken, SecretText};
use akrida_api::settings::{ApplySettings, SettingChanged, SettingsApplied};
use akrida_client::ClusterClient;
use akrida_config::limits::CONFIG_BYTES_MAX;
use akrida_config::shared;
use akrida_enrollment::token::Token;
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_report::table::{self, Column};
use akrida_setup::init::format_command;
use akrida_text::one_line::one_line;

use crate::cli::{ConfigCommand, TokenCommand, read_text};

pub(super) async fn manage_tokens(client: &ClusterClient, command: TokenCommand) -> anyhow::Result<()> {
    match command {
        TokenCommand::Create { role, lifetime, balancer } => {
            let is_new_balancer = balancer.is_some();
            let created = client
                .create_join_token(&CreateJoinToken { role, lifetime_s: lifetime.as_secs().max(1), balancer })
                .await?;
            print_to_stderr(&format!("Use this token with: {}\n", format_command(&created.master, role, "TOKEN")));
            if is_new_balancer {
                print_to_stderr("Add that machine's address to trusted_proxies with 'akrida cluster config'.\n");
            }
            print_all(format!("{}\n", created.token.0))
        }
        TokenCommand::List { json: true } => {
            print_all(format!("{:#}\n", serde_json::to_value(client.list_join_tokens().await?)?))
        }
        TokenCommand::List { json: false } => {
            let rows = client.list_join_tokens().await?.into_iter().map(|token| {
                let state = token.used_by.map_or(token.state, |name| format!("used by {name}"));
                [token.id, token.role, format_time(token.expires_unix_ms), state]
            });
            print_table(["ID", "ROLE", "EXPIRES", "STATE"], rows)
        }
        TokenCommand::Revoke { id } => {
            // A whole token must reach no log.
            let id = id.parse::<Token>().map_or(id, |token| token.id);
            client.revoke_join_token(&id).await?;
            print_to_stderr(&format!("token {id} is revoked\n"));
            Ok(())
        }
    }
}

pub(super) async fn list_nodes(client: &ClusterClient, json: bool) -> anyhow::Result<()> {
    let nodes = client.list_nodes().await?;
    if json {
        return print_all(format!("{:#}\n", serde_json::to_value(nodes)?));
    }
    print_table(
        ["NAME", "ROLE", "JOINED"],
        nodes.into_iter().map(|node| [node.name, node.role, format_time(node.joined_unix_ms)]),
    )
}

pub(super) fn print_table<const N: usize>(
    headers: [&str; N],
    rows: impl Iterator<Item = [String; N]>,
) -> anyhow::Result<()> {
    print_all(table::render(&[Column::TEXT; N], std::iter::once(headers.map(str::to_owned)).chain(rows)))
}

pub(super) fn format_time(unix_ms: u64) -> String {
    let time = jiff::Timestamp::from_millisecond(unix_ms.cast_signed());
    time.map_or_else(|_| "?".to_owned(), |time| time.strftime("%Y-%m-%d %H:%M UTC").to_string())
}

pub(super) async fn manage_settings(client: &ClusterClient, command: ConfigCommand) -> anyhow::Result<()> {
    let wanted = match command {
        ConfigCommand::Show => {
            let shown = client.show_settings().await?;
            let mut source = shared::format_version_line(shown.version);
            if shown.follows_files {
                source += "\n# The masters follow their own files, and these are the leader's settings.";
            }
            return print_all(format!(
                "{source}\n# 'akrida cluster config apply FILE' replaces them all; *** keeps a secret.\n{}",
                shown.text
            ));
        }
        ConfigCommand::Apply { file, dry_run } => read_settings(&file, dry_run)?,
        ConfigCommand::Reset => {
            ApplySettings { text: None, file: String::new(), variables: [].into(), is_dry_run: false }
        }
    };
    let SettingsApplied { version, changes, pending } = client.apply_settings(&wanted).await?;
    print_all(String::from_iter(changes.iter().map(format_change)))?;
    print_to_stderr(&match (wanted.is_dry_run, wanted.text) {
        (true, _) if changes.is_empty() => "The file is valid, and would change nothing.\n".to_owned(),
        (true, _) => "The file is valid. Nothing has changed.\n".to_owned(),
        (false, None) => "The masters follow their own files.\n".to_owned(),
        (false, Some(_)) => format!("Version {version} of the shared settings is in effect.\n"),
    });
    if !pending.is_empty() {
        print_to_stderr(&format!("warning: not yet on {}; 'akrida cluster status' shows why\n", pending.join(", ")));
    }
    Ok(())
}

fn read_settings(file: &Path, is_dry_run: bool) -> anyhow::Result<ApplySettings> {
    let text = read_text(file, CONFIG_BYTES_MAX).map_err(anyhow::Error::msg)?;
    let read = |name: String| std::env::var(&name).ok().map(|value| (name, SecretText(value)));
    let variables = shared::list_variables(&text).into_iter().filter_map(read).collect();
    Ok(ApplySettings { text: Some(SecretText(text)), file: file.display().to_string(), variables, is_dry_run })
}

fn format_change(SettingChanged { key, old, new }: &SettingChanged) -> String {
    let lines = [('-', old), ('+', new)].into_iter().filter_map(|(sign, value)| Some((sign, value.as_ref()?)));
    lines.map(|(sign, value)| format!("{sign} {}: {}\n", one_line(key), one_line(value))).collect()
}
