//! Encrypts secrets on their way into the log.

use std::sync::Arc;
use std::time::Duration;

use akrida_kind::bundle_file::Packed;
use akrida_model::bundle::{Bundle, BundlePart};
use akrida_notice::{Code, Notice};
use akrida_run::secret_parts;
use akrida_state::cluster_version::RELEASE_0_3;
use akrida_state::command::Command;
use akrida_state::command::RunSpec;
use akrida_state::library::{LibraryChange, hash_bundle};
use tokio::time::sleep;

use super::answers::apart;
use super::{Control, ControlError};
use crate::master::keys::{SET_KEY, STORED_PLAINLY};

const POLL: Duration = Duration::from_millis(500);

impl Control {
    /// The bundle as it is stored.
    pub(in crate::master) async fn encrypt(&self, bundle: Arc<Bundle>) -> Result<Arc<Bundle>, ControlError> {
        if !self.keys.has_key() || !self.supports_encryption().await? {
            return Ok(bundle);
        }
        Ok(self.keys.encrypt_bundle(&bundle, &self.find_secret_parts(&bundle).await?))
    }

    /// The run as it is stored. It has a notice of secrets that stay plain.
    pub(in crate::master) async fn encrypt_run(&self, mut spec: Box<RunSpec>) -> Result<Box<RunSpec>, ControlError> {
        let Some(bundle) = spec.bundle.clone() else { return Ok(spec) };
        if !self.keeps_data {
            spec.notices.remove(Code::SecretsInPlainText);
        } else if self.keys.has_key() {
            spec.bundle = Some(self.encrypt(bundle).await?);
        } else if spec.hooks.setup_timeout_ms.is_some() || !self.find_secret_parts(&bundle).await?.is_empty() {
            spec.notices.remove(Code::SecretsInPlainText);
            spec.notices.add(Notice::new(Code::SecretsInPlainText, format!("{STORED_PLAINLY}; {SET_KEY}")));
        }
        Ok(spec)
    }

    async fn find_secret_parts(&self, bundle: &Arc<Bundle>) -> Result<Vec<BundlePart>, ControlError> {
        bundle.check_decrypted().map_err(ControlError::Impossible)?;
        let (bundle, files) = (Arc::clone(bundle), Arc::clone(&self.files));
        let read_large: akrida_kind::bundle_file::ReadLarge = Arc::new(move |file| files.read(file));
        apart(move || secret_parts::find(&bundle, &read_large)).await
    }

    /// Whether this master's own test must go with its `plain` files, in place of the encrypted ones. Only then do they
    /// reach this disk.
    pub(in crate::master) async fn falls_back_to(&self, plain: &Packed) -> Result<bool, ControlError> {
        if self.supports_encryption().await? {
            return Ok(false);
        }
        // Only the leader raises the cluster version, so another master cannot decide this.
        if self.published.leads.borrow().is_none() {
            return Err(ControlError::Unavailable);
        }
        let taken = self.files.take_in(plain.large.clone()).await;
        taken.map(|()| true).map_err(|error| ControlError::Impossible(format!("{error:#}")))
    }

    /// A master of version 0.2.0 would send ciphertexts to workers.
    async fn supports_encryption(&self) -> Result<bool, ControlError> {
        self.await_newest_version().await;
        self.inspect(|snapshot| snapshot.state.cluster_version() >= RELEASE_0_3).await
    }

    /// Once in each term that it leads, brings all stored secrets under the current key. It waits for the other masters to
    /// have that key, so that one wrong file does not lock them out.
    pub(in crate::master) async fn keep_encrypted(self: Arc<Self>) {
        let mut done_in = None;
        loop {
            sleep(POLL).await;
            let term = *self.published.leads.borrow();
            if term.is_some()
                && term != done_in
                && self.shares_encryption_key()
                && self.inspect(|snapshot| snapshot.state.cluster_version() >= RELEASE_0_3).await == Ok(true)
                && self.reencrypt().await.is_ok()
            {
                done_in = term;
            }
        }
    }

    async fn reencrypt(&self) -> Result<(), ControlError> {
        self.reencrypt_authority().await?;
        self.reencrypt_settings().await?;
        for (name, stored) in self.inspect(|snapshot| Vec::from_iter(snapshot.state.stored_scenarios())).await? {
            let (plain, scenario) =
                (self.keys.decrypt_bundle(&stored), name.clone().unwrap_or_else(|| Arc::clone(&stored.name)));
            if let Err(reason) = plain.check_decrypted() {
                tracing::warn!(%scenario, "{reason}");
                continue;
            }
            let is_current = plain != stored && self.keys.without_previous().decrypt_bundle(&stored) == plain;
            if is_current || !self.keys.has_key() {
                continue;
            }
            let bundle = self.encrypt(plain).await?;
            if bundle != stored {
                self.propose(Command::Library(LibraryChange::Reencrypt { name, seen: hash_bundle(&stored), bundle }))
                    .await?;
                tracing::info!(%scenario, "secrets encrypted with the current key");
            }
        }
        Ok(())
    }
}
