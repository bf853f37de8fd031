//! Warnings about settings that are allowed, but should be known before a cluster runs with them.

use std::collections::BTreeSet;

use super::MasterConfig;
use crate::credentials::WebUser;
use crate::limits::WEB_HOLD;
use crate::network::is_loopback;
use crate::oidc::PipelineConfig;
use crate::quantity::span_text;
use crate::secret::Secret;

/// Heartbeats within an election timeout that a busy network needs.
const HEARTBEATS_PER_TIMEOUT: u32 = 5;

/// Below this a secret can be guessed by trying.
const SECRET_CHARS_MIN: usize = 16;

/// The warnings of a configuration. `bind_port` is the value of `master.bind.port`, and `has_worker_timeout` is whether
/// the file sets a worker timeout.
pub(super) fn collect(config: &MasterConfig, bind_port: Option<u16>, has_worker_timeout: bool) -> Vec<String> {
    let mut warnings = Vec::new();
    if !config.is_alone() {
        warnings.extend(of_group(config));
    }
    warnings.extend(of_trust(config));
    let open = config.web.oidc.pipelines.iter().filter_map(PipelineConfig::describe_reach);
    warnings.extend(open.map(|(cause, remedy)| format!("{cause}; {remedy}")));
    if let Some(bind_port) = bind_port.filter(|port| *port != config.node.port && config.bind.port == config.node.port)
    {
        let port = config.bind.port;
        warnings.push(format!(
            "master.bind.port: {bind_port} has no effect, since {} has a port of its own: {port}",
            config.node.name
        ));
    }
    let lost_after = config.worker_lost_after();
    if has_worker_timeout && lost_after > config.worker_timeout {
        warnings.push(format!(
            "a silent worker counts as lost after {}, not after the {} of worker_timeout: heartbeat_liveness ({}) \
             counts intervals of {}",
            span_text(lost_after),
            span_text(config.worker_timeout),
            config.workers.heartbeat_liveness,
            span_text(config.workers.heartbeat_interval),
        ));
    }
    if config.logging.file.is_none() && config.logging.max_bytes.is_some() {
        warnings.push("master.logging: max_size has no effect without a file".to_owned());
    }
    warnings
}

/// That the one login of the command line or of `AKRIDA_WEB_AUTH` keeps out users of the configuration.
pub(super) fn of_locked_out(configured: &[WebUser], alone: &str) -> Option<String> {
    let others: Vec<&str> = configured.iter().map(|user| user.name.as_str()).filter(|name| *name != alone).collect();
    (!others.is_empty()).then(|| {
        format!(
            "AKRIDA_WEB_AUTH or --web-auth admits only {alone}, and locks out the users of master.web: {}",
            others.join(", ")
        )
    })
}

fn of_group(config: &MasterConfig) -> Vec<String> {
    let mut warnings = Vec::new();
    let masters = config.nodes.len();
    if masters.is_multiple_of(2) {
        warnings.push(format!(
            "an even number of masters ({masters}) survives the loss of {}, as {} would; use an odd number",
            (masters - 1) / 2,
            masters - 1
        ));
    }
    let priorities: BTreeSet<i64> = config.nodes.iter().map(|node| node.priority).collect();
    if priorities.len() < masters {
        warnings.push(
            "two masters have the same priority, so that elections may take longer; make them distinct".to_owned(),
        );
    }
    let (timeout, heartbeat) = (config.election.timeout, config.election.heartbeat_interval);
    if timeout < heartbeat * HEARTBEATS_PER_TIMEOUT {
        warnings.push(format!(
            "election.timeout ({}) holds fewer than {HEARTBEATS_PER_TIMEOUT} heartbeats ({}); a short delay of the \
             network will start elections",
            span_text(timeout),
            span_text(heartbeat)
        ));
    }
    if timeout * 2 > WEB_HOLD {
        warnings.push(format!(
            "an election takes from {} to {}: actions in the web UI wait {} for a leader and fail with 503 then; 500ms \
             is enough in one data centre",
            span_text(timeout),
            span_text(timeout * 2),
            span_text(WEB_HOLD)
        ));
    }
    warnings
}

fn of_trust(config: &MasterConfig) -> Vec<String> {
    let mut warnings = Vec::new();
    if config.web.users.iter().any(WebUser::is_the_sample) {
        warnings.push(
            "THE PASSWORD OF THE WEB UI IS THE PUBLIC ONE FROM THE EXAMPLE: change \
             master.web.auth_credentials"
                .to_owned(),
        );
    }
    let is_short = |secret: &Secret| secret.expose().chars().count() < SECRET_CHARS_MIN;
    let secrets = [
        ("secret", &config.secret),
        ("worker_secret", &config.worker_secret),
        ("encryption_key", &config.encryption_key),
    ];
    for (key, _) in secrets.iter().filter(|(_, secret)| secret.as_ref().is_some_and(is_short)) {
        warnings.push(format!("master.cluster.{key} has fewer than {SECRET_CHARS_MIN} characters and can be guessed"));
    }
    if config.secret.is_none() && config.tls.is_none() && !is_loopback(&config.bind.host) {
        warnings.push(format!(
            "anyone who can reach port {} can join as a master or worker; set master.cluster.secret or \
             master.cluster.tls",
            config.bind.port
        ));
    }
    warnings
}
