//! Writes all settings that apply as a configuration file, which `akrida check-config` prints. Secrets are masked.

use std::fmt::Display;
use std::path::Path;

use crate::credentials::{Proof, TlsFiles, WebTlsFiles, WebUser};
use crate::logging::{LogFormat, LoggingConfig};
use crate::master::retention::RetentionConfig;
use crate::monitoring::MonitoringConfig;
use crate::oidc::{IssuerConfig, OidcConfig, PipelineConfig, ProviderConfig};
use crate::quantity::{bytes_text, span_text};
use crate::secret::{MASK, Secret};
use crate::webhook::WebhookConfig;
use crate::written::{loss_policy_word, role_word, strategy_word};
use crate::{MasterConfig, NodeConfig, WorkerConfig};

impl MasterConfig {
    /// The settings as YAML. Read again, they give the same, secrets aside.
    #[must_use]
    pub fn settings_text(&self) -> String {
        let mut yaml = Yaml::default();
        yaml.comment(&format!("settings of {}, with its data in {}", self.node.name, self.data_dir.display()));
        yaml.section("master_cluster", |yaml| {
            yaml.plain("enabled", true);
            yaml.section("nodes", |yaml| self.nodes.iter().for_each(|node| yaml.node(node)));
            yaml.section("election", |yaml| {
                yaml.plain("enabled", true);
                yaml.plain("timeout", span_text(self.election.timeout));
                yaml.plain("heartbeat_interval", span_text(self.election.heartbeat_interval));
            });
            yaml.section("synchronization", |yaml| {
                yaml.plain("enabled", true);
                yaml.plain("sync_interval", span_text(self.sync_interval));
                yaml.plain("conflict_resolution", "latest_wins");
            });
        });
        yaml.section("master", |yaml| {
            yaml.section("bind", |yaml| {
                yaml.text("host", &self.bind.host);
                yaml.plain("port", self.bind.port);
            });
            self.web_text(yaml);
            self.workers_text(yaml);
            yaml.section("resources", |yaml| {
                yaml.or("max_memory_usage", self.resources.max_memory_bytes.map(bytes_text), "no limit");
                yaml.or(
                    "max_cpu_usage",
                    self.resources.max_cpu_percent.map(|percent| format!("{percent}%")),
                    "no limit",
                );
                yaml.plain("max_connections", self.resources.max_connections);
            });
            let root = self.data_dir.parent().unwrap_or(&self.data_dir);
            yaml.text("data_dir", &root.display().to_string());
            let secrets = [
                ("secret", &self.secret),
                ("worker_secret", &self.worker_secret),
                ("encryption_key", &self.encryption_key),
                ("previous_encryption_key", &self.previous_encryption_key),
            ];
            yaml.trust(&secrets, self.tls.as_ref());
            yaml.monitoring(&self.monitoring, self.monitoring.is_metrics_port_optional);
            yaml.logging(&self.logging);
            yaml.section("drills", |yaml| {
                yaml.plain("enabled", self.drills.is_enabled);
                yaml.or("supervised", self.drills.is_supervised, "detected by each master");
            });
            yaml.retention(self.retention);
            if let Some(kubernetes) = &self.kubernetes {
                yaml.section("kubernetes", |yaml| {
                    yaml.plain("mark_busy_workers", true);
                    yaml.text("api_url", kubernetes.api_url.as_str());
                    yaml.text("service_account_dir", &kubernetes.service_account_dir.display().to_string());
                });
            }
            self.webhooks_text(yaml);
        });
        yaml.text
    }

    /// The shared settings as YAML, with secrets masked.
    #[must_use]
    pub fn to_shared_text(&self) -> String {
        self.write_shared(Yaml::default())
    }

    /// The same with the secrets.
    #[must_use]
    pub fn expose_shared_text(&self) -> String {
        self.write_shared(Yaml { shows_secrets: true, ..Yaml::default() })
    }

    fn write_shared(&self, mut yaml: Yaml) -> String {
        yaml.section("master_cluster", |yaml| {
            yaml.section("synchronization", |yaml| yaml.plain("sync_interval", span_text(self.sync_interval)));
        });
        yaml.section("master", |yaml| {
            yaml.section("web", |yaml| self.access_text(yaml));
            self.workers_text(yaml);
            yaml.section("drills", |yaml| yaml.plain("enabled", self.drills.is_enabled));
            yaml.retention(self.retention);
            self.webhooks_text(yaml);
        });
        yaml.text
    }

