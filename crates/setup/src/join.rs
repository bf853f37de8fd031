//! `akrida join`: makes this machine a master or a worker, as its token says.

use std::time::{Duration, Instant};

use akrida_api::MasterRole;
use akrida_api::enrollment::{Joined, MasterLocation};
use akrida_client::{ClusterClient, RetryPolicy};
use akrida_config::master::defaults;
use akrida_config::written::worker_tag;
use akrida_enrollment::to_hex;
use akrida_enrollment::token::Token;
use akrida_os::stdio::print_to_stderr;
use akrida_os::transient_error::TransientError;
use akrida_state::enrollment::NodeRole;
use anyhow::{Context, anyhow, bail};
use futures_util::future::try_join_all;
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};

use crate::config_text::{find_listen_host, render_master, render_worker};
use crate::enroll::{Applicant, Application};
use crate::local::LocalAccess;
use crate::machine::{Machine, choose_host, has_content, replace_keeping};

const CONNECT_WAIT: Duration = Duration::from_secs(5);

/// How long a master may take to catch up and get its vote.
const VOTE_WAIT: Duration = Duration::from_secs(120);
const VOTE_POLL: Duration = Duration::from_millis(250);

/// How a master is reached. Each has a default.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Placement {
    pub host: Option<String>,
    pub port: Option<u16>,
    pub web_port: Option<u16>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JoinOptions {
    /// The host and port of a master's web port.
    pub master: String,
    pub token: Token,
    pub name: Option<String>,
    pub placement: Placement,
    pub tags: Vec<String>,
    pub replaces: bool,
}

impl Placement {
    /// A machine that has joined keeps what it had. `peer` is any address on the route to the other masters.
    pub(crate) fn to_location(&self, machine: &Machine, name: &str, peer: &str) -> anyhow::Result<MasterLocation> {
        let old = machine.identity(NodeRole::Master).read_issued().and_then(|issued| issued.claims.address);
        let location = MasterLocation {
            name: name.to_owned(),
            host: choose_host(self.host.as_deref().or(old.as_ref().map(|old| &*old.host)), peer)?,
            port: self.port.or(old.as_ref().map(|old| old.port)).unwrap_or(defaults::PORT),
            web_port: self.web_port.or(old.as_ref().map(|old| old.web_port)).unwrap_or(defaults::WEB_PORT),
        };
        anyhow::ensure!(location.port != location.web_port, "--port and --web-port must differ");
        Ok(location)
    }
}

/// # Errors
/// Why the machine has not joined, or its service has not started.
pub async fn join(machine: &Machine, options: &JoinOptions) -> anyhow::Result<()> {
    let JoinOptions { master, token, .. } = options;
    let (role, is_master) = (token.role, token.role == NodeRole::Master);
    check_options(options)?;
    machine.check_writable(role)?;
    let name = machine.choose_name(options.name.as_deref(), role)?;
    let earlier =
        machine.identity(role).read_issued().map(|issued| issued.claims.name).filter(|earlier| *earlier != name);
    if let Some(earlier) = earlier {
        let directory = machine.identity(role);
        bail!(
            "this machine has joined as {earlier}; to rename it, remove it from the cluster, and move {} away",
            directory.directory().display()
        );
    }
    let location = is_master.then(|| options.placement.to_location(machine, &name, master)).transpose()?;
    let applicant = Applicant { token, name: name.clone(), location: location.clone(), replaces: options.replaces };
    let application = Application::check(machine, master, applicant).await?;
    let (was_enrolled, data) = (application.cluster.was_enrolled, machine.state_directory().join(&name));
    if is_master && !was_enrolled && has_content(&data) {
        bail!(
            "{} has the data of an earlier master, which is not overwritten; stop that, and move it away",
            data.display()
        );
    }
    check_masters(&application.cluster).await?;
    let joined = match location.as_ref().filter(|_| !was_enrolled) {
        None => application.submit().await?,
        Some(location) => {
            let (listeners, fingerprint) = (listen(location).await?, to_hex(&application.key.fingerprint()));
            tokio::select! {
                joined = application.submit() => joined?,
                error = answer(&listeners, &fingerprint) => return Err(error),
            }
        }
    };
    if is_master {
        let key = joined.encryption_key.as_ref().context("the master has sent no encryption key")?;
        replace_keeping(&machine.encryption_key_file(), &format!("{}\n", key.0))?;
    }
    let is_repeated = was_enrolled && machine.has_joined(role);
    if !is_repeated {
        let render_master = |location| render_master(machine, location, joined.priority);
        let text = location.as_ref().map_or_else(|| render_worker(machine, &name, &options.tags), render_master);
        replace_keeping(&machine.config_file(role), &text)?;
    }
    print_to_stderr(&format!(
        "{name} {} as a {role}.\n",
        if is_repeated { "had already joined" } else { "has joined" }
    ));
    if machine.has_joined(NodeRole::Master) && machine.has_joined(NodeRole::Worker) && !is_repeated {
        print_to_stderr("A worker shares this machine with a master, so its locustfiles can read the master's keys.\n");
    }
    // After a restore, a worker that runs still waits for the cluster that was lost.
    if machine.start(role, !is_repeated || !is_master && !joined.is_connected)? && is_master {
        await_vote(machine, &name).await?;
    }
    Ok(())
}

