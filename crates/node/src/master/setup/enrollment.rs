//! Creates join tokens, enrolls their holders, and signs certificates.

use std::sync::Arc;
use std::time::Duration;

use akrida_api::enrollment::{CreateJoinToken, Join, JoinTokenCreated, Joined, MasterLocation, Renew, SecretText};
use akrida_config::master::defaults::{PRIORITY_FIRST, PRIORITY_STEP};
use akrida_config::network::{host_name, is_every_address};
use akrida_config::written::master_name;
use akrida_enrollment::authority::{BALANCER_LIFETIME_S, NodeKey, Request, Signer, compute_fingerprint};
use akrida_enrollment::claims::Claims;
use akrida_enrollment::identity::Identity;
use akrida_enrollment::keys::derive_setup_keys;
use akrida_enrollment::token::{Token, hash_secret};
use akrida_enrollment::{MASTERS_NAME, to_hex};
use akrida_os::wall_clock::{now_unix_ms, read_machine_unix_s};
use akrida_state::command::Command;
use akrida_state::enrollment::{
    Applicant, Authority, BalancerSetup, Enrollment, EnrollmentChange, EnrollmentRefusal, NodeRole,
};
use akrida_state::request::RequestKey;
use akrida_web::ControlError;
use anyhow::Context;
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::master::control::Control;

/// How long a joining master's port may take to answer.
const PORT_WAIT: Duration = Duration::from_secs(3);

const TOKEN_LIFETIME_MAX_S: u64 = 100 * 365 * 86_400;

impl Control {
    pub(super) async fn create_token(
        &self,
        wanted: CreateJoinToken,
        key: Option<RequestKey>,
    ) -> Result<JoinTokenCreated, ControlError> {
        if !(1..=TOKEN_LIFETIME_MAX_S).contains(&wanted.lifetime_s) {
            return Err(ControlError::Invalid("a join token is valid for 1 second to 100 years".to_owned()));
        }
        let enrollment = self.enrollment();
        let authority = require_authority(&enrollment)?;
        match &wanted.balancer {
            Some(host) => {
                let host = host_name(host).ok().filter(|host| host != MASTERS_NAME);
                let host = host.ok_or_else(|| ControlError::Invalid("invalid host name of the balancer".to_owned()))?;
                let authority = Authority { balancer: Some(host.into()), ..authority.clone() };
                self.propose(Command::Enrollment(EnrollmentChange::SetAuthority(authority))).await?;
            }
            None if wanted.role == NodeRole::Balancer && authority.balancer.is_none() => {
                return Err(ControlError::Invalid(
                    "name the host by which people reach the balancer, with --balancer".to_owned(),
                ));
            }
            None => {}
        }
        let token = Token::draw(wanted.role, compute_fingerprint(&authority.certificate).unwrap_or_default());
        self.propose_once(Command::Enrollment(token.to_change(Duration::from_secs(wanted.lifetime_s))), key).await?;
        let own = &self.settings.current().config.node;
        let master =
            MasterLocation { name: own.name.clone(), host: own.host.clone(), port: own.port, web_port: own.web_port };
        Ok(JoinTokenCreated { id: token.id.clone(), token: SecretText(token.expose()), master })
    }

    pub(super) async fn enroll(&self, join: Join, key: Option<RequestKey>) -> Result<Joined, ControlError> {
        let request = Request::parse(&join.request).map_err(|error| ControlError::Invalid(error.to_string()))?;
        let applicant = to_applicant(&join, &request).map_err(ControlError::Invalid)?;
        let checked = applicant.clone();
        let version = self.inspect(move |snapshot| {
            snapshot.state.check_applicant(&checked, now_unix_ms()).map(|_| snapshot.state.cluster_version())
        });
        let version = version.await?.map_err(|refusal| ControlError::Refused(refusal.into()))?;
        if join.role == NodeRole::Master && join.cluster_version < version {
            let version = env!("CARGO_PKG_VERSION");
            return Err(ControlError::Impossible(format!(
                "this program is too old for the cluster; install {version}"
            )));
        }
        let before = self.enrollment();
        let signer = self.open_signer(&before)?;
        let was_enrolled = before.nodes().get(&applicant.name).is_some_and(|node| node.key == applicant.key);
        if join.is_dry_run {
            return Ok(Joined { was_enrolled, ..self.describe_cluster(&before, &join.name)? });
        }
        if let Some(location) = join.location.as_ref().filter(|_| !was_enrolled) {
            let ports = [location.port, location.web_port].map(|port| self.check_port(location, port, &applicant.key));
            futures_util::future::try_join_all(ports).await?;
        }
        self.propose_once(Command::Enrollment(EnrollmentChange::Enroll(applicant)), key).await?;
        tracing::info!(name = %join.name, role = %join.role, "a machine has joined with a token");
        let config = &self.settings.current().config;
        let encryption_key = config.encryption_key.as_ref().filter(|_| join.role == NodeRole::Master);
        let encryption_key = encryption_key.map(|key| SecretText(key.expose().to_owned()));
        Ok(Joined {
            was_enrolled,
            encryption_key,
            ..self.issue(&signer, (&join.name, join.role), &request, true).await?
        })
    }

