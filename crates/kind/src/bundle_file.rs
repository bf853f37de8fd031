//! The files of a test: how they are read, and how they are sent to a cluster.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Read, Seek, Write};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use akrida_encryption::{FileKey, decrypt_file, decrypt_part};
use akrida_model::bundle::{Bundle, FileContent};
use akrida_model::chunks::{ChunkHash, ChunkedFile};
use akrida_model::limits;
use akrida_notice::Notices;
use akrida_os::file::read_up_to;
use akrida_scenario::model::Scenario;
use akrida_text::environment::EnvironmentVariable;

/// Follows the name of a large file in the name of its key. No file has such a name, since the large one is no directory.
const KEY_SUFFIX: &str = "/key";

/// A scenario as it is sent to a cluster, and what it is here.
#[derive(Clone, Debug)]
pub struct Packed {
    /// What is sent.
    pub bundle: Arc<Bundle>,
    /// What it compiles to.
    pub scenario: Arc<Scenario>,
    /// The data files whose chunks have to be sent before, in the order of [`Bundle::large_files`].
    pub large: Vec<LargeFile>,
    /// What is logged about what is sent.
    pub listing: Listing,
    pub notices: Notices,
}

impl Packed {
    /// The same with its large files encrypted. Their keys are small files of the bundle, which masters encrypt in turn.
    ///
    /// # Errors
    /// When a file cannot be read, or is no longer what it was.
    pub fn encrypt(&self) -> io::Result<Self> {
        let (mut bundle, mut large) = (Bundle::clone(&self.bundle), Vec::new());
        for ((name, chunked), plain) in bundle.large_files.iter_mut().zip(&self.large) {
            let (file, key) = plain.encrypt()?;
            bundle.files.insert(format!("{name}{KEY_SUFFIX}").into(), key);
            chunked.clone_from(&file.chunked);
            large.push(file);
        }
        Ok(Self {
            bundle: Arc::new(bundle),
            scenario: Arc::clone(&self.scenario),
            large,
            listing: self.listing.clone(),
            notices: self.notices.clone(),
        })
    }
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
    /// A temporary one, which has no name.
    Open(Arc<File>),
    Memory(FileContent),
    Encrypted(Box<LargeFile>, FileKey),
}

impl LargeFile {
    /// Hashes at most so many bytes of a file, without holding them in memory.
    pub fn of_file(path: &Path, bytes_max: u64) -> io::Result<Self> {
        Self::hash(File::open(path)?.take(bytes_max), Content::File(path.to_owned()))
    }

    pub(crate) fn of_open_file(mut file: Arc<File>) -> io::Result<Self> {
        file.rewind()?;
        Self::hash(Arc::clone(&file), Content::Open(file))
    }

    fn hash(mut file: impl Read, content: Content) -> io::Result<Self> {
        let (mut chunked, mut chunk) = (ChunkedFile { bytes: 0, chunks: Vec::new() }, Vec::new());
        while (&mut file).take(limits::CHUNK_BYTES as u64).read_to_end(&mut chunk)? > 0 {
            chunked.bytes += chunk.len() as u64;
            chunked.chunks.push(ChunkHash::compute(&chunk));
            chunk.clear();
        }
        Ok(Self { content, chunked })
    }

    /// One that exists only in memory.
    pub fn of_bytes(bytes: Vec<u8>) -> Self {
        Self { chunked: ChunkedFile::from_content(&bytes), content: Content::Memory(FileContent(bytes.into())) }
    }

    /// The encrypted file, and its key. [`Self::read`] notices a change of the file, which would reuse a nonce.
    fn encrypt(&self) -> io::Result<(Self, FileContent)> {
        let read_all = || (0..self.chunked.chunks.len()).map(|at| self.read(at));
        let key = FileKey::derive(read_all())?;
        let (mut chunks, mut tags) = (Vec::new(), Vec::new());
        for (at, chunk) in read_all().enumerate() {
            let mut chunk = chunk?;
            tags.extend(key.encrypt_chunk(at, &mut chunk));
            chunks.push(ChunkHash::compute(&chunk));
        }
        let entry = FileContent(key.to_entry(&tags).into());
        let content = Content::Encrypted(Box::new(self.clone()), key);
        Ok((Self { content, chunked: ChunkedFile { bytes: self.chunked.bytes, chunks } }, entry))
    }

