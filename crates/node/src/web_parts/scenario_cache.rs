//! What was made of the last scenario with large data files, so that they are not read again for each request about it.

use std::sync::{Mutex, MutexGuard, PoisonError};

use akrida_model::bundle::Bundle;

/// The last such scenario, and what was made of it.
#[derive(Debug)]
pub(super) struct ScenarioCache<T>(Mutex<Option<(Bundle, T)>>);

impl<T> Default for ScenarioCache<T> {
    fn default() -> Self {
        Self(Mutex::new(None))
    }
}

impl<T: Clone> ScenarioCache<T> {
    /// What was made of this scenario, if it is the last one.
    pub(super) fn get(&self, bundle: &Bundle) -> Option<T> {
        self.last().as_ref().filter(|(last, _)| last == bundle).map(|(_, made)| made.clone())
    }

    /// Keeps what was made of a scenario, if its data files are large.
    pub(super) fn keep(&self, bundle: &Bundle, made: &T) {
        if !bundle.large_files.is_empty() {
            *self.last() = Some((bundle.clone(), made.clone()));
        }
    }

    fn last(&self) -> MutexGuard<'_, Option<(Bundle, T)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use akrida_kind::bundle_file::ReadLarge;
    use akrida_model::bundle::{BundleKind, BundleSelection};
    use akrida_model::chunks::ChunkedFile;
    use akrida_scenario::Format;
    use akrida_web::{Document, DocumentSource};

    use super::super::{make_document_of, outline_of};
    use super::*;

    const ROWS: &[u8] = b"id\n1\n2\n";

    fn with_task(name: &str) -> Arc<Bundle> {
        let text = format!(
            "host: http://a\ndata: {{ ids: ids.csv }}\nusers: {{ A: {{ tasks: {{ {name}: \"/{{{{ ids.id }}}}\" }} }} }}\n"
        );
        Arc::new(Bundle {
            name: "ids.yml".into(),
            kind: BundleKind::Scenario(Format::Yaml),
            text: text.into(),
            files: BTreeMap::new(),
            selection: BundleSelection::default(),
            large_files: [("ids.csv".into(), ChunkedFile::from_content(ROWS))].into(),
        })
    }

    #[test]
    fn large_files_are_not_read_again_while_the_scenario_is_the_same() {
        let reads = Arc::new(AtomicUsize::new(0));
        let counted = Arc::clone(&reads);
        let read_large: ReadLarge = Arc::new(move |_| {
            counted.fetch_add(1, Ordering::Relaxed);
            Ok(ROWS.to_vec())
        });
        let (outline, document) = (outline_of(Arc::clone(&read_large)), make_document_of(read_large));
        let told = |name: &str| {
            let bundle = with_task(name);
            let outline = outline(&bundle);
            let tasks =
                document(Document::Tasks, &DocumentSource { view: None, bundle: Some(bundle) }).expect("a document");
            (outline, tasks.text, reads.load(Ordering::Relaxed))
        };
        let first = told("one");
        assert!(first.0["problem"].is_null() && first.1.contains("one") && first.2 > 0, "{first:?}");
        assert_eq!(told("one"), first);
        let other = told("other");
        assert!(other.1.contains("other") && other.2 > first.2, "{other:?}");
    }
}
