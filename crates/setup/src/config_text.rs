//! The configuration files that `init` and `join` write.

use std::path::Path;

use akrida_api::enrollment::MasterLocation;
use akrida_config::network::is_loopback;
use akrida_enrollment::identity::Identity;
use akrida_state::enrollment::NodeRole;

use crate::machine::Machine;

/// What the package installs. These are links, so that the published crate has the files.
const EXAMPLES: [&str; 2] = [include_str!("master-ha.yml"), include_str!("worker.yml")];

pub(crate) fn is_example(text: &str) -> bool {
    EXAMPLES.contains(&text)
}

/// Where a master listens: on loopback alone if that is its host, so that one machine can have several.
pub(crate) fn find_listen_host(host: &str) -> &str {
    match host {
        _ if is_loopback(host) => host,
        _ if host.contains(':') => "::",
        _ => "0.0.0.0",
    }
}

pub(crate) fn render_master(machine: &Machine, own: &MasterLocation, priority: i64) -> String {
    let identity = machine.identity(NodeRole::Master);
    let MasterLocation { port, web_port, .. } = own;
    let [name, host, listen] = [&own.name, &own.host, find_listen_host(&own.host)].map(quote);
    let [data, encryption_key, certificate, key] =
        [machine.state_directory(), &machine.encryption_key_file(), &identity.certificate_file(), &identity.key_file()]
            .map(quote_path);
    let tls = render_tls(&identity);
    format!(
        "\
# This master learns of the others from the cluster. Accounts, timeouts and webhooks are the same on all masters:
# 'akrida cluster config show' prints them.
master_cluster:
  nodes:
    - {{ name: {name}, host: {host}, port: {port}, web_port: {web_port}, priority: {priority} }}
master:
  data_dir: {data}
  bind:
    host: {listen}
  web:
    host: {listen}
    tls:
      certificate: {certificate}
      key: {key}
  cluster:
    encryption_key_file: {encryption_key}
{tls}"
    )
}

pub(crate) fn render_worker(machine: &Machine, name: &str, tags: &[String]) -> String {
    let tags = Vec::from_iter(tags.iter().map(|tag| quote(tag))).join(", ");
    let (name, data) = (quote(name), quote_path(&machine.state_directory().join("worker-files")));
    let tls = render_tls(&machine.identity(NodeRole::Worker));
    let has_metrics = machine.has_port_for_worker_metrics();
    format!(
        "\
# This worker keeps the addresses of its masters beside its certificate, and follows their changes.
worker:
  identity:
    node_id: {name}
    tags: [{tags}]
  data_dir: {data}
  monitoring:
    metrics_enabled: {has_metrics}
  cluster:
{tls}"
    )
}

fn render_tls(identity: &Identity) -> String {
    let [ca, certificate, key] =
        [identity.ca_file(), identity.certificate_file(), identity.key_file()].map(|file| quote_path(&file));
    format!("    tls:\n      ca: {ca}\n      certificate: {certificate}\n      key: {key}\n")
}

/// As a string of YAML, in which `${` begins no variable.
fn quote(text: &str) -> String {
    serde_json::Value::from(text.replace("${", "$${")).to_string()
}

pub(crate) fn quote_path(path: &Path) -> String {
    quote(&path.to_string_lossy())
}

pub(crate) fn quote_for_shell(path: &Path) -> String {
    let text = path.to_string_lossy();
    let is_plain = text.chars().all(|c| c.is_ascii_alphanumeric() || "/._-".contains(c));
    if is_plain { text.into_owned() } else { format!("'{}'", text.replace('\'', r"'\''")) }
}
