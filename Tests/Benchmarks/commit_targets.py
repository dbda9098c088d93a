"""The rows of targets.py that follow commits from Git to the store."""

import argparse
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack

import floors
import latency
from bars import Row, alternate, figure, wait_until_quiet
from cluster import PROGRAM, Cluster, free_ports
from runs import Run

FORMER = "50f4c3f"
FILES = 10_000
COMMITS_PER_ROUND = 10
LARGE_KEYS = 90_000
LARGE_FILE = 1_000_000
# The approximate size of a commit's transaction in the real history.
COMMIT_BYTES = 4096


class Pipeline:
    """Three members, a reconciler and a watcher, all of one program."""

    def __init__(self, program: str, url: str, stack: ExitStack) -> None:
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        cluster = Cluster("member", [program, "server"], 3, folder)
        stack.callback(cluster.stop)
        self.watcher = latency.Watcher(cluster.leader())
        self.port = free_ports(1)[0]
        log = os.path.join(folder, "run.log")
        reconciler = latency.start_reconciler(folder, url, cluster, self.port, log, program)
        stack.callback(reconciler.wait)
        stack.callback(reconciler.terminate)
        self.watcher.wait("/n0/f0/k4", "0")

    def seconds(self, key: str, value: str) -> float:
        """Returns the time from a webhook until the watcher has seen a key change."""
        self.watcher.seen.clear()
        begin = time.perf_counter()
        latency.send_webhook(self.port, f"{key} {value} {begin}")
        return self.watcher.wait(key, value) - begin


class Race:
    """A repository that this build and the former release follow, and a mirror for Git alone."""

    def __init__(self, former: str, stack: ExitStack) -> None:
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        self.origin = latency.Origin(folder, FILES)
        stack.callback(self.origin.stop)
        self.mirror = os.path.join(folder, "mirror.git")
        latency.git(folder, "clone", "-q", "--bare", self.origin.url, self.mirror)
        self.pipelines = [Pipeline(one, self.origin.url, stack) for one in (PROGRAM, former)]
        self.commits = 0

    def push(self, key: str, value: str) -> list[float]:
        """Commits the work tree. Returns the seconds of both programs and of `git fetch`."""
        self.origin.commit("change")
        self.origin.push()
        self.commits += 1
        times = [0.0, 0.0]
        # A large commit is followed by its revert, so the order changes after every second one.
        first = self.commits // 2 % 2
        for side in (first, 1 - first):
            wait_until_quiet()
            times[side] = self.pipelines[side].seconds(key, value)
        wait_until_quiet()
        flags = ["--quiet", "--no-tags", "--no-auto-maintenance", "origin", "+main:main"]
        return [*times, floors.git_output(self.mirror, "fetch", *flags)]

    def small_round(self) -> list[float]:
        """Returns the median milliseconds of some commits of ten keys."""
        times = []
        for _ in range(COMMITS_PER_ROUND):
            place, value = self.commits * 7919 % (FILES - 1), f"v{self.commits}"
            self.origin.write(place, value)
            self.origin.write(place + 1, value)
            times.append(self.push(f"/n{place % 100}/f{place}/k4", value))
        return [1000 * statistics.median(column) for column in zip(*times, strict=True)]

    def large_round(self) -> list[float]:
        """Returns the seconds of a commit that adds many keys, and removes them again."""
        key, value = f"/n0/f{LARGE_FILE}/k{LARGE_KEYS - 1}", f"v{self.commits}"
        self.origin.write(LARGE_FILE, value, LARGE_KEYS)
        times = self.push(key, value)
        for pipeline in self.pipelines:
            if list(pipeline.watcher.revisions.values())[-1] != LARGE_KEYS:
                sys.exit("bench: the large commit did not arrive as one revision")
        os.remove(os.path.join(self.origin.work, "n0", f"f{LARGE_FILE}.yaml"))
        self.push(key, "")
        return times


def pushes(options: argparse.Namespace) -> Iterator[Row]:
    """Measures the time from a webhook to a watcher."""
    with ExitStack() as stack:
        race = Race(options.former, stack)
        for work, measure, rounds, unit, bar in [
            ("webhook to watcher, ten keys", race.small_round, options.rounds, "ms", 0.5),
            ("webhook to watcher, 90,000 keys", race.large_round, options.long_rounds, "s", 0.33),
        ]:
            ours, theirs, fetches = zip(*(measure() for _ in range(rounds)), strict=True)
            floor = f"`git fetch` alone: {figure(statistics.median(fetches), unit)}"
            yield Row(work, ours, FORMER, theirs, unit, bar, floor)


def replay(program: str, repository: str, commits: int) -> float:
    """Returns the commits per second that `apply --history full` writes to a new member."""
    with ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        cluster = Cluster("member", [program, "server"], 1, folder)
        stack.callback(cluster.stop)
        flags = ["--history", "full", "--repo", repository, "--endpoints", cluster.leader()]
        begin = time.monotonic()
        output = subprocess.check_output([program, "apply", *flags], text=True)
        seconds = time.monotonic() - begin
    if f"{commits} applied" not in output:
        sys.exit(f"bench: {program} did not apply {commits} commits:\n{output[-500:]}")
    return commits / seconds


def history(options: argparse.Namespace) -> Iterator[Row]:
    """Measures the replay of a real history."""
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(["git", "clone", "-q", "-b", "main", options.bundle, folder], check=True)
        count = ["git", "-C", folder, "rev-list", "--count", "--first-parent", "main"]
        commits = int(subprocess.check_output(count))
        ours, theirs = alternate(
            (PROGRAM, options.former),
            options.long_rounds,
            lambda program: replay(program, folder, commits),
        )
    work = f"`apply --history full`, {commits:,} commits"
    yield Row(work, ours, FORMER, theirs, "/s", 3, floors.disk(COMMIT_BYTES))


def validated(program: str, repository: str, *flags: str) -> Run:
    """Runs `validate`, which must find the repository valid."""
    run = Run([program, "validate", "--repo", repository, *flags])
    if run.code != 0 or not re.search(r"^valid: ", run.output, re.MULTILINE):
        run.fail()
    return run


def compilation(options: argparse.Namespace) -> Iterator[Row]:
    """Measures a cold compilation of a million keys."""
    ours, theirs = alternate(
        (PROGRAM, options.former),
        options.long_rounds,
        lambda program: validated(program, options.repository, "--rev", "main"),
    )
    times = [[run.seconds for run in runs] for runs in (ours, theirs)]
    reading = floors.git_output(options.repository, "archive", "main")
    floor = f"`git archive` alone: {figure(reading, 's')}"
    yield Row("cold compile of 1,000,000 keys", times[0], FORMER, times[1], "s", 0.5, floor)
    peaks = [[run.peak_bytes / 2**20 for run in runs] for runs in (ours, theirs)]
    listing = ["git", "-C", options.repository, "ls-tree", "-r", "--format=%(objectsize)", "main"]
    size = sum(int(line) for line in subprocess.check_output(listing).split())
    floor = f"the files: {figure(size / 2**20, 'MiB')}"
    yield Row("its peak memory", peaks[0], FORMER, peaks[1], "MiB", 0.5, floor)