    fn access_text(&self, yaml: &mut Yaml) {
        match &self.web.users[..] {
            [] if self.web.list_accounts().is_empty() => yaml.comment("auth_users: none, no authentication"),
            [] => yaml.comment("auth_users: none"),
            users => yaml.section("auth_users", |yaml| users.iter().for_each(|user| yaml.user(user))),
        }
        let OidcConfig { provider, pipelines } = &self.web.oidc;
        provider.iter().for_each(|provider| yaml.section("oidc", |yaml| yaml.provider(provider)));
        if !pipelines.is_empty() {
            yaml.section("pipelines", |yaml| pipelines.iter().for_each(|pipeline| yaml.pipeline(pipeline)));
        }
        let proxies: Vec<String> = self.web.trusted_proxies.iter().map(ToString::to_string).collect();
        yaml.texts("trusted_proxies", &proxies);
    }

    fn webhooks_text(&self, yaml: &mut Yaml) {
        match &self.webhooks[..] {
            [] => yaml.comment("webhooks: none"),
            webhooks => yaml.section("webhooks", |yaml| webhooks.iter().for_each(|webhook| yaml.webhook(webhook))),
        }
    }

    fn web_text(&self, yaml: &mut Yaml) {
        yaml.section("web", |yaml| {
            yaml.text("host", &self.web.host);
            yaml.plain("port", self.web.port);
            if !self.web.base_path.is_empty() {
                yaml.text("base_path", &self.web.base_path);
            }
            self.access_text(yaml);
            match &self.web.tls {
                None => yaml.comment("tls: none, plain HTTP"),
                Some(WebTlsFiles { certificate, key }) => yaml.section("tls", |yaml| {
                    yaml.text("certificate", &certificate.display().to_string());
                    yaml.text("key", &key.display().to_string());
                }),
            }
        });
    }

    fn workers_text(&self, yaml: &mut Yaml) {
        yaml.section("workers", |yaml| {
            yaml.plain("expect_workers", self.workers.expect_workers);
            yaml.or("expect_workers_max_wait", self.workers.expect_wait.map(span_text), "without end");
            yaml.plain("heartbeat_liveness", self.workers.heartbeat_liveness);
            yaml.plain("heartbeat_interval", span_text(self.workers.heartbeat_interval));
        });
        yaml.section("load_distribution", |yaml| {
            yaml.plain("strategy", strategy_word(self.strategy));
            yaml.plain("rebalance_interval", span_text(self.rebalance_interval));
        });
        yaml.section("fault_tolerance", |yaml| {
            yaml.plain("worker_timeout", span_text(self.worker_timeout));
            yaml.plain("retry_failed_workers", self.retry_failed_workers);
            yaml.plain("max_retries", self.max_retries);
            yaml.plain("on_loss", loss_policy_word(self.on_loss));
        });
    }
}

impl WorkerConfig {
    /// The settings as YAML. Read again, they give the same, secrets aside.
    #[must_use]
    pub fn settings_text(&self) -> String {
        let mut yaml = Yaml::default();
        yaml.section("worker", |yaml| {
            yaml.section("master", |yaml| {
                let hosts: Vec<String> = self.masters.iter().map(ToString::to_string).collect();
                if self.has_default_master {
                    yaml.comment(&format!("hosts: those that it has joined, or else {}", hosts.concat()));
                } else {
                    yaml.texts("hosts", &hosts);
                }
                yaml.plain("connection_timeout", span_text(self.connection_timeout));
                yaml.plain("reconnect_interval", span_text(self.reconnect_interval));
                yaml.or("max_reconnect_attempts", self.max_reconnect_attempts, "without end");
            });
            yaml.section("identity", |yaml| {
                yaml.text("node_id", &self.node_id);
                yaml.texts("tags", &self.tags);
            });
            yaml.section("resources", |yaml| {
                yaml.or("max_users", self.max_users, "any number");
                yaml.plain("cpu_limit", format!("{}m", self.cpu_millis));
                yaml.or("memory_limit", self.memory_bytes.map(bytes_text), "no limit");
            });
            if self.performance.connection_pool_size.or(self.performance.dns_cache_size).is_some() {
                yaml.section("performance", |yaml| {
                    yaml.or("connection_pool_size", self.performance.connection_pool_size, "the program's own");
                    yaml.or("dns_cache_size", self.performance.dns_cache_size, "the program's own");
                });
            }
            yaml.text("data_dir", &self.data_dir.display().to_string());
            yaml.trust(&[("secret", &self.secret)], self.tls.as_ref());
            yaml.monitoring(&self.monitoring, false);
            yaml.logging(&self.logging);
            if self.drains_on_shutdown {
                yaml.plain("drain_on_shutdown", true);
            }
            if let Some(is_supervised) = self.is_supervised {
                yaml.section("drills", |yaml| yaml.plain("supervised", is_supervised));
            }
        });
        yaml.text
    }
}

