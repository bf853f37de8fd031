//! `akrida login`, `logout` and `whoami`.

use akrida_api::device_login::{DeviceGrant, PollDeviceLogin};
use akrida_api::{Identity, MasterUrl};
use akrida_client::{ClientError, ClusterClient, RetryPolicy, limits};
use akrida_cluster::exit::Exit;
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_text::one_line::one_line;

use super::ask_any;
use crate::cli::{LoginCommand, LoginFile, MASTERS_VARIABLE, StoredLogin};

pub(super) fn execute(masters: Vec<MasterUrl>, command: LoginCommand) -> anyhow::Result<Exit> {
    match command {
        LoginCommand::In { file, machine, overriding } => {
            // Before a client adds ports to them.
            let named = masters.clone();
            // A credential that cannot be stored is not asked for.
            file.update(|_| ())?;
            ask_any(masters, RetryPolicy::default(), async |client| {
                let exit = log_in(client, &file, &named, machine).await?;
                if let Some(name) = overriding.filter(|_| exit == Exit::Passed) {
                    print_to_stderr(&format!("Commands use {name} in place of this login while it is set.\n"));
                }
                Ok(exit)
            })
        }
        LoginCommand::Out(file) => log_out(&masters, &file),
        LoginCommand::Show { json } => ask_any(masters, retry_briefly(), async |client| {
            let identity = client.fetch_identity().await?;
            print_all(if json {
                format!("{:#}\n", serde_json::to_value(&identity)?)
            } else {
                describe(&identity) + "\n"
            })?;
            Ok(Exit::Passed)
        }),
    }
}

fn retry_briefly() -> RetryPolicy {
    RetryPolicy { total: limits::CLIENT_STATUS_PATIENCE, ..RetryPolicy::default() }
}

/// A client with this login, of those masters that it is for.
fn connect(masters: &[MasterUrl], login: &StoredLogin) -> ClusterClient {
    let reached = masters.iter().filter(|master| login.is_for(master)).map(|master| login.apply(master.clone()));
    ClusterClient::new(Vec::from_iter(reached), retry_briefly())
}

fn describe(identity: &Identity) -> String {
    format!("{} ({})", one_line(&identity.name), identity.role)
}

async fn log_in(client: &ClusterClient, file: &LoginFile, urls: &[MasterUrl], machine: String) -> anyhow::Result<Exit> {
    let masters = Vec::from_iter(urls.iter().map(MasterUrl::to_address));
    let answering = client.fetch_login_methods().await?.cluster_id.unwrap_or_default();
    let mut ids = client.list_cluster_ids().await;
    ids.insert(answering.clone());
    if ids.len() > 1 || answering.is_empty() {
        print_to_stderr(if ids.contains("") {
            "akrida: a login needs masters of release 0.5.0 or later, which have formed their cluster\n"
        } else {
            "akrida: these masters belong to several clusters; name the masters of one\n"
        });
        return Ok(Exit::Failed { code: 1 });
    }
    let DeviceGrant { token, identity } = await_confirmation(client, machine).await?;
    let list = masters.join(",");
    let is_replaced = |old: &String| masters.iter().any(|new| new.eq_ignore_ascii_case(old));
    let mut replaced = file.read().map_err(anyhow::Error::msg)?;
    replaced.retain(|login| login.masters.iter().all(is_replaced));
    file.update(|logins| {
        logins.iter_mut().for_each(|login| login.masters.retain(|old| !is_replaced(old)));
        logins.push(StoredLogin { cluster_id: answering, masters: masters.clone(), token });
    })?;
    for login in replaced {
        // If this fails, nobody has the credential any more, and it expires.
        let _ = connect(urls, &login).log_out().await;
    }
    print_to_stderr(&format!(
        "Signed in as {}. Commands use this login with --masters or {MASTERS_VARIABLE} set to {list}\n",
        describe(&identity)
    ));
    Ok(Exit::Passed)
}

async fn await_confirmation(client: &ClusterClient, machine: String) -> Result<DeviceGrant, ClientError> {
    let mut poll = PollDeviceLogin { machine, attempt: None };
    let begun = client.poll_login(&poll).await?;
    let page = if begun.page.starts_with('/') { client.find_url(&begun.page) } else { begun.page };
    print_to_stderr(&format!(
        "Open this page in any browser, and confirm the code {}:\n\n  {}\n\nWaiting...\n",
        one_line(&begun.code),
        one_line(&page)
    ));
    poll.attempt = Some(begun.attempt);
    loop {
        tokio::time::sleep(limits::LOGIN_POLL_EVERY).await;
        if let Some(granted) = client.poll_login(&poll).await?.granted {
            return Ok(granted);
        }
    }
}

/// The credential leaves this machine even if the cluster cannot be told.
fn log_out(masters: &[MasterUrl], file: &LoginFile) -> anyhow::Result<Exit> {
    let logins = file.read().map_err(anyhow::Error::msg)?;
    let is_own = |login: &StoredLogin| masters.iter().any(|master| login.is_for(master));
    let own = Vec::from_iter(logins.into_iter().filter(is_own));
    if own.is_empty() {
        print_to_stderr("You are not signed in to this cluster.\n");
        return Ok(Exit::Passed);
    }
    file.update(|logins| logins.retain(|login| !is_own(login)))?;
    ask_any(masters.to_vec(), retry_briefly(), async |_| {
        for login in &own {
            match connect(masters, login).log_out().await {
                Ok(()) | Err(ClientError::Refused { status: 401, .. }) => {}
                Err(error) => {
                    print_to_stderr(&format!(
                        "akrida: the credential is deleted, but its session lasts until it expires: {error}\n"
                    ));
                    return Ok(Exit::Failed { code: 1 });
                }
            }
        }
        print_to_stderr("Signed out.\n");
        Ok(Exit::Passed)
    })
}
