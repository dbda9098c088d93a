"""Compares the skipped tests of a run with those that Tests/allowed-skips.txt allows.

Each line of that file is a scenario or a Swift test, and the reason why it may be skipped:
`Module.Suite/function(label:)  reason`.
"""

import sys
from pathlib import Path

from products import ROOT

ALLOWED = ROOT / "Tests/allowed-skips.txt"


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


def report(skipped: dict[str, str], allowed: dict[str, str]) -> list[str]:
    """Prints every skipped test, and returns those that are not allowed."""
    for name, message in sorted(skipped.items()):
        if name in allowed:
            print(f"skipped, allowed: {name}: {allowed[name]}")
        else:
            print(f"{name} did not run. {message}")
    return sorted(skipped.keys() - allowed.keys())
