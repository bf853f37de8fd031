"""Against a token endpoint and a resource server of oauthlib."""

import base64
import time
from types import SimpleNamespace
from urllib.parse import parse_qs, unquote

import jwt
import pytest
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from oauthlib.oauth2 import RequestValidator, Server

SECRET = "s3 cr+t/:%value"
CLIENT = {"token_url": "/token", "client_id": "shop", "client_secret": SECRET, "scope": ["read", "write"]}
LOGIN = {"username": "ann", "password": "pä&ss word"}


class Provider(RequestValidator):
    def __init__(self, lifetime_s=600):
        self.server = Server(self, token_expires_in=lifetime_s)
        self.grants, self.expiries, self.refresh_tokens = [], {}, {"the first one"}

    def __call__(self, request):
        parts = f"https://shop.test{request.path}", request.command, request.body.decode(), dict(request.headers)
        if request.path != "/token":
            return (
                200 if self.server.verify_request(*parts)[0] else 401,
                "data: 1\n\n",
                ("Content-Type", "text/event-stream"),
            )
        _, body, status = self.server.create_token_response(*parts)
        return status, body

    def authenticate_client(self, request):
        basic = base64.b64decode(request.headers.get("Authorization", "")[6:]).decode()
        given = [*map(unquote, basic.split(":"))] if basic else [request.client_id, request.client_secret]
        request.client = SimpleNamespace(client_id=given[0])
        return given == ["shop", SECRET]

    def validate_grant_type(self, *_):
        return True

    def validate_scopes(self, _, scopes, *__):
        return scopes == CLIENT["scope"]

    def get_original_scopes(self, *_):
        return CLIENT["scope"]

    def validate_user(self, username, password, *_):
        return {"username": username, "password": password} == LOGIN

    def validate_refresh_token(self, token, *_):
        return token in self.refresh_tokens

    def save_bearer_token(self, token, request):
        self.grants.append(request.grant_type)
        self.expiries[token["access_token"]] = time.monotonic() + token["expires_in"]
        self.refresh_tokens = self.refresh_tokens - {request.refresh_token} | {token.get("refresh_token")}

    def validate_bearer_token(self, token, *_):
        return time.monotonic() < self.expiries.get(token, 0)


@pytest.mark.parametrize(
    ("keys", "grants"),
    [
        ({}, ["client_credentials"]),
        ({"client_auth": "body"}, ["client_credentials"]),
        ({**LOGIN, "per": "user"}, ["password"] * 20),
        ({"refresh_token": "the first one"}, ["refresh_token"]),
    ],
)
def test_each_grant_serves_each_kind_of_step(run, serve, keys, grants):
    provider = Provider()
    steps = {"parallel": ["/a", "/b"]}, "/c", {"get": "/d", "stream": {"format": "sse"}}
    done = run(serve(provider), *steps, users=20, auth={"oauth2": CLIENT | keys})
    assert (provider.grants, done.counts) == (grants, (160 + len(grants), 0))


@pytest.mark.parametrize("renewal", ["refresh_token", "password"])
def test_one_user_renews_before_expiry_also_if_the_refresh_token_is_rejected(run, serve, renewal):
    provider, began = Provider(lifetime_s=5), time.monotonic()
    if renewal == "password":
        provider.validate_refresh_token = lambda *_: False
    done = run(serve(provider), "/a", {"wait": 0.2}, users=10, iterations=35, auth={"oauth2": CLIENT | LOGIN})
    assert done.counts[1] == 0 and provider.grants[:2] == ["password", renewal]
    assert len(provider.grants) <= 1 + (time.monotonic() - began) / 4


@pytest.mark.parametrize(
    ("reply", "reason"),
    [
        (None, "connection refused"),
        ((200, f"<p>{SECRET}"), "the response is HTML"),
        ((200, {"access_token": SECRET}), "the response has no `expires_in`"),
        (
            (401, {"error": "invalid_client", "error_description": f"not {SECRET}"}),
            "status was 401: invalid_client: not ***",
        ),
    ],
)
def test_a_broken_endpoint_fails_the_run_and_nothing_is_sent(run, serve, reply, reason):
    sent, url = [], serve(lambda _: reply) if reply else "http://127.0.0.1:1"
    done = run(
        serve(sent.append),
        "/a",
        iterations=1,
        auth={"oauth2": CLIENT | {"token_url": url}},
        thresholds=["fail_ratio <= 100%"],
    )
    assert (done.returncode, done.counts, sent) == (1, (1, 1), [])
    assert f"OAuth 2 token request: {reason}" in done.stdout and SECRET not in done.stdout + str(done.summary)


def test_the_wait_for_a_token_is_shown_apart_from_the_latency_of_an_arrival(serve, run):
    def answer(request):
        time.sleep(1 if request.path == "/token" else 0)
        return 200, {"access_token": "a-slow-token", "token_type": "Bearer", "expires_in": 600}

    arguments = ["--arrival-rate", "5", "-t", "2s", "--stop-timeout", "60", "--threshold", "max(/page) < 1s"]
    arguments += ["--threshold", "max(akrida.token_wait) >= 1s"]
    assert (
        run(serve(answer), {"get": "/page", "auth": {"oauth2": CLIENT}}, load={}, arguments=arguments).returncode == 0
    )


def test_a_request_that_is_not_sent_has_no_latency(serve, run):
    steps = {"get": "/page"}, {"get": "/page", "auth": {"oauth2": CLIENT | {"client_id": "{{ 1 // 0 }}"}}}
    done = run(
        serve(lambda _: (200, "")), *steps, arguments=["--threshold", "min > 0ms", "--threshold", "failures == 2"]
    )
    assert (done.returncode, done.counts) == (0, (2, 0))


@pytest.mark.parametrize(("subject", "tokens"), [("'shop'", 1), ("'user-' ~ user.index", 3)])
def test_a_signed_assertion_is_new_for_each_token_request_and_users_still_share_tokens(run, serve, subject, tokens):
    key, claims, forms = ec.generate_private_key(ec.SECP256R1()), [], []

    def answer(request):
        if request.path != "/token":
            return 200, ""
        forms.append(parse_qs(request.body.decode()))
        claims.append(jwt.decode(forms[-1]["assertion"][0], key.public_key(), ["ES256"]))
        return (503, "") if len(claims) == 1 else (200, {"access_token": "valid", "expires_in": 600})

    grant = "urn:ietf:params:oauth:grant-type:jwt-bearer"
    assertion = f"{{{{ {{'sub': {subject}, 'jti': uuid(), 'exp': now() // 1000 + 60}} | jwt(key, 'ES256') }}}}"
    oauth2 = {"token_url": "/token", "client_id": "shop", "params": {"grant_type": grant, "assertion": assertion}}
    pem = key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()
    run(serve(answer), "/a", users=3, iterations=5, auth={"oauth2": oauth2}, variables={"key": pem})
    assert (
        [len({one[name] for one in claims}) for name in ("sub", "jti")] == [tokens, tokens + 1] == [tokens, len(claims)]
    )
    assert all(form["grant_type"] == [grant] for form in forms)


def test_no_token_is_requested_while_retry_after_lasts(run, serve):
    times = []

    def answer(request):
        if request.path != "/token":
            return 200, ""
        times.append(time.monotonic())
        return (429, "", ("Retry-After", "3")) if len(times) == 1 else (200, {"access_token": "a", "expires_in": 600})

    run(serve(answer), "/a", users=4, iterations=3, auth={"oauth2": CLIENT})
    first, second = times
    assert second - first >= 3
