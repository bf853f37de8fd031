//! Parses XML within limits. Nothing outside the body is loaded.

use std::sync::LazyLock;

use html5ever::{LocalName, QualName, ns};
use regex::Regex;
use scraper::node::{Element, Text};
use scraper::{Html, Node};
use xmloxide::parser::{ParseOptions, parse_str_with_options};
use xmloxide::tree::NodeKind;
use xmloxide::{Document, NodeId};

use crate::limits::{XML_DEPTH_MAX, XML_ENTITIES_MAX, XML_ENTITY_BYTES_MAX};

/// Parses a document, with entities and CDATA sections merged into the text around them.
///
/// # Errors
/// When it is not well-formed, though a truncated one may lack its end, or when it is beyond a limit.
pub(super) fn parse(text: &str, is_truncated: bool) -> Result<Document, String> {
    // The reason has no position, because messages are keys of the error statistics.
    let unreadable = |reason: &str| format!("cannot read the body as XML ({reason}); `regex` reads any text");
    let completed = is_truncated.then(|| close_open_elements(text));
    let text = completed.as_deref().unwrap_or(text);
    let options = ParseOptions::default()
        .max_depth(XML_DEPTH_MAX)
        .max_entity_expansions(expansions_max(text).map_err(|reason| unreadable(&reason))?);
    let parsed = parse_str_with_options(text, &options).map_err(|error| unreadable(&error.message))?;
    let is_inclusion = |node| matches!(parsed.node(node).kind, NodeKind::CData { .. } | NodeKind::EntityRef { .. });
    if !parsed.descendants(parsed.root()).any(is_inclusion) {
        return Ok(parsed);
    }
    let mut merged = Merger { source: &parsed, copy: Document::new(), text: String::new() };
    merged.copy_children(parsed.root(), merged.copy.root()).map_err(|reason| unreadable(&reason))?;
    Ok(merged.copy)
}

/// A truncated document up to the last element that it has in full, with the end tags that it lacks there.
fn close_open_elements(text: &str) -> String {
    static MARKUP: LazyLock<Regex> = LazyLock::new(|| {
        let (comment, cdata) = (r"<!--.*?(?:-->|\z)", r"<!\[CDATA\[.*?(?:\]\]>|\z)");
        Regex::new(&format!(r#"(?s){comment}|{cdata}|<[^!?<](?:[^<>"']|"[^<"]*"|'[^<']*')*>"#))
            .expect("a valid pattern")
    });
    let (mut open, mut end, mut open_at_end) = (Vec::new(), 0, 0);
    for tag in MARKUP.find_iter(text).filter(|tag| !tag.as_str().starts_with("<!")) {
        let inner = &tag.as_str()[1..tag.len() - 1];
        if inner.starts_with('/') {
            open.pop();
        } else if !inner.ends_with('/') {
            open.push(inner.split_whitespace().next().unwrap_or_default());
            continue;
        }
        (end, open_at_end) = (tag.end(), open.len());
    }
    let end_tags = open[..open_at_end].iter().rev().flat_map(|name| ["</", name, ">"]);
    [&text[..end]].into_iter().chain(end_tags).collect()
}

/// How many references keep entities within their limit in bytes. The parser only counts references, `&amp;` included.
fn expansions_max(text: &str) -> Result<u32, String> {
    let Some(doctype) = text.find("<!DOCTYPE") else { return Ok(u32::MAX) };
    let mut longest = 0;
    for (count, (at, keyword)) in text[doctype..].match_indices("<!ENTITY").enumerate() {
        let declaration = text[doctype + at + keyword.len()..].trim_start();
        if count == XML_ENTITIES_MAX || declaration.starts_with('%') {
            return Err(format!("it declares a parameter entity, or more than {XML_ENTITIES_MAX} entities"));
        }
        let quoted = declaration.trim_start_matches(|character| !matches!(character, '"' | '\''));
        let length = quoted.chars().next().and_then(|quote| quoted[1..].find(quote));
        longest = longest.max(length.unwrap_or(quoted.len()) + keyword.len());
    }
    Ok(XML_ENTITY_BYTES_MAX.checked_div(longest).map_or(u32::MAX, |count| count as u32))
}

/// Copies a document so that it has the nodes of XPath's data model, numbered in document order.
struct Merger<'d> {
    source: &'d Document,
    copy: Document,
    /// Text that is not yet a node.
    text: String,
}

impl Merger<'_> {
    fn copy_children(&mut self, from: NodeId, to: NodeId) -> Result<(), String> {
        let source = self.source;
        for child in source.children(from) {
            match &source.node(child).kind {
                NodeKind::Text { content } | NodeKind::CData { content } => self.text.push_str(content),
                NodeKind::EntityRef { name, value: None } => return Err(format!("entity &{name}; is not declared")),
                NodeKind::EntityRef { .. } => self.copy_children(child, to)?,
                kind => {
                    self.flush_text(to);
                    let node = self.copy.create_node(kind.clone());
                    self.copy.append_child(to, node);
                    self.copy_children(child, node)?;
                    self.flush_text(node);
                }
            }
        }
        Ok(())
    }

    fn flush_text(&mut self, parent: NodeId) {
        if !self.text.is_empty() {
            let node = self.copy.create_node(NodeKind::Text { content: std::mem::take(&mut self.text) });
            self.copy.append_child(parent, node);
        }
    }
}

/// Copies elements and text for CSS selectors. A prefix is part of the name, as `b\:Balance` expects.
pub(super) fn copy_for_css(document: &Document, ignores_case: bool) -> Html {
    let name_of = |prefix: &Option<String>, name: &str| {
        let name = prefix.as_ref().map_or_else(|| name.to_owned(), |prefix| format!("{prefix}:{name}"));
        LocalName::from(if ignores_case { name.to_ascii_lowercase() } else { name })
    };
    // Selectors are put in lower case for elements of HTML's namespace.
    let namespace = if ignores_case { ns!(html) } else { ns!() };
    let mut html = Html::new_document();
    let mut parents = vec![(document.root(), html.tree.root().id())];
    for node in document.descendants(document.root()) {
        let copy = match &document.node(node).kind {
            NodeKind::Element { name, prefix, attributes, .. } => {
                let attributes = attributes.iter().map(|attribute| html5ever::Attribute {
                    name: QualName::new(None, ns!(), name_of(&attribute.prefix, &attribute.name)),
                    value: attribute.value.as_str().into(),
                });
                let name = QualName::new(None, namespace.clone(), name_of(prefix, name));
                Node::Element(Element::new(name, attributes.collect()))
            }
            NodeKind::Text { content } => Node::Text(Text { text: content.as_str().into() }),
            _ => continue,
        };
        while parents.pop_if(|(parent, _)| document.parent(node) != Some(*parent)).is_some() {}
        if let Some(mut parent) = parents.last().and_then(|(_, parent)| html.tree.get_mut(*parent)) {
            parents.push((node, parent.append(copy).id()));
        }
    }
    html
}