    /// Reads one of its chunks again.
    ///
    /// # Errors
    /// When it cannot be read, or is no longer what it was.
    pub fn read(&self, at: usize) -> io::Result<Vec<u8>> {
        let before = at as u64 * limits::CHUNK_BYTES as u64;
        let mut content = vec![0; self.chunked.bytes.saturating_sub(before).min(limits::CHUNK_BYTES as u64) as usize];
        let file = match &self.content {
            Content::File(file) => file,
            Content::Open(file) => return file.read_exact_at(&mut content, before).map(|()| content),
            Content::Memory(bytes) => return Ok(bytes.0.chunks(limits::CHUNK_BYTES).nth(at).unwrap_or(&[]).to_vec()),
            Content::Encrypted(plain, key) => {
                let mut chunk = plain.read(at)?;
                key.encrypt_chunk(at, &mut chunk);
                return Ok(chunk);
            }
        };
        let path = file.display();
        let unread = |error: io::Error| io::Error::new(error.kind(), format!("{path}: {error}"));
        File::open(file).and_then(|file| file.read_exact_at(&mut content, before)).map_err(unread)?;
        if self.chunked.chunks.get(at) == Some(&ChunkHash::compute(&content)) {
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

impl Files {
    /// Files that were chosen elsewhere.
    #[must_use]
    pub fn new(inline: BTreeMap<Arc<str>, FileContent>, large: BTreeMap<Arc<str>, LargeFile>) -> Self {
        Self { inline: inline.into(), large: large.into(), ..Self::default() }
    }

    /// A scenario that came without files, with these.
    pub fn packed_with(self, bundle: Bundle, scenario: Arc<Scenario>) -> Packed {
        let (files, large) = (self.inline.into_inner(), self.large.into_inner());
        let large_files = large.iter().map(|(name, file)| (Arc::clone(name), file.chunked.clone())).collect();
        let bundle = Arc::new(Bundle { files, large_files, ..bundle });
        Packed {
            bundle,
            scenario,
            large: large.into_values().collect(),
            listing: Listing::default(),
            notices: Notices::default(),
        }
    }

    pub(crate) fn add_small(&self, name: &str, content: Vec<u8>) {
        self.inline.borrow_mut().insert(name.into(), FileContent(content.into()));
    }

    pub(crate) fn add_large(&self, name: &str, file: LargeFile) {
        self.large.borrow_mut().insert(name.into(), file);
    }

    /// Reads a file that the scenario names, and notes how it goes to the cluster.
    pub fn read(&self, scenario: &Path, name: &str) -> io::Result<Vec<u8>> {
        if let Some(known) = self.inline.borrow().get(name) {
            return Ok(known.0.to_vec());
        }
        if let Some(value) = environment(name) {
            let value = value?;
            self.inline.borrow_mut().insert(name.into(), FileContent(value.clone().into()));
            return Ok(value);
        }
        let path = in_directory_of(scenario, name);
        let content = read_data(&path)?;
        let inline_bytes = self.inline_bytes.get() + content.len();
        if inline_bytes <= INLINE_FILES_BYTES_MAX {
            self.inline_bytes.set(inline_bytes);
            self.inline.borrow_mut().insert(name.into(), FileContent(content.clone().into()));
        } else {
            let chunked = ChunkedFile::from_content(&content);
            self.large.borrow_mut().insert(name.into(), LargeFile { content: Content::File(path), chunked });
        }
        Ok(content)
    }
}

/// Reads a large data file of a scenario from where its chunks are. It may take long.
pub type ReadLarge = Arc<dyn Fn(&ChunkedFile) -> io::Result<Vec<u8>> + Send + Sync>;

/// Where no scenario has large data files.
pub fn no_large_files() -> ReadLarge {
    Arc::new(|_| Err(io::Error::new(io::ErrorKind::NotFound, "it was not sent with the scenario")))
}

/// The content of a data file that came with a scenario.
pub fn file_in(bundle: &Bundle, name: &str, read_large: &ReadLarge) -> io::Result<Vec<u8>> {
    match bundle.files.get(name).filter(|_| !is_key(bundle, name)) {
        Some(content) => Ok(content.0.to_vec()),
        None => large_file_in(bundle, name, read_large),
    }
}

/// The content of a file that came in chunks, decrypted if it has a key.
pub fn large_file_in(bundle: &Bundle, name: &str, read_large: &ReadLarge) -> io::Result<Vec<u8>> {
    let missing = || io::Error::new(io::ErrorKind::NotFound, "it was not sent with the scenario");
    let content = read_large(bundle.large_files.get(name).ok_or_else(missing)?)?;
    let Some(key) = bundle.files.get(&*format!("{name}{KEY_SUFFIX}")) else { return Ok(content) };
    decrypt_file(&key.0, content).ok_or_else(|| io::Error::new(io::ErrorKind::InvalidData, "it does not match its key"))
}

/// The same, one chunk at a time.
pub(crate) fn copy_large_file(
    bundle: &Bundle,
    name: &str,
    read_large: &ReadLarge,
    output: &mut dyn Write,
) -> io::Result<()> {
    let file = bundle.large_files.get(name).ok_or(io::ErrorKind::NotFound)?;
    for (at, chunk) in file.chunks.iter().enumerate() {
        let bytes = file.bytes.saturating_sub((at * limits::CHUNK_BYTES) as u64).min(limits::CHUNK_BYTES as u64);
        let mut part = read_large(&ChunkedFile { bytes, chunks: vec![*chunk] })?;
        if let Some(key) = bundle.files.get(&*format!("{name}{KEY_SUFFIX}")) {
            part = decrypt_part(&key.0, [at, file.chunks.len()], part).ok_or(io::ErrorKind::InvalidData)?;
        }
        output.write_all(&part)?;
    }
    Ok(())
}

/// Whether an entry of [`Bundle::files`] is the key of a large file.
#[must_use]
pub fn is_key(bundle: &Bundle, name: &str) -> bool {
    name.strip_suffix(KEY_SUFFIX).is_some_and(|file| bundle.large_files.contains_key(file))
}

/// Whether the large files of a bundle are encrypted: all are, or none.
#[must_use]
pub fn has_encrypted_files(bundle: &Bundle) -> bool {
    bundle.files.keys().any(|name| is_key(bundle, name))
}

/// [`Bundle::files`] without the keys of large files.
pub fn list_small_files(bundle: &Bundle) -> impl Iterator<Item = (&Arc<str>, &FileContent)> {
    bundle.files.iter().filter(|(name, _)| !is_key(bundle, name))
}

/// The log lines about what is sent.
#[derive(Clone, Debug, Default)]
pub struct Listing {
    /// Logged as information.
    pub lines: Vec<String>,
    /// Logged for debugging.
    pub details: Vec<String>,
}

impl Listing {
    pub fn log(&self) {
        self.lines.iter().for_each(|line| tracing::info!("{line}"));
        self.details.iter().for_each(|line| tracing::debug!("{line}"));
    }
}

/// The value of a variable of the environment that a scenario names in place of a data file.
pub fn environment(name: &str) -> Option<io::Result<Vec<u8>>> {
    let variable = EnvironmentVariable::parse(name)?;
    let value = std::env::var_os(variable.name).map(OsString::into_encoded_bytes);
    Some(value.ok_or_else(|| io::Error::new(io::ErrorKind::NotFound, "it is not set")))
}

/// Where a file is that the scenario in `file` names.
pub fn in_directory_of(file: &Path, data: &str) -> PathBuf {
    file.parent().unwrap_or(Path::new("")).join(data)
}

pub fn read_data(file: &Path) -> io::Result<Vec<u8>> {
    read_up_to(file, limits::DATA_BYTES_MAX)
}

/// Size of the data files of a scenario that go with it through the log; what does not fit goes in chunks.
pub const INLINE_FILES_BYTES_MAX: usize = 1024 * 1024;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_has_changed_is_not_encrypted_with_the_key_of_its_earlier_content() {
        let path = std::env::temp_dir().join(format!("akrida-changed-{}.csv", std::process::id()));
        std::fs::write(&path, "one").unwrap();
        let (file, key) = LargeFile::of_file(&path, 3).unwrap().encrypt().unwrap();
        let before = file.read(0);
        std::fs::write(&path, "two").unwrap();
        let after = file.read(0);
        std::fs::remove_file(path).unwrap();
        assert_eq!(decrypt_file(&key.0, before.unwrap()).unwrap(), b"one");
        assert!(after.unwrap_err().to_string().contains("has changed"));
    }

    #[test]
    fn a_variable_of_the_environment_goes_with_the_scenario() {
        let files = Files::default();
        let value = files.read(Path::new("shop.yml"), "${PATH}").unwrap();
        assert_eq!(String::from_utf8(value).ok(), std::env::var("PATH").ok());
        assert!(files.read(Path::new("shop.yml"), "${AKRIDA_IS_NOT_SET}").is_err());
        assert_eq!(files.inline.borrow().keys().map(|name| &**name).collect::<Vec<_>>(), ["${PATH}"]);
    }
}
