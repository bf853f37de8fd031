"""Creates the certificates of the tests' TLS servers and clients."""

import shutil
import subprocess

LOCAL = "DNS:localhost,IP:127.0.0.1"
EC = "ec -pkeyopt ec_paramgen_curve:P-256"
AUTHORITY = ("basicConstraints=critical,CA:TRUE", "keyUsage=keyCertSign,cRLSign,digitalSignature")
BY_INTERMEDIATE = "-CA intermediate.pem -CAkey intermediate.key"
REVOKING = "ca -config revoking -cert ca.pem -keyfile ca.key -md sha256"


def create_certificates(directory):
    """Writes NAME.pem, NAME.key and NAME.both for each name, and `hashed`, a directory with the authority."""

    def openssl(arguments):
        subprocess.run(["openssl", *arguments.split()], cwd=directory, check=True, capture_output=True)

    def join(name, *parts):
        (directory / name).write_text("".join((directory / part).read_text() for part in parts))

    def create(name, names=LOCAL, subject="localhost", key=EC, days=2, signer="-CA ca.pem -CAkey ca.key", more=()):
        extensions = [f"subjectAltName={names}" if names else "basicConstraints=CA:FALSE", *more]
        (directory / "extensions").write_text("\n".join(extensions))
        key = f"-newkey {key} -nodes -keyout {name}.key"
        openssl(f"req -new {key} -subj /CN={subject} -out request")
        openssl(f"x509 -req -in request {signer} -days {days} -extfile extensions -out {name}.pem")
        join(f"{name}.both", f"{name}.pem", f"{name}.key")

    (directory / "hashed").mkdir(parents=True)
    create("ca", subject="authority", signer="-signkey ca.key", more=AUTHORITY)
    create("valid")
    create("client", subject="client")
    create("other", names="DNS:other.invalid", subject="other.invalid")
    create("no_names", names=None)
    create("p521", key=EC.replace("256", "521"))
    create("expired", days=-1)
    create("self_signed", signer="-signkey self_signed.key")
    create("rsa", key="rsa:2048")
    create("lax", more=["authorityKeyIdentifier=none"])
    create("for_clients", more=["extendedKeyUsage=clientAuth"])
    create("intermediate", subject="intermediate", more=AUTHORITY)
    create("without_chain", signer=BY_INTERMEDIATE)
    join("chained.pem", "without_chain.pem", "intermediate.pem")
    join("chained.key", "without_chain.key")
    openssl("pkey -in client.key -aes256 -passout pass:secret -out encrypted.key")
    create("revoked")
    (directory / "revoking").write_text("[ca]\ndefault_ca=own\n[own]\ndatabase=index")
    (directory / "index").touch()
    openssl(f"{REVOKING} -revoke revoked.pem")
    openssl(f"{REVOKING} -gencrl -crldays 2 -out revocations.pem")
    shutil.copy(directory / "ca.pem", directory / "hashed")
    openssl("rehash hashed")
