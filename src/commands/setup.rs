//! `akrida cluster init`, `akrida join` and `akrida cluster balancer`: they set this machine up.

use akrida_api::MasterUrl;
use akrida_api::enrollment::MasterLocation;
use akrida_client::{ClusterClient, RetryPolicy};
use akrida_cluster::exit::Exit;
use akrida_enrollment::MASTERS_NAME;
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_os::transient_error::TransientError;
use akrida_setup::balancer::{self, CertificateFiles, MastersTls, Site};
use akrida_setup::machine::Machine;
use akrida_setup::{init, join};
use anyhow::Context;

use crate::cli::{BalancerArgs, BalancerSource, Setup};

/// Where the shipped files expect the CA of masters that speak HTTPS.
const SHIPPED_CA: &str = "/etc/ssl/certs/masters-ca.pem";

pub(super) fn execute(setup: Setup) -> anyhow::Result<Exit> {
    actix_rt::System::new().block_on(async {
        match setup {
            Setup::Init(machine, options) => init::init(&machine, &options).await,
            Setup::Join(machine, options) => join::join(&machine, &options).await,
            Setup::Balancer(machine, source, arguments) => configure_balancer(&machine, source, arguments).await,
        }
    })?;
    Ok(Exit::Passed)
}

async fn configure_balancer(machine: &Machine, source: BalancerSource, arguments: BalancerArgs) -> anyhow::Result<()> {
    let BalancerArgs { kind, install, host, certificate, key, replace, .. } = arguments;
    if install {
        kind.installed_file()?;
    }
    let (has_joined, is_own) = (!matches!(source, BalancerSource::Login(_)), certificate.is_some());
    let is_refresh = matches!(source, BalancerSource::Certificate(_));
    let mut site = match source {
        BalancerSource::Token(master, token) => {
            balancer::join(machine, &master, &token, arguments.machine.name.as_deref(), replace).await?
        }
        BalancerSource::Certificate(masters) => balancer::refresh(machine, masters).await?,
        BalancerSource::Login(masters) => {
            let missing = "give the host by which people reach the balancer with --host, or a balancer's join token";
            ask_for_site(masters, host.clone().context(missing)?).await?
        }
    };
    if let Some(certificate) = certificate {
        site.certificate = Some(CertificateFiles { key: key.unwrap_or_else(|| certificate.clone()), certificate });
    } else if host.as_ref().is_some_and(|host| *host != site.host) {
        anyhow::bail!(
            "the cluster's certificate for a balancer is for {}; give --certificate for another --host",
            site.host
        );
    }
    site.host = host.unwrap_or(site.host);
    let text = kind.render(&site);
    if install { kind.install(&text) } else { print_all(text) }?;
    if let Some(files) = site.certificate.filter(|_| has_joined && is_own) {
        balancer::remember_certificate(machine, &site.host, &files)?;
    }
    match kind.find_installed().filter(|_| !install) {
        Some(file) => print_to_stderr(&format!("{file} is unchanged; add --install to replace it.\n")),
        None if is_refresh => balancer::confirm(machine).await?,
        None => {}
    }
    Ok(())
}

/// For a balancer whose certificates the operator brings.
async fn ask_for_site(masters: Vec<MasterUrl>, host: String) -> anyhow::Result<Site> {
    let is_https = masters.iter().any(MasterUrl::is_https);
    let client = ClusterClient::new(masters, RetryPolicy::default());
    let status = client.status().await.context(TransientError::new("cannot ask the cluster"))?;
    let has_own_ca = client.list_nodes().await.is_ok_and(|nodes| !nodes.is_empty());
    let name = if has_own_ca { MASTERS_NAME.to_owned() } else { host.clone() };
    if is_https {
        print_to_stderr(&format!(
            "The balancer expects the masters' CA in {SHIPPED_CA}, and the name {name} in their certificates.\n"
        ));
    }
    let masters = status.members.into_iter().map(|member| {
        MasterLocation { name: member.name, host: member.host, port: member.port, web_port: member.web_port }
            .with_port(member.web_port)
    });
    let masters_tls = is_https.then(|| MastersTls { ca: SHIPPED_CA.into(), name });
    Ok(Site { host, masters: masters.collect(), masters_tls, certificate: None })
}
