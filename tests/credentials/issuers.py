"""An issuer whose tokens PyJWT signs, and which misbehaves on request."""

import json
import secrets
import threading
import time
from urllib.parse import parse_qsl, urlsplit

import jwt
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa

NEW_KEYS = {
    "RS256": lambda: rsa.generate_private_key(65537, 2048),
    "PS384": lambda: rsa.generate_private_key(65537, 2048),
    "ES256": lambda: ec.generate_private_key(ec.SECP256R1()),
    "EdDSA": ed25519.Ed25519PrivateKey.generate,
}


class Issuer:
    def __init__(self, serve, *options):
        # Answers by path that take the place of the usual ones, and further members of the token response.
        self.routes, self.in_response = {}, {}
        self.id_tokens, self.issued, self.key_fetches = {}, [], 0
        # While it is cleared, requests hang.
        self.is_responsive = threading.Event()
        self.is_responsive.set()
        self.rotate()
        self.url = serve(self.answer, *options)

    def rotate(self, algorithm="RS256"):
        self.algorithm, self.key, self.key_id = algorithm, NEW_KEYS[algorithm](), secrets.token_hex(4)

    def answer(self, request):
        self.is_responsive.wait(60)
        return self.routes.get(request.path, self.answer_as_usual)(request)

    def answer_as_usual(self, request):
        if request.path == "/keys":
            self.key_fetches += 1
            public = jwt.get_algorithm_by_name(self.algorithm).to_jwk(self.key.public_key())
            return 200, {"keys": [{"kty": "unknown"}, {**json.loads(public), "kid": self.key_id}]}
        if request.path == "/token":
            # A code works again and again, so that only Akrida can refuse a repetition.
            id_token = self.id_tokens.get(dict(parse_qsl(request.body.decode()))["code"])
            response = {"id_token": id_token, "access_token": "a", "token_type": "Bearer", **self.in_response}
            return (200, response) if id_token else (400, {"error": "invalid_grant"})
        endpoints = {"jwks_uri": "keys", "token_endpoint": "token", "authorization_endpoint": "authorize"}
        endpoints |= {"userinfo_endpoint": "userinfo"} if "/userinfo" in self.routes else {}
        return 200, {"issuer": self.url, **{name: f"{self.url}/{path}" for name, path in endpoints.items()}}

    def sign(self, key=None, algorithm=None, **claims):
        """A claim that is None is left out."""
        claims = {"iss": self.url, "aud": "akrida", "sub": "someone", "exp": int(time.time()) + 600, **claims}
        claims = {name: value for name, value in claims.items() if value is not None}
        key = self.key if key is None else key
        self.issued.append(jwt.encode(claims, key, algorithm or self.algorithm, {"kid": self.key_id}))
        return self.issued[-1]

    def authorize(self, url, **claims):
        """What a browser returns with from this URL."""
        asked, code = dict(parse_qsl(urlsplit(url).query)), secrets.token_hex()
        email = claims.get("email", "ann@shop.test")
        self.id_tokens[code] = self.sign(
            **{"nonce": asked["nonce"], "email": email, "sub": email or "someone", **claims}
        )
        return {"state": asked["state"], "code": code}
