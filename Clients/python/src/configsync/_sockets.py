"""Sockets that a forked process does not share with its parent."""

import os
import socket
import ssl
from typing import Any, NamedTuple
from weakref import WeakSet

from ._tls import TLSSocket

_sockets: WeakSet[socket.socket] = WeakSet()


class Address(NamedTuple):
    """One address of a host name, with its port."""

    family: int
    endpoint: tuple[Any, ...]


def resolve(host: str, port: int) -> list[Address]:
    """Returns the distinct addresses of a host in the resolver's order, or raises OSError."""
    records = socket.getaddrinfo(host, port, 0, socket.SOCK_STREAM)
    if not records:
        raise OSError(f"{host} has no address")
    return list(dict.fromkeys(Address(record[0], record[4]) for record in records))


def connect(
    address: Address, timeout: float, tls: ssl.SSLContext | None, host: str | None
) -> socket.socket | TLSSocket:
    """Returns a connected socket. With `tls`, the server's certificate must be valid for `host`."""
    stream = socket.socket(address.family, socket.SOCK_STREAM)
    try:
        _sockets.add(stream)
        stream.settimeout(timeout)
        stream.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        stream.connect(address.endpoint)
        return TLSSocket(stream, tls, host) if tls else stream
    except BaseException:
        stream.close()
        raise


def disconnect_inherited() -> None:
    """Replaces a child's copies of its parent's sockets with an unconnected one.

    A greenlet survives a fork, and would take its parent's response. Closing the descriptors
    instead would let it read from the files that get their numbers next.
    """
    for stream in list(_sockets):
        if (descriptor := stream.fileno()) >= 0:
            with socket.socket() as unconnected:
                os.dup2(unconnected.fileno(), descriptor, inheritable=False)
    _sockets.clear()
