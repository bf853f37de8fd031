"""What a server can answer, well or badly."""

import gzip
import zlib

import brotli
from gevent.event import Event

from .case import FAST, HTTP, add, add_all, case
from .server import CLOSE, HOLD, READ_BODY, RESET, chunks, head, reply

TEXT = b"hello, world " * 20
GZIP = gzip.compress(TEXT, mtime=0)
CHUNKED = head("Transfer-Encoding: chunked")
END = b"0\r\n\r\n"
TWO = b"Content-Length: 2\r\n\r\nok"


def coded(coding, body):
    return reply(body, f"Content-Encoding: {coding}")


def typed(content_type, body):
    return reply(body, f"Content-Type: {content_type}")


REPLIES = {
    **{f"status_{code}": reply(status=f"{code} Why") for code in (201, 206, 226, 299, 300, 305, 399, 400, 404, 429)},
    **{f"status_{code}": reply(status=f"{code} Why") for code in (500, 503, 599, 600, 999)},
    **{f"status_{code}": head(status=f"{code} Why") for code in (204, 304)},
    "status_204_with_length": head("Content-Length: 5", status="204 No Content"),
    "status_304_with_length": head("Content-Length: 5", status="304 Not Modified"),
    "status_304_chunked": (head("Transfer-Encoding: chunked", status="304 Not Modified"), CLOSE),
    "status_205": reply(b"", status="205 Reset Content"),
    "status_500_binary": reply(b"\xff\xfe", status="500 Oops"),
    "status_500_gzip": reply(GZIP, "Content-Encoding: gzip", status="500 Oops"),
    "status_500_truncated": (head("Content-Length: 5", status="500 Oops") + b"ab", CLOSE),
    "reason_absent": reply(status="200"),
    "reason_empty": reply(status="404 "),
    "reason_non_ascii": reply(status="404 Non trouvé"),
    "reason_padded": reply(status="404   Not  Found  "),
    "interim_100": head(status="100 Continue") + reply(),
    "interim_100_twice": head(status="100 Continue") * 2 + reply(),
    "interim_102": (head(status="102 Processing") + reply(), CLOSE),
    "interim_103": (head("Link: </a>; rel=preload", status="103 Early Hints") + reply(), CLOSE),
    "interim_alone": (head(status="100 Continue"), CLOSE),
    "switching_protocols": (head("Connection: Upgrade", "Upgrade: a", status="101 Switching Protocols"), CLOSE),
    "http10": head("Content-Length: 2", version="1.0") + b"ok",
    "http10_keep_alive": head("Content-Length: 2", "Connection: keep-alive", version="1.0") + b"ok",
    "http10_until_close": (head(version="1.0") + TEXT, CLOSE),
    "until_close": (head() + TEXT, CLOSE),
    "until_close_empty": (head(), CLOSE),
    "until_reset": (head() + TEXT, RESET),
    "connection_close": (reply(b"ok", "Connection: close"), CLOSE),
    "connection_close_left_open": reply(b"ok", "connection: Close"),
    "connection_close_in_list": reply(b"ok", "Connection: a, close"),
    "keep_alive_limits": reply(b"ok", "Keep-Alive: timeout=0, max=1"),
    "idle_close": (reply(), CLOSE),
    "idle_reset": (reply(), RESET),
    "close_at_once": CLOSE,
    "reset_at_once": RESET,
    "close_in_status_line": (b"HTTP/1.1 2", CLOSE),
    "close_after_status_line": (b"HTTP/1.1 200 OK\r\n", CLOSE),
    "close_in_head": (b"HTTP/1.1 200 OK\r\nContent-Le", CLOSE),
    "reset_in_head": (b"HTTP/1.1 200 OK\r\nContent-Le", RESET),
    "close_before_body": (head("Content-Length: 5"), CLOSE),
    "close_in_body": (head("Content-Length: 5", "Set-Cookie: a=1") + b"ab", CLOSE),
    "reset_in_body": (head("Content-Length: 5") + b"ab", RESET),
    "status_line_garbage": (b"SSH-2.0-server\r\n", CLOSE),
    "status_line_garbage_left_open": b"SSH-2.0-server\r\n",
    "status_line_binary": (b"\0\xff\x01", CLOSE),
    "status_line_no_number": reply(status="abc OK"),
    "status_line_short_number": reply(status="20 OK"),
    "status_line_long_number": reply(status="2000 OK"),
    "status_line_version_2": b"HTTP/2.0 200 OK\r\n" + TWO,
    "status_line_version_1_2": b"HTTP/1.2 200 OK\r\n" + TWO,
    "status_line_lower_case": b"http/1.1 200 OK\r\n" + TWO,
    "status_line_two_spaces": b"HTTP/1.1  200 OK\r\n" + TWO,
    "status_line_after_empty_line": b"\r\n" + reply(),
    "line_feeds": b"HTTP/1.1 200 OK\nA: b\nContent-Length: 2\n\nok",
    "headers_repeated": reply(b"ok", "B: 1", "a: 2", "b: 3", "B: 1"),
    "headers_folded": reply(b"ok", "A: b", "  c", "\td", "E: f"),
    "headers_non_ascii": reply(b"ok", "A: é", "B: " + "€".encode().decode("latin-1"), "C: a\x85b\xa0"),
    "headers_padded": reply(b"ok", "A:b", "C: \t d \t", "E:", "F: g: h"),
    "headers_space_before_colon": (reply(b"ok", "A : b"), CLOSE),
    "headers_no_colon": (reply(b"ok", "nothing"), CLOSE),
    "headers_no_name": (reply(b"ok", ": a"), CLOSE),
    "headers_non_ascii_name": (reply(b"ok", "é: a"), CLOSE),
    "headers_control": (reply(b"ok", "A: b\0c\x0bd"), CLOSE),
    "headers_carriage_return": (reply(b"ok", "A: b\rC: d"), CLOSE),
    "headers_98": reply(b"ok", *(f"H{n}: a" for n in range(97))),
    "headers_150": reply(b"ok", *(f"H{n}: a" for n in range(149))),
    "headers_30_kb": reply(b"ok", "A: " + "b" * 30_000),
    "headers_70_kb": reply(b"ok", "A: " + "b" * 70_000),
    "headers_link": reply(b"ok", 'Link: </a?p=2>; rel="next", </a?p=9>; rel="last"'),
    "headers_empty_value": reply(b"ok", "A: ", "Content-Type: ", "A: b"),
    "headers_trailing_space": reply(b"ok", "A: b ", "Content-Type: text/plain; charset=utf-8 "),
    "headers_upgrade": reply(b"ok", "Connection: Upgrade", "Upgrade: h2"),
    "headers_proxy_connection": reply(b"ok", "Proxy-Connection: close"),
    "headers_multipart": typed("multipart/mixed; boundary=a", b"--a--"),
    "headers_location_of_201": reply(b"ok", "Location: /a", status="201 Created"),
    "length_zero": reply(b""),
    "length_padded": head("content-length:  002 ") + b"ok",
    "length_with_plus": (head("Content-Length: +2") + b"ok", CLOSE),
    "length_negative": (head("Content-Length: -2") + b"ok", CLOSE),
    "length_no_number": (head("Content-Length: two") + b"ok", CLOSE),
    "length_huge": (head(f"Content-Length: {10**12}") + b"ok", CLOSE),
    "length_overflows": (head(f"Content-Length: {10**30}") + b"ok", CLOSE),
    "length_twice": reply(b"ok", "Content-Length: 2"),
    "length_list": (head("Content-Length: 2, 2") + b"ok", CLOSE),
    "length_conflict": (reply(b"ok", "Content-Length: 1"), CLOSE),
    "length_and_chunks": head("Content-Length: 3", "Transfer-Encoding: chunked") + chunks(b"ok") + END,
    "surplus_bytes": reply() + b"surplus",
    "surplus_line_break": reply() + b"\r\n",
    "surplus_response": reply() + reply(b"for nobody"),
    "surplus_after_chunks": CHUNKED + chunks(b"ok") + END + b"surplus",
    "surplus_after_204": reply(status="204 No Content"),
    "chunks": CHUNKED + chunks(b"a", TEXT, b"\r\n") + END,
    "chunks_none": CHUNKED + END,
    "chunks_many": CHUNKED + chunks(*[b"ab"] * 500) + END,
    "chunks_upper_case": head("TRANSFER-ENCODING: Chunked") + b"00A\r\n0123456789\r\n" + END,
    "chunks_extension": CHUNKED + b"2;a=b\r\nok\r\n0;c\r\n\r\n",
    "chunks_trailer": CHUNKED + chunks(b"ok") + b"0\r\nA: b\r\nSet-Cookie: c=d\r\n\r\n",
    "chunks_padded_size": CHUNKED + b"2 \r\nok\r\n" + END,
    "chunks_bad_size": (CHUNKED + chunks(b"ok") + b"zz\r\nok\r\n" + END, CLOSE),
    "chunks_bad_size_left_open": CHUNKED + b"zz\r\n",
    "chunks_too_long": (CHUNKED + b"2\r\nokay\r\n" + END, CLOSE),
    "chunks_line_feeds": (CHUNKED + b"2\nok\n0\n\n", CLOSE),
    "chunks_close_in_chunk": (CHUNKED + b"5\r\nab", CLOSE),
    "chunks_close_between": (CHUNKED + chunks(b"ok"), CLOSE),
    "chunks_close_in_end": (CHUNKED + chunks(b"ok") + b"0\r\n", CLOSE),
    "chunks_reset": (CHUNKED + chunks(b"ok"), RESET),
    "chunks_in_list": (head("Transfer-Encoding: gzip, chunked") + chunks(GZIP) + END, CLOSE),
    "chunks_in_http10": (head("Transfer-Encoding: chunked", version="1.0") + chunks(b"ok") + END, CLOSE),
    "transfer_identity": (reply(b"ok", "Transfer-Encoding: identity"), CLOSE),
    "gzip": coded("gzip", GZIP),
    "gzip_upper_case": coded("GZIP", GZIP),
    "gzip_alias": coded("x-gzip", GZIP),
    "gzip_chunked": head("Content-Encoding: gzip", "Transfer-Encoding: chunked") + chunks(GZIP[:5], GZIP[5:]) + END,
    "gzip_members": coded("gzip", GZIP * 2),
    "gzip_twice": coded("gzip, gzip", gzip.compress(GZIP, mtime=0)),
    "gzip_empty": coded("gzip", b""),
    "gzip_bad": coded("gzip", b"not compressed"),
    "gzip_truncated": coded("gzip", GZIP[:-12]),
    "gzip_bad_checksum": coded("gzip", GZIP[:-8] + bytes(8)),
    "gzip_with_surplus": coded("gzip", GZIP + b"surplus"),
    "deflate": coded("deflate", zlib.compress(TEXT)),
    "deflate_raw": coded("deflate", zlib.compress(TEXT)[2:-4]),
    "deflate_bad": coded("deflate", b"not compressed"),
    "brotli": coded("br", brotli.compress(TEXT)),
    "brotli_bad": coded("br", b"not compressed"),
    "coding_identity": coded("identity", TEXT),
    "coding_unknown": coded("other", TEXT),
    "coding_zstd": coded("zstd", b"\x28\xb5\x2f\xfd\x20\x02\x11\x00\x00ok"),
    "coding_empty": coded("", TEXT),
    "text_utf8": typed("text/plain; charset=utf-8", "é€".encode()),
    "text_default_charset": typed("text/html", "é€".encode()),
    "text_quoted_charset": typed('text/plain; CHARSET="utf-16"', "é€".encode("utf-16")),
    "text_unknown_charset": typed("text/plain; charset=other", b"ok"),
    "text_invalid": typed("text/plain; charset=utf-8", b"a\xffb"),
    "text_detected": reply("Grüße aus Köln, schöne Grüße".encode()),
    "text_two_types": reply("é".encode(), "Content-Type: text/plain", "Content-Type: text/plain; charset=utf-8"),
    "json": typed("application/json", '{"a": ["é", 1.5, null]}'.encode()),
    "json_with_bom": typed("application/json", '{"a": "é"}'.encode("utf-8-sig")),
    "json_utf16": reply('{"a": "é"}'.encode("utf-16")),
    "json_latin1": typed("application/json; charset=latin-1", '{"a": "é"}'.encode("latin-1")),
    "json_invalid_bytes": typed("application/json", b'{"a": "\xff"}'),
    "json_invalid": typed("application/json", b'{"a": '),
    "body_1_mb": typed("text/plain", b"0123456789" * 100_000),
    "in_pieces": (b"HTTP/1.", 0.002, b"1 200 OK\r\nContent-Length: 2\r\n\r", 0.002, b"\no", 0.002, b"k"),
}

