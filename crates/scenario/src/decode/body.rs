//! Request bodies: `json`, `form`, `multipart` or `body`.

use std::sync::Arc;

use akrida_document::node::NodeValue;
use akrida_model::bundle::FileContent;
use akrida_notice::Code;
use akrida_template::Template;
use akrida_text::excerpt::shown;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;

use super::Decoder;
use super::cursor::{Cursor, Object};
use super::keys::{BODY_FILE, PART};
use crate::body::without_mark;
use crate::limits::SENT_FILE_BYTES_MAX;
use crate::model::{Body, Part, PartContent, ValueTemplate};

const KINDS: &[&str] = &["json", "form", "multipart", "body"];

impl<'n> Decoder<'n> {
    pub(super) fn request_body(&mut self, step: &Object<'n>) -> Option<Body> {
        let given = step.given(KINDS);
        if given.len() > 1 {
            let names: Vec<String> = given.iter().map(|(kind, _)| format!("`{kind}`")).collect();
            self.problem(&given[1].1, format!("a request has one body, found {}", names.join(" and ")));
            return None;
        }
        let Some((kind, cursor)) = given.first() else { return Some(Body::None) };
        match *kind {
            "json" => self.json_body(cursor).map(Body::Json),
            "form" => self.fields(cursor, "an object of form fields").map(Body::Form),
            "multipart" => self.multipart(cursor).map(Body::Multipart),
            _ => self.raw_body(cursor),
        }
    }

    /// Decodes a JSON value. An object sent as a string, with all its quotes escaped, is always a mistake.
    fn json_body(&mut self, cursor: &Cursor<'n>) -> Option<ValueTemplate> {
        if let NodeValue::Text(text) = &cursor.node.value
            && holds_json(text)
        {
            let message = "this string contains JSON and would be sent as a JSON string: write the JSON itself, without quotes \
                 or `|` around it, or send the string as `body`";
            self.problem(cursor, message);
            return None;
        }
        self.value(cursor)
    }

    fn raw_body(&mut self, cursor: &Cursor<'n>) -> Option<Body> {
        match &cursor.node.value {
            NodeValue::Map(entries) if entries.iter().any(|entry| entry.key == "file" || entry.key == "base64") => {
                let object = self.object(cursor, &BODY_FILE)?;
                match (object.get("file"), object.get("base64")) {
                    (Some(file), None) => self.file_content(&object, &file).map(|(_, content)| match content {
                        PartContent::Text(template) => Body::Raw(template),
                        PartContent::File(content) => Body::File(content),
                    }),
                    (None, Some(text)) => self.refuse_template(&object).and(self.base64(&text)).map(Body::File),
                    _ => {
                        self.problem(cursor, "expected one of the keys `file` and `base64`");
                        None
                    }
                }
            }
            _ => self.template(cursor, "a string or `{ file: NAME }`").map(Body::Raw),
        }
    }

    /// Bytes that stand in the scenario itself, on one line or several.
    fn base64(&mut self, cursor: &Cursor<'n>) -> Option<FileContent> {
        let text = self.text(cursor, "bytes in Base64")?.replace(char::is_whitespace, "");
        let bytes = BASE64.decode(text).map_err(|error| self.problem(cursor, format!("invalid Base64: {error}")));
        Some(FileContent(bytes.ok()?.into()))
    }

    /// The name of the file of a body or a part, and its content: a template if the object asks for that.
    fn file_content(&mut self, object: &Object<'n>, file: &Cursor<'n>) -> Option<(&'n str, PartContent)> {
        let is_template = self.optional(object, "template", Self::switch);
        let (name, content) = self.sent_file(file)?;
        let text = std::str::from_utf8(without_mark(&content.0));
        match (is_template?, text) {
            (Some(true), Ok(text)) => {
                return self.compile(file, text).map(|template| (name, PartContent::Text(template)));
            }
            (Some(true), Err(error)) => {
                self.problem(file, format!("{:?} is no template, because it is not UTF-8: {error}", shown(name)));
                return None;
            }
            (None, Ok(text)) if has_placeholder(text) => {
                let message = format!(
                    "{:?} has a placeholder, which is sent as it is: add `template: true` to fill it in, or `template: false`",
                    shown(name)
                );
                self.raise(Code::ValueAmbiguous, file, message);
            }
            _ => {}
        }
        Some((name, PartContent::File(content)))
    }

    fn refuse_template(&mut self, object: &Object<'n>) -> Option<()> {
        let Some(cursor) = object.get("template") else { return Some(()) };
        self.problem(&cursor, "`template` is only for the content of a `file`");
        None
    }

