//! The certificates that a node has in use. Changed files are reloaded, unless they are worse than those in use.

use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};

use akrida_config::credentials::{TlsFiles, WebTlsFiles};
use akrida_config::{MasterConfig, WorkerConfig};
use akrida_enrollment::claims::Claims;
use akrida_os::wall_clock::read_machine_unix_s;
use akrida_readiness::certificates::Expiry;
use akrida_tls::expiry::{expiry_unix_s, read_validity};
use akrida_tls::node_certificate::{NodeCertificate, read_identity};
use akrida_transport::tls::{LinkTls, LinkTlsOptions};
use akrida_web::Https;
use akrida_wire::readiness::Problem;
use anyhow::Context;
use sha2::{Digest, Sha256};

/// A certificate and its key are rarely replaced at the same instant, so the first refusal is not reported.
const REFUSALS_REPORTED: u32 = 3;

pub(crate) struct Certificates {
    node: String,
    /// That of a master.
    host: Option<String>,
    link: Option<(TlsFiles, LinkTls)>,
    web: Option<(WebTlsFiles, Https)>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    link: Reloads,
    web: Reloads,
    certificate: Option<NodeCertificate>,
    expiry: Option<Expiry>,
    ca_expires_unix_s: Option<i64>,
}

/// What came of the changes of some files.
#[derive(Clone, Default)]
struct Reloads {
    in_use: [u8; 32],
    refusal: Option<String>,
    refusals: u32,
}

impl Certificates {
    pub(crate) fn of_master(config: &MasterConfig) -> anyhow::Result<Self> {
        let ca = config.tls.as_ref().map(|tls| tls.ca.as_path());
        let load_web = |files: &WebTlsFiles| anyhow::Ok((files.clone(), Https::load(files, ca)?));
        let web = config.web.tls.as_ref().map(load_web).transpose().context("cannot enable HTTPS on the web port")?;
        Self::load(&config.node.name, Some(&config.node.host), config.tls.as_ref(), web)
    }

    pub(crate) fn of_worker(config: &WorkerConfig) -> anyhow::Result<Self> {
        Self::load(&config.node_id, None, config.tls.as_ref(), None)
    }

    fn load(
        node: &str,
        host: Option<&str>,
        files: Option<&TlsFiles>,
        web: Option<(WebTlsFiles, Https)>,
    ) -> anyhow::Result<Self> {
        let mut state = State::default();
        state.link.in_use = hash_files(&list_link_files(files));
        state.web.in_use = hash_files(&list_web_files(web.as_ref().map(|(web, _)| web), files));
        let mut link = None;
        if let Some(files @ TlsFiles { ca, certificate, key }) = files {
            let (certificate, key) = (Some(certificate.clone()), Some(key.clone()));
            let options = LinkTlsOptions { ca_file: ca.clone(), certificate, key, mutual: true };
            link = Some((files.clone(), LinkTls::load(&options).context("cluster.tls")?));
            state.note_loaded(files, read_certificate(files).context("cluster.tls")?);
        }
        Ok(Self { node: node.to_owned(), host: host.map(str::to_owned), link, web, state: Mutex::new(state) })
    }

    pub(crate) fn link_tls(&self) -> Option<LinkTls> {
        self.link.as_ref().map(|(_, tls)| tls.clone())
    }

    pub(crate) fn https(&self) -> Option<Https> {
        self.web.as_ref().map(|(_, https)| https.clone())
    }

    /// Reads the files, which may block.
    pub(crate) fn reload_changed(&self) {
        let (mut link, mut web) = {
            let state = self.state();
            (state.link.clone(), state.web.clone())
        };
        let link_files = self.link.as_ref().map(|(files, _)| files);
        if let Some((files, tls)) = &self.link {
            link.follow("the cluster's links", &list_link_files(link_files), || self.reload_link(files, tls));
        }
        if let Some((files, https)) = &self.web {
            let is_shared = link_files.is_some_and(|link| link.certificate == files.certificate);
            let refusal = link.refusal.clone().filter(|_| is_shared);
            let reload = || refusal.map_or_else(|| reload_web(files, https), |why| Err(anyhow::Error::msg(why)));
            web.follow("the web port", &list_web_files(Some(files), link_files), reload);
        }
        let mut state = self.state();
        (state.link, state.web) = (link, web);
    }

    fn reload_link(&self, files: &TlsFiles, tls: &LinkTls) -> anyhow::Result<()> {
        let (new, old) = (read_certificate(files)?, self.state().certificate.clone());
        let verify = |certificate: &NodeCertificate| certificate.verify(self.host.as_deref(), read_machine_unix_s());
        // Other nodes may trust a CA that this one does not.
        if let Some(fault) =
            verify(&new).err().filter(|fault| old.is_none_or(|old| verify(&old).err().as_ref() != Some(fault)))
        {
            anyhow::bail!("{}: {fault}", files.certificate.display());
        }
        tls.reload()?;
        self.state().note_loaded(files, new);
        Ok(())
    }

