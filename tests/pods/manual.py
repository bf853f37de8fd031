"""The code blocks of the manual's page on Kubernetes, which the tests run as they are written."""

import enum
import re

from cluster import ROOT

PAGE = ROOT / "docs/recipes/operating/kubernetes.md"


def read_blocks():
    return re.findall(r"^ *```\w*\n(.*?)^ *```$", PAGE.read_text(), re.MULTILINE | re.DOTALL)


def quote(words):
    """Returns the one command in the running text that has these words."""
    prose = re.sub(r"```.*?```", "", PAGE.read_text(), flags=re.DOTALL)
    (command,) = {span for span in re.findall(r"`([^`]+)`", prose) if words in span}
    return command


class Block(enum.Enum):
    """Each value occurs in exactly one block."""

    HELM_INSTALL = "helm install akrida"
    SIGN_IN = "port-forward service/"
    ACCOUNTS = "passwordFrom:"
    VOLUMES = "targetCaFrom:"
    ENCRYPTION_KEYS = "create secret generic akrida-keys"
    CHANGE_SECRET = "patch secret akrida-secrets"
    TLS = "make-certs.sh"
    GATE = "apply -k k8s-overlays/gate"
    LOCUSTFILE = "--set-file masters.locustfile"
    BUSY_WORKERS = "mark_busy_workers"
    IN_POD = "in_pod() {"
    LOST_VOLUME = "delete pvc data-locust-master-1 --wait=false"
    BACKUP = "cluster snapshot"
    RESTORE = "cluster restore"
    REJOIN = "cluster replace locust-master-2"

    @property
    def text(self):
        (text,) = [text for text in read_blocks() if self.value in text]
        return text

    def split(self, words):
        """Cuts before the first line with these words, where the manual tells its reader to wait."""
        start = self.text.rfind("\n", 0, self.text.index(words)) + 1
        return self.text[:start], self.text[start:]
