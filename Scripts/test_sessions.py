"""Starts each test process in a session of its own, so that none of its children outlives it."""

import contextlib
import os
import signal
import subprocess
from pathlib import Path

# Time between SIGTERM and SIGKILL, in which a test can stop its servers.
GRACE_SECONDS = 5


def send(number: int, session: int) -> None:
    """Signals every process of a session. Tests start their programs in separate process groups."""
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(ProcessLookupError):
            if os.getsid(int(process.name)) == session:
                os.kill(int(process.name), number)


def end(leader: subprocess.Popen[bytes]) -> None:
    """Ends whatever is left of a session."""
    if leader.poll() is None:
        send(signal.SIGTERM, leader.pid)
        with contextlib.suppress(subprocess.TimeoutExpired):
            leader.wait(GRACE_SECONDS)
    send(signal.SIGKILL, leader.pid)
    leader.wait()
