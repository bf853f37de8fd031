//! The scenario that a client wants to run: that of the masters or its own, with the changes that it asks for.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_model::bundle::{Bundle, BundleKind, BundleSelection};
use akrida_model::class_change::ClassChange;
use akrida_text::file_format::Format;
use akrida_text::url_credentials::without_login;

use crate::{ClassRequest, StartRun};

/// The name of a scenario that came as a text, where there was none before.
const UNNAMED: &str = "scenario.yml";

/// Appended to the name of a scenario whose text was edited: its statistics are not those of the file.
const EDITED: &str = " (edited)";

impl StartRun {
    /// The scenario with all of the request's overrides applied.
    ///
    /// # Errors
    /// When there is no scenario, or an override is invalid.
    pub fn wanted_bundle(&self) -> Result<Arc<Bundle>, String> {
        let given = match &self.text {
            Some(text) => with_text(self.bundle.as_ref(), text)?,
            None => Arc::clone(self.bundle.as_ref().ok_or("the run has no scenario")?),
        };
        if self.host.is_none() && self.against.is_none() && self.classes.is_empty() {
            return Ok(given);
        }
        let mut bundle = Arc::unwrap_or_clone(given);
        let selection = &mut bundle.selection;
        // What a page sends back as it was shown is no change.
        let is_known = |host: &String| selection.host.as_ref().is_some_and(|own| are_one(&without_login(own), host));
        if let Some(host) = self.host.as_ref().filter(|host| !is_known(host)) {
            (selection.host, selection.host_was_shown) = (Some(host.clone()), true);
        }
        let is_known =
            |host: &&String| selection.against.as_ref().is_some_and(|own| are_one(&without_login(own), host));
        if let Some(against) = self.against.as_ref().filter(|host| !is_known(host)) {
            selection.against = Some(against.clone()).filter(|host| !host.is_empty());
        }
        if !self.classes.is_empty() {
            selection.classes = self.classes.iter().map(|class| class.name.clone()).collect();
        }
        for class in &self.classes {
            selection.change(class.change()?);
        }
        Ok(Arc::new(bundle))
    }
}

impl ClassRequest {
    fn change(&self) -> Result<ClassChange, String> {
        let Self { name, fixed_count, host, tasks, .. } = self.clone();
        let host_was_shown = host.is_some();
        let mut change =
            ClassChange { class: name, fixed_count, host, tasks, host_was_shown, ..ClassChange::default() };
        if let Some(weight) = self.weight {
            change.weigh(weight).map_err(|reason| format!("user class {}: {reason}", self.name))?;
        }
        Ok(change)
    }
}

fn are_one(host: &str, other: &str) -> bool {
    host.trim_end_matches('/') == other.trim_end_matches('/')
}

/// A scenario with another text. Its data files stay.
fn with_text(bundle: Option<&Arc<Bundle>>, text: &str) -> Result<Arc<Bundle>, String> {
    let Some(bundle) = bundle else { return Ok(Arc::new(new(text))) };
    if !matches!(bundle.kind, BundleKind::Scenario(_)) {
        return Err(format!("the users of {} are compiled into that program and have no scenario text", bundle.name));
    }
    if *bundle.text == *text {
        return Ok(Arc::clone(bundle));
    }
    let name = bundle.name.strip_suffix(EDITED).unwrap_or(&bundle.name);
    Ok(Arc::new(Bundle { name: format!("{name}{EDITED}").into(), text: text.into(), ..Bundle::clone(bundle) }))
}

fn new(text: &str) -> Bundle {
    Bundle {
        name: UNNAMED.into(),
        kind: BundleKind::Scenario(Format::Yaml),
        text: text.into(),
        files: BTreeMap::new(),
        large_files: BTreeMap::new(),
        selection: BundleSelection::default(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn start(json: &str) -> StartRun {
        StartRun { bundle: Some(Arc::new(new("users: {}"))), ..serde_json::from_str(json).expect("a start") }
    }

    fn wanted(start: &StartRun) -> Bundle {
        Bundle::clone(&start.wanted_bundle().expect("a scenario"))
    }

    #[test]
    fn a_changed_text_shows_in_the_name_and_keeps_the_files() {
        let mut start = start(r#"{"text": "users: { A: {} }"}"#);
        let edited = wanted(&start);
        assert_eq!((&*edited.name, &*edited.text), ("scenario.yml (edited)", "users: { A: {} }"));
        start.bundle = Some(Arc::new(edited));
        start.text = Some("users: { B: {} }".to_owned());
        assert_eq!(&*wanted(&start).name, "scenario.yml (edited)", "once is enough");
        start.bundle = None;
        assert_eq!(&*wanted(&start).name, UNNAMED);
        start.text = None;
        assert!(start.wanted_bundle().is_err(), "there is nothing to run");
    }

    #[test]
    fn a_host_that_comes_back_as_it_was_shown_keeps_its_login() {
        let mut start = start(r#"{"host": "http://ann:pw@a"}"#);
        let host_of = |start: &StartRun| wanted(start).selection.host;
        start.bundle = Some(Arc::new(wanted(&start)));
        for (asked, host) in [("http://a", "http://ann:pw@a"), ("http://b", "http://b"), ("http://x@a", "http://x@a")] {
            start.host = Some(asked.to_owned());
            assert_eq!(host_of(&start).as_deref(), Some(host));
        }
        let given = BundleSelection { host: Some("http://a".to_owned()), ..BundleSelection::default() };
        start.bundle = Some(Arc::new(Bundle { selection: given, ..new("users: {}") }));
        for (asked, host_was_shown) in [("http://a/", false), ("http://b", true)] {
            start.host = Some(asked.to_owned());
            assert_eq!(wanted(&start).selection.host_was_shown, host_was_shown, "{asked}");
        }
    }

    #[test]
    fn classes_are_chosen_with_their_weights() {
        let start = start(
            r#"{"host": "http://a",
                "classes": [{"name": "A", "weight": 1.5}, {"name": "B", "host": "http://b", "tasks": ["t"]}]}"#,
        );
        let selection = wanted(&start).selection;
        assert_eq!(
            (&selection.classes[..], selection.host.as_deref()),
            (&["A".to_owned(), "B".to_owned()][..], Some("http://a"))
        );
        let [first, second] = &selection.changes[..] else { panic!("{selection:?}") };
        assert_eq!((first.weight_milli, &first.host, &first.tasks), (Some(1_500), &None, &None));
        assert!(second.host_was_shown && !first.host_was_shown);
        assert_eq!((second.host.as_deref(), second.tasks.as_deref()), (Some("http://b"), Some(&["t".to_owned()][..])));
    }
}
