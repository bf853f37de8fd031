"""What a request can be given."""

import json
import random
import string
import uuid
from urllib.parse import quote

from locust import HttpUser, task
from locust.exception import StopUser

API = "/api/" + "v%d" % 2  # noqa: UP031
HEADERS = {"X-Shop": "north", "X-None": None}
BOOKS = [
    {"title": "A {{ long }} title, ${NAME} included, that does not fit into an expression", "pages": [1, 2.5, None]}
]


class Sender(HttpUser):
    town = "Oslo"

    def on_start(self) -> None:
        self.card = "mine"
        self.client.headers.update({"X-Card": self.card})

    @task
    def send(self) -> None:
        seven, card = random.randint(7, 7), random.choice(["a/b?c=1&d"])
        fields = {"book": random.randint(7, 7), "days": ["1 4", 2], "none": None, "yes": True}
        self.client.post(f"{API}/loans/{self.card}/{card}", data=fields, headers=HEADERS)
        self.client.post("/form", [("a", 1), ("a", seven)], params={"q": "a&b c", "n": None, "town": self.town})
        self.client.put(url="/text", data="{{ x }} %s%% %03d" % (seven, seven))  # noqa: UP031
        self.client.post("/dumped", data=json.dumps({"n": seven, "name": "Zoë", "all": [None, 1.5]}))
        self.client.patch(
            "/json", json={"n": seven, "text": f"{seven}", "half": seven / 2, "book": random.choice(BOOKS)}
        )
        self.client.request("delete", "/{0}/{name}/{0:.2f}".format(seven, name="x"), auth=("ann", "a:1"))
        self.client.post("/files", data={"a": "1"}, files={"f": ("f.txt", b"bytes", "text/plain")})
        self.client.get(self.host + "/status/302", allow_redirects=False)
        self.client.get("/status/302", **{"headers": {"x-card": None}})
        self.client.get("/" + quote("a b/é?") + "/" + quote(card))
        alias = fields
        alias["more"] = "".join(random.choices(string.digits[:1], k=3)).upper() + str(-seven // 2) + "{}"[0]
        self.client.post("/alias", fields)
        self.client.post("/chosen", data=random.choice([{"a": seven}]), name="chosen")
        self.compute(seven, random.choice(["Ann Lee"]))
        self.client.get("/end")
        raise StopUser

    def compute(self, seven: int, name: str) -> None:
        data = self.client.get("/data").json()
        texts = [name.lower(), name[1:-1], name.replace("n", "m").split(" "), "-".join(name.split(" ")), str(seven)]
        numbers = [round(seven / 3, 2), round(seven / 3), max(seven, 2), abs(-seven), seven % 4, int(str(seven)) + 1]
        tests = [name.startswith("Ann"), isinstance(data["items"], list), 5 < seven <= 7, "id" in data, not data["id"]]
        drawn = [
            random.choices(["a", "b", "c"], weights=[0, 0.5, 0])[0],
            random.randrange(1),
            len(uuid.uuid4().hex[:9]),
        ]
        self.client.post("/computed", json=[texts, numbers, tests, drawn, data.get("no") or data["items"][-1]["id"]])
