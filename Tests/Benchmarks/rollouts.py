#!/usr/bin/env python3
"""Rolls out good and bad commits to a fleet of real processes, and checks who got which.

1. Bad commits are mixed into good ones, while the active reconciler and the leading member are
   killed in turn. A bad commit makes one instance reject it, crash, or report errors. It must reach
   no instance beyond that one's step, and must never be live. Every good commit must go live.
2. Without kills, one of many canaries rejects a commit, again and again. The time until all others
   are back on the live keys must be below the limit at p99.

--sabotage weakens the rollout's settings, to show that the run then fails.
Exits with 1 if a check fails, and then keeps the logs.
"""

import argparse
import json
import math
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from rollout_fleet import RECORDS, Fleet, RunFailedError

HARMS = ["reject", "crash", "errors"]
# The share of each service's instances in each step.
PERCENTS = [10, 50]
# The number of services that a commit of the second part changes.
WITHDRAWN_SERVICES = 5


@dataclass(frozen=True)
class Change:
    """A commit that adds a key of its own, so that a later commit can't hide its fate."""

    commit: str
    key: str
    services: list[str]
    value: str
    # The instances that may see it; None for a good commit.
    allowed: frozenset[str] | None


class Repository:
    """A repository whose branch `main` moves only with `push`."""

    def __init__(self, path: Path, services: list[str]) -> None:
        self.path = path
        self.keys = {service: {"name": service} for service in services}
        (path / "production").mkdir(parents=True)
        self.git("init", "--quiet", "--initial-branch=work")

    def git(self, *arguments: str) -> str:
        """Runs Git without the user's configuration, and returns its output."""
        identity = ["-c", "user.name=Fleet", "-c", "user.email=fleet@example.com"]
        command = ["env", "GIT_CONFIG_GLOBAL=/dev/null", "git", *identity, *arguments]
        return subprocess.check_output(command, cwd=self.path, text=True).strip()

    def commit(self, subject: str) -> str:
        """Commits the keys, and returns the commit."""
        for service, keys in self.keys.items():
            (self.path / "production" / f"{service}.json").write_text(json.dumps(keys))
        self.git("add", "--all")
        self.git("commit", "--quiet", "--message", subject)
        return self.git("rev-parse", "HEAD")

    def push(self) -> None:
        """Shows all commits to the reconcilers."""
        self.git("update-ref", "refs/heads/main", "HEAD")


