#!/usr/bin/env python3
"""Measures the language server beside a cold `validate`: time per keystroke, and memory."""

import argparse
import json
import statistics
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any

from cluster import PROGRAM
from company import Company

FILE = "config/base/service-7.yaml"
# Each kind of keystroke replaces a line. `{}` is a number that differs each time.
KEYSTROKES = {
    "a value": (11, "retries: {}"),
    "a new name": (11, "name{}: 1"),
    "a blank value": (11, "retries: # {}"),
    "a changed type": (11, "retries: 1,{}"),
    "a syntax error": (11, 'retries: "{}'),
    "a schema error": (2, "  port: 7000{}"),
    "a broken reference": (11, "retries: ${{./x{}}}"),
}


class Editor:
    """A client with one open file."""

    def __init__(self, program: str, path: Path) -> None:
        self.server = subprocess.Popen(
            [program, "lsp"], stdin=subprocess.PIPE, stdout=subprocess.PIPE
        )
        self.uri = path.as_uri()
        self.lines = path.read_text().splitlines()
        self.version = 0
        self.ask("initialize", {"capabilities": {}})
        item = {"uri": self.uri, "version": 0, "languageId": "yaml", "text": path.read_text()}
        self.send({"method": "textDocument/didOpen", "params": {"textDocument": item}})
        self.diagnostics()

    def send(self, message: dict[str, Any]) -> None:
        """Writes a message."""
        assert self.server.stdin
        body = json.dumps({"jsonrpc": "2.0", **message}).encode()
        self.server.stdin.write(b"Content-Length: %d\r\n\r\n%b" % (len(body), body))
        self.server.stdin.flush()

    def receive(self) -> dict[str, Any]:
        """Returns the next message."""
        assert self.server.stdout
        length = int(self.server.stdout.readline().split(b":")[1])
        return dict(json.loads(self.server.stdout.read(length + 2)))

    def ask(self, method: str, parameters: dict[str, Any]) -> object:
        """Returns the result of a request."""
        self.send({"id": 1, "method": method, "params": parameters})
        while "id" not in (message := self.receive()):
            pass
        return message["result"]

    def diagnostics(self) -> list[Any]:
        """Returns all diagnostics up to those of the current version, which come last."""
        found = []
        while True:
            parameters = self.receive()["params"]
            found += parameters["diagnostics"]
            if parameters["uri"] == self.uri and parameters["version"] == self.version:
                return found

    def type(self, line: int, text: str) -> float:
        """Replaces a line, and returns the seconds until all diagnostics have arrived."""
        self.version += 1
        span = {"start": {"line": line, "character": 0}, "end": {"line": line + 1, "character": 0}}
        parameters = {
            "textDocument": {"uri": self.uri, "version": self.version},
            "contentChanges": [{"range": span, "text": text + "\n"}],
        }
        start = time.monotonic()
        self.send({"method": "textDocument/didChange", "params": parameters})
        self.diagnostics()
        return time.monotonic() - start

    def keystrokes(self, kind: str, count: int) -> list[float]:
        """Times keystrokes of one kind, and restores the line."""
        line, text = KEYSTROKES[kind]
        times = [self.type(line, text.format(self.version)) for _ in range(count)]
        self.type(line, self.lines[line])
        return times

    def question(self, method: str) -> float:
        """Times the first request after a keystroke."""
        self.type(11, f"retries: {self.version}")
        position = {"line": 2, "character": 3}
        start = time.monotonic()
        result = self.ask(
            f"textDocument/{method}", {"textDocument": {"uri": self.uri}, "position": position}
        )
        assert result is not None, method
        return time.monotonic() - start

    def megabytes(self) -> float:
        """Returns the server's resident memory."""
        return int(Path(f"/proc/{self.server.pid}/statm").read_text().split()[1]) * 4096 / 2**20


def measure(program: str, services: int, edits: int, commits: int) -> None:
    """Prints the medians for one size."""
    with tempfile.TemporaryDirectory() as folder:
        company = Company(program, Path(folder), services)
        for done in range(0, commits, services):
            company.commit(min(services, commits - done))
        rows: dict[str, list[float]] = {"cold validate": []}
        for _ in range(5):
            start = time.monotonic()
            company.run(program, "validate")
            rows["cold validate"].append(time.monotonic() - start)
        start = time.monotonic()
        editor = Editor(program, company.path / FILE)
        rows["first diagnostics"] = [time.monotonic() - start]
        rows |= {kind: editor.keystrokes(kind, 41) for kind in KEYSTROKES}
        for method in ["hover", "references", "completion"]:
            rows[method] = [editor.question(method) for _ in range(5)]
        for name, times in rows.items():
            print(f"{services} services, {name}: {statistics.median(times) * 1000:.1f} ms")
        memory = []
        for _ in range(10 if edits else 0):
            for kind in KEYSTROKES:
                editor.keystrokes(kind, edits // 10 // len(KEYSTROKES))
            memory.append(f"{editor.megabytes():.0f}")
        if memory:
            print(f"{services} services, MiB after each tenth of {edits} edits: {' '.join(memory)}")
        editor.server.communicate()


def main() -> None:
    """Runs the benchmark."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", default=PROGRAM)
    parser.add_argument("--services", type=int, nargs="+", default=[200, 2000])
    parser.add_argument("--edits", type=int, default=10_000)
    parser.add_argument("--commits", type=int, default=2000, help="the length of the history")
    arguments = parser.parse_args()
    for services in arguments.services:
        program = str(Path(arguments.program).resolve())
        measure(program, services, arguments.edits, arguments.commits)


if __name__ == "__main__":
    main()
