//! What differs between clusters, and the configuration files that say it.

use std::fmt::Write as _;
use std::path::PathBuf;
use std::rc::Rc;

use crate::support::network::Network;

/// What masters know, and workers that have no secret of their own.
pub const SECRET: &str = "a-secret-of-the-tests";

/// What differs between clusters.
#[derive(Clone, Debug)]
pub struct Options {
    /// How many masters.
    pub masters: usize,
    /// How long masters miss a leader before they elect another one, as the configuration says it.
    pub election_timeout: &'static str,
    /// Lines below `master:`, indented by two.
    pub master: String,
    /// Lines below `worker:`, indented by two.
    pub worker: String,
    /// More arguments of each master; `{}` stands for its name.
    pub arguments: Vec<String>,
    /// More variables of a master or worker: its name, that of the variable, and the value.
    pub variables: Vec<[String; 3]>,
    /// The directory of the masters' data.
    pub data_dir: PathBuf,
    /// A network in which each master is a host of its own; without one, all are on this host.
    pub network: Option<Rc<Network>>,
    /// Name and password with which the test signs in: of the only one whom the masters admitted, unless `people` are
    /// named.
    pub login: Option<String>,
    /// More people whom they admitted, as `auth_users` of the configuration lists them.
    pub people: String,
    /// More keys of `master.web`, in flow style.
    pub web: String,
    /// A directory with the certificates of [`crate::support::certificates`], if masters speak HTTPS.
    pub https: Option<PathBuf>,
    /// What workers know in place of the secret of the masters.
    pub worker_secret: Option<&'static str>,
}

impl Default for Options {
    fn default() -> Self {
        let (master, worker) = (String::new(), String::new());
        let (arguments, variables, data_dir) = (Vec::new(), Vec::new(), PathBuf::from("data"));
        Self {
            masters: 3,
            election_timeout: "500ms",
            master,
            worker,
            arguments,
            variables,
            data_dir,
            network: None,
            login: None,
            people: String::new(),
            web: String::new(),
            https: None,
            worker_secret: None,
        }
    }
}

impl Options {
    pub(super) fn host(&self, master: usize) -> String {
        self.network.as_ref().map_or_else(|| "127.0.0.1".to_owned(), |network| network.host(master))
    }
}

/// The configuration of all masters.
pub(super) fn masters_file(options: &Options, link_ports: &[u16], web_ports: &[u16]) -> String {
    let mut text = String::from("master_cluster:\n  enabled: true\n  nodes:\n");
    for (number, (port, web_port)) in link_ports.iter().zip(web_ports).enumerate() {
        let (name, host, priority) = (number + 1, options.host(number), 100 - number * 10);
        let _ = writeln!(
            text,
            "    - {{ name: master-{name}, host: {host}, port: {port}, web_port: {web_port}, priority: {priority} }}"
        );
    }
    let _ = writeln!(text, "  election: {{ timeout: {}, heartbeat_interval: 100ms }}", options.election_timeout);
    // A host of its own has no other address that anybody could listen on.
    let listens_on = if options.network.is_some() { "0.0.0.0" } else { "127.0.0.1" };
    let (people, web) = (&options.people, &options.web);
    let _ = writeln!(
        text,
        "master:\n  bind: {{ host: {listens_on} }}\n  web: {{ host: {listens_on}, auth_users: [{people}], {web} }}"
    );
    let data_dir = options.data_dir.display();
    let of_workers = options.worker_secret.map(|secret| format!(", worker_secret: {secret}")).unwrap_or_default();
    let _ = writeln!(text, "  data_dir: {data_dir}\n  cluster: {{ secret: {SECRET}{of_workers} }}");
    if options.master.is_empty() {
        text += "  workers: { heartbeat_interval: 500ms, heartbeat_liveness: 4 }\n";
        text += "  fault_tolerance: { worker_timeout: 3 }\n";
    }
    text + &options.master
}

/// The configuration of a worker.
pub(super) fn worker_file(name: &str, options: &Options, link_ports: &[u16]) -> String {
    let hosts: Vec<_> =
        link_ports.iter().enumerate().map(|(master, port)| format!("{}:{port}", options.host(master))).collect();
    format!(
        "worker:\n  master: {{ hosts: [{}], reconnect_interval: 200ms }}\n  identity: {{ node_id: {name} }}\n\
         \x20 data_dir: data/{name}\n{}  cluster: {{ secret: {} }}\n",
        hosts.iter().map(|host| format!("\"{host}\"")).collect::<Vec<_>>().join(", "),
        options.worker,
        options.worker_secret.unwrap_or(SECRET),
    )
}
