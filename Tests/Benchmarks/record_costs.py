#!/usr/bin/env python3
"""Checks that commands and a daemon's start read as much after a long history as after a short one.

The member counts the bytes that it sends. The exit code is 1 if a commit, `status`, `log -n 5`,
`blame`, `wait`, `plan` or a daemon's start reads more than twice as much after the long history.

Git has every commit. The reconciler applies the first and the last ones, which change scattered
keys; every 20th is refused. The commits between them change one counter. To save time, the script
writes their records itself, 1,000 per transaction, as copies of a real one with their own ids and
parents. `--apply-all` has the reconciler apply those, too.

usage: record_costs.py [--program CONFIGSYNC] [--short N] [--long N] [--apply-all]
"""

import argparse
import base64
import json
import os
import re
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable
from functools import partial

from cluster import PROGRAM, Cluster
from soak_history import write_file

# Both histories have the same live keys: one service for this many commits of the short one.
COMMITS_PER_SERVICE = 5
RECORDS_PER_TRANSACTION = 1_000
RECORDS = "/.configsync/sources/default/"
# Only ends a run that would hang.
PATIENCE_SECONDS = 120
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def commit_script(number: int, short: int, long: int) -> str:
    """Returns the commands of git-fast-import(1) that make a commit."""
    if short < number <= long - short:
        change = write_file("counter.yaml", f"n: {number}\n")
    elif number % 20 == 10:
        change = write_file("broken.yaml", "a: [\n")
    else:
        # The late commits leave every other service alone, so live keys stem from both ends.
        service = number * (7 if number <= short else 14) % (short // COMMITS_PER_SERVICE)
        text = f"replicas: {number}\nhost: db-{service}.internal\n"
        change = "D broken.yaml\n" + write_file(f"production/service-{service}.yaml", text)
    author = f"Ada <ada@example.com> {1_700_000_000 + number} +0000"
    return f"commit refs/heads/all\ncommitter {author}\ndata <<END\nChange {number}\nEND\n{change}"


class Trial:
    """A member, and a repository whose branch `main` moves along a prepared history."""

    def __init__(self, program: str, directory: str, short: int, long: int) -> None:
        self.program = program
        self.repository = os.path.join(directory, "config.git")
        subprocess.run(["git", "init", "-q", "--bare", "-b", "main", self.repository], check=True)
        script = "".join(commit_script(number, short, long) for number in range(1, long + 1))
        self.git("fast-import", "--quiet", script=script)
        # The commits are numbered from 1.
        self.commits = ["", *self.git("rev-list", "--reverse", "all").split()]
        self.cluster = Cluster("member", [program, "server"], 1, directory)
        self.endpoint = self.cluster.url(self.cluster.leader())
        self.environment = {
            "PATH": os.environ["PATH"],
            "HOME": directory,
            "TMPDIR": directory,
            "CONFIGSYNC_ENDPOINTS": self.endpoint,
            "CONFIGSYNC_REPO": self.repository,
        }

    def git(self, *arguments: str, script: str = "") -> str:
        """Runs Git in the repository, and returns its output."""
        command = ["git", "-C", self.repository, *arguments]
        return subprocess.check_output(command, input=script, text=True)

    def run(self, *arguments: str) -> str:
        """Runs a command of configsync, and returns its output."""
        return subprocess.check_output([self.program, *arguments], env=self.environment, text=True)

    def apply(self, number: int) -> None:
        """Has the reconciler apply all commits up to one."""
        self.git("update-ref", "refs/heads/main", self.commits[number])
        command = [self.program, "apply", "--history", "full"]
        # Refused commits on the way may fail the command, so the head decides.
        subprocess.run(command, env=self.environment, capture_output=True)
        if self.run("get", RECORDS + "head").strip() != self.commits[number]:
            sys.exit(f"record_costs: commit {number} was not applied")

    def copy_records(self, applied: int, last: int) -> None:
        """Writes the records of the commits after an applied one, which only change the counter."""
        record = json.loads(self.run("get", RECORDS + "commits/" + self.commits[applied]))
        for start in range(applied + 1, last + 1, RECORDS_PER_TRANSACTION):
            puts = {}
            for number in range(start, min(start + RECORDS_PER_TRANSACTION, last + 1)):
                commit = self.commits[number]
                record.update(commit=commit, parents=[self.commits[number - 1]])
                record.update(subject=f"Change {number}")
                puts[RECORDS + "commits/" + commit] = json.dumps(record, separators=(",", ":"))
                puts.update({RECORDS + "head": commit, "/counter/n": str(number)})
            self.put(puts)

    def put(self, values: dict[str, str]) -> None:
        """Writes keys in one transaction."""
        puts = [
            {"request_put": {"key": encoded(key), "value": encoded(value)}}
            for key, value in values.items()
        ]
        HTTP.open(self.endpoint + "/v3/kv/txn", json.dumps({"success": puts}).encode()).close()

    def start_daemon(self) -> None:
        """Runs a daemon until it is in sync."""
        command = ["timeout", str(PATIENCE_SECONDS), self.program, "run", "--interval", "1h"]
        with subprocess.Popen(
            command, env=self.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
        ) as daemon:
            is_in_sync = any(b"in step" in line for line in daemon.stdout or [])
            # A new watch triggers a second comparison of the keys, which is part of the start.
            time.sleep(1)
            daemon.terminate()
            daemon.communicate()
        if not is_in_sync:
            sys.exit("record_costs: the daemon did not get in sync")

    def sent_bytes(self) -> int:
        """Returns the number of bytes that the member has sent to its gRPC clients."""
        metrics = HTTP.open(self.endpoint + "/metrics").read().decode()
        (value,) = re.findall(r"^etcd_network_client_grpc_sent_bytes_total (\S+)", metrics, re.M)
        return int(float(value))

    def measure(self, last: int) -> dict[str, tuple[int, float]]:
        """Applies the commits up to one, and returns the bytes and the seconds of each reader."""
        self.apply(last - 1)
        # A daemon that has stopped makes its source unhealthy, and `status` exits with 1.
        status = [self.program, "status"]
        readers: dict[str, Callable[[], object]] = {
            "one commit": partial(self.apply, last),
            "a daemon's start": self.start_daemon,
            "status": partial(subprocess.run, status, env=self.environment, capture_output=True),
            "log -n 5": partial(self.run, "log", "-n", "5"),
            "blame PREFIX": partial(self.run, "blame", "/production/service-7/"),
            "wait FIRST": partial(self.run, "wait", self.commits[1]),
            "plan": partial(self.run, "plan"),
        }
        costs = {}
        for name, read in readers.items():
            before, start = self.sent_bytes(), time.monotonic()
            read()
            seconds = time.monotonic() - start
            costs[name] = (self.sent_bytes() - before, seconds)
        return costs


def encoded(text: str) -> str:
    """Returns a key or a value as the JSON gateway expects it."""
    return base64.b64encode(text.encode()).decode()


def main() -> None:
    """Measures both histories, and compares them."""
    parser = argparse.ArgumentParser(description="Measures the bytes that readers of records need.")
    parser.add_argument("--program", default=PROGRAM)
    parser.add_argument("--short", type=int, default=1_000, help="a multiple of 20")
    parser.add_argument("--long", type=int, default=100_000, help="a multiple of 20")
    parser.add_argument("--apply-all", action="store_true")
    options = parser.parse_args()
    short, long = options.short, options.long
    with tempfile.TemporaryDirectory() as directory:
        trial = Trial(os.path.abspath(options.program), directory, short, long)
        try:
            young = trial.measure(short)
            if not options.apply_all:
                # The first of these commits adds the counter, and the second is like all others.
                trial.apply(short + 2)
                trial.copy_records(short + 2, long - short)
            old = trial.measure(long)
            print(trial.run("log", "-n", "1"))
        finally:
            trial.cluster.stop()
    print(f"{'commits':<18}{short:>20,}{long:>20,}")
    for name in young:
        cells = "".join(f"{size:>11,} B {took:4.1f} s" for size, took in (young[name], old[name]))
        print(f"{name:<18}{cells}{old[name][0] / young[name][0]:7.2f} x")
    if any(old[name][0] > 2 * young[name][0] for name in young):
        sys.exit("record_costs: a reader needs more than twice as many bytes")


if __name__ == "__main__":
    main()
