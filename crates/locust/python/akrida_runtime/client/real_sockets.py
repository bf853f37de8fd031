"""Code that uses the socket of a response needs a real one, which must be known before the request is sent."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

from ..local_modules import local_modules
from .link import link

# As an attribute, or as its name for `getattr`.
RAW_RESPONSE = re.compile(rb"""[."'](raw|_response)\b""")
SOCKET = re.compile(rb"""[."'](_?sock|fileno)\b""")


def provide_for(environment: Any) -> None:
    """Leaves all requests to Python's own connections if a file of the project names such a socket."""
    files = getattr(environment, "parsed_locustfiles", None) or environment.parsed_options.locustfile.split(",")
    for file in filter(Path.is_file, map(Path, files + local_modules(files))):
        source = file.read_bytes() if file.suffix == ".py" else b""
        if RAW_RESPONSE.search(source) and SOCKET.search(source):
            link.shut(f"{file.name} uses the socket of a response")
