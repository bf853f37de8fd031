//! A user's cookies. A user that never gets one has no jar.

use std::borrow::Cow;
use std::cell::RefCell;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::rc::Rc;

use cookie_store::{Cookie, CookieExpiration, CookieStore};
use jiff::Timestamp;
use url::Url;

use crate::header_name::{COOKIE, HOST};
use crate::redirect::Hop;
use crate::response::ResponseHeaders;
use crate::transport::Exchange;
use crate::{HeaderValue, cookie_date, limits};

/// The cookies of one user.
#[derive(Debug, Default)]
pub(super) struct Cookies(Option<Rc<RefCell<CookieStore>>>);

impl Cookies {
    /// Another handle to the same jar.
    pub(super) fn share(&mut self) -> Self {
        Self(Some(Rc::clone(self.0.get_or_insert_default())))
    }

    pub(super) fn clear(&self) {
        self.0.iter().for_each(|jar| jar.borrow_mut().clear());
    }

    /// Keeps what the response to a request sets. A cookie that is not for its server is ignored, as in a browser.
    pub(super) fn keep(&mut self, headers: &ResponseHeaders, exchange: &Exchange<'_>) {
        let mut cookies = headers.cookies().peekable();
        if cookies.peek().is_none() {
            return;
        }
        let Some(url) = place(exchange) else { return };
        let jar = &mut *self.0.get_or_insert_default().borrow_mut();
        for cookie in cookies.take(limits::COOKIES_OF_RESPONSE_MAX).filter_map(|line| parse(line, &url)) {
            let _ = jar.insert(cookie, &url);
        }
        forget_expired(jar);
        forget_surplus(jar, &url);
    }

    /// The whole value of `Cookie` unless it is just the request's own header; empty if none is left. A cookie in that
    /// header hides those of its name in the jar, until a redirect replaces it.
    #[inline]
    pub(super) fn header(&self, exchange: &Exchange<'_>, redirect: Option<&Hop>) -> Option<HeaderValue> {
        merge(&self.0.as_ref()?.borrow(), exchange, redirect.map_or(&[], |hop| &hop.cookies))
    }
}

fn merge(jar: &CookieStore, exchange: &Exchange<'_>, of_redirects: &[Cookie<'_>]) -> Option<HeaderValue> {
    let url = place(exchange)?;
    let mut cookies = jar.matches(&url);
    if cookies.is_empty() && of_redirects.is_empty() {
        return None;
    }
    // Of two with the same name, servers take the first. Those of equal paths stay in the order in which they came
    // (RFC 6265, section 5.4).
    cookies.sort_by_key(|cookie| Reverse(cookie.path.len()));
    let mut text = String::new();
    let mut append = |parts: &[&str]| {
        if !text.is_empty() {
            text.push_str("; ");
        }
        text.extend(parts.iter().copied());
    };
    for (_, line) in exchange.headers().filter(|(name, _)| *name == COOKIE) {
        for pair in escape(line.as_bytes()).split(';').map(str::trim).filter(|pair| !pair.is_empty()) {
            let name = pair.split_once('=').map_or(pair, |(name, _)| name.trim_end());
            if !of_redirects.iter().any(|cookie| cookie.name() == name && cookie.matches(&url)) {
                cookies.retain(|cookie| cookie.name() != name);
                append(&[pair]);
            }
        }
    }
    for cookie in cookies {
        append(&[cookie.name(), "=", cookie.value()]);
    }
    HeaderValue::try_from(unescape(text)).ok()
}

