//! Recognises a numeric id away from the place where it was handed out. A small number alone proves nothing.

use regex::Regex;
use serde_json::{Value, json};

use super::tokens::{is_id_name, is_number, is_random};

/// What a segment of a path or the name of a field is about: `categories`, `category_id` and `categoryId` are alike.
pub(super) fn to_noun(name: &str) -> String {
    let name = name.trim_end_matches(['[', ']']);
    let name = ["_ids", "_id", "-id", "Ids", "Id", "ID"].iter().find_map(|end| name.strip_suffix(end)).unwrap_or(name);
    let word = name.rsplit(|one: char| !one.is_ascii_alphabetic()).next().unwrap_or_default().to_lowercase();
    word.strip_suffix("ies").map_or_else(|| word.trim_end_matches('s').to_owned(), |stem| format!("{stem}y"))
}

/// The nouns of what a number in a field may be the id of. A bare `id` belongs to what the request's path names.
pub(super) fn list_nouns(field: &str, path: &str) -> Vec<String> {
    match field {
        "id" | "ids" | "pk" => path.split('/').map(to_noun).collect(),
        // These count more often than they name.
        "page" => Vec::new(),
        _ if field.ends_with('s') && !is_id_name(field) => Vec::new(),
        _ => vec![to_noun(field)],
    }
}

/// Where a body has the number that ends a path.
pub(super) struct Link {
    /// As `extract` has it.
    pub(super) from: Value,
    /// Whether the body has such paths with other numbers too.
    pub(super) has_rivals: bool,
}

/// Finds the number at the end of a path, if it is in the first link of its kind. It must also be the highest, as a
/// new id is: a visitor may have picked the first of a list for any reason.
pub(super) fn find_link(path: &str, body: &str) -> Option<Link> {
    // JSON may escape its slashes.
    let is_escaped = body.contains(&path.replace('/', r"\/"));
    let (directory, number) = path.rsplit_once('/').filter(|_| is_escaped || body.contains(path))?;
    let segments = Vec::from_iter(directory.split('/').map(|segment| match segment {
        _ if is_number(segment) => r"\d+".to_owned(),
        _ if is_random(segment) => r"[\w.~-]+".to_owned(),
        _ => regex::escape(segment).replace(r"\-", "-"),
    }));
    directory.split('/').find(|segment| segment.contains(char::is_alphabetic) && !is_random(segment))?;
    let slash = if is_escaped { r"\\?/" } else { "/" };
    let pattern = format!(r"{}{slash}(\d+)\b", segments.join(slash));
    // The same with classes of ASCII, which compile much faster.
    let regex =
        Regex::new(&pattern.replace(r"\d", "[0-9]").replace(r"\w", "[:word:]").replace(r"\b", r"(?-u:\b)")).ok()?;
    let mut links = regex.captures_iter(body);
    links.next().filter(|first| first[0].replace('\\', "") == path)?;
    let others = Vec::from_iter(links.map(|link| link[1].to_owned()).filter(|other| other != number));
    let is_highest = others.iter().all(|other| (other.len(), &**other) < (number.len(), number));
    is_highest.then(|| Link { from: json!({ "regex": pattern }), has_rivals: !others.is_empty() })
}
