//! Enters a user's inputs into a form, and builds its entry list.

use std::collections::BTreeMap;

use super::control::{Control, Kind};
use super::{Entry, EntryValue, Field, Form, FormEncoding, FormMethod, Input, Submission, listing};

/// What the controls that a user changed send, by their places in the form.
type Changes = BTreeMap<usize, Vec<EntryValue>>;

impl<'p> Form<'p> {
    /// What is sent when a user fills in these fields and presses a button, by default the first that is not disabled.
    ///
    /// # Errors
    /// When the form lacks a field or the button, a field cannot take its inputs, or the form only closes a dialog.
    pub fn fill(&self, fields: &[Field<'_>], button: Option<&str>) -> Result<Submission, String> {
        let submitter = button.map_or_else(|| self.submit_buttons().next(), |key| self.find_button(key));
        if (button.is_some() && submitter.is_none()) || !fields.iter().all(|field| self.has_field(field.name)) {
            let names: Vec<&str> = fields.iter().map(|field| field.name).collect();
            return Err(listing::explain_none(std::slice::from_ref(self), &[], &names, button));
        }
        let setting = |of_button: &str, of_form: &str| {
            submitter.and_then(|button| button.element.attr(of_button)).or(self.attribute(of_form)).unwrap_or_default()
        };
        let method = match setting("formmethod", "method").to_ascii_lowercase().as_str() {
            "post" => FormMethod::Post,
            "dialog" => return Err("the form has the method `dialog`, which sends nothing".to_owned()),
            _ => FormMethod::Get,
        };
        let encoding = match (method, setting("formenctype", "enctype").to_ascii_lowercase().as_str()) {
            (FormMethod::Post, "multipart/form-data") => FormEncoding::Multipart,
            (FormMethod::Post, "text/plain") => FormEncoding::Plain,
            _ => FormEncoding::UrlEncoded,
        };
        let mut changes = Changes::new();
        for field in fields {
            let entered = self.enter(field, &mut changes);
            entered.map_err(|reason| format!("field {} {reason}", listing::quote(field.name)))?;
        }
        Ok(Submission {
            action: setting("formaction", "action").trim_ascii().to_owned(),
            method,
            encoding,
            accept_charset: self.attribute("accept-charset").unwrap_or_default().replace(',', " "),
            entries: self.entries(changes, submitter),
        })
    }

    /// Deals the inputs of a field to the controls of its name, in their order.
    fn enter(&self, field: &Field<'_>, changes: &mut Changes) -> Result<(), String> {
        let is_named =
            |control: &Control<'_>| control.name == field.name && !control.is_disabled && !control.is_button();
        let controls: Vec<_> = self.controls.iter().enumerate().filter(|(_, control)| is_named(control)).collect();
        let count = |kind: Kind| controls.iter().filter(|(_, control)| control.kind == kind).count();
        // Beside a checkbox or a list, a hidden input of the same name is what the server gets if nothing is chosen.
        let keeps_hidden = count(Kind::Hidden) < controls.len();
        let (is_single_checkbox, mut is_radio_chosen) = (count(Kind::Checkbox) == 1, false);
        let mut rest = field.inputs.clone();
        let (choices, others): (Vec<_>, Vec<_>) =
            controls.iter().partition(|(_, control)| matches!(control.kind, Kind::Checkbox | Kind::Radio));
        for (place, control) in choices {
            let mut is_checked = !(control.kind == Kind::Radio && is_radio_chosen)
                && take_text(&mut rest, |text| text == control.value()).is_some();
            if !is_checked && control.kind == Kind::Checkbox && is_single_checkbox {
                is_checked = take_text(&mut rest, |text| text.eq_ignore_ascii_case("true")).is_some();
                take_text(&mut rest, |text| text.eq_ignore_ascii_case("false"));
            }
            is_radio_chosen |= is_checked && control.kind == Kind::Radio;
            changes.insert(place, is_checked.then(|| text(control.value())).into_iter().collect());
        }
        for (place, control) in others {
            let room = if control.has("multiple") { usize::MAX } else { 1 };
            let values: Vec<EntryValue> = match control.kind {
                Kind::Hidden if keeps_hidden => {
                    // A field may list all that is sent, as in `[0, 1]`.
                    if field.inputs.len() > 1 || count(Kind::Checkbox) + count(Kind::Radio) > 0 {
                        take_text(&mut rest, |text| text == control.value());
                    }
                    continue;
                }
                Kind::File => std::iter::from_fn(|| take_file(&mut rest)).take(room).collect(),
                Kind::Select => select(control, std::iter::from_fn(|| take_text(&mut rest, |_| true)).take(room)),
                _ => take_text(&mut rest, |_| true).map(text).into_iter().collect(),
            };
            if !values.is_empty() || field.inputs.is_empty() {
                changes.insert(place, values);
            }
        }
        let has_choices = count(Kind::Checkbox) + count(Kind::Radio) > 0;
        match rest.first() {
            None => Ok(()),
            Some(Input::File(_)) if count(Kind::File) == 0 => Err("takes no file".to_owned()),
            Some(Input::Text(_)) if count(Kind::File) > 0 => Err("takes a file: write `{ file: NAME }`".to_owned()),
            Some(Input::Text(_)) if has_choices && !is_radio_chosen => {
                Err("has no checkbox or radio button with the given value".to_owned())
            }
            Some(_) => {
                Err(format!("takes {} of the {} values given", field.inputs.len() - rest.len(), field.inputs.len()))
            }
        }
    }

    fn entries(&self, mut changes: Changes, submitter: Option<&Control<'p>>) -> Vec<Entry> {
        // Checking a radio button unchecks the others of its name.
        let radios =
            self.controls.iter().enumerate().filter(|(_, radio)| radio.kind == Kind::Radio && radio.has("checked"));
        let checked_radios: BTreeMap<&str, usize> = radios.map(|(place, radio)| (radio.name, place)).collect();
        let mut entries = Vec::new();
        let mut add = |name: &str, value| entries.push(Entry { name: normalize_newlines(name), value });
        for (place, control) in self.controls.iter().enumerate() {
            let is_submitter = submitter.is_some_and(|button| std::ptr::eq(button, control));
            if control.kind == Kind::Image && is_submitter {
                let dot = if control.name.is_empty() { "" } else { "." };
                ["x", "y"].iter().for_each(|axis| add(&format!("{}{dot}{axis}", control.name), text("0")));
                continue;
            }
            if control.is_disabled || control.name.is_empty() || (control.is_button() && !is_submitter) {
                continue;
            }
            let values = changes.remove(&place).unwrap_or_else(|| match control.kind {
                Kind::Text | Kind::TextArea => vec![text(&control.default_text())],
                Kind::Hidden if control.name.eq_ignore_ascii_case("_charset_") => vec![EntryValue::Charset],
                Kind::Checkbox if !control.has("checked") => Vec::new(),
                Kind::Radio if checked_radios.get(control.name) != Some(&place) => Vec::new(),
                Kind::Select => control.default_choices().iter().map(|value| text(value)).collect(),
                Kind::File => vec![EntryValue::NoFile],
                Kind::Hidden | Kind::Checkbox | Kind::Radio | Kind::Submit | Kind::Image => vec![text(control.value())],
            });
            values.into_iter().for_each(|value| add(control.name, value));
            if let Some((name, direction)) = control.direction() {
                add(name, text(direction));
            }
        }
        entries
    }
}

/// The options with these values, or else labels, in the order of the page. A text that is neither is sent as it is,
/// since scripts add the options of long lists.
fn select<'a>(control: &Control<'_>, texts: impl Iterator<Item = &'a str>) -> Vec<EntryValue> {
    let choices = control.choices();
    let find = |wanted: &str| {
        let labelled = || choices.iter().position(|choice| !choice.is_disabled && choice.label == wanted);
        let place = choices.iter().position(|choice| choice.value == wanted).or_else(labelled);
        place.map_or_else(|| (usize::MAX, text(wanted)), |place| (place, text(&choices[place].value)))
    };
    let mut chosen: Vec<_> = texts.map(find).collect();
    chosen.sort_by_key(|(place, _)| *place);
    chosen.into_iter().map(|(_, value)| value).collect()
}

fn take_text<'a>(inputs: &mut Vec<Input<'a>>, is_wanted: impl Fn(&str) -> bool) -> Option<&'a str> {
    let (place, text) = inputs.iter().enumerate().find_map(|(place, input)| match *input {
        Input::Text(text) if is_wanted(text) => Some((place, text)),
        _ => None,
    })?;
    inputs.remove(place);
    Some(text)
}

fn take_file(inputs: &mut Vec<Input<'_>>) -> Option<EntryValue> {
    let (place, file) = inputs.iter().enumerate().find_map(|(place, input)| match *input {
        Input::File(file) => Some((place, file)),
        Input::Text(_) => None,
    })?;
    inputs.remove(place);
    Some(EntryValue::File(file))
}

fn text(value: &str) -> EntryValue {
    EntryValue::Text(normalize_newlines(value))
}

fn normalize_newlines(text: &str) -> String {
    if !text.contains(['\r', '\n']) {
        return text.to_owned();
    }
    text.replace("\r\n", "\n").replace('\r', "\n").replace('\n', "\r\n")
}
