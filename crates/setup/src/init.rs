//! `akrida cluster init`: creates a cluster of one master, empty or from a backup, without a master running.
//!
//! The data directory is built under another name. Writing the configuration is the point from which a repeated command
//! only finishes what is left.

use std::fs;
use std::net::ToSocketAddrs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use akrida_api::WEB_PORT;
use akrida_api::enrollment::MasterLocation;
use akrida_config::credentials::{HashedCredentials, WebUser};
use akrida_config::limits::CONFIG_BYTES_MAX;
use akrida_config::master::defaults::PRIORITY_FIRST;
use akrida_config::secret::Secret;
use akrida_config::{NodeConfig, shared};
use akrida_encryption::Keyring;
use akrida_enrollment::authority::{self, NodeKey, Request, Signer, compute_fingerprint};
use akrida_enrollment::claims::Claims;
use akrida_enrollment::draw_hex;
use akrida_enrollment::identity::write_atomically;
use akrida_enrollment::keys::derive_setup_keys;
use akrida_enrollment::token::{DEFAULT_LIFETIME, Token, hash_secret};
use akrida_node::master::restore::Founding;
use akrida_os::file::read_up_to;
use akrida_os::stdio::{print_all, print_to_stderr};
use akrida_os::wall_clock::read_machine_unix_s;
use akrida_state::cluster_version;
use akrida_state::command::Command;
use akrida_state::enrollment::{Applicant, Authority, EnrollmentChange, NodeRole};
use akrida_state::shared_settings::SettingsChange;
use akrida_text::line_break::without_line_break;
use akrida_text::text_file;
use anyhow::{Context, anyhow, bail};

use crate::config_text::render_master;
use crate::join::{Placement, listen};
use crate::machine::{Machine, has_content, replace_keeping};

/// How long the certificates of masters and workers are valid, unless the operator says otherwise.
const CERTIFICATE_LIFETIME: Duration = Duration::from_secs(90 * 86_400);

/// An address that is reserved for documentation, and so lies on the default route.
const ANY_REMOTE: &str = "192.0.2.1:9";

const ADMIN: &str = "admin";

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct InitOptions {
    pub name: Option<String>,
    pub placement: Placement,
    /// The host by which people will reach the load balancer.
    pub balancer: Option<String>,
    pub allows_drills: bool,
    pub certificate_lifetime: Option<Duration>,
    pub backup: Option<PathBuf>,
    pub encryption_key_file: Option<PathBuf>,
}

/// # Errors
/// Why there is no cluster, or its service has not started.
pub async fn init(machine: &Machine, options: &InitOptions) -> anyhow::Result<()> {
    machine.check_writable(NodeRole::Master)?;
    let identity = machine.identity(NodeRole::Master);
    let (staged, output) = (identity.directory().join("new-data"), identity.directory().join("new-secrets"));
    let joined_as =
        identity.read_issued().filter(|_| machine.has_joined(NodeRole::Master)).map(|issued| issued.claims.name);
    let name = joined_as.clone().map_or_else(|| machine.choose_name(options.name.as_deref(), NodeRole::Master), Ok)?;
    let mut data = machine.state_directory().join(&name);
    let is_unfinished = joined_as.is_some() && output.exists();
    if has_content(&data) && (joined_as.is_none() || options.backup.is_some() && !is_unfinished) {
        bail!("{} has the data of a master, which is not overwritten; stop that, and move it away", data.display());
    } else if has_content(&data) && !is_unfinished {
        print_to_stderr(&format!(
            "{name} is a master already, and nothing has changed. 'akrida cluster token create' makes tokens, and 'akrida \
             cluster config' changes the settings.\n"
        ));
    } else if joined_as.is_some() && !is_unfinished && options.backup.is_none() {
        let file = machine.config_file(NodeRole::Master);
        bail!("this machine has joined a cluster as {name}; to create a new one, move {} away", file.display());
    } else if !is_unfinished {
        let name = machine.choose_name(options.name.as_deref(), NodeRole::Master)?;
        data = machine.state_directory().join(&name);
        anyhow::ensure!(!has_content(&data), "{} is not empty, and is not overwritten", data.display());
        let location = options.placement.to_location(machine, &name, ANY_REMOTE)?;
        drop(listen(&location).await?);
        create(machine, options, &location, (&staged, &output))?;
    }
    if staged.exists() {
        fs::rename(&staged, &data).with_context(|| format!("cannot create {}", data.display()))?;
        fs::File::open(machine.state_directory())?.sync_all()?;
    }
    if let Ok(text) = fs::read_to_string(&output) {
        print_all(text)?;
        fs::remove_file(&output)?;
    }
    machine.start(NodeRole::Master, false).map(drop)
}

