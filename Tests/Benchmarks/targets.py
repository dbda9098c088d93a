#!/usr/bin/env python3
"""Measures reads, commits and compilation against their targets, and prints one table.

The peers are etcd and a build of the former release. Each row has the medians of its rounds, the
median and range of their ratios, and the nearest limit that can be measured alone. The exit code is
1 if a result is wrong, but not if a bar is missed.
"""

import argparse
import os
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator

import command_targets
import commit_targets
import daily_targets
import layer_targets
import policy_targets
import store_targets
from bars import HEADER, Row
from cluster import ROOT
from upgrade import build_former

PARTS: dict[str, Callable[[argparse.Namespace], Iterator[Row]]] = {
    "store": store_targets.against_etcd,
    "secrets": store_targets.against_plaintext,
    "pushes": commit_targets.pushes,
    "history": commit_targets.history,
    "startup": command_targets.startup,
    "validate": command_targets.validation,
    "layers": layer_targets.layers,
    "daily": daily_targets.daily,
    "policy": policy_targets.policy,
    "compile": commit_targets.compilation,
    "memory": store_targets.memory,
}


def parsed_options() -> argparse.Namespace:
    """Reads the command line."""
    suites = os.environ.get("TEST_SUITES_DIR") or os.path.join(ROOT, ".build-suites")
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", default=",".join(PARTS), help="parts, separated by commas")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--long-rounds", type=int, default=3, help="for work that takes long")
    parser.add_argument("--seconds", type=float, default=1.5, help="length of a round of requests")
    parser.add_argument("--former", help=f"a build of {commit_targets.FORMER}; built if omitted")
    parser.add_argument("--former-layers", help=f"the same for {layer_targets.FORMER}")
    parser.add_argument("--repository", help="the output of repository.py; generated if omitted")
    parser.add_argument("--bundle", default=os.path.join(suites, "kubernetes-org.bundle"))
    options = parser.parse_args()
    options.only = options.only.split(",")
    if not set(options.only) <= set(PARTS):
        parser.error(f"the parts are {', '.join(PARTS)}")
    if "history" in options.only and not os.path.exists(options.bundle):
        parser.error(f"{options.bundle} is missing: see Documentation/internals/CONTRIBUTING.md")
    return options


def main() -> None:
    """Prepares the peers and the data, and prints each row when it is measured."""
    options = parsed_options()
    if not options.former and {"pushes", "history", "compile"} & set(options.only):
        options.former = build_former(commit_targets.FORMER)
    with tempfile.TemporaryDirectory() as folder:
        if not options.repository and {"validate", "compile"} & set(options.only):
            options.repository = folder
            script = os.path.join(ROOT, "Tests", "Benchmarks", "repository.py")
            subprocess.run([sys.executable, script, folder, "--edits=1"], check=True)
        print(HEADER, flush=True)
        for name in options.only:
            for row in PARTS[name](options):
                print(row, flush=True)


if __name__ == "__main__":
    main()