/// The cookies that a redirect sets or deletes, if the request has a `Cookie` header in which they may replace some.
pub(super) fn set_by_redirect(headers: &ResponseHeaders, exchange: &Exchange<'_>) -> Vec<Cookie<'static>> {
    let has_header = exchange.request.headers.iter().any(|(name, _)| *name == COOKIE);
    let Some(url) = has_header.then(|| place(exchange)).flatten() else { return Vec::new() };
    headers.cookies().take(limits::COOKIES_OF_SERVER_MAX).filter_map(|line| parse(line, &url)).collect()
}

/// The cookie of a `Set-Cookie` line. One with a control character is ignored: it could not be sent back.
fn parse(line: &[u8], url: &Url) -> Option<Cookie<'static>> {
    let (pair, attributes) = line.split_at(memchr::memchr(b';', line).unwrap_or(line.len()));
    if pair.iter().any(|byte| byte.is_ascii_control() && *byte != b'\t') {
        return None;
    }
    let attributes = String::from_utf8_lossy(attributes);
    let text = escape(pair) + &attributes;
    let mut cookie = Cookie::parse(text, url).ok()?;
    if cookie.max_age().is_none() {
        cookie.expires = expiration(&attributes);
    }
    Some(cookie)
}

/// The last valid `Expires`. The library knows only a few formats of dates, and keeps a cookie with any other.
fn expiration(attributes: &str) -> CookieExpiration {
    let pairs = attributes.rsplit(';').filter_map(|attribute| attribute.split_once('='));
    let mut dates = pairs.filter(|(name, _)| name.trim().eq_ignore_ascii_case("expires"));
    dates.find_map(|(_, date)| cookie_date::parse(date)).map_or(CookieExpiration::SessionEnd, |at| {
        CookieExpiration::from(u64::try_from(at.as_second() - Timestamp::now().as_second()).unwrap_or(0))
    })
}

/// Names and values are bytes, but the store holds text and trims Unicode spaces from it. So a byte beyond ASCII is stored
/// as a private-use character: this one plus the byte.
const ESCAPE_BASE: u32 = 0xf700;

fn escape(bytes: &[u8]) -> String {
    let escaped = |byte: u8| char::from_u32(ESCAPE_BASE + u32::from(byte)).unwrap_or_default();
    bytes.iter().map(|&byte| if byte.is_ascii() { char::from(byte) } else { escaped(byte) }).collect()
}

fn unescape(text: String) -> Vec<u8> {
    if text.is_ascii() { text.into_bytes() } else { text.chars().map(|character| character as u8).collect() }
}

/// Where a request goes, as far as cookies are concerned: to the server that its `Host` header names if it has one, as
/// curl and Python's `requests` have it.
fn place<'a>(exchange: &Exchange<'a>) -> Option<Cow<'a, Url>> {
    let url = exchange.target.url()?;
    let host = exchange.headers().find(|(name, _)| *name == HOST).and_then(|(_, host)| host.to_str().ok());
    let named = host.and_then(|host| Url::parse(&format!("{}://{host}{}", url.scheme(), url.path())).ok());
    Some(named.map_or(Cow::Borrowed(url), Cow::Owned))
}

/// Removes what no request carries any more. The store only marks it, and some servers set a cookie of another name with
/// each login.
fn forget_expired(jar: &mut CookieStore) {
    let expired = jar.iter_any().filter(|cookie| cookie.is_expired()).map(key_of).collect();
    remove(jar, expired);
}

/// Removes cookies of a server that sets ever more of them, with each response perhaps: all would be sent with each
/// request. As in browsers, those go first that were not sent just now: a login stays when each page sets a cookie for
/// its own path.
fn forget_surplus(jar: &mut CookieStore, url: &Url) {
    if jar.iter_any().count() <= limits::COOKIES_OF_SERVER_MAX {
        return;
    }
    let mut newest_first: Vec<&Cookie<'_>> = jar.iter_any().collect();
    newest_first.reverse();
    newest_first.sort_by_key(|cookie| !cookie.matches(url));
    let mut surplus: Vec<CookieKey> = newest_first.into_iter().map(key_of).collect();
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    surplus.retain(|[domain, ..]| {
        let count = counts.entry(domain.clone()).or_default();
        *count += 1;
        *count > limits::COOKIES_OF_SERVER_MAX
    });
    remove(jar, surplus);
}

