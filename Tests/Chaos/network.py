"""Proxies in front of the listeners, which can partition the processes without a firewall.

A partition delays all bytes and disconnects until it heals, as TCP would. A proxy that hangs
drops them, and never recovers the connections that it had at the time.
"""

import math
import os
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import cache
from pathlib import Path

from topology import UPSTREAMS

# Returns the processes whose partition blocks a connection.
Ends = Callable[[], set[str]]
# Waits for the end of a partition, and returns whether the connection still carries bytes.
Link = Callable[[], bool]


class Network:
    """The links between the processes."""

    def __init__(self, processes: Mapping[str, subprocess.Popen[bytes]]) -> None:
        self._processes = processes
        self._cut: set[str] = set()
        # For each process, the time before which its connections hang.
        self._hung: dict[str, float] = {}
        self._healed = threading.Condition()

    def forward(self, server: str, public: str, private: str) -> None:
        """Forwards connections from a server's public HOST:PORT to the one it listens on."""
        listener = socket.create_server(_parsed(public))

        def accept() -> None:
            while True:
                arguments = (*listener.accept(), server, private)
                threading.Thread(target=self._connect, args=arguments, daemon=True).start()

        threading.Thread(target=accept, daemon=True).start()

    def cut(self, name: str) -> None:
        """Separates a process from its upstreams or peers. Its clients still reach it."""
        with self._healed:
            self._cut.add(name)

    def heal(self, name: str) -> None:
        """Ends the partition of a process."""
        with self._healed:
            self._cut.remove(name)
            self._healed.notify_all()

    def hang(self, name: str) -> None:
        """Makes the current and new connections of a process hang."""
        self._hung[name] = math.inf

    def recover(self, name: str) -> None:
        """Lets the new connections of a process work."""
        self._hung[name] = time.monotonic()

    def _connect(
        self, near: socket.socket, origin: tuple[str, int], server: str, private: str
    ) -> None:
        # The search is slow, so it waits for the first partition.
        @cache
        def ends() -> set[str]:
            client = self._owner(origin[1], near.getsockname()[1])
            return {client, server} if client in UPSTREAMS[server] else {client}

        opened = time.monotonic()

        def link() -> bool:
            self._wait_for_link(ends)
            return not self._hung or all(self._hung.get(name, 0) < opened for name in ends())

        link()
        # If the server is down, the client sees its connection closed.
        with near, suppress(OSError), socket.create_connection(_parsed(private)) as far:
            back = threading.Thread(target=self._pump, args=(far, near, link), daemon=True)
            back.start()
            self._pump(near, far, link)
            back.join()

    def _pump(self, source: socket.socket, sink: socket.socket, link: Link) -> None:
        # Either end may be killed at any time.
        with suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while part := source.recv(65536):
                if link():
                    sink.sendall(part)
        if link():
            with suppress(OSError):
                sink.shutdown(socket.SHUT_RDWR)

    def _wait_for_link(self, ends: Ends) -> None:
        if self._cut:
            names = ends()
            with self._healed:
                self._healed.wait_for(lambda: self._cut.isdisjoint(names))

    def _owner(self, port: int, remote_port: int) -> str:
        """Returns the process that has a connection; empty for a one-time command."""
        sockets = {
            f"socket:[{row[9]}]"
            for row in map(str.split, Path("/proc/net/tcp").read_text().splitlines())
            if row[1].endswith(f":{port:04X}") and row[2].endswith(f":{remote_port:04X}")
        }
        for name, process in dict(self._processes).items():
            # Processes and descriptors may vanish during the search.
            with suppress(OSError):
                for descriptor in os.listdir(f"/proc/{process.pid}/fd"):
                    with suppress(OSError):
                        if os.readlink(f"/proc/{process.pid}/fd/{descriptor}") in sockets:
                            return name
        return ""


def _parsed(address: str) -> tuple[str, int]:
    host, port = address.split(":")
    return host, int(port)
