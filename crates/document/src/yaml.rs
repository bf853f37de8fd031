//! YAML 1.2: the parser's events become nodes. Nesting and aliases are bounded, so that a small file cannot become a
//! large tree, and an alias cannot contain itself.

use std::collections::{BTreeMap, BTreeSet};

use saphyr_parser::{Event, Marker, Parser, ScalarStyle, Tag};

use super::node::{Entry, Node, NodeValue, refuse_duplicates};
use super::scalar::plain;
use crate::limits::{SCENARIO_ALIAS_BYTES_MAX, SCENARIO_ALIAS_NODES_MAX, SCENARIO_DEPTH_MAX};
use crate::problem::{Position, Problems};
use akrida_text::excerpt::shown;

/// Reads the one document of a text.
pub(crate) fn read(text: &str, problems: &mut Problems) -> Option<Node> {
    let mut builder = Builder {
        open: Vec::new(),
        root: None,
        documents: 0,
        anchors: BTreeMap::new(),
        copied: Size::default(),
        problems,
    };
    let mut parser = Parser::new_from_str(text);
    while let Some(event) = parser.next_event() {
        match event {
            Ok((Event::StreamEnd, _)) => break,
            Ok((event, span)) => builder.event(event, position(span.start))?,
            Err(error) => {
                let at = position(*error.marker());
                let line = |number: usize| text.lines().nth(number.wrapping_sub(1)).unwrap_or_default();
                // `key:` with such a space is a text, which the parser stumbles over one line later.
                let hint = match [at.line - 1, at.line].into_iter().find(|number| line(*number).contains('\u{a0}')) {
                    Some(number) => {
                        format!("; line {number} has a no-break space (U+00A0), which is not a space in YAML")
                    }
                    None => hint(error.info(), line(at.line)).to_owned(),
                };
                builder.problems.add(at, "", format!("not valid YAML: {}{hint}", error.info()));
                return None;
            }
        }
    }
    if builder.root.is_none() {
        builder.problems.add(Position::START, "", "the file is empty");
    }
    builder.root
}

/// What may help with an error of the parser on a line.
fn hint(error: &str, line: &str) -> &'static str {
    match error {
        _ if line.starts_with("```") => "; remove the Markdown code fence",
        // The parser reports this error for no other cause. Other parsers are more lenient, so such files are common.
        "invalid indentation" => "; in { } and [ ], no line begins further left than the key in front of them",
        // `Accept: */*` is no alias, whatever YAML takes it for.
        _ if error.contains("anchor") || error.starts_with("unexpected character") => {
            "; a string that begins with *, &, %, @ or ` needs quotes"
        }
        _ if line.contains("{{") => "; a string that contains {{ … }} may need quotes",
        _ if line.contains("${") => "; in { } and [ ], a string that contains ${…} needs quotes",
        "mapping values are not allowed in this context" => {
            "; is the line indented too far, or does a string with a colon in it need quotes?"
        }
        _ if error.ends_with("expected key") || error.ends_with("expected '-' indicator") => {
            "; items of one list or object must start in the same column"
        }
        _ => "",
    }
}

fn position(marker: Marker) -> Position {
    Position { line: marker.line().max(1), column: marker.col() + 1 }
}

/// A collection whose end has not been read yet.
struct Open {
    at: Position,
    anchor: usize,
    collection: Collection,
}

enum Collection {
    List(Vec<Node>),
    Map {
        entries: Vec<Entry>,
        /// The key whose value comes next.
        key: Option<(Key, Position)>,
        merged: Vec<Node>,
    },
}

enum Key {
    Name(String),
    Merge,
    /// Already reported; its value is read and dropped.
    Refused,
}

struct Builder<'p> {
    open: Vec<Open>,
    root: Option<Node>,
    documents: usize,
    anchors: BTreeMap<usize, Anchored>,
    copied: Size,
    problems: &'p mut Problems,
}

struct Anchored {
    node: Node,
    size: Size,
    height: usize,
}

#[derive(Clone, Copy, Default)]
struct Size {
    nodes: usize,
    bytes: usize,
}

