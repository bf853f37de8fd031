//! Packs a scenario file, with the data files that it names, to be sent to a cluster.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use akrida_model::bundle::{Bundle, BundleKind, FileContent};
use akrida_model::chunks::{ChunkHash, ChunkedFile};
use akrida_model::limits;
use akrida_scenario::model::Scenario;

use crate::limits::INLINE_FILES_BYTES_MAX;
use crate::locustfile::project;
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
    /// What is logged about the project of a locustfile.
    pub notes: project::Notes,
}

/// A data file on this machine that goes in chunks.
#[derive(Clone, Debug)]
pub struct LargeFile {
    content: Content,
    /// Its size and the hashes of its chunks.
    pub chunked: ChunkedFile,
}

#[derive(Clone, Debug)]
enum Content {
    File(PathBuf),
    Memory(FileContent),
}

impl LargeFile {
    /// Hashes at most so many bytes of a file, without holding them in memory.
    pub(crate) fn of_file(path: &Path, bytes_max: u64) -> io::Result<Self> {
        let (mut file, mut chunk) = (File::open(path)?.take(bytes_max), Vec::new());
        let mut chunked = ChunkedFile { bytes: 0, chunks: Vec::new() };
        while (&mut file).take(limits::CHUNK_BYTES as u64).read_to_end(&mut chunk)? > 0 {
            chunked.bytes += chunk.len() as u64;
            chunked.chunks.push(ChunkHash::of(&chunk));
            chunk.clear();
        }
        Ok(Self { content: Content::File(path.to_owned()), chunked })
    }

    /// One that exists only in memory.
    pub(crate) fn of_bytes(bytes: Vec<u8>) -> Self {
        Self { chunked: ChunkedFile::of(&bytes), content: Content::Memory(FileContent(bytes.into())) }
    }

    /// Reads one of its chunks again.
    ///
    /// # Errors
    /// When it cannot be read, or is no longer what it was.
    pub fn read(&self, at: usize) -> io::Result<Vec<u8>> {
        let file = match &self.content {
            Content::File(file) => file,
            Content::Memory(bytes) => return Ok(bytes.0.chunks(limits::CHUNK_BYTES).nth(at).unwrap_or(&[]).to_vec()),
        };
        let before = at as u64 * limits::CHUNK_BYTES as u64;
        let rest = self.chunked.bytes.saturating_sub(before).min(limits::CHUNK_BYTES as u64);
        let mut content = vec![0; rest as usize];
        let path = file.display();
        let unread = |error: io::Error| io::Error::new(error.kind(), format!("{path}: {error}"));
        File::open(file).and_then(|file| file.read_exact_at(&mut content, before)).map_err(unread)?;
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
        let outline = locustfile::read(options)?;
        let bundle = locustfile::bundle(&outline, options)?;
        let scenario = Arc::new(locustfile::selected(&outline, options)?.scenario);
        let (mut large, notes) = project::pack(options, &outline.local_modules, &bundle)?;
        large.extend(locustfile::data_files(&outline)?);
        let files = Files { inline: bundle.files.clone().into(), large: large.into(), ..Files::default() };
        return Ok(Packed { notes, ..files.packed_with(bundle, scenario) });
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
        Packed { bundle, scenario, large: large.into_values().collect(), notes: project::Notes::default() }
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
            self.large.borrow_mut().insert(name.into(), LargeFile { content: Content::File(path), chunked });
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
