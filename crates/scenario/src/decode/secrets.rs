//! Finds the secrets of a scenario: by the key `secret`, by their use as credentials, and by their origin.

use std::collections::BTreeMap;
use std::sync::Arc;

use akrida_document::node::NodeValue;
use akrida_notice::Code;
use akrida_template::{Parsed, Template};
use akrida_text::excerpt::shown;
use akrida_text::secret_names::{is_secret_field, is_secret_header, is_secret_name};
use akrida_text::url_credentials::list_secrets_of;
use minijinja::Value;

use super::Decoder;
use super::cursor::{Cursor, Object};
use crate::data::table::Table;
use crate::extract::ExtractFrom;
use crate::secrets::{SecretRules, strip_scheme};

/// What is noted until the whole document is read.
#[derive(Default)]
pub(super) struct SecretNotes<'n> {
    rules: SecretRules,
    pub(super) marks: BTreeMap<String, bool>,
    pub(super) extracted: Vec<Arc<str>>,
    /// Variables with fixed values, and whether those come from the environment.
    pub(super) constants: Vec<(Arc<str>, Value, bool)>,
    /// The names of requests in the statistics.
    pub(super) names: Vec<(Cursor<'n>, Template)>,
}

impl<'n> Decoder<'n> {
    /// Notes a template that is sent as a credential.
    pub(super) fn note_credential(&mut self, template: &Template) {
        self.mark_used_paths(template);
        if template.compiled().is_none() && !template.source().is_empty() {
            self.secrets.rules.values.insert(strip_scheme(template.source()).to_owned());
            self.secrets.rules.has_literal = true;
        }
    }

    /// Notes the password in a URL, and the header that it is sent as.
    pub(super) fn note_login(&mut self, url: &str, is_literal: bool) {
        let found = list_secrets_of(url);
        self.secrets.rules.has_literal |= is_literal && !found.is_empty();
        self.secrets.rules.values.extend(found);
    }

    /// What fills a field such as `password` is secret, whatever its own name.
    pub(super) fn note_field(&mut self, name: &str, value: &impl Parsed) {
        if is_secret_field(name) {
            self.mark_used_paths(value);
        }
    }

    /// A variable that is extracted from a cookie or a credential header is secret, whatever its own name.
    pub(super) fn note_extraction(&mut self, variable: &str, from: &ExtractFrom) {
        let is_credential = match from {
            ExtractFrom::Cookie(_) => true,
            ExtractFrom::Header(name) | ExtractFrom::HeaderPart { name, .. } => {
                is_secret_header(name) || name.eq_ignore_ascii_case("set-cookie")
            }
            _ => false,
        };
        self.secrets.rules.paths.extend(is_credential.then(|| (variable.to_owned(), true)));
    }

    fn mark_used_paths(&mut self, template: &impl Parsed) {
        let Some(compiled) = template.compiled() else { return };
        let paths = self.templates.free_names(compiled).into_iter().filter(|path| !path.starts_with("user."));
        self.secrets.rules.paths.extend(paths.map(|path| (path, true)));
    }

    /// The key `secret` of a document.
    pub(super) fn mark_variables(&mut self, document: &Object<'n>) {
        for (at, path, is_secret) in document.get("secret").and_then(|at| self.marks(&at)).unwrap_or_default() {
            self.names.require(&at, path);
            self.secrets.marks.insert(path.to_owned(), is_secret);
        }
    }

    /// The key `secret` of a feeder.
    pub(super) fn mark_columns(&mut self, cursor: &Cursor<'n>, feeder: &str, table: &Table) {
        if let NodeValue::Bool(is_secret) = cursor.node.value {
            self.secrets.marks.insert(feeder.to_owned(), is_secret);
            return;
        }
        for (at, column, is_secret) in self.marks(cursor).unwrap_or_default() {
            if table.column(column).is_none() {
                self.problem(
                    &at,
                    format!(
                        "the data feeder `{feeder}` has no column `{}` (there are {})",
                        shown(column),
                        shown(&table.columns().join(", "))
                    ),
                );
            }
            self.secrets.marks.insert(format!("{feeder}.{column}"), is_secret);
        }
    }

    fn marks(&mut self, cursor: &Cursor<'n>) -> Option<Vec<(Cursor<'n>, &'n str, bool)>> {
        if let NodeValue::Map(entries) = &cursor.node.value {
            return self.all(entries, |decoder, entry| {
                let at = cursor.entry(entry);
                decoder.switch(&at).map(|is_secret| (at, &*entry.key, is_secret))
            });
        }
        let names = self.texts(cursor, "a list of names, or an object of names with `true` or `false`")?;
        Some(names.into_iter().map(|(at, name)| (at, name, true)).collect())
    }

    pub(super) fn finish_secrets(&mut self) -> SecretRules {
        let SecretNotes { mut rules, marks, extracted, constants, names } = std::mem::take(&mut self.secrets);
        // A scenario may spell a column in another case than its file.
        for (path, is_secret) in std::mem::take(&mut rules.paths).into_iter().chain(marks) {
            let (name, column) = path.split_once('.').unwrap_or_default();
            for table in self.feeders.iter().filter(|feeder| *feeder.name == *name).map(|feeder| &feeder.table) {
                rules
                    .paths
                    .extend(table.column(column).map(|at| (format!("{name}.{}", table.columns()[at]), is_secret)));
            }
            rules.paths.insert(path, is_secret);
        }
        // Before the environment is added: a value from there that is part of a name is rarely a credential.
        for (at, name) in names {
            if let Some(secret) = self.find_secret_in(&name, &rules) {
                self.raise(
                    Code::SecretInName,
                    &at,
                    format!("statistics names are not masked, and this one shows `{secret}`; set another `name`"),
                );
            }
        }
        for (name, value, is_from_environment) in constants {
            if is_from_environment {
                rules.paths.entry(name.to_string()).or_insert(true);
            }
            let mut found = Vec::new();
            rules.collect(&name, &value, &mut found);
            rules.has_literal |= !is_from_environment && found.iter().any(|value| !value.is_empty());
            rules.values.extend(found);
        }
        let has_secret_member = |name: &str| rules.paths.keys().any(|path| path.split('.').next() == Some(name));
        rules.has_extracted = extracted.iter().any(|name| rules.is_secret(name) || has_secret_member(name));
        rules
    }

    fn find_secret_in(&self, name: &Template, rules: &SecretRules) -> Option<String> {
        if let Some(compiled) = name.compiled() {
            return self.templates.free_names(compiled).into_iter().find(|path| rules.is_secret(path));
        }
        let mut parameters = name.source().split_once('?')?.1.split('&').filter_map(|pair| pair.split_once('='));
        parameters
            .find(|(name, value)| is_secret_name(name) && !value.is_empty() && !value.contains('{'))
            .map(|(name, _)| name.to_owned())
    }
}
