#!/usr/bin/env python3
"""Runs one tier of the tests, which must be built, and stops a run that hangs.

The trait `.integration` marks the integration tier. Every other test is in the quick tier, so the
two tiers together run each test exactly once.
"""

import argparse
import contextlib
import json
import os
import re
import signal
import subprocess
import sys
import time
from pathlib import Path

from products import ROOT, products

# A run in which no test starts or ends for this long is killed. It exceeds the time limit of a
# test's programs (ExecutionLimits), whose failure is more informative.
STALL_SECONDS = 1000
# This runs directly, because `swift test` would plan the whole build again.
TEST_PROGRAM = "configsyncPackageTests.xctest"
# The trait, and the suite or function that it belongs to.
MARKED = re.compile(r"@(?:Suite|Test)\(\s*\.integration\b.*?\b(struct|func) (\w+)", re.DOTALL)


def selection(tier: str) -> list[str]:
    """Returns the arguments with which the test program runs only this tier."""
    names = [
        file.relative_to(ROOT).parts[1] + (r"\." if kind == "struct" else r"\.\w+/") + name
        for file in sorted(ROOT.glob("Tests/*Tests/**/*.swift"))
        for kind, name in MARKED.findall(file.read_text())
    ]
    return ["--filter" if tier == "integration" else "--skip", f"^({'|'.join(names)})([/(]|$)"]


def unfinished_tests(events: Path) -> list[str]:
    """Returns the test functions that have started but not ended."""
    running: set[str] = set()
    # The last line may be incomplete.
    for line in events.read_bytes().split(b"\n")[:-1]:
        event = json.loads(line)["payload"]
        if event["kind"] == "testStarted":
            running.add(event["testID"])
        elif event["kind"] == "testEnded":
            running.discard(event["testID"])
    return sorted(name for name in running if "(" in name)


def wait(run: subprocess.Popen[bytes], events: Path, stall_seconds: float) -> int | None:
    """Returns the exit code of a run, or None if its event stream stops growing."""
    size = 0
    last_progress = time.monotonic()
    while time.monotonic() - last_progress < stall_seconds:
        with contextlib.suppress(subprocess.TimeoutExpired):
            return run.wait(timeout=min(1, stall_seconds))
        if events.stat().st_size != size:
            size = events.stat().st_size
            last_progress = time.monotonic()
    return None


def kill_session(session: int) -> None:
    """Kills what is left of a run. Tests start their programs in separate process groups."""
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(ProcessLookupError):
            if os.getsid(int(process.name)) == session:
                os.kill(int(process.name), signal.SIGKILL)


def main() -> int:
    """Runs the tier, and returns 0 if it passed."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tier", choices=["quick", "integration"])
    parser.add_argument("--program", type=Path)
    parser.add_argument("--events", type=Path, default=ROOT / ".build/test-events.jsonl")
    parser.add_argument("--stall-seconds", type=float, default=STALL_SECONDS)
    options = parser.parse_args()
    events: Path = options.events
    events.write_bytes(b"")
    os.environ["INTEGRATION"] = "1" if options.tier == "integration" else "0"
    program: Path = options.program or products() / TEST_PROGRAM
    command: list[Path | str] = [program.resolve(), "--testing-library", "swift-testing"]
    command += selection(options.tier)
    for number in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    run = subprocess.Popen(
        [*command, "--event-stream-output-path", str(events)], cwd=ROOT, start_new_session=True
    )
    try:
        code = wait(run, events, options.stall_seconds)
    finally:
        kill_session(run.pid)
    if code is None:
        print(f"error: no test made progress for {options.stall_seconds:g} seconds. Unfinished:")
        print(*unfinished_tests(events), sep="\n")
        return 1
    if code == os.EX_UNAVAILABLE and os.environ.get("ONLY"):
        print(f"{os.environ['ONLY']} has no tests in this tier")
        return 0
    if code == 0 and os.environ.get("CI") == "true":
        allowed = ROOT / "Tests/allowed-skips.txt"
        return subprocess.call([ROOT / "Scripts/skips.py", events, allowed])
    return code


if __name__ == "__main__":
    sys.exit(main())
