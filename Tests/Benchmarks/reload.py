#!/usr/bin/env python3
"""Measures the Swift library: the time until a swap, a read, and many clients of one member.

With --kill-leaders it checks instead that 32 readers see only whole revisions while the leader is
killed again and again.

usage: reload.py [--clients N] [--kill-leaders SECONDS] [--clients-program PATH]
"""

import argparse
import re
import resource
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from cluster import PROGRAM, Cluster
from runs import built_program

KILL_SECONDS = 5
# Time after the readers' own in which the last commit must have arrived.
PATIENCE = 120


@contextmanager
def running(
    program: str, mode: str, number: int, members: int
) -> Iterator[tuple[Cluster, subprocess.Popen[str]]]:
    """Runs a new cluster, and the clients' program against it."""
    with tempfile.TemporaryDirectory() as folder:
        cluster = Cluster("reload", [PROGRAM, "server"], members, folder)
        try:
            cluster.leader()
            command = [program, mode, ",".join(cluster.endpoints), str(number)]
            with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as clients:
                try:
                    yield cluster, clients
                finally:
                    clients.kill()
        finally:
            cluster.stop()


def finish(clients: subprocess.Popen[str]) -> None:
    """Prints the clients' result, and ends the benchmark if they have failed."""
    print(clients.communicate(timeout=PATIENCE)[0], end="", flush=True)
    if clients.returncode != 0:
        sys.exit(f"bench: the clients have ended with {clients.returncode}")


def peak_mebibytes(process: int) -> int:
    """Returns the most memory that a process has had."""
    return int(re.findall(r"VmHWM:\s+(\d+)", Path(f"/proc/{process}/status").read_text())[0]) >> 10


def kill_leaders(program: str, seconds: int) -> None:
    """Kills the leader by SIGKILL every few seconds, and starts it again once another one leads."""
    with running(program, "readers", seconds, members=3) as (cluster, clients):
        start, moments = time.monotonic(), range(KILL_SECONDS, seconds + 1, KILL_SECONDS)
        for moment in moments:
            time.sleep(max(0, start + moment - time.monotonic()))
            index = cluster.endpoints.index(cluster.leader())
            leader = cluster.processes[index]
            leader.kill()
            leader.wait()
            time.sleep(KILL_SECONDS / 2)
            cluster.processes[index] = subprocess.Popen(leader.args)
        print(f"{len(moments)} leaders killed in {time.monotonic() - start:.0f} s")
        finish(clients)


def measure(program: str, count: int) -> None:
    """Prints all figures."""
    for mode, number, members in [("latency", 1000, 3), ("reads", 500, 1)]:
        with running(program, mode, number, members) as (_, clients):
            finish(clients)
    for mode, title in [("clients", "with records"), ("silent-clients", "without records")]:
        with running(program, mode, count, members=1) as (cluster, clients):
            result = clients.stdout.readline().strip() if clients.stdout else ""
            if not result:
                sys.exit("bench: the clients have ended without a result")
            member, own = peak_mebibytes(cluster.processes[0].pid), peak_mebibytes(clients.pid)
            print(f"{title}: {result}; member {member} MiB, clients {own} MiB", flush=True)


def main() -> None:
    """Measures, or checks the readers."""
    parser = argparse.ArgumentParser(description="Measures the Swift library.")
    parser.add_argument("--clients", type=int, default=3_000)
    parser.add_argument("--kill-leaders", type=int, metavar="SECONDS")
    parser.add_argument("--clients-program", help="another build of reload-bench")
    options = parser.parse_args()
    program = options.clients_program or built_program("reload-bench")
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    if options.kill_leaders:
        kill_leaders(program, options.kill_leaders)
    else:
        measure(program, options.clients)


if __name__ == "__main__":
    main()
