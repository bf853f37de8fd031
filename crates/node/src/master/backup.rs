//! `akrida cluster snapshot`: writes the replicated state, and the large files of its stored scenarios, to one file.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use akrida_client::ClusterClient;
use akrida_os::stdio::print_to_stderr;
use akrida_state::ClusterState;
use akrida_storage::store::backup;
use tokio::sync::mpsc;
use tokio::task::spawn_blocking;

use super::restore::warn_of_missing_files;

/// Writes a backup. Chunks pass through memory one at a time.
///
/// # Errors
/// The cluster cannot be read, or the file cannot be written.
pub async fn write(client: &ClusterClient, file: &Path) -> anyhow::Result<()> {
    let bytes = client.snapshot().await?;
    let (snapshot, origin) = backup::of_bytes(file, bytes.clone())?;
    let (index, master) = (snapshot.index, origin.master.clone());
    // The state of a newer master is still saved.
    let state = ClusterState::from_bytes(&snapshot.data).ok();
    let wanted = state.as_ref().map(ClusterState::backup_chunks).unwrap_or_default();

    let (sender, mut receiver) = mpsc::channel(1);
    let path = file.to_owned();
    let writing = spawn_blocking(move || {
        backup::write_with_chunks(&path, &snapshot, &origin, std::iter::from_fn(|| receiver.blocking_recv()))
    });
    let (mut saved, mut chunk_bytes) = (BTreeSet::new(), 0);
    for chunk in wanted {
        let Some(fetched) = client.chunk(chunk).await.transpose() else { continue };
        saved.insert(chunk);
        chunk_bytes += fetched.as_ref().map_or(0, |content| content.len());
        let has_failed = fetched.is_err();
        let fetched = fetched.map(Vec::from).map_err(|error| io::Error::other(error.to_string()));
        // The writer reports either failure.
        if sender.send(fetched).await.is_err() || has_failed {
            break;
        }
    }
    drop(sender);
    writing.await??;

    let name = if file == backup::STANDARD_STREAM { Path::new("the backup") } else { file };
    let (name, size) = (name.display(), bytes.len());
    let files = if chunk_bytes > 0 { format!(", and {chunk_bytes} bytes of large files") } else { String::new() };
    print_to_stderr(&format!("{name} has {size} bytes: the state at log index {index}, from {master}{files}\n"));
    match state {
        Some(state) => warn_of_missing_files(&state, &saved),
        None => print_to_stderr("this program cannot read that state, so no large files were saved: upgrade it\n"),
    }
    Ok(())
}
