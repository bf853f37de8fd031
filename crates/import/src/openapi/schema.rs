//! A schema as the list of all that apply to one value: `$ref` and `allOf` are followed.

use std::ptr;

use akrida_document::problem::Position;

use super::reference::{Document, name_of};
use crate::node::{Entry, Node};

/// Schemas that apply to one value.
const PARTS_MAX: usize = 200;

/// The keywords that are followed, or that hold for any value that is made up, or that only document.
const KEYWORDS: &str = "$anchor $comment $defs $dynamicAnchor $id $recursiveAnchor $ref $schema additionalItems \
    additionalProperties allOf allowEmptyValue anyOf collectionFormat const contains contentEncoding contentMediaType \
    default definitions dependencies dependentRequired deprecated description discriminator else enum example examples \
    exclusiveMaximum exclusiveMinimum explode externalDocs format if in items maxItems maxLength maxProperties maximum \
    minItems minLength minProperties minimum multipleOf name not nullable oneOf pattern patternProperties prefixItems \
    properties propertyNames readOnly required style summary then title type unevaluatedItems unevaluatedProperties \
    uniqueItems writeOnly xml";

/// Schemas that a value has to satisfy all.
#[derive(Clone, Default)]
pub(super) struct Schema<'n> {
    /// The outermost first.
    pub(super) parts: Vec<&'n Node>,
    /// The names under which parts were referred to.
    names: Vec<(&'n str, &'n Node)>,
    /// The `properties` of the parts.
    property_maps: Vec<&'n Node>,
    /// The choices that are made.
    decided: Vec<&'n Node>,
    /// The notes for references that lead nowhere.
    pub(super) unresolved: Vec<(Position, String)>,
}

/// Schemas of which a value has to satisfy one.
pub(super) struct Choice<'n> {
    origin: &'n Node,
    /// Each is a list of schemas, which may be empty.
    alternatives: Vec<Vec<&'n Node>>,
}

impl<'n> Schema<'n> {
    pub(super) fn new(document: &Document<'n>, nodes: impl IntoIterator<Item = &'n Node>) -> Self {
        let mut schema = Self::default();
        nodes.into_iter().for_each(|node| schema.add(document, node));
        schema
    }

    fn add(&mut self, document: &Document<'n>, node: &'n Node) {
        if self.contains(node) {
            return;
        }
        if self.parts.len() >= PARTS_MAX {
            self.unresolved.push((node.at, format!("a value with more than {PARTS_MAX} schemas is left out")));
            return;
        }
        self.parts.push(node);
        match node.str_of("$ref").map(|reference| (reference, document.find(reference))) {
            Some((reference, Ok(target))) => {
                self.names.push((name_of(reference), target));
                self.add(document, target);
            }
            Some((_, Err(message))) => self.unresolved.push((node.at, message)),
            None => {}
        }
        match properties_of(document, node) {
            Ok(properties) => self.property_maps.extend(properties),
            Err(message) => self.unresolved.push((node.at, message)),
        }
        node.items_of("allOf").iter().for_each(|part| self.add(document, part));
    }

    fn contains(&self, node: &Node) -> bool {
        self.parts.iter().any(|part| ptr::eq(*part, node))
    }