    /// # Errors
    /// Why other nodes would refuse the certificate of the links.
    pub(crate) fn verify(&self) -> anyhow::Result<()> {
        let verified =
            self.state().certificate.as_ref().map(|own| own.verify(self.host.as_deref(), read_machine_unix_s()));
        verified.unwrap_or(Ok(())).map_err(anyhow::Error::msg).context("cluster.tls")
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn list_expiries(&self) -> impl Iterator<Item = (&'static str, Expiry)> {
        let is_own = |web: &WebTlsFiles| self.link.as_ref().is_none_or(|(link, _)| link.certificate != web.certificate);
        let web = self.web.as_ref().filter(|(files, _)| is_own(files)).and_then(|(_, https)| https.expires_unix_s());
        let fixed = |expires_unix_s| Expiry { expires_unix_s, renewed_lifetime_s: None };
        let state = self.state();
        let all = [
            ("cluster certificate", state.expiry),
            (CA, state.ca_expires_unix_s.map(fixed)),
            ("web certificate", web.map(fixed)),
        ];
        all.into_iter().filter_map(|(what, expiry)| Some((what, expiry?)))
    }

    pub(crate) fn first_expiry_unix_s(&self) -> Option<i64> {
        self.list_expiries().map(|(_, expiry)| expiry.expires_unix_s).min()
    }

    /// Certificates that expire, and files that were refused.
    pub(crate) fn find_problems(&self) -> Vec<Problem> {
        let check = |(what, expiry): (&str, Expiry)| {
            let problem = expiry.check(what, &self.node, read_machine_unix_s())?;
            // Nodes do not check the dates of a CA that they trust; other clients do.
            Some(Problem { is_blocking: problem.is_blocking && what != CA, ..problem })
        };
        let mut problems = Vec::from_iter(self.list_expiries().filter_map(check));
        let state = self.state();
        problems.extend(state.link.reported().or(state.web.reported()).map(|why| {
            let cause =
                format!("{} keeps its old certificate, and could not restart with the new files ({why})", self.node);
            Problem { is_blocking: self.host.is_some(), ..Problem::blocking("cannot_restart", cause, "correct them") }
        }));
        problems
    }
}

const CA: &str = "CA certificate";

impl State {
    fn note_loaded(&mut self, files: &TlsFiles, certificate: NodeCertificate) {
        let renewed_lifetime_s = Claims::read(certificate.leaf()).map(|claims| claims.lifetime_s.cast_signed());
        self.expiry = certificate.expires_unix_s().map(|expires_unix_s| Expiry { expires_unix_s, renewed_lifetime_s });
        self.ca_expires_unix_s = expiry_unix_s(&files.ca).ok();
        self.certificate = Some(certificate);
    }
}

impl Reloads {
    /// A refused change is tried again: a certificate may only not be valid yet.
    fn follow(&mut self, user: &str, files: &[&Path], reload: impl FnOnce() -> anyhow::Result<()>) {
        let in_use = hash_files(files);
        if in_use == self.in_use {
            (self.refusal, self.refusals) = (None, 0);
            return;
        }
        match reload() {
            Ok(()) => {
                tracing::info!("reloaded the certificate of {user}");
                *self = Self { in_use, refusal: None, refusals: 0 };
            }
            Err(error) => {
                (self.refusal, self.refusals) = (Some(format!("{error:#}")), self.refusals.saturating_add(1));
                if self.refusals == REFUSALS_REPORTED {
                    tracing::error!("the old certificate of {user} stays in use: {error:#}");
                }
            }
        }
    }

    fn reported(&self) -> Option<&str> {
        self.refusal.as_deref().filter(|_| self.refusals >= REFUSALS_REPORTED)
    }
}

fn read_certificate(TlsFiles { ca, certificate, key }: &TlsFiles) -> anyhow::Result<NodeCertificate> {
    Ok(NodeCertificate::read(ca, certificate, key)?)
}

fn reload_web(files: &WebTlsFiles, https: &Https) -> anyhow::Result<()> {
    let validity = read_validity(&read_identity(&files.certificate, &files.key)?.cert[0]);
    let is_same = validity.as_ref().map(|validity| *validity.end()) == https.expires_unix_s();
    let is_valid = validity.is_some_and(|validity| validity.contains(&read_machine_unix_s()));
    anyhow::ensure!(is_valid || is_same, "{}: certificate is not valid now", files.certificate.display());
    Ok(https.renew()?)
}

fn list_link_files(files: Option<&TlsFiles>) -> Vec<&Path> {
    Vec::from_iter(files.into_iter().flat_map(|files| [&*files.ca, &files.certificate, &files.key]))
}

/// Masters believe each other's web ports by the cluster's CA too.
fn list_web_files<'f>(web: Option<&'f WebTlsFiles>, link: Option<&'f TlsFiles>) -> Vec<&'f Path> {
    Vec::from_iter(web.into_iter().flat_map(|web| [&*web.certificate, &web.key]).chain(link.map(|link| &*link.ca)))
}

fn hash_files(files: &[&Path]) -> [u8; 32] {
    let read = |file: &&Path| std::fs::read(file).unwrap_or_default();
    files
        .iter()
        .map(read)
        .fold(Sha256::new(), |digest, bytes| digest.chain_update(Sha256::digest(bytes)))
        .finalize()
        .into()
}
