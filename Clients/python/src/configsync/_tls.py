"""TLS that a fork can't interrupt.

OpenSSL has locks for the whole process. If a thread holds one during a fork, the child hangs at its
first connection. So a fork waits for this library's calls to OpenSSL. Those use only memory buffers
and files, so that it never waits for the network.
"""

import io
import os
import socket
import ssl
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import TYPE_CHECKING, TypeVar

if TYPE_CHECKING:
    from _typeshed import WriteableBuffer

RECEIVE_BYTES = 65536
Result = TypeVar("Result")

# It is reentrant, since a signal handler may fork or sign off.
_openssl = threading.RLock()


def client_context(
    authorities: str | None, certificate: str | None, key: str | None
) -> ssl.SSLContext:
    """Returns a context for these files. Without `authorities`, it trusts the system's CAs."""
    with _openssl:
        context = ssl.create_default_context(cafile=authorities)
        if certificate:
            context.load_cert_chain(certificate, key, password="")
        return context


class TLSSocket:
    """A TLS connection, with the methods of a socket that http.client uses."""

    def __init__(self, stream: socket.socket, context: ssl.SSLContext, host: str | None) -> None:
        """Does the handshake. The server's certificate must be valid for `host`."""
        self._stream = stream
        self._incoming = ssl.MemoryBIO()
        self._outgoing = ssl.MemoryBIO()
        with _openssl:
            self._tls = context.wrap_bio(self._incoming, self._outgoing, server_hostname=host)
        self._complete(self._tls.do_handshake)

    def settimeout(self, seconds: float) -> None:
        """Limits each wait for the network."""
        self._stream.settimeout(seconds)

    def sendall(self, data: bytes) -> None:
        """Encrypts and sends all data."""
        while data:
            data = data[self._complete(self._tls.write, data) :]

    def recv(self, limit: int) -> bytes:
        """Returns decrypted data, or none at the end. HTTP detects a body that was cut off."""
        try:
            return self._complete(self._tls.read, limit)
        except (ssl.SSLEOFError, ssl.SSLZeroReturnError):
            return b""

    def makefile(self, _mode: str) -> io.BufferedReader:
        """Returns a reader, which keeps the connection open after `close`, as a socket's does."""
        return io.BufferedReader(_Reader(self, self._stream.makefile("rb", buffering=0)))

    def close(self) -> None:
        """Closes the connection, once its readers are closed too."""
        self._stream.close()

    def _complete(self, operation: Callable[..., Result], *arguments: object) -> Result:
        """Repeats an operation until it has received enough data."""
        while True:
            try:
                with _openssl:
                    result = operation(*arguments)
            except ssl.SSLWantReadError:
                self._flush()
                if data := self._stream.recv(RECEIVE_BYTES):
                    self._incoming.write(data)
                else:
                    self._incoming.write_eof()
            except ssl.SSLError:
                # The alert tells the server why.
                with suppress(OSError):
                    self._flush()
                raise
            else:
                self._flush()
                return result

    def _flush(self) -> None:
        if data := self._outgoing.read():
            self._stream.sendall(data)


class _Reader(io.RawIOBase):
    def __init__(self, source: TLSSocket, reference: io.RawIOBase) -> None:
        self._source = source
        self._reference = reference

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: "WriteableBuffer") -> int:
        view = memoryview(buffer)
        data = self._source.recv(min(len(view), RECEIVE_BYTES))
        view[: len(data)] = data
        return len(data)

    def close(self) -> None:
        self._reference.close()
        super().close()


def _before_fork() -> None:
    _openssl.acquire()


def _after_fork_in_parent() -> None:
    _openssl.release()


def _after_fork_in_child() -> None:
    # uWSGI can call this handler without the first, so another thread may own the lock.
    global _openssl
    _openssl = threading.RLock()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(
        before=_before_fork,
        after_in_parent=_after_fork_in_parent,
        after_in_child=_after_fork_in_child,
    )
