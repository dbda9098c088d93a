"""Clusters of configsync or etcd on this machine, which the benchmarks measure."""

import json
import os
import re
import shutil
import socket
import subprocess
import sys
import time
from typing import Any

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))


def release_product(name: str, package: str = ROOT) -> str:
    """Returns the path that a program has in a package's release build."""
    command = ["swift", "build", "-c", "release", "--show-bin-path"]
    return os.path.join(subprocess.check_output(command, cwd=package, text=True).strip(), name)


# TESTED_PROGRAM names another build, to be compared with the current one.
PROGRAM = os.environ.get("TESTED_PROGRAM") or release_product("configsync")


def free_ports(count: int) -> list[int]:
    """Returns ports that no server uses."""
    sockets = [socket.socket() for _ in range(count)]
    for one in sockets:
        one.bind(("127.0.0.1", 0))
    ports = [one.getsockname()[1] for one in sockets]
    for one in sockets:
        one.close()
    return ports


def etcd_flags(name: str, folder: str, client: str, peer: str, everyone: str) -> list[str]:
    """Returns the flags that start a member of a new cluster with etcd or `configsync server`."""
    flags = {
        "--name": name,
        "--data-dir": folder,
        "--initial-cluster": everyone,
        "--listen-client-urls": client,
        "--advertise-client-urls": client,
        "--listen-peer-urls": peer,
        "--initial-advertise-peer-urls": peer,
        "--log-level": "error",
    }
    return [part for flag in flags.items() for part in flag]


class Cluster:
    """Members that run the same program.

    With `trust`, the flags by which etcdctl trusts the members, their clients use TLS.
    """

    def __init__(
        self, name: str, command: list[str], count: int, folder: str, trust: list[str] | None = None
    ) -> None:
        self.name = name
        self.trust = trust or []
        # Flags of h2load that every request needs.
        self.headers: list[str] = []
        clients, peers = free_ports(count), free_ports(count)
        self.endpoints = [f"127.0.0.1:{port}" for port in clients]
        everyone = ",".join(f"m{i}=http://127.0.0.1:{peers[i]}" for i in range(count))
        self.processes = []
        for i in range(count):
            client, peer = self.url(self.endpoints[i]), f"http://127.0.0.1:{peers[i]}"
            flags = etcd_flags(f"m{i}", os.path.join(folder, f"{name}{i}"), client, peer, everyone)
            with open(os.path.join(folder, f"{name}{i}.log"), "w") as log:
                self.processes.append(subprocess.Popen(command + flags, stdout=log, stderr=log))

    def url(self, endpoint: str) -> str:
        """Returns the URL at which clients reach a member."""
        return ("https://" if self.trust else "http://") + endpoint

    def status(self, endpoint: str) -> dict[str, Any] | None:
        """Returns the status of a member, or None if it does not answer."""
        flags = ["--endpoints", self.url(endpoint), "--command-timeout=2s", "-w", "json"]
        done = subprocess.run(
            ["etcdctl", *flags, *self.trust, "endpoint", "status"],
            capture_output=True,
            text=True,
            env={**os.environ, "ETCDCTL_API": "3"},
        )
        if done.returncode != 0:
            return None
        status: dict[str, Any] = json.loads(done.stdout)[0]["Status"]
        return status

    def leader(self) -> str:
        """Waits for a leader, and returns its endpoint."""
        return self.leading()[0]

    def revision(self) -> int:
        """Returns the revision of the leader's store."""
        return int(self.leading()[1]["header"]["revision"])

    def leading(self) -> tuple[str, dict[str, Any]]:
        """Waits for a leader, and returns its endpoint and status."""
        for _ in range(120):
            for endpoint in self.endpoints:
                status = self.status(endpoint)
                if status and status.get("leader") == status["header"]["member_id"]:
                    return endpoint, status
            time.sleep(0.25)
        sys.exit(f"bench: no leader of {self.name}")

    def stop(self) -> None:
        """Ends all members."""
        for process in self.processes:
            process.terminate()
        for process in self.processes:
            process.wait()


def etcd_program() -> str:
    """Returns the path of the newest etcd, or of another one if that can't be downloaded."""
    found = script_output("newest-etcd.sh") or script_output("etcd35.sh", "etcd")
    found = found or shutil.which("etcd") or ""
    if not found:
        sys.exit("bench: etcd is not installed; run 'make setup'")
    return found


def etcd_name(program: str) -> str:
    """Returns the name of a program of etcd with its version."""
    version = subprocess.check_output([program, "--version"], text=True)
    number = re.search(r"etcd Version: (\S+)", version)
    return f"etcd {number[1] if number else '?'}"


def script_output(name: str, *arguments: str) -> str:
    """Returns the output of one of the project's scripts, which is empty if it finds nothing."""
    command = [os.path.join(ROOT, "Scripts", name), *arguments]
    return subprocess.run(command, capture_output=True, text=True).stdout.strip()
