"""Starts each test process in a session of its own, so that none of its children outlives it."""

import contextlib
import os
import signal
import subprocess
from pathlib import Path

# Time between SIGTERM and SIGKILL, in which a test can stop its servers.
GRACE_SECONDS = 5


def end(leader: subprocess.Popen[bytes]) -> None:
    """Ends a session. Tests start their programs in separate process groups of it."""
    if leader.poll() is None:
        with contextlib.suppress(ProcessLookupError, subprocess.TimeoutExpired):
            os.killpg(leader.pid, signal.SIGTERM)
            leader.wait(GRACE_SECONDS)
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(ProcessLookupError):
            if os.getsid(int(process.name)) == leader.pid:
                os.kill(int(process.name), signal.SIGKILL)
    leader.wait()
