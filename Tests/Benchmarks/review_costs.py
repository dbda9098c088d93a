#!/usr/bin/env python3
"""Measures a backlog of approved merges, and rollbacks behind a slow provider or refused commits.

The provider is a stand-in for Gitea that answers from memory.
"""

import argparse
import http.server
import json
import os
import re
import statistics
import subprocess
import tempfile
import threading
import time
from pathlib import Path
from typing import Any

from cluster import PROGRAM, Cluster

ON_CALL = "cy@example.com"
SERVICES = 100


class Provider(http.server.ThreadingHTTPServer):
    """Knows one approved pull request for each merge."""

    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        # The number of each merge's pull request, and the head of each pull request.
        self.numbers: dict[str, int] = {}
        self.heads: list[str] = []
        self.delay = 0.0
        self.asked = threading.Event()

    def answer(self, path: str) -> object:
        """Returns the content of a response; None if there is no such resource."""
        ada, bob = {"id": 1, "login": "ada"}, {"id": 2, "login": "bob"}
        if found := re.search(r"/commits/(\w+)/pull$", path):
            number = self.numbers.get(found[1])
            pull = {"id": number, "number": number, "user": bob, "base": {"ref": "main"}}
            merge = {"merge_commit_sha": found[1], "merged_at": "2030-01-02T00:00:00Z"}
            return pull | merge if number else None
        if found := re.search(r"/pulls/(\d+)/(commits|reviews)$", path):
            head, day = self.heads[int(found[1]) - 1], "2030-01-01T00:00:00Z"
            author = {"email": "bob@example.com", "date": day}
            review = {"id": 1, "user": ada, "state": "APPROVED", "submitted_at": day}
            commit = {"sha": head, "parents": [{}], "commit": {"author": author}}
            return [commit if found[2] == "commits" else review | {"commit_id": head}]
        others: dict[str, Any] = {
            "search": {"data": [{"id": 1, "name": "platform"}]},
            "members": [ada],
            "config": {"default_branch": "main"},
        }
        return others.get(path.rsplit("/", 1)[1], [])


class Handler(http.server.BaseHTTPRequestHandler):
    """Answers a request."""

    server: Provider

    def do_GET(self) -> None:
        """Reads a resource, after the provider's delay."""
        self.server.asked.set()
        time.sleep(self.server.delay)
        self.send(self.server.answer(self.path.partition("?")[0].rstrip("/")))

    def do_POST(self) -> None:
        """Accepts a commit status."""
        self.rfile.read(int(self.headers["content-length"]))
        self.send({})

    def send(self, content: object) -> None:
        """Writes the response."""
        body = json.dumps(content).encode()
        self.send_response(404 if content is None else 200)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        """Logs nothing."""


