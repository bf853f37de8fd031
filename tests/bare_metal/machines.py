"""Machines with systemd and the Debian package, on a closed network that has a counting target."""

import contextlib
import os
import shlex
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
WAIT_S = 180
NAMES = "target", "m1", "m2", "m3", "m4", "w1", "w2", "w3", "nginx", "haproxy", "n1", "n2", "n3", "spare"
ADDRESSES = {name: f"10.77.0.{number}" for number, name in enumerate(NAMES, 1)}
ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "LANG": "C.UTF-8"}
TARGET = """
user root; daemon off; master_process off; pid pid; error_log stderr; events {}
http {
    log_format fields '$uri $remote_addr $http_authorization';
    access_log access.log fields;
    server { listen 80; return 200 ok; }
}
"""


def wait_for(what, condition):
    deadline = time.monotonic() + WAIT_S
    while not (value := condition()):
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.25)
    return value


def succeed(done):
    assert done.returncode == 0, f"{shlex.join(map(str, done.args))}\n{done.stdout}{done.stderr}"
    return done.stdout


def find_children(pid):
    return [int(child) for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]


class Machine:
    """Its folder is /check there. All its other files end with it."""

    def __init__(self, name, folder):
        self.name, self.folder, self.address, self.host = name, folder, ADDRESSES[name], f"{name}.test"
        self.init, self.last_logs = None, ""
        folder.mkdir()
        # It runs while we hold the pipe open, so it also ends if the tests are killed.
        (folder / "check.sh").write_text("touch /check/booted; read -r </check/power")
        os.mkfifo(folder / "power")
        self.power = os.open(folder / "power", os.O_RDWR)
        with (folder / "boot.log").open("w") as log:
            self.boot = subprocess.Popen([ROOT / "tests/privileged/package/boot.sh", folder], stdout=log, stderr=log)

    def await_boot(self):
        wait_for(self.name, lambda: (self.folder / "booted").exists() or self.boot.poll() is not None)
        assert self.is_on(), (self.folder / "boot.log").read_text()
        [unshare] = find_children(self.boot.pid)
        [self.init] = find_children(unshare)

    def is_on(self):
        return self.boot.poll() is None

    def turn_off(self):
        if self.is_on() and self.init:
            self.last_logs = self.logs()
            # For whoever examines a failure.
            (self.folder / "journal").write_text(self.last_logs)
            os.kill(self.init, signal.SIGKILL)
        if self.power:
            os.close(self.power)
            self.power = None
        self.boot.wait(WAIT_S)

    def attempt(self, command, timeout_s=WAIT_S):
        """Runs a line of the shell as root."""
        enter = ["nsenter", "--all", f"--target={self.init}", "bash", "-c", f"cd /root && {command}"]
        options = {"env": ENVIRONMENT, "stdin": subprocess.DEVNULL, "timeout": timeout_s}
        return subprocess.run(enter, capture_output=True, text=True, **options)

    def run(self, command, **options):
        """Returns the output of a command that must succeed."""
        return succeed(self.attempt(command, **options))

    def refusal(self, command):
        """Returns the error of a command that must fail."""
        done = self.attempt(command)
        assert done.returncode in (1, 2), done.stdout + done.stderr
        return done.stderr

    def journal(self):
        """That of Akrida's services."""
        return self.run("journalctl --sync && journalctl --boot --all --quiet --unit='akrida-*'")

    def logs(self):
        """The whole journal, and the files of nginx."""
        if not self.is_on():
            return self.last_logs
        return self.run("journalctl --sync && journalctl --boot --all && find /var/log/nginx -type f -exec cat {} +")

    def service(self, key):
        """A property of the unit of Akrida that is enabled here."""
        role = "worker" if self.name.startswith("w") else "master"
        return self.run(f"systemctl show --value --property={key} akrida-{role}").strip()


class Network(contextlib.ExitStack):
    """The namespace of the target, a real nginx, has the switch."""

    def __init__(self, directory, package):
        super().__init__()
        self.directory, self.package, self.machines = directory, package, {}
        self.target_url = f"http://{ADDRESSES['target']}"

    def start(self):
        (self.directory / "nginx.conf").write_text(TARGET)
        nginx = ["/usr/sbin/nginx", "-p", self.directory, "-c", "nginx.conf", "-e", "stderr"]
        self.target = self.enter_context(subprocess.Popen(["setpriv", "--pdeathsig=KILL", "unshare", "--net", *nginx]))
        self.callback(self.target.kill)
        wait_for("the target", (self.directory / "pid").exists)
        self.ip("link add switch up type bridge", f"address add {ADDRESSES['target']}/24 dev switch")

    def ip(self, *commands):
        enter = ["nsenter", "--net", f"--target={self.target.pid}", "ip", "-batch", "-"]
        succeed(subprocess.run(enter, input="\n".join(commands), capture_output=True, text=True))

    def add(self, *names):
        """Returns new machines, on which the package is installed."""
        for name in names:
            self.machines[name] = Machine(name, self.directory / name)
            self.callback(self.machines[name].turn_off)
        with ThreadPoolExecutor() as pool:
            return list(pool.map(self.provision, [self.machines[name] for name in names]))

    def provision(self, machine):
        machine.await_boot()
        self.ip(
            f"link add to-{machine.name} type veth peer name eth0 netns {machine.init}",
            f"link set to-{machine.name} master switch up",
        )
        # In place of DNS.
        hosts = "".join(f"{address} {name}.test\n" for name, address in ADDRESSES.items())
        (machine.folder / "hosts").write_text(f"127.0.0.1 localhost\n{hosts}")
        os.link(self.package, machine.folder / "akrida.deb")
        machine.run(f"hostname {machine.name} && cp /check/hosts /etc/hosts")
        machine.run(f"ip link set lo up && ip address add {machine.address}/24 dev eth0 && ip link set eth0 up")
        # A full boot would make HAProxy's directory in /run.
        machine.run("systemd-tmpfiles --create haproxy.conf && dpkg --install /check/akrida.deb")
        (machine.folder / "akrida.deb").unlink()
        return machine

    def cut_off(self, *machines):
        """The cable goes first: a machine that loses power closes no connection."""
        self.ip(*(f"link set to-{machine.name} down" for machine in machines))
        for machine in machines:
            machine.turn_off()

    def read_requests(self, path):
        """The sender's address and the header Authorization of each."""
        lines = (line.split(maxsplit=2) for line in (self.directory / "access.log").read_text().splitlines())
        return [tuple(fields) for uri, *fields in lines if uri == path]

    def count(self, path):
        return len(self.read_requests(path))

    def wait_for_load(self, path):
        enough = self.count(path) + 20
        wait_for(f"requests to {path}", lambda: self.count(path) >= enough)
