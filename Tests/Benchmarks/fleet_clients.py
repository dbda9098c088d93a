"""Relays, and crowds of clients that cost little while time is measured. `fleet.py` uses them."""

import json
import os
import select
import socket
import subprocess
import sys
import time
import urllib.request
from contextlib import ExitStack
from typing import Any

from cluster import PROGRAM, free_ports
from operations import frame as grpc_frame
from streams import DATA, END_HEADERS, HEADERS, SETTINGS, Connection, call_headers, frame
from wire import field

END_STREAM = ACK = 1
TIMEOUT_SECONDS = 120
# If losses are tolerated, a connection that is silent for this long counts as lost.
LOSS_SECONDS = 5
REPORT = b"/configsync.v1.Consumers/Report"


class Process:
    """A relay or a proxy, which ends with the stack."""

    def __init__(self, command: list[str], port: int, stack: ExitStack) -> None:
        self.address = f"127.0.0.1:{port}"
        self.process = subprocess.Popen(command, stderr=subprocess.DEVNULL)
        stack.callback(self.kill)

    def kill(self) -> None:
        """Ends the process at once."""
        self.process.kill()
        self.process.wait()

    def wait_for(self, path: str) -> bytes:
        """Returns a page once its status is 200."""
        return wait_for_page(f"http://{self.address}{path}")

    def cpu_seconds(self) -> float:
        """Returns the processor time so far."""
        with open(f"/proc/{self.process.pid}/stat") as file:
            numbers = file.read().rpartition(")")[2].split()
        return (int(numbers[11]) + int(numbers[12])) / os.sysconf("SC_CLK_TCK")

    def resident_bytes(self) -> int:
        """Returns the memory in use."""
        with open(f"/proc/{self.process.pid}/statm") as file:
            return int(file.read().split()[1]) * os.sysconf("SC_PAGE_SIZE")


def wait_for_page(url: str) -> bytes:
    """Returns a page once its status is 200."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while time.monotonic() < deadline:
        try:
            with urllib.request.urlopen(url) as response:
                return bytes(response.read())
        except OSError:
            time.sleep(0.01)
    sys.exit(f"fleet: {url} does not answer")


def start_relay(upstream: str, stack: ExitStack, *flags: str) -> Process:
    """Starts a relay of /config/, and waits until it is ready."""
    (port,) = free_ports(1)
    command = [PROGRAM, "relay", "--endpoints", upstream, "--prefix", "/config/", *flags]
    command += ["--name", f"relay-{port}", "--listen-client-urls", f"127.0.0.1:{port}"]
    relay = Process([*command, "--max-client-connections", "15000"], port, stack)
    relay.wait_for("/readyz")
    return relay


def start_tiers(upstream: str, stack: ExitStack) -> list[str]:
    """Starts four relays below a fifth, and returns the addresses of the four."""
    region = start_relay(upstream, stack)
    return [start_relay(region.address, stack).address for _ in range(4)]


def start_proxy(etcd: str, upstream: str, folder: str, stack: ExitStack) -> Process:
    """Starts etcd's gRPC proxy, and waits until it is ready."""
    (port,) = free_ports(1)
    address = f"127.0.0.1:{port}"
    flags = ["--endpoints", upstream, "--listen-addr", address, "--advertise-client-url", address]
    flags += ["--data-dir", folder]
    proxy = Process([etcd, "grpc-proxy", "start", *flags], port, stack)
    proxy.wait_for("/health")
    return proxy


def call(connection: Connection, path: bytes, message: bytes, flags: int = END_STREAM) -> bytes:
    """Returns the frames of the connection's next call. With `flags` 0, its stream stays open."""
    stream = 2 * connection.streams + 1
    connection.streams += 1
    headers = frame(HEADERS, END_HEADERS, stream, call_headers(path))
    return headers + frame(DATA, flags, stream, grpc_frame(message))


def connect(addresses: list[str], count: int, stack: ExitStack) -> list[Connection]:
    """Opens connections, to each address in turn."""
    connections = []
    for number in range(count):
        connection = Connection(addresses[number % len(addresses)])
        stack.callback(connection.socket.close)
        connection.read()
        connection.socket.sendall(frame(SETTINGS, ACK, 0, b""))
        connections.append(connection)
    return connections