    /// The keywords that are not followed.
    pub(super) fn unknown_keywords(&self) -> impl Iterator<Item = &'n Entry> {
        let is_known = |entry: &Entry| match &*entry.key {
            "dependencies" => entry.node.entries().iter().all(|dependency| dependency.node.entries().is_empty()),
            "allOf" | "anyOf" | "oneOf" | "enum" | "required" | "example" => entry.node.peek("$ref").is_none(),
            key => key.starts_with("x-") || KEYWORDS.split(' ').any(|known| known == key),
        };
        self.parts.iter().flat_map(|part| part.entries()).filter(move |entry| !is_known(entry))
    }

    /// The values that the parts have for a keyword.
    pub(super) fn all(&self, keyword: &str) -> impl Iterator<Item = &'n Node> {
        self.parts.iter().filter_map(move |&part| part.field(keyword))
    }

    pub(super) fn first(&self, keyword: &str) -> Option<&'n Node> {
        self.all(keyword).next()
    }

    pub(super) fn is_set(&self, keyword: &str) -> bool {
        self.parts.iter().any(|part| part.is_set(keyword))
    }

    pub(super) fn numbers(&self, keyword: &str) -> impl Iterator<Item = f64> {
        self.all(keyword).filter_map(|node| node.json().as_f64())
    }

    /// The greatest of a lower bound such as `minLength`.
    pub(super) fn at_least(&self, keyword: &str) -> usize {
        self.numbers(keyword).map(|bound| bound as usize).max().unwrap_or(0)
    }

    /// The least of an upper bound such as `maxLength`.
    pub(super) fn at_most(&self, keyword: &str) -> usize {
        self.numbers(keyword).map(|bound| bound as usize).min().unwrap_or(usize::MAX)
    }

    /// The outermost name, and the schema that has it.
    pub(super) fn name(&self) -> Option<(&'n str, &'n Node)> {
        self.names.first().copied()
    }

    /// The type that all parts allow, or that their keywords suggest.
    pub(super) fn kind(&self) -> Option<&'n str> {
        let allows = |node: &Node, kind: &str| types(node).any(|t| t == kind || (t, kind) == ("number", "integer"));
        let named = || self.all("type").flat_map(types);
        let common = || named().filter(|kind| self.all("type").all(|node| allows(node, kind)));
        let suggested = [
            ("object", &["properties", "additionalProperties", "minProperties"][..]),
            ("array", &["items", "prefixItems", "minItems"]),
            ("number", &["minimum", "maximum", "multipleOf"]),
        ];
        let suggested = suggested.iter().find(|(_, keywords)| keywords.iter().any(|key| self.first(key).is_some()));
        (common().find(|kind| *kind != "null").or_else(|| named().next()))
            .or(suggested.map(|(kind, _)| *kind))
            .or_else(|| self.required().next().map(|_| "object"))
    }

    /// Whether it describes the content of a file.
    pub(super) fn is_file(&self) -> bool {
        self.kind() == Some("file")
            || self.first("format").and_then(Node::str) == Some("binary")
            || self.first("contentMediaType").is_some() && self.first("contentEncoding").is_none()
    }

    pub(super) fn required(&self) -> impl Iterator<Item = &'n str> {
        self.all("required").flat_map(Node::items).filter_map(Node::str)
    }

    /// The properties of all parts; a name may occur several times.
    pub(super) fn properties(&self) -> impl Iterator<Item = &'n Entry> {
        self.property_maps.iter().flat_map(|properties| properties.entries())
    }

    pub(super) fn property(&self, document: &Document<'n>, name: &str) -> Self {
        Self::new(document, self.parts.iter().flat_map(|part| property_schemas(document, part, name)))
    }

    /// The schema of an item of an array.
    pub(super) fn item(&self, document: &Document<'n>, index: usize) -> Self {
        let of_part = |&part: &&'n Node| {
            let items = part.field("items");
            let positional = part.field("prefixItems").or(items).and_then(|list| list.items().get(index));
            positional.or(items.filter(|items| items.items().is_empty()))
        };
        Self::new(document, self.parts.iter().filter_map(of_part))
    }

    /// The first `oneOf`, `anyOf` or `if` that is not decided, or the subtypes that a discriminator maps to.
    pub(super) fn next_choice(&self, document: &Document<'n>) -> Option<Choice<'n>> {
        let is_open = |origin: &&Node| !self.decided.iter().any(|decided| ptr::eq(*decided, *origin));
        // A subtype may extend the schema that lists it.
        let is_taken = |node: &Node| {
            let target = node.str_of("$ref").and_then(|reference| document.find(reference).ok());
            self.contains(target.unwrap_or(node))
        };
        self.parts.iter().find_map(|&part| {
            let lists = ["oneOf", "anyOf"].map(|keyword| part.field(keyword));
            let mut options: Vec<(&Node, Vec<&Node>)> =
                lists.iter().flatten().map(|&list| (list, list.items().iter().collect())).collect();
            if let Some(mapping) = part.path(&["discriminator", "mapping"]).filter(|_| options.is_empty()) {
                options.push((mapping, mapped(document, mapping).map(|(_, target)| target).collect()));
            }
            let open = options.into_iter().find(|(origin, nodes)| {
                is_open(origin) && !nodes.is_empty() && !nodes.iter().any(|node| is_taken(node))
            });
            if let Some((origin, nodes)) = open {
                return Some(Choice { origin, alternatives: nodes.into_iter().map(|node| vec![node]).collect() });
            }
            let origin = part.field("if").filter(is_open)?;
            let holds = [Some(origin), part.field("then")].into_iter().flatten().collect();
            Some(Choice { origin, alternatives: vec![holds, part.field("else").into_iter().collect()] })
        })
    }

    /// This schema with each alternative in turn.
    pub(super) fn decide(&self, document: &Document<'n>, choice: Choice<'n>) -> impl Iterator<Item = Self> {
        choice.alternatives.into_iter().map(move |nodes| {
            let mut schema = self.clone();
            schema.decided.push(choice.origin);
            nodes.into_iter().for_each(|node| schema.add(document, node));
            schema
        })
    }

    /// The properties that name the chosen subtype, with their values.
    pub(super) fn discriminators(&self, document: &Document<'n>) -> Vec<(&'n str, &'n str)> {
        let of_part = |&part: &&'n Node| {
            let discriminator = part.field("discriminator")?;
            let property = discriminator.str().or_else(|| discriminator.str_of("propertyName"))?;
            let mapping = discriminator.field("mapping").into_iter().flat_map(|mapping| mapped(document, mapping));
            let taken = mapping.filter(|(_, target)| self.contains(target));
            let by_mapping = taken.min_by_key(|(_, target)| ptr::eq(*target, part)).map(|(value, _)| value);
            let listed = part.items_of("oneOf").iter().chain(part.items_of("anyOf"));
            let mut references = listed.filter_map(|node| node.str_of("$ref"));
            let chosen = references.find(|reference| document.find(reference).is_ok_and(|node| self.contains(node)));
            let own = || self.name().filter(|_| part.field("oneOf").or(part.field("anyOf")).is_none());
            Some((property, by_mapping.or(chosen.map(name_of)).or_else(|| Some(own()?.0))?))
        };
        self.parts.iter().filter_map(of_part).collect()
    }
}