    /// A master that the leader cannot reach would never get its vote. Before it is enrolled, the joining program listens
    /// on its ports and answers with the fingerprint of its key.
    async fn check_port(&self, location: &MasterLocation, port: u16, key: &[u8; 32]) -> Result<(), ControlError> {
        let expected = to_hex(key);
        let ask = async {
            let mut answer = vec![0; expected.len()];
            let mut stream =
                TcpStream::connect((location.host.as_str(), port)).await.map_err(|error| error.to_string())?;
            let read = stream.read_exact(&mut answer).await;
            (read.is_ok() && answer == expected.as_bytes())
                .then_some(())
                .ok_or_else(|| "another program answers".to_owned())
        };
        timeout(PORT_WAIT, ask).await.unwrap_or_else(|_| Err("no answer".to_owned())).map_err(|why| {
            let (leader, address) = (self.identity().0, location.with_port(port));
            ControlError::Impossible(format!(
                "{leader} cannot reach this machine at {address} ({why}); open that port, or give the right --host"
            ))
        })
    }

    pub(super) async fn renew_certificate(&self, renew: Renew) -> Result<Joined, ControlError> {
        let request = Request::parse(&renew.request).map_err(|error| ControlError::Invalid(error.to_string()))?;
        self.issue(&self.open_signer(&self.enrollment())?, (&renew.name, renew.role), &request, renew.is_configured)
            .await
    }

    fn open_signer(&self, enrollment: &Enrollment) -> Result<Signer, ControlError> {
        let opened = Signer::open(require_authority(enrollment)?, &self.keys);
        opened.map_err(|error| ControlError::Impossible(format!("{} cannot sign: {error}", self.identity().0)))
    }

    async fn issue(
        &self,
        signer: &Signer,
        node: (&str, NodeRole),
        request: &Request,
        is_configured: bool,
    ) -> Result<Joined, ControlError> {
        let (enrollment, now_unix_s) = (self.enrollment(), (now_unix_ms() / 1_000).cast_signed());
        let certificate = sign(signer, &enrollment, node, request, now_unix_s);
        let certificate = certificate.map_err(|error| ControlError::Impossible(format!("{error:#}")))?;
        if let (name, NodeRole::Balancer) = node
            && is_configured
        {
            let masters = enrollment.masters().map(|(_, address)| address.clone()).collect();
            let setup =
                BalancerSetup { masters, certificate_expires_unix_s: now_unix_s + BALANCER_LIFETIME_S.cast_signed() };
            self.propose(Command::Enrollment(EnrollmentChange::NoteBalancer { name: name.into(), setup })).await?;
        }
        Ok(Joined { certificate: Some(certificate), ..self.describe_cluster(&enrollment, node.0)? })
    }

    fn describe_cluster(&self, enrollment: &Enrollment, applicant: &str) -> Result<Joined, ControlError> {
        let (authority, raft) = (require_authority(enrollment)?, self.raft_status().borrow().clone());
        let members = || raft.group.iter().flat_map(|group| &group.members);
        let taken = Vec::from_iter(
            members().filter_map(|member| member.priority).chain(raft.group.as_ref().map(|group| group.priority)),
        );
        let has_reported = |name: &Arc<str>| {
            *name == raft.name
                || members().any(|member| member.name.as_ref() == Some(name) && member.priority.is_some())
        };
        let unreported = enrollment.masters().filter(|(name, _)| &***name != applicant && !has_reported(name)).count();
        let free = (0..).map(|step| PRIORITY_FIRST - PRIORITY_STEP * step).take_while(|priority| *priority >= 0);
        Ok(Joined {
            certificate: None,
            ca: authority.certificate.to_string(),
            masters: list_masters(enrollment),
            reachable: self.there().iter().map(|master| master.name.to_string()).collect(),
            was_enrolled: true,
            is_connected: self.findings.workers.contains(applicant),
            clock_unix_ms: now_unix_ms(),
            balancer: authority.balancer.as_deref().map(str::to_owned),
            priority: free.filter(|priority| !taken.contains(priority)).nth(unreported).unwrap_or(0),
            encryption_key: None,
        })
    }

