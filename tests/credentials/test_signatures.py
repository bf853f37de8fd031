"""Signatures against botocore, Apache, PyJWT and hashlib."""

import hashlib
import hmac
import json
import re
import socket
import subprocess
import tempfile
from pathlib import Path
from urllib.parse import parse_qsl

import jwt
import pytest
from botocore.auth import S3SigV4Auth, SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from clusters import is_ok, wait_for
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat


@pytest.mark.parametrize(("service", "signer"), [("execute-api", SigV4Auth), ("s3", S3SigV4Auth)])
def test_aws_signatures_equal_those_of_botocore(run, serve, service, signer):
    oracle, results = signer(Credentials("AKID", "se/cr+et"), service, "eu-west-1"), []

    def verify(request):
        names, signature = re.search("SignedHeaders=(.*), Signature=(.*)", request.headers["Authorization"]).groups()
        path, _, query = request.path.partition("?")
        headers = {name: ",".join(request.headers.get_all(name)) for name in names.split(";")}
        same = AWSRequest(
            request.command, f"http://{headers['host']}{path}", headers, request.body, parse_qsl(query, True)
        )
        same.context["timestamp"] = headers["x-amz-date"]
        expected = oracle.signature(oracle.string_to_sign(same, oracle.canonical_request(same)), same)
        has_hash = service != "s3" or headers["x-amz-content-sha256"] == hashlib.sha256(request.body).hexdigest()
        results.append(signature == expected and has_hash and headers["x-amz-security-token"] == "session")
        moves = {"/see-other": 303, "/temporary": 307}
        return (moves[path], "", ("Location", "/moved?a=1")) if path in moves else (200, "")

    steps = [
        "/",
        "/a%20b//%C3%A4/?acl",
        {"get": "/q", "query": {"b": ["2", "1"], "a-b": "x y+~*", "a": "ä/="}},
        {"put": "/j", "json": {"a": 1}, "headers": {"X-Amz-Meta-A": ["b   c", "a"], "Host": "bucket.test"}},
        {"parallel": ["/p", "/q"]},
        {"post": "/see-other", "json": {"a": 1}},
        {"post": "/temporary", "json": {"a": 1}},
        {"websocket": "/ws", "steps": [{"send": "a"}]},
    ]
    keys = {"access_key": "AKID", "secret_key": "se/cr+et", "session_token": "session", "region": "eu-west-1"}
    run(serve(verify), *steps, auth={"aws": keys | {"service": service}})
    assert results == [True] * 22


@pytest.mark.parametrize("is_same_origin", [False, True])
def test_no_part_of_an_aws_signature_goes_to_a_presigned_url_or_another_origin(run, serve, is_same_origin):
    seen = []

    def answer(request):
        if request.path == "/export":
            return 302, "", ("Location", "/file?X-Amz-Signature=0a" if is_same_origin else f"{other}/file")
        seen.extend(name.lower() for name in request.headers)
        return 200, ""

    other, keys = serve(answer), {"access_key": "A", "secret_key": "s", "session_token": "t", "region": "r"}
    step = {"get": "/export", "headers": {"X-Amz-Meta-A": "a", "X-Own": "b"}}
    assert run(serve(answer), step, auth={"aws": keys | {"service": "s3"}}).counts == (2, 0)
    assert {name for name in seen if name.startswith(("x-", "auth"))} == {"x-own"}


@pytest.fixture
def apache():
    with tempfile.TemporaryDirectory() as name, socket.socket() as reserved:
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        root, port = Path(name), reserved.getsockname()[1]
        root.chmod(0o755)
        modules = "mpm_event", "authn_core", "authn_file", "authz_core", "authz_user", "auth_digest"
        lines = [f"LoadModule {one}_module /usr/lib/apache2/modules/mod_{one}.so" for one in modules]
        lines += [
            f"Listen 127.0.0.1:{port}",
            "ServerName localhost",
            "User nobody",
            "Group nogroup",
            "ErrorLog log",
            "PidFile pid",
        ]
        lines += [
            f"DocumentRoot {root}",
            "DefaultRuntimeDir .",
            "<Location /page>",
            "AuthType Digest",
            "AuthName 'a, shop'",
        ]
        lines += ["AuthUserFile users", "AuthDigestNonceLifetime 2", "Require valid-user", "</Location>"]
        lines += ["LoadModule alias_module /usr/lib/apache2/modules/mod_alias.so", "Redirect 303 /order /page"]
        (root / "conf").write_text("\n".join(lines))
        (root / "users").write_text(f"ann:a, shop:{hashlib.md5(b'ann:a, shop:right').hexdigest()}\n")
        (root / "page").write_text("{}\n")
        with subprocess.Popen(["/usr/sbin/apache2", "-X", "-d", root, "-f", "conf"], start_new_session=True) as server:
            try:
                wait_for("Apache", lambda: server.poll() or is_ok(port, "/conf"))
                yield f"http://127.0.0.1:{port}"
            finally:
                server.kill()


