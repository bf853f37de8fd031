//! Parses a recorded `multipart/form-data` body.

/// A part as it was sent.
#[derive(Default)]
pub(super) struct RawPart {
    pub(super) name: String,
    pub(super) file_name: Option<String>,
    pub(super) content_type: Option<String>,
    pub(super) content: Vec<u8>,
}

/// The parts of a body; `None` if it is malformed, or has headers that a part of a scenario cannot have.
pub(super) fn parse(body: &[u8]) -> Option<Vec<RawPart>> {
    // The first line, as recorders often drop the boundary from the media type.
    let (boundary, mut rest) = split(body, b"\r\n").filter(|(line, _)| line.starts_with(b"--"))?;
    let delimiter = [b"\r\n", boundary].concat();
    let mut parts = Vec::new();
    loop {
        let (part, after) = split(rest, &delimiter)?;
        let (head, content) = split(part, b"\r\n\r\n").or_else(|| Some((part.strip_suffix(b"\r\n")?, &[])))?;
        parts.push(RawPart { content: content.to_vec(), ..parse_head(std::str::from_utf8(head).ok()?)? });
        if after.starts_with(b"--") {
            return Some(parts);
        }
        rest = after.strip_prefix(b"\r\n")?;
    }
}

fn parse_head(head: &str) -> Option<RawPart> {
    let (mut name, mut part) = (None, RawPart::default());
    for line in head.lines() {
        let (header, value) = line.split_once(':')?;
        let parameter = |key: &str| Some(value.split_once(&format!("; {key}=\""))?.1.split_once('"')?.0.to_owned());
        match &*header.to_lowercase() {
            "content-disposition" if !value.contains("filename*") => {
                (name, part.file_name) = (parameter("name"), parameter("filename"));
            }
            "content-type" => part.content_type = Some(value.trim().to_owned()),
            "content-length" => {}
            _ => return None,
        }
    }
    Some(RawPart { name: name?, ..part })
}

fn split<'b>(bytes: &'b [u8], delimiter: &[u8]) -> Option<(&'b [u8], &'b [u8])> {
    let at = bytes.windows(delimiter.len()).position(|window| window == delimiter)?;
    Some((&bytes[..at], &bytes[at + delimiter.len()..]))
}
