#!/usr/bin/env python3
"""Fails if a test run skipped a test that is not on the allow list.

usage: skips.py EVENTS ALLOWED

EVENTS is the output of `swift test --event-stream-output-path`. Each line of ALLOWED is a test and
the reason why it may be skipped: `Module.Suite/function(label:)  reason`. A test that was
cancelled, or that has an empty list of arguments, counts as skipped.
"""

import json
import sys
from pathlib import Path

SKIP_EVENTS = {"testSkipped", "testCancelled", "testCaseCancelled"}


def read_allowed(path: Path) -> dict[str, str]:
    """Returns the reason for each test that may be skipped."""
    allowed: dict[str, str] = {}
    for number, line in enumerate(path.read_text().splitlines(), start=1):
        if not line.strip() or line.startswith("#"):
            continue
        name, *reason = line.split(maxsplit=1)
        if not reason:
            sys.exit(f"{path}:{number}: {name} has no reason")
        allowed[name] = reason[0]
    return allowed


def read_skipped(path: Path) -> dict[str, str]:
    """Returns the runner's message for each skipped test function."""
    records = [json.loads(line) for line in path.read_bytes().splitlines()]
    tests = [record["payload"] for record in records if record["kind"] == "test"]
    events = [record["payload"] for record in records if record["kind"] == "event"]
    # A skipped suite also reports each of its functions.
    functions = {test["id"] for test in tests if test["kind"] == "function"}
    if not functions or all(event["kind"] != "runEnded" for event in events):
        sys.exit(f"{path} does not record a complete test run")
    skipped: dict[str, str] = {}
    for event in events:
        if event["kind"] in SKIP_EVENTS and event["testID"] in functions:
            # The last component of an ID is the source location.
            name = event["testID"].rpartition("/")[0]
            skipped[name] = " ".join(message["text"] for message in event["messages"])
    return skipped


def main() -> int:
    """Reports every skipped test, and returns 1 if one of them is not allowed."""
    if len(sys.argv) != 3:
        print(__doc__, file=sys.stderr)
        return 2
    allowed = read_allowed(Path(sys.argv[2]))
    skipped = read_skipped(Path(sys.argv[1]))
    for name, message in sorted(skipped.items()):
        if name in allowed:
            print(f"skipped, allowed: {name}: {allowed[name]}")
        else:
            print(f"error: {name} did not run. {message}")
    unexpected = skipped.keys() - allowed.keys()
    print(f"skips: {len(skipped)} skipped, {len(unexpected)} of them not listed in {sys.argv[2]}")
    return 1 if unexpected else 0


if __name__ == "__main__":
    sys.exit(main())
