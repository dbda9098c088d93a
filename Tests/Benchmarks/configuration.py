#!/usr/bin/env python3
"""Measures what services and commits do to a store of configuration, next to etcd and in one run.

One member of each program gets 100,000 keys of 256 bytes. h2load then reads the configuration of a
service (a prefix of 100 or 1,000 keys) and applies commits (a transaction of 100 or 10,000 puts).
Three members of each program get single puts and reads. The table also has the median time of a
lone put and of a lone read on one member.

Prints for each row the medians of the rounds, the median of their ratios, and the smallest and the
largest ratio. A ratio above 1 means that configsync is faster. Then all of it comes again, for
clients that use TLS and the token of a user.

usage: configuration.py [--rounds N] [--seconds S] [--keys N] [--protection none,full]
"""

import argparse
import os
import shutil
import statistics
import sys
import tempfile

from bench import compare, load, print_promises
from cluster import PROGRAM, Cluster, etcd_name, etcd_program
from operations import CONFIGURATION, OPERATIONS, Operation, frame, transaction
from security import certificate, protect

# The operations of etcd's largest transaction here, and room for the versions that the rounds make.
LIMITS = ["--max-txn-ops=10000", "--quota-backend-bytes=8589934592"]
ROWS = [
    (1, "100 keys", "10x10"),
    (1, "1,000 keys", "10x2"),
    (1, "100 puts", "10x10"),
    (1, "10,000 puts", "1x1"),
    (1, "put", "10x10"),
    (3, "put", "100x10"),
    (3, "range", "100x10"),
    (3, "serializable", "100x10"),
]


def fill(cluster: Cluster, keys: int, folder: str) -> None:
    """Puts 1,000 keys of the service 0, and 100 keys of each service from 10 on."""
    for first in range(0, keys, 100):
        service, start = (0, first) if first < 1000 else (first // 100, 0)
        operation = Operation("Txn", frame(transaction(service, start, 100)))
        load(cluster, operation, "1x1", 1, folder)


def median_time(cluster: Cluster, operation: Operation, folder: str) -> float:
    """Returns the median time in µs of requests that are sent one after the other."""
    log = os.path.join(folder, "times")
    if os.path.exists(log):
        os.remove(log)
    load(cluster, operation, "1x1", 2000, folder, ["--log-file", log])
    with open(log) as file:
        return statistics.median(int(line.split()[2]) for line in file)


def print_row(what: str, ours: list[float], theirs: list[float], unit: str) -> None:
    """Prints the medians of both programs, and how their ratios spread."""
    ratios = [one / other for one, other in zip(ours, theirs, strict=True)]
    row = f"{what:<42}{statistics.median(ours):>10.0f}{statistics.median(theirs):>10.0f} {unit:<3}"
    spread = f"{min(ratios):.2f} to {max(ratios):.2f}"
    print(f"{row}{statistics.median(ratios):>7.2f}   {spread}", flush=True)


def start(count: int, is_protected: bool, folder: str) -> list[Cluster]:
    """Starts a cluster of etcd and one of configsync."""
    etcd = etcd_program()
    flags, trust = LIMITS, None
    if is_protected:
        flags = [*LIMITS, *certificate(folder)]
        trust = ["--cacert", os.path.join(folder, "ca.pem")]
    return [
        Cluster(name, [*command, *flags], count, folder, trust)
        for name, command in [
            (etcd_name(etcd), [etcd, "--max-request-bytes=16777216"]),
            ("configsync", [PROGRAM, "server"]),
        ]
    ]


def run(count: int, is_protected: bool, options: argparse.Namespace) -> None:
    """Measures the rows for clusters of `count` members."""
    folder = tempfile.mkdtemp()
    clusters = start(count, is_protected, folder)
    try:
        if is_protected:
            for cluster in clusters:
                protect(cluster, folder)
        else:
            print_promises(clusters, count)
        if count == 1:
            for cluster in clusters:
                fill(cluster, options.keys, folder)
        for members, name, shape in ROWS:
            if members != count:
                continue
            operation = {**OPERATIONS, **CONFIGURATION}[name]
            rates = compare(clusters, operation, shape, options, folder)
            what = f"{name}, {shape}, {count} member{'s' if count > 1 else ''}"
            print_row(what, rates["configsync"], rates[clusters[0].name], "1/s")
        if count == 1:
            print_median_times(clusters, options.rounds, folder)
    finally:
        for cluster in clusters:
            cluster.stop()
        shutil.rmtree(folder)


def print_median_times(clusters: list[Cluster], rounds: int, folder: str) -> None:
    """Prints the median times of lone requests."""
    for name in ["put", "range"]:
        times = [
            [median_time(one, OPERATIONS[name], folder) for one in clusters] for _ in range(rounds)
        ]
        theirs, ours = ([pair[index] for pair in times] for index in (0, 1))
        print_row(f"{name}, median time", ours, theirs, "µs")


def main() -> None:
    """Measures clusters of one and of three members."""
    parser = argparse.ArgumentParser(description="Measures reads and writes of configuration.")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=2, help="length of one round")
    parser.add_argument("--keys", type=int, default=100_000)
    parser.add_argument("--protection", default="none,full", help="of the clients")
    options = parser.parse_args()
    if not shutil.which("h2load"):
        sys.exit("bench: h2load is not installed; run 'make setup'")
    for protection in options.protection.split(","):
        what = "with TLS and permissions" if protection == "full" else "in clear text"
        print(f"{what:<42}{'configsync':>10}{'etcd':>10}    {'ratio':>7}   spread")
        for count in (1, 3):
            run(count, protection == "full", options)


if __name__ == "__main__":
    main()
