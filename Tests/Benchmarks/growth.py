#!/usr/bin/env python3
"""Measures how the cost of one member grows with its keys, watches and revisions, and its pauses.

The first table has a line for each number of keys with values of 256 bytes, the second one for each
number of watches of one key, the third one for each number of versions that 100,000 keys have. The
last table has the times of single puts and reads while the member compacts its history, sends a
snapshot, hashes its state or does nothing else.

usage: growth.py [--keys N,N] [--watches N,N] [--versions N,N] [--pauses N]
"""

import argparse
import os
import random
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from cluster import PROGRAM
from operations import OPERATIONS, frame
from scale import CONNECTIONS, TRANSACTION_KEYS, Server, key, load, put
from streams import Watches
from wire import field

HEADERS = ["-H", "content-type: application/grpc", "-H", "te: trailers"]
LIMITS = ["--quota-backend-bytes=17179869184"]
# Keys of which the versions are counted.
KEPT_KEYS = 100_000
RANDOM_PUTS = 100_000


@contextmanager
def member() -> Iterator[tuple[Server, str]]:
    """Runs a member in a new folder."""
    folder = tempfile.mkdtemp()
    server = Server("configsync", [PROGRAM, "server", *LIMITS], folder)
    try:
        yield server, folder
    finally:
        server.stop()
        shutil.rmtree(folder)


def h2load(
    server: Server, method: str, body: bytes, folder: str, *flags: str
) -> subprocess.Popen[str]:
    """Starts a load of one request."""
    path = os.path.join(folder, method)
    with open(path, "wb") as file:
        file.write(body)
    url = f"http://{server.address}/etcdserverpb.KV/{method}"
    return subprocess.Popen(
        ["h2load", *flags, "-d", path, *HEADERS, url], stdout=subprocess.PIPE, text=True
    )


def prefix_reads(server: Server, folder: str) -> float:
    """Returns how many reads of 100 keys the member answers per second."""
    body = frame(field(1, key(0)) + field(2, key(100)))
    loading = h2load(server, "Range", body, folder, "-c10", "-m10", "--duration=3")
    found = re.search(r"finished in .*, ([\d.]+) req/s", loading.communicate()[0])
    if not found:
        sys.exit("growth: h2load failed")
    return float(found[1])


def random_puts(server: Server, keys: int) -> float:
    """Puts random keys in large transactions. Returns how many are stored per second."""
    order: list[int] = []
    choice = random.Random(1)
    # Whole transactions, since none may have a key twice.
    share = min(keys, RANDOM_PUTS) // TRANSACTION_KEYS * TRANSACTION_KEYS
    while len(order) + share <= RANDOM_PUTS:
        order += choice.sample(range(keys), share)
    return len(order) / load(server, order)


def disk_bytes(folder: str) -> int:
    """Returns the size of the member's state."""
    state = os.path.join(folder, "configsync", "state")
    return sum(os.path.getsize(os.path.join(state, name)) for name in os.listdir(state))


def print_growth(what: str, count: int, server: Server, folder: str, keys: int) -> None:
    """Prints a line about a member that holds everything. Its memory is that after a new start."""
    start = server.restart()
    memory, disk = server.memory() >> 20, disk_bytes(folder) >> 20
    reads, puts = prefix_reads(server, folder), random_puts(server, keys)
    print(
        f"{count:>10} {what:<9}{start:>6.1f} s until it serves again{memory:>7} MiB of memory"
        f"{disk:>7} MiB on disk{reads:>8.0f} reads of 100 keys/s{puts:>9.0f} puts/s",
        flush=True,
    )


