//! Bodies of responses: how much is kept, and how it is decoded.

use akrida_http::request::{BodyUse, Outgoing};
use akrida_http::{Method, limits};

use super::play::{BOTH, OK, client, gets, play, request};
use super::server::{Server, Step, answer, hold};

/// With gzip.
pub(crate) fn compressed(bytes: &[u8]) -> Vec<u8> {
    use std::io::Write as _;
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

#[actix_rt::test]
async fn a_body_is_decoded_if_it_is_kept_and_counted_as_it_came() {
    // Incompressible enough to need several reads, and longer than what is kept when it is decoded.
    let text: Vec<u8> = (0..9_000_000_u32).map(|number| (number.wrapping_mul(2_654_435_761) >> 29) as u8).collect();
    let coded = compressed(&text);
    for transport in BOTH {
        for (keep_body, cut_by) in [(true, 0), (false, 0), (true, 9)] {
            let head = format!(
                "HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\nContent-Length: {}\r\n\r\n",
                coded.len() - cut_by
            );
            let body = coded[..coded.len() - cut_by].to_vec();
            let script = vec![Step::Request, Step::Send(head.into_bytes()), Step::Send(body), Step::Hold];
            let server = Server::start(vec![script]).await;
            let mut client = client(transport);
            let outcome = client
                .send(&Outgoing {
                    body_use: if keep_body { BodyUse::Read } else { BodyUse::default() },
                    ..request(server.address, Method::GET)
                })
                .await;
            let shape = outcome.result.map(|response| (response.body.len(), response.body_cut, response.content_bytes));
            let expected = match (keep_body, cut_by) {
                // Decoding stops at the limit, before it meets the missing end.
                (true, _) => Ok((limits::BODY_KEPT_BYTES_MAX, true, (coded.len() - cut_by) as u64)),
                (false, _) => Ok((0, false, coded.len() as u64)),
            };
            assert_eq!(shape.map_err(|error| error.to_string()), expected, "{keep_body} {cut_by} on {transport:?}");
        }
    }
}

#[actix_rt::test]
async fn codings_may_be_stacked_in_one_line_or_several() {
    let body = compressed(&compressed(b"hello"));
    for lines in ["gzip, identity, X-GZIP", "gzip\r\nContent-Encoding: gzip"] {
        for transport in BOTH {
            let head =
                format!("HTTP/1.1 200 OK\r\nContent-Encoding: {lines}\r\nContent-Length: {}\r\n\r\n", body.len());
            let script = vec![Step::Request, Step::Send([head.as_bytes(), &body].concat()), Step::Hold];
            let (found, _) = play(transport, vec![script], gets::<1>, false).await;
            assert_eq!(found, [format!("200 hello {}B x1", body.len())], "{lines} on {transport:?}");
        }
    }
}

#[actix_rt::test]
async fn responses_without_a_body_leave_the_connection_usable() {
    let head = "HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\nContent-Length: 500\r\n\r\n";
    for transport in BOTH {
        let scripts = vec![hold([answer(&[head]), answer(&["HTTP/1.1 204 None\r\n\r\n"]), answer(&[OK])].concat())];
        let requests =
            |address| [Method::HEAD, Method::GET, Method::GET].map(|method| request(address, method)).to_vec();
        let (lines, connections) = play(transport, scripts, requests, false).await;
        assert_eq!(lines, ["200 0B x1", "204 0B x1", "200 ok 2B x1"], "{transport:?}");
        assert_eq!(connections, [3], "{transport:?}");
    }
}

/// A long body in pieces that end at ever other places, the last of them a single byte.
pub(crate) fn long_response(length: usize) -> Vec<Vec<u8>> {
    let head = format!("HTTP/1.1 200 OK\r\nContent-Length: {length}\r\n\r\n").into_bytes();
    let body = vec![b'x'; length - 1];
    [head].into_iter().chain(body.chunks(7_001).map(<[u8]>::to_vec)).chain([b"x".to_vec()]).collect()
}

pub(crate) const LONG_LENGTHS: [usize; 2] = [280_000, 1_000_000];

#[actix_rt::test]
async fn a_long_body_ends_with_its_last_byte_or_its_connection() {
    let send = |pieces: &[Vec<u8>]| [vec![Step::Request], pieces.iter().cloned().map(Step::Send).collect()].concat();
    for length in LONG_LENGTHS {
        let pieces = long_response(length);
        let script = [send(&pieces), answer(&[OK]), send(&pieces[..pieces.len() / 2])].concat();
        let get = |address| Outgoing { body_use: BodyUse::default(), ..request(address, Method::GET) };
        let (lines, connections) = play(BOTH[0], vec![script], |address| vec![get(address); 3], false).await;
        assert_eq!(lines, [&format!("200 {length}B x1"), "200 2B x1", "response ended early x1"]);
        assert_eq!(connections, [3]);
    }
}
