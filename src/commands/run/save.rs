//! `akrida scenarios save`: stores a scenario, its files and its load on a cluster under a name.

use std::sync::Arc;

use akrida_api::scenarios::SaveScenario;
use akrida_client::ClusterClient;
use akrida_cluster::exit::Exit;
use akrida_kind::bundle_file::LargeFile;
use akrida_kind::options::RunOptions;
use akrida_model::bundle::Bundle;
use akrida_os::stdio::print_to_stderr;
use akrida_state::provenance::short_version;

use super::{exit_of, upload};
use crate::commands::local_user;

pub(super) async fn save(
    client: &ClusterClient,
    name: &str,
    (bundle, files): (Arc<Bundle>, &[LargeFile]),
    options: &RunOptions,
) -> Exit {
    let (name, load) = (name.to_owned(), Some(options.params.clone()));
    let request = SaveScenario { name, bundle: Some(bundle), load, user: local_user(), ..SaveScenario::default() };
    match upload::after_files(client, files, async || client.save_scenario(&request).await).await {
        Ok(saved) => {
            print_to_stderr(&format!("saved scenario {}, version {}\n", saved.name, short_version(&saved.version)));
            Exit::Passed
        }
        Err(error) => {
            print_to_stderr(&format!("akrida: scenario {} was not saved: {error}\n", request.name));
            exit_of(&error)
        }
    }
}
