#!/usr/bin/env python3
"""Measures each client library: a read, the requests while idle, and memory over many changes."""

import argparse
import base64
import json
import os
import socket
import subprocess
import tempfile
import threading
import time
from contextlib import ExitStack, suppress
from http.client import HTTPConnection

from cluster import PROGRAM, ROOT, Cluster, free_ports
from soak_usage import usage_of

LANGUAGES = ["python", "go", "node", "java"]
SERVICES = f"{ROOT}/Tests/CLITests/Libraries/services.sh"


class CountingProxy:
    """Forwards connections, of which a library opens one for each request."""

    def __init__(self, target: int) -> None:
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.connections = 0
        threading.Thread(target=self.accept, args=[target], daemon=True).start()

    def accept(self, target: int) -> None:
        """Serves until the process ends."""
        while True:
            client, _ = self.listener.accept()
            self.connections += 1
            with suppress(ConnectionRefusedError):
                relay = socket.create_connection(("127.0.0.1", target))
                for ends in (client, relay), (relay, client):
                    threading.Thread(target=forward, args=ends, daemon=True).start()


def forward(source: socket.socket, sink: socket.socket) -> None:
    """Copies one direction of a connection."""
    with suppress(OSError):
        while data := source.recv(65536):
            sink.sendall(data)
        sink.shutdown(socket.SHUT_WR)


class Service:
    """The test service of a language, behind a proxy of its own."""

    def __init__(self, language: str, relay: int, folder: str, stack: ExitStack) -> None:
        self.proxy = CountingProxy(relay)
        url = f"http://127.0.0.1:{self.proxy.listener.getsockname()[1]}"
        settings = {"project": ROOT, "work": folder, "READS": "1", "CONFIGSYNC_RELAYS": url}
        # V8 otherwise grows its young generation to 48 MiB under load, which would hide a leak.
        settings["NODE_OPTIONS"] = "--max-semi-space-size=1"
        # The first service builds all four.
        build = "build_services -trimpath" if language == LANGUAGES[0] else ":"
        command = ["bash", "-ec", f'. "$0"; {build}; become_service {language} /api/', SERVICES]
        self.process = subprocess.Popen(
            command, env=os.environ | settings, stdout=subprocess.PIPE, text=True
        )
        stack.callback(self.process.kill)
        self.read_nanoseconds = float(self.await_line("read ").split()[1])

    def await_line(self, start: str) -> str:
        """Returns the next line of its output that starts with a text."""
        assert self.process.stdout
        return next(line for line in self.process.stdout if line.startswith(start))

    def mebibytes(self) -> str:
        """Returns its private memory."""
        return f"{usage_of(self.process.pid, client_ports=[]).anonymous_kib / 1024:.1f}"


def put(store: HTTPConnection, name: str, value: str) -> None:
    """Writes a key of the services' prefix."""
    fields = {"key": f"/api/{name}", "value": value}
    body = {field: base64.b64encode(text.encode()).decode() for field, text in fields.items()}
    store.request("POST", "/v3/kv/put", json.dumps(body))
    assert b"revision" in store.getresponse().read()


def main() -> None:
    """Prints a line for each language."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--changes", type=int, default=10_000)
    parser.add_argument("--idle-seconds", type=int, default=120)
    options = parser.parse_args()
    with ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        cluster = Cluster("libraries", [PROGRAM, "server"], 1, folder)
        stack.callback(cluster.stop)
        store = HTTPConnection(cluster.leader())
        put(store, "id", "1")
        put(store, "version", "v0")
        grpc, http = free_ports(2)
        flags = ["--prefix", "/api/", "--endpoints", cluster.endpoints[0], "--log-level", "error"]
        flags += ["--listen-client-urls", f"http://127.0.0.1:{grpc}"]
        relay = subprocess.Popen(
            [PROGRAM, "relay", *flags, f"--listen-http=http://127.0.0.1:{http}"]
        )
        stack.callback(relay.kill)
        services = [Service(language, http, folder, stack) for language in LANGUAGES]
        memory: list[list[str]] = []
        for number in range(1, options.changes + 1):
            put(store, "version", f"v{number}")
            for service in services:
                service.await_line(f"using v{number} ")
            if number % (options.changes // 5) == 0:
                memory.append([service.mebibytes() for service in services])
        before = [service.proxy.connections for service in services]
        time.sleep(options.idle_seconds)
        for index, service in enumerate(services):
            rate = (service.proxy.connections - before[index]) * 60 / options.idle_seconds
            print(
                f"{LANGUAGES[index]}: a read takes {service.read_nanoseconds:.0f} ns; "
                f"{rate:.1f} requests a minute while idle; "
                f"MiB after each fifth of the changes: {', '.join(row[index] for row in memory)}"
            )


if __name__ == "__main__":
    main()
