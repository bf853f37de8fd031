"""What operators and their machines get wrong. Each function breaks a running cluster in one way."""

import os
import secrets
import shutil
import time
from dataclasses import dataclass

from authorities import Authority, make_key
from deployment import BY_FILES, SETUPS
from machines import LINK_PORT, RELEASED, WEB_PORT, block, run

# Long enough for a node to load the certificate while it is valid.
SHORT_LIFE_S = 8
ACTIONS = "drop", "reject with tcp reset"
FAULTS = {}


@dataclass
class Culprit:
    """One problem must name one of the machines, and match the pattern."""

    machines: list
    pattern: str


def fault(setups=SETUPS, *, variants=(None,), is_before_start=False, needs_release=False):
    def register(apply):
        apply.setups, apply.variants = setups, variants
        apply.is_before_start, apply.needs_release = is_before_start, needs_release
        FAULTS[apply.__name__] = apply
        return apply

    return register


def restart_if(variant, machine):
    """Otherwise the change waits on the disk for the next restart."""
    if variant == "in effect":
        machine.restart()


@fault(variants=("on disk", "in effect"))
def encryption_key(cluster, draw, variant):
    master = draw.choice(cluster.masters)
    # A running master would save the old key under the new one.
    if variant == "in effect":
        master.kill()
    master.write("encryption.key", secrets.token_hex(32))
    restart_if(variant, master)
    return Culprit([master], "encrypt")


@fault(BY_FILES, variants=("in effect", "on disk"))
def worker_secret(cluster, draw, variant):
    master = draw.choice(cluster.masters)
    master.write("worker.secret", secrets.token_hex(32))
    restart_if(variant, master)
    return Culprit([master], "worker_secret")


@fault(BY_FILES, variants=("worker", "master"))
def expired_certificate(cluster, draw, variant):
    machine = draw.choice(cluster.workers if variant == "worker" else cluster.masters)
    cluster.authority.issue(machine, until_s=SHORT_LIFE_S)
    time.sleep(SHORT_LIFE_S + 1)
    return Culprit([machine], "expire")


@fault(("intermediate CA",), variants=("workers", "one master"))
def expired_intermediate(cluster, draw, variant):
    machines = cluster.workers if variant == "workers" else [draw.choice(cluster.followers())]
    cluster.authority.certify(SHORT_LIFE_S)
    for machine in machines:
        cluster.authority.issue(machine)
    time.sleep(SHORT_LIFE_S + 1)
    return Culprit(machines, "expire")


@fault(BY_FILES, variants=("host", "key", "CA", "not yet valid", "only for servers"))
def wrong_renewal(cluster, draw, variant):
    master = draw.choice(cluster.masters)
    options = {
        "host": {"host": "127.0.7.99"},
        "not yet valid": {"from_s": 7200},
        "only for servers": {"usage": "serverAuth"},
    }
    (Authority("other") if variant == "CA" else cluster.authority).issue(master, **options.get(variant, {}))
    if variant == "key":
        master.write(master.key, make_key())
    return Culprit([master], "certificate")


@fault(variants=("key of root", "certificate removed", "other CA", "CA removed", "certificate cut short"))
def certificate_file(cluster, draw, variant):
    master = draw.choice(cluster.masters)
    if variant == "key of root":
        os.chown(master.key, 0, 0)
    elif variant == "other CA":
        master.write(master.ca, Authority("other").root)
    elif variant == "certificate cut short":
        master.write(master.certificate, master.certificate.read_text()[:300])
    else:
        (master.ca if variant == "CA removed" else master.certificate).unlink()
    return Culprit([master], r"certificate|\.pem")


@fault(BY_FILES, variants=("on disk", "in effect"))
def other_password(cluster, draw, variant):
    master = draw.choice(cluster.followers())
    master.edit(cluster.password, secrets.token_hex(12))
    restart_if(variant, master)
    return Culprit([master], "auth_users")


@fault(BY_FILES, variants=("in effect", "on disk"))
def other_timeout(cluster, draw, variant):
    master = draw.choice(cluster.masters)
    master.edit('"10s"', draw.choice(('"2s"', '"30s"')))
    restart_if(variant, master)
    return Culprit([master], "worker_timeout")


@fault(variants=("typo", "removed", "key removed", "of root", "empty"))
def broken_configuration(cluster, draw, variant):
    master = draw.choice(cluster.masters)
    if variant == "typo":
        master.edit("data_dir", "datadir")
    elif variant == "of root":
        os.chown(master.config, 0, 0)
    elif variant == "empty":
        master.write(master.config, "")
    else:
        (master.config if variant == "removed" else master.directory / "encryption.key").unlink()
    return Culprit([master], r"master\.yml")


