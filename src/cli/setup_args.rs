//! The options of the commands that set a cluster up: `cluster init`, `join`, `cluster token`, `config` and `balancer`.

use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use akrida_api::{MasterUrl, WEB_PORT};
use akrida_config::network::host_name;
use akrida_enrollment::token::Token;
use akrida_os::file::read_up_to;
use akrida_setup::balancer::BalancerKind;
use akrida_setup::init::InitOptions;
use akrida_setup::join::{JoinOptions, Placement};
use akrida_setup::machine::Machine;
use akrida_state::enrollment::NodeRole;
use akrida_text::text_file;
use clap::builder::{PossibleValuesParser, TypedValueParser};

use super::cluster_args::MastersArgs;
use super::{Environment, duration};

/// The variable with a join token.
const TOKEN_VARIABLE: &str = "AKRIDA_JOIN_TOKEN";
const TOKEN_FILE_BYTES_MAX: usize = 4_096;
const CERTIFICATE_LIFETIME_S: std::ops::RangeInclusive<u64> = 10..=825 * 86_400;

/// What sets this machine up, with all that it needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Setup {
    /// `akrida cluster init`.
    Init(Machine, InitOptions),
    /// `akrida join`.
    Join(Machine, JoinOptions),
    /// `akrida cluster balancer`.
    Balancer(Machine, BalancerSource, BalancerArgs),
}

/// How a balancer learns of the masters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BalancerSource {
    /// It joins at this web port.
    Token(String, Token),
    /// It has joined before, and asks these web ports, or else those that it knows.
    Certificate(Vec<String>),
    /// It asks as any client does.
    Login(Vec<MasterUrl>),
}

/// What this machine is called, and where its files go.
#[derive(clap::Args, Clone, Debug, PartialEq, Eq)]
pub struct MachineArgs {
    /// Name of this node [default: that of the machine]
    #[arg(long, value_name = "NAME")]
    pub name: Option<String>,
    /// Keep all files in this directory, and start no service [default: /etc/akrida and /var/lib/akrida]
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
}

#[derive(clap::Args, Clone, Debug, PartialEq, Eq)]
struct PlacementArgs {
    /// Host by which other machines reach this master [default: the address of this machine]
    #[arg(long, value_name = "HOST")]
    host: Option<String>,
    /// Its port for masters and workers [default: 5557]
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..))]
    port: Option<u16>,
    /// Its port for the web UI and the HTTP API [default: 8089]
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..))]
    web_port: Option<u16>,
}

#[derive(clap::Args, Clone, Debug, PartialEq, Eq)]
pub struct InitArgs {
    /// Host by which people will reach the load balancer
    #[arg(long, value_name = "HOST", value_parser = parse_balancer)]
    balancer: Option<String>,
    /// Allow failover drills
    #[arg(long)]
    drills: bool,
    #[command(flatten)]
    placement: PlacementArgs,
    #[command(flatten)]
    machine: MachineArgs,
    /// How long the certificates of masters and workers are valid; they renew themselves [default: 90d]
    #[arg(long, value_name = "SPAN", value_parser = parse_certificate_lifetime)]
    certificate_lifetime: Option<Duration>,
    /// Begin with the state of this backup
    #[arg(long, value_name = "FILE")]
    restore: Option<PathBuf>,
    /// The encryption key, such as that of the backup [default: a new one]
    #[arg(long, value_name = "FILE")]
    encryption_key_file: Option<PathBuf>,
}

#[derive(clap::Args, Clone, Debug, PartialEq, Eq)]
pub(crate) struct JoinArgs {
    /// Any master of the cluster, with its web port if that is not 8089
    #[arg(value_name = "HOST[:PORT]")]
    master: String,
    /// Join token, which decides the role; other users can see it in the process list [default: AKRIDA_JOIN_TOKEN]
    #[arg(long, value_name = "TOKEN")]
    token: Option<String>,
    /// Read the token from this file, or with - from standard input
    #[arg(long, value_name = "FILE", conflicts_with = "token")]
    token_file: Option<PathBuf>,
    #[command(flatten)]
    placement: PlacementArgs,
    #[command(flatten)]
    machine: MachineArgs,
    /// Tags of a worker, by which runs select it
    #[arg(long, value_name = "TAG,...", value_delimiter = ',')]
    worker_tags: Vec<String>,
    /// Take the name of a worker that is not connected, which then loses its access
    #[arg(long)]
    replace: bool,
}