fn check_options(options: &JoinOptions) -> anyhow::Result<()> {
    match options.token.role {
        NodeRole::Balancer => bail!("this is the token of a balancer; give it to 'akrida cluster balancer'"),
        NodeRole::Master if !options.tags.is_empty() || options.replaces => {
            bail!("--worker-tags and --replace are for workers, and this is the token of a master")
        }
        NodeRole::Worker if options.placement != Placement::default() => {
            bail!("--host, --port and --web-port are for masters, and this is the token of a worker")
        }
        _ => options
            .tags
            .iter()
            .try_for_each(|tag| worker_tag(tag).map(drop).map_err(|reason| anyhow!("--worker-tags: {reason}"))),
    }
}

/// A node that reaches only some masters would fail at the next failover. Masters that are down keep nobody out.
async fn check_masters(cluster: &Joined) -> anyhow::Result<()> {
    let running = cluster.masters.iter().filter(|master| cluster.reachable.contains(&master.name));
    let checks =
        running.flat_map(|master| [(master, master.port), (master, master.web_port)]).map(async |(master, port)| {
            let connected = timeout(CONNECT_WAIT, TcpStream::connect((master.host.as_str(), port))).await;
            connected
                .map_err(|_| "no answer".to_owned())
                .and_then(|stream| stream.map_err(|error| error.to_string()))
                .map_err(|why| {
                    TransientError::new(format!(
                        "cannot reach {} at {} ({why}); open that port",
                        master.name,
                        master.with_port(port)
                    ))
                })
        });
    Ok(try_join_all(checks).await.map(drop)?)
}

/// Takes the ports of a master that is not running yet.
pub(crate) async fn listen(location: &MasterLocation) -> anyhow::Result<[TcpListener; 2]> {
    let bind = async |port, option| {
        let bound = TcpListener::bind((find_listen_host(&location.host), port)).await;
        bound.map_err(|error| {
            TransientError::new(format!("cannot listen on port {port} ({error}); free it, or give {option}"))
        })
    };
    Ok([bind(location.port, "--port").await?, bind(location.web_port, "--web-port").await?])
}

/// Shows the leader that it reaches this very machine.
async fn answer(listeners: &[TcpListener; 2], fingerprint: &str) -> anyhow::Error {
    loop {
        let accepted = tokio::select! {
            accepted = listeners[0].accept() => accepted,
            accepted = listeners[1].accept() => accepted,
        };
        match accepted {
            // A caller that has gone needs no answer.
            Ok((mut stream, _)) => drop(stream.write_all(fingerprint.as_bytes()).await),
            Err(error) => return error.into(),
        }
    }
}

async fn await_vote(machine: &Machine, name: &str) -> anyhow::Result<()> {
    let masters = LocalAccess::of_joined(machine)?.to_urls()?;
    let (client, deadline) = (ClusterClient::new(masters, RetryPolicy::default()), Instant::now() + VOTE_WAIT);
    loop {
        let status = client.status().await?;
        if status.members.iter().any(|member| {
            member.name == name && member.role != MasterRole::Waiting && member.is_reachable != Some(false)
        }) {
            let voters = status.quorum().voters;
            let advice = if voters < 3 { " Add a third, so that the cluster survives the loss of one." } else { "" };
            print_to_stderr(&format!("It has caught up, and the cluster has {voters} masters.{advice}\n"));
            return Ok(());
        }
        if Instant::now() >= deadline {
            bail!(TransientError::new(format!("{name} has no vote yet; 'akrida cluster status' shows why")));
        }
        sleep(VOTE_POLL).await;
    }
}
