"""A small deployment on loopback: members, a Git server, a reconciler and a consumer."""

import json
import os
import random
import signal
import socket
import subprocess
import threading
import time
import urllib.request
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

# The time after which a step of a setup counts as hung.
PATIENCE_SECONDS = 120

_ports = iter(random.sample(range(10_000, 32_768), 5_000))
_ports_lock = threading.Lock()
_direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def free_port() -> int:
    """Returns an unused port below the ephemeral range, and never the same one twice."""
    with _ports_lock:
        for port in _ports:
            with socket.socket() as probe:
                try:
                    probe.bind(("127.0.0.1", port))
                except OSError:
                    continue
            return port
    raise RuntimeError("there is no free port")


def get_json(url: str) -> dict[str, Any] | None:
    """Returns the response to a GET request, or None if the request fails."""
    try:
        with _direct.open(url, timeout=20) as response:
            found: dict[str, Any] = json.load(response)
            return found
    except OSError:
        return None


def wait_until(what: str, is_done: Callable[[], object]) -> None:
    """Polls until a step of a setup or a fix is done."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not is_done():
        if time.monotonic() > deadline:
            raise TimeoutError(f"timed out waiting for {what}")
        time.sleep(1)


@dataclass(frozen=True)
class Shape:
    """The parts and the settings that a failure needs."""

    members: int = 1
    has_tls: bool = False
    has_consumer: bool = False
    member_flags: tuple[str, ...] = ()
    reconciler_flags: tuple[str, ...] = ()
    # The process whose console is asked.
    console: str = "m0"


class Deployment:
    """The processes of one trial. They have the default timeouts, and poll as the package does."""

    def __init__(self, program: str, directory: Path, shape: Shape) -> None:
        self.program = program
        self.directory = directory
        self.shape = shape
        self.repository = directory / "config"
        self.members = [f"m{number}" for number in range(shape.members)]
        self.commands: dict[str, list[str]] = {}
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self._ports: dict[str, int] = {}
        self._commits = 0
        self.environment = {
            "PATH": os.environ["PATH"],
            "HOME": str(directory),
            "TMPDIR": str(directory),
            "GIT_CONFIG_NOSYSTEM": "1",
            "CONFIGSYNC_ENDPOINTS": ",".join(map(self.client_url, self.members)),
        }

    def address(self, listener: str) -> str:
        """Returns the HOST:PORT of a listener."""
        if listener not in self._ports:
            self._ports[listener] = free_port()
        return f"127.0.0.1:{self._ports[listener]}"

    def client_url(self, member: str) -> str:
        """Returns the URL at which clients reach a member."""
        return f"{'https' if self.shape.has_tls else 'http'}://{self.address(member)}"

    def peer_url(self, member: str) -> str:
        """Returns the URL at which other members reach a member."""
        return f"http://{self.address(member + ' peer')}"

    def set_up(self) -> None:
        """Starts all processes, and waits until the first commit is live."""
        self.repository.mkdir(parents=True)
        self.git("init", "--initial-branch=main")
        self.commit("replicas: 3")
        if self.shape.has_tls:
            self.require("cert", "ca", "trial")
            for name in (*self.members, "run", "web"):
                self.issue_certificate(name, days=365)
            self.environment["CONFIGSYNC_CACERT"] = "ca.pem"
        self.commands = {name: self._member_command(name) for name in self.members}
        self.commands["git"] = self._git_command()
        for name in self.commands:
            self.start(name)
        wait_until("the cluster", lambda: self.run("check").returncode == 0)
        self.commands["run"] = self._reconciler_command()
        self.start("run")
        wait_until("the first commit", lambda: self.run("get", "/app/replicas").returncode == 0)
        if self.shape.has_consumer:
            self.commands["web"] = self._consumer_command()
            self.start("web")
            wait_until("the consumer", (self.directory / "app.env").exists)

    def tear_down(self) -> None:
        """Kills all processes."""
        for name in list(self.processes):
            self.stop(name)

    def start(self, name: str, *flags: str) -> None:
        """Starts a process in a group of its own, so that signals reach its children too."""
        with (self.directory / f"{name}.log").open("ab") as log:
            self.processes[name] = subprocess.Popen(
                [*self.commands[name], *flags],
                cwd=self.directory,
                env=self.environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                process_group=0,
            )

    def send(self, name: str, number: signal.Signals) -> None:
        """Sends a signal to a process and its children, unless it has exited."""
        if self.processes[name].poll() is None:
            os.killpg(self.processes[name].pid, number)

    def stop(self, name: str, number: signal.Signals = signal.SIGKILL) -> None:
        """Ends a process."""
        self.send(name, number)
        self.processes.pop(name).wait()

    def run(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Runs a command of configsync."""
        return subprocess.run(
            [self.program, *arguments],
            cwd=self.directory,
            env=self.environment,
            capture_output=True,
            text=True,
            timeout=PATIENCE_SECONDS,
        )

    def require(self, *arguments: str) -> None:
        """Retries a command of configsync until it succeeds."""
        wait_until(" ".join(arguments), lambda: self.run(*arguments).returncode == 0)

    def git(self, *arguments: str) -> str:
        """Runs Git in the repository, and returns its output."""
        author = ["-c", "user.name=Ada", "-c", "user.email=ada@example.com"]
        return subprocess.check_output(
            ["git", *author, *arguments], cwd=self.repository, env=self.environment, text=True
        )

    def commit(self, content: str) -> None:
        """Commits new content of the only file."""
        self._commits += 1
        (self.repository / "app.yaml").write_text(content + "\n")
        self.git("add", "--all")
        self.git("commit", "--message", f"Change {self._commits}")

    def issue_certificate(self, name: str, days: int) -> None:
        """Writes or replaces the certificate of a process, with some days left."""
        for suffix in ("pem", "key"):
            (self.directory / f"{name}.{suffix}").unlink(missing_ok=True)
        role = ["--member", "--hosts", "127.0.0.1"] if name in self.members else []
        self.require("cert", "issue", name, *role)
        backdate = Path(__file__).resolve().parents[1] / "CLITests/backdate.sh"
        subprocess.run([backdate, name, "ca", str(days)], cwd=self.directory, check=True)

    def scrape_targets(self) -> dict[str, list[str]]:
        """Returns the addresses of the metrics, by job."""
        return {
            "configsync": [self.address(f"{name} metrics") for name in self.members],
            "configsync-run": [self.address("run metrics")],
        }

    def _console_flags(self, name: str) -> list[str]:
        is_asked = name == self.shape.console
        return ["--listen-console", f"http://{self.address('console')}"] if is_asked else []

    def _certificate_flags(self, name: str) -> list[str]:
        return ["--cert", f"{name}.pem", "--key", f"{name}.key"] if self.shape.has_tls else []

    def _member_command(self, name: str) -> list[str]:
        founders = ",".join(f"{member}={self.peer_url(member)}" for member in self.members)
        tls = ["--cert-file", f"{name}.pem", "--key-file", f"{name}.key"]
        return [
            *(self.program, "server", "--name", name, "--data-dir", name),
            *("--initial-cluster", founders, "--listen-peer-urls", self.peer_url(name)),
            *("--listen-client-urls", self.client_url(name)),
            *("--listen-metrics-urls", f"http://{self.address(name + ' metrics')}"),
            *(tls if self.shape.has_tls else []),
            *self._console_flags(name),
            *self.shape.member_flags,
        ]

    def _git_command(self) -> list[str]:
        host, port = self.address("git").split(":")
        return [
            *(self.git("--exec-path").strip() + "/git-daemon", "--reuseaddr", "--export-all"),
            *(f"--listen={host}", f"--port={port}", f"--base-path={self.directory}"),
        ]

    def _reconciler_command(self) -> list[str]:
        return [
            *(self.program, "run", "--repo", f"git://{self.address('git')}/config"),
            *("--source", "app", "--rev", "main", "--interval", "10s"),
            *("--listen-metrics", self.address("run metrics")),
            *self._certificate_flags("run"),
            *self._console_flags("run"),
            *self.shape.reconciler_flags,
        ]

    def _consumer_command(self) -> list[str]:
        return [
            *(self.program, "render", "--prefix", "/app", "--instance", "web", "--out", "app.env"),
            *("--check", '! grep -q 99 "$CONFIGSYNC_FILE"'),
            *self._certificate_flags("web"),
        ]
