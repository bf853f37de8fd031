//! Signing in and out, and the people of a cluster.

use std::collections::BTreeSet;

use akrida_api::device_login::{DeviceLogin, PollDeviceLogin};
use akrida_api::{AccessFinding, CheckAccess, Identity, LoginMethods, NamedUser, PersonListed, paths};
use awc::http::Method;

use crate::cluster_client::{ClusterClient, get, parsed};
use crate::error::ClientError;
use crate::exchange::Request;

#[allow(clippy::missing_errors_doc, reason = "each fails when the cluster refuses it or cannot act")]
impl ClusterClient {
    pub async fn fetch_login_methods(&self) -> Result<LoginMethods, ClientError> {
        parsed(&self.masters.send(&get(paths::LOGIN_METHODS)).await?)
    }

    /// The clusters of the masters that answer. A master before 0.5.0 has an empty id.
    pub async fn list_cluster_ids(&self) -> BTreeSet<String> {
        self.masters.list_cluster_ids().await
    }

    /// The URL of a path on the master that answered last.
    #[must_use]
    pub fn find_url(&self, path: &str) -> String {
        self.masters_in_turn().first().map(|master| master.url(path)).unwrap_or_default()
    }

    pub async fn poll_login(&self, poll: &PollDeviceLogin) -> Result<DeviceLogin, ClientError> {
        self.post(paths::DEVICE_LOGIN, poll).await
    }

    pub async fn fetch_identity(&self) -> Result<Identity, ClientError> {
        parsed(&self.masters.send(&get(paths::SESSION)).await?)
    }

    pub async fn log_out(&self) -> Result<(), ClientError> {
        self.masters.send(&Request { method: Method::POST, ..get(paths::LOGOUT) }).await.map(drop)
    }

    pub async fn list_people(&self) -> Result<Vec<PersonListed>, ClientError> {
        parsed(&self.masters.send(&get(paths::PEOPLE)).await?)
    }

    pub async fn set_suspended(&self, user: &str, is_suspended: bool) -> Result<(), ClientError> {
        let path = if is_suspended { paths::PEOPLE_SUSPEND } else { paths::PEOPLE_RESUME };
        self.change(path.to_owned(), &NamedUser { user: user.to_owned() }).await
    }

    pub async fn check_access(&self, token: Option<String>) -> Result<Vec<AccessFinding>, ClientError> {
        self.post(paths::ACCESS_CHECK, &CheckAccess { token }).await
    }
}
