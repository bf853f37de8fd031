//! Replaces the ids in paths, so that `/orders/1` and `/orders/2` are one endpoint.

/// Appends a path without a query, with placeholders such as `[id]`.
pub fn collapse_path(path: &str, name: &mut String) {
    for segment in path.split('/').skip(1) {
        name.push('/');
        collapse_segment(segment, name);
    }
}

/// The same for the name of a request, which may have a host and a query. One that is no path or URL stays as it is.
#[must_use]
pub fn collapse_name(name: &str) -> String {
    const SEPARATORS: [char; 4] = ['/', '?', '&', '='];
    let path = find_path(name).unwrap_or_default();
    let mut collapsed = name[..name.len() - path.len()].to_owned();
    for piece in path.split_inclusive(SEPARATORS) {
        let segment = piece.trim_end_matches(SEPARATORS);
        collapse_segment(segment, &mut collapsed);
        collapsed.push_str(&piece[segment.len()..]);
    }
    collapsed
}

/// The path of a URL, with all that follows it. A path is its own.
#[must_use]
pub fn find_path(url: &str) -> Option<&str> {
    let rest = if url.starts_with('/') { url } else { url.split_once("://")?.1 };
    Some(&rest[rest.find('/')?..])
}

fn collapse_segment(segment: &str, name: &mut String) {
    // Most segments are words, which need no search.
    if !segment.bytes().any(|byte| byte.is_ascii_digit() || byte == b'@') {
        name.push_str(segment);
    } else if segment.contains('@') && segment.contains('.') && !segment.contains("x.") || segment.contains("%40") {
        name.push_str("[email]");
    } else if let Some(placeholder) = classify(segment) {
        name.push_str(placeholder);
    } else {
        // Such as `app.3f2a9c1b.js` and `123-a-title`.
        let separators = if segment.split('.').any(is_uuid) { &['.'][..] } else { &['.', '-', '_', ','] };
        for piece in segment.split_inclusive(separators) {
            let word = piece.trim_end_matches(separators);
            let is_short_number = word.len() < 3 && !segment.starts_with(piece);
            name.extend([classify(word).filter(|_| !is_short_number).unwrap_or(word), &piece[word.len()..]]);
        }
    }
}

fn is_uuid(word: &str) -> bool {
    word.len() == 36 && word.split('-').map(str::len).eq([8, 4, 4, 4, 12])
}

fn classify(word: &str) -> Option<&'static str> {
    let count = |is_wanted: fn(&u8) -> bool| word.bytes().filter(is_wanted).count();
    let (digits, length) = (count(u8::is_ascii_digit), word.len());
    if digits == 0 {
        None
    } else if digits + count(|byte| b"-,:".contains(byte)) == length {
        Some("[id]")
    } else if is_uuid(word) {
        Some("[uuid]")
    } else if length >= 7 && count(u8::is_ascii_hexdigit) == length {
        Some("[hash]")
    } else {
        let changes =
            word.as_bytes().windows(2).filter(|pair| pair[0].is_ascii_digit() != pair[1].is_ascii_digit()).count();
        let is_word = count(u8::is_ascii_alphanumeric) == length;
        (is_word && (digits >= 5 || (length >= 8 && changes >= 3) || length >= 20)).then_some("[id]")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_collapse_and_words_stay() {
        for (path, expected) in [
            ("/api/v2/orders/1007/items/3", "/api/v2/orders/[id]/items/[id]"),
            ("/u/0b7e4c1a-9f3d-4e21-8a55-1c2d3e4f5a6b.json", "/u/[uuid].json"),
            ("/static/app.3f2a9c1b.js", "/static/app.[hash].js"),
            ("/day/2026-03-14/17-a-title/page-2", "/day/[id]/[id]-a-title/page-2"),
            ("/pay/cus_N3f8aK2m9Qx1/oauth2/", "/pay/cus_[id]/oauth2/"),
            ("/to/ann%40shop.example/logo@2x.png", "/to/[email]/logo@2x.png"),
        ] {
            let mut name = String::new();
            collapse_path(path, &mut name);
            assert_eq!(name, expected);
        }
    }

    #[test]
    fn a_name_keeps_its_host_and_its_words() {
        for (name, expected) in [
            ("http://10.0.0.1:80/orders/7?page=2&sort=new", "http://10.0.0.1:80/orders/[id]?page=[id]&sort=new"),
            ("/go?to=http://shop.example/7", "/go?to=http://shop.example/[id]"),
            ("step 1/2", "step 1/2"),
        ] {
            assert_eq!(collapse_name(name), expected);
        }
    }
}