impl Builder<'_> {
    /// Takes the next event; `None` ends the reading with a problem.
    fn event(&mut self, event: Event<'_>, at: Position) -> Option<()> {
        match event {
            Event::DocumentStart(_) => {
                self.documents += 1;
                if self.documents > 1 {
                    self.problems.add(at, "", "a file holds one document, here a second one begins");
                    return None;
                }
            }
            Event::Scalar(text, style, anchor, tag) => {
                let value = self.scalar(&text, style, tag.as_deref(), at);
                let merges = matches!(style, ScalarStyle::Plain) && text == "<<" && tag.is_none();
                self.complete(Node { at, value }, anchor, merges)?;
            }
            Event::Alias(anchor) => self.alias(anchor, at)?,
            Event::SequenceStart(anchor, _) => self.begin(at, anchor, Collection::List(Vec::new()))?,
            Event::MappingStart(anchor, _) => {
                let map = Collection::Map { entries: Vec::new(), key: None, merged: Vec::new() };
                self.begin(at, anchor, map)?;
            }
            Event::SequenceEnd | Event::MappingEnd => self.end()?,
            Event::Nothing | Event::StreamStart | Event::StreamEnd | Event::DocumentEnd => {}
        }
        Some(())
    }

    fn scalar(&mut self, text: &str, style: ScalarStyle, tag: Option<&Tag>, at: Position) -> NodeValue {
        let tag = match tag {
            None => None,
            Some(tag) if tag.is_yaml_core_schema() => Some(tag.suffix.as_str()),
            Some(tag) => {
                self.problems.add(at, "", format!("the tag `{}` is not supported", shown(&tag.to_string())));
                None
            }
        };
        match (tag, style) {
            (None, ScalarStyle::Plain) | (Some("int" | "float" | "bool" | "null"), _) => plain(text),
            _ => NodeValue::Text(text.to_owned()),
        }
    }

    fn begin(&mut self, at: Position, anchor: usize, collection: Collection) -> Option<()> {
        if self.open.len() >= SCENARIO_DEPTH_MAX {
            self.problems.add(at, "", format!("nested more than {SCENARIO_DEPTH_MAX} levels deep"));
            return None;
        }
        self.open.push(Open { at, anchor, collection });
        Some(())
    }

    fn end(&mut self) -> Option<()> {
        let open = self.open.pop()?;
        let value = match open.collection {
            Collection::List(items) => NodeValue::List(items),
            Collection::Map { entries, merged, .. } => {
                let entries = refuse_duplicates(entries, self.problems);
                NodeValue::Map(self.merge(entries, merged))
            }
        };
        self.complete(Node { at: open.at, value }, open.anchor, false)
    }

    /// Adds what `<<` names: a map or a list of maps, of which an earlier one wins; the map's own keys win over all.
    fn merge(&mut self, mut entries: Vec<Entry>, merged: Vec<Node>) -> Vec<Entry> {
        let mut sources = Vec::new();
        for node in merged {
            match node.value {
                NodeValue::List(items) => sources.extend(items),
                _ => sources.push(node),
            }
        }
        let mut taken: BTreeSet<String> = entries.iter().map(|entry| entry.key.clone()).collect();
        for source in sources {
            let NodeValue::Map(more) = source.value else {
                self.problems.add(source.at, "", format!("`<<` merges objects, found {}", source.described()));
                continue;
            };
            for entry in more {
                if taken.insert(entry.key.clone()) {
                    entries.push(entry);
                }
            }
        }
        entries
    }

    fn alias(&mut self, anchor: usize, at: Position) -> Option<()> {
        let Some(anchored) = self.anchors.get(&anchor) else {
            self.problems.add(at, "", "this alias is inside the value that it refers to");
            return None;
        };
        let (node, size) = (anchored.node.clone(), anchored.size);
        if self.open.len() + anchored.height > SCENARIO_DEPTH_MAX {
            self.problems.add(at, "", format!("nested more than {SCENARIO_DEPTH_MAX} levels deep"));
            return None;
        }
        self.copied(size, at)?;
        self.complete(node, 0, false)
    }

    /// Counts nodes that are kept twice, for an anchor or for an alias of it.
    fn copied(&mut self, size: Size, at: Position) -> Option<()> {
        self.copied.nodes += size.nodes;
        self.copied.bytes += size.bytes;
        let limit = match self.copied {
            Size { nodes, .. } if nodes > SCENARIO_ALIAS_NODES_MAX => format!("{SCENARIO_ALIAS_NODES_MAX} values"),
            Size { bytes, .. } if bytes > SCENARIO_ALIAS_BYTES_MAX => format!("{SCENARIO_ALIAS_BYTES_MAX} bytes"),
            _ => return Some(()),
        };
        self.problems.add(at, "", format!("anchors and aliases repeat more than {limit}"));
        None
    }

    /// Puts a complete node where it belongs: in the open collection or at the root.
    fn complete(&mut self, node: Node, anchor: usize, merges: bool) -> Option<()> {
        if anchor > 0 {
            let size = Size { nodes: node.size(), bytes: node.bytes() };
            self.copied(size, node.at)?;
            let anchored = Anchored { size, height: node.height(), node: node.clone() };
            self.anchors.insert(anchor, anchored);
        }
        let Some(open) = self.open.last_mut() else {
            self.root = Some(node);
            return Some(());
        };
        match &mut open.collection {
            Collection::List(items) => items.push(node),
            Collection::Map { entries, key, merged } => match key.take() {
                None if merges => *key = Some((Key::Merge, node.at)),
                None => {
                    let at = node.at;
                    *key = Some((key_of(node, self.problems), at));
                }
                Some((Key::Name(name), at)) => entries.push(Entry { key: name, at, node }),
                Some((Key::Merge, _)) => merged.push(node),
                Some((Key::Refused, _)) => {}
            },
        }
        Some(())
    }
}

fn key_of(node: Node, problems: &mut Problems) -> Key {
    match node.value {
        NodeValue::Text(text) | NodeValue::Number(_, text) | NodeValue::NotFinite(text) => Key::Name(text),
        NodeValue::Bool(value) => Key::Name(value.to_string()),
        NodeValue::Null | NodeValue::List(_) | NodeValue::Map(_) => {
            let hint = if matches!(node.value, NodeValue::Map(_)) { "; a template {{ … }} needs quotes" } else { "" };
            problems.add(node.at, "", format!("a key must be a string, found {}{hint}", node.described()));
            Key::Refused
        }
    }
}
