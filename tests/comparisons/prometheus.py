"""A real Prometheus, and the metrics that it scrapes."""

import base64
import contextlib
import json
import re
import urllib.parse

from clusters import request, wait_for

PASSWORD = "sesame-4711"
BCRYPT_OF_PASSWORD = "$2b$04$WP3x92q0vjgZYX1Q0oXjGuau18cdiTmepUQVZPgB3KrdSIpJs9.EW"
BASIC = base64.b64encode(f"ann:{PASSWORD}".encode()).decode()


class Prometheus:
    """Ends with the cluster, which need not be started."""

    def __init__(self, cluster, has_login=False):
        self.port, self.target = cluster.reserve_port(), cluster.target
        self.url = f"http://127.0.0.1:{self.port}"
        self.url_with_login = self.url.replace("//", f"//ann:{PASSWORD}@")
        targets = {"targets": [self.target.url.removeprefix("http://")]}
        job = {"job_name": "shop", "scrape_interval": "2s", "static_configs": [targets]}
        cluster.write("prometheus.yml", json.dumps({"scrape_configs": [job]}))
        cluster.write("web.yml", json.dumps({"basic_auth_users": {"ann": BCRYPT_OF_PASSWORD} if has_login else {}}))
        options = "--config.file=prometheus.yml", "--web.config.file=web.yml", "--storage.tsdb.path=series"
        cluster.spawn("prometheus", "prometheus", f"--web.listen-address=127.0.0.1:{self.port}", *options)
        wait_for("Prometheus", self.is_ready)

    def get(self, path):
        return request(self.port, path, headers={"Authorization": f"Basic {BASIC}"})

    def is_ready(self):
        with contextlib.suppress(ConnectionError):
            return self.get("/-/ready")[0] == 200

    def query(self, text):
        """The values by pod."""
        result = json.loads(self.get("/api/v1/query?" + urllib.parse.urlencode({"query": text}))[1])["data"]["result"]
        return {one["metric"]["pod"]: float(one["value"][1]) for one in result}

    def publish(self, queues):
        """Sets `shop_queue` by pod, and waits until it is scraped."""

        def route(reply):
            reply.begin()
            reply.write("".join(f'shop_queue{{pod="{pod}"}} {value}\n' for pod, value in queues.items()).encode())
            reply.end()

        self.target.routes["metrics"] = route
        wait_for("a scrape", lambda: self.query("shop_queue") == queues)

    def queries_answered(self):
        pattern = r'^prometheus_http_requests_total\{.*handler="/api/v1/query.*} (\d+)$'
        return sum(map(int, re.findall(pattern, self.get("/metrics")[1], re.MULTILINE)))

    def wait_for_queries(self, count):
        enough = self.queries_answered() + count
        wait_for("queries", lambda: self.queries_answered() >= enough)
