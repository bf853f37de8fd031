//! A leader's regular work on access: the keys of the masters and of issuers, and the end of sessions and tokens.

use akrida_state::access::AccessChange;
use akrida_state::audit::Author;
use akrida_state::cluster_version::RELEASE_0_5;
use akrida_state::command::Command;
use akrida_web::new_relay_key;

use crate::master::control::Control;

impl Control {
    /// As the leader, gives masters something to prove themselves with to each other, and ends sessions and tokens whose time
    /// is over, if the clock has been steady.
    pub(crate) async fn reconcile_access(&self, now_ms: u64, is_steady: bool) {
        if !self.raft_status().borrow().leads() {
            return;
        }
        self.store_issuer_keys().await;
        let access = self.access_now();
        let accounts = self.current_settings().map(|settings| settings.config.web.list_accounts());
        let change = match access.relay_key() {
            None => AccessChange::SetRelayKey(new_relay_key()),
            Some(_) if is_steady && access.has_expired_at(now_ms) => AccessChange::Expire,
            // A clock is steady some minutes after the start, which is time to correct a slip in the configuration.
            Some(_) => {
                match accounts.and_then(|accounts| access.find_orphaned_token(&accounts)).filter(|_| is_steady) {
                    Some(name) => {
                        tracing::info!(token = &**name, "revoking a token whose account was removed");
                        AccessChange::RevokeToken { name: name.clone() }
                    }
                    None => return,
                }
            }
        };
        // On failure, the next reconciliation retries.
        let _ = self.propose(Command::Access { change, author: Author::default() }).await;
    }

    async fn store_issuer_keys(&self) {
        if let Some(change) = self.settings.access.find_keys_to_store(&self.access_now())
            && self.inspect(|snapshot| snapshot.state.cluster_version() >= RELEASE_0_5).await == Ok(true)
        {
            // On failure, the next reconciliation retries.
            let _ = self.propose(Command::Access { change, author: Author::default() }).await;
        }
    }
}
