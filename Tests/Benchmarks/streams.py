"""Watches over plain HTTP/2 whose client costs next to nothing while events arrive.

A general gRPC client in Python takes longer to read an event than a server takes to send it. The
client here only keeps the bytes of each read with their time. It looks for the events afterwards.
"""

import selectors
import socket
import sys
import time
from collections.abc import Iterator

from wire import field, fields

PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
DATA, HEADERS, SETTINGS, WINDOW_UPDATE = 0, 1, 4, 8
END_HEADERS = 4
LARGEST_WINDOW = 2**31 - 1
# Watches by the fields of their answers: 3 is `created`, 11 is `events`.
CREATED, EVENTS = 3, 11
# A client has heard everything if nothing comes for this time. It is no part of a measurement.
QUIET_SECONDS = 0.5
SECONDS = 600


def frame(kind: int, flags: int, stream: int, body: bytes) -> bytes:
    """Encodes a frame of HTTP/2 (RFC 9113, section 4.1)."""
    return len(body).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + body


def text(value: bytes) -> bytes:
    """Encodes a short string for a field of HPACK (RFC 7541, section 5.2)."""
    return bytes([len(value)]) + value


def call_headers(path: bytes) -> bytes:
    """Encodes the header fields of a gRPC call, none of which is indexed (RFC 7541, section 6)."""
    return (
        b"\x83\x86"  # `:method: POST` and `:scheme: http` are in HPACK's static table.
        + (b"\x04" + text(path))
        + (b"\x01" + text(b"localhost"))
        + (b"\x0f\x10" + text(b"application/grpc"))
        + (b"\x00" + text(b"te") + text(b"trailers"))
    )


class Connection:
    """A connection with streams of watches, and what it has received with the times."""

    def __init__(self, address: str) -> None:
        host, _, port = address.rpartition(":")
        self.socket = socket.create_connection((host, int(port)))
        self.streams = 0
        self.received = bytearray()
        # The end of each read in `received`, and its time.
        self.reads: list[tuple[int, float]] = []
        # The bytes of each stream that are no whole message yet.
        self.messages: dict[int, bytearray] = {}
        window = (4).to_bytes(2, "big") + LARGEST_WINDOW.to_bytes(4, "big")
        more = (LARGEST_WINDOW - 65_535).to_bytes(4, "big")
        self.socket.sendall(
            PREFACE + frame(SETTINGS, 0, 0, window) + frame(WINDOW_UPDATE, 0, 0, more)
        )

    def watch(self, key: bytes, count: int) -> None:
        """Opens a stream with `count` watches of a key."""
        stream = 2 * self.streams + 1
        self.streams += 1
        request = field(1, field(1, key))
        message = b"\0" + len(request).to_bytes(4, "big") + request
        out = frame(HEADERS, END_HEADERS, stream, call_headers(b"/etcdserverpb.Watch/Watch"))
        self.socket.sendall(out + frame(DATA, 0, stream, message) * count)

    def read(self) -> None:
        """Keeps what has arrived, and the time."""
        data = self.socket.recv(1 << 20)
        if not data:
            sys.exit("streams: the server has closed a connection")
        self.received += data
        self.reads.append((len(self.received), time.monotonic()))

    def answers(self) -> Iterator[tuple[float, list[int]]]:
        """Returns the numbers of the fields of each new answer, with the time of its last byte."""
        at, reads = 0, iter(self.reads)
        end, moment = next(reads, (0, 0.0))
        while len(self.received) - at >= 9:
            size = int.from_bytes(self.received[at : at + 3], "big")
            if len(self.received) - at < 9 + size:
                break
            kind, stream = (
                self.received[at + 3],
                int.from_bytes(self.received[at + 5 : at + 9], "big"),
            )
            body = self.received[at + 9 : at + 9 + size]
            at += 9 + size
            while end < at:
                end, moment = next(reads)
            if kind == DATA:
                for message in self.take(stream, body):
                    yield moment, fields(message)
        del self.received[:at]
        self.reads = [(len(self.received), self.reads[-1][1])] if self.received else []

    def take(self, stream: int, body: bytearray) -> Iterator[bytes]:
        """Adds the body of a frame to its stream, and returns the messages that are complete."""
        kept = self.messages.setdefault(stream, bytearray())
        kept += body
        at = 0
        while len(kept) - at >= 5:
            size = int.from_bytes(kept[at + 1 : at + 5], "big")
            if len(kept) - at < 5 + size:
                break
            yield bytes(kept[at + 5 : at + 5 + size])
            at += 5 + size
        del kept[:at]


class Watches:
    """Watches of one key over several connections with several streams each."""

    def __init__(
        self, address: str, key: bytes, count: int, connections: int, streams: int
    ) -> None:
        self.count = count
        self.connections = [Connection(address) for _ in range(connections)]
        self.selector = selectors.DefaultSelector()
        for one in self.connections:
            self.selector.register(one.socket, selectors.EVENT_READ, one)
        for stream in range(streams):
            share = count // streams + (stream < count % streams)
            self.connections[stream % connections].watch(key, share)
        self.told(CREATED)

    def told(self, number: int) -> list[float]:
        """Waits until each watch got an answer with a field. Returns the ascending times."""
        times: list[float] = []
        begin = time.monotonic()
        while len(times) < self.count:
            if time.monotonic() > begin + SECONDS:
                sys.exit(f"streams: {self.count - len(times)} of {self.count} answers never came")
            while ready := self.selector.select(QUIET_SECONDS):
                for one, _ in ready:
                    one.data.read()
            for connection in self.connections:
                times += (moment for moment, found in connection.answers() if number in found)
        return sorted(times)

    def close(self) -> None:
        """Closes the connections, which ends the watches."""
        self.selector.close()
        for one in self.connections:
            one.socket.close()
