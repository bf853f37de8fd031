//! The paths that the requests of a locustfile's `self.client` took, as reports show them.

use std::cmp::Reverse;

use akrida_model::stats::client_paths::{ClientPath, ClientPaths, Fallback};

/// `fast 975 (97.5 %), stock 25 (2.5 %)`; `None` without requests.
pub(crate) fn shares(paths: &ClientPaths) -> Option<String> {
    let taken = ClientPath::ALL.into_iter().filter(|path| paths.requests(*path) > 0);
    let texts = taken.map(|path| {
        let requests = paths.requests(path);
        format!("{} {requests} ({})", path.as_str(), share(paths, requests))
    });
    (!paths.is_empty()).then(|| texts.collect::<Vec<_>>().join(", "))
}

/// A share of all requests. A part never reads as 0 % or 100 %.
pub(crate) fn share(paths: &ClientPaths, requests: u64) -> String {
    let all = ClientPath::ALL.into_iter().map(|path| paths.requests(path)).fold(0, u64::saturating_add);
    match requests as f64 * 100.0 / all as f64 {
        _ if requests >= all => "100 %".to_owned(),
        percent if percent < 0.1 => "<0.1 %".to_owned(),
        percent if percent > 99.9 => ">99.9 %".to_owned(),
        percent => format!("{percent:.1} %"),
    }
}

/// The reasons, most frequent first.
pub(crate) fn fallbacks(paths: &ClientPaths) -> Vec<Fallback<'_>> {
    let mut fallbacks: Vec<_> = paths.fallbacks().collect();
    fallbacks.sort_by_key(|fallback| Reverse(fallback.requests));
    fallbacks
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_part_is_never_rounded_to_nothing_or_to_all() {
        let mut paths = ClientPaths::default();
        assert_eq!(shares(&paths), None);
        paths.add(ClientPath::Fast, "", 99_999);
        assert_eq!(shares(&paths).as_deref(), Some("fast 99999 (100 %)"));
        paths.add(ClientPath::Stock, "stream=True", 1);
        assert_eq!(shares(&paths).as_deref(), Some("fast 99999 (>99.9 %), stock 1 (<0.1 %)"));
    }
}
