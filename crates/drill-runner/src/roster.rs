//! Finds out which master is at each address of `--masters`, by asking: the configuration may have other addresses.

use akrida_api::{ClusterStatus, MasterRole, MasterUrl, limits};
use akrida_client::{ClusterClient, http_client};
use anyhow::bail;
use serde_json::Value;

/// For each address, in order: the name of its master, or why it has none.
pub(crate) struct Roster(Vec<Result<String, String>>);

impl Roster {
    /// Asks the masters of the client, which are those given. Fails if one belongs to another cluster.
    pub(crate) async fn identify(
        client: &ClusterClient,
        masters: &[MasterUrl],
        cluster: &ClusterStatus,
    ) -> anyhow::Result<Self> {
        let mut names = Vec::new();
        for (master, (_, answer)) in masters.iter().zip(client.each().await) {
            names.push(match answer {
                Ok((own, _)) if own.role == MasterRole::Waiting => Err(format!("{master} waits to join a cluster")),
                Ok((own, _)) if own.cluster_id != cluster.cluster_id => {
                    bail!("--masters: {master} ({}) is not in the same cluster as {}", own.name, cluster.name)
                }
                Ok((own, _)) if is_direct(master, &own.name).await => Ok(own.name),
                Ok(_) => Err(format!("{master} does not serve /leader, as if it were a load balancer")),
                Err(error) => Err(error.reason),
            });
        }
        Ok(Self(names))
    }

    /// Where a master stands in the list of addresses.
    pub(crate) fn place_of(&self, name: &str) -> Option<usize> {
        self.0.iter().position(|known| known.as_deref() == Ok(name))
    }

    /// Fails unless each of these masters has an address.
    pub(crate) fn require<'a>(&self, names: impl IntoIterator<Item = &'a String>) -> anyhow::Result<()> {
        let missing: Vec<&str> =
            names.into_iter().map(String::as_str).filter(|name| self.place_of(name).is_none()).collect();
        if missing.is_empty() {
            return Ok(());
        }
        let reasons: String =
            self.0.iter().filter_map(|name| name.as_ref().err()).flat_map(|why| ["; ", why]).collect();
        bail!("--masters does not name {}: give the web port of each master{reasons}", missing.join(", "))
    }
}

/// Whether the path that drills watch is answered there, by this master.
async fn is_direct(master: &MasterUrl, name: &str) -> bool {
    let client = http_client(master.trust(), master.authorization(), Some(2 * limits::CLIENT_CONNECT_WAIT));
    let Ok(mut response) = client.get(master.url("/leader")).send().await else { return false };
    response.json::<Value>().await.is_ok_and(|health| health["node"] == name)
}
