"""Creates the certificates of the tests' TLS servers and clients."""

import shutil
import subprocess

LOCAL = "DNS:localhost,IP:127.0.0.1"


def create_certificates(directory):
    """Writes NAME.pem, NAME.key and NAME.both for each name, and `hashed`, a directory with the authority."""

    def openssl(arguments):
        subprocess.run(["openssl", *arguments.split()], cwd=directory, check=True, capture_output=True)

    def create(name, names=LOCAL, subject="localhost", curve="P-256", days=2, signer="-CA ca.pem -CAkey ca.key"):
        extensions = [f"subjectAltName={names}"] if names else ["basicConstraints=CA:FALSE"]
        if name == "ca":
            extensions += ["basicConstraints=critical,CA:TRUE", "keyUsage=keyCertSign,digitalSignature"]
        (directory / "extensions").write_text("\n".join(extensions))
        key = f"-newkey ec -pkeyopt ec_paramgen_curve:{curve} -nodes -keyout {name}.key"
        openssl(f"req -new {key} -subj /CN={subject} -out request")
        openssl(f"x509 -req -in request {signer} -days {days} -extfile extensions -out {name}.pem")
        parts = [(directory / f"{name}.{suffix}").read_text() for suffix in ("pem", "key")]
        (directory / f"{name}.both").write_text("".join(parts))

    (directory / "hashed").mkdir(parents=True)
    create("ca", subject="authority", signer="-signkey ca.key")
    create("valid")
    create("client", subject="client")
    create("other", names="DNS:other.invalid", subject="other.invalid")
    create("no_names", names=None)
    create("p521", curve="P-521")
    create("expired", days=-1)
    create("self_signed", signer="-signkey self_signed.key")
    shutil.copy(directory / "ca.pem", directory / "hashed")
    openssl("rehash hashed")
