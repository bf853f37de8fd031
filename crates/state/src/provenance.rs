//! The provenance of a run: who started it, which version of which scenario it ran, and what it takes to repeat it.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_model::bundle::{Bundle, BundleKind, BundleSelection, FileContent};
use akrida_model::chunks::{ChunkHash, ChunkedFile};
use akrida_text::environment::EnvironmentVariable;
use serde::{Deserialize, Serialize};

use crate::command::RunSpec;
use crate::owner::Owner;

/// The version of a scenario: the SHA-256 of its [`Content`].
pub type Version = ChunkHash;

/// The part of a version, in hexadecimal, that people are shown.
#[must_use]
pub fn short_version(version: &str) -> &str {
    version.get(..12).unwrap_or(version)
}

/// Where a run comes from.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Provenance {
    /// Who started it; `None` if the masters did.
    pub owner: Option<Owner>,
    /// Where its scenario was taken from.
    pub source: Source,
    /// The version of its scenario.
    pub version: Version,
    /// What a repeat needs beside the content of that version.
    pub recipe: Recipe,
}

/// Where the scenario of a run was taken from.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Source {
    /// It came with the request.
    #[default]
    Request,
    /// It is the masters' scenario.
    Masters,
    /// It is a named scenario.
    Named(Arc<str>),
}

/// The parameters of a run as it was started, without secrets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recipe {
    /// The name of the scenario file.
    pub file: Arc<str>,
    /// The outline of a locustfile, which holds the options of this run.
    pub outline: Option<Arc<str>>,
    /// What of the scenario ran.
    pub selection: BundleSelection,
    /// The load, as the JSON of a start.
    pub params: Arc<str>,
    /// The names of the secrets that were removed.
    pub secrets: Vec<Arc<str>>,
    /// Whether the request brought secrets that its source did not have.
    pub has_own_secrets: bool,
    /// Whether master-side code took part in the run.
    pub needs_host: bool,
}

/// The text and the files of a scenario: a bundle without its name, its selection and its environment variables.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Content {
    kind: BundleKind,
    /// Empty for a locustfile, whose text is an outline that differs from run to run.
    text: Arc<str>,
    files: BTreeMap<Arc<str>, FileContent>,
    large_files: BTreeMap<Arc<str>, ChunkedFile>,
}

impl Content {
    #[must_use]
    pub fn from_bundle(bundle: &Bundle) -> Self {
        let mut files = bundle.files.clone();
        files.retain(|name, _| EnvironmentVariable::parse(name).is_none());
        let text = if bundle.kind.has_outline() { "".into() } else { Arc::clone(&bundle.text) };
        Self { kind: bundle.kind, text, files, large_files: bundle.large_files.clone() }
    }

    /// Its hash.
    #[must_use]
    pub fn version(&self) -> Version {
        ChunkHash::compute(&rmp_serde::to_vec(self).expect("writing to memory does not fail"))
    }

    /// The bundle of a run that had this content and this recipe, without its secrets.
    #[must_use]
    pub fn into_bundle(self, recipe: &Recipe) -> Bundle {
        Bundle {
            name: Arc::clone(&recipe.file),
            kind: self.kind,
            text: recipe.outline.clone().unwrap_or(self.text),
            files: self.files,
            selection: recipe.selection.clone(),
            large_files: self.large_files,
        }
    }

    pub(super) fn large_files(&self) -> impl Iterator<Item = &ChunkedFile> {
        self.large_files.values()
    }
}

impl RunSpec {
    /// Who started the run, if that is known.
    #[must_use]
    pub fn owner(&self) -> Option<&Owner> {
        self.provenance.as_ref()?.owner.as_ref()
    }

    /// The version of its scenario; `None` below cluster version 5, and in a headless run.
    #[must_use]
    pub fn version(&self) -> Option<Version> {
        self.provenance.as_ref().map(|provenance| provenance.version)
    }

    /// The named scenario that it was started from.
    #[must_use]
    pub fn scenario_name(&self) -> Option<&Arc<str>> {
        match &self.provenance.as_ref()?.source {
            Source::Named(name) => Some(name),
            Source::Request | Source::Masters => None,
        }
    }
}
