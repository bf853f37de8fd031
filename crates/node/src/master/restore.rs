//! `akrida cluster restore`: makes the first master of a new cluster from the backup of a lost one.

use std::collections::BTreeSet;
use std::path::Path;

use akrida_config::MasterConfig;
use akrida_model::chunks::ChunkHash;
use akrida_os::stdio::print_to_stderr;
use akrida_os::wall_clock::now_unix_ms;
use akrida_state::ClusterState;
use akrida_storage::restore::NewCluster;
use akrida_storage::store::backup_chunks::ChunkReader;
use akrida_storage::store::{LogStore, RedbStore, Stored, backup};
use akrida_transport::chunks::store::ChunkStore;
use anyhow::Context;

use super::{FILES, keys, member_of};

/// Fills the empty data directory of a master.
///
/// # Errors
/// When the backup cannot be used, or the directory is not empty.
pub fn restore(file: &Path, config: &MasterConfig) -> anyhow::Result<()> {
    let (snapshot, origin, chunks) = backup::open(file)?;
    let mut state = ClusterState::from_bytes(&snapshot.data)
        .with_context(|| format!("backup {} cannot be used", file.display()))?;
    let new_cluster = NewCluster::draw(&config.node.name);
    state.restart_with_founder(member_of(&config.node, new_cluster.founder.id), now_unix_ms());
    let stored = Stored::from_restored_state(&new_cluster.founder, snapshot.index, snapshot.term, &state.to_bytes());
    let mut store = RedbStore::open(&config.data_dir)?;
    // The files go first: the directory counts as empty until its log is written.
    let is_empty = store.identity().is_none_or(|identity| identity.cluster_id.is_none());
    let restored = if is_empty { restore_files(chunks, &state, &config.data_dir)? } else { BTreeSet::new() };
    new_cluster.write(&mut store, &stored).with_context(|| config.data_dir.display().to_string())?;
    print_to_stderr(&format!(
        "{} holds the state that {} of cluster {} had at entry {}, with {} runs\n",
        config.data_dir.display(),
        origin.master,
        origin.cluster,
        snapshot.index,
        state.runs().count(),
    ));
    warn_of_missing_files(&state, &restored);
    warn_of_credentials(&state);
    let keys = keys::load(config);
    for (name, bundle) in state.stored_scenarios() {
        if let Err(reason) = keys.decrypt_bundle(&bundle).check_decrypted() {
            print_to_stderr(&format!("warning: scenario {}: {reason}\n", name.as_ref().unwrap_or(&bundle.name)));
        }
    }
    print_to_stderr(&next_steps(config, &new_cluster));
    Ok(())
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
