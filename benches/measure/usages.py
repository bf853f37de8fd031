"""Ways to use connections other than one GET after another over HTTP/1.1, and how each generator is told them."""

from __future__ import annotations

import shutil
from dataclasses import dataclass
from pathlib import Path

from measure import generators
from measure.generators import BENCHES, Invocation, Load

BODY = "large"


@dataclass(frozen=True)
class Usage:
    """A scenario of benches/usages, and the options with which each peer does the same."""

    scenario: str
    peers: dict[str, list[str]]
    keeps_connections: bool = True

    def invoke_akrida(self, program: Path, load: Load, directory: Path) -> Invocation:
        """The scenario is copied to nginx's directory, which has the body of an upload."""
        scenario = shutil.copy(BENCHES / "usages" / self.scenario, directory)
        return generators.akrida(program, Path(scenario), load)

    def invoke_peer(self, name: str, load: Load, directory: Path) -> Invocation:
        usual = generators.peer(name, load)
        program, *options = usual.command
        own = [option.format(body=directory / BODY) for option in self.peers[name]]
        options = [option for option in options if option != "--h1"]
        return Invocation([program, *own, *options], {**usual.env, "BENCH_BODY": str(directory / BODY)})


HTTP2 = Usage("http2.yml", {"h2load": [], "oha": ["--http2"]})
STREAMS = Usage("streams.yml", {"h2load": ["-m100"], "oha": ["--http2", "-p", "100"]})
NEW_CONNECTIONS = Usage(
    "new-connections.yml",
    {"wrk": ["-H", "Connection: close"], "oha": ["--disable-keepalive"]},
    keeps_connections=False,
)
UPLOAD = Usage("upload.yml", {"wrk": ["-s", str(BENCHES / "peers/upload.lua")], "oha": ["-m", "POST", "-D", "{body}"]})
