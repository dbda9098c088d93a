"""Requests that the benchmarks send with h2load, encoded as gRPC messages."""

import struct
from typing import NamedTuple

from wire import field

KEY = b"/bench/key-00001"
VALUE_BYTES = 256


def frame(message: bytes) -> bytes:
    """Encodes a gRPC message: a flag, its length and its bytes."""
    return b"\0" + struct.pack(">I", len(message)) + message


class Operation(NamedTuple):
    """A request to the service KV."""

    method: str
    body: bytes
    # How many puts take about as long.
    weight: int = 1

    @property
    def writes(self) -> bool:
        """True if each request makes a revision."""
        return self.method != "Range"


def service_key(service: int, number: int) -> bytes:
    """Returns a key of a service's configuration."""
    return b"/config/s%05d/k%05d" % (service, number)


def prefix(service: int) -> bytes:
    """Encodes a linearizable read of a service's whole configuration."""
    return field(1, b"/config/s%05d/" % service) + field(2, b"/config/s%05d0" % service)


def put(key: bytes) -> bytes:
    """Encodes a put."""
    return field(1, key) + field(2, b"x" * VALUE_BYTES)


def transaction(service: int, first: int, count: int) -> bytes:
    """Encodes a transaction that puts consecutive keys of a service."""
    keys = (service_key(service, number) for number in range(first, first + count))
    return b"".join(field(2, field(2, put(key))) for key in keys)


OPERATIONS = {
    "put": Operation("Put", frame(put(KEY))),
    "range": Operation("Range", frame(field(1, KEY))),
    "serializable": Operation("Range", frame(field(1, KEY) + field(7, 1))),
}

# What services and commits do to a store of configuration.
CONFIGURATION = {
    "100 keys": Operation("Range", frame(prefix(11)), 3),
    "1,000 keys": Operation("Range", frame(prefix(0)), 20),
    "100 puts": Operation("Txn", frame(transaction(12, 0, 100)), 20),
    "10,000 puts": Operation("Txn", frame(transaction(99_999, 0, 10_000)), 2000),
}
