"""Runs a program to its end, and measures its time and memory."""

import json
import os
import subprocess
import sys
import tempfile
import time
from typing import Any, NoReturn

from cluster import release_product

# A proxy at which no server listens, so that no program fetches anything while it is measured.
OFFLINE = {
    **dict.fromkeys(
        ["http_proxy", "https_proxy", "HTTP_PROXY", "HTTPS_PROXY"], "http://127.0.0.1:9"
    ),
    "no_proxy": "",
    "NO_PROXY": "",
}


class Run:
    """A program that has ended: its output, time and memory."""

    def __init__(self, command: list[str], folder: str | None = None) -> None:
        self.command = command
        with tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as errors:
            begin = time.monotonic()
            process = subprocess.Popen(
                command, cwd=folder, stdout=out, stderr=errors, env={**os.environ, **OFFLINE}
            )
            _, status, usage = os.wait4(process.pid, 0)
            self.seconds = time.monotonic() - begin
            process.returncode = self.code = os.waitstatus_to_exitcode(status)
            out.seek(0)
            errors.seek(0)
            self.output, self.errors = out.read().decode(), errors.read().decode()
        self.processor_seconds = usage.ru_utime + usage.ru_stime
        self.peak_bytes = usage.ru_maxrss << 10

    def lines(self) -> list[dict[str, Any]]:
        """Returns its output, in which each line is an object of JSON."""
        try:
            return [json.loads(line) for line in self.output.splitlines()]
        except ValueError:
            self.fail()

    def answer(self) -> dict[str, Any]:
        """Returns the output of a check, one object of JSON. The exit code must be 0 or 1."""
        if self.code not in (0, 1):
            self.fail()
        try:
            answer: dict[str, Any] = json.loads(self.output)
        except ValueError:
            self.fail()
        return answer

    def fail(self) -> NoReturn:
        """Ends the benchmark with the beginning of the program's output."""
        sys.exit(
            f"compile: {self.command[0]} ended with {self.code}:\n"
            f"{self.output[:2000]}{self.errors[:2000]}"
        )


def built_program(name: str) -> str:
    """Returns the path of a program of this project, which must be built."""
    path = release_product(name)
    if not os.path.exists(path):
        sys.exit(f"compile: {name} is not built; 'make bench NAME=compile' does that")
    return path
