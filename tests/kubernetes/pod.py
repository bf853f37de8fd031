"""A pod's container as a process on loopback, with its volumes under a directory. Does the kubelet's part."""

import contextlib
import math
import re
import subprocess
import urllib.request
from pathlib import Path

from tools import AKRIDA, wait_for


class Pod:
    """`ports` gives a local port for each of the pod's; without it, addresses stay as they are."""

    def __init__(self, spec, config_maps, secrets, root, ports=None):
        self.root = root
        self.ports = ports
        self.container = spec["containers"][0]
        self.secrets = secrets
        self.args = [self.relocate(argument) for argument in self.container["args"]]
        self.env = dict(self.list_variables())
        volumes = {volume["name"]: volume for volume in spec["volumes"]}
        for mount in self.container["volumeMounts"]:
            self.mount(volumes.get(mount["name"], {}), Path(f"{root}{mount['mountPath']}"), config_maps)

    def relocate(self, text):
        text = re.sub(r"(?<![\w/])/(app|var/lib/akrida|tmp)\b", lambda path: f"{self.root}{path[0]}", text)
        if self.ports:
            text = re.sub(r"(?<=host: )locust-master-\d|(?<=- )locust-master-\d", "127.0.0.1", text)
            text = re.sub(r"(?<=_port: )\d+", lambda port: str(self.ports[int(port[0])]), text)
        return text

    def list_variables(self):
        for source in self.container.get("envFrom", []):
            for name, value in self.secrets[source["secretRef"]["name"]].items():
                yield source.get("prefix", "") + name, value
        for variable in self.container["env"]:
            source = variable.get("valueFrom", {})
            if key := source.get("secretKeyRef"):
                yield variable["name"], self.secrets[key["name"]][key["key"]]
            elif "resourceFieldRef" in source:
                yield variable["name"], str(self.count_requested_cores())
            else:
                yield variable["name"], self.root.name if source else self.relocate(variable["value"])

    def count_requested_cores(self):
        resources = self.container["resources"] or {}
        cpu = str({**resources.get("limits", {}), **resources.get("requests", {})}.get("cpu") or 0)
        return math.ceil(float(cpu.replace("m", "e-3")))

    def mount(self, volume, directory, config_maps):
        files = {}
        if source := volume.get("configMap"):
            data = config_maps[f"ConfigMap/{source['name']}"]["data"]
            files = {name: self.relocate(text) for name, text in data.items()}
        elif source := volume.get("secret"):
            files = {item["path"]: self.secrets[source["secretName"]][item["key"]] for item in source["items"]}
        directory.mkdir(parents=True, exist_ok=True)
        # The kubelet's files are links, too.
        for name, text in files.items():
            (directory / "..data").mkdir(exist_ok=True)
            (directory / "..data" / name).write_text(text)
            (directory / name).unlink(missing_ok=True)
            (directory / name).symlink_to(f"..data/{name}")

    def passes(self, probe):
        url = f"http://127.0.0.1:{self.ports[8080]}{self.container[probe]['httpGet']['path']}"
        with contextlib.suppress(OSError), urllib.request.urlopen(url, timeout=5):
            return True
        return False

    @contextlib.contextmanager
    def start(self, probe, image_env):
        """Runs Akrida, and waits until it passes a probe."""
        addresses = [f"--master-port={self.ports[5557]}"]
        if self.container["name"] == "locust-master":
            addresses = ["--master-bind-host=127.0.0.1", f"--master-bind-port={self.ports[5557]}"]
            addresses += ["--web-host=127.0.0.1", f"--web-port={self.ports[8089]}"]
        env = {"HOME": f"{self.root}/var/lib/akrida", "TMPDIR": f"{self.root}/tmp", **image_env, **self.env}
        log = self.root / "log"
        with log.open("w") as output:
            command = [AKRIDA, *self.args, *addresses]
            process = subprocess.Popen(command, cwd=self.root / "app", env=env, stdout=output, stderr=output)
        try:
            wait_for(lambda: process.poll() is not None or self.passes(probe))
            assert process.poll() is None, log.read_text()
            yield self
        finally:
            process.kill()
            process.wait()
