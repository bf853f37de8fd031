//! Finds secrets inside of texts: URLs, and bodies that are JSON, XML, forms or GraphQL without having been parsed.

use std::ops::Range;
use std::sync::LazyLock;

use regex::Regex;

use super::names::is_secret_name;

/// A secret in a text.
pub(super) struct Embedded {
    /// The name of its field.
    pub(super) name: String,
    /// The bytes of its value.
    pub(super) value: Range<usize>,
    pub(super) encoding: Encoding,
}

/// How a value is written at its place.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Encoding {
    Plain,
    /// Between the quotes of a JSON string.
    Json,
    Url,
    Xml,
}

/// Each has a group `value`, and a group `name` unless the name beside it applies. `EXPRESSION` is one of a template.
const PATTERNS: &[(&str, &str, Encoding)] = &[
    (r#"name="(?<name>[^"\r\n]+)"\r?\n(?:[^\r\n]+\r?\n)*\r?\n(?<value>[^\r\n]+)"#, "", Encoding::Plain),
    (r#"(?<name>[\w.\[\]-]+)["']?\s*:\s*"(?<value>(?:EXPRESSION|[^"\\\n]|\\.)+)""#, "", Encoding::Json),
    (
        r#""(?:name|key|type)"\s*:\s*"(?<name>[\w.-]+)"\s*,\s*"value"\s*:\s*"(?<value>(?:[^"\\]|\\.)+)""#,
        "",
        Encoding::Json,
    ),
    (r#"(?<name>[\w.-]+)\\"\s*:\s*\\"(?<value>(?:EXPRESSION|[^"\\\n])+)\\""#, "", Encoding::Plain),
    (r#"(?<name>[\w.-]+)["']?\s*[:=]\s*'(?<value>(?:EXPRESSION|[^'\n])+)'"#, "", Encoding::Plain),
    (r#"(?<name>[\w.-]+)\s*=\s*"(?<value>(?:EXPRESSION|[^"\n])+)""#, "", Encoding::Xml),
    (r#""(?<name>[\w.-]+)"\s*:\s*(?<value>\d{4,})"#, "", Encoding::Plain),
    (r"<(?<name>[\w:.-]+)(?:\s[^<>]*)?>\s*<!\[CDATA\[(?<value>.+?)\]\]>", "", Encoding::Plain),
    (r"<(?<name>[\w:.-]+)(?:\s[^<>]*)?>\s*(?<value>[^<\s][^<]*?)\s*</", "", Encoding::Xml),
    (r"://(?:EXPRESSION|[^/?#@:\s])*:(?<value>(?:EXPRESSION|[^/?#\s\x22])+)@", "password", Encoding::Url),
    (r"://(?<value>[\w-]{16,})@", "token", Encoding::Url),
    (r#"(?:^|[?&;#\s])(?<name>[\w.%\[\]-]+)=(?<value>(?:EXPRESSION|[^&#\s"'<])+)"#, "", Encoding::Url),
    (r"[?&]key=(?<value>[\w-]{20,})", "api_key", Encoding::Url),
    (r"\b(?<value>(?:[sr]k_(?:live|test)_|sk-|gh[opsu]_|glpat-|xox[abp]-|AIza)[\w-]{20,})", "api_key", Encoding::Plain),
    (r"\bBearer (?<value>[\w.~+/=-]{16,})", "token", Encoding::Plain),
    (r"\b(?<value>eyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*)", "token", Encoding::Plain),
];

static COMPILED: LazyLock<Vec<Regex>> = LazyLock::new(|| {
    let compile = |pattern: &str| {
        Regex::new(
            &pattern.replace("EXPRESSION", r"\{\{.*?\}\}").replace(r"\w", "[[:word:]]").replace(r"\b", r"(?-u:\b)"),
        )
    };
    PATTERNS.iter().map(|(pattern, ..)| compile(pattern).expect("the patterns are valid")).collect()
});

/// The secrets in a text, in order and without overlaps.
pub(super) fn find(text: &str) -> Vec<Embedded> {
    let mut found = Vec::new();
    for (regex, (_, name, encoding)) in COMPILED.iter().zip(PATTERNS) {
        for groups in regex.captures_iter(text) {
            let name = groups.name("name").map_or(*name, |name| name.as_str());
            if let Some(value) = groups.name("value").filter(|_| is_secret_name(name)) {
                found.push(Embedded { name: name.to_owned(), value: value.range(), encoding: *encoding });
            }
        }
    }
    found.sort_by_key(|secret| secret.value.start);
    found.dedup_by(|next, kept| next.value.start < kept.value.end);
    found
}
