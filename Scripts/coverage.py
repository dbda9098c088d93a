#!/usr/bin/env python3
"""Prints how many lines of Raft and RaftLog their tests run.

The exit code is not 0 if the share of a target is below the bar.

usage: Scripts/coverage.py [--bar PERCENT] [--lines]
"""

import argparse
import json
import os
import subprocess
import sys
from typing import Any, TypeAlias

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
SCRATCH = os.path.join(ROOT, ".build-coverage")
TARGETS = ["Raft", "RaftLog"]

# A file in the JSON report of llvm-cov.
File: TypeAlias = dict[str, Any]


def measure(target: str) -> list[File]:
    """Runs the tests of a target, and returns the report about its files."""
    environment = {**os.environ, "ONLY": target, "INTEGRATION": "1"}
    scratch = ["--scratch-path", SCRATCH]
    result = subprocess.run(
        ["swift", "test", "--enable-code-coverage", *scratch],
        cwd=ROOT,
        env=environment,
        capture_output=True,
        text=True,
    )
    if result.returncode != 0:
        print(result.stdout[-4000:], result.stderr[-2000:], file=sys.stderr)
        sys.exit(f"the tests of {target} fail")
    command = ["swift", "test", "--show-codecov-path", *scratch]
    output = subprocess.check_output(command, cwd=ROOT, env=environment, text=True)
    with open(output.strip().split("\n")[-1]) as report:
        files: list[File] = json.load(report)["data"][0]["files"]
    folder = os.path.join(ROOT, "Sources", "Member", target) + os.sep
    return [file for file in files if file["filename"].startswith(folder)]


def missed(file: File) -> list[int]:
    """Returns the lines at which a region begins that no test runs."""
    return sorted(
        {
            line
            for line, _, count, has_count, is_entry, is_gap in file["segments"]
            if has_count and is_entry and count == 0 and not is_gap
        }
    )


def print_file(file: File) -> None:
    """Prints how many lines of a file the tests run."""
    name = os.path.relpath(file["filename"], os.path.join(ROOT, "Sources", "Member"))
    lines = file["summary"]["lines"]
    percent = 100 * lines["covered"] / max(1, lines["count"])
    print(f"{name:48} {lines['covered']:5} of {lines['count']:5} lines {percent:6.1f} %")


def print_missed(file: File) -> None:
    """Prints the lines of a file that no test runs."""
    with open(file["filename"]) as source:
        text = source.read().split("\n")
    for line in missed(file):
        print(f"    {line}: {text[line - 1].strip()}")


def main() -> None:
    """Measures all targets, and compares them with the bar."""
    parser = argparse.ArgumentParser(description="Prints the lines of the core that tests run.")
    parser.add_argument("--bar", type=float, default=95, help="lowest percentage that is allowed")
    parser.add_argument("--lines", action="store_true", help="show the lines that no test runs")
    options = parser.parse_args()
    below = []
    for target in TARGETS:
        files = measure(target)
        if not files:
            sys.exit(f"no file of {target} was measured")
        for file in sorted(files, key=lambda file: str(file["filename"])):
            print_file(file)
            if options.lines:
                print_missed(file)
        lines = sum(file["summary"]["lines"]["count"] for file in files)
        covered = sum(file["summary"]["lines"]["covered"] for file in files)
        percent = 100 * covered / lines
        print(f"{target + ' in all':48} {covered:5} of {lines:5} lines {percent:6.1f} %\n")
        if percent < options.bar:
            below.append(target)
    if below:
        sys.exit(f"below {options.bar:g} %: {', '.join(below)}")


if __name__ == "__main__":
    main()
