//! The join tokens, nodes and shared settings of a cluster.

use akrida_api::enrollment::{CreateJoinToken, JoinTokenCreated, JoinTokenListed, NodeListed};
use akrida_api::settings::{ApplySettings, SettingsApplied, SettingsShown};
use akrida_api::{NamedToken, paths};

use crate::cluster_client::{ClusterClient, get, parsed};
use crate::error::ClientError;

#[allow(clippy::missing_errors_doc, reason = "each fails when the cluster refuses it or cannot act")]
impl ClusterClient {
    pub async fn create_join_token(&self, wanted: &CreateJoinToken) -> Result<JoinTokenCreated, ClientError> {
        self.post(paths::CLUSTER_TOKENS, wanted).await
    }

    pub async fn list_join_tokens(&self) -> Result<Vec<JoinTokenListed>, ClientError> {
        parsed(&self.masters.send(&get(paths::CLUSTER_TOKENS)).await?)
    }

    pub async fn revoke_join_token(&self, id: &str) -> Result<(), ClientError> {
        self.change(paths::CLUSTER_TOKENS_REVOKE.to_owned(), &NamedToken { name: id.to_owned() }).await
    }

    /// The nodes that have joined with a token.
    pub async fn list_nodes(&self) -> Result<Vec<NodeListed>, ClientError> {
        parsed(&self.masters.send(&get(paths::CLUSTER_NODES)).await?)
    }

    pub async fn show_settings(&self) -> Result<SettingsShown, ClientError> {
        parsed(&self.masters.send(&get(paths::CLUSTER_CONFIG)).await?)
    }

    pub async fn apply_settings(&self, wanted: &ApplySettings) -> Result<SettingsApplied, ClientError> {
        self.post(paths::CLUSTER_CONFIG, wanted).await
    }
}