/// Domain, path and name of a cookie.
type CookieKey = [String; 3];

fn key_of(cookie: &Cookie<'_>) -> CookieKey {
    [String::from(&cookie.domain), String::from(&cookie.path), cookie.name().to_owned()]
}

fn remove(jar: &mut CookieStore, cookies: Vec<CookieKey>) {
    for [domain, path, name] in &cookies {
        jar.remove(domain, path, name);
    }
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;
    use std::time::Duration;

    use actix_http::header::{HeaderMap, SET_COOKIE};

    use super::*;
    use crate::Method;
    use crate::lean::header_block::HeaderBlock;
    use crate::request::{BodyUse, Outgoing};
    use crate::target::Target;

    fn set(value: &'static str) -> ResponseHeaders {
        let mut map = HeaderMap::new();
        map.append(SET_COOKIE, HeaderValue::from_static(value));
        ResponseHeaders::new(map)
    }

    fn get(url: &str) -> Outgoing {
        Outgoing {
            method: Method::GET,
            target: Rc::new(Target::parse(url).expect("valid")),
            headers: Rc::from([]),
            body: None,
            timeout: Duration::from_secs(1),
            redirects_max: 0,
            body_use: BodyUse::default(),
            authenticator: None,
        }
    }

    fn exchange(request: &Outgoing) -> Exchange<'_> {
        Exchange {
            method: &request.method,
            target: &request.target,
            request,
            with_body: true,
            body_use: BodyUse::default(),
            with_secrets: true,
            proxy: None,
            cookie: None,
        }
    }

    fn sent(cookies: &Cookies, request: &Outgoing) -> Option<String> {
        cookies.header(&exchange(request), None).map(|value| value.to_str().expect("text").to_owned())
    }

    #[test]
    fn cookies_go_to_the_server_and_path_that_they_are_for() {
        let mut cookies = Cookies::default();
        cookies.keep(&set("a=1; Path=/x"), &exchange(&get("http://one.test/x/y")));
        assert_eq!(sent(&cookies, &get("http://one.test/x/z")).as_deref(), Some("a=1"));
        assert!(sent(&cookies, &get("http://one.test/")).is_none());
        assert!(sent(&cookies, &get("http://two.test/x/z")).is_none());
        cookies.keep(&set("b=2; Domain=two.test"), &exchange(&get("http://one.test/")));
        assert!(sent(&cookies, &get("http://two.test/")).is_none(), "a cookie for another server is ignored");
        cookies.keep(&set("a=1; Path=/x; Max-Age=0"), &exchange(&get("http://one.test/x/y")));
        assert!(sent(&cookies, &get("http://one.test/x/z")).is_none());
    }

    #[test]
    fn a_date_in_any_format_decides_unless_there_is_a_max_age() {
        let request = get("http://one.test/");
        for (line, is_kept) in [
            ("a=1; expires=Thursday, 1-Jan-1970 00:00:00 UTC", false),
            ("a=1; Expires=Thu Jan  1 00:00:01 1970; Expires=never", false),
            ("a=1; Expires=Fri, 31 Dec 9999 23:59:59 +0000", true),
            ("a=1; Expires=0", true),
            ("a=1; Max-Age=60; Expires=Thu, 1 Jan 1970 00:00:00 UTC", true),
        ] {
            let mut cookies = Cookies::default();
            cookies.keep(&set("a=0"), &exchange(&request));
            cookies.keep(&set(line), &exchange(&request));
            assert_eq!(sent(&cookies, &request).as_deref(), is_kept.then_some("a=1"), "{line}");
        }
    }

    #[test]
    fn cookies_go_back_byte_for_byte_and_a_bad_one_spoils_no_other() {
        let request = get("http://one.test/");
        let head =
            b"HTTP/1.1 200 OK\nSet-Cookie: a=caf\xe9\nSet-Cookie: b=\x01\nSet-Cookie: \xe4=voil\xc3\xa0; X=\xff\n\n";
        let mut cookies = Cookies::default();
        cookies.keep(&ResponseHeaders::of_block(HeaderBlock::new(head, false), true), &exchange(&request));
        assert_eq!(
            cookies.header(&exchange(&request), None).expect("some").as_bytes(),
            b"a=caf\xe9; \xe4=voil\xc3\xa0"
        );
    }

    #[test]
    fn longer_paths_come_first_and_then_older_cookies() {
        let request = get("http://www.one.test/app/x");
        let mut cookies = Cookies::default();
        for cookie in
            ["sid=all; Domain=one.test; Path=/", "sid=root; Path=/", "z=1; Path=/", "b=2; Path=/", "sid=app; Path=/app"]
        {
            cookies.keep(&set(cookie), &exchange(&request));
        }
        cookies.keep(&set("z=3; Path=/"), &exchange(&request));
        assert_eq!(sent(&cookies, &request).as_deref(), Some("sid=app; sid=all; sid=root; z=3; b=2"));
    }

    #[test]
    fn cookies_that_have_expired_take_no_room() {
        let request = get("http://one.test/");
        let mut cookies = Cookies::default();
        for cookie in ["nonce.1=x", "nonce.1=; Max-Age=0", "nonce.2=x", "nonce.2=; Max-Age=0", "sid=1"] {
            cookies.keep(&set(cookie), &exchange(&request));
        }
        assert_eq!(cookies.0.expect("has a jar").borrow().iter_any().count(), 1);
    }

    #[test]
    fn a_server_that_sets_ever_more_cookies_gets_the_newest_back_and_others_keep_theirs() {
        let (endless, other) = (get("http://one.test/"), get("http://two.test/"));
        let mut cookies = Cookies::default();
        cookies.keep(&set("sid=1"), &exchange(&other));
        for number in 0..2 * limits::COOKIES_OF_SERVER_MAX {
            let mut map = HeaderMap::new();
            map.append(SET_COOKIE, HeaderValue::try_from(format!("c{number}=x")).expect("valid"));
            cookies.keep(&ResponseHeaders::new(map), &exchange(&endless));
        }
        let text = sent(&cookies, &endless).expect("has cookies");
        let names: Vec<&str> = text.split("; ").collect();
        assert_eq!(names.len(), limits::COOKIES_OF_SERVER_MAX);
        assert_eq!(names.first(), Some(&&*format!("c{}=x", limits::COOKIES_OF_SERVER_MAX)));
        assert_eq!(sent(&cookies, &other).as_deref(), Some("sid=1"));
    }

    #[test]
    fn a_login_outlives_the_cookies_of_ever_more_paths() {
        let item = |number: usize| get(&format!("http://one.test/items/{number}/"));
        let mut cookies = Cookies::default();
        cookies.keep(&set("sid=1; Path=/"), &exchange(&get("http://one.test/login")));
        for number in 0..=2 * limits::COOKIES_OF_SERVER_MAX {
            cookies.keep(&set("seen=1"), &exchange(&item(number)));
        }
        assert_eq!(sent(&cookies, &item(2 * limits::COOKIES_OF_SERVER_MAX)).as_deref(), Some("seen=1; sid=1"));
        assert_eq!(sent(&cookies, &item(0)).as_deref(), Some("sid=1"));
    }

    #[test]
    fn cookies_are_for_the_server_that_a_host_header_names() {
        let plain = get("http://10.0.0.1/");
        let host = (HOST, HeaderValue::from_static("shop.test:8080"));
        let named = Outgoing { headers: Rc::from([host]), ..get("http://10.0.0.1/x?y") };
        let mut cookies = Cookies::default();
        cookies.keep(&set("sid=1; Domain=shop.test; Path=/"), &exchange(&named));
        assert_eq!(sent(&cookies, &named).as_deref(), Some("sid=1"));
        assert!(sent(&cookies, &plain).is_none());
    }
}