class Crowd:
    """Connections that all expect the same number of messages. Up to `max_lost` may fall silent."""

    def __init__(self, connections: list[Connection], stack: ExitStack, max_lost: int = 0) -> None:
        self.max_lost: int = max_lost
        self.lost: set[int] = set()
        self.connections = {one.socket.fileno(): one for one in connections}
        self.poll = stack.enter_context(select.epoll())
        for descriptor in self.connections:
            self.poll.register(descriptor, select.EPOLLIN)

    def receive(self, messages: int, smallest: int = 0) -> list[float]:
        """Returns the ascending times at which the messages arrived.

        They are decoded only once every connection has `smallest` bytes for each of them.
        """
        missing = {one: messages for one in self.connections if one not in self.lost}
        times: list[float] = []
        while missing:
            self.read({one: count * smallest for one, count in missing.items()})
            for descriptor in list(missing):
                found = [moment for moment, _ in self.connections[descriptor].answers()]
                times += found
                missing[descriptor] -= len(found)
                if missing[descriptor] <= 0 or descriptor in self.lost:
                    del missing[descriptor]
        return sorted(times)

    def read(self, wanted: dict[int, int]) -> None:
        """Reads until each connection has new bytes, and the wanted number in all."""
        while wanted:
            is_tolerated = len(self.lost) + len(wanted) <= self.max_lost
            ready = self.poll.poll(LOSS_SECONDS if is_tolerated else TIMEOUT_SECONDS)
            if not ready and is_tolerated:
                self.lost.update(wanted)
                return
            if not ready:
                sys.exit(f"fleet: {len(wanted)} connections received too little")
            for descriptor, _ in ready:
                connection = self.connections[descriptor]
                data = connection.socket.recv(1 << 16)
                if not data:
                    sys.exit("fleet: the server has closed a connection")
                connection.received += data
                connection.reads.append((len(connection.received), time.monotonic()))
                if len(connection.received) >= wanted.get(descriptor, 0):
                    wanted.pop(descriptor, None)


class Writer:
    """A client that puts keys."""

    def __init__(self, address: str, stack: ExitStack) -> None:
        (self.connection,) = connect([address], 1, stack)

    def send(self, values: dict[bytes, bytes]) -> float:
        """Sends a transaction without waiting for its response, and returns the time before."""
        puts = (field(1, key) + field(2, value) for key, value in values.items())
        body = grpc_frame(b"".join(field(2, field(2, put)) for put in puts))
        stream = 2 * self.connection.streams + 1
        self.connection.streams += 1
        frames = frame(HEADERS, END_HEADERS, stream, call_headers(b"/etcdserverpb.KV/Txn"))
        for start in range(0, len(body), 16_384):
            frames += frame(DATA, 0, stream, body[start : start + 16_384])
        begin = time.monotonic()
        self.connection.socket.sendall(frames + frame(DATA, END_STREAM, stream, b""))
        return begin

    def commit(self, values: dict[bytes, bytes]) -> None:
        """Puts keys, and waits for the response."""
        self.send(values)
        while not list(self.connection.answers()):
            self.connection.read()


def report(number: int, sequence: int, record: dict[str, Any], markers: list[Any]) -> bytes:
    """Encodes the report of a consumer that is never forgotten."""
    body = json.dumps({"records": [record], "markers": markers, "relays": []}).encode()
    return field(1, number + 1) + field(2, sequence) + field(3, body) + field(4, 3600)


class Pollers:
    """HTTP clients that poll one prefix as named instances."""

    def __init__(self, address: str, path: str, count: int, stack: ExitStack) -> None:
        host, _, port = address.rpartition(":")
        self.path = path
        sockets = [socket.create_connection((host, int(port))) for _ in range(count)]
        self.sockets = {one.fileno(): stack.enter_context(one) for one in sockets}
        self.poll = stack.enter_context(select.epoll())
        for descriptor in self.sockets:
            self.poll.register(descriptor, select.EPOLLIN)

    def ask(self, etag: str) -> None:
        """Sends a request on each connection."""
        seen = f"If-None-Match: {etag}\r\n" if etag else ""
        for descriptor, one in self.sockets.items():
            head = f"GET {self.path}?wait=120s HTTP/1.1\r\nHost: localhost\r\n{seen}"
            one.sendall(f"{head}Configsync-Instance: i{descriptor}\r\n\r\n".encode())

    def receive(self) -> tuple[list[float], str]:
        """Returns the ascending times of the responses, and their ETag."""
        received = dict.fromkeys(self.sockets, b"")
        times: list[float] = []
        while len(times) < len(received):
            ready = self.poll.poll(TIMEOUT_SECONDS)
            if not ready:
                sys.exit("fleet: an HTTP request got no response")
            for descriptor, _ in ready:
                received[descriptor] += self.sockets[descriptor].recv(8192)
                if received[descriptor].endswith(b"}\n"):
                    times.append(time.monotonic())
        if not all(one.startswith(b"HTTP/1.1 200") for one in received.values()):
            sys.exit("fleet: an HTTP request has failed")
        (etag,) = {one.split(b"etag: ")[1].split(b"\r")[0] for one in received.values()}
        return times, etag.decode()
