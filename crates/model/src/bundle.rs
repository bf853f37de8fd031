//! Bundles: a scenario as it is sent to others, with its text, its data files and what of it is selected.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::chunks::{ChunkHash, ChunkedFile};
use crate::class_change::ClassChange;
use akrida_text::file_format::Format;

/// All that a worker needs to make the users of a scenario.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bundle {
    /// The name of the scenario file, as it was named.
    pub name: Arc<str>,
    /// What its users are.
    pub kind: BundleKind,
    /// The scenario's text; for users written in code, the description that the code provides.
    pub text: Arc<str>,
    /// Small data files that it names, by the name that it gives them.
    pub files: BTreeMap<Arc<str>, FileContent>,
    /// What of it runs.
    pub selection: BundleSelection,
    /// Data files that are too large for that, by the same names. Their bytes travel beside the log.
    #[serde(default)]
    pub large_files: BTreeMap<Arc<str>, ChunkedFile>,
}

/// The kind of a bundle's users, which determines how its text is parsed. Code comes from the file or program with the
/// bundle's name, and only workers need it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BundleKind {
    /// Those of a scenario file, which is written so.
    Scenario(Format),
    /// Code of a program in Rust.
    Program,
    /// Code of a Python locustfile.
    Locustfile,
    /// A k6 archive. The text describes its load and thresholds.
    K6,
}

impl BundleKind {
    /// Its name among the kinds that a worker supports.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Scenario(_) => "scenario",
            Self::Program => "program",
            Self::Locustfile => "locustfile",
            Self::K6 => "k6",
        }
    }

    /// The lowest cluster version whose masters can read it.
    #[must_use]
    pub fn first_cluster_version(self) -> u32 {
        match self {
            Self::Scenario(_) | Self::Program | Self::Locustfile => 0,
            Self::K6 => 6,
        }
    }

    /// Whether a bundle's text is what another runtime has found in its files, with the options of one run.
    #[must_use]
    pub fn has_outline(self) -> bool {
        self == Self::Locustfile
    }
}

impl Bundle {
    /// The chunks of its large files.
    pub fn chunks(&self) -> impl Iterator<Item = ChunkHash> {
        self.large_files.values().flat_map(|file| file.chunks.iter().copied())
    }

    /// The size of its large files together.
    #[must_use]
    pub fn large_bytes(&self) -> u64 {
        self.large_files.values().map(|file| file.bytes).fold(0, u64::saturating_add)
    }
}

/// The bytes of a file.
#[derive(Clone, PartialEq, Eq)]
pub struct FileContent(pub Arc<[u8]>);

impl fmt::Debug for FileContent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "FileContent({} bytes)", self.0.len())
    }
}

impl Serialize for FileContent {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&self.0)
    }
}

impl<'de> Deserialize<'de> for FileContent {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        serde_bytes::ByteBuf::deserialize(deserializer).map(|bytes| Self(bytes.into_vec().into()))
    }
}

/// What of a scenario runs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct BundleSelection {
    /// The user classes; all if there are none.
    pub classes: Vec<String>,
    /// Only tasks with one of these tags; all if there are none.
    pub tags: Vec<String>,
    /// No tasks with one of these tags.
    pub exclude_tags: Vec<String>,
    /// Ignore weights.
    pub equal_weights: bool,
    /// The base URL of the target, if it is not the scenario's.
    pub host: Option<String>,
    /// Overrides of the scenario's user classes.
    #[serde(default)]
    pub changes: Vec<ClassChange>,
    /// Whether a page sent the host as it was shown: one of the scenario that differs only by its login stays then.
    #[serde(default)]
    pub host_was_shown: bool,
    /// The base URL of the old side, in a paired run.
    #[serde(default)]
    pub against: Option<String>,
}

crate::layout!(BundleSelection {
    classes, tags, exclude_tags, equal_weights, host, changes
} optional {
    host_was_shown
} since 7 {
    against
});

impl BundleSelection {
    /// Changes a class, on top of earlier changes of it.
    pub fn change(&mut self, change: ClassChange) {
        match self.changes.iter_mut().find(|known| known.class == change.class) {
            Some(known) => known.add(change),
            None => self.changes.push(change),
        }
    }
}

/// What Locust calls it that no load shape runs, and that the load is the one which is asked for.
pub const NO_SHAPE: &str = "Default";

/// What a ciphertext begins with, and the version of its format.
pub const ENCRYPTED: &str = "akrida-encrypted-1.";

/// A part of a bundle that masters may store encrypted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BundlePart {
    /// The scenario, or the outline of a locustfile with its options.
    Text,
    /// A small file, or an environment variable.
    File(Arc<str>),
    /// The host of the run.
    Host,
    /// The host of its old side.
    Against,
    /// The host in the class change at this index.
    ClassHost(usize),
}

impl Bundle {
    /// Each part with its content.
    pub fn parts(&self) -> impl Iterator<Item = (BundlePart, &[u8])> {
        let files = self.files.iter().map(|(name, content)| (BundlePart::File(Arc::clone(name)), &*content.0));
        let of_classes =
            self.selection.changes.iter().enumerate().map(|(at, change)| (BundlePart::ClassHost(at), &change.host));
        let hosts = of_classes
            .chain([(BundlePart::Host, &self.selection.host), (BundlePart::Against, &self.selection.against)])
            .filter_map(|(part, host)| Some((part, host.as_ref()?.as_bytes())));
        [(BundlePart::Text, self.text.as_bytes())].into_iter().chain(files).chain(hosts)
    }

    /// The parts that are ciphertexts.
    #[must_use]
    pub fn encrypted_parts(&self) -> Vec<BundlePart> {
        self.parts().filter(|(_, content)| content.starts_with(ENCRYPTED.as_bytes())).map(|(part, _)| part).collect()
    }

    /// A ciphertext must never be sent to a target in place of its secret.
    ///
    /// # Errors
    /// What must be given again.
    pub fn check_decrypted(&self) -> Result<(), String> {
        let parts = self.encrypted_parts();
        if parts.is_empty() {
            return Ok(());
        }
        let names = parts.iter().map(|part| match part {
            BundlePart::Text => &*self.name,
            BundlePart::File(name) => name,
            BundlePart::Host | BundlePart::Against | BundlePart::ClassHost(_) => "the host's credentials",
        });
        Err(format!(
            "cannot decrypt {}: save the scenario again, or set master.cluster.previous_encryption_key to the earlier \
             key or cluster secret",
            Vec::from_iter(names).join(", ")
        ))
    }
}
