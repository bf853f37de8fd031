//! Reads the file of a master: `master_cluster` and `master`.

use std::time::Duration;

use akrida_document::cursor::Object;
use akrida_state::command::{LossPolicy, Strategy};

use super::reader::Reader;
use super::{MasterFile, RawWeb, cluster, oidc, web_users, webhooks};
use crate::base_path::base_path;
use crate::credentials::WebTlsFiles;
use crate::keys;
use crate::limits::{
    CONFIGURED_CONNECTIONS_MAX, EXPECTED_WORKERS_MAX, HISTORY_BYTES, RETAINED_RUNS_MAX, TRUSTED_PROXIES_MAX,
};
use crate::master::KubernetesConfig;
use crate::master::defaults;
use crate::master::retention::RetentionConfig;
use crate::network::listen_host;
use crate::oidc::parse_secure_url;
use crate::quantity::{PERCENT, SIZE, bytes_of, bytes_text, percent_of, span_text};

const STRATEGIES: &[(&str, Strategy)] =
    &[("round_robin", Strategy::RoundRobin), ("least_loaded", Strategy::LeastLoaded), ("weighted", Strategy::Weighted)];

const LOSS_POLICIES: &[(&str, LossPolicy)] =
    &[("replace", LossPolicy::Replace), ("continue", LossPolicy::Continue), ("fail", LossPolicy::Fail)];

const LISTEN_HOST: &str = "an address to listen on, such as `0.0.0.0` for all";

/// Reads the whole file.
pub(super) fn decode(reader: &mut Reader<'_>, file: &Object<'_>) -> MasterFile {
    let cluster = file.get("master_cluster").map(|cursor| cluster::decode(reader, &cursor)).unwrap_or_default();
    let mut master = MasterFile { cluster, ..MasterFile::default() };
    let Some(object) = reader.section(file, "master", &keys::MASTER) else { return master };
    if let Some(bind) = reader.section(&object, "bind", &keys::BIND) {
        master.bind_host = reader.parsed(&bind, "host", LISTEN_HOST, listen_host);
        master.bind_port = reader.listen_port(&bind, "port");
    }
    if let Some(web) = reader.section(&object, "web", &keys::WEB) {
        master.web = decode_web(reader, &web);
    }
    workers(reader, &object, &mut master);
    distribution(reader, &object, &mut master);
    resources(reader, &object, &mut master);
    master.data_dir = reader.written_path(&object, "data_dir");
    master.trust = reader.trust(&object, &keys::CLUSTER, &keys::TLS);
    master.monitoring = reader.monitoring(&object, &keys::MONITORING);
    master.logging = reader.logging(&object, &keys::LOGGING);
    master.webhooks = webhooks::decode(reader, &object);
    master.kubernetes = decode_kubernetes(reader, &object);
    if let Some(drills) = reader.section(&object, "drills", &keys::DRILLS) {
        master.drills_enabled = reader.switch(&drills, "enabled");
        master.drills_supervised = reader.switch(&drills, "supervised");
    }
    if let Some(retention) = reader.section(&object, "retention", &keys::RETENTION) {
        master.retention = RetentionConfig {
            runs: reader.whole_u32(&retention, "max_runs", 2, RETAINED_RUNS_MAX),
            bytes: reader.parsed(&retention, "max_size", SIZE, parse_history_size),
            trend_runs: reader.whole_u32(&retention, "trend_runs", 1, RETAINED_RUNS_MAX),
        };
    }
    master
}

fn decode_kubernetes(reader: &mut Reader<'_>, master: &Object<'_>) -> Option<KubernetesConfig> {
    let object = reader.section(master, "kubernetes", &keys::KUBERNETES)?;
    let api_url = reader.parsed(&object, "api_url", "a URL", parse_secure_url);
    let directory = reader.read_path(&object, "service_account_dir");
    reader.switch(&object, "mark_busy_workers").filter(|is_on| *is_on)?;
    Some(KubernetesConfig {
        api_url: api_url.or_else(|| "https://kubernetes.default.svc".parse().ok())?,
        service_account_dir: directory.unwrap_or_else(|| "/var/run/secrets/kubernetes.io/serviceaccount".into()),
    })
}

