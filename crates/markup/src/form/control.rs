//! The controls of a form, as the page has them.

use scraper::ElementRef;

use super::{HTML_NAMESPACE, is_html, sanitize};

/// An element that can add entries.
pub(super) struct Control<'p> {
    pub(super) element: ElementRef<'p>,
    /// Empty if it has none.
    pub(super) name: &'p str,
    pub(super) kind: Kind,
    pub(super) is_disabled: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// An input of any type that is not below, such as `date`.
    Text,
    TextArea,
    Hidden,
    Checkbox,
    Radio,
    Select,
    File,
    Submit,
    Image,
}

/// An `<option>`.
pub(super) struct Choice {
    pub(super) value: String,
    pub(super) label: String,
    is_selected: bool,
    pub(super) is_disabled: bool,
}

impl<'p> Control<'p> {
    pub(super) fn read(element: ElementRef<'p>) -> Option<Self> {
        let tag = element.value().name();
        if !matches!(tag, "input" | "button" | "select" | "textarea") || &*element.value().name.ns != HTML_NAMESPACE {
            return None;
        }
        let kind = match (tag, element.attr("type").unwrap_or_default().to_ascii_lowercase().as_str()) {
            ("select", _) => Kind::Select,
            ("textarea", _) => Kind::TextArea,
            (_, "button" | "reset") => return None,
            ("button", _) | (_, "submit") => Kind::Submit,
            (_, "image") => Kind::Image,
            (_, "hidden") => Kind::Hidden,
            (_, "checkbox") => Kind::Checkbox,
            (_, "radio") => Kind::Radio,
            (_, "file") => Kind::File,
            _ => Kind::Text,
        };
        Some(Self { element, name: element.attr("name").unwrap_or_default(), kind, is_disabled: is_disabled(element) })
    }

    pub(super) fn has(&self, attribute: &str) -> bool {
        self.element.attr(attribute).is_some()
    }

    pub(super) fn has_type(&self, name: &str) -> bool {
        self.element.attr("type").is_some_and(|own| own.eq_ignore_ascii_case(name))
    }

    pub(super) fn is_button(&self) -> bool {
        matches!(self.kind, Kind::Submit | Kind::Image)
    }

    /// The value of a button, checkbox, radio button or hidden input.
    pub(super) fn value(&self) -> &'p str {
        self.element.attr("value").unwrap_or(match self.kind {
            Kind::Checkbox | Kind::Radio => "on",
            // Browsers send the label that they show.
            Kind::Submit if is_html(self.element, "input") => "Submit",
            _ => "",
        })
    }

    /// What a button shows.
    pub(super) fn label(&self) -> String {
        match self.kind {
            Kind::Image => self.element.attr("alt").unwrap_or_default().to_owned(),
            _ if is_html(self.element, "input") => self.value().to_owned(),
            _ => collapse_text(self.element),
        }
    }

    /// What a text input or a text area holds at first.
    pub(super) fn default_text(&self) -> String {
        if self.kind == Kind::TextArea { self.element.text().collect() } else { sanitize::default_value(self.element) }
    }

    /// The options of a `<select>`.
    pub(super) fn choices(&self) -> Vec<Choice> {
        let options = self.element.descendent_elements().filter(|element| is_html(*element, "option"));
        let read = |option: ElementRef<'_>| {
            let text = collapse_text(option);
            let group = option.parent().and_then(ElementRef::wrap).filter(|parent| is_html(*parent, "optgroup"));
            Choice {
                value: option.attr("value").map_or_else(|| text.clone(), str::to_owned),
                label: option.attr("label").filter(|label| !label.is_empty()).map_or(text, str::to_owned),
                is_selected: option.attr("selected").is_some(),
                is_disabled: [Some(option), group].iter().flatten().any(|element| element.attr("disabled").is_some()),
            }
        };
        options.map(read).collect()
    }

    /// The values that a `<select>` sends at first.
    pub(super) fn default_choices(&self) -> Vec<String> {
        let choices = self.choices();
        let mut selected: Vec<&Choice> = choices.iter().filter(|choice| choice.is_selected).collect();
        if !self.has("multiple") {
            let rows = self.element.attr("size").and_then(|size| {
                size.trim_start().split(|next: char| !next.is_ascii_digit()).next()?.parse::<u32>().ok()
            });
            let first = || choices.iter().find(|choice| !choice.is_disabled).filter(|_| rows.unwrap_or(1) <= 1);
            selected = selected.pop().or_else(first).into_iter().collect();
        }
        selected.into_iter().filter(|choice| !choice.is_disabled).map(|choice| choice.value.clone()).collect()
    }

    /// The name and the value of the entry that `dirname` asks for.
    pub(super) fn direction(&self) -> Option<(&'p str, &'static str)> {
        let name = self.element.attr("dirname").filter(|name| !name.is_empty())?;
        let elements = std::iter::once(self.element).chain(self.element.ancestors().filter_map(ElementRef::wrap));
        let mut directions = elements.filter_map(|element| element.attr("dir"));
        let known = directions.find_map(|dir| ["ltr", "rtl"].into_iter().find(|known| dir.eq_ignore_ascii_case(known)));
        matches!(self.kind, Kind::Text | Kind::TextArea | Kind::Hidden).then(|| (name, known.unwrap_or("ltr")))
    }
}

/// Whether a control is disabled itself, or by a fieldset in whose first legend it is not.
fn is_disabled(control: ElementRef<'_>) -> bool {
    let mut child = control;
    for parent in control.ancestors().filter_map(ElementRef::wrap) {
        if is_html(parent, "fieldset") && parent.attr("disabled").is_some() {
            let is_legend = |element: ElementRef<'_>| is_html(element, "legend");
            if !is_legend(child) || child.prev_siblings().filter_map(ElementRef::wrap).any(is_legend) {
                return true;
            }
        }
        child = parent;
    }
    control.attr("disabled").is_some()
}

/// The text of an element without that of scripts, with single spaces.
fn collapse_text(element: ElementRef<'_>) -> String {
    let shown = element
        .descendants()
        .filter(|node| node.parent().and_then(ElementRef::wrap).is_none_or(|parent| parent.value().name() != "script"));
    let text: String = shown.filter_map(|node| node.value().as_text()).map(|text| &**text).collect();
    text.split_ascii_whitespace().collect::<Vec<_>>().join(" ")
}