    /// The name of a file that a request sends, and its content.
    fn sent_file(&mut self, cursor: &Cursor<'n>) -> Option<(&'n str, FileContent)> {
        let file = self.text(cursor, "the name of a file")?;
        if let Some(known) = self.sent_files.get(file) {
            return known.clone().map(|content| (file, content));
        }
        let content = match (self.read_file)(file) {
            Ok(bytes) if bytes.len() <= SENT_FILE_BYTES_MAX => Some(FileContent(bytes.into())),
            Ok(bytes) => {
                let name = shown(file);
                let message = format!("{name:?} has {} bytes, at most {SENT_FILE_BYTES_MAX} can be sent", bytes.len());
                self.problem(cursor, message);
                None
            }
            Err(reason) => {
                self.problem(cursor, format!("cannot read {:?}: {reason}", shown(file)));
                None
            }
        };
        self.sent_files.insert(file, content.clone());
        content.map(|content| (file, content))
    }

    fn multipart(&mut self, cursor: &Cursor<'n>) -> Option<Vec<Part>> {
        let entries = self.entries(cursor, "an object of parts")?;
        let parts = self.all(entries, |decoder, entry| {
            let part_at = cursor.entry(entry);
            let name: Arc<str> = entry.key.as_str().into();
            let items = part_at.items().unwrap_or_else(|| vec![part_at.clone()]);
            decoder.all(items, |decoder, item| decoder.part(&item, &name))
        })?;
        Some(parts.into_iter().flatten().collect())
    }

    pub(super) fn part(&mut self, cursor: &Cursor<'n>, name: &Arc<str>) -> Option<Part> {
        let name = name.clone();
        if !matches!(cursor.node.value, NodeValue::Map(_)) {
            let content = self.template(cursor, "a string or an object with `content` or `file`")?;
            return Some(Part { name, file_name: None, content_type: None, content: PartContent::Text(content) });
        }
        let object = self.object(cursor, &PART)?;
        let (content, own_name) = match (object.get("content"), object.get("file"), object.get("base64")) {
            (Some(text), None, None) => {
                (self.refuse_template(&object).and(self.template(&text, "a text")).map(PartContent::Text), None)
            }
            (None, None, Some(text)) => {
                (self.refuse_template(&object).and(self.base64(&text)).map(PartContent::File), None)
            }
            (None, Some(file), None) => match self.file_content(&object, &file) {
                Some((name, content)) => (Some(content), Some(base_name(name))),
                None => (None, None),
            },
            _ => {
                self.problem(cursor, "expected one of the keys `content`, `file` and `base64`");
                return None;
            }
        };
        let file_name = self.optional(&object, "file_name", |decoder, at| decoder.template(at, "a file name"));
        let content_type = self.optional(&object, "content_type", Self::content_type);
        let mut part = Part { name, file_name: file_name?, content_type: content_type?, content: content? };
        if let Some(own_name) = own_name {
            part.file_name.get_or_insert_with(|| Template::Literal(own_name.into()));
            part.content_type.get_or_insert_with(|| "application/octet-stream".into());
        }
        Some(part)
    }

    fn content_type(&mut self, cursor: &Cursor<'n>) -> Option<Arc<str>> {
        let text = self.text(cursor, "a media type such as `text/plain`")?;
        if text.contains('/') && text.bytes().all(|byte| matches!(byte, b' '..=b'~')) {
            return Some(text.into());
        }
        self.wrong_kind(cursor, "a media type such as `text/plain`");
        None
    }
}

/// Whether a text has something like `{{ name }}` on one line. Nested objects of JSON and code have other braces.
fn has_placeholder(text: &str) -> bool {
    text.split("{{").skip(1).any(|rest| {
        let inside = rest.find(['}', '\n']).filter(|end| rest[*end..].starts_with("}}")).map(|end| rest[..end].trim());
        inside.is_some_and(|inside| inside.starts_with(|first: char| first.is_alphabetic() || first == '_'))
    })
}

/// Whether a text seems to be an object or a list in JSON, be it with templates.
fn holds_json(text: &str) -> bool {
    let between = |opening: char, closing: char| {
        let inside = text.trim().strip_prefix(opening)?.strip_suffix(closing)?;
        Some(inside.trim_start())
    };
    between('{', '}').is_some_and(|inside: &str| inside.starts_with('"'))
        || between('[', ']').is_some_and(begins_with_item)
}

/// Whether what follows an opening bracket is the first item of a list, and not a tag as in `[{{ level }}] text [end]`.
fn begins_with_item(inside: &str) -> bool {
    match inside.strip_prefix("{{").and_then(|template| template.split_once("}}")) {
        Some((_, rest)) => rest.trim().is_empty() || rest.trim_start().starts_with(','),
        None => inside.starts_with(['{', '[', '"']),
    }
}

/// The name of a file without its directories.
fn base_name(file: &str) -> &str {
    file.rsplit(['/', '\\']).next().unwrap_or(file)
}
