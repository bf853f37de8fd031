//! Translates `{{ … }}` of Postman into templates.

use std::collections::BTreeMap;

use akrida_model::document::problem::Position;

use crate::draft::unique;
use crate::note::Notes;
use crate::text::{identifier, literal};

/// The variables that a collection uses.
#[derive(Debug, Default)]
pub(super) struct Variables {
    /// By name, the value that the collection has and that was left out.
    used: BTreeMap<String, Option<String>>,
    /// By name, what stands for those whose values are made anew at each use.
    made_anew: BTreeMap<String, String>,
}

impl Variables {
    /// Their names in the scenario, and whether their value was left out.
    pub(super) fn used(&self) -> impl Iterator<Item = (&str, bool)> {
        self.used.iter().map(|(name, left_out)| (&**name, left_out.is_some()))
    }

    /// A template in place of a value that is left out. Each value has a variable of its own: credentials of one server must
    /// not get to another.
    pub(super) fn left_out(&mut self, name: &str, value: &str) -> String {
        let stands_for_another =
            |name: &str| self.used.get(&identifier(name)).is_some_and(|known| known.as_deref() != Some(value));
        let name = unique(name, stands_for_another);
        self.used.insert(identifier(&name), Some(value.to_owned()));
        self.named(&name)
    }

    /// Notes the value of a variable that Postman makes anew at each use, such as the key of a request that must not be
    /// repeated. False if it is none: a variable of a scenario keeps its value.
    pub(super) fn is_made_anew(&mut self, name: &str, value: &str, template: &str) -> bool {
        let is_made_anew = value.contains("{{$");
        if is_made_anew {
            self.made_anew.insert(identifier(name), template.to_owned());
        }
        is_made_anew
    }

    /// A template that gives a variable.
    fn named(&mut self, name: &str) -> String {
        let variable = identifier(name);
        if let Some(template) = self.made_anew.get(&variable) {
            return template.clone();
        }
        let template = format!("{{{{ {variable} }}}}");
        self.used.entry(variable).or_default();
        template
    }

    /// A text with the variables of Postman in it as a template.
    pub(super) fn template(&mut self, text: &str, at: Position, notes: &mut Notes) -> String {
        let mut template = String::with_capacity(text.len());
        let mut rest = text;
        while let Some((before, (name, after))) =
            rest.split_once("{{").and_then(|(before, inner)| Some((before, inner.split_once("}}")?)))
        {
            template.push_str(&literal(before));
            let name = name.trim();
            match name.strip_prefix('$') {
                None => template.push_str(&self.named(name)),
                Some(function) => match made_by(function) {
                    Some(expression) => template.push_str(&format!("{{{{ {expression} }}}}")),
                    None => {
                        notes.add(at, format!("{{{{{name}}}}} has no counterpart, a random text is in its place"));
                        template.push_str("{{ random_string(8) }}");
                    }
                },
            }
            rest = after;
        }
        template.push_str(&literal(rest));
        template
    }
}

/// What Postman's own variables are here.
fn made_by(function: &str) -> Option<&'static str> {
    Some(match function {
        "guid" | "randomUUID" => "uuid()",
        "timestamp" => "now() // 1000",
        "isoTimestamp" => "now() | date('%FT%T%.3fZ')",
        "randomInt" => "random_int(0, 1000)",
        "randomBoolean" => "random_choice([true, false])",
        "randomAlphaNumeric" => "random_string(1)",
        "randomPassword" => "random_string(15)",
        "randomUserName" | "randomFirstName" | "randomLastName" | "randomWord" => "random_string(8)",
        "randomEmail" | "randomExampleEmail" => "random_string(8) ~ '@example.com'",
        _ => return None,
    })
}
