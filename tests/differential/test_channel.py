"""The socket between a Python process and its parent, when the parent closes it first."""

import socket
import subprocess
import sys

import pytest
from execution import HERE
from projects import WAIT_S

# Like Locust, it has a greenlet that never ends, so gevent cannot tell that a wait is endless.
CHILD = """
import gevent
from akrida_runtime.channel import Channel
gevent.spawn(gevent.sleep, 1e6)
channel = Channel(0)
"""


@pytest.mark.parametrize(
    ("code", "exit_code"),
    [("for _ in range(2): channel.emit('error', 'text'); channel.flush()", 0), ("next(channel.receive())", 1)],
    ids=["writing", "reading"],
)
def test_the_process_ends_without_a_traceback(code, exit_code):
    parent, child = socket.socketpair()
    with child:
        # With unread bytes, closing resets the connection.
        child.sendall(b"unread")
        parent.close()
        command, sources = [sys.executable, "-B", "-c", CHILD + code], HERE.parents[1] / "crates/locust/python"
        ended = subprocess.run(command, cwd=sources, stdin=child, capture_output=True, text=True, timeout=WAIT_S)
    assert (ended.returncode, ended.stderr) == (exit_code, "")
