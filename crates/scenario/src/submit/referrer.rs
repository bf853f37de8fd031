//! What `Referer` and `Origin` reveal of a page (Referrer Policy, and the Fetch standard's "`Origin` header").

use url::Url;

/// Browsers send only the origin in place of a longer URL.
const REFERER_BYTES_MAX: usize = 4_096;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Disclosure {
    Nothing,
    Origin,
    Url,
}

/// What a request reveals within the page's origin, to another one, and from `https` to `http`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ReferrerPolicy([Disclosure; 3]);

impl ReferrerPolicy {
    /// The last of these that is known, or else `strict-origin-when-cross-origin`.
    pub(super) fn find<'a>(names: impl Iterator<Item = &'a str>) -> Self {
        use Disclosure::{Nothing, Origin, Url};
        let known = names.filter_map(|name| match name.trim().to_ascii_lowercase().as_str() {
            "no-referrer" => Some([Nothing, Nothing, Nothing]),
            "no-referrer-when-downgrade" => Some([Url, Url, Nothing]),
            "same-origin" => Some([Url, Nothing, Nothing]),
            "origin" => Some([Origin, Origin, Origin]),
            "strict-origin" => Some([Origin, Origin, Nothing]),
            "origin-when-cross-origin" => Some([Url, Origin, Origin]),
            "strict-origin-when-cross-origin" => Some([Url, Origin, Nothing]),
            "unsafe-url" => Some([Url, Url, Url]),
            _ => None,
        });
        Self(known.last().unwrap_or([Url, Origin, Nothing]))
    }

    fn disclose(self, page: &Url, action: &Url) -> Disclosure {
        let Self([within, across, downgraded]) = self;
        match (page.scheme(), action.scheme()) {
            _ if page.origin() == action.origin() => within,
            ("https", "http") => downgraded,
            _ => across,
        }
    }

    pub(super) fn origin(self, page: &Url, action: &Url) -> String {
        match self.disclose(page, action) {
            Disclosure::Nothing => "null".to_owned(),
            Disclosure::Origin | Disclosure::Url => page.origin().ascii_serialization(),
        }
    }

    pub(super) fn referer(self, page: &Url, action: &Url) -> Option<String> {
        let origin = page.origin().ascii_serialization();
        let path = &page[url::Position::BeforePath..url::Position::AfterQuery];
        match self.disclose(page, action) {
            Disclosure::Nothing => None,
            Disclosure::Url if origin.len() + path.len() <= REFERER_BYTES_MAX => Some(origin + path),
            Disclosure::Origin | Disclosure::Url => Some(origin + "/"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secure_page_reveals_nothing_to_a_plain_action_and_never_its_login() {
        let url = |text| Url::parse(text).expect("valid");
        let (page, policy) = (url("https://ann:pw@a.test/p?q#f"), ReferrerPolicy::find(["unknown"].into_iter()));
        for (action, origin, referer) in [
            ("https://a.test/x", "https://a.test", Some("https://a.test/p?q")),
            ("https://b.test/x", "https://a.test", Some("https://a.test/")),
            ("http://a.test/x", "null", None),
        ] {
            let sent = (policy.origin(&page, &url(action)), policy.referer(&page, &url(action)));
            assert_eq!((&*sent.0, sent.1.as_deref()), (origin, referer), "{action}");
        }
    }
}
