"""Selects Swift tests by their traits, runs them, and stops a run that hangs."""

import contextlib
import functools
import os
import re
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

import test_sessions
from products import ROOT
from swift_events import EventStream
from test_results import Results

# A run in which no test starts or ends for this long is killed. It exceeds the time limit of a
# test's programs (ExecutionLimits), whose failure is more informative.
STALL_SECONDS = 1000
# An attribute's arguments, and the suite or function that it belongs to.
ATTRIBUTE = re.compile(r"^ *@(?:Suite|Test)\((.*?)\b(struct|func) (\w+)", re.DOTALL | re.MULTILINE)


@functools.cache
def marked(trait: str) -> str:
    """Returns a pattern for the start of the ID of each test that has a trait."""
    names = [
        file.relative_to(ROOT).parts[1] + (r"\." if kind == "struct" else r"\.\w+/") + name
        for file in sorted(ROOT.glob("Tests/*Tests/**/*.swift"))
        for arguments, kind, name in ATTRIBUTE.findall(file.read_text())
        if re.search(rf"(?<![\w)])\.{trait}\b", arguments)
    ]
    return f"(?:{'|'.join(names)})(?:[/(]|$)"


def selection(traits: dict[str, bool]) -> list[str]:
    """Returns the arguments that select the tests which have, or lack, each of the traits."""
    required = [marked(trait) for trait, is_required in traits.items() if is_required]
    excluded = [marked(trait) for trait, is_required in traits.items() if not is_required]
    # Several filters would select their union.
    arguments = ["--filter", "^" + "".join(f"(?={each})" for each in required)] if required else []
    return arguments + (["--skip", f"^(?:{'|'.join(excluded)})"] if excluded else [])


@dataclass(frozen=True)
class TestProgram:
    """The built tests. They run directly, because `swift test` would plan the build again."""

    path: Path
    events: Path
    stall_seconds: float

    def run(self, arguments: list[str], width: int, integration: bool) -> Results:
        """Runs the tests that `arguments` select, `width` at a time."""
        self.events.write_bytes(b"")
        command: list[Path | str] = [self.path, "--testing-library", "swift-testing", *arguments]
        settings = {
            "INTEGRATION": "1" if integration else "0",
            "SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH": str(width),
        }
        process = subprocess.Popen(
            [*command, "--event-stream-output-path", self.events],
            cwd=ROOT,
            env=os.environ | settings,
            start_new_session=True,
        )
        try:
            code = self.wait(process)
        finally:
            test_sessions.end(process)
        # The program exits with this code if no test matches.
        if code == os.EX_UNAVAILABLE:
            return Results()
        stream = EventStream(self.events)
        results = Results(stream.seconds(), stream.failed(), stream.skipped())
        if code is None:
            print(f"error: no test made progress for {self.stall_seconds:g} seconds. Unfinished:")
            print(*stream.unfinished(), sep="\n")
            results.failed.append(f"{self.path.name} (stalled)")
        elif not stream.is_complete():
            results.failed.append(f"{self.path.name} (exit code {code} without a complete run)")
        elif code != 0 and not results.failed:
            results.failed.append(f"{self.path.name} (exit code {code})")
        return results

    def wait(self, process: subprocess.Popen[bytes]) -> int | None:
        """Returns the exit code of a run, or None if its event stream stops growing."""
        size = 0
        last_progress = time.monotonic()
        while time.monotonic() - last_progress < self.stall_seconds:
            with contextlib.suppress(subprocess.TimeoutExpired):
                return process.wait(timeout=min(1, self.stall_seconds))
            if self.events.stat().st_size != size:
                size = self.events.stat().st_size
                last_progress = time.monotonic()
        return None
