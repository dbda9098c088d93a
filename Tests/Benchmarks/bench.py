#!/usr/bin/env python3
"""Measures puts and ranges per second next to etcd, on one machine and in one run.

h2load (nghttp2) sends the same bytes to the leader of each cluster in turn: a put of a key of 16
bytes and a value of 256, and linearizable and serializable ranges of that key. It uses 1, 10 and
100 connections with 1, 10 and 10 streams each. Clusters have one member, then three.

The first lines of the output show that all members answer a put after they have synced their logs
(promise.py): a single member of etcd before 3.5.5 did not.

Prints the median of the rounds for each cluster, and the median of the ratios of the rounds. The
exit code is not 0 if a request fails, or if a put is missing in the store afterwards.

usage: bench.py [--rounds N] [--seconds S] [--members 1,3] [--loads 1x1,10x10,100x10]
                [--operations put,range,serializable]
"""

import argparse
import os
import re
import shutil
import statistics
import subprocess
import sys
import tempfile

from cluster import PROGRAM, Cluster, etcd_name, etcd_program
from operations import OPERATIONS, Operation
from promise import DELAY_SECONDS, seconds_of_a_put

# Requests of the first run for each load, which tells how many requests a round needs.
PROBE_REQUESTS = {"1x1": 200, "10x10": 2000, "100x10": 4000}


def load(
    cluster: Cluster,
    operation: Operation,
    shape: str,
    requests: int,
    folder: str,
    more: list[str] | None = None,
) -> float:
    """Sends requests to the leader, and returns how many it has answered per second.

    `more` has further flags of h2load.
    """
    connections, streams = shape.split("x")
    path = os.path.join(folder, "body")
    with open(path, "wb") as file:
        file.write(operation.body)
    flags = ["-n", str(requests), "-c", connections, "-m", streams, "-t", "1", "-d", path]
    headers = ["-H", "content-type: application/grpc", "-H", "te: trailers", *cluster.headers]
    # By default h2load also offers HTTP/1.1, which the server would choose.
    protocol = ["--npn-list=h2"] if cluster.trust else []
    url = f"{cluster.url(cluster.leader())}/etcdserverpb.KV/{operation.method}"
    done = subprocess.run(
        ["h2load", *flags, *(more or []), *protocol, *headers, url], capture_output=True, text=True
    )
    finished = re.search(r"finished in .*, ([\d.]+) req/s", done.stdout)
    succeeded = re.search(r"(\d+) succeeded, 0 failed, 0 errored", done.stdout)
    if not finished or not succeeded or int(succeeded[1]) != requests:
        sys.exit(f"bench: h2load failed at {url}:\n{done.stdout}{done.stderr}")
    return float(finished[1])


def measure(
    cluster: Cluster, operation: Operation, shape: str, requests: int, folder: str
) -> float:
    """Returns the requests per second of one run, after which all puts must be in the store."""
    before = cluster.revision() if operation.writes else 0
    rate = load(cluster, operation, shape, requests, folder)
    if operation.writes and cluster.revision() - before != requests:
        sys.exit(f"bench: {cluster.name} has not stored every put")
    return rate


def compare(
    clusters: list[Cluster],
    operation: Operation,
    shape: str,
    options: argparse.Namespace,
    folder: str,
) -> dict[str, list[float]]:
    """Returns the requests per second of every round by the names of the clusters."""
    sizes = {}
    for cluster in clusters:
        connections = int(shape.split("x")[0])
        probe = max(connections, PROBE_REQUESTS.get(shape, 2000) // operation.weight)
        rate = measure(cluster, operation, shape, probe, folder)
        sizes[cluster.name] = max(connections, int(rate * options.seconds))
    rates: dict[str, list[float]] = {cluster.name: [] for cluster in clusters}
    for number in range(options.rounds):
        # The order changes from round to round, so that each cluster comes after different ones.
        for cluster in clusters if number % 2 == 0 else reversed(clusters):
            rate = measure(cluster, operation, shape, sizes[cluster.name], folder)
            rates[cluster.name].append(rate)
    return rates


def print_promises(clusters: list[Cluster], count: int) -> None:
    """Prints for each cluster whether a put waits for the disk."""
    for cluster in clusters:
        seconds = seconds_of_a_put(cluster.processes, cluster.leader())
        if seconds is None:
            print("syncs can't be delayed here: it is not known who waits for them")
            return
        verdict = "waits" if seconds >= DELAY_SECONDS else "DOES NOT WAIT for its disk"
        print(
            f"{count:>7} put while a sync takes {DELAY_SECONDS} s longer: {seconds:.2f} s,"
            f" {cluster.name} {verdict}",
            flush=True,
        )


def print_row(
    count: int, operation: str, shape: str, names: list[str], rates: dict[str, list[float]]
) -> None:
    """Prints the medians of an operation, and the ratios to the clusters in `names`."""
    ours = rates["configsync"]
    cells = []
    for name in names:
        if name not in rates:
            cells.append(f"{'':>18}")
            continue
        ratio = statistics.median(o / t for o, t in zip(ours, rates[name], strict=True))
        cells.append(f"{statistics.median(rates[name]):>10.0f}/s {ratio:>5.2f}")
    row = f"{count:>7} {operation:<13} {shape:<7} {statistics.median(ours):>10.0f}/s"
    print(row + "".join(cells), flush=True)


def run(count: int, programs: list[tuple[str, str]], options: argparse.Namespace) -> None:
    """Measures clusters of `count` members: one of each etcd, and one of configsync."""
    folder = tempfile.mkdtemp()
    clusters: list[Cluster] = []
    try:
        for name, program in programs:
            clusters.append(Cluster(name, [program], count, folder))
        clusters.append(Cluster("configsync", [PROGRAM, "server"], count, folder))
        print_promises(clusters, count)
        for operation in options.operations.split(","):
            for shape in options.loads.split(","):
                rates = compare(clusters, OPERATIONS[operation], shape, options, folder)
                print_row(count, operation, shape, [name for name, _ in programs], rates)
    finally:
        for cluster in clusters:
            cluster.stop()
        shutil.rmtree(folder)


def main() -> None:
    """Measures clusters of each size that the arguments ask for."""
    parser = argparse.ArgumentParser(description="Measures puts and ranges next to etcd.")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=1.5, help="length of one round")
    parser.add_argument("--members", default="1,3")
    parser.add_argument("--loads", default="1x1,10x10,100x10", help="connections x streams")
    parser.add_argument("--operations", default=",".join(OPERATIONS))
    options = parser.parse_args()
    if not shutil.which("h2load"):
        sys.exit("bench: h2load is not installed; run 'make setup'")
    etcd = etcd_program()
    programs = [(etcd_name(etcd), etcd)]
    print(
        f"{'members':>7} {'operation':<13} {'load':<7} {'configsync':>12}"
        + "".join(f"{name:>12} ratio" for name, _ in programs)
    )
    for count in options.members.split(","):
        run(int(count), programs, options)


if __name__ == "__main__":
    main()
