"""Providers and issuers as they are, and what an operator learns when they do not fit."""

import base64
import json
import select
import socket
import ssl
import subprocess
from urllib.parse import parse_qs, unquote_plus

import pytest
from clusters import wait_for
from issuers import Issuer
from sign_on import bearer, call, identify, ports, sign_in, start

SECRET = "a+b%20c:d/e="
GITHUB = "https://token.actions.githubusercontent.com"


def find_role(cluster, outcome):
    return call(cluster, "session", outcome)[1]["role"] if isinstance(outcome, dict) else outcome


def test_what_is_not_needed_may_be_anything(cluster, issuer):
    start(cluster, issuer, issuer_suffix="/")
    issuer.in_response = {"expires_in": "3599", "token_type": None, "scope": ["a"], "refresh_token": 7}
    assert find_role(cluster, sign_in(cluster, issuer, "tester", exp="99999999999", iat="1", nbf="1")) == "tester"
    assert "has expired" in sign_in(cluster, issuer, "tester", exp="1")
    assert "another issuer" in sign_in(cluster, issuer, "tester", iss=f"{issuer.url}/")


def test_user_info_may_be_signed_and_must_be_of_the_same_person(cluster, issuer):
    def sign_in_with(info):
        issuer.routes["/userinfo"] = lambda _: (200, info)
        return find_role(cluster, sign_in(cluster, issuer, sub="7"))

    issuer.routes["/userinfo"] = None
    start(cluster, issuer)
    assert sign_in_with({"sub": 7, "groups": "tester"}) == "tester"
    assert sign_in_with(issuer.sign(sub="7", groups=["viewer"], exp=None)) == "viewer"
    for cause, info in [
        ("another person", issuer.sign(sub="8", groups=["operator"])),
        ("another client", issuer.sign(sub="7", groups=["operator"], aud="other")),
        ("not signed", issuer.sign(sub="7", groups=["operator"], key="", algorithm="none")),
        ("neither JSON", "<html>"),
        ("too large", {"sub": "7", "groups": ["x" * 2**20]}),
    ]:
        assert cause in sign_in_with(info)
    assert cluster.api("people")[0]["role"] == "viewer", "a provider that fails takes no role away"


def read_basic(request):
    return base64.b64decode(request.headers.get("Authorization", "Basic ")[6:]).decode().partition(":")[2]


READERS = {
    "encoded": lambda request: unquote_plus(read_basic(request)),
    "as it is": read_basic,
    "in the body": lambda request: parse_qs(request.body.decode()).get("client_secret", [""])[0],
    "another": lambda _: "",
}


@pytest.mark.parametrize("reader", READERS)
def test_a_secret_with_special_characters(cluster, issuer, reader):
    def redeem(request):
        is_right = READERS[reader](request) == SECRET
        return issuer.answer_as_usual(request) if is_right else (401, {"error": "invalid_client"})

    issuer.routes["/token"] = redeem
    start(cluster, issuer, client_secret=SECRET)
    outcome, checked = sign_in(cluster, issuer, "tester"), cluster.attempt("cluster", "access", "check")
    if reader == "another":
        assert "client_secret" in outcome and "client_secret" in checked.stdout and checked.returncode == 1
    else:
        assert (find_role(cluster, outcome), checked.returncode) == ("tester", 0)


@pytest.mark.parametrize(("secret", "code"), [("right", 0), ("wrong", 1)])
def test_a_check_tells_an_unknown_code_from_a_wrong_secret_as_gitea_words_them(cluster, issuer, secret, code):
    def redeem(request):
        why = "client is not authorized" if read_basic(request) == "right" else "invalid client secret"
        return 400, {"error": "unauthorized_client", "error_description": why}

    issuer.routes["/token"] = redeem
    start(cluster, issuer, client_secret=secret)
    assert cluster.attempt("cluster", "access", "check").returncode == code


