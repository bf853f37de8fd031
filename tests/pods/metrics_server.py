"""Serves the kubelets' figures to the autoscaler, in place of metrics-server, which Debian and conda-forge lack."""

import json
import ssl
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

GROUP = "metrics.k8s.io/v1beta1"
# Each kubelet signs its own certificate.
KUBELETS = urllib.request.build_opener(
    urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=ssl._create_unverified_context())
)


def read_pods():
    for number in (1, 2, 3):
        with KUBELETS.open(f"https://10.200.0.1{number}:10250/stats/summary?only_cpu_and_memory=true") as response:
            yield from json.load(response)["pods"]


def is_measured(pod):
    containers = pod.get("containers")
    return containers and all("usageNanoCores" in one.get("cpu", {}) and "memory" in one for one in containers)


def describe(pod):
    containers = [
        {
            "name": one["name"],
            "usage": {"cpu": f"{one['cpu']['usageNanoCores']}n", "memory": str(one["memory"]["workingSetBytes"])},
        }
        for one in pod["containers"]
    ]
    metadata = {key: pod["podRef"][key] for key in ("name", "namespace")}
    timestamp = pod["containers"][0]["cpu"]["time"]
    return {"metadata": metadata, "timestamp": timestamp, "window": "10s", "containers": containers}


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        if "/pods" in self.path:
            # The autoscaler asks for the workers only.
            workers = [pod for pod in read_pods() if pod["podRef"]["name"].startswith("locust-worker-")]
            items = [describe(pod) for pod in workers if is_measured(pod)]
            answer = {"kind": "PodMetricsList", "apiVersion": GROUP, "items": items}
        elif self.path.split("?")[0] == f"/apis/{GROUP}":
            pods = {"name": "pods", "namespaced": True, "kind": "PodMetrics", "verbs": ["list"]}
            answer = {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": GROUP, "resources": [pods]}
        else:
            self.send_error(404)
            return
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode())


if __name__ == "__main__":
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain("cert.pem", "key.pem")
    server = ThreadingHTTPServer(("10.200.0.1", 4443), Handler)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    server.serve_forever()
