//! The exchange by which a master, a worker or a balancer gets its first certificate.

use std::fs;
use std::time::{Duration, Instant};

use akrida_api::enrollment::{Join, Joined, MasterLocation, SecretText};
use akrida_enrollment::authority::NodeKey;
use akrida_enrollment::client::{EnrollClient, EnrollError};
use akrida_enrollment::identity::Identity;
use akrida_enrollment::token::Token;
use akrida_os::transient_error::TransientError;
use akrida_os::wall_clock::read_machine_unix_ms;
use akrida_state::cluster_version;
use anyhow::{Context, bail};
use tokio::time::sleep;

use crate::machine::Machine;

/// A clock that is further off would soon misjudge certificates, and makes the node's log useless.
const CLOCK_SKEW_MAX_MS: u64 = 60_000;

/// How long a cluster without a leader is waited for.
const PATIENCE: Duration = Duration::from_secs(20);
const RETRY_PAUSE: Duration = Duration::from_millis(500);

/// A machine that the cluster would admit. Nothing has changed so far, here or there.
pub(crate) struct Application<'a> {
    machine: &'a Machine,
    identity: Identity,
    client: EnrollClient,
    master: &'a str,
    request: Join,
    pub(crate) key: NodeKey,
    pub(crate) cluster: Joined,
}

/// Who wants to join.
pub(crate) struct Applicant<'a> {
    pub(crate) token: &'a Token,
    pub(crate) name: String,
    pub(crate) location: Option<MasterLocation>,
    pub(crate) replaces: bool,
}

impl<'a> Application<'a> {
    /// `master` is the host and port of a web port.
    pub(crate) async fn check(machine: &'a Machine, master: &'a str, applicant: Applicant<'_>) -> anyhow::Result<Self> {
        let Applicant { token, name, location, replaces } = applicant;
        let identity = machine.identity(token.role);
        if identity.read_issued().is_some() && identity.read_ca_fingerprint().as_ref() != Some(&token.ca) {
            bail!(
                "this machine belongs to another cluster than the token; to leave that, move {} away",
                identity.directory().display()
            );
        }
        let mut key = identity.read_key()?.map_or_else(NodeKey::generate, Ok)?;
        let (client, secret, role) = (EnrollClient::new(&token.ca)?, SecretText(token.secret.clone()), token.role);
        let mut request = Join {
            secret,
            role,
            name,
            request: key.to_request()?,
            location,
            cluster_version: cluster_version::NEWEST,
            replaces,
            is_dry_run: true,
        };
        let cluster = ask(&client, master, &request).await.map_err(to_error)?;
        let ahead_ms = read_machine_unix_ms().wrapping_sub(cluster.clock_unix_ms).cast_signed();
        if ahead_ms.unsigned_abs() > CLOCK_SKEW_MAX_MS {
            let (seconds, direction) =
                (ahead_ms.unsigned_abs() / 1_000, if ahead_ms > 0 { "ahead of" } else { "behind" });
            bail!(TransientError::new(format!(
                "the clock of this machine is {seconds} s {direction} the cluster's; set it by NTP"
            )));
        }
        if !cluster.was_enrolled && identity.read_issued().is_some() {
            // Whoever has a copy of a removed node's key must not come back with it.
            key = NodeKey::generate()?;
        }
        (request.request, request.is_dry_run) = (key.to_request()?, false);
        Ok(Self { machine, identity, client, master, request, key, cluster })
    }

    /// Uses the token. The key is on the disk before, so that an interrupted join is recognised when it is repeated.
    pub(crate) async fn submit(self) -> anyhow::Result<Joined> {
        let (identity, role) = (&self.identity, self.request.role);
        let created =
            identity.directory().ancestors().take_while(|directory| !directory.exists()).last().map(ToOwned::to_owned);
        self.machine.create_directories(role)?;
        if !self.cluster.was_enrolled && identity.certificate_file().exists() {
            fs::remove_file(identity.certificate_file())?;
        }
        identity.write_key(&self.key)?;
        let joined = match ask(&self.client, self.master, &self.request).await {
            Ok(joined) => joined,
            Err(error @ EnrollError::Refused(_)) if !self.cluster.was_enrolled => {
                fs::remove_file(identity.key_file())?;
                let empty = identity
                    .directory()
                    .ancestors()
                    .take_while(|path| created.as_ref().is_some_and(|top| path.starts_with(top)));
                // One that something else has filled meanwhile stays.
                empty.for_each(|directory| drop(fs::remove_dir(directory)));
                return Err(to_error(error));
            }
            Err(error) => return Err(to_error(error).context("the join may be incomplete, so repeat this command")),
        };
        identity.write_masters(&joined.masters)?;
        identity.write_certificate(
            joined.certificate.as_deref().context("the master has sent no certificate")?,
            &joined.ca,
        )?;
        self.machine.publish_ca(&joined.ca)?;
        Ok(joined)
    }
}

async fn ask(client: &EnrollClient, master: &str, request: &Join) -> Result<Joined, EnrollError> {
    let deadline = Instant::now() + PATIENCE;
    loop {
        match client.join(master, request).await {
            Err(EnrollError::Unavailable(_)) if Instant::now() < deadline => sleep(RETRY_PAUSE).await,
            done => return done,
        }
    }
}

fn to_error(error: EnrollError) -> anyhow::Error {
    TransientError::new(error.to_string()).into()
}
