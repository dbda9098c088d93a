#!/usr/bin/env python3
"""Measures what idle consumers cost three members with TLS.

Each consumer is a process of `render` that knows all endpoints. With --former, the members and
consumers of that program are measured too.
"""

import argparse
import os
import re
import resource
import ssl
import subprocess
import sys
import tempfile
import time
import urllib.request
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from cluster import PROGRAM, Cluster
from security import certificate
from soak_usage import usage_of

# Number of consumers that start together, and the seconds that they may take.
BATCH = 20
START_TIMEOUT = 120
# Seconds from the last start to the measurement.
SETTLE_TIME = 10


@dataclass
class Sample:
    """The totals of all members at one moment."""

    time: float
    requests: float
    cpu_seconds: float
    memory_kib: int


def sample(cluster: Cluster, folder: str) -> Sample:
    """Reads the members' metrics and resources."""
    trust = ssl.create_default_context(cafile=f"{folder}/ca.pem")
    result = Sample(time=time.monotonic(), requests=0, cpu_seconds=0, memory_kib=0)
    for endpoint, process in zip(cluster.endpoints, cluster.processes, strict=True):
        with urllib.request.urlopen(f"{cluster.url(endpoint)}/metrics", context=trust) as answer:
            metrics = answer.read().decode()
        counts = re.findall(r"^grpc_server_started_total.* (\S+)$", metrics, re.MULTILINE)
        result.requests += sum(map(float, counts))
        fields = Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()
        result.cpu_seconds += (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
        result.memory_kib += usage_of(process.pid, client_ports=[]).anonymous_kib
    return result


def start_consumers(command: list[str], count: int, folder: str, stack: ExitStack) -> None:
    """Starts the consumers, and returns when each has written its file."""
    for first in range(0, count, BATCH):
        files = [Path(folder, f"{index}.json") for index in range(first, min(count, first + BATCH))]
        for file in files:
            arguments = [*command, "--out", str(file)]
            process = stack.enter_context(subprocess.Popen(arguments, stderr=subprocess.DEVNULL))
            stack.callback(process.kill)
        deadline = time.monotonic() + START_TIMEOUT
        while not all(file.exists() for file in files):
            if time.monotonic() > deadline:
                sys.exit(f"bench: only {first} consumers have started")
            time.sleep(0.1)


def measure(program: str, count: int, seconds: int) -> str:
    """Returns the figures for one program's members and consumers."""
    with ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        trust = ["--cacert", f"{folder}/ca.pem"]
        cluster = Cluster("idle", [program, "server", *certificate(folder)], 3, folder, trust)
        stack.callback(cluster.stop)
        cluster.leader()
        flags = ["--endpoints", ",".join(map(cluster.url, cluster.endpoints)), *trust]
        put = [program, "put", *flags, "/bench/key", "1"]
        subprocess.run(put, check=True, stdout=subprocess.DEVNULL)
        start = sample(cluster, folder)
        time.sleep(SETTLE_TIME)
        empty = sample(cluster, folder)
        command = [program, "render", *flags, "--prefix", "/bench/", "--format", "json"]
        start_consumers(command, count, folder, stack)
        time.sleep(SETTLE_TIME)
        first = sample(cluster, folder)
        time.sleep(seconds)
        last = sample(cluster, folder)
    elapsed = last.time - first.time
    requests = (last.requests - first.requests) / elapsed / count
    cores = (last.cpu_seconds - first.cpu_seconds) / elapsed
    alone = (empty.cpu_seconds - start.cpu_seconds) / (empty.time - start.time)
    return (
        f"{requests:.2f} requests per consumer and second; the members use {cores:.1%} of a core "
        f"({alone:.1%} without consumers), and "
        f"{(last.memory_kib - empty.memory_kib) / count:.0f} KiB per consumer"
    )


def main() -> None:
    """Prints the figures."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--consumers", type=int, default=1000)
    parser.add_argument("--seconds", type=int, default=30)
    parser.add_argument("--former", metavar="PROGRAM")
    options = parser.parse_args()
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    print(f"current: {measure(PROGRAM, options.consumers, options.seconds)}", flush=True)
    if options.former:
        print(f"former: {measure(options.former, options.consumers, options.seconds)}")


if __name__ == "__main__":
    main()
