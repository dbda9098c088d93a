"""Runs a server until it ends, or until standard input closes.

The server has its own process group. If standard input closes, the script ends the whole group.

usage: server_process.py PROGRAM [ARGUMENT...]
"""

import contextlib
import os
import signal
import subprocess
import sys
import threading


def end_with_input(server: subprocess.Popen[bytes]) -> None:
    """Waits until standard input closes, then ends the server's group within three seconds."""
    while os.read(0, 4096):
        pass
    with contextlib.suppress(OSError, subprocess.TimeoutExpired):
        os.killpg(server.pid, signal.SIGTERM)
        server.wait(timeout=3)
    with contextlib.suppress(OSError):
        os.killpg(server.pid, signal.SIGKILL)


def main() -> None:
    """Starts the server, and ends with its exit code."""
    # A child process inherits blocked signals, and the thread that started this one may block some.
    signal.pthread_sigmask(signal.SIG_SETMASK, [])
    server = subprocess.Popen(sys.argv[1:], stdin=subprocess.DEVNULL, start_new_session=True)
    threading.Thread(target=end_with_input, args=(server,), daemon=True).start()
    sys.exit(server.wait() & 0xFF)


main()