/// The values of a discriminator, with the schemas that they stand for.
fn mapped<'n>(document: &Document<'n>, mapping: &'n Node) -> impl Iterator<Item = (&'n str, &'n Node)> {
    mapping.entries().iter().filter_map(|entry| Some((&*entry.key, document.find(entry.node.str()?).ok()?)))
}

/// The types that the value of `type` names.
pub(super) fn types(node: &Node) -> impl Iterator<Item = &str> {
    node.str().into_iter().chain(node.items().iter().map(|item| item.str().unwrap_or("null")))
}

/// The `properties` of a part. Tools follow a `$ref` in their place, though the specification has none there.
fn properties_of<'n>(document: &Document<'n>, part: &'n Node) -> Result<Option<&'n Node>, String> {
    let properties = part.field("properties");
    properties
        .and_then(|properties| properties.str_of("$ref"))
        .map_or(Ok(properties), |path| document.find(path).map(Some))
}

fn property_schemas<'n>(document: &Document<'n>, part: &'n Node, name: &str) -> Vec<&'n Node> {
    let by_pattern = part.field("patternProperties").map_or(&[][..], Node::entries).iter();
    let by_pattern = by_pattern.filter(|entry| document.patterns.allows(&entry.key, name)).map(|entry| &entry.node);
    let declared = properties_of(document, part).ok().flatten().and_then(|properties| properties.field(name));
    let mut schemas: Vec<&Node> = declared.into_iter().chain(by_pattern).collect();
    if schemas.is_empty() {
        schemas.extend(part.field("additionalProperties"));
    }
    schemas
}
