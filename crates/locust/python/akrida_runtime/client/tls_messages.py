"""Asks a TLS context what it offers and which certificates it accepts, by playing its server in memory.

OpenSSL answers, so every setting counts: also those that Python does not show, and those of the system.
"""

from __future__ import annotations

import ssl
import struct
from collections.abc import Iterator
from typing import Any, NamedTuple

HANDSHAKE_RECORD, TLS_1_2, RECORD_BYTES_MAX = b"\x16", b"\x03\x03", 16 * 1024
SERVER_HELLO, CERTIFICATE = b"\x02", b"\x0b"
GROUPS, SIGNATURE_SCHEMES, PROTOCOLS = 10, 13, 16
# The headers of the record and the message, the version and the random bytes.
HELLO_START_BYTES = 5 + 4 + 2 + 32
# OpenSSL 3 refuses a server without this extension.
SECURE_RENEGOTIATION = bytes.fromhex("ff01000100")
# The identifiers of kinds of keys, as a certificate has them.
RSA_KEY, EC_KEY = bytes.fromhex("06092a864886f70d010101"), bytes.fromhex("06072a8648ce3d0201")
RSA_SUITES, OTHER_SUITES = (0xC02F, 0xC030, 0xCCA8), (0xC02B, 0xC02C, 0xCCA9)
DER_VERSION_TAG = 0xA0


class Offer(NamedTuple):
    """What a ClientHello lists."""

    cipher_suites: tuple[int, ...]
    groups: tuple[int, ...]
    signature_schemes: tuple[int, ...]
    protocols: tuple[str, ...]


class Handshake:
    """One that the context has begun. It keeps the settings that the context has at this moment."""

    def __init__(self, context: Any, name: str | None) -> None:
        self.incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.client = context.wrap_bio(self.incoming, outgoing, server_hostname=name)
        self.advance()
        self.offer = parse_hello(outgoing.read())

    def advance(self) -> None:
        try:
            self.client.do_handshake()
        except ssl.SSLWantReadError:
            return

    def show(self, certificates: bytes) -> None:
        """Raises `ssl.SSLError` unless the context accepts them.

        In TLS 1.2 certificates are not encrypted, and OpenSSL verifies them before the server has to use its key.
        """
        fitting = RSA_SUITES if key_kind(first_of(certificates)) == RSA_KEY else OTHER_SUITES
        # The context refuses a suite that it has not offered.
        suite = next((one for one in fitting if one in self.offer.cipher_suites), fitting[0])
        hello = TLS_1_2 + bytes(32) + struct.pack(">BHB", 0, suite, 0) + with_length(SECURE_RENEGOTIATION, 2)
        flight = SERVER_HELLO + with_length(hello, 3) + CERTIFICATE + with_length(with_length(certificates, 3), 3)
        for start in range(0, len(flight), RECORD_BYTES_MAX):
            self.incoming.write(HANDSHAKE_RECORD + TLS_1_2 + with_length(flight[start : start + RECORD_BYTES_MAX], 2))
        self.advance()


def parse_hello(record: bytes) -> Offer:
    _session, rest = split(record[HELLO_START_BYTES:], 1)
    suites, rest = split(rest, 2)
    _compressions, rest = split(rest, 1)
    rest, extensions = split(rest, 2)[0], {}
    while rest:
        kind = int.from_bytes(rest[:2], "big")
        extensions[kind], rest = split(rest[2:], 2)
    groups, schemes, rest = (extensions.get(kind, b"")[2:] for kind in (GROUPS, SIGNATURE_SCHEMES, PROTOCOLS))
    protocols = []
    while rest:
        protocol, rest = split(rest, 1)
        protocols.append(protocol.decode("ascii"))
    return Offer(numbers_in(suites), numbers_in(groups), numbers_in(schemes), tuple(protocols))


def split(data: bytes, length_bytes: int) -> tuple[bytes, bytes]:
    """The field that begins with its length, and what follows it."""
    end = length_bytes + int.from_bytes(data[:length_bytes], "big")
    return data[length_bytes:end], data[end:]


def with_length(field: bytes, length_bytes: int) -> bytes:
    return len(field).to_bytes(length_bytes, "big") + field


def numbers_in(field: bytes) -> tuple[int, ...]:
    return struct.unpack(f">{len(field) // 2}H", field)


def first_of(certificates: bytes) -> bytes:
    """The server's own, in a list as TLS 1.2 has it."""
    return split(certificates, 3)[0]


def key_kind(certificate: bytes) -> bytes | None:
    return next((kind for kind in (EC_KEY, RSA_KEY) if kind in certificate), None)


def issuer_and_subject(certificate: bytes) -> tuple[bytes, bytes]:
    fields = certificate
    for _ in range(2):
        _, fields = next(der_elements(fields))
    _serial, _algorithm, issuer, _validity, subject, *_ = (
        content for tag, content in der_elements(fields) if tag != DER_VERSION_TAG
    )
    return issuer, subject


def der_elements(data: bytes) -> Iterator[tuple[int, bytes]]:
    while data:
        tag, length = data[:2]
        content, data = split(data[1:], 1) if length < 0x80 else split(data[2:], length - 0x80)
        yield tag, content
