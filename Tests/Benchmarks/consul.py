#!/usr/bin/env python3
"""Measures Consul's KV reads at a relay, beside a single Consul server.

Both get the same requests, without TLS, permissions or compression. A change is one transaction,
which both sync to disk. The target is that a relay needs half of Consul's time.
"""

import argparse
import base64
import contextlib
import json
import os
import re
import resource
import select
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path

from cluster import PROGRAM, ROOT

PORT = 8500
URL = f"http://127.0.0.1:{PORT}/v1"
ROUNDS = 7
Writer = Callable[[list[str], str], None]


def encoded(text: str) -> str:
    """Returns a string in base64."""
    return base64.b64encode(text.encode()).decode()


def send(method: str, url: str, body: object = None) -> str:
    """Sends a request until the server accepts it, and returns the response's index."""
    data = None if body is None else json.dumps(body).encode()
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    for _ in range(300):
        with contextlib.suppress(OSError):
            response = opener.open(urllib.request.Request(url, data, method=method))
            return str(response.headers["X-Consul-Index"])
        time.sleep(0.1)
    sys.exit(f"{url} does not respond")


def write_consul(keys: list[str], value: str) -> None:
    """Sets keys in one transaction."""
    puts = [{"KV": {"Verb": "set", "Key": key, "Value": encoded(value)}} for key in keys]
    send("PUT", URL + "/txn", puts)


def write_member(keys: list[str], value: str) -> None:
    """Sets keys in one transaction."""
    puts = [{"requestPut": {"key": encoded("/" + key), "value": encoded(value)}} for key in keys]
    send("POST", "http://127.0.0.1:2379/v3/kv/txn", {"success": puts})


@contextlib.contextmanager
def running(program: Path, *lines: str) -> Iterator[list[int]]:
    """Runs a program once for each line of arguments, and yields the process IDs."""
    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as stack:
        ids = []
        for line in lines:
            process = subprocess.Popen(
                [program.resolve(), *line.split()],
                cwd=directory,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
            )
            stack.enter_context(process)
            stack.callback(process.kill)
            ids.append(process.pid)
        yield ids


def delivery_ms(clients: list[socket.socket], write: Writer, value: str) -> float:
    """Returns the time from a write until every blocking query has all ten new values."""
    index = send("GET", URL + "/kv/app/watched/?recurse")
    request = f"GET /v1/kv/app/watched/?recurse&index={index} HTTP/1.1\r\nHost: localhost\r\n\r\n"
    received = {client.fileno(): b"" for client in clients}
    marker = encoded(value).encode()
    with select.epoll() as poller:
        for client in clients:
            client.sendall(request.encode())
            poller.register(client, select.EPOLLIN)
        assert not poller.poll(3), "a query did not block"
        start = time.monotonic()
        write([f"app/watched/{number}" for number in range(10)], value)
        while received:
            assert time.monotonic() < start + 60, "a query did not get the change"
            for descriptor, _ in poller.poll(1):
                data = received[descriptor] = received[descriptor] + os.read(descriptor, 1 << 16)
                end = b"0\r\n\r\n" if b"chunked" in data else b"}]"
                if data.count(marker) == 10 and data.endswith(end):
                    del received[descriptor]
        return 1000 * (time.monotonic() - start)


def reads_per_second() -> float:
    """Returns the rate at which 32 connections read a prefix of 100 keys."""
    command = ["h2load", "--h1", "-c", "32", "-D", "10", URL + "/kv/app/read/?recurse"]
    output = subprocess.check_output(command, text=True)
    assert " 0 4xx, 0 5xx" in output, output
    return float(re.findall(r"([\d.]+) req/s", output)[0])


def measure(name: str, ids: list[int], write: Writer, queries: int) -> None:
    """Prints a row of the table."""
    for number in range(100):
        write([f"app/read/{number}"], "x" * 32)
    write(["app/watched/0"], "first")
    send("GET", URL + "/kv/app/watched/0")
    with contextlib.ExitStack() as stack:
        clients = [
            stack.enter_context(socket.create_connection(("127.0.0.1", PORT)))
            for _ in range(queries)
        ]
        times = [delivery_ms(clients, write, f"value {number}") for number in range(ROUNDS)]
    rate = reads_per_second()
    states = "".join(Path(f"/proc/{process}/status").read_text() for process in ids)
    memory = " + ".join(str(int(size) // 1024) for size in re.findall(r"VmHWM:\s*(\d+)", states))
    print(f"| {name} | {statistics.median(times):.0f} ms | {rate:,.0f} | {memory} MiB |")


def main() -> None:
    """Prints the table, from a network namespace of its own."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", type=Path, default=PROGRAM)
    parser.add_argument("--queries", type=int, default=5000)
    options = parser.parse_args()
    if "HAS_NETWORK" not in os.environ:
        os.execvp("unshare", ["unshare", "-rn", "env", "HAS_NETWORK=1", sys.executable, *sys.argv])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    print(f"| | {options.queries:,} blocking queries | reads per second | peak memory |")
    # Dev mode would indent the JSON, which slows Consul down.
    agent = "agent -server -bootstrap -data-dir data -bind 127.0.0.1"
    agent += " -hcl disable_update_check=true"
    agent += f" -hcl limits{{http_max_conns_per_client={2 * options.queries}}}"
    with running(Path(ROOT, ".build-etcd/consul/bin/consul"), agent) as ids:
        measure("Consul", ids, write_consul, options.queries)
    relay = f"relay --prefix /app/ --listen-http http://127.0.0.1:{PORT}"
    relay += " --listen-client-urls http://127.0.0.1:2389"
    with running(options.program, relay, "server --data-dir data") as ids:
        measure("relay + member", ids, write_member, options.queries)


if __name__ == "__main__":
    main()