fn parse_history_size(text: &str) -> Result<u64, String> {
    let [least, most] = [*HISTORY_BYTES.start(), *HISTORY_BYTES.end()].map(bytes_text);
    let bytes = Some(bytes_of(text)?).filter(|bytes| HISTORY_BYTES.contains(bytes));
    bytes.ok_or_else(|| format!("it must be from {least} to {most}"))
}

fn decode_web(reader: &mut Reader<'_>, object: &Object<'_>) -> RawWeb {
    RawWeb {
        host: reader.parsed(object, "host", LISTEN_HOST, listen_host),
        port: reader.listen_port(object, "port"),
        base_path: reader.parsed(object, "base_path", "a path such as `/locust`", base_path),
        users: web_users::decode(reader, object),
        oidc: oidc::decode(reader, object),
        trusted_proxies: reader.list(
            object,
            "trusted_proxies",
            ("IP addresses or networks such as `10.0.0.0/8`", TRUSTED_PROXIES_MAX),
            str::parse,
        ),
        tls: web_tls(reader, object),
    }
}

fn web_tls(reader: &mut Reader<'_>, web: &Object<'_>) -> Option<WebTlsFiles> {
    let object = reader.section(web, "tls", &keys::WEB_TLS)?;
    reader.needs_all(&object, &keys::WEB_TLS);
    let (certificate, key) = (reader.read_path(&object, "certificate"), reader.read_path(&object, "key"));
    Some(WebTlsFiles { certificate: certificate?, key: key? })
}

fn workers(reader: &mut Reader<'_>, parent: &Object<'_>, master: &mut MasterFile) {
    let Some(object) = reader.section(parent, "workers", &keys::WORKERS) else { return };
    let expected = reader.whole(&object, "expect_workers", 1, EXPECTED_WORKERS_MAX);
    master.expect_workers = expected.and_then(|number| number.try_into().ok());
    master.expect_wait = reader.span(&object, "expect_workers_max_wait", Duration::ZERO);
    master.heartbeat_liveness = reader.whole_u32(&object, "heartbeat_liveness", 1, 1_000_000);
    master.heartbeat_interval = reader.timer(&object, "heartbeat_interval");
}

fn distribution(reader: &mut Reader<'_>, parent: &Object<'_>, master: &mut MasterFile) {
    if let Some(object) = reader.section(parent, "load_distribution", &keys::LOAD_DISTRIBUTION) {
        master.strategy = reader.word(&object, "strategy", STRATEGIES);
        master.rebalance_interval = reader.timer(&object, "rebalance_interval");
    }
    let Some(object) = reader.section(parent, "fault_tolerance", &keys::FAULT_TOLERANCE) else { return };
    master.worker_timeout = reader.timer(&object, "worker_timeout");
    master.retry_failed_workers = reader.switch(&object, "retry_failed_workers");
    master.max_retries = reader.whole_u32(&object, "max_retries", 0, 1_000_000);
    master.on_loss = reader.word(&object, "on_loss", LOSS_POLICIES);
    let between = master.heartbeat_interval.unwrap_or(defaults::WORKER_HEARTBEAT);
    if let (Some(timeout), Some(cursor)) = (master.worker_timeout, object.get("worker_timeout"))
        && timeout < between * 2
    {
        let message = format!(
            "{} is less than two heartbeats of workers; allowed: at least {}",
            span_text(timeout),
            span_text(between * 2)
        );
        reader.problems.of_node(&cursor, message);
    }
}

fn resources(reader: &mut Reader<'_>, parent: &Object<'_>, master: &mut MasterFile) {
    let Some(object) = reader.section(parent, "resources", &keys::RESOURCES) else { return };
    master.max_memory_bytes = reader.parsed(&object, "max_memory_usage", SIZE, bytes_of);
    master.max_cpu_percent = reader.parsed(&object, "max_cpu_usage", PERCENT, percent_of);
    master.max_connections = reader.whole_u32(&object, "max_connections", 1, CONFIGURED_CONNECTIONS_MAX as u32);
}

/// The word for a strategy in a file.
pub(crate) fn strategy_word(strategy: Strategy) -> &'static str {
    STRATEGIES.iter().find(|(_, value)| *value == strategy).map_or("round_robin", |(word, _)| word)
}

/// The word for a policy in a file.
pub(crate) fn loss_policy_word(policy: LossPolicy) -> &'static str {
    LOSS_POLICIES.iter().find(|(_, value)| *value == policy).map_or("replace", |(word, _)| word)
}