/// Everything is decided before the first file is written.
fn create(
    machine: &Machine,
    options: &InitOptions,
    own: &MasterLocation,
    (staged, output): (&Path, &Path),
) -> anyhow::Result<()> {
    let MasterLocation { name, host, port, web_port } = own.clone();
    let node = NodeConfig { name, host, port, web_port, priority: PRIORITY_FIRST };
    let mut founding =
        options.backup.as_deref().map_or_else(|| Ok(Founding::new(&node)), |file| Founding::open(file, &node))?;
    let key_file = options
        .encryption_key_file
        .clone()
        .or_else(|| Some(machine.encryption_key_file()).filter(|file| file.exists()));
    let encryption_key = key_file.as_deref().map_or_else(|| Ok(draw_hex(32)), read_encryption_key)?;
    let keys = Keyring::derive(Some(&encryption_key), []);
    if let Some(file) = options.encryption_key_file.as_ref().filter(|_| !founding.can_read_setup(&keys)) {
        bail!("{} is not the encryption key of that backup", file.display());
    }
    founding.forget_unreadable_setup(&keys);
    founding.apply(Command::RaiseVersion(cluster_version::NEWEST))?;
    let authority = set_authority(&mut founding, options, &keys)?;
    let (key, certificate) = enroll_founder(&mut founding, own, &authority, &keys)?;
    let password = set_settings(&mut founding, options, &keys)?;
    let text = describe(machine, own, &authority, password, &create_tokens(&mut founding, &authority)?);

    let identity = machine.identity(NodeRole::Master);
    machine.create_directories(NodeRole::Master)?;
    // An earlier configuration would make an interrupted command look finished.
    let config = machine.config_file(NodeRole::Master);
    if machine.has_joined(NodeRole::Master) {
        replace_keeping(&config, "")?;
        fs::remove_file(&config)?;
    }
    if staged.exists() {
        fs::remove_dir_all(staged)?;
    }
    founding.write(staged, &keys)?;
    replace_keeping(&machine.encryption_key_file(), &format!("{encryption_key}\n"))?;
    identity.write_key(&key)?;
    identity.write_masters(std::slice::from_ref(own))?;
    identity.write_certificate(&certificate, &authority.certificate)?;
    machine.publish_ca(&authority.certificate)?;
    write_atomically(output, &text)?;
    replace_keeping(&config, &render_master(machine, own, PRIORITY_FIRST))
}

fn read_encryption_key(file: &Path) -> anyhow::Result<String> {
    let bytes = read_up_to(file, CONFIG_BYTES_MAX).with_context(|| format!("cannot read {}", file.display()))?;
    let text = text_file::decode(&bytes).map_err(|error| anyhow!("{}: {error}", file.display()))?;
    let key = without_line_break(&text);
    anyhow::ensure!(!key.is_empty(), "{} is empty", file.display());
    Ok(key.to_owned())
}

/// That of the backup, or else a new one.
fn set_authority(founding: &mut Founding, options: &InitOptions, keys: &Keyring) -> anyhow::Result<Authority> {
    let create = || authority::create(keys, CERTIFICATE_LIFETIME.as_secs(), read_machine_unix_s());
    let mut authority = founding.state().enrollment().authority().cloned().map_or_else(create, Ok)?;
    authority.lifetime_s = options.certificate_lifetime.map_or(authority.lifetime_s, |lifetime| lifetime.as_secs());
    authority.balancer = options.balancer.as_deref().map(Into::into).or(authority.balancer);
    founding.apply(Command::Enrollment(EnrollmentChange::SetAuthority(authority.clone())))?;
    Ok(authority)
}

/// The first master joins as every other one does.
fn enroll_founder(
    founding: &mut Founding,
    own: &MasterLocation,
    authority: &Authority,
    keys: &Keyring,
) -> anyhow::Result<(NodeKey, String)> {
    let (key, token) = (NodeKey::generate()?, Token::draw(NodeRole::Master, String::new()));
    let applicant = Applicant {
        name: own.name.as_str().into(),
        role: NodeRole::Master,
        key: key.fingerprint(),
        token: hash_secret(&token.secret),
        address: Some(own.to_address()),
        replaces: false,
    };
    let remove = EnrollmentChange::Remove { name: own.name.as_str().into() };
    for change in [remove, token.to_change(DEFAULT_LIFETIME), EnrollmentChange::Enroll(applicant)] {
        founding.apply(Command::Enrollment(change))?;
    }
    let node =
        founding.state().enrollment().nodes().get(own.name.as_str()).context("the first master is not enrolled")?;
    let (claims, request) =
        (Claims::from_node(&own.name, node, authority.lifetime_s), Request::parse(&key.to_request()?)?);
    Ok((key, Signer::open(authority, keys)?.sign(&request, &claims, None, read_machine_unix_s())?))
}

