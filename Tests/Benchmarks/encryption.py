#!/usr/bin/env python3
"""Measures what encryption at rest costs, and rotates the master key while secrets are read.

Three members, each alone, get the same requests in turn: one without a master key, one that
encrypts other keys, and one that encrypts the keys of the requests. The second one also has a
prefix of 100 keys with five secrets.

usage: encryption.py [--rounds N] [--seconds S]
"""

import argparse
import base64
import http.client
import json
import statistics
import subprocess
import sys
import tempfile
import time
from concurrent.futures import Future, ThreadPoolExecutor
from functools import partial
from pathlib import Path

from bench import compare, measure
from cluster import PROGRAM, Cluster
from operations import (
    CONFIGURATION,
    KEY,
    OPERATIONS,
    VALUE_BYTES,
    Operation,
    frame,
    prefix,
    service_key,
    transaction,
)

ROWS = [
    ("put", OPERATIONS["put"], "1x1"),
    ("put of one key", OPERATIONS["put"], "10x10"),
    ("100 puts", CONFIGURATION["100 puts"], "1x1"),
    ("read of a key", OPERATIONS["range"], "10x10"),
    ("read of 100 keys", CONFIGURATION["100 keys"], "10x10"),
]
ROTATIONS = 20
MIXED_SERVICE = 13
FIVE_SECRETS = [service_key(MIXED_SERVICE, number).decode() for number in range(10, 100, 20)]


def command(cluster: Cluster, *arguments: str) -> None:
    """Runs a command of configsync against a cluster."""
    flags = ["--endpoints", cluster.leader()]
    subprocess.run([PROGRAM, *arguments, *flags], check=True, stdout=subprocess.DEVNULL)


def configure(path: Path, prefixes: list[str], keys: list[int]) -> list[str]:
    """Writes an --encryption-config with numbered master keys, and returns a server's command."""
    files = [path.with_name(f"{number}.key") for number in keys]
    for file in files:
        if not file.exists():
            keygen = [PROGRAM, "secret", "master", "keygen", "--out", str(file)]
            subprocess.run(keygen, check=True, stdout=subprocess.DEVNULL)
    masters = [{"local": {"file": file.name}} for file in files]
    settings = {"apiVersion": "configsync/v1", "masterKeys": masters, "prefixes": prefixes}
    path.with_suffix(".next").write_text(json.dumps(settings))
    path.with_suffix(".next").rename(path)
    return [PROGRAM, "server", "--encryption-config", str(path)]


def read(connection: http.client.HTTPConnection) -> None:
    """Reads the key of the puts, and ends the benchmark unless its value is right."""
    body = json.dumps({"key": base64.b64encode(KEY).decode()}).encode()
    connection.request("POST", "/v3/kv/range", body)
    answer = connection.getresponse().read()
    if base64.b64encode(b"x" * VALUE_BYTES) not in answer:
        sys.exit(f"bench: a secret was not read: {answer!r}")


def ratio(rates: list[float], plain: list[float]) -> str:
    """Returns the median of the rounds' ratios, with their range."""
    ratios = [rate / base for rate, base in zip(rates, plain, strict=True)]
    return f"{statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"


def costs(folder: str, options: argparse.Namespace) -> None:
    """Prints the rates with encryption as ratios to those without."""
    clusters = [Cluster("plain", [PROGRAM, "server"], 1, folder)]
    try:
        for name, prefixes in [("others", ["/other", *FIVE_SECRETS]), ("encrypted", ["/"])]:
            clusters.append(Cluster(name, configure(Path(folder, name), prefixes, [0]), 1, folder))
        for cluster in clusters:
            command(cluster, "put", "/other", "value")
            for service in (11, MIXED_SERVICE):
                fill = Operation("Txn", frame(transaction(service, 0, 100)))
                measure(cluster, fill, "1x1", 1, folder)
        print(
            f"{'request':<18}{'load':<7}{'plain':>10}  other keys encrypted  these keys encrypted"
        )
        for name, operation, shape in ROWS:
            plain, *others = compare(clusters, operation, shape, options, folder).values()
            row = f"{name:<18}{shape:<7}{statistics.median(plain):>8.0f}/s"
            print(row, *(ratio(rates, plain) for rates in others), sep="   ", flush=True)
        mixed = Operation("Range", frame(prefix(MIXED_SERVICE)), 3)
        plain, rates = compare(clusters[:2], mixed, "10x10", options, folder).values()
        print(f"read of 100 keys with 5 secrets, 10x10: {ratio(rates, plain)}", flush=True)
        read(http.client.HTTPConnection(clusters[-1].leader()))
    finally:
        for cluster in clusters:
            cluster.stop()


def rotate(cluster: Cluster, path: Path) -> None:
    """Replaces the master key again and again, and writes the key under each new data key."""
    for number in range(ROTATIONS):
        for keys in ([number, number + 1], [number + 1]):
            configure(path, ["/"], keys)
            command(cluster, "secret", "master", "rotate")
            command(cluster, "put", KEY.decode(), "x" * VALUE_BYTES)


def read_until(end: Future[None], endpoint: str) -> int:
    """Reads from one member without a pause, and returns the number of reads."""
    connection, reads = http.client.HTTPConnection(endpoint), 0
    while not end.done():
        read(connection)
        reads += 1
    return reads


def rotation(folder: str) -> None:
    """Reads a secret from each of three members while their master key is replaced."""
    path = Path(folder, "rotating")
    cluster = Cluster("rotating", configure(path, ["/"], [0]), 3, folder)
    try:
        command(cluster, "put", KEY.decode(), "x" * VALUE_BYTES)
        start = time.monotonic()
        with ThreadPoolExecutor() as pool:
            rotating = pool.submit(rotate, cluster, path)
            reads = sum(pool.map(partial(read_until, rotating), cluster.endpoints))
            rotating.result()
        rate = reads / (time.monotonic() - start)
        print(f"{ROTATIONS} master keys replaced beside {reads} right reads, {rate:.0f} per second")
    finally:
        cluster.stop()


def main() -> None:
    """Measures the costs, and then the rotation."""
    parser = argparse.ArgumentParser(description="Measures what encryption at rest costs.")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=1.0, help="length of one round")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        costs(folder, options)
        rotation(folder)


if __name__ == "__main__":
    main()