@pytest.mark.parametrize(
    "step", ["/page?a=b,c", {"parallel": ["/page"]}, {"get": "/page", "stream": {"format": "ndjson"}}]
)
def test_apache_accepts_digests_also_after_a_stale_nonce(run, apache, step):
    assert run(apache, step, step, {"wait": 2.1}, step, iterations=1, auth={"digest": "ann:right"}).counts == (3, 0)
    assert run(apache, step, auth={"digest": "ann:wrong"}).counts == (2, 2)


@pytest.mark.parametrize(("password", "failures"), [("right", 0), ("wrong", 3)])
def test_a_challenge_after_a_redirect_repeats_only_its_hop(run, apache, password, failures):
    done = run(apache, {"post": "/order", "body": "a"}, iterations=3, auth={"digest": f"ann:{password}"})
    # Each order has its POST and a GET. Only a GET that is challenged is sent again.
    assert (done.counts, done.summary["totals"]["http_exchanges"]) == ((3, failures), 6 + (failures or 1))


def test_a_digest_challenge_of_another_origin_is_not_answered(run, serve):
    seen = []

    def challenge(request):
        seen.append(request.headers["Authorization"])
        return 401, "", ("WWW-Authenticate", 'Digest realm="a", nonce="b"')

    other = serve(challenge)
    done = run(serve(lambda _: (303, "", ("Location", other))), {"post": "/"}, auth={"digest": "ann:right"})
    assert (done.counts, seen) == ((2, 2), [None, None])


def test_a_websocket_handshake_gets_past_the_digest(run, apache):
    done = run(apache, {"websocket": "/page", "steps": [{"send": "a"}]}, auth={"digest": "ann:right"})
    assert re.search("status (was )?200", done.stdout)


def render(run, serve, templates, variables):
    bodies = []
    run(
        serve(lambda request: bodies.append(request.body) or (200, "")),
        {"post": "/", "json": templates},
        variables=variables,
    )
    return json.loads(bodies[0])


def test_pyjwt_verifies_each_algorithm(run, serve):
    pair = rsa.generate_private_key(65537, 2048)
    keys = {
        f"{kind}{bits}": "k" * 64 if kind == "HS" else pair for kind in ("HS", "RS", "PS") for bits in (256, 384, 512)
    }
    keys |= {"ES256": ec.generate_private_key(ec.SECP256R1()), "ES384": ec.generate_private_key(ec.SECP384R1())}
    keys["EdDSA"] = ed25519.Ed25519PrivateKey.generate()
    pem = Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()
    texts = {name: key if "HS" in name else key.private_bytes(*pem).decode() for name, key in keys.items()}
    claims = {"sub": "zoë", "roles": [1]}
    tokens = render(
        run,
        serve,
        {name: f"{{{{ claims | jwt({name}, '{name}', kid='k1') }}}}" for name in keys},
        texts | {"claims": claims},
    )
    for name, key in keys.items():
        assert jwt.decode(tokens[name], key if "HS" in name else key.public_key(), [name]) == claims
        assert jwt.get_unverified_header(tokens[name])["kid"] == "k1"


def test_hashes_equal_those_of_hashlib(run, serve):
    names, text = ["md5", "sha1", "sha256", "sha512"], "grüß".encode()
    found = render(
        run, serve, [f"{{{{ v | {name} }}}} {{{{ v | hmac_{name}('k') }}}}" for name in names], {"v": text.decode()}
    )
    assert found == [
        f"{hashlib.new(name, text).hexdigest()} {hmac.new(b'k', text, name).hexdigest()}" for name in names
    ]