class Run:
    """The commits of a run, and the checks of what became of them."""

    def __init__(self, options: argparse.Namespace, fleet: Fleet) -> None:
        self.options = options
        self.fleet = fleet
        self.chance = random.Random(options.seed)
        self.services = list(fleet.services)
        self.repository = Repository(fleet.directory / "repository", self.services)
        self.changes: list[Change] = []
        self.kills = {"reconcilers": 0, "leaders": 0}
        self.next_kill = 0.0

    def set_steps(self, percents: list[int]) -> None:
        """Commits the rollout's settings, and waits until they are live."""
        sabotage = self.options.sabotage
        if sabotage == "percent":
            percents = [percent + 25 for percent in percents]
        rollout = {
            "folders": ["/elsewhere/*/" if sabotage == "folders" else "/production/*/"],
            "steps": [
                {"percent": percent, "bake": f"{4 * self.options.slowdown}s"}
                for percent in percents
            ],
            "checks": [] if sabotage == "checks" else ["errors"],
        }
        settings = f"apiVersion: configsync/v1\nrollout: {json.dumps(rollout)}\n"
        (self.repository.path / "configsync.yaml").write_text(settings)
        commit = self.repository.commit("Set the steps")
        self.repository.push()
        self.fleet.wait("the settings", lambda: commit in self.fleet.read("head"))

    def canaries(self, service: str, percent: int) -> list[str]:
        """Returns the instances of a step, as the manual defines them."""
        names = self.fleet.services[service]
        return names[: math.ceil(len(names) * percent / 100)]

    def add(self, services: list[str], harm: str | None = None, percent: int = 0) -> Change:
        """Commits a new key. A harm hits the last canary of the step with this percentage."""
        key = f"c{len(self.changes)}"
        value = f"{harm} {self.canaries(services[0], percent)[-1]}" if harm else "good"
        for service in services:
            self.repository.keys[service][key] = value
        allowed = frozenset(name for one in services for name in self.canaries(one, percent))
        commit = self.repository.commit(f"Add {key}: {value}")
        self.changes.append(Change(commit, key, services, value, allowed if harm else None))
        return self.changes[-1]

    def revert(self, change: Change) -> None:
        """Commits the removal of a key."""
        for service in change.services:
            del self.repository.keys[service][change.key]
        self.repository.commit(f"Revert {change.key}")

    def rejections(self) -> dict[str, str]:
        """Returns the records of rejected commits, and ends the run if a good one is among them."""
        records = self.fleet.range(RECORDS + "rejected/") or {}
        bad = {change.commit for change in self.changes if change.allowed is not None}
        for commit in sorted(records.keys() - bad):
            raise RunFailedError(f"the good commit {commit} was rejected: {records[commit]}")
        return records

    def await_failure(self, change: Change) -> None:
        """Pushes, and waits until a bad commit is rejected."""

        def has_failed() -> bool:
            if "" in (self.fleet.range(f"/production/{change.services[0]}/{change.key}") or {}):
                raise RunFailedError(f"the bad commit {change.key} ({change.value}) is live")
            return change.commit in self.rejections()

        self.repository.push()
        self.fleet.wait(f"the failure of {change.key} ({change.value})", has_failed)

    def settle(self) -> None:
        """Pushes, and waits until the store and every instance have exactly the branch's keys."""
        self.repository.push()
        tip = self.repository.git("rev-parse", "HEAD")

        def is_live() -> bool:
            self.rejections()
            return tip in self.fleet.read("head")

        self.fleet.wait("the last commit", is_live)
        self.fleet.wait(
            "all instances to have the live keys",
            lambda: all(
                self.fleet.loaded[name] == self.repository.keys[service]
                for service, names in self.fleet.services.items()
                for name in names
            ),
        )

    def kill_if_due(self) -> None:
        """Kills the active reconciler and the leader in turn."""
        if time.monotonic() < self.next_kill:
            return
        if self.kills["reconcilers"] > self.kills["leaders"]:
            self.fleet.kill_leader()
            self.kills["leaders"] += 1
        elif self.fleet.kill_reconciler():
            self.kills["reconcilers"] += 1
        else:
            return
        self.next_kill = time.monotonic() + self.options.kill_every * self.chance.uniform(0.5, 1.5)

    def mix(self) -> None:
        """Runs the first part. Each round pushes one bad commit among good ones."""
        good, bad = self.options.good, self.options.bad
        self.next_kill = time.monotonic() + self.options.kill_every / 4
        self.fleet.tick = self.kill_if_due
        for number in range(bad):
            count = good * (number + 1) // bad - good * number // bad
            position = self.chance.randint(0, count)
            for index in range(count + 1):
                service = self.services[len(self.changes) % len(self.services)]
                if index == position:
                    percent = PERCENTS[number // len(HARMS) % len(PERCENTS)]
                    change = self.add([service], HARMS[number % len(HARMS)], percent)
                else:
                    self.add([service])
            self.await_failure(change)
            self.revert(change)
            progress(f"withdrawn: {change.key} ({change.value})")
        self.settle()
        self.fleet.tick = lambda: None

    def withdraw(self) -> float:
        """Has a canary reject a commit; returns the time until all canaries have the live keys."""
        services = self.chance.sample(self.services, min(WITHDRAWN_SERVICES, len(self.services)))
        start = len(self.fleet.events)
        change = self.add(services, "reject", PERCENTS[-1])
        self.await_failure(change)
        # The revert is pushed later, so that it can't be what brings a canary back.
        self.fleet.wait(
            f"the withdrawal of {change.key}",
            lambda: (
                self.fleet.range(".candidate:") == {}
                and not any(change.key in keys for keys in self.fleet.loaded.values())
                and not self.has_markers()
            ),
        )
        self.fleet.read_events()
        self.revert(change)
        events = self.fleet.events[start:]
        rejected = [event.time for event in events if event.is_rejection]
        returned = [e.time for e in events if not e.is_rejection and change.key not in e.keys]
        if not rejected or not returned:
            raise RunFailedError(f"{change.key} failed before it had reached several canaries")
        self.settle()
        return max(returned) - min(rejected)

    def has_markers(self) -> bool:
        """Returns true if a canary may still use a candidate."""
        records = self.fleet.range("/.configsync/consumers/production/")
        return records is None or any(key.endswith(".trial") for key in records)

    def violations(self) -> list[str]:
        """Compares the store's whole history and the instances' events with the commits."""
        last = self.add(self.services[:1])
        self.settle()
        history = self.fleet.history(f"/production/{last.services[0]}/{last.key}")
        ever_live = {key.rpartition("/")[2] for key, _ in history}
        found: list[str] = []
        for change in self.changes:
            name = f"{change.key} ({change.value})"
            if change.allowed is None:
                found += [] if change.key in ever_live else [f"{name} never went live"]
                continue
            reached = {event.instance for event in self.fleet.events if change.key in event.keys}
            if change.key in ever_live:
                found.append(f"{name} went live")
            if reached - change.allowed:
                found.append(f"{name} reached {', '.join(sorted(reached - change.allowed))}")
            if change.value.split()[1] not in reached:
                found.append(f"{name} failed without reaching the instance that it harms")
        if 0 in self.kills.values():
            found.append(f"the run was too short for both kinds of kills: {self.kills}")
        return found


START = time.monotonic()


def progress(text: str) -> None:
    """Prints a line with the time since the start."""
    print(f"{time.monotonic() - START:4.0f} s  {text}", flush=True)


def check(options: argparse.Namespace, fleet: Fleet) -> list[str]:
    """Runs both parts, and returns the violations."""
    run = Run(options, fleet)
    fleet.start_reconcilers(run.repository.path)
    run.set_steps(PERCENTS)
    fleet.start_instances(options.record_ttl)
    progress(f"started {len(fleet.loaded)} instances of {len(fleet.services)} services")
    run.mix()
    progress(
        f"{options.good} good commits are live and {options.bad} bad ones withdrawn; killed "
        f"{run.kills['reconcilers']} reconcilers, {run.kills['leaders']} leaders and "
        f"{fleet.crashes} instances"
    )
    fleet.wait("the restarts", lambda: not fleet.restarts)
    run.set_steps(PERCENTS[-1:])
    times = sorted(run.withdraw() for _ in range(options.withdrawals))
    p50, p99 = (times[math.ceil(len(times) * share) - 1] for share in (0.5, 0.99))
    canaries = len(run.changes[-1].allowed or [])
    progress(
        f"{len(times)} withdrawals from {canaries} canaries: "
        f"p50 {p50:.2f} s, p99 {p99:.2f} s, max {times[-1]:.2f} s"
    )
    slow = [f"p99 is not below {options.limit} s"] if p99 >= options.limit else []
    return run.violations() + slow


def main() -> None:
    """Runs the fleet that the arguments describe."""
    parser = argparse.ArgumentParser(description="Checks staged rollouts on a fleet.")
    parser.add_argument("--services", type=int, default=25)
    parser.add_argument("--instances", type=int, default=8, help="of each service")
    parser.add_argument("--good", type=int, default=200)
    parser.add_argument("--bad", type=int, default=20)
    parser.add_argument("--withdrawals", type=int, default=100)
    parser.add_argument("--limit", type=float, default=2, help="of a withdrawal, in seconds")
    parser.add_argument("--kill-every", type=float, default=20, help="seconds, on average")
    parser.add_argument("--record-ttl", type=int, default=6, help="seconds")
    parser.add_argument(
        "--slowdown", type=int, default=1, help="stretches timers for a debug build"
    )
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--sabotage", choices=["folders", "percent", "checks"])
    options = parser.parse_args()
    if min(options.services, options.bad, options.withdrawals) < 1 or options.instances < 4:
        parser.error("a run needs a service with 4 instances, a bad commit and a withdrawal")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(2))
    directory = Path(tempfile.mkdtemp(prefix="rollouts-"))
    try:
        with ExitStack() as stack:
            found = check(
                options,
                Fleet(directory, options.services, options.instances, options.slowdown, stack),
            )
    except RunFailedError as error:
        found = [str(error)]
    if found:
        sys.exit("".join(f"FAILED: {line}\n" for line in found) + f"The logs are in {directory}")
    shutil.rmtree(directory)
    progress("no bad commit went live or left its steps, and every good commit went live")


if __name__ == "__main__":
    main()