/// Writes YAML in blocks.
#[derive(Default)]
struct Yaml {
    text: String,
    depth: usize,
    shows_secrets: bool,
}

impl Yaml {
    fn line(&mut self, line: &str) {
        self.text.push_str(&"  ".repeat(self.depth));
        self.text.push_str(line);
        self.text.push('\n');
    }

    fn comment(&mut self, comment: &str) {
        self.line(&format!("# {comment}"));
    }

    fn section(&mut self, key: &str, content: impl FnOnce(&mut Self)) {
        self.line(&format!("{key}:"));
        self.depth += 1;
        content(self);
        self.depth -= 1;
    }

    /// A value that needs no quotes.
    fn plain(&mut self, key: &str, value: impl Display) {
        self.line(&format!("{key}: {value}"));
    }

    /// A value that needs no quotes, or a word on what holds without one.
    fn or(&mut self, key: &str, value: Option<impl Display>, otherwise: &str) {
        match value {
            Some(value) => self.plain(key, value),
            None => self.comment(&format!("{key}: {otherwise}")),
        }
    }

    fn text(&mut self, key: &str, text: &str) {
        self.plain(key, quoted(text));
    }

    fn quote_secret(&self, secret: &Secret) -> String {
        quoted(if self.shows_secrets { secret.expose() } else { MASK })
    }

    fn texts(&mut self, key: &str, texts: &[String]) {
        let texts: Vec<String> = texts.iter().map(|text| quoted(text)).collect();
        self.plain(key, format!("[{}]", texts.join(", ")));
    }

    fn retention(&mut self, retention: RetentionConfig) {
        let unset = "as the cluster has it";
        // A section with only comments could not be read again.
        if retention == RetentionConfig::default() {
            return self.comment(&format!("retention: {unset}"));
        }
        self.section("retention", |yaml| {
            yaml.or("max_runs", retention.runs, unset);
            yaml.or("max_size", retention.bytes.map(bytes_text), unset);
            yaml.or("trend_runs", retention.trend_runs, unset);
        });
    }

    fn node(&mut self, node: &NodeConfig) {
        let NodeConfig { name, host, port, web_port, priority } = node;
        self.line(&format!("- name: {}", quoted(name)));
        self.depth += 1;
        self.text("host", host);
        self.plain("port", port);
        self.plain("web_port", web_port);
        self.plain("priority", priority);
        self.depth -= 1;
    }

    fn user(&mut self, WebUser { name, proof, role }: &WebUser) {
        self.line(&format!("- name: {}", quoted(name)));
        self.depth += 1;
        match proof {
            Proof::Hash(hash) => self.plain("hash", self.quote_secret(hash)),
            Proof::Password(password) => self.plain("password", self.quote_secret(password)),
        }
        self.plain("role", role_word(*role));
        self.depth -= 1;
    }

    fn provider(&mut self, provider: &ProviderConfig) {
        self.text("issuer", &provider.issuer);
        self.text("client_id", &provider.client_id);
        self.or(
            "client_secret",
            provider.client_secret.as_ref().map(|secret| self.quote_secret(secret)),
            "none, a public client",
        );
        self.text("redirect_url", provider.redirect_url.as_str());
        self.texts("scopes", &provider.scopes);
        self.text("name_claim", &provider.name_claim);
        self.text("roles_claim", &provider.roles_claim);
        self.section("roles", |yaml| {
            provider.roles.iter().for_each(|(role, values)| yaml.texts(role_word(*role), values))
        });
        self.plain("session_lifetime", span_text(provider.session_lifetime));
        self.plain("token_lifetime_days", provider.token_lifetime_days);
        self.path_or("ca", provider.ca.as_deref(), "the system's");
        self.proxy(provider.proxy.as_ref());
    }

