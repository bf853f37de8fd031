//! The values of `setup` and `teardown`.

use std::collections::BTreeSet;
use std::time::Duration;

use akrida_document::node::NodeValue;
use akrida_model::hooks::{DURATION_MAX, HookPlan, REFRESH_EVERY_MIN, TIMEOUT_DEFAULT};

use super::Decoder;
use super::cursor::{Cursor, Object};
use super::keys::{Keys, REFRESH, SETUP, TEARDOWN};
use super::names::{collect, entries};
use crate::hooks::Hooks;
use crate::model::Step;

/// A `setup` or a `teardown`.
#[derive(Default)]
struct Section {
    steps: Vec<Step>,
    timeout_ms: Option<u64>,
    refresh_every_ms: Option<u64>,
    refresh_steps: Vec<Step>,
}

impl<'n> Decoder<'n> {
    /// The hooks of a document, without its defaults.
    pub(super) fn hooks(&mut self, document: &Object<'n>) -> Option<Hooks> {
        let (drawn, first_use) = (self.names.drawn.clone(), self.names.uses());
        self.names.noted.clear();
        self.first_record = None;
        let setup = self.optional(document, "setup", |decoder, at| decoder.section(at, &SETUP));
        let mut exports: BTreeSet<_> = self.names.noted.drain(..).collect();
        let teardown = self.optional(document, "teardown", |decoder, at| decoder.section(at, &TEARDOWN));
        self.names.drawn = drawn;
        document.get("setup").inspect(|setup| collect(setup.node, &mut exports));
        let mut in_reach = exports.clone();
        in_reach.extend(self.names.noted.drain(..));
        document.get("teardown").inspect(|teardown| collect(teardown.node, &mut in_reach));
        in_reach.extend(document.get("variables").iter().flat_map(|at| entries(at.node)).map(|entry| &*entry.key));
        self.check_names_of_hooks(first_use, &in_reach);
        self.check_hidden_values(document, &exports);
        let (setup, teardown) = (setup?.unwrap_or_default(), teardown?.unwrap_or_default());
        Some(Hooks {
            plan: HookPlan {
                setup_timeout_ms: setup.timeout_ms,
                refresh_every_ms: setup.refresh_every_ms,
                teardown_timeout_ms: teardown.timeout_ms,
            },
            steps: [setup.steps, setup.refresh_steps, teardown.steps],
            exports: exports.into_iter().map(Into::into).collect(),
            first_record: self.first_record.take(),
            ..Hooks::default()
        })
    }

    /// A list of steps, which is no hook if it is empty, or an object with `steps`.
    fn section(&mut self, cursor: &Cursor<'n>, keys: &Keys) -> Option<Section> {
        let default_ms = TIMEOUT_DEFAULT.as_millis() as u64;
        if !matches!(cursor.node.value, NodeValue::Map(_)) {
            let steps = self.steps(cursor)?;
            return Some(Section { timeout_ms: steps.first().map(|_| default_ms), steps, ..Section::default() });
        }
        let object = self.object(cursor, keys)?;
        let steps = self.required(&object, "steps", Self::some_steps);
        let timeout_ms = self.optional(&object, "timeout", |decoder, at| decoder.millis(at, Duration::from_millis(1)));
        let may_refresh = keys.keys.contains(&"refresh");
        let refresh = if may_refresh { self.optional(&object, "refresh", Self::refresh) } else { Some(None) };
        let steps = steps?;
        let (refresh_every_ms, refresh_steps) =
            refresh?.map(|(every_ms, own)| (every_ms, own.unwrap_or_else(|| steps.clone()))).unzip();
        let timeout_ms = timeout_ms?.or(Some(default_ms));
        Some(Section { steps, timeout_ms, refresh_every_ms, refresh_steps: refresh_steps.unwrap_or_default() })
    }

    /// The interval, and the steps unless they are those of the setup.
    fn refresh(&mut self, cursor: &Cursor<'n>) -> Option<(u64, Option<Vec<Step>>)> {
        let object = self.object(cursor, &REFRESH)?;
        let every_ms = self.required(&object, "every", |decoder, at| decoder.millis(at, REFRESH_EVERY_MIN));
        let steps = self.optional(&object, "steps", Self::some_steps);
        Some((every_ms?, steps?))
    }

    fn millis(&mut self, cursor: &Cursor<'n>, shortest: Duration) -> Option<u64> {
        let duration = self.duration(cursor, "a duration such as `30s` or `5m`", DURATION_MAX)?;
        if duration < shortest {
            self.problem(cursor, format!("found {duration:?}, expected {shortest:?} to 24h"));
            return None;
        }
        Some(duration.as_millis() as u64)
    }

    fn required<T>(
        &mut self,
        object: &Object<'n>,
        key: &str,
        decode: impl FnOnce(&mut Self, &Cursor<'n>) -> Option<T>,
    ) -> Option<T> {
        let decoded = self.optional(object, key, decode)?;
        if decoded.is_none() {
            self.problem(&object.cursor, format!("expected the key `{key}`"));
        }
        decoded
    }

    /// A user's own variable takes precedence, so one that it starts with would hide the setup's for good.
    fn check_hidden_values(&mut self, document: &Object<'n>, exports: &BTreeSet<&str>) {
        let children = |at: &Cursor<'n>| entries(at.node).iter().map(|entry| at.entry(entry)).collect::<Vec<_>>();
        let classes = document.get("users").map(|users| children(&users)).unwrap_or_default();
        for owner in classes.iter().chain([&document.cursor]) {
            let Some(variables) = entries(owner.node).iter().find(|entry| entry.key == "variables") else { continue };
            for hiding in entries(&variables.node).iter().filter(|entry| exports.contains(&*entry.key)) {
                let message = format!("`{}` is set by the setup, and this variable would hide its value", hiding.key);
                self.problem(&owner.entry(variables).entry(hiding), message);
            }
        }
    }
}
