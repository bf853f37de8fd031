//! Writes a value as XML, as the `xml` keywords of its schema specify.

use akrida_document::problem::Position;
use html_escape::encode_double_quoted_attribute as escape;
use serde_json::Value;

use super::reference::Document;
use super::schema::Schema;
use super::style::text;
use super::values::Values;
use crate::node::Node;

/// The document for a value. Its root element is named by `xml.name`, or like the schema.
pub(super) fn write<'n>(values: &mut Values<'_, 'n>, schema: &Schema<'n>, value: &Value, at: Position) -> String {
    let name = schema.name().map(|(name, _)| name);
    if name.is_none() && setting(schema, "name").is_none() {
        values.notes.add(at, "the XML body has no `xml.name`: its root element is called `root`");
    }
    let mut writer = Writer { document: values.document, xml: String::new() };
    writer.element(name.unwrap_or("root"), schema, value);
    writer.xml
}

struct Writer<'d, 'n> {
    document: &'d Document<'n>,
    xml: String,
}

impl<'n> Writer<'_, 'n> {
    fn element(&mut self, default_name: &str, schema: &Schema<'n>, value: &Value) {
        let name = qualified_name(default_name, schema);
        let properties = value.as_object().into_iter().flatten();
        let properties = properties.map(|(key, value)| (key, schema.property(self.document, key), value));
        let (attributes, children): (Vec<_>, Vec<_>) = properties.partition(|(_, one, _)| is_node(one, "attribute"));
        let mut namespaces: Vec<String> = namespace(schema).into_iter().collect();
        let of_attributes = attributes.iter().filter(|(_, attribute, _)| setting(attribute, "prefix").is_some());
        namespaces.extend(of_attributes.filter_map(|(_, attribute, _)| namespace(attribute)));
        namespaces.sort();
        namespaces.dedup();
        self.xml.push_str(&format!("<{name}{}", namespaces.concat()));
        for (key, attribute, value) in attributes {
            self.xml.push_str(&format!(" {}=\"{}\"", qualified_name(key, &attribute), escape(&text(value))));
        }
        self.xml.push('>');
        match value {
            Value::Object(_) => children.iter().for_each(|(key, child, value)| self.child(key, child, value)),
            Value::Array(items) => self.items(setting(schema, "name").unwrap_or(default_name), schema, items),
            _ => self.xml.push_str(&escape(&text(value))),
        }
        self.xml.push_str(&format!("</{name}>"));
    }

    fn child(&mut self, key: &str, schema: &Schema<'n>, value: &Value) {
        match value {
            Value::Array(items) if !is_node(schema, "wrapped") && !is_node(schema, "element") => {
                self.items(key, schema, items);
            }
            _ if is_node(schema, "text") || is_node(schema, "cdata") => self.xml.push_str(&escape(&text(value))),
            _ => self.element(key, schema, value),
        }
    }

    fn items(&mut self, default_name: &str, array: &Schema<'n>, items: &[Value]) {
        for (index, item) in items.iter().enumerate() {
            self.element(default_name, &array.item(self.document, index), item);
        }
    }
}

fn setting<'n>(schema: &Schema<'n>, key: &str) -> Option<&'n str> {
    schema.all("xml").find_map(|xml: &Node| xml.str_of(key))
}

/// `attribute: true`, or `nodeType: attribute` since OpenAPI 3.2.
fn is_node(schema: &Schema<'_>, kind: &str) -> bool {
    schema.all("xml").any(|xml| xml.is_set(kind)) || setting(schema, "nodeType") == Some(kind)
}

fn qualified_name(default: &str, schema: &Schema<'_>) -> String {
    let name = setting(schema, "name").unwrap_or(default);
    setting(schema, "prefix").map_or_else(|| name.to_owned(), |prefix| format!("{prefix}:{name}"))
}

fn namespace(schema: &Schema<'_>) -> Option<String> {
    let prefix = setting(schema, "prefix").map(|prefix| format!(":{prefix}")).unwrap_or_default();
    Some(format!(" xmlns{prefix}=\"{}\"", escape(setting(schema, "namespace")?)))
}