    fn proxy(&mut self, proxy: Option<&Secret>) {
        let quote =
            |url: &Secret| if url.expose().contains('@') { self.quote_secret(url) } else { quoted(url.expose()) };
        self.or("proxy", proxy.map(quote), "none");
    }

    fn pipeline(&mut self, pipeline: &PipelineConfig) {
        let IssuerConfig { issuer, keys_url, token_file, ca, proxy } = &pipeline.issuer;
        self.line(&format!("- name: {}", quoted(&pipeline.name)));
        self.depth += 1;
        self.text("issuer", issuer);
        self.text("audience", &pipeline.audience);
        self.section("claims", |yaml| {
            pipeline.claims.iter().for_each(|(name, values)| yaml.texts(&quoted(name), values))
        });
        self.plain("role", role_word(pipeline.role));
        self.or("keys_url", keys_url.as_ref().map(|url| quoted(url.as_str())), "by discovery");
        self.path_or("token_file", token_file.as_deref(), "none");
        self.path_or("ca", ca.as_deref(), "the system's");
        self.proxy(proxy.as_ref());
        self.depth -= 1;
    }

    fn path_or(&mut self, key: &str, path: Option<&Path>, otherwise: &str) {
        self.or(key, path.map(|path| quoted(&path.display().to_string())), otherwise);
    }

    fn webhook(&mut self, webhook: &WebhookConfig) {
        self.line(&format!("- name: {}", quoted(&webhook.name)));
        self.depth += 1;
        self.plain("url", self.quote_secret(&webhook.url));
        self.plain("format", webhook.format.as_str());
        self.or("secret", webhook.secret.as_ref().map(|secret| self.quote_secret(secret)), "none");
        self.texts("events", &webhook.events.iter().map(|event| event.as_str().to_owned()).collect::<Vec<_>>());
        self.plain("timeout", span_text(webhook.timeout));
        self.plain("max_attempts", webhook.max_attempts);
        self.path_or("ca", webhook.ca.as_deref(), "the system's");
        self.depth -= 1;
    }

    /// Secrets by their keys, and certificates.
    fn trust(&mut self, secrets: &[(&str, &Option<Secret>)], tls: Option<&TlsFiles>) {
        if secrets.iter().all(|(_, secret)| secret.is_none()) && tls.is_none() {
            return self.comment("cluster: neither a secret nor TLS");
        }
        self.section("cluster", |yaml| {
            secrets.iter().filter(|(_, secret)| secret.is_some()).for_each(|(key, _)| yaml.text(key, MASK));
            if let Some(TlsFiles { ca, certificate, key }) = tls {
                yaml.section("tls", |yaml| {
                    for (name, path) in [("ca", ca), ("certificate", certificate), ("key", key)] {
                        yaml.text(name, &path.display().to_string());
                    }
                });
            }
        });
    }

    /// A master that serves metrics by default would insist on its port if the key were written.
    fn monitoring(&mut self, monitoring: &MonitoringConfig, is_on_by_default: bool) {
        self.section("monitoring", |yaml| {
            let written = (!is_on_by_default).then_some(monitoring.metrics_enabled);
            yaml.or("metrics_enabled", written, "true, unless the port is busy");
            yaml.plain("metrics_port", monitoring.metrics_port);
            yaml.or("health_check_port", monitoring.health_check_port, "none");
        });
    }

    fn logging(&mut self, logging: &LoggingConfig) {
        self.section("logging", |yaml| {
            yaml.plain("level", logging.level.name());
            yaml.plain("format", if logging.format == LogFormat::Json { "json" } else { "text" });
            match &logging.file {
                Some(file) => yaml.text("file", &file.display().to_string()),
                None => yaml.comment("file: standard error"),
            }
            yaml.or("max_size", logging.max_bytes.map(bytes_text), "no limit");
            yaml.plain("backup_count", logging.backups);
        });
    }
}

/// A text in double quotes, as YAML and JSON have them; `${` stays two characters when it is read again.
fn quoted(text: &str) -> String {
    serde_json::Value::from(text.replace("${", "$${")).to_string()
}
