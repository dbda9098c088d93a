#!/usr/bin/env python3
"""Measures a member and relays with thousands of clients, beside etcd and its gRPC proxy.

usage: fleet.py [--connections N] [--rounds N] [--only PART,...]

Exits with 1 if a target is missed. TESTED_PROGRAM names another build.
"""

import argparse
import multiprocessing
import resource
import select
import socket
import statistics
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack
from multiprocessing.connection import Connection as Pipe

import fleet_relays as relays
from bench import load
from cluster import PROGRAM, Cluster, etcd_name, etcd_program
from operations import OPERATIONS, prefix, service_key
from operations import frame as grpc_frame
from streams import (
    CREATED,
    DATA,
    END_HEADERS,
    EVENTS,
    HEADERS,
    SETTINGS,
    Connection,
    call_headers,
    frame,
)
from wire import field

# The share of its put rate that a member must keep beside idle watches.
KEPT_RATE = 0.9
# The time in which a commit must reach all connections, relative to a bare loop.
FAN_OUT_RATIO = 1.3
BARE_BYTES = 1000
# Ten events with values of this size make a response of about BARE_BYTES.
VALUE_BYTES = 60
# Puts in one round, for each load in the form CONNECTIONSxSTREAMS.
PUTS = {"1x1": 1000, "10x10": 10_000}
# The disk's speed drifts within seconds, so put rates are compared in more and shorter rounds.
PUT_ROUNDS_FACTOR = 3
END_STREAM = ACK = 1
TIMEOUT_SECONDS = 60


def watch(address: str, services: list[int], stack: ExitStack) -> list[Connection]:
    """Opens a connection that watches the prefix of each service."""
    connections = []
    for service in services:
        connection = Connection(address)
        stack.callback(connection.socket.close)
        headers = frame(HEADERS, END_HEADERS, 1, call_headers(b"/etcdserverpb.Watch/Watch"))
        request = frame(DATA, 0, 1, grpc_frame(field(1, prefix(service))))
        connection.socket.sendall(headers + request)
        while not [found for _, found in connection.answers() if CREATED in found]:
            connection.read()
        connection.socket.sendall(frame(SETTINGS, ACK, 0, b""))
        connections.append(connection)
    return connections


class Readers:
    """Sockets that each expect one message. They only store its bytes while time is measured."""

    def __init__(self, sockets: list[socket.socket]) -> None:
        self.sockets = {one.fileno(): one for one in sockets}
        self.poll = select.epoll()
        for descriptor in self.sockets:
            self.poll.register(descriptor, select.EPOLLIN)

    def receive(self) -> tuple[float, dict[int, bytes]]:
        """Returns the time at which each socket had ten values or more, and their bytes."""
        received = dict.fromkeys(self.sockets, b"")
        missing = set(self.sockets)
        while missing:
            ready = self.poll.poll(TIMEOUT_SECONDS)
            if not ready:
                sys.exit(f"fleet: {len(missing)} connections received nothing")
            for descriptor, _ in ready:
                received[descriptor] += self.sockets[descriptor].recv(8192)
                if len(received[descriptor]) >= 10 * VALUE_BYTES:
                    missing.discard(descriptor)
        return time.monotonic(), received


def write_in_a_loop(listener: socket.socket, count: int, pipe: Pipe) -> None:
    """Accepts connections. For each request on the pipe, writes to all and returns the seconds."""
    sockets = [listener.accept()[0] for _ in range(count)]
    message = b"x" * BARE_BYTES
    while pipe.recv():
        begin = time.monotonic()
        for one in sockets:
            one.send(message)
        pipe.send(time.monotonic() - begin)


class BareLoop:
    """A process that only writes to its connections: the limit of one thread on this machine."""

    def __init__(self, count: int, stack: ExitStack) -> None:
        listener = stack.enter_context(socket.create_server(("127.0.0.1", 0), backlog=4096))
        self.pipe, other = multiprocessing.Pipe()
        process = multiprocessing.Process(target=write_in_a_loop, args=(listener, count, other))
        process.start()
        stack.callback(process.kill)
        address = listener.getsockname()
        self.readers = Readers(
            [stack.enter_context(socket.create_connection(address)) for _ in range(count)]
        )

    def seconds(self) -> float:
        """Returns the time that the loop needs for its writes, while they are being read."""
        self.pipe.send(True)
        self.readers.receive()
        return float(self.pipe.recv())


