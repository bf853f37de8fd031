//! Writes the head of a request as bytes.

use std::io::Write as _;

use actix_http::uri::PathAndQuery;

use crate::header_name::{CONNECTION, CONTENT_LENGTH, COOKIE, HOST, TRANSFER_ENCODING};
use crate::request::expects_body;
use crate::transport::Exchange;

/// Appends request line and headers. Whether the connection is to be closed after the response.
pub(crate) fn write_head(out: &mut Vec<u8>, exchange: &Exchange<'_>) -> bool {
    let path = exchange.target.uri().path_and_query().map_or("/", PathAndQuery::as_str);
    let host = exchange.target.host_header().as_bytes();
    out.extend_from_slice(exchange.method.as_str().as_bytes());
    out.push(b' ');
    // A request to a proxy uses the absolute form (RFC 9112, section 3.2.2).
    if exchange.proxy.is_some() {
        out.extend_from_slice(b"http://");
        out.extend_from_slice(host);
    }
    out.extend_from_slice(path.as_bytes());
    out.extend_from_slice(b" HTTP/1.1\r\n");
    // First, as RFC 9110 asks in section 7.2.
    let host_start = out.len();
    write_header(out, "Host", host);
    let mut default_host = Some(host_start..out.len());
    let mut close = false;
    let mut jar = exchange.cookie.filter(|cookies| !cookies.is_empty());
    for (name, value) in exchange.headers() {
        let value = value.as_bytes();
        if *name == CONNECTION {
            close |= value.split(|byte| *byte == b',').any(|option| option.trim_ascii().eq_ignore_ascii_case(b"close"));
            write_header(out, name.as_str(), value);
        } else if exchange.cookie.is_some() && *name == COOKIE {
            if let Some(cookies) = jar.take() {
                write_header(out, name.as_str(), cookies.as_bytes());
            }
        } else if *name == HOST {
            if let Some(line) = default_host.take() {
                out.splice(line, [name.as_str().as_bytes(), b": ", value, b"\r\n"].concat());
            }
        } else if *name != CONTENT_LENGTH && *name != TRANSFER_ENCODING {
            write_header(out, name.as_str(), value);
        }
    }
    if let Some(cookies) = jar {
        write_header(out, "Cookie", cookies.as_bytes());
    }
    if let Some(authorization) = exchange.proxy.and_then(|proxy| proxy.authorization.as_ref()) {
        write_header(out, "Proxy-Authorization", authorization.as_bytes());
    }
    match exchange.request.body.as_ref().filter(|_| exchange.with_body) {
        Some(body) => write_length(out, body.len()),
        None if expects_body(exchange.method) => write_length(out, 0),
        None => {}
    }
    out.extend_from_slice(b"\r\n");
    close
}

// Most names are constants, which are then stored without a call.
#[inline(always)]
fn write_header(out: &mut Vec<u8>, name: &str, value: &[u8]) {
    out.reserve(name.len() + value.len() + 4);
    out.extend_from_slice(name.as_bytes());
    out.extend_from_slice(b": ");
    out.extend_from_slice(value);
    out.extend_from_slice(b"\r\n");
}

fn write_length(out: &mut Vec<u8>, bytes: usize) {
    // Writing to a vector cannot fail.
    let _ = write!(out, "Content-Length: {bytes}\r\n");
}
