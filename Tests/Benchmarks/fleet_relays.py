"""The measurements of `fleet.py` that concern relays. Each prints rows, and returns its verdict."""

import json
import os
import re
import statistics
import subprocess
import tempfile
import time
from contextlib import ExitStack
from typing import Any, NamedTuple

from cluster import PROGRAM, Cluster, etcd_name, etcd_program, free_ports
from fleet_clients import (
    REPORT,
    Crowd,
    Pollers,
    Process,
    Writer,
    call,
    connect,
    report,
    start_proxy,
    start_relay,
    start_tiers,
    wait_for_page,
)
from operations import frame as grpc_frame
from operations import prefix, service_key
from streams import DATA, Connection, frame
from wire import field

VALUE_BYTES = 256
# Under this load, etcd's proxy sometimes stops serving a watcher. A relay must serve them all.
MAX_LOST_BY_PROXY = 10
FOLDER = "/config/s00000/"
WATCH = b"/etcdserverpb.Watch/Watch"
RANGE = b"/etcdserverpb.KV/Range"


def row(what: str, found: str, target: str, is_met: bool) -> bool:
    """Prints a row of the table, and returns `is_met`."""
    print(f"| {what} | {found} | {target} | {'met' if is_met else 'MISSED'} |", flush=True)
    return is_met


def spread(values: list[float], unit: str, factor: float = 1) -> str:
    """Formats a median with its range."""
    low, middle, high = (factor * f(values) for f in (min, statistics.median, max))
    digits = 2 if factor == 1 else 0
    return f"{middle:.{digits}f}{unit} ({low:.{digits}f} to {high:.{digits}f})"


def start_store(command: list[str], stack: ExitStack) -> tuple[Cluster, str]:
    """Starts one member, and returns it with a directory."""
    folder = stack.enter_context(tempfile.TemporaryDirectory())
    cluster = Cluster("store", command, 1, folder)
    stack.callback(cluster.stop)
    return cluster, folder


def change(number: int) -> dict[bytes, bytes]:
    """Returns a commit that changes one key."""
    return {service_key(0, 0): (b"v%d" % number).ljust(VALUE_BYTES, b"x")}