class Audience:
    """Connections that watch one prefix, and a writer."""

    def __init__(self, cluster: Cluster, count: int, stack: ExitStack) -> None:
        self.connections = watch(cluster.leader(), [0] * count, stack)
        self.readers = Readers([one.socket for one in self.connections])
        self.writer = Connection(cluster.leader())
        stack.callback(self.writer.socket.close)

    def seconds(self) -> float:
        """Returns the time from sending a commit of ten keys until every connection has it."""
        puts = (field(1, service_key(0, n)) + field(2, b"x" * VALUE_BYTES) for n in range(10))
        body = grpc_frame(b"".join(field(2, field(2, put)) for put in puts))
        stream = 2 * self.writer.streams + 1
        self.writer.streams += 1
        headers = frame(HEADERS, END_HEADERS, stream, call_headers(b"/etcdserverpb.KV/Txn"))
        begin = time.monotonic()
        self.writer.socket.sendall(headers + frame(DATA, END_STREAM, stream, body))
        end, received = self.readers.receive()
        for connection in self.connections:
            connection.received += received[connection.socket.fileno()]
            connection.reads.append((len(connection.received), end))
            if [found.count(EVENTS) for _, found in connection.answers()] != [10]:
                sys.exit("fleet: a connection did not get the commit as one response")
        return end - begin


def kept_rates(command: list[str], count: int, rounds: int) -> dict[str, list[float]]:
    """Returns the put rates with idle watches for each load, relative to a member without any."""
    with ExitStack() as stack:
        empty, folder = relays.start_store(command, stack)
        watched, _ = relays.start_store(command, stack)
        watch(watched.leader(), list(range(count)), stack)
        ratios: dict[str, list[float]] = {shape: [] for shape in PUTS}
        for shape, puts in PUTS.items():
            for number in range(PUT_ROUNDS_FACTOR * rounds):
                order = (empty, watched) if number % 2 else (watched, empty)
                rates = {one: load(one, OPERATIONS["put"], shape, puts, folder) for one in order}
                ratios[shape].append(rates[watched] / rates[empty])
        return ratios


def idle_watches(count: int, rounds: int) -> bool:
    """Compares the put rates that a member and etcd keep."""
    etcd = etcd_program()
    own, other = (kept_rates(one, count, rounds) for one in ([PROGRAM, "server"], [etcd]))
    name = etcd_name(etcd)
    verdicts = [
        relays.row(
            f"a member's put rate with {count:,} idle watch connections, {shape}",
            f"{relays.spread(own[shape], '')}; {name}: {relays.spread(other[shape], '')}",
            str(KEPT_RATE),
            statistics.median(own[shape]) >= KEPT_RATE,
        )
        for shape in PUTS
    ]
    return all(verdicts)


def fan_out(command: list[str], count: int, rounds: int) -> tuple[float, str]:
    """Returns the time of a commit to all connections relative to a bare loop, and its text."""
    with ExitStack() as stack:
        bare = BareLoop(count, stack)
        audience = Audience(relays.start_store(command, stack)[0], count, stack)
        times = [(audience.seconds(), bare.seconds()) for _ in range(rounds + 1)][1:]
    ratios = [own / floor for own, floor in times]
    own = 1000 * statistics.median(own for own, _ in times)
    return statistics.median(ratios), f"{own:.0f} ms, {relays.spread(ratios, ' times')}"


def busy_watches(count: int, rounds: int) -> bool:
    """Compares the times in which a member and etcd deliver a commit."""
    etcd = etcd_program()
    (ratio, own), (_, other) = (
        fan_out(one, count, rounds) for one in ([PROGRAM, "server"], [etcd])
    )
    what = f"a member's commit of ten keys to {count:,} connections, against a bare loop"
    found = f"{own}; {etcd_name(etcd)}: {other}"
    return relays.row(what, found, f"{FAN_OUT_RATIO} times", ratio <= FAN_OUT_RATIO)


def main() -> None:
    """Runs the measurements, and prints their table."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--connections", type=int, default=9000, help="of the member")
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--only", default="", help="names of parts, separated by commas")
    options = parser.parse_args()
    _, descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)
    if descriptors < max(2 * options.connections, 10_000) + 500:
        sys.exit(f"fleet: the open file limit of {descriptors} is too low")
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
    parts: dict[str, Callable[[], bool]] = {
        "idle": lambda: idle_watches(options.connections, options.rounds),
        "member": lambda: busy_watches(options.connections, options.rounds),
        "proxy": lambda: relays.beside_the_proxy(options.rounds),
        "tiers": lambda: relays.two_tiers(options.rounds),
        "http": lambda: relays.long_polls(options.rounds),
        "reports": lambda: relays.summaries(options.rounds),
        "rollout": relays.rollout,
        "move": relays.move,
        "offline": lambda: relays.offline_start(options.rounds),
    }
    chosen = options.only.split(",") if options.only else list(parts)
    if not set(chosen) <= set(parts):
        sys.exit(f"fleet: the parts are {', '.join(parts)}")
    print("| measure | result | target | |\n| --- | --- | --- | --- |")
    if missed := [name for name in chosen if not parts[name]()]:
        sys.exit(f"fleet: a target was missed in: {', '.join(missed)}")


if __name__ == "__main__":
    main()