add_all("reply", {name: lambda t, steps=steps: t.get(steps) for name, steps in REPLIES.items()})
# The clients retry only some methods.
add_all("post", {name: lambda t, name=name: t.post(REPLIES[name], data="a") for name in REPLIES if "at_once" in name})
add("reply_body_9_mb", lambda t: t.get(typed("text/plain", b"0123456789" * 900_000)).content, is_slow=True)
add("reply_chunks_9_mb", lambda t: t.get(CHUNKED + chunks(*[b"0123456789" * 9000] * 100) + END).content, is_slow=True)
add("reply_close_once", lambda t: t.get(CLOSE, reply()))
add("reply_reset_once", lambda t: t.get(RESET, reply()))
add("head_with_body", lambda t: t.client.head(t.route(reply())))
add("head_gzip", lambda t: t.client.head(t.route(head("Content-Encoding: gzip", "Content-Length: 20"))))
add("refused", lambda t: t.client.get(f"http://127.0.0.1:{t.closed_port()}{t.path}"))
add("unknown_host", lambda t: t.client.get(f"http://unknown.invalid{t.path}"), is_slow=True)
add("expect_continue", lambda t: t.post((head(status="100 Continue"), READ_BODY, reply()), data="a", headers=EXPECT))
EXPECT = {"Expect": "100-continue"}
# More than the buffers of both sockets hold.
UPLOAD = bytes(12_000_000)
TOO_LARGE = reply(b"no", status="413 Too Large")


