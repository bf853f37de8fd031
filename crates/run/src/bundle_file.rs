//! Packs a scenario file, with the data files that it names, to be sent to a cluster.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use akrida_model::bundle::{Bundle, BundleKind, FileContent};
use akrida_model::chunks::{ChunkHash, ChunkedFile};
use akrida_model::limits;
use akrida_scenario::model::Scenario;

use crate::limits::INLINE_FILES_BYTES_MAX;
use crate::options::RunOptions;
use crate::runnable::selection;
use crate::{locustfile, run_spec, scenario_file};

/// A scenario as it is sent to a cluster, and what it is here.
#[derive(Clone, Debug)]
pub struct Packed {
    /// What is sent.
    pub bundle: Arc<Bundle>,
    /// What it compiles to.
    pub scenario: Arc<Scenario>,
    /// The data files whose chunks have to be sent before.
    pub large: Vec<LargeFile>,
}

/// A data file on this machine that goes in chunks.
#[derive(Clone, Debug)]
pub struct LargeFile {
    path: PathBuf,
    /// Its size and the hashes of its chunks.
    pub chunked: ChunkedFile,
}

impl LargeFile {
    /// Reads one of its chunks again.
    ///
    /// # Errors
    /// When it cannot be read, or is no longer what it was.
    pub fn read(&self, at: usize) -> io::Result<Vec<u8>> {
        let before = at as u64 * limits::CHUNK_BYTES as u64;
        let rest = self.chunked.bytes.saturating_sub(before).min(limits::CHUNK_BYTES as u64);
        let mut content = vec![0; rest as usize];
        let path = self.path.display();
        let unread = |error: io::Error| io::Error::new(error.kind(), format!("{path}: {error}"));
        File::open(&self.path).and_then(|file| file.read_exact_at(&mut content, before)).map_err(unread)?;
        if self.chunked.chunks.get(at) == Some(&ChunkHash::of(&content)) {
            return Ok(content);
        }
        Err(io::Error::other(format!("{path} has changed since it was read; start again")))
    }
}

/// The data files that were read so far for a scenario.
#[derive(Debug, Default)]
pub struct Files {
    inline: RefCell<BTreeMap<Arc<str>, FileContent>>,
    large: RefCell<BTreeMap<Arc<str>, LargeFile>>,
    /// The size of those that go with the scenario.
    inline_bytes: Cell<usize>,
}

/// Packs the scenario that the options name. It is understood on the way, so that what is wrong with it is said here, with
/// its line.
pub fn pack(options: &RunOptions) -> anyhow::Result<Packed> {
    let file = &options.scenario;
    if locustfile::is_one(file) {
        let bundle = Arc::new(locustfile::bundle(&locustfile::read(options)?, options)?);
        let scenario = locustfile::bundled(&bundle)?;
        return Ok(Packed { bundle, scenario, large: Vec::new() });
    }
    let text = scenario_file::text_of(file)?;
    let files = Files::default();
    let understood = text.understood(&|name| files.read(file, name))?;
    let bundle = Bundle {
        name: text.name.into(),
        kind: BundleKind::Scenario(text.format),
        text: text.text.into(),
        files: BTreeMap::new(),
        selection: selection(options),
        large_files: BTreeMap::new(),
    };
    let scenario = run_spec::selected(&bundle, &understood)?;
    Ok(files.packed_with(bundle, scenario))
}

impl Files {
    /// A scenario that came without files, with these.
    pub(crate) fn packed_with(self, bundle: Bundle, scenario: Arc<Scenario>) -> Packed {
        let (files, large) = (self.inline.into_inner(), self.large.into_inner());
        let large_files = large.iter().map(|(name, file)| (Arc::clone(name), file.chunked.clone())).collect();
        let bundle = Arc::new(Bundle { files, large_files, ..bundle });
        Packed { bundle, scenario, large: large.into_values().collect() }
    }

    /// Reads a file that the scenario names, and notes how it goes to the cluster.
    pub fn read(&self, scenario: &Path, name: &str) -> io::Result<Vec<u8>> {
        if let Some(known) = self.inline.borrow().get(name) {
            return Ok(known.0.to_vec());
        }
        if let Some(value) = scenario_file::environment(name) {
            let value = value?;
            self.inline.borrow_mut().insert(name.into(), FileContent(value.clone().into()));
            return Ok(value);
        }
        let path = scenario_file::in_folder_of(scenario, name);
        let content = scenario_file::read_data(&path)?;
        let inline_bytes = self.inline_bytes.get() + content.len();
        if inline_bytes <= INLINE_FILES_BYTES_MAX {
            self.inline_bytes.set(inline_bytes);
            self.inline.borrow_mut().insert(name.into(), FileContent(content.clone().into()));
        } else {
            let chunked = ChunkedFile::of(&content);
            self.large.borrow_mut().insert(name.into(), LargeFile { path, chunked });
        }
        Ok(content)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_variable_of_the_environment_goes_with_the_scenario() {
        let files = Files::default();
        let value = files.read(Path::new("shop.yml"), "${PATH}").unwrap();
        assert_eq!(String::from_utf8(value).ok(), std::env::var("PATH").ok());
        assert!(files.read(Path::new("shop.yml"), "${AKRIDA_IS_NOT_SET}").is_err());
        assert_eq!(files.inline.borrow().keys().map(|name| &**name).collect::<Vec<_>>(), ["${PATH}"]);
    }
}