def p99(times: list[float], begin: float) -> float:
    """Returns the time after which 99 % of ascending times have passed."""
    return times[len(times) * 99 // 100] - begin


def watchers(
    addresses: list[str], count: int, streams: int, stack: ExitStack, max_lost: int = 0
) -> Crowd:
    """Opens connections whose streams all watch one prefix."""
    connections = connect(addresses, count, stack)
    crowd = Crowd(connections, stack, max_lost=max_lost)
    for one in connections:
        frames = (call(one, WATCH, field(1, prefix(0)), flags=0) for _ in range(streams))
        one.socket.sendall(b"".join(frames))
    crowd.receive(streams)
    return crowd


class FanOut(NamedTuple):
    """The costs of a relay or a proxy."""

    seconds: list[float]
    cpu_seconds: float
    bytes_per_connection: float
    lost: int


def fan_out(
    server: Process, store: str, count: int, rounds: int, stack: ExitStack, *, max_lost: int = 0
) -> FanOut:
    """Measures commits that reach each of many connections."""
    writer = Writer(store, stack)
    empty = server.resident_bytes()
    crowd = watchers([server.address], count, 1, stack, max_lost=max_lost)
    seconds = []
    cpu = 0.0
    for number in range(rounds + 1):
        # The first round warms both sides up.
        cpu = server.cpu_seconds() if number == 1 else cpu
        begin = writer.send(change(number))
        seconds.append(p99(crowd.receive(1, VALUE_BYTES), begin))
    cpu = (server.cpu_seconds() - cpu) / rounds / count
    return FanOut(seconds[1:], cpu, (server.resident_bytes() - empty) / count, len(crowd.lost))


def beside_the_proxy(rounds: int, count: int = 10_000) -> bool:
    """Compares a relay in front of a member with etcd's proxy in front of etcd."""
    with ExitStack() as stack:
        store = start_store([PROGRAM, "server"], stack)[0].leader()
        own = fan_out(start_relay(store, stack), store, count, rounds, stack)
    with ExitStack() as stack:
        etcd = etcd_program()
        cluster, folder = start_store([etcd], stack)
        proxy = start_proxy(etcd, cluster.leader(), folder, stack)
        other = fan_out(proxy, cluster.leader(), count, rounds, stack, max_lost=MAX_LOST_BY_PROXY)
    name = f"the proxy of {etcd_name(etcd)}"
    if other.lost:
        name += f", which lost {other.lost} of its watchers"
    time_ratio = statistics.median(own.seconds) / statistics.median(other.seconds)
    times = f"{spread(own.seconds, ' ms', 1000)}; {name}: {spread(other.seconds, ' ms', 1000)}"
    cpu = f"{1e6 * own.cpu_seconds:.0f} µs; the proxy: {1e6 * other.cpu_seconds:.0f} µs"
    sizes = [one.bytes_per_connection / 1024 for one in (own, other)]
    memory = f"{sizes[0]:.0f} KiB; the proxy: {sizes[1]:.0f} KiB"
    what = f"one relay, {count:,} connections: until 99 % have a commit"
    return all(
        [
            row(what, f"{times}; ratio {time_ratio:.2f}", "0.7", time_ratio <= 0.7),
            row("CPU for a delivery", cpu, "the proxy's", own.cpu_seconds <= other.cpu_seconds),
            row("memory for a connection", memory, "0.6 times", sizes[0] <= 0.6 * sizes[1]),
        ]
    )


def two_tiers(rounds: int) -> bool:
    """Measures commits that reach 100,000 streams behind five relays."""
    with ExitStack() as stack:
        store = start_store([PROGRAM, "server"], stack)[0].leader()
        crowd = watchers(start_tiers(store, stack), 1000, 100, stack)
        writer = Writer(store, stack)
        seconds = []
        for number in range(rounds + 1):
            begin = writer.send(change(number))
            seconds.append(p99(crowd.receive(100, VALUE_BYTES), begin))
    what = "100,000 streams on 1,000 connections, five relays in two tiers: 99 %"
    return row(what, spread(seconds[1:], " ms", 1000), "1 s", statistics.median(seconds[1:]) <= 1)


def long_polls(rounds: int, count: int = 5000) -> bool:
    """Measures commits that reach waiting HTTP requests."""
    with ExitStack() as stack:
        store = start_store([PROGRAM, "server"], stack)[0].leader()
        writer = Writer(store, stack)
        writer.commit(change(0))
        address = f"127.0.0.1:{free_ports(1)[0]}"
        relay = start_relay(store, stack, "--listen-http", address)
        pollers = Pollers(address, "/config/v1" + FOLDER, count, stack)
        pollers.ask("")
        _, etag = pollers.receive()
        seconds = []
        for number in range(rounds):
            pollers.ask(etag)
            while b"waiting_requests %d\n" % count not in relay.wait_for("/metrics"):
                time.sleep(0.05)
            begin = writer.send(change(number + 1))
            times, etag = pollers.receive()
            seconds.append(p99(times, begin))
    what = f"{count:,} waiting HTTP requests: 99 %"
    return row(what, spread(seconds, " ms", 1000), "500 ms", statistics.median(seconds) <= 0.5)


class Reporters:
    """Consumers of one prefix that only report, a hundred on each connection."""

    def __init__(self, addresses: list[str], count: int, stack: ExitStack) -> None:
        self.connections: list[Connection] = connect(addresses, count // 100, stack)
        self.count = count
        self.sequence = 0

    def draw(self, number: int) -> int:
        """Returns the draw of an instance. Neighbours have unrelated ones."""
        return (number + 1) * 0x9E3779B97F4A7C15 % 2**64

    def send(self, revision: int, selection: dict[str, Any] | None = None) -> int:
        """Reports a revision for all, or a candidate for those selected; returns their number."""
        self.sequence += 1
        entries = selection["entries"] if selection else [{"threshold": "f" * 16}]
        threshold = max((int(entry["threshold"], 16) for entry in entries), default=-1)
        sent = 0
        for index, connection in enumerate(self.connections):
            frames = b""
            for place in range(100):
                number = 100 * index + place
                if self.draw(number) > threshold:
                    continue
                message = self.message(number, revision, selection)
                sent += 1
                if place < connection.streams:
                    frames += frame(DATA, 0, 2 * place + 1, grpc_frame(message))
                else:
                    frames += call(connection, REPORT, message, flags=0)
            connection.socket.sendall(frames)
        return sent

    def message(self, number: int, revision: int, selection: dict[str, Any] | None) -> bytes:
        """Encodes the report of an instance."""
        name = f"service-{number}"
        profile = {"name": name, "draw": f"{self.draw(number):016x}", "labels": {}}
        record: dict[str, Any] = {
            "instance": name,
            "prefix": FOLDER,
            "accepted": {"revision": revision, "keys": 1, "since": "2026-01-01T00:00:00Z"},
            "canary": {**profile, "leaseSeconds": 5},
        }
        if not selection:
            return report(number, self.sequence, record, [])
        trial = {key: selection[key] for key in ("source", "attempt", "commit")}
        call_number = selection.get("rollCall")
        record["candidate"] = {**trial, "verdict": "accepted", "rollCall": call_number}
        marker = {**trial, "instance": name, "prefix": FOLDER}
        return report(number, self.sequence, record, [marker])


def wait(store: str, revision: int | str, count: int) -> None:
    """Returns once `configsync wait` finds that enough consumers, and all, have a revision."""
    flags = [str(revision), "--consumers", FOLDER, "--at-least", str(count)]
    command = [PROGRAM, "wait", "--endpoints", store, "--timeout", "120", *flags]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)


def summaries(rounds: int, count: int = 10_000) -> bool:
    """Counts the revisions that the reports of a commit cause."""
    with ExitStack() as stack:
        cluster, _ = start_store([PROGRAM, "server"], stack)
        store = cluster.leader()
        reporters = Reporters(start_tiers(store, stack), count, stack)
        writer = Writer(store, stack)
        revisions = []
        for number in range(min(rounds, 3) + 1):
            before = cluster.revision()
            writer.commit(change(number))
            revision = cluster.revision()
            reporters.send(revision)
            wait(store, revision, count)
            # A summary that differs only in its counts waits for five seconds.
            time.sleep(6)
            revisions.append(cluster.revision() - before - 1)
    what = f"revisions that the reports of {count:,} consumers cause for a commit"
    return row(what, f"at most {max(revisions[1:])}", "10", max(revisions[1:]) <= 10)


def rollout(count: int = 100_000) -> bool:
    """Runs a rollout of 1 % and 50 % with a real reconciler, for consumers that only report."""
    with ExitStack() as stack:
        cluster, folder = start_store([PROGRAM, "server"], stack)
        store = cluster.leader()
        repository = os.path.join(folder, "repository")
        commit(repository, 1)
        flags = ["--endpoints", store, "--repo", repository, "--interval", "200ms"]
        Process([PROGRAM, "run", *flags], 0, stack)
        reporters = Reporters(start_tiers(store, stack), count, stack)
        while not read(store, FOLDER + "version"):
            time.sleep(0.1)
        revision = cluster.revision()
        reporters.send(revision)
        wait(store, revision, count)
        begin = time.monotonic()
        commit(repository, 2)
        canaries, last = set(), ""
        while read(store, FOLDER + "version") != "2" and time.monotonic() < begin + 600:
            selection = read(store, ".candidate:" + FOLDER)
            if selection and selection != last:
                canaries.add(reporters.send(revision, json.loads(selection)))
            last = selection
            time.sleep(0.2)
        steps = sorted(canaries - {0})
        is_live = read(store, FOLDER + "version") == "2"
        found = f"{time.monotonic() - begin:.0f} s, {cluster.revision() - revision} revisions"
    what = f"a rollout to {count:,} consumers, which selects {' and '.join(map(str, steps))}"
    return row(what, found, "promoted", is_live and steps == [count // 100, count // 2])


def commit(repository: str, version: int) -> None:
    """Commits a version of a staged service."""
    os.makedirs(f"{repository}/config", exist_ok=True)
    steps = "[{percent: 1, bake: 1s}, {percent: 50, bake: 1s}]"
    with open(f"{repository}/configsync.yaml", "w") as file:
        file.write("apiVersion: configsync/v1\nname: acme\n")
        file.write(f"rollout: {{folders: ['/config/*/'], steps: {steps}}}\n")
    with open(f"{repository}/config/s00000.yaml", "w") as file:
        file.write(f"version: {version}\n")
    git = ["git", "-C", repository, "-c", "user.name=Bench", "-c", "user.email=b@example.com"]
    for arguments in (["init", "-q", "-b", "main"], ["add", "."], ["commit", "-qm", "Change"]):
        subprocess.run([*git, *arguments], check=True, stderr=subprocess.DEVNULL)


def read(store: str, key: str) -> str:
    """Returns the value of a key; empty if there is none."""
    command = [PROGRAM, "get", "--endpoints", store, key]
    return subprocess.run(command, capture_output=True, text=True).stdout.strip()


def move(count: int = 10_000) -> bool:
    """Measures consumers that come from another relay: each reads, watches and reports."""
    with ExitStack() as stack:
        cluster, _ = start_store([PROGRAM, "server"], stack)
        store = cluster.leader()
        Writer(store, stack).commit({service_key(0, n): b"x" * VALUE_BYTES for n in range(10)})
        relay = start_relay(store, stack)
        before = cluster_traffic(store)
        accepted = {"revision": cluster.revision(), "keys": 10, "since": "2026-01-01T00:00:00Z"}
        mirrors = [b".type:" + FOLDER.encode(), b".candidate:" + FOLDER.encode()]
        ranges = [prefix(0)] + [field(1, key) + field(2, key[:-1] + b"0") for key in mirrors]
        begin = time.monotonic()
        connections = connect([relay.address], count, stack)
        for number, one in enumerate(connections):
            record = {"instance": f"service-{number}", "prefix": FOLDER, "accepted": accepted}
            frames = [call(one, RANGE, keys) for keys in ranges]
            frames += [call(one, WATCH, field(1, keys), flags=0) for keys in ranges]
            frames.append(call(one, REPORT, report(number, 1, record, []), flags=0))
            one.socket.sendall(b"".join(frames))
        seconds = Crowd(connections, stack).receive(7)[-1] - begin
        reads, sent = (a - b for a, b in zip(cluster_traffic(store), before, strict=True))
    # A response without keys has fewer than 200 bytes, and one with the prefix over 2,560.
    has_no_keys = sent < 200 * reads + 10 * VALUE_BYTES
    found = f"{seconds:.1f} s; the cluster answered {reads} reads with {sent:,} bytes in all"
    what = f"{count:,} consumers move to another relay"
    return row(what, found, "10 s, no prefix read", seconds <= 10 and has_no_keys)


def cluster_traffic(store: str) -> tuple[int, int]:
    """Returns the number of a member's reads, and the bytes that it has sent."""
    text = wait_for_page(f"http://{store}/metrics").decode()
    patterns = [
        r'started_total\{grpc_method="Range".*',
        "^etcd_network_client_grpc_sent_bytes_total",
    ]
    reads, sent = (int(re.findall(one + r" (\d+)$", text, flags=re.M)[0]) for one in patterns)
    return reads, sent


def offline_start(rounds: int, count: int = 100_000) -> bool:
    """Measures the time from a relay's start without the cluster until its first read."""
    with ExitStack() as stack:
        cluster, folder = start_store([PROGRAM, "server"], stack)
        store = cluster.leader()
        writer = Writer(store, stack)
        for service in range(count // 1000):
            writer.commit({service_key(service, n): b"x" * VALUE_BYTES for n in range(1000)})
        address = f"127.0.0.1:{free_ports(1)[0]}"
        flags = ["--data-dir", f"{folder}/relay", "--listen-http", address]
        relay = start_relay(store, stack, *flags)
        while not os.path.exists(f"{folder}/relay/replica"):
            time.sleep(0.1)
        cluster.processes[0].kill()
        seconds = []
        for _ in range(rounds):
            relay.kill()
            begin = time.monotonic()
            relay = start_relay(store, stack, *flags)
            keys = json.loads(wait_for_page(f"http://{address}/config/v1/config/s00099/"))
            seconds.append(time.monotonic() - begin if len(keys) == 1000 else float("inf"))
    what = f"cluster killed, relay with {count:,} keys restarted: first read"
    return row(what, spread(seconds, " s"), "2 s", statistics.median(seconds) <= 2)