@case()
def surplus_while_idle(t):
    is_idle, is_sent = Event(), Event()
    t.get((reply(), is_idle, reply(b"late", status="408 Timeout"), lambda _: is_sent.set() or ()))
    is_idle.set()
    is_sent.wait()
    return t.get()


@case(is_slow=True)
def early_answer_then_read(t):
    response = t.post((TOO_LARGE, READ_BODY), data=UPLOAD)
    t.until(lambda: "body" in t.log[-1])
    return response.status_code


add_all(
    "early",
    {
        "answer_then_close": lambda t: outcome(t.post((TOO_LARGE, CLOSE, READ_BODY), data=UPLOAD)),
        "close": lambda t: outcome(t.post((CLOSE, READ_BODY), data=UPLOAD)),
    },
    is_slow=True,
)


def outcome(response):
    return [response.status_code, response.content, getattr(response, "error", None)]


def time_out(t, steps, **arguments):
    response = t.get(steps, **arguments)
    t.until(lambda: t.log)
    return response


def connect_in_vain(t, **arguments):
    return t.client.get(f"http://127.0.0.1:{t.full_port()}{t.path}", **arguments)


add("timeout_no_answer", lambda t: time_out(t, HOLD, timeout=(60, 0.05)), HTTP)
add("timeout_connect", lambda t: connect_in_vain(t, timeout=0.05), HTTP)
add("timeout_connect", connect_in_vain, FAST, lambda _: {"connection_timeout": 0.5}, is_slow=True)

# The timeouts are per read: the last reply takes longer than one, and is no failure.
for name, steps in {
    "in_status_line": (b"HTTP/1.1 2", HOLD),
    "in_body": (head("Content-Length: 5") + b"ab", HOLD),
    "in_chunks": (CHUNKED + chunks(b"ab"), HOLD),
    "not_while_bytes_arrive": (head("Content-Length: 12"), *(0.1, b"a") * 12),
}.items():
    add(f"timeout_{name}", lambda t, steps=steps: time_out(t, steps, timeout=1), HTTP, is_slow=True)
    add(f"timeout_{name}", lambda t, s=steps: time_out(t, s), FAST, lambda _: {"network_timeout": 1}, is_slow=True)
add("timeout_no_answer", lambda t: time_out(t, HOLD), FAST, lambda _: {"network_timeout": 1}, is_slow=True)