/// What `akrida cluster balancer` takes.
#[derive(clap::Args, Clone, Debug, PartialEq, Eq)]
pub struct BalancerArgs {
    /// The load balancer
    #[arg(value_name = "PROGRAM", value_parser = balancers())]
    pub kind: BalancerKind,
    /// Write the configuration where the program expects it, and reload the program
    #[arg(long)]
    pub install: bool,
    /// Read a balancer's join token from this file, or with - from standard input [default: --token, or AKRIDA_JOIN_TOKEN]
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
    /// Host by which people reach the balancer [default: the one given to 'cluster init']
    #[arg(long, value_name = "HOST", value_parser = parse_balancer)]
    pub host: Option<String>,
    /// Your own certificate for that host, with its chain [default: one of the cluster's CA]
    #[arg(long, value_name = "FILE")]
    pub certificate: Option<PathBuf>,
    /// Its key, for nginx [default: in the certificate's file]
    #[arg(long, value_name = "FILE", requires = "certificate")]
    pub key: Option<PathBuf>,
    /// Where its files are.
    #[command(flatten)]
    pub machine: MachineArgs,
    /// Take the name of an earlier balancer
    #[arg(long)]
    pub replace: bool,
}

/// What can be done with join tokens.
#[derive(clap::Subcommand, Clone, Debug, PartialEq, Eq)]
pub enum TokenCommand {
    /// Create a token, and print it; that of a master works once
    Create {
        /// What the machines that use it become
        #[arg(value_name = "ROLE", value_parser = roles())]
        role: NodeRole,
        /// How long it is valid
        #[arg(long, value_name = "SPAN", default_value = "24h", value_parser = parse_span)]
        lifetime: Duration,
        /// Host by which people reach the load balancer from now on
        #[arg(long, value_name = "HOST", value_parser = parse_balancer)]
        balancer: Option<String>,
    },
    /// List the tokens, without their secrets
    List {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Revoke a token; the machines that have joined with it stay
    Revoke {
        /// Its id, as 'list' shows it
        #[arg(value_name = "ID")]
        id: String,
    },
}

/// What can be done with the shared settings.
#[derive(clap::Subcommand, Clone, Debug, PartialEq, Eq)]
pub enum ConfigCommand {
    /// Print the shared settings as YAML, with *** for each secret
    Show,
    /// Replace the shared settings on all masters, without a restart, and print what changes
    Apply {
        /// The settings, in the form that 'show' prints; - for standard input
        #[arg(value_name = "FILE")]
        file: PathBuf,
        /// Only validate the file, and print what would change
        #[arg(long)]
        dry_run: bool,
    },
    /// Have each master follow its own file again
    Reset,
}

fn roles() -> impl TypedValueParser<Value = NodeRole> {
    PossibleValuesParser::new(NodeRole::ALL.map(NodeRole::as_str))
        .try_map(|role| NodeRole::parse(&role).ok_or("unknown role"))
}

fn balancers() -> impl TypedValueParser<Value = BalancerKind> {
    let find =
        |name: String| BalancerKind::ALL.into_iter().find(|kind| kind.as_str() == name).ok_or("unknown balancer");
    PossibleValuesParser::new(BalancerKind::ALL.map(BalancerKind::as_str)).try_map(find)
}

/// Also takes the URL that people will open.
fn parse_balancer(text: &str) -> Result<String, String> {
    let host = text.strip_prefix("https://").map_or(text, |rest| rest.trim_end_matches('/'));
    host_name(host).map_err(|_| "expected a host name or address, without a port or path".to_owned())
}

/// Also takes whole days, such as `90d`.
fn parse_span(text: &str) -> Result<Duration, String> {
    match text.strip_suffix('d').and_then(|days| days.parse::<u32>().ok()) {
        Some(days @ 1..) => Ok(Duration::from_secs(u64::from(days) * 86_400)),
        _ => duration::parse_positive(text).map_err(|error| error.to_string()),
    }
}

fn parse_certificate_lifetime(text: &str) -> Result<Duration, String> {
    let lifetime = parse_span(text)?;
    CERTIFICATE_LIFETIME_S
        .contains(&lifetime.as_secs())
        .then_some(lifetime)
        .ok_or_else(|| "allowed: 10s to 825d".to_owned())
}

/// The text of a file, or with `-` of standard input.
pub(crate) fn read_text(file: &Path, bytes_max: usize) -> Result<String, String> {
    let bytes = if file == Path::new("-") {
        let mut bytes = Vec::new();
        let read = std::io::stdin().take(bytes_max as u64 + 1).read_to_end(&mut bytes);
        let too_large = || std::io::Error::other(format!("too large; allowed: {bytes_max} bytes"));
        read.and_then(|count| if count > bytes_max { Err(too_large()) } else { Ok(bytes) })
    } else {
        read_up_to(file, bytes_max)
    };
    let bytes = bytes.map_err(|error| format!("{} cannot be read: {error}", file.display()))?;
    let text = text_file::decode(&bytes).map_err(|error| format!("{}:{}: {error}", file.display(), error.line))?;
    Ok(text.into_owned())
}

fn find_token(typed: Option<&str>, file: Option<&Path>, environment: &Environment) -> Result<Option<Token>, String> {
    let (text, place) = match (typed, file, environment.variable(TOKEN_VARIABLE)) {
        (Some(typed), ..) => (typed.to_owned(), "--token"),
        (None, Some(file), _) => (read_text(file, TOKEN_FILE_BYTES_MAX)?, "--token-file"),
        (None, None, Some(variable)) => (variable.to_string_lossy().into_owned(), TOKEN_VARIABLE),
        (None, None, None) => return Ok(None),
    };
    text.parse().map(Some).map_err(|reason| format!("{place}: {reason}"))
}

/// The host and port of a master's web port.
fn to_web_port(master: &MasterUrl) -> String {
    if master.candidates().is_some() { format!("{master}:{WEB_PORT}") } else { master.to_string() }
}

impl MachineArgs {
    fn to_machine(&self, environment: &Environment) -> Machine {
        let directory =
            self.dir.as_ref().map(|directory| environment.current_dir.join(directory).components().collect());
        Machine::new(directory, &environment.host_name)
    }
}

impl From<PlacementArgs> for Placement {
    fn from(PlacementArgs { host, port, web_port }: PlacementArgs) -> Self {
        Self { host, port, web_port }
    }
}

impl InitArgs {
    pub(super) fn into_setup(self, environment: &Environment) -> Setup {
        let machine = self.machine.to_machine(environment);
        let options = InitOptions {
            name: self.machine.name,
            placement: self.placement.into(),
            balancer: self.balancer,
            allows_drills: self.drills,
            certificate_lifetime: self.certificate_lifetime,
            backup: self.restore,
            encryption_key_file: self.encryption_key_file,
        };
        Setup::Init(machine, options)
    }
}

impl JoinArgs {
    pub(super) fn into_setup(self, environment: &Environment) -> Result<Setup, String> {
        if self.master.parse::<Token>().is_ok() {
            return Err("name a master first, and give the token with --token".to_owned());
        }
        let token = find_token(self.token.as_deref(), self.token_file.as_deref(), environment)?;
        let missing = || {
            format!(
                "give a token with --token, --token-file or {TOKEN_VARIABLE}; 'akrida cluster token create' makes one"
            )
        };
        let (machine, token) = (self.machine.to_machine(environment), token.ok_or_else(missing)?);
        let options = JoinOptions {
            master: to_web_port(&self.master.parse()?),
            token,
            name: self.machine.name,
            placement: self.placement.into(),
            tags: self.worker_tags,
            replaces: self.replace,
        };
        Ok(Setup::Join(machine, options))
    }
}

impl BalancerArgs {
    pub(super) fn into_setup(mut self, masters: &MastersArgs, environment: &Environment) -> Result<Setup, String> {
        if self.kind == BalancerKind::Haproxy && self.key.is_some() {
            return Err("--key is for nginx; HAProxy expects the key in the certificate's file".to_owned());
        }
        [&mut self.certificate, &mut self.key]
            .into_iter()
            .flatten()
            .for_each(|file| *file = environment.current_dir.join(&*file));
        let typed = masters.token.as_deref().filter(|token| !token.starts_with("akrida_") && !token.contains('.'));
        let (machine, named) = (self.machine.to_machine(environment), masters.parse_named(environment)?);
        let named = Vec::from_iter(named.iter().flatten().map(to_web_port));
        let source = match (find_token(typed, self.token_file.as_deref(), environment)?, named.first()) {
            (Some(token), Some(master)) => BalancerSource::Token(master.clone(), token),
            (Some(_), None) => return Err("name a master to join at, with --masters".to_owned()),
            (None, _) if machine.identity(NodeRole::Balancer).directory().exists() => {
                BalancerSource::Certificate(named)
            }
            (None, _) => BalancerSource::Login(masters.named_or_local(environment)?),
        };
        Ok(Setup::Balancer(machine, source, self))
    }
}
