//! The forms of a page, and what a browser sends for one (HTML standard, "Form submission").
//!
//! [`Page::choose`] finds a form, and [`Form::fill`] gives its entry list. Scripts do not run, and nothing is validated.

mod control;
mod fill;
mod listing;
mod sanitize;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use ego_tree::NodeId;
use scraper::{ElementRef, Html, Selector};

use self::control::{Control, Kind};
use crate::html;

const HTML_NAMESPACE: &str = "http://www.w3.org/1999/xhtml";

/// A page of HTML, parsed for its forms.
pub struct Page {
    tree: Html,
    /// The form that was open when the parser met a control.
    parser_owners: BTreeMap<NodeId, NodeId>,
}

/// A form with the controls that it owns.
pub struct Form<'p> {
    element: ElementRef<'p>,
    /// In the order of the page.
    controls: Vec<Control<'p>>,
}

/// What a user enters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Input<'a> {
    /// A text, the value of a choice, the label of an option, or `true` or `false` for a single checkbox.
    Text(&'a str),
    /// A file, by a number of the caller's.
    File(usize),
}

/// The inputs for the controls of one name. With none, the name is not sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Field<'a> {
    pub name: &'a str,
    pub inputs: Vec<Input<'a>>,
}

/// A filled form, as the submitting button sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Submission {
    /// As written: relative to [`Page::base`], or empty for the page's own URL.
    pub action: String,
    pub method: FormMethod,
    pub encoding: FormEncoding,
    /// The labels in `accept-charset`, between spaces.
    pub accept_charset: String,
    /// In the order in which they are sent.
    pub entries: Vec<Entry>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FormMethod {
    Get,
    Post,
}

/// The `enctype` of a form.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FormEncoding {
    UrlEncoded,
    Multipart,
    Plain,
}

/// A name and a value that are sent. The line breaks of both are CRLF.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    pub name: String,
    pub value: EntryValue,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EntryValue {
    Text(String),
    /// That of an [`Input::File`].
    File(usize),
    /// A file input that was left empty: a file without name and content.
    NoFile,
    /// The name of the charset in which the form is sent.
    Charset,
}

impl Page {
    /// Parses a page as browsers do.
    ///
    /// # Errors
    /// When it is beyond a limit.
    pub fn parse(text: &str) -> Result<Self, String> {
        let (tree, owners) = html::parse_with_owners(text)?;
        Ok(Self { tree, parser_owners: owners.into_iter().collect() })
    }

    /// The `href` of its `<base>`, as written.
    #[must_use]
    pub fn base(&self) -> Option<&str> {
        self.elements().filter(|element| is_html(*element, "base")).find_map(|base| base.attr("href"))
    }

    /// The contents of its `<meta name="referrer">`, in order.
    pub fn referrer_policies(&self) -> impl Iterator<Item = &str> {
        let is_policy =
            |meta: &ElementRef<'_>| meta.attr("name").is_some_and(|name| name.eq_ignore_ascii_case("referrer"));
        self.elements()
            .filter(|element| is_html(*element, "meta"))
            .filter(is_policy)
            .filter_map(|meta| meta.attr("content"))
    }

    /// Its forms, in order.
    #[must_use]
    pub fn forms(&self) -> Vec<Form<'_>> {
        let (mut forms, mut places, mut ids, mut controls) = (Vec::new(), BTreeMap::new(), BTreeMap::new(), Vec::new());
        for element in self.elements() {
            if let Some(id) = element.attr("id").filter(|id| !id.is_empty()) {
                ids.entry(id).or_insert(element.id());
            }
            if is_html(element, "form") {
                places.insert(element.id(), forms.len());
                forms.push(Form { element, controls: Vec::new() });
            }
            controls.extend(Control::read(element));
        }
        for control in controls {
            let element = control.element;
            let enclosing = || element.ancestors().map(|node| node.id()).find(|node| places.contains_key(node));
            let owner = match element.attr("form") {
                Some(id) => ids.get(id).copied(),
                None => self.parser_owners.get(&element.id()).copied().or_else(enclosing),
            };
            if let Some(place) = owner.and_then(|owner| places.get(&owner)) {
                forms[*place].controls.push(control);
            }
        }
        forms
    }

    /// Among the forms that a selector matches, the only one that has all these fields, and the button.
    ///
    /// # Errors
    /// When there is none, or several. The text lists the forms and their fields, without values.
    pub fn choose(&self, selector: &Selector, fields: &[&str], button: Option<&str>) -> Result<Form<'_>, String> {
        let (matching, others): (Vec<_>, Vec<_>) = self.forms().into_iter().partition(|form| form.matches(selector));
        let (mut fitting, unfit): (Vec<_>, Vec<_>) = matching.into_iter().partition(|form| {
            fields.iter().all(|name| form.has_field(name)) && button.is_none_or(|key| form.find_button(key).is_some())
        });
        match fitting.len() {
            1 => Ok(fitting.remove(0)),
            0 => Err(listing::explain_none(&unfit, &others, fields, button)),
            _ => Err(listing::explain_several(&fitting)),
        }
    }

    /// The elements of the document, which those inside a `<template>` are not.
    fn elements(&self) -> impl Iterator<Item = ElementRef<'_>> {
        let mut pending = vec![self.tree.tree.root()];
        let nodes = std::iter::from_fn(move || {
            let node = pending.pop()?;
            pending.extend(node.children().rev().filter(|child| child.value().is_element()));
            Some(node)
        });
        nodes.filter_map(ElementRef::wrap)
    }
}

impl<'p> Form<'p> {
    /// An attribute of the `<form>`.
    #[must_use]
    pub fn attribute(&self, name: &str) -> Option<&'p str> {
        self.element.attr(name)
    }

    #[must_use]
    pub fn matches(&self, selector: &Selector) -> bool {
        selector.matches(&self.element)
    }

    /// Whether it has a control of this name that is neither disabled nor a button.
    #[must_use]
    pub fn has_field(&self, name: &str) -> bool {
        self.fields().any(|control| control.name == name)
    }

    /// Whether it has controls of this name, and all are hidden inputs.
    #[must_use]
    pub fn is_hidden(&self, name: &str) -> bool {
        self.has_field(name) && self.fields().all(|control| control.name != name || control.kind == Kind::Hidden)
    }

    /// Whether a password input has this name.
    #[must_use]
    pub fn is_password(&self, name: &str) -> bool {
        self.fields().any(|control| control.name == name && control.has_type("password"))
    }

    /// The names and values of its submit buttons that are not disabled. The first is the default.
    pub fn buttons(&self) -> impl Iterator<Item = (&'p str, &'p str)> {
        self.submit_buttons().map(|button| (button.name, button.value()))
    }

    fn fields(&self) -> impl Iterator<Item = &Control<'p>> {
        self.controls.iter().filter(|control| !control.is_disabled && !control.is_button() && !control.name.is_empty())
    }

    fn submit_buttons(&self) -> impl Iterator<Item = &Control<'p>> {
        self.controls.iter().filter(|control| !control.is_disabled && control.is_button())
    }

    /// The first submit button with this name, or else with this value, or else with this text.
    fn find_button(&self, key: &str) -> Option<&Control<'p>> {
        (self.submit_buttons().find(|button| button.name == key))
            .or_else(|| self.submit_buttons().find(|button| button.value() == key))
            .or_else(|| self.submit_buttons().find(|button| button.label() == key))
    }
}

fn is_html(element: ElementRef<'_>, name: &str) -> bool {
    element.value().name() == name && &*element.value().name.ns == HTML_NAMESPACE
}