def measure_watches(count: int) -> None:
    """Prints how long it takes until all watches have a change."""
    with member() as (server, _):
        watches = Watches(server.address, key(0), count, min(count, CONNECTIONS), min(count, 100))
        told = sorted(put(server, watches)[count * 99 // 100] for _ in range(10))
        watches.close()
        print(f"{count:>10} watches: 99 % have a change after {told[5] * 1000:.1f} ms", flush=True)


def control(server: Server, *arguments: str) -> str:
    """Runs etcdctl."""
    done = subprocess.run(
        ["etcdctl", "--endpoints", server.address, "--command-timeout=300s", *arguments],
        capture_output=True,
        text=True,
        env={**os.environ, "ETCDCTL_API": "3"},
    )
    if done.returncode != 0:
        sys.exit(f"growth: etcdctl {arguments[0]}: {done.stderr}")
    return done.stdout


def print_pauses(
    what: str, work: Callable[[], object], server: Server, folder: str, seconds: int
) -> None:
    """Prints the times of lone requests beside some work of the member."""
    loads = []
    for name in ["put", "range"]:
        operation, log = OPERATIONS[name], os.path.join(folder, "times-" + name)
        flags = ["-c4", "-m1", f"--duration={seconds}", f"--log-file={log}"]
        loads.append((name, log, h2load(server, operation.method, operation.body, folder, *flags)))
    time.sleep(1)
    work()
    for name, log, loading in loads:
        loading.communicate()
        with open(log) as file:
            times = sorted(int(line.split()[2]) / 1000 for line in file)
        os.remove(log)
        parts = [times[int(len(times) * share)] for share in (0.5, 0.99, 0.999)] + [times[-1]]
        row = f"{what:<20}{name:<6}" + "".join(f"{part:>10.1f}" for part in parts)
        print(row, flush=True)


def measure_pauses(keys: int) -> None:
    """Prints the times of requests while the member works on a state of many keys."""
    with member() as (server, folder), tempfile.TemporaryDirectory(dir="/dev/shm") as memory:
        for _ in range(2):
            load(server, range(keys))
        print(f"{'ms, beside':<26}{'p50':>10}{'p99':>10}{'p99.9':>10}{'longest':>10}")
        print_pauses("nothing", lambda: None, server, folder, 8)
        # The client's copy is in memory, so that it takes no time of the member's disk.
        copy = os.path.join(memory, "copy")
        snapshot = lambda: control(server, "snapshot", "save", copy)  # noqa: E731
        print_pauses("a snapshot", snapshot, server, folder, 15)
        print_pauses("a hash", lambda: control(server, "endpoint", "hashkv"), server, folder, 15)
        status = control(server, "-w", "fields", "endpoint", "status")
        revision = re.search(r'"Revision" : (\d+)', status)
        if not revision:
            sys.exit("growth: the status has no revision")
        compact = lambda: control(server, "compaction", revision[1])  # noqa: E731
        print_pauses("a compaction", compact, server, folder, 15)


def numbers(text: str) -> list[int]:
    """Reads numbers that are separated by commas."""
    return [int(part) for part in text.split(",") if part]


def main() -> None:
    """Measures what the arguments ask for."""
    parser = argparse.ArgumentParser(description="Measures how the cost of a member grows.")
    parser.add_argument("--keys", type=numbers, default="1000,10000,100000,1000000,10000000")
    parser.add_argument("--watches", type=numbers, default="10,100,1000,10000,100000")
    parser.add_argument("--versions", type=numbers, default="1,10,100")
    parser.add_argument("--pauses", type=int, default=1_000_000, help="keys; 0 measures none")
    options = parser.parse_args()
    if any(count < TRANSACTION_KEYS for count in options.keys):
        sys.exit(f"growth: a member gets {TRANSACTION_KEYS} keys or more")
    for count in options.keys:
        with member() as (server, folder):
            load(server, range(count))
            print_growth("keys", count, server, folder, count)
    for count in options.watches:
        measure_watches(count)
    for count in options.versions:
        with member() as (server, folder):
            for _ in range(count):
                load(server, range(KEPT_KEYS))
            print_growth("versions", count, server, folder, KEPT_KEYS)
    if options.pauses:
        measure_pauses(options.pauses)


if __name__ == "__main__":
    main()
