//! What a token says about its subject, and the patterns that are compared with it.

use serde_json::Value;

#[derive(Clone, Debug)]
pub(crate) struct Claims(pub(crate) Value);

impl Claims {
    /// The values of a claim as text: one, or those of a list. Dots lead into objects, unless a key itself has them.
    pub(crate) fn values(&self, name: &str) -> Vec<String> {
        let to_text = |value: &Value| match value {
            Value::String(text) => Some(text.clone()),
            Value::Bool(_) | Value::Number(_) => Some(value.to_string()),
            _ => None,
        };
        match find(&self.0, name) {
            Some(Value::Array(items)) => items.iter().filter_map(to_text).collect(),
            one => one.and_then(to_text).into_iter().collect(),
        }
    }

    pub(crate) fn text(&self, name: &str) -> Option<&str> {
        find(&self.0, name)?.as_str()
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        find(&self.0, name).is_some_and(|value| !value.is_null())
    }

    /// A claim with one value, which may be sent as a number.
    pub(crate) fn single(&self, name: &str) -> Option<String> {
        self.values(name).pop().filter(|_| find(&self.0, name).is_some_and(|value| !value.is_array()))
    }

    /// Whether any value of a claim fits any pattern.
    pub(crate) fn matches(&self, name: &str, patterns: &[String]) -> bool {
        self.values(name).iter().any(|value| patterns.iter().any(|pattern| matches(pattern, value)))
    }

    /// Adds the claims that it lacks.
    pub(crate) fn complete_with(&mut self, other: Self) {
        if let (Value::Object(own), Value::Object(other)) = (&mut self.0, other.0) {
            own.retain(|_, value| !value.is_null() && value.as_array().is_none_or(|items| !items.is_empty()));
            for (name, value) in other {
                own.entry(name).or_insert(value);
            }
        }
    }
}

fn find<'v>(value: &'v Value, name: &str) -> Option<&'v Value> {
    let below = || name.match_indices('.').find_map(|(at, _)| find(value.get(&name[..at])?, &name[at + 1..]));
    value.get(name).or_else(below)
}

/// `*` stands for any text. The pattern must cover the whole value.
fn matches(pattern: &str, value: &str) -> bool {
    let Some((first, rest)) = pattern.split_once('*') else { return pattern == value };
    let (middle, last) = rest.rsplit_once('*').unwrap_or(("", rest));
    let inner = value.strip_prefix(first).and_then(|value| value.strip_suffix(last));
    inner.and_then(|inner| middle.split('*').try_fold(inner, |left, part| Some(left.split_once(part)?.1))).is_some()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn claims_are_found_where_providers_put_them() {
        let claims = Claims(json!({
            "groups": ["a", "b"],
            "realm_access": { "roles": ["r"] },
            "https://shop.test/roles": "u",
            "kubernetes.io": { "serviceaccount": { "name": "gate" } },
            "project_id": 7,
        }));
        for (name, values) in [
            ("groups", &["a", "b"][..]),
            ("realm_access.roles", &["r"]),
            ("https://shop.test/roles", &["u"]),
            ("kubernetes.io.serviceaccount.name", &["gate"]),
            ("project_id", &["7"]),
            ("realm_access", &[]),
            ("groups.a", &[]),
        ] {
            assert_eq!(claims.values(name), values, "{name}");
        }
    }

    #[test]
    fn a_pattern_covers_the_whole_value() {
        for (pattern, value) in
            [("a", "a"), ("*", ""), ("shop/*", "shop/x"), ("*@a.test", "b@a.test"), ("a*b*c", "abbc")]
        {
            assert!(matches(pattern, value), "{pattern} {value}");
        }
        for (pattern, value) in [
            ("shop", "shop2"),
            ("shop", "Shop"),
            ("shop/*", "evil/shop/x"),
            ("*@a.test", "b@a.test.evil"),
            ("ab*ba", "aba"),
            ("a*b*c*d", "acbd"),
        ] {
            assert!(!matches(pattern, value), "{pattern} {value}");
        }
    }
}
