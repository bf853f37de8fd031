//! The limits of this crate.

/// Length of one XPath expression.
pub const XPATH_BYTES_MAX: usize = 512;

/// Opening brackets of one XPath expression.
pub const XPATH_BRACKETS_MAX: usize = 32;

/// Elements of an HTML body that are open at once.
pub const HTML_DEPTH_MAX: usize = 1_024;

/// Depth of nesting of an XML body. The parser is recursive, with 12 KiB of stack a level when it is not optimised.
pub const XML_DEPTH_MAX: u32 = 100;

/// Entities that an XML body declares.
pub const XML_ENTITIES_MAX: usize = 100;

/// What the entities of an XML body expand to.
pub const XML_ENTITY_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Matches of one `css`, `regex` or `xpath` query that are collected in a list.
pub const MATCHES_MAX: usize = 100_000;

/// Text of all those matches. It can exceed the body, since an element has the text of all elements in it.
pub const MATCHES_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Forms that an error lists.
pub const LISTED_FORMS_MAX: usize = 5;

/// Fields, and buttons, that it lists of each.
pub const LISTED_FIELDS_MAX: usize = 40;

/// Length of a name in that list.
pub const LISTED_NAME_CHARS_MAX: usize = 60;
