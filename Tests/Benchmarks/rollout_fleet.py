"""The processes of rollouts.py: members, reconcilers, Prometheus and instances of `render`."""

import base64
import hashlib
import json
import os
import shutil
import subprocess
import threading
import time
import urllib.request
from collections.abc import Callable
from contextlib import ExitStack, suppress
from dataclasses import dataclass
from http.client import HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from cluster import PROGRAM, Cluster, free_ports, script_output

RECORDS = "/.configsync/sources/fleet/"
# Time after which a killed process is started again.
RESTART_SECONDS = 1.5
# The longest wait for anything. It only ends a run that would hang.
PATIENCE = 120
SPARED_MEMBER = 2

# `render` runs this before ("check") and after ("load") it replaces its file. A rejection is
# delayed, so that the other canaries have the candidate by then.
HOOK = r"""
name=$1 event=$2 file=$1.json
[[ $event = load ]] || file=$CONFIGSYNC_FILE
IFS= read -rd '' content <"$file"
if [[ $event = check ]]; then
  [[ $content = *"\"reject $name\""* ]] || exit 0
  sleep "$3"
fi
printf '%s %s %s %s\n' "${EPOCHREALTIME/,/.}" "$name" "$event" "${content//$'\n'/}" >>events
[[ $event = load ]]
"""

RECONCILER = """apiVersion: configsync/v1
sources:
  - name: fleet
    url: {repository}
    branch: main
    interval: {poll}ms
    checks:
      errors:
        prometheus: {{url: "http://127.0.0.1:{port}"}}
        query: >-
          avg(error_ratio{{pod=~"{{{{canary}}}}"}}) - avg(error_ratio{{pod=~"{{{{baseline}}}}"}})
        max: 0.01
        delay: {delay}s
        interval: {slowdown}s
"""

PROMETHEUS = """global: {{scrape_interval: {scrape}ms}}
scrape_configs: [{{job_name: fleet, static_configs: [{{targets: ["127.0.0.1:{port}"]}}]}}]
"""


class RunFailedError(Exception):
    """The run can't continue."""


@dataclass(frozen=True)
class Event:
    """An instance has loaded keys, or has rejected them."""

    time: float
    instance: str
    is_rejection: bool
    keys: dict[str, str]


