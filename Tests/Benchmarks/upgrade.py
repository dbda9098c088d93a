#!/usr/bin/env python3
"""Upgrades three members of the previous release one by one, under 100,000 writes or more.

usage: upgrade.py COMMIT [FORMER-PROGRAM]

No answered write may be lost, and none may wait longer than one waits for a killed leader.
"""

import base64
import contextlib
import http.client
import itertools
import json
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from pathlib import Path

from cluster import PROGRAM, ROOT, Cluster, release_product

WRITERS = 8
# Writes between two steps: more than the log keeps, so that an absent member needs a snapshot.
STEP = 17_000
# Enough writes to leave a stopped member behind.
SHORT_STEP = 1_000


def build_former(release: str) -> str:
    """Returns the program of a released commit."""
    tree = Path(ROOT, ".build-former")
    if not tree.exists():
        subprocess.run(["git", "clone", "-q", ROOT, tree], check=True)
    subprocess.run(["git", "checkout", "-q", release], cwd=tree, check=True)
    subprocess.run(["make", "release"], cwd=tree, check=True)
    return release_product("configsync", package=str(tree))


def wait_for(what: str, holds: Callable[[], bool]) -> None:
    """Ends the run if a condition does not come true."""
    end = time.monotonic() + 120
    while not holds():
        if time.monotonic() > end:
            sys.exit(f"upgrade: waited in vain for {what}")
        time.sleep(0.05)


class Trial:
    """A cluster, and clients that go to the next member when a write fails."""

    def __init__(self, former: str, folder: str) -> None:
        self.folder = Path(folder)
        self.cluster = Cluster("m", [former, "server", "--corrupt-check-time=2s"], 3, folder)
        self.cluster.leader()
        wait_for("the lead", lambda: self.ask(2, "move-leader", "m2").returncode == 0)
        self.answered: list[tuple[str, float]] = []
        self.is_over = False
        self.writers = [
            threading.Thread(target=self.write, args=[n], daemon=True) for n in range(WRITERS)
        ]
        for writer in self.writers:
            writer.start()

    def write(self, writer: int) -> None:
        """Puts new keys, and notes the time from the first attempt to the answer."""
        links = [http.client.HTTPConnection(one, timeout=60) for one in self.cluster.endpoints]
        turn = writer
        for number in itertools.takewhile(lambda _: not self.is_over, itertools.count()):
            key, start = f"/w/{writer}/{number}", time.monotonic()
            coded = base64.b64encode(key.encode()).decode()
            turn += number % 100 == 0
            while True:
                link = links[turn % 3]
                with contextlib.suppress(OSError, http.client.HTTPException):
                    link.request("POST", "/v3/kv/put", json.dumps({"key": coded, "value": coded}))
                    response = link.getresponse()
                    if response.read() and response.status == 200:
                        break
                link.close()
                turn += 1
            self.answered.append((key, time.monotonic() - start))

    def ask(self, member: int, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Runs a command of the new program against a member."""
        url = self.cluster.url(self.cluster.endpoints[member])
        return subprocess.run([PROGRAM, *arguments, "-e", url], capture_output=True, text=True)

    def go_on(self, writes: int = STEP) -> None:
        """Waits for a step's writes."""
        goal = len(self.answered) + writes
        wait_for("writes", lambda: len(self.answered) >= goal)

    def stop(self, member: int) -> None:
        """Stops a member as systemd does."""
        self.cluster.processes[member].terminate()
        self.cluster.processes[member].wait()

    def start(self, member: int, program: str) -> None:
        """Starts a member again, and waits until it has caught up."""
        line = self.cluster.processes[member].args
        assert isinstance(line, list)
        self.cluster.processes[member] = subprocess.Popen([program, *line[1:]])
        wait_for("the member", lambda: self.ask(member, "get", "/w/0/0").returncode == 0)

    def replace(self, member: int, program: str) -> None:
        """Restarts a member with a program, and reports the longest wait of a write."""
        first = len(self.answered)
        self.stop(member)
        self.start(member, program)
        self.go_on()
        which = "new" if program == PROGRAM else "former"
        print(f"m{member} {which}: longest wait {self.longest(first):.2f} s")

    def longest(self, first: int) -> float:
        """Returns the longest time that a write has taken from one on."""
        return max(seconds for _, seconds in self.answered[first:])

    def check_keys(self) -> None:
        """Ends the writes, and checks that each member has all that were answered."""
        self.is_over = True
        for writer in self.writers:
            writer.join()
        wanted = {f"{key} = {key}" for key, _ in self.answered}
        for member in range(3):
            assert set(self.ask(member, "get", "--prefix", "/w/").stdout.splitlines()) == wanted
        assert self.ask(0, "check").returncode == 0


def lose_disk(trial: Trial, member: int) -> None:
    """Wipes a member while all are down. It restarts first, and then meets only a stale member."""
    stale, current = (member + 1) % 3, (member + 2) % 3
    lines = [process.args for process in trial.cluster.processes]
    trial.stop(stale)
    trial.go_on(writes=SHORT_STEP)
    trial.stop(current)
    trial.stop(member)
    shutil.rmtree(trial.folder / f"m{member}")
    flags = lines[member]
    assert isinstance(flags, list)
    empty = subprocess.Popen([PROGRAM, *flags[1:]], stderr=subprocess.PIPE)
    trial.cluster.processes[member] = empty
    wait_for("the empty member", lambda: trial.ask(member, "endpoint", "status").returncode == 0)
    trial.cluster.processes[stale] = subprocess.Popen(lines[stale])
    assert f"member recover m{member}" in empty.communicate(timeout=120)[1].decode()
    trial.cluster.processes[current] = subprocess.Popen(lines[current])
    trial.go_on(writes=SHORT_STEP)
    assert trial.ask(current, "member", "recover", f"m{member}").returncode == 0
    trial.start(member, PROGRAM)
    wait_for("the check", lambda: trial.ask(member, "check").returncode == 0)
    print(f"m{member} lost its disk, was refused by m{stale}, and has rejoined")


def with_lost_disks(trial: Trial, former: str) -> None:
    """Loses disks in turn, so that first two, then one and then no former member is left."""
    for member in (0, 1, 2):
        lose_disk(trial, member)
    trial.check_keys()


def in_order(trial: Trial, former: str) -> None:
    """Follows the manual, with the leader last. The first member also goes back once."""
    trial.go_on()
    for member, program in ((0, PROGRAM), (0, former), (0, PROGRAM), (1, PROGRAM), (2, PROGRAM)):
        trial.replace(member, program)
    count, longest = len(trial.answered), trial.longest(0)
    leader = trial.cluster.endpoints.index(trial.cluster.leader())
    trial.cluster.processes[leader].kill()
    trial.go_on()
    change = trial.longest(count)
    trial.start(leader, PROGRAM)
    trial.check_keys()
    print(f"{count} writes, none lost; longest wait {longest:.2f} s, leader killed {change:.2f} s")
    assert longest <= change


if __name__ == "__main__":
    program = str(Path(sys.argv[2]).resolve()) if sys.argv[2:] else build_former(sys.argv[1])
    for steps in (in_order, with_lost_disks):
        with tempfile.TemporaryDirectory() as name:
            running = Trial(program, name)
            try:
                steps(running, program)
            finally:
                running.cluster.stop()
