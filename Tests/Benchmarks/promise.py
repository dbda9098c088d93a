"""Finds out whether a cluster answers a put before its log is on the disk.

strace delays every fdatasync of all members, so a server that waits for its disk answers no sooner.
A single member of etcd before 3.5.5 and 3.4.21 does not wait (etcd-io/etcd issue 14370).
"""

import os
import shutil
import subprocess
import time

DELAY_SECONDS = 0.3
# A put may wait for the sync of an earlier write. The fastest of several puts does not.
ATTEMPTS = 3


def seconds_of_a_put(processes: list[subprocess.Popen[bytes]], endpoint: str) -> float | None:
    """Returns the time of the fastest put while each sync takes `DELAY_SECONDS` longer.

    Returns None if strace is missing or can't be attached.
    """
    if not shutil.which("strace"):
        return None
    tracers = [slow_down(process) for process in processes]
    # Gives strace the time to attach to all threads.
    time.sleep(1)
    try:
        if any(tracer.poll() is not None for tracer in tracers):
            return None
        return min(time_put(endpoint) for _ in range(ATTEMPTS))
    finally:
        for tracer in tracers:
            tracer.terminate()
        for tracer in tracers:
            tracer.wait()


def slow_down(process: subprocess.Popen[bytes]) -> subprocess.Popen[bytes]:
    """Starts strace, which delays each sync of a process until it is terminated."""
    delay = f"inject=fdatasync:delay_enter={int(DELAY_SECONDS * 1e6)}"
    flags = ["-f", "-q", "-o", "/dev/null", "-e", "trace=fdatasync", "-e", delay]
    return subprocess.Popen(
        ["strace", *flags, "-p", str(process.pid)],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    )


def time_put(endpoint: str) -> float:
    """Returns the seconds that a put takes, then waits until its syncs are over."""
    begin = time.monotonic()
    subprocess.run(
        ["etcdctl", "--endpoints", endpoint, "put", "/promise", "kept"],
        check=True,
        stdout=subprocess.DEVNULL,
        env={**os.environ, "ETCDCTL_API": "3"},
    )
    seconds = time.monotonic() - begin
    time.sleep(4 * DELAY_SECONDS)
    return seconds