class Team:
    """A clone, its remote and its provider, and a reconciler that follows them."""

    def __init__(self, program: str, folder: Path, endpoint: str) -> None:
        self.command = [program]
        self.root = folder / "clone"
        self.value = 1
        self.provider = Provider()
        threading.Thread(target=self.provider.serve_forever, daemon=True).start()
        os.environ["CONFIGSYNC_ENDPOINTS"] = f"http://{endpoint}"
        for role in ("AUTHOR", "COMMITTER"):
            os.environ |= {f"GIT_{role}_NAME": "Cy", f"GIT_{role}_EMAIL": ON_CALL}
        remote, token = folder / "remote.git", folder / "token"
        token.write_text("token")
        self.root.mkdir()
        self.git("init", "-q", "--bare", "-b", "main", str(remote))
        self.git("clone", "-q", str(remote), ".")
        for service in range(SERVICES):
            (self.root / f"service{service}.yaml").write_text("pool: 1\n")
        owners = f'owners: {{/: ["@acme/platform"]}}\nonCall: [{ON_CALL}]\n'
        self.commit("configsync.yaml", "apiVersion: configsync/v1\n" + owners)
        self.git("push", "-q", "-u", "origin", "HEAD:main")
        api = f"http://127.0.0.1:{self.provider.server_port}/api/v1"
        flags = {"repo": f"file://{remote}", "source": "default", "mirror-dir": folder / "mirror"}
        flags |= {"status-forge": "gitea", "status-api": api, "status-token-file": token}
        flags |= {"status-repository": "acme/config", "status-pull-requests": "none"}
        with (folder / "run.log").open("w") as log:
            self.reconciler = subprocess.Popen(
                [program, "run", *(f"--{name}={value}" for name, value in flags.items())],
                stdout=log,
                stderr=log,
            )
        while self.run("get", "/service0/pool", check=False)[0] != 0:
            time.sleep(0.2)

    def git(self, *arguments: str) -> str:
        """Runs Git in the clone."""
        return subprocess.check_output(
            ["git", *arguments], cwd=self.root, text=True, stderr=subprocess.DEVNULL
        ).strip()

    def run(self, *arguments: str, check: bool = True) -> tuple[int, float]:
        """Returns the exit code and the duration of a command."""
        start = time.monotonic()
        done = subprocess.run(
            [*self.command, *arguments], cwd=self.root, capture_output=True, check=check
        )
        return done.returncode, time.monotonic() - start

    def commit(self, file: str, text: str) -> None:
        """Commits a file."""
        (self.root / file).write_text(text)
        self.git("add", "-A")
        self.git("commit", "-qm", f"Change {file}")

    def merge(self, service: int) -> str:
        """Merges an approved change of a service, without a push."""
        self.value += 1
        self.git("switch", "-q", "--detach")
        self.commit(f"service{service}.yaml", f"pool: {self.value}\n")
        self.provider.heads.append(self.git("rev-parse", "HEAD"))
        self.git("switch", "-q", "main")
        self.git("merge", "-q", "--no-ff", "-m", "Merge", self.provider.heads[-1])
        merge = self.git("rev-parse", "HEAD")
        self.provider.numbers[merge] = len(self.provider.heads)
        return merge

    def publish(self) -> float:
        """Pushes, and returns the time until the latest commit is live."""
        self.git("push", "-q")
        return self.run("sync", "--timeout", "600s")[1]

    def processor_seconds(self) -> float:
        """Returns the CPU time that the reconciler has used."""
        fields = Path(f"/proc/{self.reconciler.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def backlog(team: Team, count: int) -> tuple[float, float]:
    """Returns the reconciler's CPU time and the duration for one poll of merges."""
    for service in range(count):
        team.merge(service)
    before = team.processor_seconds()
    duration = team.publish()
    return team.processor_seconds() - before, duration


def rollback(team: Team, delay: float) -> float:
    """Returns the duration of an on-call rollback while the provider is asked about a merge."""
    harmful = team.merge(0)
    team.publish()
    team.merge(1)
    team.provider.delay = delay
    team.provider.asked.clear()
    team.git("push", "-q")
    team.run("sync", "--timeout", "1s", check=False)
    team.provider.asked.wait()
    duration = team.run("rollback", harmful, "--push", "--wait", "--timeout", "120s")[1]
    team.provider.delay = 0
    team.git("pull", "-q")
    team.run("sync", "--timeout", "600s")
    return duration


def dry_runs(team: Team, rounds: int) -> list[float]:
    """Returns the duration of `rollback --dry-run` behind no refused commit, and behind 100."""
    harmful = team.merge(0)
    team.publish()
    durations = []
    for count in (0, 100):
        for index in range(count):
            team.commit("service1.yaml", f"pool: [{index}\n")
        team.git("push", "-q")
        team.run("sync", "--timeout", "600s", check=False)
        times = [team.run("rollback", harmful, "--dry-run")[1] for _ in range(rounds)]
        durations.append(statistics.median(times))
    return durations


def measure(team: Team, rounds: int) -> None:
    """Prints the figures."""
    backlog(team, 1)
    costs = {}
    for count in (10, 100):
        results = [backlog(team, count) for _ in range(rounds)]
        costs[count], duration = map(statistics.median, zip(*results, strict=True))
        print(f"{count} approved merges: {costs[count]:.2f} s of CPU, live after {duration:.2f} s")
    print(f"100 merges cost {costs[100] / costs[10]:.1f} times as much as 10 (target: 12)")
    fast, slow = (statistics.median(rollback(team, d) for _ in range(rounds)) for d in (0, 6))
    print(f"rollback: {fast:.2f} s; with 6 s for each answer: {slow:.2f} s (target: 1 s more)")
    alone, behind = dry_runs(team, rounds)
    print(
        f"rollback --dry-run: {alone:.2f} s; behind 100 refused commits: {behind:.2f} s, "
        f"{behind / alone:.1f} times (target: 5)"
    )


def main() -> None:
    """Starts a member and a reconciler, and measures them."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", default=PROGRAM)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        cluster = Cluster("member", [options.program, "server"], 1, folder)
        try:
            team = Team(options.program, Path(folder), cluster.leader())
            try:
                measure(team, options.rounds)
            finally:
                team.reconciler.terminate()
                team.reconciler.wait()
        finally:
            cluster.stop()


if __name__ == "__main__":
    main()
