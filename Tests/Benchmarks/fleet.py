#!/usr/bin/env python3
"""Measures one member with thousands of watch connections, beside etcd.

usage: fleet.py [--connections N] [--rounds N]

Exits with 1 if the member misses a target. CONFIGSYNC_PROGRAM names another build.
"""

import argparse
import multiprocessing
import resource
import select
import socket
import statistics
import sys
import tempfile
import time
from contextlib import ExitStack
from multiprocessing.connection import Connection as Pipe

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
PUTS = {"1x1": 3000, "10x10": 30_000}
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


def start(name: str, command: list[str], stack: ExitStack) -> tuple[Cluster, str]:
    """Starts one member, and returns it with its directory."""
    folder = stack.enter_context(tempfile.TemporaryDirectory())
    cluster = Cluster(name, command, 1, folder)
    stack.callback(cluster.stop)
    return cluster, folder


def summary(ratios: list[float]) -> str:
    """Formats a median with its spread."""
    return f"{statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"


def kept_rates(name: str, command: list[str], count: int, rounds: int) -> list[float]:
    """Prints and returns the put rates with idle watches, relative to a member without any."""
    with ExitStack() as stack:
        empty, folder = start(name, command, stack)
        watched, _ = start(name, command, stack)
        watch(watched.leader(), list(range(count)), stack)
        medians = []
        for shape, puts in PUTS.items():
            ratios = []
            for number in range(rounds):
                order = (empty, watched) if number % 2 else (watched, empty)
                rates = {one: load(one, OPERATIONS["put"], shape, puts, folder) for one in order}
                ratios.append(rates[watched] / rates[empty])
            print(f"| {name} | put rate beside idle watches, {shape} | {summary(ratios)} |")
            medians.append(statistics.median(ratios))
        return medians


def fan_out(name: str, command: list[str], count: int, rounds: int) -> float:
    """Prints and returns the time of a commit to all connections, relative to a bare loop."""
    with ExitStack() as stack:
        bare = BareLoop(count, stack)
        audience = Audience(start(name, command, stack)[0], count, stack)
        times = [(audience.seconds(), bare.seconds()) for _ in range(rounds + 1)][1:]
    ratios = [own / floor for own, floor in times]
    own, floor = (1000 * statistics.median(column) for column in zip(*times, strict=True))
    what = f"commit to all connections, {own:.0f} ms; bare loop {floor:.0f} ms"
    print(f"| {name} | {what} | {summary(ratios)} |")
    return statistics.median(ratios)


def main() -> None:
    """Measures the member and etcd."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--connections", type=int, default=9000)
    parser.add_argument("--rounds", type=int, default=9)
    options = parser.parse_args()
    _, descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)
    if descriptors < 2 * options.connections + 500:
        sys.exit(f"fleet: the open file limit of {descriptors} is too low; use fewer --connections")
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
    size = (options.connections, options.rounds)

    print("| store | measure | ratio |\n| --- | --- | --- |")
    kept = kept_rates("configsync", [PROGRAM, "server"], *size)
    ratio = fan_out("configsync", [PROGRAM, "server"], *size)
    etcd = etcd_program()
    kept_rates(etcd_name(etcd), [etcd], *size)
    fan_out(etcd_name(etcd), [etcd], *size)
    if min(kept) < KEPT_RATE or ratio > FAN_OUT_RATIO:
        sys.exit(f"fleet: the targets are {KEPT_RATE} for puts, and {FAN_OUT_RATIO} for a commit")


if __name__ == "__main__":
    main()
