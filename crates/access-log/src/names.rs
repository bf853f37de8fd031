//! The names of requests in the statistics: paths without their ids.

use std::collections::BTreeMap;

use akrida_text::path_ids::collapse_path;

use crate::limits::{COUNTED_NAMES_MAX, JOINED_NAMES_MAX, NAME_BYTES_MAX, NAMES_MAX};
use crate::selection::matches_glob;

/// The names of all requests so far, as `GET /orders/[id]`.
#[derive(Debug)]
pub(crate) struct Names {
    /// Each with whether a path has fitted it.
    pub(crate) rules: Vec<(String, bool)>,
    numbers: BTreeMap<String, u32>,
    buffer: String,
}

/// The names that a replay keeps.
pub(crate) struct Chosen {
    pub(crate) names: Vec<String>,
    /// The place among them of each counted name.
    pub(crate) places: Vec<u16>,
    /// How many counted names have lost their own.
    pub(crate) joined: usize,
}

impl Names {
    pub(crate) fn new(rules: &[String]) -> Self {
        Self {
            rules: rules.iter().map(|rule| (rule.clone(), false)).collect(),
            numbers: BTreeMap::new(),
            buffer: String::new(),
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.numbers.len()
    }

    pub(crate) fn has_method(&self, method: &str) -> bool {
        self.numbers.keys().any(|name| name.split(' ').next() == Some(method))
    }

    /// The number of a request's name. The path has no query.
    pub(crate) fn intern(&mut self, method: &str, path: &str) -> u32 {
        self.buffer.clear();
        self.buffer.extend([method, " "]);
        match self.rules.iter_mut().find(|(rule, _)| fits(rule, path)) {
            Some((rule, has_fitted)) => {
                *has_fitted = true;
                self.buffer.push_str(rule);
            }
            None => collapse_path(path, &mut self.buffer),
        }
        self.buffer.truncate(method.len() + 1 + NAME_BYTES_MAX);
        if let Some(number) = self.numbers.get(&self.buffer) {
            return *number;
        }
        let name = match self.numbers.len() / COUNTED_NAMES_MAX {
            0 => self.buffer.clone(),
            1 => join(&self.buffer, true),
            _ => join(&self.buffer, false),
        };
        let next = self.numbers.len() as u32;
        *self.numbers.entry(name).or_insert(next)
    }

    /// `counts` has the requests of each name, by its number. Names from rules are always kept.
    pub(crate) fn choose(&self, counts: &[u64]) -> Chosen {
        let is_of_rule =
            |name: &str| self.rules.iter().any(|(rule, _)| name.split_once(' ').is_some_and(|(_, path)| path == rule));
        let mut ranked = Vec::from_iter(self.numbers.iter().filter(|(_, number)| counts[**number as usize] > 0));
        ranked.sort_by_cached_key(|(name, number)| std::cmp::Reverse((is_of_rule(name), counts[**number as usize])));
        let kept = NAMES_MAX.max(ranked.partition_point(|(name, _)| is_of_rule(name)));
        let mut chosen =
            Chosen { names: Vec::new(), places: vec![0; counts.len()], joined: ranked.len().saturating_sub(kept) };
        let mut places: BTreeMap<String, u16> = BTreeMap::new();
        for (rank, (name, number)) in ranked.into_iter().enumerate() {
            let own = if rank < kept { name.clone() } else { join(name, true) };
            let name = if places.len() < kept + JOINED_NAMES_MAX || places.contains_key(&own) {
                own
            } else {
                join(name, false)
            };
            chosen.places[*number as usize] = *places.entry(name).or_insert_with_key(|name| {
                chosen.names.push(name.clone());
                chosen.names.len() as u16 - 1
            });
        }
        chosen
    }
}

/// `GET /blog/a-post` becomes `GET /blog/*`, or `GET /*`.
fn join(name: &str, keeps_segment: bool) -> String {
    let slashes = name.match_indices('/').take(1 + usize::from(keeps_segment));
    format!("{}/*", &name[..slashes.last().map_or(0, |(at, _)| at)])
}

/// `[name]` stands for one segment, and `*` for any text; at the end, it covers further segments.
fn fits(rule: &str, path: &str) -> bool {
    let mut segments = path.split('/');
    let fits_segment = |part: &str| {
        let is_placeholder = part.starts_with('[') && part.ends_with(']');
        segments.next().is_some_and(|one| {
            if is_placeholder { !one.is_empty() } else { matches_glob(part.as_bytes(), one.as_bytes()) }
        })
    };
    rule.split('/').all(fits_segment) && (rule.ends_with('*') || segments.next().is_none())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_and_frequent_names_are_kept_and_the_rest_is_joined() {
        let mut names = Names::new(&["/users/[name]".to_owned(), "/static/*".to_owned()]);
        let letters =
            |number: usize| String::from_iter(number.to_string().bytes().map(|digit| char::from(digit + b'g' - b'0')));
        let paths = ["/users/ann", "/users/bo", "/static/a/b.css", "/users/bo/repos"].map(str::to_owned);
        let numbers = paths.map(|path| names.intern("GET", &path));
        assert_eq!(numbers, [0, 0, 1, 2]);
        (0..1_000).for_each(|number| _ = names.intern("GET", &format!("/blog/{}", letters(number))));
        let mut counts = vec![2; names.len()];
        counts[..3].copy_from_slice(&[1, 1, 9]);
        let chosen = names.choose(&counts);
        assert_eq!(chosen.names[..3], ["GET /static/*", "GET /users/[name]", "GET /users/bo/repos"]);
        assert_eq!((&chosen.names[NAMES_MAX..], chosen.joined), (&["GET /blog/*".to_owned()][..], 803));
    }
}