def test_masters_reach_an_issuer_through_a_proxy(cluster, serve, tmp_path):
    make = "openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out ca.pem -subj /CN=issuer.test"
    names = ["-addext", "subjectAltName=DNS:issuer.test", "-addext", "basicConstraints=CA:FALSE"]
    subprocess.run([*make.split(), *names], cwd=tmp_path, check=True, capture_output=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(tmp_path / "ca.pem", tmp_path / "key.pem")
    issuer, asked = Issuer(serve, tls), set()
    port, issuer.url = int(issuer.url.rpartition(":")[2]), "https://issuer.test"

    def open_tunnel(request):
        asked.add((request.path, request.headers["Proxy-Authorization"]))
        with socket.create_connection(("127.0.0.1", port)) as server:
            request.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            peers = {server: request.connection, request.connection: server}
            while data := (ready := select.select(peers, [], [])[0][0]).recv(65536):
                peers[ready].sendall(data)

    way = {"proxy": serve(open_tunnel).replace("//", "//u:hidden@"), "ca": str(tmp_path / "ca.pem")}
    start(cluster, issuer, of_pipelines=way, **way)
    assert find_role(cluster, sign_in(cluster, issuer, "tester")) == "tester"
    assert identify(ports(cluster)[0], bearer(issuer.sign(repository="viewer/x")))[0] == 200
    assert asked == {("issuer.test:443", "Basic dTpoaWRkZW4=")}
    assert "hidden" not in cluster.command("cluster", "config", "show")


def test_keys_outlast_a_restart_until_the_issuer_withdraws_them(cluster, issuer):
    start(cluster, issuer)
    token = bearer(issuer.sign(repository="viewer/x"))
    wait_for("the stored keys", lambda: issuer.key_id.encode() in read_backup(cluster))
    issuer.routes["/keys"] = lambda _: (503, "")
    cluster.restart_masters()
    cluster.api("audit")
    assert identify(ports(cluster)[0], token) == (200, "pipeline:viewer")
    issuer.rotate()
    issuer.routes.clear()
    wait_for("the withdrawal", lambda: identify(ports(cluster)[0], token)[0] == 401)


def read_backup(cluster):
    cluster.command("cluster", "snapshot", "backup")
    return (cluster.directory / "backup").read_bytes()


def test_an_entry_that_fits_strangers_admits_nobody_and_says_what_to_write(cluster, issuer):
    trusted = {"issuer": GITHUB, "keys_url": f"{issuer.url}/keys", "audience": "akrida", "role": "tester"}
    called = {"job_workflow_ref": "company/shared/.github/workflows/load.yml@refs/heads/main"}
    pipelines = [
        {**trusted, "name": "open", "claims": called},
        {**trusted, "name": "safe", "claims": {"repository": "company/shop"}},
        {**trusted, "name": "own", "issuer": "https://git.test", "claims": {"user_login": "ann"}},
    ]
    cluster.start(web={"pipelines": pipelines}, cluster={"encryption_key": "only the masters have this key"})
    tokens = [issuer.sign(iss=GITHUB, repository=f"{owner}/shop", **called) for owner in ("company", "stranger")]
    tokens.append(issuer.sign(iss="https://git.test", user_login="ann"))
    assert [identify(ports(cluster)[0], bearer(token))[0] for token in tokens] == [200, 401, 200]
    for text in ("pipeline open admits nobody", "add `repository`", "pipeline own may admit any project"):
        assert text in cluster.log("m0")
        wait_for(text, lambda text=text: text in cluster.attempt("doctor").stdout)

    shown = cluster.command("cluster", "config", "show")
    assert "admits nobody" in cluster.refusal(
        "cluster", "config", "apply", cluster.write("new.yml", shown.replace('"open"', '"new"'))
    )
    cluster.command("cluster", "config", "apply", cluster.write("same.yml", shown))


def test_an_operator_sees_why_a_token_fits_or_not(cluster, issuer):
    def check(**claims):
        token = issuer.sign(**claims)
        done = cluster.attempt("cluster", "access", "check", cluster.write("token", f"{token}\n"))
        assert token.split(".")[1] not in done.stdout + done.stderr + json.dumps(cluster.api("audit"))
        return done.returncode, done.stdout

    start(cluster, issuer)
    for claims, code, text in [
        ({"repository": "tester/x"}, 0, "pipeline tester: it fits, as tester"),
        ({"repository": "tester/x", "exp": 1}, 1, "has expired\nok   pipeline tester: it fits"),
        ({"repository": "Tester/x"}, 1, '`repository` is "Tester/x"; allowed: ["tester/*"]'),
        ({"repository": "tester/x", "aud": "other"}, 1, '`aud` is "other"; allowed: ["akrida"]'),
        ({"iss": "https://other.test"}, 1, '`iss` is "https://other.test"'),
        ({"nonce": "n", "email": "a@b", "groups": ["viewer"]}, 0, 'sso:a@b is viewer, because of "viewer"'),
    ]:
        done = check(**claims)
        assert done[0] == code and text in done[1], done