/// Those of the backup, or else the defaults. Returns the password of a new admin.
fn set_settings(founding: &mut Founding, options: &InitOptions, keys: &Keyring) -> anyhow::Result<Option<String>> {
    let (keys, stored) = (derive_setup_keys(keys), founding.state().settings().clone());
    let text = stored
        .encrypted
        .and_then(|encrypted| keys.decrypt(encrypted.as_bytes()))
        .unwrap_or_else(|| b"master: {}".into());
    let read = shared::read("the backup's settings", &String::from_utf8(text)?, &|_| None, None);
    let mut settings = read.map_err(|problems| anyhow!("{}", problems[0]))?;
    settings.drills.is_enabled |= options.allows_drills;
    if let Some(balancer) = &options.balancer {
        let addresses = Vec::from_iter((balancer.as_str(), 0).to_socket_addrs().into_iter().flatten());
        if addresses.is_empty() {
            print_to_stderr(&format!(
                "{balancer} has no address yet; add it to trusted_proxies with 'akrida cluster config' later.\n"
            ));
        }
        for proxy in addresses.iter().filter_map(|address| address.ip().to_string().parse().ok()) {
            settings.web.trusted_proxies.extend((!settings.web.trusted_proxies.contains(&proxy)).then_some(proxy));
        }
    }
    let password = settings.web.list_accounts().is_empty().then(|| draw_hex(12));
    if let Some(password) = &password {
        let hash = Secret::new(akrida_web::hash_password(password).map_err(|reason| anyhow!("{reason}"))?);
        settings.web.users.push(WebUser::from(HashedCredentials { user: ADMIN.to_owned(), hash }));
    }
    let encrypted = keys.encrypt(settings.expose_shared_text().as_bytes()).map(Into::into);
    founding.apply(Command::Settings(SettingsChange {
        seen_version: stored.version,
        encrypted,
        summary: "".into(),
    }))?;
    Ok(password)
}

fn create_tokens(founding: &mut Founding, authority: &Authority) -> anyhow::Result<Vec<Token>> {
    let ca = compute_fingerprint(&authority.certificate).context("the CA has no certificate")?;
    let balancer = authority.balancer.as_ref().map(|_| NodeRole::Balancer);
    let roles = [NodeRole::Master, NodeRole::Master, NodeRole::Worker].into_iter().chain(balancer);
    let tokens = Vec::from_iter(roles.map(|role| Token::draw(role, ca.clone())));
    tokens.iter().try_for_each(|token| founding.apply(Command::Enrollment(token.to_change(DEFAULT_LIFETIME))))?;
    Ok(tokens)
}

/// The command by which a machine uses a token at this master.
#[must_use]
pub fn format_command(master: &MasterLocation, role: NodeRole, token: &str) -> String {
    let is_plain = master.web_port == WEB_PORT && !master.host.contains(':');
    let master = if is_plain { master.host.clone() } else { format!("'{}'", master.with_port(master.web_port)) };
    let master = if master.contains('[') { &master } else { master.trim_matches('\'') };
    match role {
        NodeRole::Balancer => {
            format!("sudo akrida cluster balancer nginx --install --masters {master} --token {token}")
        }
        NodeRole::Master | NodeRole::Worker => format!("sudo akrida join {master} --token {token}"),
    }
}

fn describe(
    machine: &Machine,
    own: &MasterLocation,
    authority: &Authority,
    password: Option<String>,
    tokens: &[Token],
) -> String {
    let login = password
        .map_or_else(|| "the accounts of the backup".to_owned(), |password| format!("{ADMIN}, password {password}"));
    let site = authority.balancer.as_deref().map_or_else(
        || own.with_port(own.web_port),
        |host| if host.contains(':') { format!("[{host}]") } else { host.to_owned() },
    );
    let mut text = format!(
        "{} is the first master of a new cluster.\n\nWeb UI:  https://{site}\nLogin:   {login}\nCA:      {}, for browsers and for \
         --masters-ca\n\nKeep a copy of {} in a safe place. A backup is incomplete without it.\n\nThese commands work for 24 \
         hours.\n",
        own.name,
        machine.public_ca_file().display(),
        machine.encryption_key_file().display()
    );
    let places = [
        "On the second master",
        "On the third master",
        "On every worker",
        "Last, on the load balancer, with nginx or haproxy",
    ];
    for (place, token) in places.iter().zip(tokens) {
        text += &format!("\n{place}:\n  {}\n", format_command(own, token.role, &token.expose()));
    }
    text
}