@fault(variants=("bind", "log file", "data_dir", "web host"))
def valid_but_wrong_configuration(cluster, draw, variant):
    master = draw.choice(cluster.masters)
    is_json = cluster.setup in BY_FILES
    if variant == "data_dir":
        master.edit(f'{master.state}"', f'{master.directory}/data"')
    elif variant == "log file":
        start, file = '"master": {' if is_json else "\nmaster:", master.directory.parent / "logs/master.log"
        master.edit(start, f'{start}\n  "logging": {{ "file": "{file}" }}{"," if is_json else ""}')
    else:
        key = variant.split()[0]
        start = f'"{key}": {{\n      "host": ' if is_json else f"{key}:\n    host: "
        master.edit(f'{start}"{master.host}"', f'{start}"127.0.0.1"')
    return Culprit([master], {"log file": "log", "web host": "web"}.get(variant, variant))


@fault(variants=("configuration", "key", "certificate removed"))
def worker_files(cluster, draw, variant):
    worker = draw.choice(cluster.workers)
    if variant == "configuration":
        worker.edit("data_dir", "datadir")
    elif variant == "key":
        worker.write(worker.key, make_key())
    else:
        worker.certificate.unlink()
    return Culprit([worker], r"worker\.yml" if variant == "configuration" else "certificate")


@fault(variants=("all connections", "new connections"))
def worker_reaches_only_leader(cluster, draw, variant):
    worker = draw.choice(cluster.workers)
    block([worker], cluster.followers(), LINK_PORT, draw.choice(ACTIONS), only_new=variant == "new connections")
    return Culprit([worker], "connect")


@fault(variants=("new connections", "all connections"))
def followers_apart(cluster, draw, variant):
    followers = cluster.followers()
    block(followers, followers, LINK_PORT, draw.choice(ACTIONS), only_new=variant == "new connections")
    return Culprit(followers, "connect")


@fault(variants=("new connections", "all connections"))
def web_port_closed(cluster, draw, variant):
    master = draw.choice(cluster.masters)
    block(cluster.masters, [master], WEB_PORT, draw.choice(ACTIONS), only_new=variant == "new connections")
    return Culprit([master], "web port")


@fault(variants=("all", "workers", "masters"))
def no_new_connections(cluster, draw, variant):
    master = draw.choice(cluster.masters)
    callers = {"all": cluster.machines, "workers": cluster.workers, "masters": cluster.masters}[variant]
    block(callers, [master], LINK_PORT, draw.choice(ACTIONS), only_new=True)
    return Culprit([master], "connect")


@fault(variants=("bytes", "inodes"))
def disk_full(cluster, draw, variant):
    master = draw.choice(cluster.masters)
    disk = os.statvfs(master.state)
    used = {
        "bytes": f"size={(disk.f_blocks - disk.f_bfree) * disk.f_frsize}",
        "inodes": f"nr_inodes={disk.f_files - disk.f_ffree}",
    }
    run("mount", "-o", f"remount,{used[variant]}", master.state)
    return Culprit([master], "free|space|full")


@fault(variants=("log of root", "read-only", "directory of root"))
def data_not_writable(cluster, draw, variant):
    master = draw.choice(cluster.masters)
    data = master.state / master.name
    if variant == "read-only":
        run("mount", "--bind", "-o", "ro", data, data)
    else:
        os.chown(data / "log.redb" if variant == "log of root" else data, 0, 0)
    return Culprit([master], "write|denied|read-only")


@fault(variants=("directory", "log"))
def data_removed(cluster, draw, variant):
    master = draw.choice(cluster.masters)
    (master.state / master.name / "log.redb").unlink()
    if variant == "directory":
        shutil.rmtree(master.state / master.name)
    return Culprit([master], r"log\.redb|data directory")


@fault(BY_FILES, variants=("master", "worker"), is_before_start=True, needs_release=True)
def earlier_version(cluster, draw, variant):
    # Not the preferred leader: it would have no readiness to show.
    machine = draw.choice(cluster.masters[1:] if variant == "master" else cluster.workers)
    machine.install(RELEASED)
    return Culprit([machine], r"old|0\.4\.0")


@fault(needs_release=True)
def downgraded_program(cluster, draw, _):
    master = draw.choice(cluster.masters)
    master.install(RELEASED)
    return Culprit([master], r"0\.4\.0")
