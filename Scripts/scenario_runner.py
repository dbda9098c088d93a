"""Runs scenarios in parallel, each with its own ports, session and time limit."""

import itertools
import os
import random
import socket
import subprocess
import tempfile
import time
from collections import deque
from collections.abc import Iterator
from pathlib import Path

import test_sessions
from products import ROOT
from scenarios import Scenario
from test_results import Results

# A scenario that takes longer is stopped, and fails.
TIME_LIMIT_SECONDS = {"quick": 960, "integration": 960, "slow": 3600}
POLL_SECONDS = 0.1
# The range is below Linux's ephemeral ports, so an outgoing connection can't take a server's port.
PORTS = range(10_000, 32_768)
PORTS_PER_SCENARIO = 8
# The ERR trap of Tests/CLITests/scenario.sh prints this between the cause and the servers' logs.
FAILURE_MARKER = ": failed at line"
EXCERPT_CHARACTERS = 4000
# Starts a scenario with default signals, as a job of the session's leader. The leader's own process
# group is orphaned, so the kernel would send it SIGHUP and SIGCONT while a member is stopped.
LAUNCHER = ("bash", "-c", 'trap : TERM; timeout 0 env --default-signal "$@"', "launcher")


def free_ports() -> Iterator[int]:
    """Yields free loopback ports. A port repeats only after the whole range has been used."""
    for port in itertools.islice(itertools.cycle(PORTS), random.randrange(len(PORTS)), None):
        with socket.socket() as probe:
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
        yield port


def cpu_seconds_of_children() -> float:
    """Returns the CPU time of all child processes that have ended."""
    times = os.times()
    return times.children_user + times.children_system


def excerpt(output: str) -> str:
    """Returns the cause of a failure, the start of the logs after it, and the last line."""
    marker = output.rfind(FAILURE_MARKER)
    marker = len(output) if marker < 0 else marker
    cause, logs = output[:marker], output[marker:].rstrip()
    if len(logs) > EXCERPT_CHARACTERS:
        logs = f"{logs[:EXCERPT_CHARACTERS]}\n[...]\n{logs.splitlines()[-1]}"
    return (cause[-EXCERPT_CHARACTERS:] + logs).rstrip()


class ScenarioProcess:
    """A scenario that has been started."""

    def __init__(self, scenario: Scenario, binary: Path, ports: list[int]) -> None:
        self.name: str = scenario.name
        self.time_limit: int = TIME_LIMIT_SECONDS[scenario.tier]
        self.started: float = time.monotonic()
        self.cpu_seconds: float = 0
        # A file, because a daemon that the scenario leaves behind would keep a pipe open.
        self.output = tempfile.TemporaryFile()  # noqa: SIM115 (`finish` closes it)
        self.process: subprocess.Popen[bytes] = subprocess.Popen(
            [*LAUNCHER, ROOT / "Scripts/scenario.sh", self.name, binary, *map(str, ports)],
            stdout=self.output,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )

    def is_over(self) -> bool:
        """Returns true if the scenario has exited, or has reached its time limit."""
        is_late = time.monotonic() - self.started > self.time_limit
        # A child's CPU time is added to this process's once it is reaped.
        before = cpu_seconds_of_children()
        has_exited = self.process.poll() is not None
        self.cpu_seconds += cpu_seconds_of_children() - before
        return is_late or has_exited

    def finish(self) -> Results:
        """Stops whatever is still running, and prints the outcome."""
        code = self.process.poll()
        seconds = time.monotonic() - self.started
        test_sessions.end(self.process)
        with self.output:
            self.output.seek(0)
            output = self.output.read().decode(errors="replace")
        verdict = {0: "passed", None: "timed out"}.get(code, "failed")
        print(f"{self.name} {verdict} after {seconds:.1f} s, with {self.cpu_seconds:.1f} s of CPU")
        if code != 0:
            print(excerpt(output))
        return Results(seconds={self.name: seconds}, failed=[] if code == 0 else [self.name])


def run(scenarios: list[Scenario], binary: Path, width: int) -> Results:
    """Runs the scenarios whose tools are available, `width` at a time, and skips the others."""
    results = Results()
    waiting: deque[Scenario] = deque()
    # A long scenario that started late would run on alone after all others.
    for scenario in sorted(scenarios, key=lambda each: not each.is_long):
        if missing := scenario.missing_tools():
            results.skipped[scenario.name] = f"It needs {', '.join(missing)}."
        else:
            waiting.append(scenario)
    ports = free_ports()
    running: list[ScenarioProcess] = []
    try:
        while waiting or running:
            while waiting and len(running) < width:
                own_ports = list(itertools.islice(ports, PORTS_PER_SCENARIO))
                running.append(ScenarioProcess(waiting.popleft(), binary, own_ports))
            time.sleep(POLL_SECONDS)
            for process in [each for each in running if each.is_over()]:
                results.add(process.finish())
                running.remove(process)
    finally:
        for process in running:
            test_sessions.end(process.process)
    return results
