"""Machines inside the namespaces of one trial: each has a user, a disk, a program and a process of its own."""

import os
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
AKRIDA = Path(os.environ["AKRIDA"]).resolve()
# Version 0.4.0, where scripts/check-upgrade.sh leaves it.
RELEASED = Path(
    os.environ.get("AKRIDA_EARLIER_BUILD", ROOT / "target/earlier/akrida-cb3622cbe8a9a518425ac6f2c9df7098873c674a")
)
# Covered by a disk that only the trial's namespace sees. The machines' users may not enter pytest's directories.
DISKS = Path("/mnt")
LINK_PORT, WEB_PORT = 5557, 8089
FIRST_USER = 61000
EXIT_WAIT_S = 60


def run(*command, **options):
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, **options)
    assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
    return done.stdout


def prepare_namespaces():
    assert os.getpid() == 1, "a trial changes mounts and the firewall, so it needs namespaces of its own"
    run("ip", "link", "set", "lo", "up")
    run("mount", "-t", "tmpfs", "-o", "mode=755", "disks", DISKS)
    run("nft", "add table inet trial; add chain inet trial out { type filter hook output priority 0; }")
    # Connections are tracked only once a rule asks for it. Older ones would then look new.
    run("nft", "add rule inet trial out ct state new counter")


def block(callers, masters, port, action, *, only_new=False):
    """Keeps `callers` from a port of `masters`. All share the loopback device, so a caller is known by its user."""
    users, hosts = ",".join(str(one.user) for one in callers), ",".join(one.host for one in masters)
    match = f"meta skuid {{ {users} }} ip daddr {{ {hosts} }} tcp dport {port}"
    run("nft", f"add rule inet trial out {match} {'ct state new' if only_new else ''} {action}")


def find_user(client_port, server_port):
    """The user whose socket has made this connection."""
    for line in Path("/proc/net/tcp").read_text().splitlines():
        fields = line.split()
        if fields[1].endswith(f":{client_port:04X}") and fields[2].endswith(f":{server_port:04X}"):
            return int(fields[7])
    return None


class Machine:
    def __init__(self, name, number, logs):
        self.name, self.user, self.host = name, FIRST_USER + number, f"127.0.7.{number}"
        self.is_master = name.startswith("m")
        self.directory, self.log, self.process = DISKS / name, logs / f"{name}.log", None
        self.config = self.directory / ("master.yml" if self.is_master else "worker.yml")
        self.state, self.program = self.directory / "state", DISKS / f"akrida-{name}"
        self.state.mkdir(parents=True)
        run("mount", "-t", "tmpfs", "-o", "size=256m,mode=700", "state", self.state)
        for directory in (self.directory, self.state):
            os.chown(directory, self.user, self.user)
        self.program.touch()
        self.install(AKRIDA)
        self.place_certificate(self.directory)

    def place_certificate(self, directory):
        self.ca, self.certificate, self.key = (directory / name for name in ("ca.pem", "node.pem", "node.pem.key"))

    def install(self, program):
        run("mount", "--bind", program, self.program)

    def write(self, file, text):
        """Replaces a file at once, as configuration management does."""
        new = self.directory / file
        draft = new.with_name(f"{new.name}.new")
        draft.touch(0o600)
        draft.write_text(text)
        os.chown(draft, self.user, self.user)
        draft.replace(new)
        return str(new)

    def edit(self, old, new):
        text = self.config.read_text()
        assert old in text, f"{old} is not in {text}"
        self.write(self.config, text.replace(old, new, 1))

    def as_user(self):
        return {"user": self.user, "group": self.user, "extra_groups": [], "cwd": self.directory, "env": {}}

    def command(self, *arguments):
        return run(self.program, *arguments, **self.as_user())

    def start(self):
        role = ["--node", self.name] if self.is_master else ["--processes", "1"]
        with self.log.open("a") as log:
            streams = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
            self.process = subprocess.Popen([self.program, "--config", self.config, *role], **streams, **self.as_user())

    def is_running(self):
        return self.process.poll() is None

    def kill(self):
        self.process.kill()
        self.process.wait()

    def restart(self):
        self.process.terminate()
        self.process.wait(EXIT_WAIT_S)
        self.start()

    def last_words(self):
        """A fatal error is printed without the time."""
        return " ".join(line for line in self.log.read_text().splitlines()[-10:] if not line[:4].isdigit())
