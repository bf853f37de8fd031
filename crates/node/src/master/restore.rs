//! Makes the first master of a new cluster, from nothing or from the backup of a lost one.

use std::collections::BTreeSet;
use std::path::Path;

use akrida_config::{MasterConfig, NodeConfig};
use akrida_encryption::Keyring;
use akrida_enrollment::identity::Identity;
use akrida_enrollment::keys::derive_setup_keys;
use akrida_model::chunks::ChunkHash;
use akrida_model::ids::LogIndex;
use akrida_os::stdio::print_to_stderr;
use akrida_os::wall_clock::now_unix_ms;
use akrida_state::command::Command;
use akrida_state::enrollment::{NodeRole, TokenState};
use akrida_state::{ClusterState, Entry};
use akrida_storage::restore::NewCluster;
use akrida_storage::store::backup::Origin;
use akrida_storage::store::backup_chunks::ChunkReader;
use akrida_storage::store::{LogStore, RedbStore, Stored, backup};
use akrida_transport::chunks::store::ChunkStore;
use anyhow::Context;

use super::{FILES, keys, member_of};

/// The state with which the first master of a new cluster begins.
pub struct Founding {
    state: ClusterState,
    new_cluster: NewCluster,
    index: u64,
    term: u64,
    backup: Option<(Origin, ChunkReader)>,
}

/// Fills the empty data directory of a master.
///
/// # Errors
/// When the backup cannot be used, or the directory is not empty.
pub fn restore(file: &Path, config: &MasterConfig) -> anyhow::Result<()> {
    if config.tls.as_ref().is_some_and(|tls| Identity::find(&tls.certificate).is_some()) {
        anyhow::bail!(
            "this master has a certificate of the cluster's own CA, so use 'akrida cluster init --restore FILE'"
        );
    }
    let (mut founding, keys) = (Founding::open(file, &config.node)?, keys::load(config));
    let new_cluster = founding.new_cluster.clone();
    founding.forget_unreadable_setup(&keys);
    founding.write(&config.data_dir, &keys)?;
    print_to_stderr(&next_steps(config, &new_cluster));
    Ok(())
}

impl Founding {
    /// An empty cluster.
    #[must_use]
    pub fn new(node: &NodeConfig) -> Self {
        Self::from_state(ClusterState::default(), node)
    }

    /// # Errors
    /// When the backup cannot be used.
    pub fn open(file: &Path, node: &NodeConfig) -> anyhow::Result<Self> {
        let (snapshot, origin, chunks) = backup::open(file)?;
        let state = ClusterState::from_bytes(&snapshot.data)
            .with_context(|| format!("backup {} cannot be used", file.display()))?;
        Ok(Self {
            index: snapshot.index,
            term: snapshot.term,
            backup: Some((origin, chunks)),
            ..Self::from_state(state, node)
        })
    }

    fn from_state(mut state: ClusterState, node: &NodeConfig) -> Self {
        let new_cluster = NewCluster::draw(&node.name);
        state.restart_with_founder(member_of(node, new_cluster.founder.id), now_unix_ms());
        Self { state, new_cluster, index: 0, term: 0, backup: None }
    }

    #[must_use]
    pub fn state(&self) -> &ClusterState {
        &self.state
    }

    /// # Errors
    /// When the state refuses the command.
    pub fn apply(&mut self, command: Command) -> anyhow::Result<()> {
        let index = LogIndex(self.index.max(self.state.applied().0) + 1);
        Ok(self.state.apply(&Entry { index, time_ms: now_unix_ms(), request: None, command }).reply.map(drop)?)
    }

    /// Whether these keys decrypt the key of the CA and the shared settings, as far as there are any.
    #[must_use]
    pub fn can_read_setup(&self, keys: &Keyring) -> bool {
        let of_ca = self.state.enrollment().authority().map(|authority| &authority.encrypted_key);
        let keys = derive_setup_keys(keys);
        of_ca
            .into_iter()
            .chain(&self.state.settings().encrypted)
            .all(|stored| keys.decrypt(stored.as_bytes()).is_some())
    }

    /// Drops them if not, and says what is lost.
    pub fn forget_unreadable_setup(&mut self, keys: &Keyring) {
        if self.can_read_setup(keys) {
            return;
        }
        let of_ca =
            self.state.enrollment().authority().map_or("", |_| ", and so is its CA: every node must join again");
        print_to_stderr(&format!(
            "warning: without the encryption key of the backup, its shared settings with all accounts and webhooks are lost{of_ca}\n"
        ));
        self.state.forget_encrypted_setup();
    }

