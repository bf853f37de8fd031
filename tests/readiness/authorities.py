"""An operator's own certificate authority. Unlike scripts/make-certs.sh, it can set dates to the second."""

import time

from machines import DISKS, run

YEAR_S = 365 * 24 * 3600
# `openssl ca` is the only command of OpenSSL 3.0 that takes dates.
CONFIGURATION = """
[ca]
default_ca = own
[own]
database = index
new_certs_dir = .
rand_serial = yes
unique_subject = no
default_md = sha256
copy_extensions = copy
policy = policy
[policy]
commonName = supplied
"""
OF_AUTHORITY = "basicConstraints=critical,CA:TRUE", "keyUsage=critical,keyCertSign,cRLSign"
OF_NODE = "basicConstraints=critical,CA:FALSE", "keyUsage=critical,digitalSignature"


def format_time(from_now_s):
    return time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + from_now_s))


def make_key():
    return run("openssl", "genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256")


class Authority:
    def __init__(self, name, parent=None):
        self.name, self.parent, self.directory = name, parent, DISKS / f"authority-{name}"
        self.directory.mkdir()
        self.key = make_key()
        for file, text in {"openssl.cnf": CONFIGURATION, "index": "", "ca.key": self.key}.items():
            (self.directory / file).write_text(text)
        self.certify()

    def certify(self, lifetime_s=10 * YEAR_S):
        """Makes this authority's own certificate. Its key stays, so what it has signed stays valid."""
        own = (self.parent or self).sign(self.name, self.key, OF_AUTHORITY, -YEAR_S, lifetime_s)
        (self.directory / "ca.pem").write_text(own)
        self.root, self.chain = (self.parent.root, own) if self.parent else (own, "")

    def sign(self, name, key, extensions, from_s, until_s):
        (self.directory / "subject.key").write_text(key)
        added = [word for extension in extensions for word in ("-addext", extension)]
        request = f"openssl req -new -key subject.key -subj /CN={name} -out request"
        run(*request.split(), *added, cwd=self.directory)
        issuer = "-selfsign" if key == self.key else "-cert ca.pem"
        dates = f"-startdate {format_time(from_s)} -enddate {format_time(until_s)}"
        command = f"openssl ca -batch -notext -config openssl.cnf -keyfile ca.key -in request {issuer} {dates}"
        return run(*command.split(), cwd=self.directory)

    def issue(self, machine, *, host=None, from_s=-3600, until_s=YEAR_S, usage="serverAuth,clientAuth"):
        """Gives a machine a new key and chain."""
        names = f"DNS:{machine.name}" + (f",IP:{host or machine.host}" if machine.is_master else "")
        key, extensions = make_key(), (*OF_NODE, f"extendedKeyUsage={usage}", f"subjectAltName={names}")
        chain = self.sign(machine.name, key, extensions, from_s, until_s) + self.chain
        machine.write(machine.key, key)
        machine.write(machine.certificate, chain)
