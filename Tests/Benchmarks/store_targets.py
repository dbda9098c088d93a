"""The rows of targets.py that compare a store with etcd, and encrypted keys with plaintext."""

import argparse
import sys
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import configuration
import encryption
import floors
import scale
from bars import Row, alternate, figure
from bench import compare, measure
from cluster import PROGRAM, Cluster, etcd_name, etcd_program
from operations import CONFIGURATION, OPERATIONS, VALUE_BYTES, Operation, frame, prefix, transaction
from promise import DELAY_SECONDS, seconds_of_a_put

# The approximate size of one key in a response.
ITEM_BYTES = VALUE_BYTES + 40
STORED_KEYS = 100_000
# For each number of members: the work, the operation, the load, the keys in a response and the bar.
ROWS: dict[int, list[tuple[str, Operation, str, int, float]]] = {
    1: [
        ("transaction of 100 puts", CONFIGURATION["100 puts"], "10x10", 0, 3),
        ("transaction of 10,000 puts", CONFIGURATION["10,000 puts"], "1x1", 0, 3),
        ("read a prefix of 100 keys", CONFIGURATION["100 keys"], "10x10", 100, 9),
        ("read a prefix of 1,000 keys", CONFIGURATION["1,000 keys"], "10x2", 1000, 9),
    ],
    3: [
        ("linearizable read, three members", OPERATIONS["range"], "100x10", 1, 3.5),
        ("serializable read, three members", OPERATIONS["serializable"], "100x10", 1, 3.5),
    ],
}


def require_sync(cluster: Cluster) -> None:
    """Ends the run unless a put waits for a delayed sync."""
    seconds = seconds_of_a_put(cluster.processes, cluster.leader())
    if seconds is None:
        sys.exit("bench: strace can't delay syncs here, so no result would count")
    if seconds < DELAY_SECONDS:
        sys.exit(f"bench: {cluster.name} responds before it has synced")


def limit(operation: Operation, shape: str, keys: int) -> str:
    """Describes the disk's limit for a write, and nghttp2's for a read."""
    if not operation.writes:
        return floors.nghttp2(operation.body, keys * ITEM_BYTES, shape)
    connections, streams = shape.split("x")
    return floors.disk(len(operation.body), int(connections) * int(streams))


def against_etcd(options: argparse.Namespace) -> Iterator[Row]:
    """Measures transactions and reads."""
    for members, rows in ROWS.items():
        with ExitStack() as stack:
            folder = stack.enter_context(tempfile.TemporaryDirectory())
            clusters = configuration.start(members, False, folder)
            for cluster in clusters:
                stack.callback(cluster.stop)
            for cluster in clusters:
                require_sync(cluster)
                measure(cluster, OPERATIONS["put"], "1x1", 1, folder)
                if members == 1:
                    configuration.fill(cluster, STORED_KEYS, folder)
            for work, operation, shape, keys, bar in rows:
                theirs, ours = compare(clusters, operation, shape, options, folder).values()
                floor = limit(operation, shape, keys)
                yield Row(f"{work}, {shape}", ours, clusters[0].name, theirs, "/s", bar, floor)


def against_plaintext(options: argparse.Namespace) -> Iterator[Row]:
    """Measures reads and writes of encrypted keys."""
    read = Operation("Range", frame(prefix(encryption.MIXED_SERVICE)), 3)
    fill = Operation("Txn", frame(transaction(encryption.MIXED_SERVICE, 0, 100)))
    rows = [
        ("read 100 keys with 5 secrets", encryption.FIVE_SECRETS, read, 5, 0.7),
        ("read 100 secrets", ["/"], read, 100, 0.25),
        ("put one encrypted key", ["/"], OPERATIONS["put"], 1, 0.5),
    ]
    for work, prefixes, operation, values, bar in rows:
        with ExitStack() as stack:
            folder = stack.enter_context(tempfile.TemporaryDirectory())
            commands = {
                "plaintext": [PROGRAM, "server"],
                "encrypted": encryption.configure(Path(folder, "settings"), prefixes, [0]),
            }
            clusters = [Cluster(name, command, 1, folder) for name, command in commands.items()]
            for cluster in clusters:
                stack.callback(cluster.stop)
            for cluster in clusters:
                measure(cluster, fill, "1x1", 1, folder)
            theirs, ours = compare(clusters, operation, "10x10", options, folder).values()
            floor = f"AES-GCM alone: {figure(floors.aes_gcm(VALUE_BYTES) / values, '/s')}"
            yield Row(f"{work}, 10x10", ours, "plaintext", theirs, "/s", bar, floor)


def memory(options: argparse.Namespace) -> Iterator[Row]:
    """Measures the resident memory of a member with a million keys."""
    etcd = etcd_program()
    load = argparse.Namespace(keys=1_000_000, watches=scale.STREAMS, puts=1)
    ours, theirs = alternate(
        ([PROGRAM, "server"], [etcd]),
        options.long_rounds,
        lambda command: scale.measure("store", command, load)["with the keys, MiB"],
    )
    raw = load.keys * (len(scale.key(0)) + VALUE_BYTES) / 2**20
    floor = f"keys and values: {figure(raw, 'MiB')}"
    yield Row("memory with 1,000,000 keys", ours, etcd_name(etcd), theirs, "MiB", 0.5, floor)
