//! The document of shared settings, which is stored as text.

use akrida::config::{MasterConfig, keys, shared};

use super::machine::Machine;

/// No value is its default, and the secrets have what YAML or the expansion of variables could change.
const EVERYTHING: &str = r#"
master_cluster: { synchronization: { sync_interval: 1500ms } }
master:
  web:
    auth_users: [{ name: "ada # \"1\"", password: " pa$${ss}: 'é\\ ", role: tester }, { name: "007", password: "0123" }]
    trusted_proxies: [10.0.0.0/8, "::1"]
    oidc:
      { issuer: "https://id.test", client_id: "null", client_secret: "$${a}", redirect_url: "https://lb.test/login",
        scopes: [roles], name_claim: upn, roles_claim: teams, roles: { viewer: ["1"], tester: [qa], operator: [sre] },
        session_lifetime: 90m, token_lifetime_days: 7, ca: /etc/ca.pem, proxy: "http://proxy.test:3128" }
    pipelines:
      - { name: ci, issuer: "https://ci.test", audience: akrida, claims: { sub: [a, b], "kubernetes.io/ns": c }, role: tester,
          keys_url: "https://ci.test/keys", token_file: /run/token, ca: /etc/ca.pem, proxy: "http://proxy.test:3128" }
  workers: { expect_workers: 4, expect_workers_max_wait: 45, heartbeat_liveness: 4, heartbeat_interval: 250ms }
  load_distribution: { strategy: weighted, rebalance_interval: 1m }
  fault_tolerance: { worker_timeout: 42s, retry_failed_workers: false, max_retries: 9, on_loss: fail }
  drills: { enabled: true }
  retention: { max_runs: 20, max_size: 3MiB, trend_runs: 30 }
  webhooks:
    - { name: chat, url: "https://chat.test/a?b=c#d", format: slack, events: [run.ended], timeout: 3s, max_attempts: 2,
        secret: whsec_abcdabcdabcdabcdabcdabcdabcdabcd, ca: /etc/ca.pem }
"#;

fn read(text: &str, current: Option<&MasterConfig>) -> MasterConfig {
    shared::read("settings.yml", text, &|_| None, current).unwrap_or_else(|problems| panic!("{problems:?}\n{text}"))
}

#[test]
fn every_setting_survives_being_stored_and_being_shown_and_applied() {
    let (other, written) = (Machine::default().master("master: {}", ""), Machine::default().master(EVERYTHING, ""));
    assert_eq!(other.with_shared(&read(&written.expose_shared_text(), None)), written);
    assert_eq!(other.with_shared(&read(&written.to_shared_text(), Some(&written))), written);
}

#[test]
fn that_sample_has_every_shared_key() {
    // These give the same accounts in another way, or have only one value.
    let others = ["auth_credentials", "auth_hash", "hash", "conflict_resolution"];
    for key in keys::all().iter().filter(|key| shared::SHARED.iter().any(|section| key.starts_with(section))) {
        let name = key.rsplit('.').next().unwrap();
        assert!(others.contains(&name) || EVERYTHING.contains(&format!(" {name}:")), "{key}");
    }
}
