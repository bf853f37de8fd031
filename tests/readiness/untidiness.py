"""What looks like a fault and is none. A healthy cluster gets a few of these."""

import json

from authorities import Authority
from deployment import BY_FILES
from machines import AKRIDA, WEB_PORT, block


def settings_written_otherwise(cluster, master):
    config = json.loads(master.config.read_text())
    settings = config["master"]
    settings["fault_tolerance"] = {"worker_timeout": "10000ms", "max_retries": 3}
    settings["web"]["auth_users"].reverse()
    del settings["cluster"]["encryption_key_file"]
    settings["cluster"]["encryption_key"] = (master.directory / "encryption.key").read_text()
    master.write(master.config, json.dumps(config, indent=2))
    cluster.restart(master)


def renewed_certificates(cluster, _):
    for machine in cluster.machines:
        cluster.authority.issue(machine)


def further_authority(_, master):
    master.write(master.ca, Authority("next").root + master.ca.read_text())


def secret_with_line_end(_, master):
    master.write("worker.secret", (master.directory / "worker.secret").read_text() + "\n")


def comment_in_configuration(_, master):
    master.write(master.config, "# Managed by Ansible.\n" + master.config.read_text())


def stray_files(_, master):
    master.write(master.state / master.name / "notes.txt", "Ask before deleting.")
    master.write("master.yml.orig", "master: [")


def program_installed_again(_, master):
    master.install(AKRIDA)


def other_leader(cluster, master):
    cluster.let_lead(master)


def restarted_master(cluster, master):
    cluster.restart(master)


def web_ports_closed_to_workers(cluster, _):
    block(cluster.workers, cluster.masters, WEB_PORT, "drop")


OF_FILES = settings_written_otherwise, renewed_certificates, further_authority, secret_with_line_end
OF_ALL = (
    comment_in_configuration,
    stray_files,
    program_installed_again,
    other_leader,
    restarted_master,
    web_ports_closed_to_workers,
)
# After these, a master is rightly missed for a moment.
DISRUPTIVE = settings_written_otherwise, other_leader, restarted_master


def draw_untidiness(setup, draw):
    """Returns the disruptive changes, and the others."""
    drawn = draw.sample(OF_ALL + (OF_FILES if setup in BY_FILES else ()), draw.randint(0, 5))
    return [one for one in drawn if one in DISRUPTIVE], [one for one in drawn if one not in DISRUPTIVE]
