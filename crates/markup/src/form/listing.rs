//! Explains why no form could be chosen. It lists names and never values, which may be secret.

use super::Form;
use crate::limits::{LISTED_FIELDS_MAX, LISTED_FORMS_MAX, LISTED_NAME_CHARS_MAX};

/// `unfit` are the forms that the selector matches, and `others` the rest.
pub(super) fn explain_none(unfit: &[Form<'_>], others: &[Form<'_>], fields: &[&str], button: Option<&str>) -> String {
    let missing = |form: &Form<'_>| {
        let fields = fields.iter().filter(|name| !form.has_field(name)).map(|name| format!("field {}", quote(name)));
        let button = button.filter(|key| form.find_button(key).is_none()).map(|key| format!("button {}", quote(key)));
        fields.chain(button).collect::<Vec<_>>()
    };
    // The nearest form comes first, since a long text is cut.
    let mut forms: Vec<&Form<'_>> = unfit.iter().collect();
    forms.sort_by_cached_key(|form| missing(form).len());
    let reason = match forms.first() {
        Some(nearest) => format!("the form has no {}", missing(nearest).join(" and no ")),
        None if others.is_empty() => return "the page has no form".to_owned(),
        None => "the selector matches no form".to_owned(),
    };
    forms.extend(others);
    format!("{reason}; the page has {}", list(forms.into_iter().map(describe), LISTED_FORMS_MAX, "; "))
}

pub(super) fn explain_several(forms: &[Form<'_>]) -> String {
    let listed = list(forms.iter().map(describe), LISTED_FORMS_MAX, "; ");
    format!(
        "{} forms fit, expected one: narrow the selector, or name a field or a button; they are {listed}",
        forms.len()
    )
}

pub(super) fn quote(name: &str) -> String {
    format!("\"{}\"", shorten(name))
}

/// Such as `form#login (fields: user, password; buttons: "Log in")`.
fn describe(form: &Form<'_>) -> String {
    let attribute = |name: &str| form.attribute(name).filter(|value| !value.is_empty());
    let path =
        attribute("action").and_then(|action| action.split(['?', '#', ';']).next()).filter(|path| !path.is_empty());
    let mark = match (attribute("id"), attribute("name"), path) {
        (Some(id), ..) => format!("#{}", shorten(id)),
        (_, Some(name), _) => format!("[name={}]", quote(name)),
        (.., Some(path)) => format!("[action^={}]", quote(path)),
        _ => String::new(),
    };
    let names = |of_buttons: bool| {
        let (mut names, mut seen) = (Vec::new(), std::collections::BTreeSet::new());
        for control in form.controls.iter().filter(|control| control.is_button() == of_buttons) {
            let label = if of_buttons { control.label() } else { String::new() };
            let label = (!label.is_empty()).then(|| quote(&label));
            let parts: Vec<_> =
                (!control.name.is_empty()).then(|| shorten(control.name)).into_iter().chain(label).collect();
            let name = format!("{}{}", parts.join(" "), if control.is_disabled { " (disabled)" } else { "" });
            if !parts.is_empty() && seen.insert(name.clone()) {
                names.push(name);
            }
        }
        if names.is_empty() { "none".to_owned() } else { list(names.into_iter(), LISTED_FIELDS_MAX, ", ") }
    };
    format!("form{mark} (fields: {}; buttons: {})", names(false), names(true))
}

fn list(items: impl ExactSizeIterator<Item = String>, max: usize, separator: &str) -> String {
    let more = (items.len() > max).then(|| format!("and {} more", items.len() - max));
    items.take(max).chain(more).collect::<Vec<_>>().join(separator)
}

/// A name from a page, bounded and without control characters.
fn shorten(name: &str) -> String {
    let mut shown: String =
        name.chars().take(LISTED_NAME_CHARS_MAX).map(|next| if next.is_control() { ' ' } else { next }).collect();
    if name.chars().nth(LISTED_NAME_CHARS_MAX).is_some() {
        shown.push('…');
    }
    shown
}
