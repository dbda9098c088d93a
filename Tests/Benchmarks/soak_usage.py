"""The resources of a process, as the soak test measures them in /proc."""

import contextlib
import os
import re
import subprocess
from dataclasses import dataclass


@dataclass
class Usage:
    """The resources of one process.

    Two pools open descriptors on demand, up to a fixed size, so they are counted separately:
    SQLite's readers, and a client's connections to the members.
    """

    descriptors: int
    database_descriptors: int
    client_connections: int
    resident_kib: int
    # The part of the resident memory that is not backed by files.
    anonymous_kib: int
    zombies: int

    def __str__(self) -> str:
        """Returns the usage as cells of a table."""
        counts = f"{self.descriptors}+{self.database_descriptors}+{self.client_connections}"
        return f"{counts:>9} {self.resident_kib / 1024:5.1f} ({self.anonymous_kib / 1024:4.1f})"


def read(path: str) -> str:
    """Returns the text of a file."""
    with open(path) as file:
        return file.read()


def connections(ports: list[int]) -> set[str]:
    """Returns both ends of the TCP connections to the ports, named as in /proc/PID/fd."""
    listening = "0A"
    found = set()
    for line in read("/proc/net/tcp").splitlines()[1:]:
        _, local, remote, state, *_, inode = line.split()[:10]
        if state != listening and any(int(end[-4:], 16) in ports for end in (local, remote)):
            found.add(f"socket:[{inode}]")
    return found


def usage_of(pid: int, client_ports: list[int]) -> Usage:
    """Returns the current usage of a process."""
    files = []
    for descriptor in os.listdir(f"/proc/{pid}/fd"):
        with contextlib.suppress(FileNotFoundError):
            files.append(os.readlink(f"/proc/{pid}/fd/{descriptor}"))
    database = sum(bool(re.search(r"/state-\d+\.db(-wal|-shm)?$", file)) for file in files)
    clients = len(connections(client_ports).intersection(files))
    sizes = dict(re.findall(r"(\w+):\s+(\d+) kB", read(f"/proc/{pid}/status")))
    listing = ["ps", "-o", "stat=", "--ppid", str(pid)]
    children = subprocess.run(listing, capture_output=True, text=True).stdout.split()
    return Usage(
        descriptors=len(files) - database - clients,
        database_descriptors=database,
        client_connections=clients,
        resident_kib=int(sizes["VmRSS"]),
        anonymous_kib=int(sizes["RssAnon"]),
        zombies=sum(state.startswith("Z") for state in children),
    )
