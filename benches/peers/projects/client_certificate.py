"""Each user has a TLS context with a client certificate. CERTIFICATES is the folder of the files."""

import json
import os
import random
import ssl
from typing import Any
from urllib.parse import urlencode

from locust import FastHttpUser, task

CERTIFICATE, KEY = (os.path.join(os.environ["CERTIFICATES"], name) for name in ("server.pem", "server.key"))


class Insurer(FastHttpUser):
    insecure = False

    def ssl_context_factory(self, **_: Any) -> ssl.SSLContext:
        context = ssl.create_default_context(cafile=CERTIFICATE)
        context.load_cert_chain(CERTIFICATE, KEY)
        return context

    @task
    def read_claims(self) -> None:
        url = "/api/items?" + urlencode({"member": random.randrange(10**9), "since": "2020-01-01T00:00:00"})
        response: Any
        with self.client.get(
            url, name="claims", headers={"Cache-Control": "no-cache"}, catch_response=True
        ) as response:
            if response.status_code != 200 or json.loads(response.text)["next"]:
                response.failure("not the only page")