    /// Renews this master's certificate from its own replica, so that a cluster that was off for years needs no leader for
    /// it. Also remembers where the masters are. Writes to the disk.
    pub(crate) fn maintain_identity(&self, identity: &Identity) -> anyhow::Result<()> {
        let (enrollment, now_unix_s) = (self.enrollment(), read_machine_unix_s());
        let Some((authority, issued)) = enrollment.authority().zip(identity.read_issued()) else { return Ok(()) };
        // A replica that is behind its own join knows less than the files do.
        if enrollment.is_newer(issued.claims.serial) || !enrollment.admits(&issued.claims.name, issued.claims.serial) {
            return Ok(());
        }
        identity.write_masters(&list_masters(&enrollment))?;
        if !issued.is_renewal_due(now_unix_s) {
            return Ok(());
        }
        let request =
            Request::parse(&identity.read_key()?.as_ref().map(NodeKey::to_request).context("its key is gone")??)?;
        let signer = Signer::open(authority, &self.keys)?;
        let certificate = sign(&signer, &enrollment, (&issued.claims.name, NodeRole::Master), &request, now_unix_s)?;
        identity.write_certificate(&certificate, &authority.certificate)
    }

    /// Brings the key of the CA under the current encryption key.
    pub(crate) async fn reencrypt_authority(&self) -> Result<(), ControlError> {
        let enrollment = self.enrollment();
        let Some(authority) = enrollment.authority() else { return Ok(()) };
        let Some(encrypted_key) = derive_setup_keys(&self.keys).reencrypt(&authority.encrypted_key) else {
            return Ok(());
        };
        let authority = Authority { encrypted_key: encrypted_key.into(), ..authority.clone() };
        self.propose(Command::Enrollment(EnrollmentChange::SetAuthority(authority))).await.map(drop)
    }
}

fn require_authority(enrollment: &Enrollment) -> Result<&Authority, ControlError> {
    enrollment.authority().ok_or(ControlError::Refused(EnrollmentRefusal::NoAuthority.into()))
}

fn list_masters(enrollment: &Enrollment) -> Vec<MasterLocation> {
    enrollment.masters().map(|(name, address)| MasterLocation::new(name, address)).collect()
}

fn to_applicant(join: &Join, request: &Request) -> Result<Applicant, String> {
    master_name(&join.name).map_err(|_| "invalid name; allowed: letters, digits, dots, `-` and `_`")?;
    if let Some(MasterLocation { host, port, web_port, .. }) = &join.location
        && (host_name(host)? != *host || is_every_address(host) || *port == 0 || *web_port == 0 || port == web_port)
    {
        return Err("a master needs a host that others can reach, and two different ports".to_owned());
    }
    if join.location.is_some() != (join.role == NodeRole::Master) {
        return Err("a master has a location, and no other node has".to_owned());
    }
    Ok(Applicant {
        name: join.name.as_str().into(),
        role: join.role,
        key: request.fingerprint(),
        token: hash_secret(&join.secret.0),
        address: join.location.as_ref().map(MasterLocation::to_address),
        replaces: join.replaces,
    })
}

/// Only for the key with which that node has joined.
fn sign(
    signer: &Signer,
    enrollment: &Enrollment,
    (name, role): (&str, NodeRole),
    request: &Request,
    now_unix_s: i64,
) -> anyhow::Result<String> {
    let node = enrollment.nodes().get(name).filter(|node| node.role == role && node.key == request.fingerprint());
    let (node, authority) =
        node.zip(enrollment.authority()).context("this node is not in the cluster; join with a token")?;
    let lifetime_s = if role == NodeRole::Balancer { BALANCER_LIFETIME_S } else { authority.lifetime_s };
    signer.sign(request, &Claims::from_node(name, node, lifetime_s), authority.balancer.as_deref(), now_unix_s)
}
