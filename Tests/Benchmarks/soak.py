#!/usr/bin/env python3
"""Checks that the resources of a daemon and its cluster stay flat over many commits.

One daemon fetches the commits one at a time from a Git server, each after a webhook. Some are
refused. Meanwhile consumers start and stop, the history is compacted, and two of the three members
restart. The daemon and the first member run throughout, so no restart can hide their growth. Every
process has default settings and a limit of 256 descriptors.

The run consists of equal cycles. After each, the system is measured in the same state: idle,
without consumers, and with the first member as the leader. The exit code is 1 if, between the first
and the last measurement, a process has more descriptors or has grown by 10 % or more, or if
zombies, packs or scratch directories accumulate.

usage: soak.py [--program CONFIGSYNC] [--commits N] [--cycles N] [--settle SECONDS]
"""

import argparse
import glob
import json
import os
import re
import resource
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable
from functools import partial

from cluster import PROGRAM, etcd_flags, free_ports
from soak_history import FILES, History, is_refused
from soak_usage import Usage, read, usage_of

DESCRIPTOR_LIMIT = 256
GROWTH_LIMIT = 0.10
# The mirror is repacked at this number of packs.
PACK_LIMIT = 32
# The writer and six readers each open the database and its log, and share one index.
DATABASE_DESCRIPTOR_LIMIT = 15
CONSUMERS = 3
# Only ends a run that would hang.
PATIENCE_SECONDS = 120
WEBHOOK_SECRET = "a-secret-for-the-soak-test"
MEMBERS = ["member0", "member1", "member2"]
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def wait_until(condition: Callable[[], bool], what: str, pause: float = 0.05) -> None:
    """Returns once the condition holds."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"soak: timed out waiting for {what}")
        time.sleep(pause)


class System:
    """A Git server, three members, a daemon and consumers, all in one directory."""

    def __init__(self, program: str, directory: str) -> None:
        self.program = program
        self.directory = directory
        self.git_port, self.webhook_port, *ports = free_ports(8)
        self.client_ports = ports[:3]
        self.endpoints = [f"http://127.0.0.1:{port}" for port in self.client_ports]
        self.peers = [f"http://127.0.0.1:{port}" for port in ports[3:]]
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.log_offset = 0
        os.mkdir(self.path("tmp"))
        self.environment = {
            "PATH": os.environ["PATH"],
            "HOME": directory,
            "TMPDIR": self.path("tmp"),
            "CONFIGSYNC_ENDPOINTS": ",".join(self.endpoints),
        }

    def path(self, name: str) -> str:
        """Returns the path of a file in the directory."""
        return os.path.join(self.directory, name)

    def start(self, name: str, command: list[str]) -> None:
        """Starts a process with a log of its own."""
        with open(self.path(name + ".log"), "a") as log:
            self.processes[name] = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=self.environment
            )

    def stop(self, name: str) -> None:
        """Stops a process, which must still be running."""
        process = self.processes.pop(name)
        if process.poll() is not None:
            sys.exit(f"soak: {name} has exited with {process.returncode}")
        process.terminate()
        process.wait(PATIENCE_SECONDS)

    def kill_all(self) -> None:
        """Stops all processes, the last started first."""
        for process in reversed(self.processes.values()):
            process.terminate()
            try:
                process.wait(10)
            except subprocess.TimeoutExpired:
                process.kill()

    def succeeds(self, *arguments: str) -> bool:
        """Runs a command of configsync, and returns whether it exits with 0."""
        command = [self.program, *arguments]
        return subprocess.run(command, capture_output=True, env=self.environment).returncode == 0

    def start_member(self, index: int) -> None:
        """Starts or restarts a member."""
        name = MEMBERS[index]
        everyone = ",".join(f"{one}={peer}" for one, peer in zip(MEMBERS, self.peers, strict=True))
        flags = etcd_flags(
            name, self.path(name), self.endpoints[index], self.peers[index], everyone
        )
        self.start(name, [self.program, "server", *flags])

    def start_daemon(self) -> None:
        """Starts the Git server, the members and the daemon."""
        programs = subprocess.check_output(["git", "--exec-path"], text=True).strip()
        server = [f"{programs}/git-daemon", "--reuseaddr", "--export-all", "--listen=127.0.0.1"]
        self.start("git", [*server, f"--port={self.git_port}", f"--base-path={self.directory}"])
        for index in range(len(MEMBERS)):
            self.start_member(index)
        wait_until(lambda: self.succeeds("get", "--prefix", "/none"), "the cluster")
        with open(self.path("secret"), "w") as file:
            file.write(WEBHOOK_SECRET)
        flags = {
            "--repo": f"git://127.0.0.1:{self.git_port}/config.git",
            "--source": "soak",
            "--mirror-dir": self.path("mirrors"),
            "--listen-webhooks": f"127.0.0.1:{self.webhook_port}",
            "--webhook-forge": "gitlab",
            "--webhook-secret-file": self.path("secret"),
        }
        self.start(
            "daemon", [self.program, "run", *(word for pair in flags.items() for word in pair)]
        )

    def send_webhook(self, commit: str) -> None:
        """Notifies the daemon of a push."""
        url = f"http://127.0.0.1:{self.webhook_port}/hooks/soak"
        headers = {"X-Gitlab-Token": WEBHOOK_SECRET, "X-Gitlab-Event": "Push Hook"}
        body = json.dumps({"after": commit}).encode()
        HTTP.open(urllib.request.Request(url, body, headers), timeout=PATIENCE_SECONDS).close()

    def await_result(self, commit: str, result: str) -> None:
        """Waits until the daemon logs that it has applied or refused a commit."""
        pattern = re.compile(rf"(?=.*commit={commit[:7]})(?=.*event={result}).*\n".encode())

        def is_logged() -> bool:
            with open(self.path("daemon.log"), "rb") as log:
                log.seek(self.log_offset)
                found = pattern.search(log.read())
            self.log_offset += found.end() if found else 0
            return found is not None

        wait_until(is_logged, f"commit {commit} to be {result}", pause=0.003)

    def status(self, index: int) -> tuple[str, str]:
        """Returns the id of a member and that of its leader, which are empty while it is down."""
        try:
            with HTTP.open(self.endpoints[index] + "/v3/maintenance/status", b"{}", 5) as response:
                status = json.load(response)
        except OSError:
            return "", ""
        return status["header"]["member_id"], status.get("leader", "")

    def make_leader(self, index: int) -> None:
        """Waits until a member leads and all members know it."""

        def leads() -> bool:
            own, leader = self.status(index)
            if own and own != leader:
                self.succeeds("move-leader", f"{int(own):x}")
            return own != "" and all(self.status(other)[1] == own for other in range(len(MEMBERS)))

        wait_until(leads, f"{MEMBERS[index]} to lead")

    def replace_consumer(self, number: int) -> None:
        """Starts a consumer in place of the oldest one."""
        name = f"consumer{number % CONSUMERS}"
        if name in self.processes:
            self.stop(name)
        prefix = f"/production/service{number % FILES}/"
        self.start(name, [self.program, "exec", "--prefix", prefix, "--", "sleep", "86400"])

    def measure(self, settle: float) -> dict[str, Usage]:
        """Brings the system to rest, and returns the usage of the daemon and the members."""
        for name in [name for name in self.processes if name.startswith("consumer")]:
            self.stop(name)
        self.make_leader(0)
        # The allocator returns freed memory to the kernel gradually.
        time.sleep(settle)
        samples: dict[str, list[Usage]] = {name: [] for name in ["daemon", *MEMBERS]}
        for _ in range(10):
            for name, usages in samples.items():
                usages.append(usage_of(self.processes[name].pid, self.client_ports))
            time.sleep(0.1)
        # A poll may be in flight during some of the samples.
        return {
            name: min(usages, key=lambda usage: (usage.descriptors, usage.zombies))
            for name, usages in samples.items()
        }


def run_cycle(system: System, history: History, numbers: range) -> None:
    """Publishes commits one at a time, with the same disturbances in every cycle."""
    length = len(numbers)
    consumer_every = max(8, length // 40)
    for step, number in enumerate(numbers):
        commit = history.publish(number)
        system.send_webhook(commit)
        system.await_result(commit, "refused" if is_refused(number) else "applied")
        if step % consumer_every == 0:
            system.replace_consumer(number // consumer_every)
        if step in (length // 2, length * 9 // 10):
            applied = history.commits[number - 1] if is_refused(number) else commit
            wait_until(partial(system.succeeds, "compact", applied), "a compaction")
        # A follower restarts, and later the leader. Each misses some commits.
        if step == length // 10:
            system.stop(MEMBERS[1])
        elif step == length * 2 // 10:
            system.start_member(1)
        elif step == length * 3 // 10:
            system.make_leader(2)
            system.stop(MEMBERS[2])
        elif step == length * 4 // 10:
            system.start_member(2)


def problems(system: System, first: dict[str, Usage], last: dict[str, Usage]) -> list[str]:
    """Prints the growth of each process, and returns the limits that were exceeded."""
    found = []
    for name, before in first.items():
        after = last[name]
        growth = after.resident_kib / before.resident_kib - 1
        print(f"{name}: descriptors {before.descriptors} -> {after.descriptors}, RSS {growth:+.1%}")
        if after.descriptors > before.descriptors:
            found.append(f"{name} has more descriptors")
        if after.database_descriptors > DATABASE_DESCRIPTOR_LIMIT:
            found.append(f"{name} has {after.database_descriptors} descriptors of its database")
        if after.client_connections > len(MEMBERS):
            found.append(f"{name} has {after.client_connections} client connections")
        if growth >= GROWTH_LIMIT:
            found.append(f"{name} has grown by {growth:.1%}")
        if after.zombies > 0:
            found.append(f"{name} has {after.zombies} zombies")
    packs = len(glob.glob(system.path("mirrors/*/repository.git/objects/pack/*.pack")))
    if not 0 < packs <= PACK_LIMIT:
        found.append(f"the mirror has {packs} packs")
    # A poll in flight has one scratch directory.
    if len(scratch := os.listdir(system.path("tmp"))) > 1:
        found.append(f"{len(scratch)} scratch directories are left")
    return found


def soak(system: System, commits: int, cycles: int, settle: float) -> list[str]:
    """Runs all cycles, and returns the limits that were exceeded."""
    history = History(system.path("config.git"), commits)
    first = history.publish(0)
    system.start_daemon()
    system.await_result(first, "applied")
    system.make_leader(0)
    start = time.monotonic()
    measurements = []
    print("For the daemon and each member: descriptors + those of the database + client")
    print("connections, and the resident (anonymous) memory in MiB.")
    print(f"{'commits':>7} {'seconds':>7}")
    for cycle in range(cycles):
        numbers = range(commits * cycle // cycles + 1, commits * (cycle + 1) // cycles + 1)
        run_cycle(system, history, numbers)
        measurements.append(system.measure(settle))
        cells = measurements[-1].values()
        print(f"{numbers[-1]:>7} {time.monotonic() - start:>7.0f}", *cells, flush=True)
    return problems(system, measurements[0], measurements[-1])


def main() -> None:
    """Runs the soak test that the arguments describe."""
    parser = argparse.ArgumentParser(description="Checks that resources stay flat.")
    parser.add_argument("--program", default=PROGRAM)
    parser.add_argument("--commits", type=int, default=5000)
    parser.add_argument("--cycles", type=int, default=5)
    parser.add_argument("--settle", type=float, default=12, help="seconds before a measurement")
    options = parser.parse_args()
    if options.cycles < 2 or options.commits < 10 * options.cycles:
        parser.error("a run needs at least 2 cycles of 10 commits")
    resource.setrlimit(resource.RLIMIT_NOFILE, (DESCRIPTOR_LIMIT, DESCRIPTOR_LIMIT))
    with tempfile.TemporaryDirectory() as directory:
        system = System(os.path.abspath(options.program), directory)
        try:
            found = soak(system, options.commits, options.cycles, options.settle)
        except BaseException:
            for path in sorted(glob.glob(system.path("*.log"))):
                print(f"--- {os.path.basename(path)}\n{read(path)[-1000:]}", file=sys.stderr)
            raise
        finally:
            system.kill_all()
    if found:
        sys.exit("soak: " + "; ".join(found))
    print("soak: passed")


if __name__ == "__main__":
    main()