    /// Fills an empty data directory, and says what a backup brings back.
    ///
    /// # Errors
    /// When the directory is not empty or cannot be written, or the backup is damaged.
    pub fn write(self, data_dir: &Path, keys: &Keyring) -> anyhow::Result<()> {
        let Self { state, new_cluster, index, term, backup } = self;
        let stored =
            Stored::from_restored_state(&new_cluster.founder, index.max(state.applied().0), term, &state.to_bytes());
        let mut store = RedbStore::open(data_dir)?;
        // The files go first: the directory counts as empty until its log is written.
        let is_empty = store.identity().is_none_or(|identity| identity.cluster_id.is_none());
        let (origin, chunks) = backup.unzip();
        let restored = chunks.filter(|_| is_empty).map(|chunks| restore_files(chunks, &state, data_dir)).transpose()?;
        new_cluster.write(&mut store, &stored).with_context(|| data_dir.display().to_string())?;
        let Some(Origin { master, cluster, .. }) = origin else { return Ok(()) };
        let (name, runs) = (&new_cluster.founder.name, state.runs().count());
        print_to_stderr(&format!(
            "{name} holds the state that {master} of cluster {cluster} had at entry {index}, with {runs} runs\n"
        ));
        warn_of_missing_files(&state, &restored.unwrap_or_default());
        warn_of_credentials(&state);
        list_admitted_nodes(&state);
        for (name, bundle) in state.stored_scenarios() {
            if let Err(reason) = keys.decrypt_bundle(&bundle).check_decrypted() {
                print_to_stderr(&format!("warning: scenario {}: {reason}\n", name.as_ref().unwrap_or(&bundle.name)));
            }
        }
        Ok(())
    }
}

impl std::fmt::Debug for Founding {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Founding").field("new_cluster", &self.new_cluster).finish_non_exhaustive()
    }
}

/// A backup does not know of later removals.
fn list_admitted_nodes(state: &ClusterState) {
    if state.enrollment().tokens().values().all(|token| token.state != TokenState::Voided) {
        return;
    }
    print_to_stderr("The earlier join tokens are void, and the earlier masters are locked out.\n");
    let others = state.enrollment().nodes().iter().filter(|(_, node)| node.role != NodeRole::Master);
    let names = Vec::from_iter(others.map(|(name, _)| &**name)).join(", ");
    if !names.is_empty() {
        print_to_stderr(&format!("These nodes are admitted, even if they were removed after the backup: {names}\n"));
    }
}

/// A backup does not know of later revocations.
fn warn_of_credentials(state: &ClusterState) {
    let valid = state.access().tokens().iter().filter(|(_, token)| !token.is_over(now_unix_ms()));
    let names: Vec<&str> = valid.map(|(name, _)| &**name).collect();
    if !names.is_empty() {
        print_to_stderr(&format!(
            "warning: these API tokens are valid again, even if they were revoked after the backup: {}\n",
            names.join(", ")
        ));
    }
    let open = state.access().sessions().filter(|session| !session.is_over(now_unix_ms()));
    let users = Vec::from_iter(BTreeSet::from_iter(open.map(|session| &*session.user))).join(", ");
    if !users.is_empty() {
        print_to_stderr(&format!(
            "warning: the sessions of these users are valid again, even if they ended after the backup: {users}\n"
        ));
    }
}

/// Copies the chunks of a backup into a data directory, and returns them.
fn restore_files(backup: ChunkReader, state: &ClusterState, data_dir: &Path) -> anyhow::Result<BTreeSet<ChunkHash>> {
    let (directory, expected) = (data_dir.join(FILES), state.backup_chunks());
    let chunks = ChunkStore::open(&directory).with_context(|| directory.display().to_string())?;
    let missing = backup.read(expected.clone(), |chunk, content| anyhow::Ok(chunks.keep(chunk, content)?))?;
    Ok(&expected - &missing)
}

fn next_steps(config: &MasterConfig, new_cluster: &NewCluster) -> String {
    let mut text =
        format!("It is cluster {} now, of {} alone. Start that master.\n", new_cluster.cluster, config.node.name);
    for other in config.nodes.iter().filter(|node| node.name != config.node.name) {
        text += &format!(
            "Then start {0} with an empty data directory, and run 'akrida cluster replace {0}'.\n",
            other.name
        );
    }
    text + "Restart the workers: they belong to the cluster that was lost.\n"
}

/// Names the stored scenarios whose large files are not among the chunks of a backup.
pub(super) fn warn_of_missing_files(state: &ClusterState, saved: &BTreeSet<ChunkHash>) {
    let named = state.library().scenarios().map(|(name, named)| (&**name, &named.saved.bundle));
    let stored = named.chain(state.scenario().map(|bundle| ("the masters' scenario", bundle)));
    let incomplete = stored.filter(|(_, bundle)| !bundle.chunks().all(|chunk| saved.contains(&chunk)));
    let names: Vec<_> = incomplete.map(|(name, _)| name).collect();
    if !names.is_empty() {
        let names = names.join(", ");
        print_to_stderr(&format!("the backup lacks large files of {names}: send them again after a restore\n"));
    }
}
