//! Tells Kubernetes which worker pods are in a run, so that it scales away and evicts the others first.

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use akrida_config::master::KubernetesConfig;
use akrida_http::destination::Destination;
use akrida_tls::client::TlsOptions;
use anyhow::{Context, anyhow};
use serde_json::json;
use url::Url;

const TIMEOUT: Duration = Duration::from_secs(5);

/// The pods of one namespace.
#[derive(Debug)]
pub struct PodMarks {
    pods_url: Url,
    destination: Destination,
    token_file: PathBuf,
}

impl PodMarks {
    /// Reads the namespace and the certificates of the master's service account.
    ///
    /// # Errors
    /// If they cannot be used.
    pub fn new(config: &KubernetesConfig) -> anyhow::Result<Self> {
        let [namespace, ca, token_file] =
            ["namespace", "ca.crt", "token"].map(|name| config.service_account_dir.join(name));
        let namespace =
            fs::read_to_string(&namespace).with_context(|| format!("cannot read {}", namespace.display()))?;
        let pods_url = below(&config.api_url, &["api", "v1", "namespaces", namespace.trim(), "pods"]);
        let tls = TlsOptions { ca_file: Some(ca), ..TlsOptions::default() };
        let destination = Destination::new(pods_url.clone(), &tls).map_err(|error| anyhow!(error))?;
        Ok(Self { pods_url, destination, token_file })
    }

    /// Sets or removes the marks of a pod, and returns whether there is such a pod.
    ///
    /// # Errors
    /// If the API server does not accept it.
    pub async fn set(&self, pod: &str, is_busy: bool) -> Result<bool, String> {
        // In a merge patch, null removes a key.
        let mark = |value: &'static str| is_busy.then_some(value);
        let patch = json!({ "metadata": {
            "labels": { "akrida/busy": mark("true") },
            "annotations": { "controller.kubernetes.io/pod-deletion-cost": mark("1000") },
        } });
        // The kubelet replaces the file before its token expires.
        let token = fs::read_to_string(&self.token_file).map_err(|error| format!("cannot read the token: {error}"))?;
        let bearer = format!("Bearer {}", token.trim());
        let headers = [("authorization", &*bearer), ("content-type", "application/merge-patch+json")];
        let destination = self.destination.at(below(&self.pods_url, &[pod]));
        match destination.patch(&headers, patch.to_string().into(), TIMEOUT).await?.status.as_u16() {
            200 => Ok(true),
            404 => Ok(false),
            403 => Err("the service account may not patch pods".to_owned()),
            status => Err(format!("status {status}")),
        }
    }
}

/// Each segment is escaped: workers choose their own names.
fn below(base: &Url, segments: &[&str]) -> Url {
    let mut url = base.clone();
    if let Ok(mut path) = url.path_segments_mut() {
        path.pop_if_empty().extend(segments);
    }
    url
}
