#!/usr/bin/env python3
"""Measures many keys and many watches on one member next to etcd, in one run.

Loads keys with values of 256 bytes, opens watches of one of them over 100 streams, and then puts
that key. Prints the resident memory of each server as the kernel reports it, how long after the put
the watches get their events, and the time from a start with all keys to the first answer.
The figures are medians of the rounds, with the smallest and the largest ratio.

If this Python has no grpcio, the script starts again with one that `make setup` has installed.

usage: scale.py [--keys N] [--watches N] [--puts N] [--rounds N]
"""

import argparse
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence

from cluster import PROGRAM, ROOT, etcd_flags, etcd_program, free_ports
from streams import EVENTS, Watches
from wire import field

PYTHON = os.path.join(ROOT, ".build-etcd", "clients", "etcd3", "bin", "python")
try:
    import grpc
except ImportError:
    if not os.path.exists(PYTHON):
        sys.exit("scale: grpcio is not installed; run 'make setup'")
    os.execv(PYTHON, [PYTHON, *sys.argv])

TRANSACTION_KEYS = 128  # etcd's limit for a transaction.
STREAMS = 100
CONNECTIONS = 10
SECONDS = 600
# Both programs return memory to the system a while after a load.
SETTLING_SECONDS = 10
LOCAL = [("grpc.use_local_subchannel_pool", 1)]


def key(number: int) -> bytes:
    """Returns a key of the benchmark by its number."""
    return b"/scale/%09d" % number


class Server:
    """A cluster of one member, and a connection to it."""

    def __init__(self, name: str, command: list[str], folder: str) -> None:
        self.name = name
        client, peer = (f"http://127.0.0.1:{port}" for port in free_ports(2))
        self.address = client.removeprefix("http://")
        flags = etcd_flags(name, os.path.join(folder, name), client, peer, f"{name}={peer}")
        self.command, self.log = command + flags, os.path.join(folder, name + ".log")
        self.start()
        options = [("grpc.max_receive_message_length", -1), ("grpc.use_local_subchannel_pool", 1)]
        self.channel = grpc.insecure_channel(self.address, options)
        grpc.channel_ready_future(self.channel).result(60)
        self.wait_for_leader()

    def start(self) -> None:
        """Starts the program."""
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(self.command, stdout=log, stderr=log)

    def restart(self) -> float:
        """Ends the program and starts it again. Returns the seconds until it answers a read."""
        self.process.terminate()
        self.process.wait()
        begin = time.monotonic()
        self.start()
        read = field(1, key(0))
        while time.monotonic() < begin + SECONDS:
            # A channel that has failed waits before it connects again, so each try has its own.
            with grpc.insecure_channel(self.address, LOCAL) as one:
                try:
                    one.unary_unary("/etcdserverpb.KV/Range")(read, timeout=1)
                    return time.monotonic() - begin
                except grpc.RpcError:
                    time.sleep(0.02)
        sys.exit(f"scale: {self.name} does not start again")

    def wait_for_leader(self) -> None:
        """Repeats a put until the member answers it."""
        for _ in range(100):
            try:
                self.call("KV/Put")(field(1, b"/ready") + field(2, b"1"), timeout=5)
                return
            except grpc.RpcError:
                time.sleep(0.2)
        sys.exit(f"scale: {self.name} does not answer")

    def call(self, method: str) -> grpc.UnaryUnaryMultiCallable:
        """Returns a function that calls a method with an encoded message."""
        return self.channel.unary_unary("/etcdserverpb." + method)

    def memory(self) -> int:
        """Returns the resident memory in bytes."""
        with open(f"/proc/{self.process.pid}/status") as file:
            for line in file:
                if line.startswith("VmRSS:"):
                    return int(line.split()[1]) << 10
        return 0

    def stop(self) -> None:
        """Closes the connection and ends the member."""
        self.channel.close()
        self.process.terminate()
        self.process.wait()


def load(server: Server, numbers: Sequence[int]) -> float:
    """Puts keys, with at most 32 transactions at a time. Returns the seconds it took."""
    begin = time.monotonic()
    transact, pending = server.call("KV/Txn"), []
    for first in range(0, len(numbers), TRANSACTION_KEYS):
        body = b"".join(
            field(2, field(2, field(1, key(number)) + field(2, b"x" * 256)))
            for number in numbers[first : first + TRANSACTION_KEYS]
        )
        pending.append(transact.future(body, timeout=60))
        if len(pending) >= 32:
            pending.pop(0).result()
    for one in pending:
        one.result()
    return time.monotonic() - begin


def put(server: Server, watches: Watches) -> list[float]:
    """Puts the watched key. Returns the ascending times after which the watches got the event."""
    begin = time.monotonic()
    change = server.call("KV/Put").future(field(1, key(0)) + field(2, b"y" * 256), timeout=60)
    told = watches.told(EVENTS)
    change.result()
    return [moment - begin for moment in told]


def measure(name: str, command: list[str], options: argparse.Namespace) -> dict[str, float]:
    """Returns the measurements of a server by their names."""
    folder = tempfile.mkdtemp()
    server = Server(name, command, folder)
    try:
        empty = server.memory()
        seconds = load(server, range(options.keys))
        time.sleep(SETTLING_SECONDS)
        filled = server.memory()
        watches = Watches(server.address, key(0), options.watches, CONNECTIONS, STREAMS)
        watched = server.memory()
        rounds = [put(server, watches) for _ in range(options.puts)]
        watches.close()
        restart = server.restart()
        half, last = options.watches // 2, options.watches * 99 // 100
        return {
            "empty, MiB": empty / 2**20,
            "with the keys, MiB": filled / 2**20,
            "with the watches, MiB": watched / 2**20,
            "keys loaded, 1/s": options.keys / seconds,
            "told: half, ms": statistics.median(one[half] for one in rounds) * 1000,
            "told: 99 %, ms": statistics.median(one[last] for one in rounds) * 1000,
            "told: all, ms": statistics.median(one[-1] for one in rounds) * 1000,
            "started again, s": restart,
            "memory after the start, MiB": server.memory() / 2**20,
        }
    finally:
        server.stop()
        shutil.rmtree(folder)


def main() -> None:
    """Measures etcd and configsync, and prints the results side by side."""
    parser = argparse.ArgumentParser(description="Measures many keys and watches next to etcd.")
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--watches", type=int, default=10_000)
    parser.add_argument("--puts", type=int, default=10)
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    commands = {"etcd": [etcd_program()], "configsync": [PROGRAM, "server"]}
    rounds = [
        [measure(name, command, options) for name, command in commands.items()]
        for _ in range(options.rounds)
    ]
    print(f"{options.keys} keys of 256 B, {options.watches} watches over {STREAMS} streams")
    print(f"{'':<28}{'etcd':>10}{'configsync':>12}{'ratio':>8}   spread")
    for what in rounds[0][0]:
        theirs, ours = (statistics.median(pair[side][what] for pair in rounds) for side in (0, 1))
        ratios = [pair[1][what] / pair[0][what] for pair in rounds]
        spread = f"{min(ratios):.2f} to {max(ratios):.2f}"
        print(f"{what:<28}{theirs:>10.1f}{ours:>12.1f}{statistics.median(ratios):>8.2f}   {spread}")


if __name__ == "__main__":
    main()