class Fleet:
    """All processes of a run. Killed ones are started again, as a supervisor would."""

    def __init__(
        self, directory: Path, services: int, size: int, slowdown: int, stack: ExitStack
    ) -> None:
        self.slowdown = slowdown
        self.directory = directory
        # The instances of each service, in the order in which they become canaries.
        self.services = {
            f"s{service:02d}": sorted(
                (f"s{service:02d}-{number}" for number in range(size)),
                key=lambda name: hashlib.sha256(name.encode()).digest(),
            )
            for service in range(services)
        }
        self.events: list[Event] = []
        self.loaded: dict[str, dict[str, str]] = {}
        self.crashes = 0
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.commands: dict[str, list[str]] = {}
        self.restarts: dict[str, float] = {}
        # Called on each round of `wait`.
        self.tick: Callable[[], None] = lambda: None
        (directory / "hook").write_text(HOOK)
        (directory / "events").touch()
        self.log = stack.enter_context((directory / "events").open("rb"))
        self.unread = b""
        stack.callback(self.stop)
        timing = [f"--heartbeat-interval={100 * slowdown}", f"--election-timeout={1000 * slowdown}"]
        self.cluster = Cluster("member", [PROGRAM, "server", *timing], 3, str(directory))
        for index, process in enumerate(self.cluster.processes):
            assert isinstance(process.args, list)
            self.processes[f"member{index}"] = process
            self.commands[f"member{index}"] = process.args
        self.cluster.leader()
        self.endpoints = ["--endpoints", ",".join(map(self.cluster.url, self.cluster.endpoints))]
        self.prometheus_port = self.start_prometheus(stack)

    def start(self, name: str, command: list[str]) -> None:
        """Starts a process."""
        self.commands[name] = command
        with (self.directory / f"{name}.log").open("a") as log:
            self.processes[name] = subprocess.Popen(
                command, cwd=self.directory, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    def kill(self, name: str) -> None:
        """Sends SIGKILL to a process, and schedules its restart."""
        process = self.processes.pop(name)
        process.kill()
        process.wait()
        self.restarts[name] = time.monotonic() + RESTART_SECONDS

    def stop(self) -> None:
        """Ends all processes."""
        for name in list(self.processes):
            self.kill(name)

    def start_prometheus(self, stack: ExitStack) -> int:
        """Starts a Prometheus that scrapes the error ratio of each instance; returns its port."""
        loaded = self.loaded

        class Metrics(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                body = "".join(
                    f'error_ratio{{pod="{name}"}} {int(f"errors {name}" in keys.values())}\n'
                    for name, keys in loaded.copy().items()
                ).encode()
                self.send_response_only(200)
                self.send_header("Content-Type", "text/plain; version=0.0.4")
                # Prometheus gives up on a scrape that takes too long.
                with suppress(ConnectionError):
                    self.end_headers()
                    self.wfile.write(body)

        server = stack.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), Metrics))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        stack.callback(server.shutdown)
        program = shutil.which("prometheus") or shutil.which(
            "prometheus", path=script_output("prometheus.sh")
        )
        if not program:
            raise RunFailedError("Prometheus is not installed; run 'make setup'")
        settings = PROMETHEUS.format(port=server.server_port, scrape=500 * self.slowdown)
        (self.directory / "prometheus.yml").write_text(settings)
        port = free_ports(1)[0]
        files = ["--config.file=prometheus.yml", "--storage.tsdb.path=series"]
        self.start("prometheus", [program, *files, f"--web.listen-address=127.0.0.1:{port}"])
        return port

    def start_reconcilers(self, repository: Path) -> None:
        """Starts an active reconciler and a standby."""
        settings = RECONCILER.format(
            repository=repository,
            port=self.prometheus_port,
            poll=100 * self.slowdown,
            delay=2 * self.slowdown,
            slowdown=self.slowdown,
        )
        (self.directory / "run.yaml").write_text(settings)
        for name in ("reconciler0", "reconciler1"):
            flags = [
                "--config",
                "run.yaml",
                "--lease-ttl",
                f"{3 * self.slowdown}s",
                *self.endpoints,
            ]
            self.start(name, [PROGRAM, "run", *flags])

    def start_instances(self, record_seconds: int) -> None:
        """Starts the instances, one service at a time.

        A client with several endpoints probes its member constantly, and 200 of them would use up
        two cores. So only each service's first canary fails over, and the others use a member
        that is never killed. Instances yield to members, which would have their own machines.
        """
        spared = ["--endpoints", self.cluster.url(self.cluster.endpoints[SPARED_MEMBER])]
        for service, names in self.services.items():
            for rank, name in enumerate(names):
                endpoints = spared if rank else self.endpoints
                flags = {
                    "--prefix": f"/production/{service}/",
                    "--instance": name,
                    "--record-ttl": f"{record_seconds * self.slowdown}s",
                    "--out": f"{name}.json",
                    "--check": f"exec bash hook {name} check {0.3 * self.slowdown}",
                    "--command": f"exec bash hook {name} load",
                }
                words = [word for flag in flags.items() for word in flag]
                self.start(name, ["nice", "-n", "5", PROGRAM, "render", *words, *endpoints])
            self.wait(
                f"the start of {service}",
                lambda: all(name in self.loaded for name in self.commands if "-" in name),
            )

    def wait(self, subject: str, is_done: Callable[[], bool]) -> None:
        """Supervises the processes until a condition holds."""
        end = time.monotonic() + PATIENCE * self.slowdown
        while True:
            self.read_events()
            for name, process in self.processes.items():
                if process.poll() is not None:
                    raise RunFailedError(f"{name} exited with {process.returncode}")
            for name, moment in list(self.restarts.items()):
                if moment <= time.monotonic():
                    del self.restarts[name]
                    self.start(name, self.commands[name])
            self.tick()
            if is_done():
                return
            if time.monotonic() > end:
                raise RunFailedError(f"timed out waiting for {subject}: {self.read('rollout')}")
            time.sleep(0.1 * self.slowdown)

    def read_events(self) -> None:
        """Reads the instances' new events, and kills each that has loaded a fatal value."""
        *lines, self.unread = (self.unread + self.log.read()).split(b"\n")
        for line in lines:
            moment, name, kind, content = line.decode().split(" ", 3)
            event = Event(float(moment), name, kind == "check", json.loads(content))
            self.events.append(event)
            if event.is_rejection:
                continue
            self.loaded[name] = event.keys
            if f"crash {name}" in event.keys.values() and name in self.processes:
                self.crashes += 1
                self.kill(name)

    def range(self, prefix: str) -> dict[str, str] | None:
        """Returns the keys with a prefix, without that prefix; None if no member responds."""
        end = prefix[:-1] + chr(ord(prefix[-1]) + 1)
        ends = {"key": prefix, "range_end": end}
        body = json.dumps({name: base64.b64encode(ends[name].encode()).decode() for name in ends})
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        for endpoint in self.cluster.endpoints:
            url = f"http://{endpoint}/v3/kv/range"
            try:
                with direct.open(url, body.encode(), 0.5 * self.slowdown) as response:
                    items = json.load(response).get("kvs", [])
            except (OSError, HTTPException):
                continue
            return {decoded(i["key"])[len(prefix) :]: decoded(i.get("value", "")) for i in items}
        return None

    def read(self, record: str) -> str:
        """Returns one of the source's records; empty if it is missing or no member responds."""
        return (self.range(RECORDS + record) or {}).get("", "")

    def kill_reconciler(self) -> bool:
        """Kills the active reconciler; returns false if there is none."""
        for record in map(json.loads, (self.range(RECORDS + "reconcilers/") or {}).values()):
            for name, process in self.processes.items():
                if record["isActive"] and record["instance"].endswith(f":{process.pid}"):
                    self.kill(name)
                    return True
        return False

    def kill_leader(self) -> None:
        """Kills the member that leads. The spared member first transfers its leadership."""
        for _ in range(PATIENCE):
            leader = self.cluster.endpoints.index(self.cluster.leader())
            if leader != SPARED_MEMBER:
                self.kill(f"member{leader}")
                return
            subprocess.run([PROGRAM, "move-leader", "m0", *self.endpoints], capture_output=True)
        raise RunFailedError("can't transfer the leadership")

    def history(self, last: str) -> list[tuple[str, str]]:
        """Returns every key and value that was ever live, until the put of the key `last`."""
        command = ["timeout", str(PATIENCE), "etcdctl", *self.endpoints, "-w", "json", "watch"]
        puts: list[tuple[str, str]] = []
        with subprocess.Popen(
            [*command, "--prefix", "/production/", "--rev", "1"],
            stdout=subprocess.PIPE,
            env={**os.environ, "ETCDCTL_API": "3"},
        ) as watch:
            try:
                for line in watch.stdout or []:
                    items = [event["kv"] for event in json.loads(line)["Events"] or []]
                    puts += [(decoded(i["key"]), decoded(i.get("value", ""))) for i in items]
                    if any(key == last for key, _ in puts):
                        return puts
            finally:
                watch.terminate()
        raise RunFailedError("can't read the history of the live keys")


def decoded(text: str) -> str:
    """Decodes a key or a value of the JSON API."""
    return base64.b64decode(text).decode(errors="replace")
