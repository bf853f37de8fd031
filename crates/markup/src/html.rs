//! Parses HTML within limits.

use std::cell::RefCell;

use ego_tree::NodeId;
use ego_tree::iter::Edge;
use html5ever::tendril::TendrilSink as _;
use html5ever::tree_builder::Tracer;
use scraper::{Html, Node};
use xmloxide::tree::NodeKind;
use xmloxide::{Attribute, Document};

use crate::limits::HTML_DEPTH_MAX;
use crate::sink::{FormOwners, Sink};

/// How much is parsed before the limits are checked again.
const CHUNK_BYTES: usize = 1_024;

/// Collects the elements that the parser holds open.
#[derive(Default)]
struct OpenElements(RefCell<Vec<NodeId>>);

impl Tracer for OpenElements {
    type Handle = NodeId;

    fn trace_handle(&self, node: &NodeId) {
        self.0.borrow_mut().push(*node);
    }
}

/// Parses a page as browsers do.
///
/// # Errors
/// When too many elements are open. The parser searches them for most tags, and reopens formatting elements in every
/// paragraph, so its time and memory would grow with the square of the page's length.
pub(super) fn parse(text: &str) -> Result<Html, String> {
    parse_with_owners(text).map(|(tree, _)| tree)
}

/// [`parse`], with the forms that the parser gave the controls.
pub(super) fn parse_with_owners(text: &str) -> Result<(Html, FormOwners), String> {
    let mut parser = html5ever::parse_document(Sink::new(), Default::default());
    let mut rest = text;
    while !rest.is_empty() {
        let (chunk, after) = rest.split_at(rest.ceil_char_boundary(CHUNK_BYTES));
        parser.process(chunk.into());
        rest = after;
        let (builder, open) = (&parser.tokenizer.sink, OpenElements::default());
        builder.trace_handles(&open);
        let mut open = open.0.into_inner();
        open.sort_unstable();
        open.dedup();
        // Beside the open elements, the parser holds the document and its head.
        if open.len() > HTML_DEPTH_MAX + 2 {
            return Err(format!("HTML is nested more than {HTML_DEPTH_MAX} levels deep; use `regex` for this page"));
        }
        if builder.sink.tree.0.borrow().tree.values().len() > text.len() + HTML_DEPTH_MAX {
            return Err("HTML reopens too many unclosed elements; use `regex` for this page".to_owned());
        }
    }
    Ok(parser.finish())
}

/// Copies the elements, text and comments of a page.
pub(super) fn copy_for_xpath(html: &Html) -> Document {
    let mut document = Document::new();
    let mut parents = vec![document.root()];
    for edge in html.tree.root().traverse() {
        match edge {
            Edge::Open(node) => {
                let mut parent = parents[parents.len() - 1];
                if let Some(kind) = copy_node(node.value()) {
                    let copy = document.create_node(kind);
                    document.append_child(parent, copy);
                    parent = copy;
                }
                parents.push(parent);
            }
            Edge::Close(_) => drop(parents.pop()),
        }
    }
    document
}

fn copy_node(node: &Node) -> Option<NodeKind> {
    let copy_attribute = |(name, value): (&str, &str)| Attribute {
        name: name.to_owned(),
        value: value.to_owned(),
        prefix: None,
        namespace: None,
        raw_value: None,
    };
    Some(match node {
        Node::Element(element) => NodeKind::Element {
            name: element.name().to_owned(),
            prefix: None,
            namespace: None,
            attributes: element.attrs().map(copy_attribute).collect(),
        },
        Node::Text(text) => NodeKind::Text { content: text.to_string() },
        Node::Comment(comment) => NodeKind::Comment { content: comment.to_string() },
        _ => return None,
    })
}
